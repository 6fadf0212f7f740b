//! `e2d pki`: CA creation, issuance, renewal, verification and secrets backups.

use crate::{assert_error, scratch};
use e2d_testkit::{set_mode, write_private};
use e2d_tests_cli::{CommandOutput, Run};
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

fn pki(dir: &Path, arguments: &[&str]) -> CommandOutput {
    Run::new(dir, ["pki"].iter().chain(arguments)).output()
}

/// Returns a temporary directory that has a CA.
fn with_ca() -> tempfile::TempDir {
    let dir = scratch();
    assert_eq!(pki(dir.path(), &["init", "--key-type", "ecdsa"]).code, 0);
    dir
}

/// Checks that the command succeeded, and that `count` files have this result.
#[track_caller]
fn assert_results(output: &CommandOutput, result: &str, count: usize) {
    assert_eq!((output.code, output.stdout.matches(result).count()), (0, count), "{output:#?}");
}

#[test]
fn init_and_gencerts_create_a_ca_and_certificates() {
    let dir = scratch();
    let path = dir.path();
    let init = pki(path, &["init", "--key-type", "ecdsa"]);
    assert_eq!((init.code, init.stderr.as_str()), (0, ""));
    assert_eq!(init.stdout, "FILE    RESULT\nca.key  created\nca.crt  created\n");
    let line = "gencerts --hosts 10.0.0.1,node.example.com --output-dir out --key-type ecdsa --client-role read";
    let gencerts: Vec<&str> = line.split(' ').collect();
    let made = pki(path, &gencerts);
    assert_eq!((made.code, made.stderr.as_str()), (0, ""));
    assert_eq!(made.stdout.matches("  issued  ").count(), 3, "{}", made.stdout);
    for stem in ["server", "peer", "client"] {
        let permissions =
            |kind: &str| fs::metadata(path.join(format!("out/{stem}.{kind}"))).unwrap().permissions().mode() & 0o777;
        assert_eq!((permissions("key"), permissions("crt")), (0o600, 0o644), "{stem}");
    }
    // `gencerts` is idempotent.
    assert_results(&pki(path, &gencerts), " kept ", 3);

    let inspected = pki(path, &["inspect", "--output", "json"]);
    assert_eq!((inspected.code, inspected.stderr.as_str()), (0, ""));
    let json: serde_json::Value = serde_json::from_str(&inspected.stdout).unwrap();
    assert_eq!(json["files"].as_array().unwrap().len(), 8, "{json:#}");
    for text in ["10.0.0.1", "node.example.com", "localhost", "e2d:read"] {
        assert!(inspected.stdout.contains(text), "{text}");
    }
    assert!(!inspected.stdout.contains("PRIVATE KEY"));
    let table = pki(path, &["inspect", "out", "ca.crt"]);
    assert!(
        table.code == 0 && table.stdout.starts_with("FILE ") && table.stdout.contains("out/peer.crt"),
        "{table:#?}"
    );
}

/// Without the CA key, `renew` skips the certificates instead, because it could not issue any.
#[test]
fn renew_keeps_certificates_that_are_not_due() {
    let dir = with_ca();
    let path = dir.path();
    assert_eq!(pki(path, &["gencerts", "--hosts", "10.0.0.1", "--key-type", "ecdsa"]).code, 0);
    assert_results(&pki(path, &["renew"]), "  kept  ", 3);
    fs::remove_file(path.join("ca.key")).unwrap();
    assert_results(&pki(path, &["renew"]), "  skipped  ", 3);
}

#[test]
fn dropping_a_ca_names_the_certificates_beside_it_that_were_not_reissued() {
    let dir = with_ca();
    let run = |line: &str| {
        let output = pki(dir.path(), &line.split(' ').chain(["--key-type", "ecdsa"]).collect::<Vec<_>>());
        assert_eq!(output.code, 0, "{output:#?}");
        output.stderr
    };
    run("issue forgotten --common-name forgotten");
    run("issue reissued --common-name reissued");
    assert_eq!(run("rotate trust"), "");
    assert_eq!(run("rotate issue"), "");
    run("issue reissued --common-name reissued");

    let warnings = run("rotate drop");

    assert!(warnings.contains("forgotten.crt is from the old CA"), "{warnings}");
    assert_eq!(warnings.matches("warning").count(), 1, "{warnings}");
}

