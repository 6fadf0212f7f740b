//! `e2d resume`: restarts a paused cluster.

use super::cluster_request::{self, WaitArgs};
use super::exit::Failure;
use super::site::SiteArgs;
use clap::Args;
use e2d_runtime::proto::EndRequest;
use e2d_runtime::proto::end_request::Will;

/// Arguments of `e2d resume`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "If a majority of the members still have their disks, etcd restarts from them. Otherwise the \
    cluster is restored from the final snapshot of the pause. Also cancels a pause, recovery or restore that has not \
    been carried out yet.\n\nExample:\n  e2d resume")]
pub struct ResumeArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    #[command(flatten)]
    pub watching: WaitArgs,
}

impl ResumeArgs {
    /// Resumes the cluster.
    pub fn execute(&self) -> Result<(), Failure> {
        let request = EndRequest { will: Will::Resume.into(), ..EndRequest::default() };
        cluster_request::run(&self.site, request, &self.watching, |_| ())
    }
}
