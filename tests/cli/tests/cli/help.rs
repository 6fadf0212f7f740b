//! Help, version, completions and usage errors.

use crate::{commands, e2d, scratch};
use e2d_tests_cli::Run;
use std::fmt::Write as _;

/// Help goes to stdout and does not depend on the machine or directory.
#[test]
fn every_command_has_help() {
    let dir = scratch();
    let verbs = commands(dir.path());
    assert!(verbs.len() >= 31, "{verbs:?}");
    for command in [vec![]].into_iter().chain(verbs) {
        let arguments: Vec<&str> = command.iter().map(String::as_str).chain(["--help"]).collect();
        let output = Run::new(dir.path(), &arguments).output();
        assert_eq!((output.code, output.stderr.as_str()), (0, ""), "{command:?}");
        insta::assert_snapshot!(format!("help {}", command.join(" ")).trim().replace(' ', "_"), output.stdout);
    }
}

#[test]
fn short_help_omits_unsupported_flags() {
    let output = e2d(&["run", "-h"]);
    assert!(output.stdout.contains("--snapshot-url") && !output.stdout.contains("--do-access-token"));
    let output = e2d(&["run", "--help"]);
    assert!(output.stdout.contains("--snapshot-kms-key"));
}

#[test]
fn version_and_commit_are_shown_everywhere() {
    let json: serde_json::Value = serde_json::from_str(&e2d(&["version", "--output", "json"]).stdout).unwrap();
    let (version, commit) = (env!("CARGO_PKG_VERSION"), json["commit"].as_str().unwrap());
    assert_eq!(json["version"], version);
    let mut git = std::process::Command::new("git");
    let head = git.args(["rev-parse", "--verify", "--short=12", "HEAD"]).output();
    if let (Some(head), None) = (head.ok().filter(|head| head.status.success()), option_env!("E2D_BUILD_COMMIT")) {
        assert_eq!(commit.trim_end_matches("-dirty"), String::from_utf8_lossy(&head.stdout).trim());
    }
    // Scripts take the version from the second word.
    assert_eq!(e2d(&["version"]).stdout, format!("e2d {version} ({commit})\n"));
    assert_eq!(e2d(&["--version"]).stdout, format!("e2d {version} ({commit})\n"));
    let directory = scratch();
    std::fs::create_dir_all(directory.path().join("data/e2d")).unwrap();
    let e2d = |arguments: &[&str]| Run::new(directory.path(), arguments).output();
    assert!(e2d(&["status"]).stdout.contains(&format!("\ne2d       {version} ({commit})\n")));
    let status: serde_json::Value = serde_json::from_str(&e2d(&["status", "--output", "json"]).stdout).unwrap();
    assert_eq!((&status["version"], &status["commit"]), (&json["version"], &json["commit"]));
}

#[test]
fn completions_and_its_alias_support_every_shell() {
    for shell in ["bash", "zsh", "fish", "powershell", "elvish"] {
        let output = e2d(&["completions", shell]);
        assert!(output.code == 0 && output.stderr.is_empty() && output.stdout.contains("snapshot"), "{shell}");
        assert_eq!(output, e2d(&["completion", shell]), "{shell}");
    }
}

/// Each case exits with code 2, prints clap's suggestion to stderr, and prints nothing to stdout.
#[test]
fn invalid_arguments_are_usage_errors() {
    let dir = scratch();
    let cases: &[&[&str]] = &[
        &[],
        &["statsu"],
        &["drain", "--now"],
        &["resize", "three"],
        &["upgrade", "--now"],
        &["snapshot"],
        &["pki", "revoke"],
        &["run", "--hostt", "::1"],
        &["run", "extra"],
        &["run", "--host"],
        &["run", "--host", "::1", "--host", "::2"],
        &["status", "--output", "yaml"],
        &["members", "remove"],
        &["members", "remove", "nobody"],
        &["defrag", "nobody"],
        &["hold"],
        &["hold", "--reason", "maintenance", "--for", "5 parsecs"],
        &["restore"],
        &["restore", "--into", "d", "--cluster"],
        &["restore", "--into", "d", "--at", "yesterday"],
        &["snapshot", "show", "xyz"],
        &["completions", "tcsh"],
    ];
    let mut shown = String::new();
    for case in cases {
        let output = Run::new(dir.path(), *case).output();
        assert_eq!((output.code, output.stdout.as_str()), (2, ""), "{case:?}");
        writeln!(shown, "$ e2d {}\n{}", case.join(" "), output.stderr).unwrap();
    }
    insta::assert_snapshot!("usage", shown);
}
