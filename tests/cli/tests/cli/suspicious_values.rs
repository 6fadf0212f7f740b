//! Warnings about comments, quotes and spaces inside configuration values.

use crate::store_fixture::{LINEAGE, StoreFixture};
use crate::{assert_error, scratch};
use e2d_tests_cli::Run;

#[test]
fn store_url_with_stray_text_opens_with_a_warning() {
    for (suffix, expected) in
        [(" # backups", "contains a comment"), (" ", "ends with whitespace"), ("?a=b", "has a query")]
    {
        let store = StoreFixture::new();
        store.write(LINEAGE, 1, 1);
        let list = |url: &str| {
            Run::new(store.base(), ["snapshot", "list", "--output=json"]).env("E2D_SNAPSHOT_URL", url).output()
        };
        let clean = list(&store.url());
        assert!(clean.stdout.contains("\"revision\": 14") && !clean.stderr.contains("ConfigWarning"), "{clean:#?}");

        std::fs::rename(&store.dir, format!("{}{suffix}", store.dir)).unwrap();
        let stray = list(&format!("file://{}{suffix}", store.dir));
        assert_eq!((stray.code, &stray.stdout), (0, &clean.stdout), "{stray:#?}");
        assert_eq!(stray.stderr.matches("warning: ConfigWarning: snapshot-url = ").count(), 1, "{stray:#?}");
        assert!(stray.stderr.contains(expected) && stray.stderr.contains("copy any existing backups"), "{stray:#?}");
    }
}

#[test]
fn the_daemon_warns_about_every_source_without_printing_secrets() {
    let directory = scratch();
    std::fs::write(directory.path().join("e2d.toml"), "etcd-user = \"'root'\"\n").unwrap();
    // The missing etcd stops the daemon after it has logged the warnings.
    let output = Run::new(directory.path(), ["run", "--config=e2d.toml", "--etcd-bin-dir=$HOME/bin"])
        .env("E2D_SNAPSHOT_URL", "file://backups/ # nightly")
        .env("E2D_AWS_ACCESS_KEY", "id")
        .env("E2D_AWS_SECRET_KEY", "'hunter2'")
        .env("AWS_SESSION_TOKEN", "\"hunter2\"")
        .env("AWS_CONFIG_FILE", "~/.aws/config")
        .output();
    let warnings: Vec<&str> = output.stderr.lines().filter(|line| line.contains("ConfigWarning")).collect();
    let expected = [
        "(file e2d.toml:1) starts or ends with a quotation mark",
        "(flag --etcd-bin-dir) contains an unexpanded variable",
        "(variable E2D_SNAPSHOT_URL) contains a comment",
        "(variable E2D_AWS_SECRET_KEY) starts or ends with a quotation mark",
        "variable AWS_SESSION_TOKEN starts or ends with a quotation mark",
    ];
    assert!(expected.iter().all(|text| warnings.iter().any(|line| line.contains(text))), "{output:#?}");
    assert!(warnings.len() == expected.len() && !output.stderr.contains("hunter2"), "{output:#?}");
}

/// Returns the warnings of a daemon in `dir`, which the missing etcd stops after it has logged them.
fn daemon_warnings(dir: &std::path::Path, flags: &str) -> String {
    let output = Run::new(dir, ["run", "--etcd-bin-dir=missing"].into_iter().chain(flags.split_whitespace())).output();
    output.stderr.lines().filter(|line| line.contains("ConfigWarning")).collect()
}

#[test]
fn valid_settings_that_are_probably_not_meant_get_a_warning() {
    let directory = scratch();
    std::fs::create_dir_all(directory.path().join("other-etcd/member/snap")).unwrap();

    for (flags, expected) in [
        ("--snapshot-keep=6m", "for 6 months, write 180d"),
        ("--snapshot-retention-time=3m", "keeps backups for 3 minutes"),
        ("--snapshot-url=file://data/backups/", "inside the data directory"),
        ("--snapshot-url=file://other-etcd/backups/", "inside the data directory"),
        ("-n 3 --insecure --bootstrap-addrs=192.0.2.1", "because host is not set"),
    ] {
        let warnings = daemon_warnings(directory.path(), flags);
        assert!(warnings.contains(expected), "{flags}: {warnings}");
    }

    for flags in ["--snapshot-keep=90m", "--snapshot-url=file://data/../backups/", "-n 3 --bootstrap-addrs=127.0.0.2"] {
        assert_eq!(daemon_warnings(directory.path(), flags), "", "{flags}");
    }
}

#[test]
fn a_configuration_file_that_is_not_passed_gets_a_warning() {
    let directory = scratch();
    std::fs::write(directory.path().join("e2d.toml"), "").unwrap();

    assert!(daemon_warnings(directory.path(), "").contains("pass --config e2d.toml"));
    assert_eq!(daemon_warnings(directory.path(), "--config=e2d.toml"), "");
}

#[test]
fn incomplete_cloud_credentials_are_named_without_their_values() {
    let store = StoreFixture::new();
    for (name, value, expected) in [
        ("AWS_ACCESS_KEY_ID", "hunter2", "AWS_SECRET_ACCESS_KEY is not set"),
        (
            "AZURE_STORAGE_SAS_TOKEN",
            "https://acme.invalid/backups?sig=hunter2",
            "AZURE_STORAGE_SAS_TOKEN is a whole URL",
        ),
    ] {
        let output =
            Run::new(store.base(), ["snapshot", "list", "--snapshot-url", &store.url()]).env(name, value).output();

        assert!(output.stderr.contains(expected), "{output:#?}");
        assert!(!output.stderr.contains("hunter2"), "{output:#?}");
    }
}

#[test]
fn the_hint_for_an_invalid_value_names_the_stray_text() {
    for (name, value, expected) in [
        ("E2D_SNAPSHOT_INTERVAL", "1h # hourly", "contains a comment"),
        ("E2D_SNAPSHOT_URL", "\"s3://backups/prod/\"", "starts or ends with a quotation mark"),
        ("E2D_REQUIRED_CLUSTER_SIZE", "3\r", "starts or ends with whitespace"),
    ] {
        let output = Run::new(scratch().path(), ["run"]).env(name, value).output();
        assert_error(&output, 78, "ConfigInvalid", &format!("hint: the value {expected}"));
    }
}

#[test]
fn a_syntax_error_in_the_file_names_its_cause() {
    let directory = scratch();
    for (text, expected) in [
        ("host = 10.0.0.1", "put the value in double quotes"),
        ("aws-secret-key = hunter2", "put the value in double quotes"),
        ("name a", "expected KEY = VALUE"),
        ("name: a", "this is YAML"),
        ("initial-cluster: a=http://a:2380", "this is YAML"),
        ("name = \"a\"\nname = \"b\"", "e2d.toml:2 is not valid TOML: this key is set twice"),
        ("name = \u{201c}a\u{201d}", "typographic quotes"),
        ("name =\u{a0}\"a\"", "non-breaking space"),
        ("```toml\nname = \"a\"\n```", "Markdown code fence"),
        ("E2D_NAME=\"a\"", "in this file, the key is name"),
    ] {
        std::fs::write(directory.path().join("e2d.toml"), text).unwrap();
        let output = Run::new(directory.path(), ["run", "--config=e2d.toml"]).output();
        assert!(output.failed(78, "ConfigInvalid") && output.stderr.contains(expected), "{text}: {output:#?}");
        assert!(!output.stderr.contains("hunter2"), "{output:#?}");
    }
}