#[test]
fn init_never_overwrites_a_ca() {
    let dir = with_ca();
    let before = fs::read(dir.path().join("ca.key")).unwrap();
    let again = pki(dir.path(), &["init", "--key-type", "ecdsa"]);
    assert_eq!((again.code, again.stdout.as_str()), (1, ""));
    assert_eq!(fs::read(dir.path().join("ca.key")).unwrap(), before);
    insta::assert_snapshot!("pki_init_again", again.render(dir.path()));
}

#[test]
fn gencerts_requires_a_ca_and_valid_hosts() {
    let dir = scratch();
    let output = pki(dir.path(), &["gencerts", "--hosts", "10.0.0.1"]);
    assert_eq!((output.code, output.stdout.as_str()), (1, ""));
    insta::assert_snapshot!("pki_gencerts_without_authority", output.render(dir.path()));
    let output = pki(dir.path(), &["gencerts", "--hosts", "10.0.0.1:2379"]);
    assert_eq!((output.code, output.stdout.as_str()), (2, ""));
}

/// Issues custom client and server certificates. `verify` accepts the directory for the right host and rejects it for
/// another.
#[test]
fn issue_creates_custom_client_and_server_certificates() {
    let dir = with_ca();
    let path = dir.path();
    let issue = |more: &[&str]| pki(path, &[&["issue", "--key-type", "ecdsa"], more].concat());
    let client = ["monitoring", "--common-name", "prometheus", "--organization", "operators"];
    let server = ["gateway", "--common-name", "gateway", "--hosts", "10.0.0.1", "--client"];
    for arguments in [&client[..], &server[..]] {
        assert_results(&issue(arguments), "  issued  ", 1);
        assert_eq!(issue(arguments).stdout.matches("  kept  ").count(), 1);
    }
    let inspected = pki(path, &["inspect"]).stdout;
    let line = |name: &str| inspected.lines().find(|line| line.contains(name)).unwrap_or_default().to_owned();
    assert!(["O=operators, CN=prometheus", "  client  "].iter().all(|text| line("monitoring.crt").contains(text)));
    assert!(line("gateway.crt").contains("10.0.0.1") && line("gateway.crt").contains("server,client"));
    assert_eq!(issue(&["x", "--common-name", "x", "--client"]).code, 2);

    let good = pki(path, &["verify", "--hosts", "10.0.0.1"]);
    assert_eq!((good.code, good.stdout.as_str(), good.stderr.as_str()), (0, "", ""));
    insta::assert_snapshot!("pki_verify_another_host", pki(path, &["verify", "--hosts", "10.0.0.2"]).render(path));
}

/// S22: no certificate name makes `issue` overwrite an irreplaceable key.
#[test]
fn issue_never_overwrites_an_unrelated_key() {
    let dir = with_ca();
    let path = dir.path();
    fs::write(path.join("backup.key"), "ABEiM0RVZneImaq7zN3u/wARIjNEVWZ3iJmqu8zd7v8=\n").unwrap();
    fs::create_dir(path.join("out")).unwrap();
    // A key of another algorithm, and a world-readable token signing key with no certificate.
    fs::write(path.join("other.key"), ED25519).unwrap();
    assert_eq!(pki(path, &["issue", "signer", "--common-name", "x", "--key-type", "ecdsa"]).code, 0);
    fs::remove_file(path.join("signer.crt")).unwrap();
    for (name, mode) in [("other.key", 0o600), ("signer.key", 0o644)] {
        set_mode(path.join(name), mode).unwrap();
    }
    let text = |name: &str| fs::read(path.join(name)).unwrap();
    let before = ["ca.key", "ca.crt", "backup.key", "other.key", "signer.key"].map(text);
    for name in ["ca", "backup", "other", "signer"] {
        let output = pki(path, &["issue", name, "--common-name", "x", "--key-type", "ecdsa"]);
        assert!(
            output.failed(1, "CertificateIssueFailed") && output.stdout.contains("  not issued  skipped: "),
            "{output:#?}"
        );
    }
    for name in ["", "out/x", "../x", ".x"] {
        assert_eq!(pki(path, &["issue", name, "--common-name", "x"]).code, 2, "{name:?}");
    }
    assert_eq!(["ca.key", "ca.crt", "backup.key", "other.key", "signer.key"].map(text), before);
}

