//! Precedence of flags, environment variables, the file and defaults.
//!
//! Each source gets a different invalid value, so the error shows which one won. `STOP` is an additional invalid flag
//! that keeps the daemon from starting.

use crate::scratch;
use e2d_tests_cli::{CommandOutput, Run};
use std::fs;
use std::path::Path;

const STOP: &str = "--etcd-arg=stop";

fn run(dir: &Path, flag: Option<&str>, variable: Option<&str>, file: Option<&str>) -> CommandOutput {
    let lines = file.map_or_default(|value| format!("name = {value:?}\n"));
    fs::write(dir.join("e2d.toml"), lines).unwrap();
    let flags = flag.map(|value| format!("--name={value}"));
    let arguments = ["run", STOP, "--config=e2d.toml"].into_iter().map(str::to_owned).chain(flags);
    let run = Run::new(dir, arguments);
    let run = match variable {
        Some(value) => run.env("E2D_NAME", value),
        None => run,
    };
    let output = run.output();
    assert_eq!((output.code, output.stdout.as_str()), (78, ""), "{output:#?}");
    output
}

fn error_source(output: &CommandOutput) -> Option<&str> {
    output
        .stderr
        .lines()
        .find_map(|line| line.strip_prefix("error: ConfigInvalid: name = ")?.split_once(" (")?.1.split_once(')'))
        .map(|p| p.0)
}

#[test]
fn flag_overrides_variable_which_overrides_file() {
    let dir = scratch();
    for sources in 0..8 {
        let value_if_set = |bit: u8, value: &'static str| (sources & bit != 0).then_some(value);
        let output = run(dir.path(), value_if_set(1, "flag!"), value_if_set(2, "variable!"), value_if_set(4, "file!"));
        let expected = match sources {
            0 => None,
            1 | 3 | 5 | 7 => Some("flag --name"),
            2 | 6 => Some("variable E2D_NAME"),
            _ => Some("file e2d.toml:1"),
        };
        assert_eq!(error_source(&output), expected, "{sources:03b}: {output:#?}");
    }
}

#[test]
fn overridden_value_is_not_validated() {
    let dir = scratch();
    for (flag, variable, file) in [
        (Some("good"), Some("wrong!"), Some("wrong!")),
        (None, Some("good"), Some("wrong!")),
        (Some("good"), Some(""), Some("wrong!")),
    ] {
        let output = run(dir.path(), flag, variable, file);
        assert_eq!(error_source(&output), None, "{output:#?}");
    }
}

#[test]
fn empty_variable_counts_as_unset() {
    let dir = scratch();
    let output = run(dir.path(), None, Some(""), Some("file!"));
    assert_eq!(error_source(&output), Some("file e2d.toml:1"));
    let output = run(dir.path(), None, Some(""), None);
    assert_eq!(error_source(&output), None);
    // Go e2d ignored every variable after the first empty one.
    let output = Run::new(dir.path(), ["run"])
        .env("E2D_HEALTH_CHECK_INTERVAL", "")
        .env("E2D_REQUIRED_CLUSTER_SIZE", "")
        .env("E2D_SNAPSHOT_INTERVAL", "5x")
        .output();
    assert!(output.code == 78 && output.stderr.contains("(variable E2D_SNAPSHOT_INTERVAL)"), "{output:#?}");
}

#[test]
fn config_flag_overrides_the_config_variable() {
    let dir = scratch();
    fs::write(dir.path().join("a.toml"), "name = 'a!'").unwrap();
    fs::write(dir.path().join("b.toml"), "name = 'b!'").unwrap();
    let output = Run::new(dir.path(), ["run"]).env("E2D_CONFIG", "a.toml").output();
    assert_eq!(error_source(&output), Some("file a.toml:1"));
    let output = Run::new(dir.path(), ["run", "--config", "b.toml"]).env("E2D_CONFIG", "a.toml").output();
    assert_eq!(error_source(&output), Some("file b.toml:1"));
}

#[test]
fn lists_are_not_merged_across_sources() {
    let dir = scratch();
    fs::write(dir.path().join("e2d.toml"), "bootstrap-addrs = ['10.0.0.256']").unwrap();
    let arguments = ["run", STOP, "--config=e2d.toml", "--bootstrap-addrs=10.0.0.1", "--bootstrap-addrs=10.0.0.2"];
    let output = Run::new(dir.path(), arguments).env("E2D_BOOTSTRAP_ADDRS", "10.0.0.257").output();
    assert!(!output.stderr.contains("bootstrap-addrs"), "{output:#?}");
}

/// An unknown `E2D_` variable logs a warning but does not stop the daemon.
#[test]
fn unknown_variable_logs_a_warning() {
    let dir = scratch();
    // This error is detected only after logging has started.
    let arguments = ["run", "--host", "10.0.0.1"];
    let output = Run::new(dir.path(), arguments).env("E2D_SNAPSHOT_URLL", "none").env("PATH", "/x").output();
    assert_eq!((output.code, output.stdout.as_str()), (78, ""));
    let lines: Vec<&str> = output.stderr.lines().collect();
    let line: serde_json::Value = serde_json::from_str(lines[0]).unwrap();
    assert_eq!((line["level"].as_str(), line["hint"].as_str()), (Some("WARN"), Some("did you mean E2D_SNAPSHOT_URL?")));
    assert_eq!(line["reason"], "ConfigWarning");
    assert!(lines[1].starts_with("error: ConfigInvalid: host = 10.0.0.1"), "{output:#?}");
    let output = Run::new(dir.path(), arguments).env("E2D_LOG_FORMAT", "text").env("E2D_X", "y").output();
    assert!(output.stderr.contains(" WARN ") && !output.stderr.contains('\u{1b}'), "{output:#?}");
}
