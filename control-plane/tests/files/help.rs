//! Snapshot of every command's help.

use clap::{Command, CommandFactory as _};
use control_plane::cli::Cli;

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
    let mut command = Cli::command();
    command.build();
    insta::assert_snapshot!(help(&mut command));
}
