//! `control-plane down`.

use super::target::{Confirm, TargetArgs, timeout};
use clap::Args;
use control_plane_runtime::deploy::down::{self, Mode};
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::output;
use std::time::Duration;

/// Arguments of `down`.
#[derive(Debug, Args)]
#[command(after_help = "Keeps the backups, the secrets, the KMS key and the service account issuer, from which \
    `control-plane up` restores the cluster. Never deletes persistent volumes, or workers outside `node_groups`. Safe to \
    interrupt and run again.\n\n\
    Examples:\n  control-plane down --dry-run\n  control-plane down")]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct DownArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Do not contact the controllers; writes since the last backup may be lost
    #[arg(long)]
    skip_final_snapshot: bool,
    /// Also permanently delete the cluster's backups, secrets, KMS key and service account issuer
    #[arg(long)]
    delete_backups: bool,
    /// Permanently delete the backups, secrets and KMS key of `backup_replica`, and nothing else
    #[arg(long, conflicts_with_all = ["delete_backups", "skip_final_snapshot"])]
    replica_only: bool,
    /// Time limit for each wait: the final snapshot, instance termination, a stack operation
    #[arg(long, value_name = "DURATION", default_value = "20m", value_parser = timeout)]
    timeout: Duration,
    #[command(flatten)]
    confirm: Confirm,
    /// Print what would be deleted without changing anything
    #[arg(dry_run_flag())]
    dry_run: bool,
}

/// Ends a dry run at the confirmation, which comes after the plan and before the first change.
#[derive(Debug, thiserror::Error)]
#[error("dry run: nothing was changed")]
struct DryRun;

impl DownArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let mode = match (self.delete_backups, self.skip_final_snapshot) {
            (true, _) => Mode::DeleteBackups,
            (false, true) => Mode::SkipSnapshot,
            (false, false) => Mode::Snapshot,
        };
        let confirm = |question: &str| if self.dry_run { Err(DryRun.into()) } else { self.confirm.ask(question) };

        let report = self.target.run(async |target| {
            let outcome = if self.replica_only {
                Box::pin(down::delete_replica(&target, self.timeout, confirm)).await
            } else {
                Box::pin(down::run(&target, mode, self.timeout, confirm)).await
            };
            match outcome {
                Err(error) if error.is::<DryRun>() => Ok(format!("{DryRun}\n")),
                outcome => outcome,
            }
        })?;
        output::print(&report)
    }
}
