//! `cargo xtask suites`: shows which suites have passed on which build. A release requires all of them.

use super::frozen;
use super::record::{Record, Verdict};
use super::results::{RECORDED_RESULTS, Results};
use super::sources::Sources;
use super::table::Suite;
use crate::out;
use crate::workspace::Workspace;
use anyhow::{Result, ensure};
use std::process::ExitCode;

/// How many builds are listed besides the one in the table.
const OTHER_BUILDS: usize = 5;

#[derive(clap::Args)]
pub(crate) struct Options {
    /// Shows this build instead of the working tree's.
    #[arg(long, value_name = "ID", value_parser = super::parse_build_id)]
    build: Option<String>,
    /// Copies the build's results into the repository, so that other machines can continue it.
    #[arg(long)]
    record: bool,
}

pub(crate) fn run(workspace: &Workspace, options: &Options) -> Result<ExitCode> {
    let current = Sources::of_working_tree(&workspace.root)?.id;
    let shown = Results::of(workspace, options.build.as_ref().unwrap_or(&current));
    let title = |results: &Results| title(results, &current, frozen::exists(workspace, &results.id));

    if options.record {
        for replaced in shown.record()? {
            out::note(&format!("deleted {RECORDED_RESULTS}/{replaced}"));
        }
        out::note(&format!("recorded the results in {RECORDED_RESULTS}/{}; commit them", shown.id));
    }

    out::data(&title(&shown)?);
    out::data(&table(&shown, Suite::all())?);

    let others = Results::all(workspace)?.into_iter().filter(|results| results.id != shown.id);
    for results in others.take(OTHER_BUILDS) {
        out::data(&format!("\n{}", title(&results)?));
        for line in names_by_verdict(&results, &[Verdict::Passed, Verdict::Failed, Verdict::Incomplete])? {
            out::data(&format!("  {line}"));
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn title(results: &Results, current: &str, is_frozen: bool) -> Result<String> {
    let records = Suite::all().map(|suite| results.read(suite)).collect::<Result<Vec<_>>>()?;
    let commit = records.into_iter().flatten().next().map(|record| format!("commit {}", record.commit));

    let mut words = vec![format!("build {}", results.id)];
    words.extend(commit);
    words.extend((results.id == current).then(|| "the working tree".to_owned()));
    words.extend(is_frozen.then(|| "frozen".to_owned()));
    Ok(words.join(", "))
}

/// Returns a row for each suite, followed by what failed and what was left out.
pub(super) fn table<'a>(results: &Results, suites: impl Iterator<Item = &'a Suite>) -> Result<String> {
    let mut rows = vec![format!("{:10} {:10} {:>9} {:>7}", "SUITE", "RESULT", "PASSED", "MINUTES")];
    let mut notes = Vec::new();

    for suite in suites {
        let record = results.read(suite)?;
        let mut row = format!("{:10} {:10}", suite.name, Verdict::of(record.as_ref()));
        if let Some(record) = &record {
            let count = format!("{}/{}", record.passed, record.tests);
            row = format!("{row} {count:>9} {:>7.1}", record.seconds as f64 / 60.0);
            notes.extend(record_notes(suite, record));
        }
        rows.push(row.trim_end().to_owned());
    }

    Ok([rows, notes].concat().join("\n"))
}

fn record_notes(suite: &Suite, record: &Record) -> Vec<String> {
    let name = suite.name;
    let failures = record.failures.iter().map(|failure| format!("{name}: failed: {failure}"));
    let left_out =
        record.left_out.iter().chain(&record.missing_versions).map(|tests| format!("{name}: not run: {tests}"));
    let earlier = record.earlier_failures.iter().map(|failure| format!("{name}: failed in an earlier run: {failure}"));
    failures.chain(left_out).chain(earlier).collect()
}

fn suites_with(results: &Results, verdict: Verdict) -> Result<Vec<&'static str>> {
    let mut names = Vec::new();
    for suite in Suite::all() {
        if Verdict::of(results.read(suite)?.as_ref()) == verdict {
            names.push(suite.name);
        }
    }
    Ok(names)
}

/// Returns a line such as `failed: agent, undo` for each of these verdicts that a suite has.
fn names_by_verdict(results: &Results, verdicts: &[Verdict]) -> Result<Vec<String>> {
    let mut lines = Vec::new();
    for verdict in verdicts {
        let names = suites_with(results, *verdict)?;
        if !names.is_empty() {
            lines.push(format!("{verdict}: {}", names.join(", ")));
        }
    }
    Ok(lines)
}

/// Fails unless every suite has passed on the build of the checked-out commit.
pub(crate) fn ensure_all_passed(workspace: &Workspace) -> Result<()> {
    let committed = Sources::of_head(&workspace.root)?;
    let is_committed = Sources::of_working_tree(&workspace.root)?.id == committed.id;
    ensure!(
        is_committed,
        "the working tree's sources differ from the commit's; commit or remove what `git status` lists"
    );

    let results = Results::of(workspace, &committed.id);
    out::note(&format!("build {}\n{}", results.id, table(&results, Suite::all())?));
    check_results(&results)
}

fn check_results(results: &Results) -> Result<()> {
    let to_run = [suites_with(results, Verdict::Failed)?, suites_with(results, Verdict::Missing)?].concat();
    let to_resume = suites_with(results, Verdict::Incomplete)?;

    let mut commands = Vec::new();
    if !to_resume.is_empty() {
        commands.push(resume_command(&to_resume, &results.id));
    }
    if !to_run.is_empty() {
        commands.push(format!("cargo xtask test --suite {}", to_run.join(",")));
    }

    ensure!(
        commands.is_empty(),
        "not every suite has passed on build {} ({}); run `{}`",
        results.id,
        names_by_verdict(results, &[Verdict::Failed, Verdict::Incomplete, Verdict::Missing])?.join("; "),
        commands.join("` and `")
    );
    Ok(())
}

pub(super) fn resume_command(suites: &[&str], id: &str) -> String {
    format!("cargo xtask test --suite {} --build {id} --resume", suites.join(","))
}

#[cfg(test)]
mod tests {
    use super::*;
    use camino::Utf8Path;

    fn suite(name: &str) -> &'static Suite {
        Suite::named(name).unwrap()
    }

    fn results_in(directory: &tempfile::TempDir, id: &str) -> Results {
        let directory = Utf8Path::from_path(directory.path()).unwrap();
        Results::at(directory, directory, id)
    }

    #[test]
    fn a_release_needs_every_suite_on_its_own_build() {
        let directory = tempfile::tempdir().unwrap();
        let (earlier, current) = (results_in(&directory, "aaaa"), results_in(&directory, "bbbb"));
        for suite in Suite::all() {
            earlier.write(suite, &Record::passing()).unwrap();
        }
        for suite in Suite::all().filter(|suite| suite.name != "kernel") {
            current.write(suite, &Record::passing()).unwrap();
        }
        current.write(suite("agent"), &Record { failures: ["a".into()].into(), ..Record::passing() }).unwrap();
        current.write(suite("undo"), &Record { is_finished: false, ..Record::passing() }).unwrap();

        check_results(&earlier).unwrap();
        assert_eq!(
            check_results(&current).unwrap_err().to_string(),
            "not every suite has passed on build bbbb (failed: agent; incomplete: undo; not run: kernel); \
             run `cargo xtask test --suite undo --build bbbb --resume` and `cargo xtask test --suite agent,kernel`"
        );
    }

    #[test]
    fn the_table_names_the_failures_of_this_run_and_of_earlier_ones() {
        let directory = tempfile::tempdir().unwrap();
        let results = results_in(&directory, "aaaa");
        results
            .write(suite("unit"), &Record { earlier_failures: ["a flaky".into()].into(), ..Record::passing() })
            .unwrap();
        results
            .write(suite("agent"), &Record { passed: 1, failures: ["a bad".into()].into(), ..Record::passing() })
            .unwrap();

        let table = table(&results, ["unit", "agent", "undo"].into_iter().map(suite)).unwrap();

        let expected = [
            "SUITE      RESULT        PASSED MINUTES",
            "unit       passed           2/2     1.5",
            "agent      failed           1/2     1.5",
            "undo       not run",
            "unit: failed in an earlier run: a flaky",
            "agent: failed: a bad",
        ];
        assert_eq!(table, expected.join("\n"));
    }
}
