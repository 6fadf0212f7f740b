//! Tries a sandbox account: creates a cluster, takes it through its operations, deletes it, and writes a report.
//!
//! `plan` has the steps and their decisions. Each command is a `child` process, so that a trial runs exactly what an
//! operator would, and outlives a crash of any step. `experiments` and `traffic` observe the `assumptions` that no
//! command confirms by passing.
//!
//! The commands read a copy of the cluster file, so that an edit cannot lead them to another cluster. The copy tags the
//! resources with the trial's ID, by which `cleanup` recognizes them.

mod assumptions;
mod child;
mod cleanup;
mod experiments;
mod plan;
mod report;
mod traffic;

use crate::code::Code;
use crate::deploy::deployed::{Deployed, Target};
use crate::support::progress;
use anyhow::{Context as _, Result};
use assumptions::{Assumption, Outcome};
use camino::{Utf8Path, Utf8PathBuf};
use child::{OnSignal, Signals};
use cleanup::existing;
use control_plane_aws::{Aws, Group};
use e2d_terminal::output::note;
use experiments::{Experiments, Outcomes};
use plan::Step;
use report::{Entry, Report, Verdict};
use std::time::{Duration, Instant};
use traffic::Traffic;

const FILE: &str = "cluster.yaml";
const CHANGED_FILE: &str = "changed.yaml";

pub struct Options {
    pub package: Option<Utf8PathBuf>,
    pub report: Utf8PathBuf,
    pub timeout: Duration,
}

/// Checks that the cluster does not exist, prints the steps and the cost, and returns the question to ask.
pub async fn preview(target: &Target, options: &Options) -> Result<String> {
    plan::check_unused(&Box::pin(existing(target)).await?, &target.cluster)?;
    report::check_path(&options.report)?;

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

    let mut scratch = tempfile::tempdir()?;
    let directory = Utf8PathBuf::try_from(scratch.path().to_owned())?;
    let mut trial = Trial::prepare(target, options, &directory)?;

    for step in plan::STEPS {
        if Box::pin(trial.record(step)).await != Verdict::Passed {
            note("the trial ends here, so ignore that step's advice to run another command");
            break;
        }
    }
    note("deleting the cluster; Ctrl-C does not stop this");
    let cleanup = Box::pin(trial.record(Step::Down)).await;
    // The command that repeats the cleanup needs the trial's cluster file.
    scratch.disable_cleanup(cleanup == Verdict::Failed);

    let written = trial.write_report();
    let refuted = trial.report.select(|outcome| matches!(outcome, Outcome::Refuted(_)));
    plan::conclude(&trial.report.entries, &refuted, &trial.report.cleanup_command, &options.report).and(written)?;

    Ok(format!(
        "Every step passed, and the cluster has been deleted. {} of {} assumptions are confirmed. The report is in {}, \
         and says why any other was not checked.\n",
        trial.report.select(|outcome| matches!(outcome, Outcome::Confirmed(_))).len(),
        Assumption::ALL.len(),
        options.report
    ))
}

/// Each command resolves the credentials again, and an edited profile could lead it to another account's cluster.
async fn check_account(target: &Target) -> Result<()> {
    let account = Aws::connect(Some(&target.names.region)).await.caller().await?.account;
    if account == target.account {
        return Ok(());
    }

    let message = format!("the credentials are now those of account {account}, and not of {}", target.account);
    Err(Code::TrialRefused.error(message).into())
}

struct Trial<'a> {
    target: &'a Target,
    options: &'a Options,
    id: String,
    /// Holds the kubeconfigs and the cluster files.
    directory: &'a Utf8Path,
    signals: Signals,
    report: Report,
}

impl<'a> Trial<'a> {
    fn prepare(target: &'a Target, options: &'a Options, directory: &'a Utf8Path) -> Result<Self> {
        let mut random = [0; 8];
        aws_lc_rs::rand::fill(&mut random).ok().context("the random number generator failed")?;
        let id = format!("{:016x}", u64::from_le_bytes(random));

        let file = plan::own_file(&target.file, &target.cluster, &id);
        fs_err::write(directory.join(FILE), serde_saphyr::to_string(&file)?)?;
        fs_err::write(directory.join(CHANGED_FILE), serde_saphyr::to_string(&plan::with_new_launch_template(file))?)?;

        let path = shlex::try_quote(directory.join(FILE).as_str())?.into_owned();
        let report = Report::new(target, format!("control-plane down --delete-backups --file {path}"));
        let trial = Self { target, options, id, directory, signals: Signals::new()?, report };

        trial.write_report()?;
        Ok(trial)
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
        let Options { package, timeout, .. } = self.options;
        let mut arguments: Vec<String> = step.command().iter().map(ToString::to_string).collect();
        let mut add = |flag: &str, value: &str| arguments.extend([flag.into(), value.into()]);

        let is_changed = step == Step::Change || self.report.has_passed(Step::Change);
        add("--file", self.directory.join(if is_changed { CHANGED_FILE } else { FILE }).as_str());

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
        Box::pin(check_account(self.target)).await?;
        child::run(&self.arguments(step), &mut self.signals, OnSignal::Interrupt, output).await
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
}
