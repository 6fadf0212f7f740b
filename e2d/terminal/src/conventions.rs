//! The flags and the help layout that both binaries share. `docs/reference/command-line.md` describes them.
//!
//! These are builder methods, not structs to flatten, because released argument types cannot change their fields.

use clap::{Arg, ArgAction, Command};
use std::fmt::Write as _;

/// The standard flags, for use as `#[arg(yes_flag())]`.
pub trait Flags: Into<Arg> {
    /// `-o, --output FORMAT`, for a field of type [`Format`](crate::output::Format).
    fn output_flag(self) -> Arg {
        let flag = self.into().short('o').long("output").value_name("FORMAT");
        flag.help("Output format").required(false).default_value("table")
    }

    /// `-y, --yes`. A command that has it also needs `--dry-run`.
    fn yes_flag(self) -> Arg {
        self.into().short('y').long("yes")
    }

    /// `--dry-run`.
    fn dry_run_flag(self) -> Arg {
        self.into().long("dry-run").action(ArgAction::SetTrue)
    }

    /// `-v, --verbose`, before or after the subcommand.
    fn verbose_flag(self) -> Arg {
        self.into().short('v').long("verbose").action(ArgAction::SetTrue).global(true)
    }

    /// `--file FILE`, the cluster file.
    fn file_flag(self) -> Arg {
        self.into().long("file").short_alias('f').value_name("FILE")
    }
}

impl Flags for Arg {}

/// Returns `--dry-run` for a command that only previews unless it gets `--yes`. The two flags conflict, so the command
/// need not read this one.
#[must_use]
pub fn dry_run_by_default() -> Arg {
    Arg::new("dry_run").dry_run_flag().conflicts_with("yes").help("Preview without changing anything (the default)")
}

/// The layout of a binary's `--help`, for use as `#[command(grouped(GROUPS))]`.
pub trait Layout: Into<Command> {
    /// Lists the subcommands in groups, each with a heading and its commands' names. clap has only one such heading.
    fn grouped(self, groups: &[(&str, &[&str])]) -> Command {
        let command: Command = self.into();
        let header = command.get_styles().get_header();
        let literal = command.get_styles().get_literal();
        let width = groups.iter().flat_map(|(_, names)| *names).map(|name| name.len()).max().unwrap_or(0);

        let mut template = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
        for (heading, names) in groups {
            let _ = writeln!(template, "\n{header}{heading}:{header:#}");
            for name in *names {
                let about = command.find_subcommand(name).and_then(Command::get_about).cloned().unwrap_or_default();
                let _ = writeln!(template, "  {literal}{name:width$}{literal:#}  {about}");
            }
        }
        let _ = write!(template, "\n{header}Options:{header:#}\n{{options}}{{after-help}}");

        let next = format!("Run `{} help COMMAND` for a command's flags and examples.", command.get_name());
        command.help_template(template).after_help(next)
    }
}

impl Layout for Command {}
