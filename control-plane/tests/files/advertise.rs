//! `control-plane advertise --check` on valid and invalid files.

use crate::workspace::Workspace;
use control_plane_services::{MAX_SERVICES, PoolKey};

const HEADER: &str = "seeds: [127.0.0.1]\nkey_file: services/gossip.key\n";

/// Returns the exit code and all output. The file's directory is also a secret store that has only the pool key.
fn check(config: &str) -> (Option<i32>, String) {
    let (workspace, key) = (Workspace::new(), PoolKey::derive("test"));
    fs_err::create_dir(workspace.path("services")).unwrap();
    for (name, text, mode) in [
        ("advertise.yaml", config, 0o644),
        ("services/gossip.key", &key, 0o640),
        ("public.key", &key, 0o644),
        ("password.key", "hunter2!", 0o600),
    ] {
        e2d_testkit::set_mode(workspace.write(name, text).path(name), mode).unwrap();
    }
    // Paths in the file are relative to the file, not to the working directory.
    let run = workspace.shell("cd /; control-plane advertise --check --config \"$HOME/advertise.yaml\"");
    (run.code, run.stdout + &run.stderr)
}

#[track_caller]
fn assert_check(config: &str, code: i32, expected: &str) {
    let (actual, output) = check(config);
    assert!(actual == Some(code) && output.contains(expected) && !output.contains("hunter2"), "{actual:?}: {output}");
}

#[test]
fn the_documented_example_is_valid_as_any_editor_saves_it() {
    let (_, rest) = include_str!("../../../docs/kubernetes/service-dns.md").split_once("```yaml\n").unwrap();
    let example = rest.split_once("```").unwrap().0.replace("/etc/control-plane/pool.key", "services/gossip.key");
    assert_check(&example, 0, "command every 5s");
    assert_eq!(check(&format!("\u{feff}{}", example.replace('\n', "\r\n"))), check(&example));
}

#[test]
fn invalid_services_are_explained() {
    let many = |count| (1..=count).map(|port| format!("{{name: db, port: {port}}}")).collect::<Vec<_>>().join(",");
    assert_check(&format!("{HEADER}services: [{}]", many(MAX_SERVICES)), 0, "tcp every 1s");
    for (services, expected) in [
        (many(MAX_SERVICES + 1).as_str(), "33 services are defined, but the limit is 32"),
        ("", "no services"),
        ("{name: my_db, port: 1}", "invalid service name \"my_db\": use 1 to 63 lowercase"),
        ("{name: db, port: 0}", "`port` must be a number from 1 to 65535"),
        ("{name: db, port: 1}, {name: db, port: 1}", "db is defined twice"),
        ("{name: db, port: 1, chek: {}}", "did you mean `check`?"),
        ("{name: db, port: 1, check: {http: /, tcp: 'a:1'}}", "only one of"),
        ("{name: db, port: 1, check: {http: 'http://a:hunter2@localhost/'}}", "without credentials"),
        ("{name: db, port: 1, check: {command: []}}", "must list a binary"),
        ("{name: db, port: 1, check: {command: ping hunter2}}", "must list a binary"),
        ("{name: db, port: 1, check: {interval: 0s}}", "from 100ms to 1h"),
    ] {
        assert_check(&format!("{HEADER}services: [{services}]"), 78, expected);
    }
}

#[test]
fn the_key_and_the_address_are_validated() {
    for (fields, code, expected) in [
        ("secrets: .", 0, "tcp every 1s"),
        ("secrets: empty", 1, "services/gossip.key not found"),
        ("", 78, "exactly one of `key_file` and `secrets`"),
        ("key_file: missing.key", 78, "InvalidPoolKey"),
        ("key_file: public.key", 78, "world-accessible"),
        ("key_file: password.key", 78, "not base64"),
        ("secrets: .\naddress: 0.0.0.0", 78, "`address` must be"),
    ] {
        assert_check(&format!("seeds: [127.0.0.1]\nservices: [{{name: db, port: 1}}]\n{fields}"), code, expected);
    }
}
