//! Snapshot of every command's help, the aliases that it hides, and the released `Cli`.

use clap::{Command, Parser as _};
use control_plane::cli::{self, Cli};

fn help(command: &mut Command) -> String {
    let mut text = format!("{}\n", command.render_long_help());
    for subcommand in
        command.get_subcommands_mut().filter(|subcommand| !subcommand.is_hide_set() && subcommand.get_name() != "help")
    {
        text += &help(subcommand);
    }
    text
}

#[test]
fn every_command_has_help() {
    let mut command = cli::command();
    command.build();
    insta::assert_snapshot!(help(&mut command));
}

#[test]
fn released_spellings_parse_like_the_current_ones() {
    let parse = |line: &str| format!("{:?}", Cli::try_parse_from(format!("control-plane {line}").split(' ')).unwrap());
    let boot = |step| format!("boot --secrets s --controllers 10.0.0.1 --from {step}");
    assert_eq!(parse("local --folder d up --programs a"), parse("local --state-dir d up --bin-dir a"));
    assert_eq!(parse("local tend --folder d"), parse("local supervise --state-dir d"));
    assert_eq!(parse(&boot("programs")), parse(&boot("components")));
    assert_eq!(parse(&boot("rights")), parse(&boot("rbac")));
    assert_eq!(parse("kubeconfig --output json"), parse("kubeconfig --kubeconfig json"));
    for command in ["status", "addons apply", "undo namespace/shop"] {
        let released = parse(&format!("{command} --verbose"));
        assert_ne!(released, parse(command));
        assert_eq!(released, parse(&format!("{command} -v")));
        assert_eq!(released, parse(&format!("-v {command}")));
    }
}

#[test]
fn parse_rejects_the_commands_that_the_released_verb_lacks() {
    for line in ["control-plane disks list", "control-plane verify"] {
        assert!(cli::command().try_get_matches_from(line.split(' ')).is_ok(), "{line}");
        assert!(cli::parse(line.split(' ').map(Into::into)).is_err(), "{line}");
    }
}

#[test]
fn a_parsed_command_runs() {
    let directory = tempfile::tempdir().unwrap();
    let arguments = ["control-plane", "generate", "man", "--dir", directory.path().to_str().unwrap()];

    cli::parse(arguments.map(Into::into)).unwrap().execute().unwrap();

    assert!(directory.path().join("control-plane-disks.1").exists());
}
