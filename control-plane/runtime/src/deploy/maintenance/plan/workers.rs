//! Plans the second half of a roll: releases the node groups, then replaces their workers.

use super::roll::{self, RollOptions};
use super::surge::{self, Next, Replacing};
use crate::code::Code;
use crate::deploy::maintenance::step::{Action, Plan, Removal, Step};
use crate::deploy::maintenance::world::{NodeGroup, Problem, Worker, World};
use crate::deploy::maintenance::{health, skew};
use crate::deploy::operation::{Record, Roll};

/// Lists the workers left to replace.
pub fn workers_to_replace<'a>(world: &'a World, record: &Record, options: RollOptions<'_>) -> Vec<Worker<'a>> {
    let forced = roll::forced(world, record, options);
    world
        .workers()
        .filter(|worker| options.scope.has(worker.node_group) && surge::needs_replacement(worker, &forced))
        .collect()
}

/// Returns the next step in replacing the workers, one node group at a time, or `None` once all selected groups are up
/// to date. `Err` is a reason to wait. `roll` is the record's roll, or a new one.
pub(super) fn next(
    world: &World,
    record: &Record,
    roll: &Roll,
    applied: &[Action],
    options: RollOptions<'_>,
) -> Result<Option<Step>, Problem> {
    let selected = || world.node_groups.iter().filter(|node_group| options.scope.has(node_group));
    // During an upgrade, `up` pins the groups to their old launch template version, so that no kubelet is newer than an
    // API server. Unpin them first.
    if selected().any(|node_group| node_group.is_held) {
        return release(world, record, roll).map(Some);
    }

    // Auto Scaling can lag behind that stack update, and the old workers would then look up to date.
    for node_group in selected() {
        let version_in_use = world.group_of(node_group)?.template_version.as_ref();
        let uses_new_version = version_in_use == Some(&node_group.template_version);
        if applied.contains(&Action::ReleaseNodeGroups) && !uses_new_version {
            let message = format!("waiting for group {} to use its new launch template version", node_group.group);
            return Err(Problem::new(Code::StackInProgress, message, "run `control-plane roll` again"));
        }
    }

    // Finish a replacement in progress (a surge) before starting one in another group.
    let has_surge = |node_group: &&NodeGroup| roll.surges.contains_key(&node_group.group);
    let has_worker_to_replace =
        |group: &&NodeGroup| world.workers_of(group).iter().any(|one| surge::needs_replacement(one, &roll.forced));
    let Some(node_group) = selected().find(has_surge).or_else(|| selected().find(has_worker_to_replace)) else {
        return Ok(None);
    };

    let group = world.group_of(node_group)?;
    if let Err(problem) = skew::new_workers(world).and_then(|()| health::scaling(group)) {
        return Ok(Some(Step::Refuse(problem)));
    }

    let removal = if options.disable_eviction { Removal::Delete } else { Removal::Evict };
    let max_surge = options.max_surge_of(node_group);
    let replacing = Replacing { world, node_group, group, forced: &roll.forced, applied, removal, max_surge };
    let mut roll = roll.clone();
    let failure = match replacing.next(roll.surges.get(&group.name))? {
        Next::Apply(action) => return Ok(Some(Step::Apply(action))),
        Next::Save(surge) => {
            roll.surges.insert(group.name.clone(), surge);
            None
        }
        Next::Done(problem) => {
            roll.surges.remove(&group.name);
            problem
        }
    };

    let record = Record { roll: Some(roll), ..record.clone() };
    Ok(Some(match failure {
        Some(problem) => Step::Abort(record, problem),
        None => Step::Save(record),
    }))
}

/// Lets the node groups launch the new Kubernetes version once all controllers run it.
fn release(world: &World, record: &Record, roll: &Roll) -> Plan {
    if let Some(controller) = world.controllers.iter().find(|controller| controller.group.is_outdated()) {
        let message = format!("the node groups keep their Kubernetes version until {controller} has been replaced");
        let hint = "run `control-plane roll --controllers` first";
        return Ok(Step::Refuse(Problem::new(Code::VersionSkew, message, hint)));
    }
    world.controllers.iter().try_for_each(|controller| health::controller(world, controller))?;
    if let Err(problem) = skew::new_workers(world) {
        return Ok(Step::Refuse(problem));
    }
    // The record tells a rerun that a stack update in progress is its own.
    if record.roll.as_ref() != Some(roll) {
        return Ok(Step::Save(Record { roll: Some(roll.clone()), ..record.clone() }));
    }
    Ok(Step::Apply(Action::ReleaseNodeGroups))
}
