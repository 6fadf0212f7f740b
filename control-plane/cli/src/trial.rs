//! `control-plane trial`.

use super::target::{Confirm, TargetArgs, timeout};
use camino::Utf8PathBuf;
use clap::Args;
use control_plane_runtime::deploy::trial::{self, Options};
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::output;
use std::time::Duration;

/// Arguments of `trial`.
#[derive(Debug, Args)]
#[command(after_help = "Runs `up`, `doctor`, `verify`, `roll`, `pause` and `resume` on a cluster that does not exist \
    yet, and terminates two of its instances. Then deletes it with its backups, also after a failure or Ctrl-C. States \
    the cost and asks first. The report has no secrets or account IDs.\n\n\
    Example:\n  control-plane init --cluster trial --allow 203.0.113.7 --file trial.yaml\n  \
    control-plane trial --file trial.yaml")]
pub struct TrialArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// File to write the report to
    #[arg(long, value_name = "FILE", default_value = "trial-report.md")]
    report: Utf8PathBuf,
    /// Directory with the binaries to install, as for `up`
    #[arg(long, value_name = "DIR")]
    package: Option<Utf8PathBuf>,
    /// Time limit for each wait of `up`, `roll`, `pause` and `resume`, and for an outage before the cleanup
    #[arg(long, value_name = "DURATION", default_value = "20m", value_parser = timeout)]
    timeout: Duration,
    #[command(flatten)]
    confirm: Confirm,
    /// Print the steps and the cost without changing anything
    #[arg(dry_run_flag())]
    dry_run: bool,
}

impl TrialArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let options = Options { package: self.package, report: self.report, timeout: self.timeout };

        let summary = self.target.run(async |target| {
            let question = Box::pin(trial::preview(&target, &options)).await?;
            if self.dry_run {
                return Ok("dry run: nothing was changed\n".into());
            }
            self.confirm.ask(&question)?;

            Box::pin(trial::run(&target, &options)).await
        })?;
        output::print(&summary)
    }
}
