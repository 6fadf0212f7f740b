//! `control-plane down`.

use super::target::{Confirm, TargetArgs, timeout};
use crate::deploy::down::{self, Mode};
use clap::Args;
use e2d_terminal::exit::Failure;
use e2d_terminal::output;
use std::time::Duration;

/// Arguments of `down`.
#[derive(Debug, Args)]
#[command(after_help = "Keeps the backups, the secrets, the KMS key and the service account issuer, from which \
    `control-plane up` restores the cluster. Never deletes persistent volumes, or workers outside `node_groups`. Safe to \
    interrupt and run again.\n\n\
    Example:\n  control-plane down")]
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
}

impl DownArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let mode = match (self.delete_backups, self.skip_final_snapshot) {
            (true, _) => Mode::DeleteBackups,
            (false, true) => Mode::SkipSnapshot,
            (false, false) => Mode::Snapshot,
        };
        let confirm = |question: &str| self.confirm.ask(question);
        if self.replica_only {
            let delete = async |target| Box::pin(down::delete_replica(&target, self.timeout, confirm)).await;
            return output::print(&self.target.run(delete)?);
        }
        output::print(&self.target.run(async |target| Box::pin(down::run(&target, mode, self.timeout, confirm)).await)?)
    }
}
