//! Lists and prunes the EBS volumes of deleted claims. A *disk* is an EBS volume, and a *volume* a `PersistentVolume`.

mod apply;
mod cutoff;
mod observe;
mod plan;
pub mod report;

pub(crate) use observe::cluster_disks;
pub(crate) use plan::ReleasedDisk;
pub use plan::{Decision, Verdict};

use crate::code::Code;
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::operation::Lock;
use crate::support::kube_client;
use anyhow::{Result, bail};
use apply::Pruner;
use e2d_terminal::output;
use observe::observe;
use std::time::Duration;

/// A command that lists the released disks, but has another purpose.
#[derive(Clone, Copy)]
pub enum Caller {
    Status,
    /// It deletes the API server, so `disks list` cannot make up for a timeout.
    Down,
}

/// Lists the released disks. Needs the Kubernetes API only if the cluster has disks.
pub async fn list(target: &Target) -> Result<Vec<ReleasedDisk>> {
    let disks = cluster_disks(target).await?;
    if disks.is_empty() {
        return Ok(Vec::new());
    }

    let api = Box::pin(connect(target)).await?;
    Ok(observe(&api, disks).await?.released())
}

/// Like [`list`], but prints a note and returns `None` if it fails or takes long.
pub async fn try_list(target: &Target, caller: Caller) -> Option<Vec<ReleasedDisk>> {
    let released = with_timeout(caller, Box::pin(list(target))).await;
    released.inspect_err(|error| output::note(&format!("cannot list the released disks: {error:#}"))).ok()
}

async fn with_timeout<T>(caller: Caller, listing: impl Future<Output = Result<T>>) -> Result<T> {
    let (timeout, hint) = match caller {
        Caller::Status => (Duration::from_secs(10), "run `control-plane disks list`"),
        Caller::Down => (Duration::from_mins(1), "all disks are kept, and will be listed without their release times"),
    };

    tokio::time::timeout(timeout, listing).await.unwrap_or_else(|_| bail!("timed out; {hint}"))
}

/// Decides which released disks to delete, and deletes them if `is_confirmed`. `only` limits them, unless it is empty.
pub async fn prune(target: &Target, only: &[String], is_confirmed: bool) -> Result<Vec<Decision>> {
    let api = Box::pin(connect(target)).await?;
    let world = observe(&api, cluster_disks(target).await?).await?;

    let released = world.released();
    for id in only.iter().filter(|id| released.iter().all(|disk| disk.id != **id)) {
        output::note(&format!("skipping {id:?}, which is not a released disk of this cluster"));
    }
    if released.is_empty() {
        return Ok(Vec::new());
    }

    let cutoff = Box::pin(cutoff::read(target)).await?;
    output::note(&format!("the history covers the disks that were released since {cutoff:.0}"));
    let mut decisions = plan::limit(world.plan(cutoff), only);
    if !is_confirmed {
        return Ok(decisions);
    }

    // The lock keeps out a restore or another prune, either of which could remove a fence.
    let work = async |lock: &Lock| {
        let pruner = Pruner { target, api: &api, lock, cutoff };
        Box::pin(pruner.apply(&world, &mut decisions)).await
    };
    Box::pin(target.operations().locked("disks prune --yes", work)).await?;
    Ok(decisions)
}

async fn connect(target: &Target) -> Result<kube::Client> {
    let deployed = Deployed::load(target).await?;
    deployed.admin().await?.client().await
}

fn request_failed(action: &str, error: &kube::Error) -> anyhow::Error {
    let error = Code::DiskRequestFailed.error(format!("cannot {action}: {}", kube_client::describe(error)));
    error.hint(Code::DiskRequestFailed.step()).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn slow_listing() -> Result<()> {
        tokio::time::sleep(Duration::from_secs(20)).await;
        Ok(())
    }

    #[tokio::test(start_paused = true)]
    async fn only_down_waits_for_a_busy_api_server() {
        let down = with_timeout(Caller::Down, slow_listing()).await;
        let status = with_timeout(Caller::Status, slow_listing()).await;

        assert!(down.is_ok());
        assert_eq!(status.unwrap_err().to_string(), "timed out; run `control-plane disks list`");
    }

    #[tokio::test(start_paused = true)]
    async fn down_suggests_no_command_that_needs_the_deleted_cluster() {
        let error = with_timeout::<()>(Caller::Down, std::future::pending()).await.unwrap_err();

        assert_eq!(error.to_string(), "timed out; all disks are kept, and will be listed without their release times");
    }
}
