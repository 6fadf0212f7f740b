//! `control-plane doctor`.

use super::target::{FormatArgs, TargetArgs};
use clap::Args;
use control_plane_runtime::code::Code;
use control_plane_runtime::deploy::deployed::Deployed;
use control_plane_runtime::deploy::doctor::{self, Check, Outcome};
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::output;

/// Arguments of `doctor`.
#[derive(Debug, Args)]
#[command(after_help = "Changes nothing, and exits with 1 if a check fails.\n\nExample:\n  control-plane doctor")]
pub struct DoctorArgs {
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    format: FormatArgs,
}

impl DoctorArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        print_checks(&self.target, self.format.is_json(), async |deployed, mut report| {
            doctor::run(deployed, &mut report).await;
            Ok(())
        })
    }
}

/// Prints each check that `run` reports, and fails if one of them did.
pub(super) fn print_checks(
    target: &TargetArgs,
    is_json: bool,
    run: impl AsyncFnOnce(&Deployed, &mut dyn FnMut(Check)) -> anyhow::Result<()>,
) -> Result<(), Failure> {
    let mut checks = Vec::new();
    let mut printed = Ok(());
    let mut report = |check: Check| {
        if !is_json && printed.is_ok() {
            printed = output::print(&check.to_string());
        }
        checks.push(check);
    };

    target.run(async |target| run(&Deployed::load(&target).await?, &mut report).await)?;
    printed?;
    if is_json {
        output::print(&output::json(&checks)?)?;
    }

    let failed = checks.iter().filter(|check| check.outcome == Outcome::Fail).count();
    if failed == 0 {
        return Ok(());
    }
    let message = format!("{failed} of {} checks failed", checks.len());
    Err(Failure::boxed(Exit::Failed, message.into(), None).reason(Code::ClusterCheckFailed))
}
