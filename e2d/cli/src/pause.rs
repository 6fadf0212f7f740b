//! `e2d pause`: stops the cluster and saves a final snapshot.

use super::cluster_request::{self, WaitArgs};
use super::exit::Failure;
use super::site::SiteArgs;
use clap::Args;
use e2d_runtime::proto::EndRequest;
use e2d_runtime::proto::end_request::Will;
use e2d_terminal::conventions::{Flags as _, dry_run_by_default};

/// Arguments of `e2d pause`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "Stops etcd on every member and saves all acknowledged writes in one snapshot, which is exempt \
    from pruning. The machines and their disks can then be deleted, unless they hold the backup store. Without --yes, \
    prints the plan and changes nothing.\n\nExample:\n  e2d pause --yes"
)]
#[command(arg = dry_run_by_default())]
pub struct PauseArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Pause the cluster instead of doing a dry run
    #[arg(yes_flag())]
    pub yes: bool,
    /// Pause even if a lifecycle rule of the bucket can expire or archive the backups, or if the disk looks too full for the final snapshot
    #[arg(long)]
    pub force: bool,
    #[command(flatten)]
    pub watching: WaitArgs,
}

impl PauseArgs {
    /// Pauses the cluster, or does a dry run.
    pub fn execute(&self) -> Result<(), Failure> {
        let request =
            EndRequest { will: Will::Pause.into(), dry_run: !self.yes, force: self.force, ..EndRequest::default() };
        cluster_request::run(&self.site, request, &self.watching, |_| ())
    }
}
