//! `cargo xtask conformance`: runs Kubernetes' conformance suite in the test cloud, or on any cluster.
//!
//! Each spec runs in its own `e2e.test` process, so every result is saved at once and a run can be resumed.

mod cluster;
mod report;
mod spec;

use crate::out;
use crate::parts::{self, Part};
use crate::workspace::Workspace;
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use cluster::Cluster;
use report::{Outcome, Report};
use spec::Spec;
use std::process::ExitCode;
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

/// The groups of specs that `--after-pause` runs.
const AFTER_PAUSE: [&str; 2] = ["[sig-api-machinery]", "[sig-network]"];
/// The specs that cannot pass in the test cloud, with the text that their log must have and the reason. They run
/// anyway, and never count as passed.
const EXCEPTIONS: [(&str, &str, &str); 2] = [
    (
        "ImageVolume should succeed with pod and pull policy of Always",
        "Debian GNU/Linux",
        "it expects Alpine Linux in an image, and the local images are built from Debian",
    ),
    (
        "read only busybox container should not write to root filesystem",
        "line 1: /file: Read-only file system",
        "it expects the exact error message of BusyBox's shell, and the local image has Bash",
    ),
];

#[derive(clap::Args)]
pub(crate) struct Options {
    /// Runs on this cluster instead of the test cloud. Some specs taint Nodes and evict Pods, so do not use production.
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<Utf8PathBuf>,
    /// Runs only the specs whose name contains this text; repeat it to add more.
    #[arg(long, value_name = "TEXT")]
    focus: Vec<String>,
    /// Leaves out the specs whose name contains this text; can be repeated.
    #[arg(long, value_name = "TEXT")]
    skip: Vec<String>,
    /// Keeps the results of the last run, and leaves out the specs that passed in it.
    #[arg(long)]
    resume: bool,
    /// Pauses and resumes the test cloud's cluster, then runs the quick API machinery and network specs.
    #[arg(long, conflicts_with = "kubeconfig")]
    after_pause: bool,
    /// Number of specs to run at once. Serial specs always run alone.
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u8).range(1..))]
    parallel: u8,
    /// Directory for junit.xml and each spec's log [default: target/conformance, or conformance-after-pause].
    #[arg(long, value_name = "DIR")]
    output: Option<Utf8PathBuf>,
    /// Prints the selected specs instead of running them.
    #[arg(long)]
    list: bool,
}

impl Options {
    fn selects(&self, spec: &Spec) -> bool {
        let has = |text: &str| spec.name.contains(text);
        let is_quick = !spec.is_serial() && !has("[Slow]");
        (self.focus.is_empty() || self.focus.iter().any(|text| has(text)))
            && !self.skip.iter().any(|text| has(text))
            && (!self.after_pause || (is_quick && AFTER_PAUSE.into_iter().any(has)))
    }

    /// Returns why the spec cannot pass on the cluster under test.
    fn exception(&self, spec: &Spec, log: &str) -> Option<&'static str> {
        let found = EXCEPTIONS.iter().find(|(name, evidence, _)| {
            self.kubeconfig.is_none() && spec.name.contains(name) && log.contains(evidence)
        });
        found.map(|(.., reason)| *reason)
    }

    /// Describes the cluster under test. Only results for the same one can be resumed.
    fn target(&self) -> Result<String> {
        Ok(match &self.kubeconfig {
            Some(file) => cluster::describe(file)?,
            None if self.after_pause => "the test cloud, after a pause".into(),
            None => "the test cloud".into(),
        })
    }
}

