//! Plans a resume: starts the controllers, restores the node groups' sizes, and waits for the workers of the stack's
//! groups. Also cancels an unfinished pause.

use super::{agents, api_targets, capacity, etcd};
use crate::code::Code;
use crate::deploy::maintenance::step::{Action, Plan, Step};
use crate::deploy::maintenance::world::{Controller, EtcdState, Problem, World};
use crate::deploy::maintenance::{health, skew};
use crate::deploy::operation::{Pause, Phase, Record};

/// Returns the next step of `resume`, or as `Err` the reason to wait. It is called again after every step.
///
/// The steps start the controllers, resume etcd, restore the node groups' sizes, and clear the recorded pause. The
/// resume finishes once all machines are healthy. `force` ignores failed preconditions, such as version skew.
pub(in crate::deploy::maintenance) fn next(world: &World, record: &Record, force: bool) -> Plan {
    let pause = record.pause.clone().unwrap_or_default();
    if let Err(problem) = preconditions(world, &pause)
        && !force
    {
        return Ok(Step::Refuse(problem));
    }

    // Before changing anything, record that a resume is under way, and which groups it has yet to resize.
    let sizes_to_restore = agents::sizes_to_restore(world, &pause);
    let is_recorded = pause.phase == Phase::Resuming && pause.agents == sizes_to_restore;
    if record.pause.is_some() && !is_recorded {
        let pause = Pause { phase: Phase::Resuming, agents: sizes_to_restore, ..pause };
        return Ok(Step::Save(Record { pause: Some(pause), ..record.clone() }));
    }

    // Controllers whose ENI is free start first.
    let stopped = world.controllers.iter().filter(|controller| controller.group.size.desired == 0);
    if let Some(controller) = stopped.min_by_key(|controller| !controller.interface.available) {
        return capacity::launch(controller);
    }

    // New controllers resume automatically, but those that took part in the pause do not.
    if let Some(controller) = etcd::pausing(world) {
        return Ok(Step::Apply(Action::ResumeEtcd { through: controller.address }));
    }

    // Start the workers as soon as one API server serves: another controller's zone may be out of EC2 capacity.
    let is_api_serving = world.nodes.is_ok() && world.controllers.iter().any(Controller::is_serving);
    if is_api_serving {
        if let Some((group, size)) = sizes_to_restore.into_iter().next() {
            return Ok(Step::Apply(Action::Resize { group, size }));
        }
        if let Some(action) = delete_or_uncordon_nodes(world) {
            return Ok(Step::Apply(action));
        }
        // Clear the pause before the health checks, or `roll` would refuse to replace an unhealthy controller.
        if record.pause.is_some() {
            return Ok(Step::Save(Record { started: true, pause: None, ..record.clone() }));
        }
    }

    // Nothing can be changed now. Each check that fails is a reason to wait.
    let unhealthy = world.controllers.iter().filter_map(|controller| health::controller(world, controller).err());
    Problem::of_machines(unhealthy)?;
    world.node_groups.iter().try_for_each(|node_group| health::capacity(world, node_group))?;
    health::targets(world)?;
    api_targets::require_resumed(world)?;
    Problem::of_machines(world.workers().filter_map(|worker| health::worker(world, &worker).err()))?;

    Ok(Step::Finish(Record { started: true, ..record.clone() }))
}

fn preconditions(world: &World, pause: &Pause) -> Result<(), Problem> {
    world.groups().iter().filter(|group| group.active().is_none()).try_for_each(health::scaling)?;
    if world.is_scaled_to_zero() {
        skew::api_servers(&pause.api_versions, &world.target_version)?;
    }
    let serving = world.find(&EtcdState::Serving).and_then(|controller| controller.etcd.as_ref().ok());
    match serving.zip(pause.snapshot.as_ref()) {
        Some((etcd, snapshot)) if etcd.lineage != snapshot.lineage => Err(Problem::new(
            Code::PausedDataMissing,
            format!(
                "etcd serves lineage {}, but the pause saved snapshot {} of lineage {}; the agents were not started",
                etcd.lineage, snapshot.id, snapshot.lineage
            ),
            "a cluster that `restore-as-of` has recovered has a new lineage, so check its data and repeat with --force; \
             otherwise `e2d snapshot versions` finds the paused data in the bucket's old versions",
        )),
        _ => Ok(()),
    }
}

fn delete_or_uncordon_nodes(world: &World) -> Option<Action> {
    let replaced = world.replaced_nodes();
    if !replaced.is_empty() {
        return Some(Action::DeleteNodes(replaced));
    }
    let drained: Vec<String> = world.nodes().filter(|node| node.is_drained).map(|node| node.name.clone()).collect();
    (!drained.is_empty()).then_some(Action::Uncordon(drained))
}
