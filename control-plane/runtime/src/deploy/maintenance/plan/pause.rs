//! Plans a pause: agents first, then etcd, then the controllers.

use super::{agents, capacity, etcd};
use crate::code::Code;
use crate::deploy::maintenance::health;
use crate::deploy::maintenance::step::{Action, Plan, Step};
use crate::deploy::maintenance::world::{EtcdState, Problem, World};
use crate::deploy::operation::{Pause, Phase, Record};
use control_plane_aws::Size;

/// Returns the next step of `pause`, or as `Err` the reason to wait. It is called again after every step.
///
/// The `Draining` phase stops the workers, then pauses etcd with a final snapshot. `Stopping` scales the controllers to
/// zero. `applied` has this run's actions so far. `force` pauses even if a lifecycle rule of the bucket endangers the
/// backups.
pub(in crate::deploy::maintenance) fn next(world: &World, record: &Record, applied: &[Action], force: bool) -> Plan {
    if let Err(problem) = preconditions(world, record) {
        return Ok(Step::Refuse(problem));
    }

    // Resuming replaces every instance, which completes a roll.
    let record_with = |pause| Record { started: true, pause: Some(pause), roll: None, ..record.clone() };
    let save = |pause| Ok(Step::Save(record_with(pause)));

    // Start from the beginning if no pause is recorded, or if the cluster was scaled or resumed since.
    let Some(pause) = record.pause.as_ref().filter(|pause| is_current(world, pause)) else {
        // Find out whether e2d would refuse before any workload is stopped.
        let has_asked_e2d = applied.iter().any(|action| matches!(action, Action::PauseEtcd { .. }));
        let needs_dry_run = !has_asked_e2d && !world.is_scaled_to_zero() && etcd::pausing(world).is_none();
        if needs_dry_run {
            return etcd::pause(world, force, needs_dry_run);
        }
        return save(begin_pause(world, record.pause.clone().unwrap_or_default()));
    };

    if pause.phase == Phase::Draining {
        // Drain the workers and scale their groups to zero.
        if let Some(step) = agents::stop(world, applied)? {
            return Ok(step);
        }

        let snapshot = match etcd::snapshot(world) {
            Some(snapshot) => Some(snapshot.clone()),
            // No controller is left to take a snapshot, so keep that of an earlier pause, if any.
            None if world.is_scaled_to_zero() => pause.snapshot.clone(),
            // Request the real pause, or wait for its snapshot.
            None => return etcd::pause(world, force, false),
        };
        return save(Pause { phase: Phase::Stopping, snapshot, ..pause.clone() });
    }

    // The workers are stopped and etcd is paused, so the controllers can stop.
    let controller_groups = world.groups();
    // Scale-in protection would keep an instance running in a group of size 0.
    if let Some(step) = controller_groups.iter().find_map(capacity::unprotect) {
        return Ok(step);
    }
    if let Some(group) = controller_groups.iter().find(|group| group.size.desired > 0) {
        return Ok(Step::Apply(Action::SetCapacity { group: group.name.clone(), desired: 0 }));
    }

    controller_groups.iter().try_for_each(capacity::require_empty)?;
    Ok(Step::Finish(record_with(Pause { phase: Phase::Paused, ..pause.clone() })))
}

fn preconditions(world: &World, record: &Record) -> Result<(), Problem> {
    if let Some(replacement) = record.replacement() {
        let message = format!("a roll has not finished replacing {}", replacement.instance);
        return Err(Problem::new(Code::RollUnfinished, message, "run `control-plane roll` first"));
    }
    // The size of that group includes the roll's extra worker.
    if let Some(group) = record.roll.iter().flat_map(|roll| roll.surges.keys()).next() {
        let message = format!("a roll has not finished replacing a worker of {group}");
        return Err(Problem::new(Code::RollUnfinished, message, "run `control-plane roll` first"));
    }
    let is_partly_started = !world.is_scaled_to_zero() && world.groups().iter().any(|group| group.size.desired == 0);
    let was_paused = record.pause.as_ref().is_some_and(|pause| matches!(pause.phase, Phase::Paused | Phase::Resuming));
    if was_paused && is_partly_started && world.controllers.iter().all(|one| *one.state() == EtcdState::NotServing) {
        let message = "only some controllers were started since the last pause, so etcd cannot save a snapshot";
        return Err(Problem::new(Code::ClusterPaused, message, "run `control-plane resume` first"));
    }
    world.groups().iter().chain(&world.agents).filter(|group| group.size.desired > 0).try_for_each(health::scaling)
}

/// Returns whether the record still describes the cluster, which may have been scaled or resumed since.
fn is_current(world: &World, pause: &Pause) -> bool {
    let agents_stopped = world.agents.iter().all(|group| group.size == Size::ZERO);
    match pause.phase {
        Phase::Draining => agents::original_sizes(world, pause) == pause.agents,
        Phase::Stopping => agents_stopped && (world.is_scaled_to_zero() || world.find(&EtcdState::Serving).is_none()),
        Phase::Paused => agents_stopped && world.is_scaled_to_zero(),
        Phase::Resuming => false,
    }
}

fn begin_pause(world: &World, earlier: Pause) -> Pause {
    let (agents, running) = (agents::original_sizes(world, &earlier), world.api_versions());
    let node_groups = world.node_groups.iter().map(|one| one.group.clone()).collect();
    if running.is_empty() {
        return Pause { phase: Phase::Draining, agents, node_groups, ..earlier };
    }
    Pause { phase: Phase::Draining, agents, node_groups, api_versions: running, snapshot: None }
}
