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

#[test]
fn a_habit_from_another_tool_gets_our_spelling_as_its_only_tip() {
    for (line, expected) in [
        ("e2d backup", "e2d snapshot save"),
        ("e2d snapshot restore x.db", "e2d restore --into"),
        ("e2d snapshot restore x.db --data-dir new", "etcdutl snapshot restore"),
        ("e2d snapshot delete 4f2a91", "no command deletes a single snapshot"),
        ("e2d run --max-request-bytes=10485760", "--etcd-arg"),
        ("e2d run --etcd-arg --max-request-bytes 10485760", "--FLAG=VALUE"),
        ("e2d run --heartbeat-interval 200", "--etcd-heartbeat-ms"),
        ("e2d run --election-timeout 2000", "--etcd-election-ms"),
        ("e2d run --quota-backend-bytes 1", "--etcd-quota-bytes"),
        ("e2d run --auto-compaction-retention 8", "a bare number counts revisions"),
        ("e2d keys get /app/ --prefix", "e2d keys list PREFIX --values"),
        ("e2d keys list /app/ --prefix", "leave this flag out"),
        ("e2d endpoint status", "e2d status"),
        ("e2d members add n4", "e2d resize"),
        ("e2d --endpoints=a:2379 snapshot save", "the e2d on this machine"),
        ("e2d run --endpoints a:2379", "e2d agent"),
        ("e2d run -f e2d.toml", "--config FILE"),
        ("e2d snapshot list --json", "--output json"),
        ("e2d members -w json", "--output json"),
        ("e2d members -w table", "leave the flag out for a table"),
        ("e2d restart", "systemctl restart e2d"),
        ("e2d reload", "systemctl reload e2d"),
        ("e2d forget", "prune --dry-run"),
        ("e2d run --initial-cluster-state new", "leave this flag out"),
        ("e2d run --bootstrap-addrs 127.0.0.2 127.0.0.3", "separate a list with commas"),
        ("e2d run -d", "stays in the foreground"),
        ("e2d doctor --fix", "print each fix"),
        ("control-plane join 127.0.0.1:6443 --token abc", "--server https://HOST:PORT"),
        ("control-plane config validate", "config check"),
        ("e2d agent --once", "e2d snapshot save"),
        ("control-plane undo deployment/web --to-revision 2", "--revert"),
        ("control-plane template prod", "--cluster NAME"),
        ("control-plane config show --cluster prod", "every cluster in the file"),
        ("control-plane destroy", "control-plane down"),
        ("control-plane upgrade cluster", "control-plane roll"),
        ("control-plane history -A", "all namespaces"),
        ("control-plane status --name prod", "--cluster NAME"),
        ("control-plane up --auto-approve", "--yes"),
    ] {
        let output = run(line);

        let tips: Vec<&str> = output.stderr.lines().filter(|line| line.contains("tip:")).collect();
        assert_eq!(output.code, 2, "{line}: {output:#?}");
        assert!(matches!(tips[..], [tip] if tip.contains(expected)), "{line}: {output:#?}");
    }
}

#[test]
fn a_value_is_guessed_only_for_a_typo_or_an_abbreviation() {
    for (value, has_guess) in [("ca", false), ("etcd", true), ("gosip-key", true)] {
        let output = run(&format!("control-plane rotate start --only {value}"));

        assert_eq!(output.stderr.contains("tip:"), has_guess, "{value}: {output:#?}");
    }
}

#[test]
fn a_manifest_in_place_of_the_cluster_file_is_named() {
    let directory = tempfile::tempdir().unwrap();
    let manifest = directory.path().join("deploy.yaml");
    std::fs::write(&manifest, "apiVersion: apps/v1\nkind: Deployment\n").unwrap();

    for command in ["undo", "plan"] {
        let output = run(&format!("control-plane {command} -f {}", manifest.display()));

        assert!(output.stderr.contains("manifest"), "{command}: {output:#?}");
    }
}

#[test]
fn a_tip_names_no_flag_that_the_command_lacks() {
    assert!(!run("e2d completions bash --json").stderr.contains("--output"));
}

#[test]
fn the_cluster_file_can_be_passed_as_to_kubectl() {
    let short = run("control-plane status -f absent.yaml");

    assert_eq!(short.stderr, run("control-plane status --file absent.yaml").stderr);
}

fn run(line: &str) -> CommandOutput {
    let (program, arguments) = line.split_once(' ').unwrap();
    let mut command = Command::new(binary().with_file_name(program));
    command.env_clear().env("AWS_EC2_METADATA_DISABLED", "true");
    command.args(arguments.split(' ')).output().unwrap().into()
}

fn stdout(line: &str) -> String {
    let output = run(line);
    assert_eq!(output.code, 0, "{line}: {output:#?}");
    output.stdout
}

/// Checks that each top-level command is in exactly one group. Users start with e2d's daemons, so those come first.
fn assert_grouped(program: &str, commands: &[&str]) {
    let help = stdout(&format!("{program} --help"));
    let (groups, _) = help.split_once("\nOptions:").unwrap();
    let mut headings = groups.lines().filter(|line| line.ends_with(':'));
    let daemons = if program == "e2d" { headings.next() } else { headings.next_back() };
    assert_eq!(daemons, Some("Daemons:"));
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
