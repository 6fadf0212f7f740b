//! Tries a sandbox account: creates a cluster, takes it through its operations, deletes it, and writes a report.
//!
//! `plan` has the steps and their decisions. Each command is a `child` process, so that a trial runs exactly what an
//! operator would, and outlives a crash of any step. `experiments` and `traffic` observe the `assumptions` that no
//! command confirms by passing.

mod assumptions;
mod child;
mod experiments;
mod plan;
mod report;
mod traffic;

use crate::code::Code;
use crate::deploy::cloudformation::Layer;
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::disks::cluster_disks;
use crate::support::progress;
use anyhow::{Context as _, Result};
use assumptions::{Assumption, Outcome};
use camino::{Utf8Path, Utf8PathBuf};
use child::{OnSignal, Signals};
use control_plane_aws::Group;
use e2d_terminal::output::note;
use experiments::{Experiments, Outcomes};
use plan::Step;
use report::{Entry, Report, Verdict};
use std::time::{Duration, Instant};
use traffic::Traffic;

/// A deletion can fail on a resource that AWS is still releasing.
const CLEANUP_ATTEMPTS: usize = 3;

pub struct Options {
    pub file: Utf8PathBuf,
    pub package: Option<Utf8PathBuf>,
    pub report: Utf8PathBuf,
    pub timeout: Duration,
}

/// Checks that the cluster does not exist, prints the steps and the cost, and returns the question to ask.
pub async fn preview(target: &Target) -> Result<String> {
    plan::check_unused(&Box::pin(existing(target)).await?, &target.cluster)?;

    for step in plan::STEPS.iter().chain([&Step::Down]) {
        progress::line(&format!("* {step}"));
    }
    progress::line(&plan::cost(&target.cluster));
    Ok(format!("Create {}, try it, and then delete it with its backups?", target.describe()))
}

/// Runs the steps until one fails or a signal arrives, and then the cleanup. Returns the summary of a success.
pub async fn run(target: &Target, options: &Options) -> Result<String> {
    // A trial of the same file may have started while the operator was being asked.
    plan::check_unused(&Box::pin(existing(target)).await?, &target.cluster)?;

    let scratch = tempfile::tempdir()?;
    let directory = <&Utf8Path>::try_from(scratch.path())?;
    let mut trial = Trial { target, options, directory, signals: Signals::new()?, report: Report::new(target) };
    fs_err::write(trial.changed_file(), plan::with_new_launch_template(&target.file, &target.cluster)?)?;
    trial.write_report()?;

    for step in plan::STEPS {
        if Box::pin(trial.record(step)).await != Verdict::Passed {
            break;
        }
    }
    note("deleting the cluster; Ctrl-C does not stop this");
    Box::pin(trial.record(Step::Down)).await;

    let written = trial.write_report();
    let refuted = trial.report.select(|outcome| matches!(outcome, Outcome::Refuted(_)));
    plan::conclude(&trial.report.entries, &refuted, &trial.arguments(Step::Down), &options.report).and(written)?;

    Ok(format!(
        "Every step passed, and the cluster has been deleted. {} of {} assumptions are confirmed. The report is in {}, \
         and says why any other was not checked.\n",
        trial.report.select(|outcome| matches!(outcome, Outcome::Confirmed(_))).len(),
        Assumption::ALL.len(),
        options.report
    ))
}

/// Lists what the account has of the cluster, which is everything that the cleanup deletes.
async fn existing(target: &Target) -> Result<Vec<String>> {
    let Target { aws, names, account, .. } = target;
    let mut found = Vec::new();

    for layer in Layer::ALL.into_iter().chain([Layer::Issuer]) {
        found.extend(aws.stack(&layer.stack(names)).await?.map(|stack| format!("stack {}", stack.name)));
    }
    if aws.bucket_exists(&target.bucket(), account).await? {
        found.push(format!("bucket {}", target.bucket()));
    }
    if !aws.parameters(&names.secrets_path()).await?.is_empty() {
        found.push(format!("parameters in {}", names.secrets_path()));
    }

    // `pause` would stop these too.
    found.extend(aws.groups_tagged(&names.agent_tags()).await?.iter().map(|group| format!("group {}", group.name)));
    found.extend(cluster_disks(target).await?.iter().map(|disk| format!("volume {}", disk.id)));
    Ok(found)
}

struct Trial<'a> {
    target: &'a Target,
    options: &'a Options,
    /// Holds the kubeconfigs and the changed cluster file.
    directory: &'a Utf8Path,
    signals: Signals,
    report: Report,
}

