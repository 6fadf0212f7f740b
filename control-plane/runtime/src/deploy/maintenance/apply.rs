//! Performs one action.

use super::observe::Clients;
use super::step::Action;
use super::{api_targets, drain, node_groups, nodes};
use crate::support::concurrent;
use anyhow::Result;
use control_plane_aws::AwsError;
use control_plane_stack::WORKER_TERMINATION_HOOK;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// Performs one action of a roll, pause or resume. `timeout` limits those that wait, such as a drain.
pub(super) async fn apply(clients: &Clients, action: &Action, timeout: Duration) -> Result<()> {
    let Clients { deployed, admin, e2d, .. } = clients;
    let aws = &deployed.target.aws;

    match action {
        Action::Drain { nodes, removal } => drain::drain(&admin.client().await?, nodes, *removal, timeout).await?,
        Action::Uncordon(names) => {
            let client = admin.client().await?;
            for name in names {
                nodes::set_exclusion(&client, name, false).await?;
                nodes::set_cordon(&client, name, false).await?;
            }
        }
        Action::Taint(names) => {
            let client = admin.client().await?;
            concurrent::try_all(names.iter().map(|name| nodes::taint_outdated(&client, name))).await?;
        }
        Action::Exclude(names) => {
            let client = admin.client().await?;
            concurrent::try_all(names.iter().map(|name| nodes::set_exclusion(&client, name, true))).await?;
        }
        Action::DeleteNodes(names) => Box::pin(nodes::delete(&admin.client().await?, names, timeout)).await?,

        Action::Terminate(instance) => aws.terminate_and_decrement(instance).await?,
        Action::SetCapacity { group, desired } => aws.set_capacity(group, *desired).await?,
        Action::Resize { group, size } | Action::CancelLaunches { group, size, .. } => {
            aws.resize(group, *size).await?;
        }
        Action::Protect { group, instances } => aws.protect(group, instances).await?,
        Action::Unprotect { group, instances } => aws.unprotect(group, instances).await?,
        Action::CompleteHooks { group, instances } => {
            for instance in instances {
                aws.complete_lifecycle_hook(group, WORKER_TERMINATION_HOOK, instance).await?;
            }
        }
        // Updates the stack to unpin the launch template versions, then refreshes the cached node groups.
        Action::ReleaseNodeGroups => {
            let released = Box::pin(node_groups::release(&deployed.target, timeout)).await?;
            *clients.node_groups.lock().await = released;
        }

        Action::RegisterTarget { target_group, address } => {
            ignore_targets_if_denied(clients, aws.register_target(target_group, *address).await)?;
        }
        Action::DeregisterTarget { target_group, address } => {
            ignore_targets_if_denied(clients, aws.deregister_target(target_group, *address).await)?;
        }

        // `through` is the controller whose e2d gets the request. It applies to the whole cluster.
        Action::PauseEtcd { through, force, dry_run } => e2d.pause(*through, *force, *dry_run).await?,
        Action::ResumeEtcd { through } => e2d.resume(*through).await?,
    }
    Ok(())
}

fn ignore_targets_if_denied(clients: &Clients, result: Result<(), AwsError>) -> Result<()> {
    if !api_targets::was_allowed(result)? {
        clients.ignores_api_targets.store(true, Ordering::Relaxed);
    }
    Ok(())
}
