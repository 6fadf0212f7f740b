//! Kubernetes versions that have no pin.

use crate::provision::account::{UP, assert_error, changes, finish, parameters};
use anyhow::Result;
use e2d_tests_cloud::Cloud;
use e2d_tests_stack::{Account, Machines, Run};
use serde_json::{Value, json};
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

const VERSION: &str = "1.38.0-rc.0";
const SUM: &str = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

/// Starts a mirror on the operator's machine that has only [`VERSION`], and returns its URL.
fn start_mirror(account: &Account) -> Result<String> {
    let listener = account.cloud.client().inside(|| TcpListener::bind("127.0.0.1:0"))??;
    let url = format!("http://{}", listener.local_addr()?);
    std::thread::spawn(move || {
        for mut stream in listener.incoming().map_while(Result::ok) {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let request: String = lines.take_while(|line| !line.is_empty()).collect();
            let status =
                if request.starts_with(&format!("GET /release/v{VERSION}/")) { "200 OK" } else { "404 Not Found" };
            _ = write!(stream, "HTTP/1.1 {status}\r\nContent-Length: 64\r\nConnection: close\r\n\r\n{SUM}");
        }
    });
    Ok(url)
}

#[test]
fn published_checksums_are_read_once_and_recorded() -> Result<()> {
    let account = Account::start("provision-releases", Machines::Idle)?;
    let mirror = start_mirror(&account)?;
    let run = |site: &str, arguments: &[&str]| -> Result<Run> {
        let output = account.cli(arguments).env("CONTROL_PLANE_KUBERNETES_MIRROR", site).output()?;
        let (stdout, stderr) = (String::from_utf8(output.stdout)?, String::from_utf8(output.stderr)?);
        Ok(Run { code: output.status.code(), stdout, stderr })
    };
    let set_version =
        |version: &str| account.edit_file(|file| file["clusters"][0]["kubernetes_version"] = json!(version));

    set_version("1.37.99")?;
    assert_error(&run(&mirror, UP)?, 78, &["ReleaseNotFound", "kubernetes_version 1.37.99"]);
    set_version(VERSION)?;
    assert_error(&run(&mirror, UP)?, 78, &["VersionUntested", "--allow-untested-version"]);
    let kubelet = format!("{mirror}/release/v{VERSION}/bin/linux/amd64/kubelet");
    let installer = run(&mirror, &["installer", "worker", "--worker", "--package", "package"])?;
    assert_eq!(installer.code, Some(0), "{installer}");
    let manifest = fs_err::read_to_string(account.path().join("worker/components"))?;
    assert!(manifest.contains(&format!("\nkubelet {SUM} {kubelet}\n")), "{manifest}");
    assert_eq!(changes(&account), []);

    let up = run(&mirror, &[UP, &["--allow-untested-version"]].concat())?;
    assert_eq!(up.code, Some(0), "{up}");
    let record: Value = serde_json::from_str(&parameters(&account, "releases/")?[&format!("{VERSION}/amd64")])?;
    assert_eq!(record["kubelet"], json!({"url": kubelet, "sha256": SUM}));

    // This mirror has no files, so only the record can answer.
    let (before, empty) = (changes(&account), format!("{mirror}/empty"));
    let again = run(&empty, UP)?;
    assert!(again.code == Some(0) && again.stdout.starts_with("No changes."), "{again}");
    assert_eq!(changes(&account), before);
    finish(account)
}

#[test]
fn a_recorded_mirror_takes_precedence_over_a_pin() -> Result<()> {
    let account = Account::start("provision-mirrored-pin", Machines::Idle)?;
    account.edit_file(|file| file["clusters"][0]["kubernetes_version"] = json!("1.37.3"))?;
    account.succeed(UP)?;
    assert!(parameters(&account, "releases/")?["1.37.3/amd64"].contains(&Cloud::mirror()));

    let again = account.cli(UP).env_remove("CONTROL_PLANE_KUBERNETES_MIRROR").output()?;
    assert!(again.stdout.starts_with(b"No changes."), "{again:?}");
    finish(account)
}
