//! Moves the load balancers of Services from old workers to new ones.
//!
//! The new workers are registered before the drain, and the old ones are deregistered after it. A drained worker still
//! forwards to the Pods elsewhere, and with `externalTrafficPolicy: Local`, a new worker becomes healthy only once it
//! has a Pod.

use crate::code::Code;
use crate::deploy::maintenance::step::Action;
use crate::deploy::maintenance::world::{Problem, Worker, World};
use crate::deploy::service_balancers::{LOGS, ServiceTargets};

/// Checks that each load balancer of the `leaving` workers knows a new worker, to which their Pods may move.
pub(super) fn check_registered(world: &World, new: &Worker<'_>, leaving: &[Worker<'_>]) -> Result<(), Problem> {
    if new.node.is_some_and(|node| node.has_exclusion_label || node.is_cordoned) {
        return Ok(());
    }

    let id = &new.instance.id;
    for group in groups(world)? {
        let is_affected = leaving.iter().any(|worker| is_in_use(group, &worker.instance.id));
        let is_pending = group.states.get(id).map_or(!group.has_node_selector, |state| state == "initial");
        if is_affected && is_pending {
            return Err(pending(format!("waiting for the load balancer of {} to register {id}", group.service)));
        }
    }
    Ok(())
}

/// Returns `None` once no load balancer sends connections to the `leaving` workers. A failed worker is not waited for.
pub(super) fn deregister(world: &World, leaving: &[Worker<'_>]) -> Result<Option<Action>, Problem> {
    let groups = groups(world)?;

    let mut to_exclude = Vec::new();
    let mut waits = Vec::new();
    for worker in leaving {
        let Some(node) = worker.ready_node() else { continue };
        let id = &worker.instance.id;
        let Some(group) = groups.iter().find(|group| is_in_use(group, id)) else { continue };

        if node.is_excluded {
            let state = &group.states[id];
            waits.push(pending(format!(
                "waiting for the load balancer of {} to deregister {id} ({state})",
                group.service
            )));
        } else {
            to_exclude.push(node.name.clone());
        }
    }

    if to_exclude.is_empty() {
        return Problem::of_machines(waits).map(|()| None);
    }
    groups.iter().try_for_each(|group| check_successors(group, leaving))?;
    Ok(Some(Action::Exclude(to_exclude)))
}

fn groups(world: &World) -> Result<&[ServiceTargets], Problem> {
    world.service_targets.as_deref().map_err(|error| {
        let message = format!("cannot read the targets of the Services' load balancers: {error}");
        Problem::new(Code::AwsRequestFailed, message, "fix the reported cause, then run the command again")
    })
}

fn is_in_use(group: &ServiceTargets, instance: &str) -> bool {
    group.states.get(instance).is_some_and(|state| state != "unused")
}

/// Checks that the other targets can take over what the `leaving` workers serve.
fn check_successors(group: &ServiceTargets, leaving: &[Worker<'_>]) -> Result<(), Problem> {
    let (lost, kept): (Vec<_>, Vec<_>) =
        group.healthy().partition(|id| leaving.iter().any(|worker| worker.instance.id == **id));
    if lost.is_empty() || !kept.is_empty() {
        return Ok(());
    }
    Err(pending(format!("waiting for the load balancer of {} to find the new workers healthy", group.service)))
}

fn pending(message: String) -> Problem {
    let hint = format!(
        "check the controller with `control-plane addons status` and `{LOGS}`, that the load balancer has a subnet in \
         the new workers' zones, and that --timeout exceeds its deregistration delay; then run `control-plane roll` again"
    );
    Problem::new(Code::ServiceTargetPending, message, hint)
}
