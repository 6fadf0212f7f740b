//! Deletes a cluster on AWS. No step depends on the Kubernetes API, and a rerun continues where a run stopped.

mod apply;
mod observe;
mod plan;
mod report;

pub use plan::Mode;

use crate::code::Code;
use crate::deploy::cloudformation::Layer;
use crate::deploy::deployed::Target;
use crate::deploy::disks::{self, ReleasedDisk};
use crate::deploy::operation::Lock;
use crate::support::progress;
use anyhow::Result;
use apply::Teardown;
use observe::observe;
use plan::{Action, plan};
use std::time::Duration;

/// Shows the plan, has it confirmed and applies it. Returns a report of what remains.
pub async fn run(
    target: &Target,
    mode: Mode,
    timeout: Duration,
    confirm: impl FnOnce(&str) -> Result<()>,
) -> Result<String> {
    let observed = Box::pin(observe(target, timeout)).await?;
    if observed.stack(Layer::Controllers).is_none() {
        Box::pin(target.note_undefined_clusters()).await;
    }

    let mut actions = plan(&observed, mode)?;
    if actions.is_empty() {
        return Ok(format!("Nothing to delete for {}.\n{}", target.describe(), report::remaining(target, &[]).await?));
    }

    for action in &actions {
        progress::line(&format!("* {}", report::describe(target, *action)));
        for resource in action.select(&observed.service_resources) {
            progress::line(&format!("  {resource}"));
        }
    }
    let released = show_released_disks(target, &actions).await;

    if let Some(error) = &observed.references_denied {
        progress::line(&format!(
            "warning: cannot check for rules that name the cluster's security groups, and would fail their deletion: {error}"
        ));
    }

    let backups = if mode == Mode::DeleteBackups { "and ALL ITS BACKUPS, permanently" } else { "and keep its backups" };
    confirm(&format!("Delete {} {backups}?", target.describe()))?;

    if observed.has_bucket {
        let store = target.operations();
        actions = store.locked("down", async |lock| Box::pin(run_locked(target, mode, timeout, lock)).await).await?;
    }
    Teardown { target, observed: &observed, timeout, lock: None }.apply_all(&actions).await?;
    Ok(format!("Deleted {}.\n{}", target.describe(), report::remaining(target, &released).await?))
}

/// Adds the released disks to the printed plan. Only Kubernetes knows their age, so it is read before the teardown.
async fn show_released_disks(target: &Target, actions: &[Action]) -> Vec<ReleasedDisk> {
    let contacts_controllers = actions.contains(&Action::FinalSnapshot);
    if !contacts_controllers {
        return Vec::new();
    }

    let released = disks::try_list(target, disks::Caller::Down).await.unwrap_or_default();
    if !released.is_empty() {
        progress::line("* keep all disks, including these; `control-plane disks prune` needs a running cluster");
        for line in disks::report::disks(&released).lines() {
            progress::line(&format!("  {line}"));
        }
    }
    released
}

/// Deletes the cluster's replica, which is an environment without controllers.
pub async fn delete_replica(
    target: &Target,
    timeout: Duration,
    confirm: impl FnOnce(&str) -> Result<()>,
) -> Result<String> {
    let mut replica = target.replica().await.ok_or_else(|| {
        Code::ReplicaUnusable
            .error("the cluster file has no `backup_replica`")
            .hint("add it again to select the region")
    })?;
    replica.cluster.backup_replica = None;
    let name = format!("the replica in {} of {}", replica.names.region, target.describe());
    let confirm = |_: &str| confirm(&format!("Permanently delete {name}?"));
    let report = Box::pin(run(&replica, Mode::DeleteBackups, timeout, confirm)).await?;
    Ok(report.replace(&replica.describe(), &name))
}

/// Plans again and applies the result, except for the returned actions, which delete the lock itself.
async fn run_locked(target: &Target, mode: Mode, timeout: Duration, lock: &Lock) -> Result<Vec<Action>> {
    let observed = &Box::pin(observe(target, timeout)).await?;
    let (last, first): (Vec<_>, Vec<_>) = plan(observed, mode)?.iter().partition(|one| **one == Action::ReleaseBucket);
    Teardown { target, observed, timeout, lock: Some(lock) }.apply_all(&first).await?;
    Ok(last)
}
