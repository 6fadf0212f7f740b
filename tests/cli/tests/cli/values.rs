//! Invalid values for every configuration key, from every source.

use crate::{keys, scratch, strings};
use e2d_tests_cli::{CommandOutput, Run};
use serde_json::Value;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;

/// Invalid values for each key. Every key must be here or in `ANY_TEXT`, or the test below fails. The empty string is
/// also tried for every key, as a flag and in the file.
const WRONG: &[(&str, &[&str])] = &[
    ("name", &["a b", "a,b", "a=b", "a/b"]),
    ("required-cluster-size", &["0", "2", "4", "7", "three"]),
    ("bootstrap-addrs", &["10.0.0.256", "10.0.0.1,a b", "10.0.0.1:0", ",", "http://a"]),
    ("peer-discovery", &["aws-autoscaling-group:", "ec2-tags", "ec2-tags:=a", "do-tags:x", "dns"]),
    ("lifecycle-hooks", &["a,,b"]),
    ("snapshot-sse", &["aes"]),
    ("snapshot-lifecycle", &["ignore"]),
    ("snapshot-upload-limit", &["1KiB", "10M", "fast", "-1"]),
    ("health-check-interval", &["5", "5x", "-5s", "0s", "366d"]),
    ("health-check-timeout", &["5", "1h30", "0s", "53w"]),
    ("quorum-loss-policy", &["never"]),
    ("resume", &["yes", "2"]),
    ("import", &["yes", "2"]),
    ("lineage", &["mine", "58414a46"]),
    ("host", &["localhost", "0.0.0.0", "::", "10.0.0.1:1", "224.0.0.1"]),
    ("client-addr", &["etcd:2379", "10.0.0.1:0", "10.0.0.1:99999", "[::1"]),
    ("client-ips", &["etcd", "10.0.0.256", "10.0.0.1:2379"]),
    ("ca-restart", &["never"]),
    ("peer-addr", &["etcd:2380", "10.0.0.1:x"]),
    ("gossip-addr", &["etcd", "255.255.255.255"]),
    ("admin-addr", &["etcd", "10.0.0.1:"]),
    ("metrics-addr", &["etcd", "10.0.0.1:-1"]),
    ("probe-addr", &["etcd", "10.0.0.1:-1"]),
    ("advertise-host", &["10.0.0.1", "localhost", "etcd:2380", "a b"]),
    ("gossip-pool", &["a b"]),
    ("insecure", &["yes", "2"]),
    ("etcd-password-file", &[","]),
    ("etcd-cert-auth", &["yes", "2"]),
    ("gossip-key-file", &["a,b,c", "a,a"]),
    ("etcd-quota-bytes", &["8G", "1.5GiB", "1MiB", "2TiB", "-1"]),
    ("etcd-heartbeat-ms", &["0", "10001", "100ms"]),
    ("etcd-election-ms", &["4", "50001", "1s"]),
    ("etcd-compaction", &["never", "0", "59s", "-1"]),
    ("etcd-defrag", &["never", "0", "1KiB", "-1"]),
    ("etcd-arg", &["max-txn-ops", "data-dir=/x", "experimental-initial-corrupt-check=false", "Cors=x"]),
    (
        "snapshot-url",
        &[
            "s3://Bucket/prefix/",
            "https://nyc3.digitaloceanspaces.com/b/",
            "/backups",
            "file://",
            "ftp://x/",
            "az://a/",
            "gs://B/",
        ],
    ),
    ("snapshot-interval", &["1", "0s", "1y"]),
    ("snapshot-keep", &["1h/", "7d,24h", "24h,7d/0", "30s", "24h;7d"]),
    ("snapshot-retention-time", &["3", "-1h", "366d"]),
    ("snapshot-compression", &["false", "zstd"]),
    ("snapshot-encryption", &["aes"]),
    ("snapshot-kms-key", &["1234abcd", "arn:aws:s3:::bucket", "arn:aws:kms:us-west-2:1:key/"]),
    ("snapshot-replica-url", &["s3://Bucket/prefix/", "/backups", "ftp://x/"]),
    ("snapshot-replica-kms-key", &["1234abcd", "arn:aws:s3:::bucket"]),
    ("snapshot-replica-sse", &["aes"]),
    ("snapshot-replica-keep", &["1h/", "7d,24h"]),
    ("snapshot-replica-interval", &["30", "999ms", "366d"]),
    ("restore-from", &["s3://Bucket/prefix/", "/backups", "ftp://x/"]),
    ("restore-from-kms-key", &["1234abcd", "arn:aws:s3:::bucket"]),
    ("restore-as-of", &["yesterday", "10m ago", "2026-11-22"]),
    ("restore-at", &["yesterday", "10m ago", "2026-11-22"]),
    ("restore-revision", &["0", "-1", "latest"]),
    ("restore-allow-auth-rollback", &["yes", "2"]),
    ("drill-interval", &["1", "999ms", "366d"]),
    ("delta-interval", &["1", "99ms", "366d"]),
    ("delta-size", &["1G", "4095", "65MiB"]),
    ("delta-backlog-limit", &["1G", "1023KiB", "-1"]),
    ("log-format", &["xml", "JSON"]),
    ("log-level", &["warning", "5"]),
    ("aws-access-key", &["hunter2 hunter2"]),
    ("aws-secret-key", &["hunter2 hunter2"]),
    ("aws-role-session-name", &["e2d at night"]),
    ("do-access-token", &["hunter2"]),
    ("do-spaces-key", &["hunter2"]),
    ("do-spaces-secret", &["hunter2"]),
];

