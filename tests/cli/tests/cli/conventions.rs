//! Checks the help of every command of both binaries against `docs/reference/command-line.md`.

use e2d_tests_cli::{CommandOutput, binary};
use std::collections::BTreeSet;
use std::process::Command;

/// A flag that shares a name with one of these must be spelled exactly like it.
const STANDARD_FLAGS: [&str; 9] = [
    "-o, --output <FORMAT>",
    "-y, --yes",
    "-v, --verbose",
    "--dry-run",
    "--local",
    "--file <FILE>",
    "--at <TIME>",
    "--since <TIME>",
    "--timeout <DURATION>",
];
/// Other spellings of the standard flags. They may exist only as hidden aliases.
const SYNONYMS: [&str; 6] = ["--json", "--format", "--plan", "--preview", "--confirm", "--debug"];
const RETIRED_TERMS: [&str; 4] = ["worker group", "agent group", "`newest`", "default: newest"];
/// Only systemd runs these, so they need no example.
const UNITS: [&str; 2] = ["control-plane dns", "control-plane node-controller"];

#[test]
fn both_binaries_follow_the_conventions() {
    let mut problems = Vec::new();
    for program in ["e2d", "control-plane"] {
        let reference = stdout(&format!("{program} generate cli"));
        let headings = reference.lines().filter(|line| line.starts_with("##"));
        let commands: Vec<&str> = headings.map(|line| line.trim_start_matches(['#', ' '])).collect();
        assert!(commands.len() >= 40, "{commands:?}");

        // Help is wrapped at this width, and a wrapped example cannot be pasted.
        let examples = reference.lines().filter(|line| line.starts_with(&format!("  {program} ")));
        problems.extend(examples.filter(|line| line.len() > 100).map(|line| format!("too long: {line}")));

        assert_grouped(program, &commands);
        for command in commands {
            let help = stdout(&format!("{command} --help"));
            problems.extend(departures(command, &help).iter().map(|problem| format!("{command}: {problem}")));
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

#[test]
fn each_departure_is_detected() {
    let good = "  -v, --verbose  More\nExample:\n  e2d new\n";
    assert_eq!(departures("e2d new", good).len(), 0);
    assert_eq!(departures("e2d new", "").len(), 2);

    for extra in
        ["  --json", "  --output <FILE>", "  -o, --other", "  -y, --yes", "  --state-dir <DIR>", "agent\n group"]
    {
        assert_eq!(departures("e2d new", &format!("{good}{extra}")).len(), 1, "{extra}");
    }
}

fn stdout(line: &str) -> String {
    let (program, arguments) = line.split_once(' ').unwrap();
    let mut command = Command::new(binary().with_file_name(program));
    let output = CommandOutput::from(command.env_clear().args(arguments.split(' ')).output().unwrap());
    assert_eq!(output.code, 0, "{line}: {output:#?}");
    output.stdout
}

/// Checks that each top-level command is in exactly one group, and that the daemons come last.
fn assert_grouped(program: &str, commands: &[&str]) {
    let help = stdout(&format!("{program} --help"));
    let (groups, _) = help.split_once("\nOptions:").unwrap();
    assert_eq!(groups.lines().rfind(|line| line.ends_with(':')), Some("Daemons:"));
    assert!(groups.lines().all(|line| line.len() <= 100), "{groups}");

    let mut listed: Vec<&str> = groups.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next()).collect();
    listed.sort_unstable();
    let expected: BTreeSet<&str> = commands.iter().filter_map(|command| command.split(' ').nth(1)).collect();
    assert_eq!(listed, Vec::from_iter(expected));
}

fn departures(command: &str, help: &str) -> Vec<String> {
    let mut problems = Vec::new();

    // Descriptions are indented further than flags, and can also start with a dash.
    let lines = help.lines().filter(|line| line.starts_with("  -") || line.starts_with("      --"));
    let flags: Vec<&str> = lines.filter_map(|line| line.trim_start().split("  ").next()).collect();
    for flag in &flags {
        for standard in STANDARD_FLAGS {
            if *flag != standard && !names(flag).is_disjoint(&names(standard)) {
                problems.push(format!("`{flag}` must be `{standard}`"));
            }
        }
    }

    let has = |name: &str| flags.iter().any(|flag| names(flag).contains(name));
    let is_typed = !help.contains("\nCommands:") && !UNITS.contains(&command);
    let has_example = help.split_once("\nExample").is_some_and(|(_, examples)| examples.contains(command));
    let is_local = has("--local") || command.starts_with("control-plane local");
    let words = help.split_whitespace().collect::<Vec<_>>().join(" ");
    for (is_broken, problem) in [
        (!has("--verbose"), "lacks --verbose"),
        (has("--yes") && !has("--dry-run"), "has --yes without --dry-run"),
        (has("--state-dir") && !is_local, "has --state-dir without --local"),
        (words.contains("Path to the cluster file") && !has("--file"), "reads a cluster file without --file"),
        (SYNONYMS.into_iter().any(has), "shows a synonym of a standard flag"),
        (RETIRED_TERMS.iter().any(|term| words.contains(term)), "uses a retired term"),
        (is_typed && !has_example, "lacks an example"),
    ] {
        if is_broken {
            problems.push(problem.into());
        }
    }
    problems
}

/// Returns the short and long name in a flag's usage.
fn names(flag: &str) -> BTreeSet<&str> {
    flag.split([',', ' ', '[']).filter(|word| word.starts_with('-')).collect()
}
