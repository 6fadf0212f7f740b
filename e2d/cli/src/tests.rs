//! Tests of argument parsing across all commands.

use super::*;
use clap::{CommandFactory as _, Parser as _};
use e2d_runtime::config::{ConfigError, InvalidConfigError, RouteError};
use exit::{Exit, Failure};
use std::ffi::OsString;
use std::io;

fn parse(arguments: &[&str]) -> Result<Cli, clap::Error> {
    Cli::try_parse_from(["e2d"].iter().chain(arguments))
}

#[test]
fn clap_definition_is_valid() {
    Cli::command().debug_assert();
}

#[test]
fn every_command_has_help_with_an_example() {
    fn check(command: &clap::Command, path: &str) {
        let path = format!("{path} {}", command.get_name());
        let example = command.get_after_help().map_or_default(ToString::to_string);
        let hidden = command.is_hide_set() || path.contains(" generate ");
        let group = command.get_subcommands().any(|subcommand| subcommand.get_name() != "help");
        assert!(hidden || (path == " e2d") || group || example.contains("Example"), "{path}");
        assert!(command.get_about().is_some(), "{path}");
        command.get_subcommands().for_each(|subcommand| check(subcommand, &path));
    }
    check(&Cli::command(), "");
}

#[test]
fn every_example_parses() {
    fn examples(command: &clap::Command) -> Vec<String> {
        let help = command.get_after_help().map_or_default(ToString::to_string).replace("\\\n", "");
        let lines = help.lines().skip_while(|line| !line.starts_with("Example"));
        let calls = lines.filter(|line| line.starts_with("  ")).filter_map(|line| line.split_once("e2d "));
        let own = calls.map(|(_, arguments)| format!("e2d {arguments}"));
        own.chain(command.get_subcommands().flat_map(examples)).collect()
    }

    let examples = examples(&Cli::command());
    assert!(examples.len() >= 70, "{examples:#?}");
    for example in examples {
        let call = example.split(['>', '|', '&', ')']).next().unwrap();
        let parsed = Cli::try_parse_from(shlex::split(call).unwrap().into_iter().map(OsString::from));
        assert!(parsed.is_ok(), "{example}: {parsed:?}");
    }
}

#[test]
fn dry_run_is_the_default_and_cannot_be_confirmed() {
    for command in
        ["pause", "recover", "resize 3", "drain", "upgrade 3.6", "members remove a", "keys restore k --revision 1"]
    {
        let parse = |flags: &str| {
            let root = Cli::try_parse_from(format!("e2d {command} {flags}").split_whitespace().map(OsString::from));
            root.map(|root| format!("{root:?}")).map_err(|error| error.kind())
        };
        assert_eq!(parse("--dry-run").unwrap(), parse("").unwrap());
        assert_eq!(parse("-y").unwrap(), parse("--yes").unwrap());
        assert_eq!(parse("--dry-run -y"), Err(clap::error::ErrorKind::ArgumentConflict), "{command}");
    }
}

#[test]
fn node_is_selected_by_data_dir_or_socket() {
    for arguments in [["members", "--data-dir", "/d", "list"], ["members", "list", "--data-dir", "/d"]] {
        let Command::Members(args) = parse(&arguments).unwrap().command else { panic!("{arguments:?}") };
        let site = args.site.read([]).unwrap();
        assert_eq!(args.site.socket_path(&site), "/d/e2d/e2d.sock");
    }
    let Command::Status(args) = parse(&["status"]).unwrap().command else { panic!() };
    let site = args.site.read([("E2D_DATA_DIR".into(), "/e".into())]).unwrap();
    assert_eq!(args.site.socket_path(&site), "/e/e2d/e2d.sock");
    let Command::Status(args) = parse(&["status", "--socket", "/s"]).unwrap().command else { panic!() };
    assert_eq!(args.site.socket_path(&site), "/s");
}