/// The first test vector of RFC 8410, section 10.3.
const ED25519: &str = "-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEINTuctv5E1hK1bbY8fdp+K06/nwoy/HU++CXqI9EdVhC\n-----END PRIVATE KEY-----\n";

/// An omitted `--client-role` keeps its earlier value, and a reissue reports what changed.
#[test]
fn gencerts_keeps_omitted_settings_and_reports_changes() {
    let dir = with_ca();
    let gencerts = |more: &[&str]| pki(dir.path(), &[&["gencerts", "--key-type", "ecdsa"], more].concat());
    assert_eq!(gencerts(&["--hosts", "10.0.0.1", "--client-role", "operate"]).code, 0);
    assert_results(&gencerts(&["--hosts", "10.0.0.1"]), "  kept  ", 3);
    let moved = gencerts(&["--hosts", "10.0.0.2"]);
    assert_eq!((moved.code, moved.rows().matches("previous certificate: SANs changed").count()), (0, 2), "{moved:#?}");
    assert!(moved.stderr.contains("valid for 10.0.0.1, and") && moved.stderr.contains("--output-dir"), "{moved:#?}");
    assert_eq!(gencerts(&["--hosts", "10.0.0.2,10.0.0.3"]).stderr, "", "no host was dropped");
}

/// rustls reports another error if the type of the CA's key has changed too.
#[test]
fn verify_recognizes_the_certificates_of_a_recreated_ca() {
    let dir = with_ca();
    let path = dir.path();
    assert_eq!(pki(path, &["gencerts", "--hosts", "10.0.0.1", "--key-type", "ecdsa"]).code, 0);

    for init in [&["init", "--key-type", "ecdsa"][..], &["init"]] {
        fs::remove_file(path.join("ca.crt")).unwrap();
        fs::remove_file(path.join("ca.key")).unwrap();
        assert_eq!(pki(path, init).code, 0);

        let output = pki(path, &["verify"]);

        assert_error(&output, 1, "CertificateCheckFailed", "hint: `e2d pki gencerts`");
        assert_eq!(output.rows().matches("another CA with the same name").count(), 3, "{output:#?}");
    }
}

/// `verify` succeeds only if it found something to check, and it follows symlinks.
#[test]
fn verify_fails_on_missing_or_mismatched_certificates() {
    let dir = scratch();
    let path = dir.path();
    let verify = |name: &str| pki(path, &["verify", name]);
    fs::create_dir_all(path.join("own/empty")).unwrap();
    for (name, why) in [("nowhere", "does not exist"), ("own", "error: CertificateNotFound: ")] {
        let output = verify(name);
        assert!(output.code == 1 && format!("{}{}", output.stdout, output.stderr).contains(why), "{output:#?}");
    }
    assert_eq!(pki(path, &["init", "--key-type", "ecdsa"]).code, 0);
    assert_eq!(
        pki(path, &["init", "--key-type", "ecdsa", "--ca-cert", "own/ca.crt", "--ca-key", "own/ca.key"]).code,
        0
    );
    assert_eq!(verify("own").code, 0);
    fs::create_dir(path.join("links")).unwrap();
    std::os::unix::fs::symlink(path.join("own"), path.join("links/pki")).unwrap();
    assert_eq!(verify("links").code, 0);
    fs::copy(path.join("ca.key"), path.join("own/ca.key")).unwrap();
    for name in ["own", "links"] {
        let output = verify(name);
        assert!(
            output.failed(1, "CertificateCheckFailed") && output.rows().contains("ca.key does not match"),
            "{output:#?}"
        );
    }
}

