//! Checks every argument that names a file or directory, before a command runs.
//!
//! Such an argument is recognized by its value name. `-` is refused unless the command treats it as a standard stream,
//! because it would otherwise become a file of that name.

use clap::error::ErrorKind;
use clap::{Arg, ArgMatches, Command};

/// A `STORE` and a `SOURCE` are a path or a URL.
const VALUE_NAMES: [&str; 5] = ["FILE", "DIR", "PATH", "STORE", "SOURCE"];
const PEM_HEADER: &str = "-----BEGIN ";

/// `streams` lists the arguments that accept `-`, each after its subcommands, as in `snapshot export --to`.
pub fn check(root: &Command, matches: &ArgMatches, streams: &[&str]) -> Result<(), clap::Error> {
    check_command(root, matches, "", streams)
}

/// `prefix` has the names of the subcommands up to this one, each followed by a space.
fn check_command(command: &Command, matches: &ArgMatches, prefix: &str, streams: &[&str]) -> Result<(), clap::Error> {
    for argument in command.get_arguments() {
        let Some(value_name) = path_value_name(argument) else { continue };
        let name = argument.get_long().map_or_else(|| value_name.to_owned(), |long| format!("--{long}"));
        let accepts_stream = streams.contains(&format!("{prefix}{name}").as_str());

        let values = matches.try_get_raw(argument.get_id().as_str()).ok().flatten();
        for value in values.into_iter().flatten().map(|value| value.to_string_lossy()) {
            if is_content(&value) {
                return Err(refusal(&format!("{name} takes the path of a file, not its content")));
            }

            let is_stream = value == "-" || (value_name.ends_with(",...") && value.split(',').any(|item| item == "-"));
            if is_stream && !accepts_stream {
                let tip = "for a file or directory of that name, write `./-`";
                return Err(refusal(&format!("{name} does not take `-` for standard input or output\n\n  tip: {tip}")));
            }
        }
    }

    let Some((name, inner)) = matches.subcommand() else { return Ok(()) };
    let Some(child) = command.find_subcommand(name) else { return Ok(()) };
    check_command(child, inner, &format!("{prefix}{name} "), streams)
}

fn path_value_name(argument: &Arg) -> Option<&str> {
    let value_name = argument.get_value_names()?.first()?.as_str();
    value_name.split(['|', ',']).any(|part| VALUE_NAMES.contains(&part)).then_some(value_name)
}

/// Returns whether an argument is the text of a key or another file, which must not be printed (S19).
pub(crate) fn is_content(argument: &str) -> bool {
    argument.contains(PEM_HEADER) || argument.trim_end().contains('\n')
}

pub(crate) fn refusal(message: &str) -> clap::Error {
    clap::Error::raw(ErrorKind::ValueValidation, format!("{message}\n"))
}
