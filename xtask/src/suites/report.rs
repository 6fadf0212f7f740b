//! `cargo xtask suites`: shows each suite's result for the present sources. A release requires that all of them count.

use super::areas;
use super::record::{RESULTS, Record, Verdict};
use super::sources::Sources;
use super::table::Suite;
use crate::out;
use crate::program::{self, git};
use crate::workspace::Workspace;
use anyhow::{Result, ensure};
use std::process::ExitCode;

pub(crate) fn run(workspace: &Workspace) -> Result<ExitCode> {
    out::data(&table(&Sources::of_working_tree(workspace)?, Suite::all())?);
    Ok(ExitCode::SUCCESS)
}

/// Returns a row for each suite, followed by what failed and by what has changed.
pub(super) fn table<'a>(sources: &Sources, suites: impl Iterator<Item = &'a Suite>) -> Result<String> {
    let title = format!("build {}, commit {}", sources.build, sources.commit);
    let mut rows = vec![title, format!("{:10} {:8} {:>9} {:>7}  COMMIT", "SUITE", "RESULT", "PASSED", "MINUTES")];
    let mut notes = Vec::new();

    for suite in suites {
        let name = suite.name;
        let record = Record::read(sources, suite)?;
        let verdict = Verdict::of(record.as_ref(), suite, sources)?;
        let Some(record) = record else {
            rows.push(format!("{name:10} {}", verdict.name()));
            continue;
        };

        let count = format!("{}/{}", record.passed, record.tests);
        let minutes = record.seconds as f64 / 60.0;
        rows.push(format!("{name:10} {:8} {count:>9} {minutes:>7.1}  {}", verdict.name(), record.commit));

        notes.extend(record.failures.iter().map(|failure| format!("{name}: failed: {failure}")));
        notes.extend(record.earlier_failures.iter().map(|test| format!("{name}: failed in an earlier run: {test}")));
        if verdict == Verdict::Stale && !suite.is_in_gate() {
            notes.extend(describe_changes(sources, suite, &record.commit));
        }
    }

    Ok([rows, notes].concat().join("\n"))
}

/// Names the changed source files in a suite's area, if this clone has the commit that passed.
fn describe_changes(sources: &Sources, suite: &Suite, commit: &str) -> Option<String> {
    let mut diff = git(&sources.root, &["diff", "--name-only", "--no-renames", "--end-of-options", commit]);
    let files = program::read(diff.args([&sources.tree, "--", ":!*.md", &format!(":!{RESULTS}")])).ok()?;

    let mut covered = files.lines().filter(|file| areas::covers(suite, file));
    let first = covered.next()?;
    Some(match covered.count() {
        0 => format!("{}: changed since its pass: {first}", suite.name),
        others => format!("{}: changed since its pass: {first}, and {others} more", suite.name),
    })
}

/// Fails unless the gate has passed on the checked-out commit's build, and every other suite has passed or is carried.
pub(crate) fn ensure_all_count(workspace: &Workspace) -> Result<()> {
    let sources = Sources::of_tree(workspace, "HEAD")?;
    let is_committed = Sources::of_working_tree(workspace)?.build == sources.build;
    ensure!(
        is_committed,
        "the working tree's sources differ from the commit's; commit or remove what `git status` lists"
    );
    out::note(&table(&sources, Suite::all())?);

    let mut to_run = Vec::new();
    for suite in Suite::all() {
        let verdict = Verdict::of(Record::read(&sources, suite)?.as_ref(), suite, &sources)?;
        to_run.extend((!verdict.counts()).then_some(suite.name));
    }

    ensure!(to_run.is_empty(), "not every suite has passed; run `cargo xtask test --suite {}`", to_run.join(","));
    Ok(())
}