/// S19: a cluster's secrets can be restored from its backup store with the master key, and are never stored in
/// plaintext.
#[test]
fn secrets_are_backed_up_encrypted_and_restored() {
    let dir = scratch();
    let path = dir.path();
    let names = [
        "etcd/gossip.key",
        "etcd/pki/ca.crt",
        "etcd/pki/ca.key",
        "pki/ca.crt",
        "pki/ca.key",
        "pki/encryption.keys",
        "pki/proxy-ca.crt",
        "pki/proxy-ca.key",
        "pki/service_account.key",
        "pki/service_account.pem",
    ];
    let text = |name: &str| format!("abracadabra of {name}");
    fs::create_dir_all(path.join("here/etcd/pki")).unwrap();
    fs::create_dir_all(path.join("here/pki")).unwrap();
    fs::create_dir_all(path.join("store")).unwrap();
    for name in names {
        fs::write(path.join("here").join(name), text(name)).unwrap();
    }
    for (name, half) in
        [("backup.key", "00112233445566778899aabbccddeeff"), ("other.key", "0123456789abcdeffedcba9876543210")]
    {
        write_private(path.join(name), half.repeat(2)).unwrap();
    }
    let store = format!("file://{}/store/", path.to_str().unwrap());
    let secrets = |command: &str, dir: &str, more: &[&str]| {
        pki(path, &[&[command, dir, "--snapshot-url", &store], more].concat())
    };
    let key = ["--snapshot-key-file", "backup.key"];

    insta::assert_snapshot!("pki_backup_in_clear", secrets("backup", "here", &[]).render(path));
    insta::assert_snapshot!("pki_restore_nothing", secrets("restore", "there", &key).render(path));
    let kept = secrets("backup", "here", &key);
    assert!(kept.code == 0 && kept.stdout.starts_with("10 secrets saved to file://"), "{kept:#?}");
    assert!(secrets("backup", "here", &key).stdout.ends_with("is up to date\n"));

    let other = secrets("restore", "there", &["--snapshot-key-file", "other.key"]);
    assert_error(&other, 1, "SecretsUnreadable", "master key file-");
    let rewrapped =
        Run::new(path, ["snapshot", "rewrap", "--snapshot-url", &store, "--snapshot-key-file", "other.key,backup.key"])
            .output();
    assert!(rewrapped.code == 0 && rewrapped.stdout.starts_with("1 keys wrapped"), "{rewrapped:#?}");
    assert_results(&secrets("restore", "there", &["--snapshot-key-file", "other.key"]), "  written", names.len());
    for name in names {
        let file = path.join("there").join(name);
        assert_eq!(fs::read_to_string(&file).unwrap(), text(name));
        let is_public = matches!(file.extension().and_then(|kind| kind.to_str()), Some("crt" | "pem"));
        assert_eq!(
            fs::metadata(&file).unwrap().permissions().mode() & 0o077,
            if is_public { 0o044 } else { 0 },
            "{name}"
        );
    }
    assert_results(&secrets("restore", "there", &["--snapshot-key-file", "other.key"]), "  kept", names.len());
    // A certificate that differs from the backed-up one must not be paired with the backed-up key.
    let create_ca = |name: &str| {
        let files = ["crt", "key"].map(|extension| format!("{name}.{extension}"));
        assert_eq!(pki(path, &["init", "--key-type", "ecdsa", "--ca-cert", &files[0], "--ca-key", &files[1]]).code, 0);
    };
    for root in ["here", "there"] {
        fs::remove_file(path.join(root).join("pki/ca.crt")).unwrap();
        fs::remove_file(path.join(root).join("pki/ca.key")).unwrap();
        create_ca(&format!("{root}/pki/ca"));
    }
    assert_eq!(secrets("backup", "here", &key).code, 0);
    fs::remove_file(path.join("there/pki/ca.key")).unwrap();
    let mismatch = secrets("restore", "there", &key);
    assert_error(&mismatch, 1, "SecretsMismatch", "pki/ca.key does not match pki/ca.crt");
    assert!(!path.join("there/pki/ca.key").exists());
    for entry in fs::read_dir(path.join("store/secrets")).unwrap() {
        let bytes = fs::read(entry.unwrap().path()).unwrap();
        assert!(!String::from_utf8_lossy(&bytes).contains("abracadabra"));
    }
}