impl Trial<'_> {
    fn changed_file(&self) -> Utf8PathBuf {
        self.directory.join("changed.yaml")
    }

    fn iam_kubeconfig(&self) -> Utf8PathBuf {
        self.directory.join("iam.kubeconfig")
    }

    fn write_report(&self) -> Result<()> {
        fs_err::write(&self.options.report, self.report.render()).context("cannot write the report")
    }

    /// Performs a step and adds it to the report. It never fails, so that nothing skips the cleanup.
    async fn record(&mut self, step: Step) -> Verdict {
        progress::line(&format!("==> {step}"));
        let (started, mut output) = (Instant::now(), Vec::new());

        let result = match step {
            Step::Connect | Step::Terminate | Step::Grow => Box::pin(self.experiment(step)).await,
            Step::Change => Box::pin(self.change(&mut output)).await,
            Step::Roll => Box::pin(self.roll(&mut output)).await,
            Step::Down => Box::pin(self.clean_up(&mut output)).await,
            _ => self.run_command(step, &mut output).await,
        };
        let verdict = result.unwrap_or_else(|error| {
            progress::line(&format!("{error:#}"));
            output.push(format!("{error:#}"));
            Verdict::Failed
        });

        self.report.entries.push(Entry { step, verdict, duration: started.elapsed(), output });
        if let Err(error) = self.write_report() {
            note(&format!("warning: {error:#}"));
        }
        verdict
    }

    fn arguments(&self, step: Step) -> Vec<String> {
        let Options { file, package, timeout, .. } = self.options;
        let mut arguments: Vec<String> = step.command().iter().map(ToString::to_string).collect();
        let mut add = |flag: &str, value: &str| arguments.extend([flag.into(), value.into()]);

        // The cleanup names the operator's file, so that they can repeat it.
        let is_changed = step == Step::Change || self.report.has_passed(Step::Change);
        let file = if is_changed && step != Step::Down { &self.changed_file() } else { file };
        add("--file", file.as_str());
        add("--cluster", &self.target.name);

        if matches!(step, Step::Up | Step::Change | Step::Roll | Step::Pause | Step::Resume) {
            add("--timeout", &format!("{}s", timeout.as_secs()));
        }
        if matches!(step, Step::Up | Step::Change) {
            add("--kubeconfig", self.directory.join("admin.kubeconfig").as_str());
            add("--iam-kubeconfig", self.iam_kubeconfig().as_str());
            if let Some(package) = package {
                add("--package", package.as_str());
            }
        }
        arguments
    }

    async fn run_command(&mut self, step: Step, output: &mut Vec<String>) -> Result<Verdict> {
        let on_signal = if step == Step::Down { OnSignal::Continue } else { OnSignal::Interrupt };
        child::run(&self.arguments(step), &mut self.signals, on_signal, output).await
    }

    async fn experiment(&mut self, step: Step) -> Result<Verdict> {
        let deployed = &Deployed::load(self.target).await?;
        let admin = &Box::pin(deployed.admin()).await?;
        let experiments = Experiments { deployed, admin, timeout: self.options.timeout };
        let iam_kubeconfig = self.iam_kubeconfig();

        let experiment = async {
            match step {
                Step::Terminate => Box::pin(experiments.terminate()).await,
                Step::Grow => Box::pin(experiments.grow()).await,
                _ => Box::pin(experiments.connect(&iam_kubeconfig)).await,
            }
        };
        let outcomes = tokio::select! {
            outcomes = experiment => outcomes?,
            () = self.signals.next() => return Ok(Verdict::Interrupted),
        };

        self.add_outcomes(outcomes);
        Ok(Verdict::Passed)
    }

    async fn roll(&mut self, output: &mut Vec<String>) -> Result<Verdict> {
        let deployed = &Deployed::load(self.target).await?;
        let admin = &Box::pin(deployed.admin()).await?;
        let traffic = Box::pin(Traffic::prepare(deployed, admin)).await?;

        let (verdict, outcomes) = Box::pin(traffic.during(self.run_command(Step::Roll, output))).await;
        let verdict = verdict?;

        // The requests of half a roll confirm nothing.
        if verdict == Verdict::Passed {
            self.add_outcomes(outcomes);
        }
        Ok(verdict)
    }

    fn add_outcomes(&mut self, outcomes: Outcomes) {
        for (assumption, outcome) in outcomes {
            progress::line(&format!("{assumption} Confirmed? {outcome}"));
            self.report.observed.insert(assumption, outcome);
        }
    }

    async fn change(&mut self, output: &mut Vec<String>) -> Result<Verdict> {
        let before = self.controller_groups().await?;
        let verdict = self.run_command(Step::Change, output).await?;

        if verdict == Verdict::Passed {
            plan::check_updated_in_place(&before, &self.controller_groups().await?)?;
        }
        Ok(verdict)
    }

    async fn controller_groups(&self) -> Result<Vec<Group>> {
        Deployed::load(self.target).await?.groups().await
    }

    /// Succeeds only once the account shows nothing of the cluster.
    async fn clean_up(&mut self, output: &mut Vec<String>) -> Result<Verdict> {
        let mut attempt = 1;
        loop {
            match Box::pin(self.delete_everything(output)).await {
                Err(error) if attempt < CLEANUP_ATTEMPTS => note(&format!("{error:#}; trying again")),
                result => return result.map(|()| Verdict::Passed),
            }
            attempt += 1;
        }
    }

    async fn delete_everything(&mut self, output: &mut Vec<String>) -> Result<()> {
        self.run_command(Step::Down, output).await?;

        // `down` keeps volumes, and a killed `verify` leaves one.
        for disk in cluster_disks(self.target).await? {
            self.target.aws.delete_volume(&disk.id).await?;
        }

        let left = Box::pin(existing(self.target)).await?;
        if left.is_empty() {
            return Ok(());
        }
        Err(Code::TeardownPending.error(format!("the account still has {}", left.join(", "))).into())
    }
}
