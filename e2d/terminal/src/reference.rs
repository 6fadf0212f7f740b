//! Generates a Markdown CLI reference from a clap command tree.

use clap::{Arg, Command};
use std::fmt::Write as _;

/// Returns a page with an index and one section per command. Hidden commands and arguments are omitted. A global
/// flag is listed once, under the command that declares it.
#[must_use]
pub fn markdown(command: Command) -> String {
    let mut command = command.disable_help_subcommand(true).disable_help_flag(true);
    command.build();
    let name = command.get_name();
    let mut page =
        format!("# {name} command reference\n\n<!-- Generated from the help text by `cargo xtask fix`. -->\n");
    section(&mut page, name, &command, None);
    page
}

/// Appends the Markdown reference of a command to `page`, followed recursively by a section for each visible
/// subcommand. `path` is the command as typed, such as `e2d pki backup`. The caller writes this command's heading.
fn section(page: &mut String, path: &str, command: &Command, parent: Option<&Command>) {
    if let Some(about) = command.get_long_about().or(command.get_about()) {
        paragraphs(page, &about.to_string());
    }
    let usage = command.clone().render_usage().to_string();
    let _ = writeln!(page, "\n```text\n{usage}\n```");

    let children = || command.get_subcommands().filter(|child| !child.is_hide_set());
    let link = |child: &Command| {
        let name = child.get_name();
        let about = child.get_about().map_or_default(ToString::to_string);
        (format!("[`{name}`](#{}-{name})", path.replace(' ', "-")), about)
    };
    table(page, "Command", children().map(link));

    // A global flag is listed only under the command that defines it.
    let inherited = || parent.into_iter().flat_map(Command::get_arguments).filter(|arg| arg.is_global_set());
    let is_listed = |arg: &&Arg| !arg.is_hide_set() && inherited().all(|other| other.get_id() != arg.get_id());
    let is_shared = |arg: &&Arg| arg.is_global_set() && command.has_subcommands();
    let (shared, local): (Vec<_>, Vec<_>) = command.get_arguments().filter(is_listed).partition(is_shared);
    table(page, "Argument", local.into_iter().map(argument));
    table(page, "Flag of every subcommand", shared.into_iter().map(argument));

    if let Some(after) = command.get_after_long_help().or(command.get_after_help()) {
        paragraphs(page, &after.to_string());
    }
    for child in children() {
        let path = format!("{path} {}", child.get_name());
        let _ = writeln!(page, "\n{} {path}", "#".repeat(path.split(' ').count()));
        section(page, &path, child, Some(command));
    }
}

/// Appends help text. Paragraphs with indented lines, such as examples, keep their layout.
fn paragraphs(page: &mut String, text: &str) {
    for paragraph in text.trim_end().split("\n\n") {
        let _ = if paragraph.contains("\n  ") {
            writeln!(page, "\n```text\n{paragraph}\n```")
        } else {
            writeln!(page, "\n{}.", paragraph.trim_end_matches('.'))
        };
    }
}

fn table(page: &mut String, heading: &str, rows: impl Iterator<Item = (String, String)>) {
    let cell = |text: &str| text.replace('|', "\\|").split_whitespace().collect::<Vec<_>>().join(" ");
    for (index, (name, description)) in rows.enumerate() {
        if index == 0 {
            let _ = writeln!(page, "\n| {heading} | Description |\n| --- | --- |");
        }
        let _ = writeln!(page, "| {} | {} |", cell(&name), cell(&description));
    }
}

fn argument(arg: &Arg) -> (String, String) {
    let name = match arg.get_short().zip(arg.get_long()) {
        Some((short, _)) => format!("`-{short}, {arg}`"),
        None => format!("`{arg}`"),
    };
    let mut help = arg.get_long_help().or(arg.get_help()).map_or_default(ToString::to_string);
    let mut list = |label: &str, items: Vec<String>| {
        if !items.is_empty() {
            let _ = write!(help, " [{label}: `{}`]", items.join("`, `"));
        }
    };
    if arg.get_action().takes_values() {
        let values = arg.get_possible_values().into_iter().filter(|value| !value.is_hide_set());
        list("values", values.map(|value| value.get_name().to_owned()).collect());

        let defaults = arg.get_default_values().iter().filter(|value| !value.is_empty());
        list("default", defaults.map(|value| value.to_string_lossy().into_owned()).collect());
    }
    list("env", arg.get_env().iter().map(|name| name.to_string_lossy().into_owned()).collect());
    (name, help)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_visible_command_and_flag_is_listed_once() {
        let to = Arg::new("to").long("to").short('t').value_name("A|B").help("Target");
        let export = Command::new("export")
            .about("Export a snapshot")
            .arg(to.value_parser(["a", "b"]).default_value("a"))
            .arg(Arg::new("hidden").long("hidden").hide(true))
            .after_help("Example:\n  tool snapshot export");
        let tool = Command::new("tool")
            .arg(Arg::new("config").long("config").env("TOOL_CONFIG").global(true))
            .subcommand(Command::new("snapshot").subcommand(export))
            .subcommand(Command::new("hidden").hide(true));
        let page = markdown(tool);
        for part in [
            "| [`export`](#tool-snapshot-export) | Export a snapshot |\n",
            "\n### tool snapshot export\n\nExport a snapshot.\n",
            "Usage: tool snapshot export [OPTIONS]\n",
            "| `-t, --to <A\\|B>` | Target [values: `a`, `b`] [default: `a`] |\n",
            "```text\nExample:\n  tool snapshot export\n```\n",
            "| `--config <config>` | [env: `TOOL_CONFIG`] |\n",
        ] {
            assert_eq!(page.matches(part).count(), 1, "{part}: {page}");
        }
        assert!(!page.contains("hidden") && !page.contains("--help") && !page.contains("tool help"), "{page}");
    }
}