/// Keys that accept any non-empty value, and so have no row in `WRONG`.
const ANY_TEXT: &[&str] = &[
    "data-dir",
    "data-disk",
    "scratch-dir",
    "drain-wait-file",
    "cloud-program",
    "ca-cert",
    "ca-key",
    "peer-cert",
    "peer-key",
    "server-cert",
    "server-key",
    "etcd-user",
    "etcd-bin-dir",
    "etcd-versions-dir",
    "snapshot-key-file",
    "snapshot-passphrase-file",
    "snapshot-replica-key-file",
    "snapshot-replica-passphrase-file",
    "snapshot-replica-profile",
    "restore-from-key-file",
    "restore-from-passphrase-file",
    "restore-from-profile",
];

/// Keys that are tested elsewhere: the file itself, and the switch that takes no value.
const ELSEWHERE: &[&str] = &["config", "verbose"];

fn invalid_values(name: &str) -> &'static [&'static str] {
    WRONG.iter().find(|(key, _)| *key == name).map_or_default(|(_, values)| *values)
}

#[test]
fn every_key_lists_invalid_values() {
    let keys = keys();
    let names: Vec<&str> = keys.iter().map(|key| key["name"].as_str().unwrap()).collect();
    for name in names.iter().filter(|name| !ELSEWHERE.contains(name)) {
        assert!(!invalid_values(name).is_empty() || ANY_TEXT.contains(name), "add an invalid value of {name} to WRONG");
    }
    for name in WRONG.iter().map(|(name, _)| name).chain(ANY_TEXT) {
        assert!(names.contains(name), "{name} is no key any more");
    }
}

/// S22, and S19 for secrets. e2d exits with code 78 and an empty stdout. Its stderr names the key, the source, the
/// value and the allowed values, and gives a hint.
#[test]
fn invalid_value_is_reported_with_its_source() {
    assert_invalid_values_are_reported(1);
}

fn assert_invalid_values_are_reported(values_per_key: usize) {
    let dir = scratch();
    for key in keys().iter().filter(|key| !ELSEWHERE.contains(&key["name"].as_str().unwrap())) {
        let name = key["name"].as_str().unwrap();
        let wrong = invalid_values(name);
        let wrong = &wrong[..wrong.len().min(values_per_key)];

        for flag in strings(&key["flags"]) {
            for text in wrong.iter().chain(&[""]) {
                let output = Run::new(dir.path(), ["run".to_owned(), format!("--{flag}={text}")]).output();
                assert_rejected(key, text, &format!("(flag --{flag})"), &output);
            }
        }
        for variable in strings(&key["variables"]) {
            for text in wrong {
                let output = Run::new(dir.path(), ["run"]).env(variable, text).output();
                assert_rejected(key, text, &format!("(variable {variable})"), &output);
            }
        }
        for text in wrong.iter().chain(&[""]) {
            let output = run_with_config(dir.path(), &format!("# a comment\n{name} = {text:?}\n"));
            assert_rejected(key, text, "(file e2d.toml:2)", &output);
        }
    }
}

fn run_with_config(dir: &Path, text: &str) -> CommandOutput {
    fs::write(dir.join("e2d.toml"), text).unwrap();
    Run::new(dir, ["run", "--config", "e2d.toml"]).output()
}

fn assert_rejected(key: &Value, text: &str, source: &str, output: &CommandOutput) {
    let name = key["name"].as_str().unwrap();
    let context = format!("{name} = {text:?} {source}: {output:#?}");
    assert_eq!((output.code, output.stdout.as_str()), (78, ""), "{context}");
    let line = output.stderr.lines().find(|line| line.starts_with(&format!("error: ConfigInvalid: {name} = ")));
    let line = line.unwrap_or_else(|| panic!("{context}"));
    assert!(line.contains(source), "{context}");
    assert!(line.contains("; allowed: ") || line.contains(" is not supported: "), "{context}");
    assert!(output.stderr.lines().any(|line| line.starts_with("hint: ") && line.len() > "hint: ".len()), "{context}");
    if key["secret"].as_bool().unwrap() {
        assert!(line.contains("<hidden>") && !output.stderr.contains("hunter2"), "{context}");
    } else {
        // For a list, only the invalid item is shown.
        let shown = key["shape"] == "list" || line.contains(&format!("{text:?}"));
        assert!(shown, "{context}");
    }
}

/// Floats, dates, tables and nested arrays are invalid for every key.
const UNSUPPORTED_TOML: [&str; 4] = ["1.5", "2026-11-22", "{ a = 1 }", "[[1]]"];

#[test]
fn unsupported_toml_types_are_rejected_for_every_key() {
    assert_toml_types_are_rejected(1);
}