#[test]
fn restore_takes_one_source_and_one_target() {
    let restore = |arguments: &[&str]| parse(&[&["restore"], arguments].concat());
    assert!(restore(&[]).is_err());
    assert!(restore(&["--into", "d"]).is_ok());
    assert!(restore(&["--into", "d", "--cluster"]).is_err());
    assert!(restore(&["4f2a91", "--cluster", "--lost", "8e9e05c52164694d", "--yes"]).is_ok());
    assert!(restore(&["4f2a91", "--revision", "5", "--into", "d"]).is_err());
    assert!(restore(&["--at", "2026-11-22T03:00:00Z", "--into", "d", "--dry-run"]).is_ok());
    assert!(restore(&["--at", "yesterday", "--into", "d"]).is_err());
    assert!(restore(&["--revision", "0", "--into", "d"]).is_err());
    assert!(restore(&["--into", "d", "--lost", "8e9e05c52164694d"]).is_err());
    assert!(restore(&["--into", "d", "--yes", "--dry-run"]).is_err());
}

#[test]
fn export_takes_one_restore_point() {
    let words = |flags: &str| -> Vec<OsString> {
        format!("e2d snapshot export --to out.db {flags}").split(' ').map(OsString::from).collect()
    };

    for flags in ["--with-deltas", "4f2a91 --with-deltas", "--revision 5", "--at 2026-11-22T03:00:00Z"] {
        assert!(Cli::try_parse_from(words(flags)).is_ok(), "{flags}");
    }
    for flags in ["--revision 0", "--revision 5 --with-deltas", "--revision 5 --at 2026-11-22T03:00:00Z"] {
        assert!(Cli::try_parse_from(words(flags)).is_err(), "{flags}");
    }
}

#[test]
fn verbose_is_accepted_before_or_after_the_command() {
    for (arguments, on) in [
        (&["-v", "run"][..], true),
        (&["run", "-v"], true),
        (&["run", "--verbose"], true),
        (&["run"], false),
        (&["members", "list", "-v"], true),
    ] {
        assert_eq!(parse(arguments).unwrap().verbose, on, "{arguments:?}");
    }
}

#[test]
fn snapshot_ref_is_latest_or_a_hex_prefix() {
    assert_eq!("latest".parse(), Ok(SnapshotRef::Newest));
    assert_eq!("newest".parse(), Ok(SnapshotRef::Newest));
    assert_eq!("4F2A91".parse(), Ok(SnapshotRef::Prefix("4f2a91".into())));
    for text in ["", "4f2a9", "4f2a9g", &"a".repeat(65)] {
        assert!(text.parse::<SnapshotRef>().is_err(), "{text}");
    }
}

#[test]
fn hold_requires_a_reason_and_a_duration() {
    let hold = |arguments: &[&str]| parse(&[&["hold"], arguments].concat()).is_ok();
    assert!(hold(&["--reason", "maintenance", "--for", "2h"]));
    assert!(!hold(&["--reason", "maintenance"]) && !hold(&["--for", "2h"]));
    assert!(!hold(&["--reason", " ", "--for", "2h"]) && !hold(&["--reason", "x", "--for", "59s"]));
}

/// S19: flag values are omitted even from `Debug` output.
#[test]
fn secrets_are_not_in_debug_output() {
    let cli = parse(&["run", "--aws-secret-key", "hunter2"]).unwrap();
    assert!(!format!("{cli:?}").contains("hunter2"));
}

#[test]
fn missing_route_is_retryable_but_a_bad_value_is_not() {
    let no_route = || ConfigError::NoHost(RouteError::NoRoute(io::Error::other("network is unreachable")));
    assert_eq!(Failure::from(InvalidConfigError::from(no_route())).exit(), Exit::TryAgain);
    let both = InvalidConfigError {
        problems: vec![no_route(), ConfigError::ElectionTooShort { election_ms: 1, heartbeat_ms: 1 }],
    };
    assert_eq!(Failure::from(both).exit(), Exit::BadConfiguration);
}