pub(crate) fn run(workspace: &Workspace, options: &Options) -> Result<ExitCode> {
    let target = options.target()?;
    let suite = match &options.kubeconfig {
        Some(file) => parts::install_conformance_for(workspace, &cluster::version_of(file)?)?,
        None => parts::install(workspace, Part::Conformance)?,
    };
    let binaries = Utf8Path::new(&suite.path);
    let all = spec::list(binaries)?;
    let selected: Vec<&Spec> = all.iter().filter(|spec| options.selects(spec)).collect();
    ensure!(!selected.is_empty(), "no conformance spec matches; `cargo xtask conformance --list` prints their names");
    if options.list {
        for spec in selected {
            out::data(&spec.name);
        }
        return Ok(ExitCode::SUCCESS);
    }

    let exception = |report: &Report, spec: &Spec| {
        options.exception(spec, &String::from_utf8_lossy(&fs_err::read(report.log(spec)).unwrap_or_default()))
    };
    let default = if options.after_pause { "conformance-after-pause" } else { "conformance" };
    let directory = options.output.clone().unwrap_or_else(|| workspace.target.join(default));
    let mut report = Report::open(&directory, &format!("Kubernetes {} on {target}", suite.version), options.resume)?;
    let pending: Vec<&Spec> = selected.iter().copied().filter(|spec| !report.has_passed(spec)).collect();
    if !pending.is_empty() {
        let cluster = match &options.kubeconfig {
            Some(file) => Cluster::existing(file, binaries),
            None => Cluster::start(workspace, binaries, options.after_pause)?,
        };
        run_specs(&cluster, &pending, options.parallel, &mut report)?;
        cluster.stop(pending.iter().all(|spec| report.has_passed(spec) || exception(&report, spec).is_some()))?;
    }

    let failed: Vec<_> = selected.iter().filter(|spec| !report.has_passed(spec)).collect();
    for spec in &failed {
        let reason = exception(&report, spec).map_or_default(|reason| format!("\n    expected: {reason}"));
        out::data(&format!("not passed: {}\n    {}{reason}", spec.name, report.log(spec)));
    }
    let (passed, count) = (selected.len() - failed.len(), selected.len());
    out::data(&format!("{}: passes {passed} of {count} selected specs; the suite has {}", report.title(), all.len()));
    out::note(&format!("JUnit report: {}", report.junit_file()));
    Ok(if failed.iter().all(|spec| exception(&report, spec).is_some()) { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn run_specs(cluster: &Cluster, specs: &[&Spec], parallel: u8, report: &mut Report) -> Result<()> {
    let (serial, concurrent): (Vec<&Spec>, Vec<&Spec>) = specs.iter().partition(|spec| spec.is_serial());
    let progress = Mutex::new((report, 0));
    let run_one = |spec: &Spec| -> Result<()> {
        let log = progress.lock().unwrap_or_else(PoisonError::into_inner).0.log(spec);
        let started = Instant::now();
        let outcome = spec.run(cluster.suite(), &log)?;
        let (report, finished) = &mut *progress.lock().unwrap_or_else(PoisonError::into_inner);
        *finished += 1;
        let seconds = started.elapsed().as_secs();
        out::note(&format!("[{finished:3}/{}] {:4} {seconds:4}s {}", specs.len(), outcome.label(), spec.name));
        report.record(spec, outcome, seconds)?;
        if outcome == Outcome::Passed { Ok(()) } else { cluster.check_reachable() }
    };
    for (queue, threads) in [(concurrent, parallel), (serial, 1)] {
        let queue = Mutex::new(queue.into_iter());
        let next = || queue.lock().unwrap_or_else(PoisonError::into_inner).next();
        std::thread::scope(|scope| {
            let work = || std::iter::from_fn(next).try_for_each(run_one);
            let workers: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
            workers.into_iter().try_for_each(|worker| worker.join().ok().context("a worker thread panicked")?)
        })?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser;

    #[derive(Parser)]
    struct Arguments {
        #[command(flatten)]
        options: Options,
    }

    fn selected(arguments: &[&str]) -> String {
        let options = Arguments::parse_from([&["conformance"], arguments].concat()).options;
        let names = ["[sig-apps] a", "[sig-network] b", "[sig-network] [Serial] c", "[sig-api-machinery] [Slow] d"];
        let specs = names.map(|name| Spec { name: name.into(), number: 0 });
        specs.iter().filter(|spec| options.selects(spec)).filter_map(|spec| spec.name.chars().last()).collect()
    }

    #[test]
    fn an_exception_needs_the_test_cloud_and_its_evidence() {
        let spec = Spec { name: EXCEPTIONS[0].0.into(), number: 0 };
        let exception = |arguments: &[&str], log| Arguments::parse_from(arguments).options.exception(&spec, log);
        assert!(exception(&["conformance"], EXCEPTIONS[0].1).is_some());
        assert_eq!(exception(&["conformance"], "the mount failed"), None);
        assert_eq!(exception(&["conformance", "--kubeconfig=file"], EXCEPTIONS[0].1), None);
    }

    #[test]
    fn filters_are_plain_text_and_combine() {
        assert_eq!(selected(&[]), "abcd");
        assert_eq!(selected(&["--focus=[sig-apps]", "--focus=network"]), "abc");
        assert_eq!(selected(&["--focus=network", "--skip=[Serial]"]), "b");
        assert_eq!(selected(&["--after-pause"]), "b");
    }
}