/// Each key starts at the next type, so that every type is tried even with one per key.
fn assert_toml_types_are_rejected(types_per_key: usize) {
    let dir = scratch();
    for (index, key) in keys().iter().filter(|key| key["in_file"] == true).enumerate() {
        let name = key["name"].as_str().unwrap();
        for value in UNSUPPORTED_TOML.iter().cycle().skip(index).take(types_per_key) {
            let output = run_with_config(dir.path(), &format!("{name} = {value}\n"));
            assert_eq!((output.code, output.stdout.as_str()), (78, ""), "{name} = {value}: {output:#?}");
            assert!(
                output.stderr.contains(&format!("error: ConfigInvalid: {name} = ")),
                "{name} = {value}: {output:#?}"
            );
            assert!(output.stderr.contains("(file e2d.toml:1)"), "{name} = {value}: {output:#?}");
        }
    }
}

/// Compares one message of each kind with the insta snapshot.
#[test]
fn config_error_messages_are_stable() {
    let dir = scratch();
    let path = dir.path();
    fs::write(
        path.join("keys.toml"),
        "host = '10.0.0.1'\nca-cert = 'ca.crt'\npeer-cert = 'p.crt'\npeer-key = 'p.key'\n",
    )
    .unwrap();
    fs::write(
        path.join("unknown.toml"),
        "snapshot_url = 'none'\n\nhosts = 1\nsnapshot-backup-url = 'none'\n[etcd]\nx = 1\n",
    )
    .unwrap();
    fs::write(path.join("broken.toml"), "host = '::1'\naws-secret-key = hunter2\n").unwrap();
    fs::write(path.join("binary.toml"), b"host = '::1'\nname = '\xff'\n").unwrap();
    let cases: &[&[&str]] = &[
        &["--snapshot-interval", "5 parsecs"],
        &["--snapshot-backup-url", "s3://Bucket/prefix/"],
        &["--snapshot-url", "https://key:hunter2@nyc3.digitaloceanspaces.com/bucket/"],
        &["--peer-discovery", "ec2-tags:role=etcd,=prod"],
        &["--peer-discovery", "do-tags:etcd"],
        &["--snapshot-encryption"],
        &["--snapshot-retention-time", "72"],
        &["--aws-access-key", "hunter2"],
        &["--etcd-arg", "quota-backend-bytes=1"],
        &["--etcd-arg", "cors=a", "--etcd-arg", "cors=b"],
        &["-n", "4"],
        &["-n", "3"],
        &["--host", "10.0.0.1"],
        &["--gossip-addr", "10.0.0.1:1", "--metrics-addr", "10.0.0.1:2"],
        &["--config", "keys.toml"],
        &["--peer-addr", ":2379"],
        &["--etcd-heartbeat-ms", "500", "--etcd-election-ms", "2000"],
        &["--snapshot-url", "file://a/", "--snapshot-backup-url", "file://b/"],
        &["-v", "--log-level", "info"],
        &["--config", "unknown.toml"],
        &["--config", "broken.toml"],
        &["--config", "binary.toml"],
        &["--config", "missing.toml"],
        &["--config", "."],
        &["--host", "here", "--name", "a b", "--log-level", "loud", "--delta-size", "1G"],
    ];
    let mut shown = String::new();
    for flags in cases {
        let output = Run::new(path, ["run"].iter().chain(*flags)).output();
        assert_eq!((output.code, output.stdout.as_str()), (78, ""), "{flags:?}: {output:#?}");
        assert!(!output.stderr.contains("hunter2"), "{flags:?}: {output:#?}");
        writeln!(shown, "$ e2d run {}\n{}", flags.join(" "), output.stderr).unwrap();
    }
    insta::assert_snapshot!("messages", shown);
}

#[test]
fn non_utf8_value_is_rejected() {
    use std::os::unix::ffi::OsStrExt as _;
    let dir = scratch();
    let bytes = std::ffi::OsStr::from_bytes(b"data\xff");
    let flag = Run::new(dir.path(), [std::ffi::OsStr::new("run"), "--data-dir".as_ref(), bytes]).output();
    assert!(flag.code == 78 && flag.stderr.contains("(flag --data-dir): not UTF-8"), "{flag:#?}");
    let variable = Run::new(dir.path(), ["run"]).env("E2D_DATA_DIR", bytes).output();
    assert!(variable.code == 78 && variable.stderr.contains("(variable E2D_DATA_DIR): not UTF-8"), "{variable:#?}");
}

/// e2d limits how much of the configuration file it reads into memory.
#[test]
fn oversized_config_file_is_rejected() {
    let output = crate::e2d(&["run", "--config", "/dev/zero"]);
    assert!(output.code == 78 && output.stderr.contains("larger than 1048576 bytes"), "{output:#?}");
}

mod slow {
    #[test]
    fn invalid_value_is_reported_with_its_source() {
        super::assert_invalid_values_are_reported(usize::MAX);
    }

    #[test]
    fn unsupported_toml_types_are_rejected_for_every_key() {
        super::assert_toml_types_are_rejected(super::UNSUPPORTED_TOML.len());
    }
}
