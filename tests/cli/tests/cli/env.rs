//! `e2d env` without a daemon.

use crate::{assert_error, scratch};
use e2d_tests_cli::Run;
use std::fs;

const PLAIN: &str = "unset ETCDCTL_API;\nexport ETCDCTL_ENDPOINTS=http://127.0.0.1:2379\n\
    unset ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY\n";

#[test]
fn env_defaults_to_the_local_node() {
    let dir = scratch();
    let output = Run::new(dir.path(), ["env"]).output();
    assert_eq!((output.code, output.stdout.as_str(), output.stderr.as_str()), (0, PLAIN, ""));
    let output = Run::new(dir.path(), ["env", "--output", "json"]).output();
    let json: serde_json::Value = serde_json::from_str(&output.stdout).unwrap();
    assert_eq!(json, serde_json::json!({ "ETCDCTL_API": "3", "ETCDCTL_ENDPOINTS": "http://127.0.0.1:2379" }));
}

#[test]
fn the_output_also_works_in_an_eval_without_quotes() {
    let variables = Run::new(scratch().path(), ["env"]).output().stdout;
    let script = "eval $1 && printenv ETCDCTL_ENDPOINTS";

    let shell = std::process::Command::new("sh").args(["-c", script, "sh", &variables]).output().unwrap();

    assert_eq!(String::from_utf8_lossy(&shell.stdout), "http://127.0.0.1:2379\n", "{shell:?}");
}

/// `env` prints absolute paths, and prefers the client certificate to the server's if there is one.
#[test]
fn certificates_come_from_the_configuration() {
    let dir = scratch();
    fs::write(
        dir.path().join("e2d.toml"),
        "host = '10.0.0.7'\nca-cert = 'ca.crt'\nserver-cert = 'server.crt'\nserver-key = 'server.key'\n",
    )
    .unwrap();
    let variable = |name: &str| {
        let run = Run::new(dir.path(), ["env", "--output", "json"]).env("E2D_CONFIG", "e2d.toml");
        let output = run.env("E2D_CLIENT_ADDR", ":4001").output();
        assert_eq!((output.code, output.stderr.as_str()), (0, ""), "{output:#?}");
        let json: serde_json::Value = serde_json::from_str(&output.stdout).unwrap();
        json[name].as_str().unwrap().replace(dir.path().to_str().unwrap(), "[FOLDER]")
    };
    assert_eq!(variable("ETCDCTL_ENDPOINTS"), "https://10.0.0.7:4001");
    assert_eq!(variable("ETCDCTL_CACERT"), "[FOLDER]/ca.crt");
    assert_eq!(variable("ETCDCTL_CERT"), "[FOLDER]/server.crt");
    assert_eq!(variable("ETCDCTL_KEY"), "[FOLDER]/server.key");
    for file in ["client.crt", "client.key"] {
        fs::write(dir.path().join(file), "").unwrap();
    }
    assert_eq!(variable("ETCDCTL_CERT"), "[FOLDER]/client.crt");
    assert_eq!(variable("ETCDCTL_KEY"), "[FOLDER]/client.key");
}

/// A shell that evaluates the output would treat a partial one as complete.
#[test]
fn env_prints_nothing_to_stdout_on_error() {
    let dir = scratch();
    let output = Run::new(dir.path(), ["env"]).env("E2D_CA_CERT", "ca.crt").output();
    assert_eq!((output.code, output.stdout.as_str()), (78, ""));
    assert_error(&output, 78, "ClientCertificateMissing", "server-cert");
    assert!(output.stderr.contains("hint: "), "{output:#?}");
    fs::create_dir_all(dir.path().join("data/e2d")).unwrap();
    fs::write(dir.path().join("data/e2d/seen"), "{\"format\":9}").unwrap();
    let output = Run::new(dir.path(), ["env"]).output();
    assert_eq!((output.code, output.stdout.as_str()), (78, ""));
    assert_error(&output, 78, "StateFileUnreadable", "data/e2d/seen");
}
