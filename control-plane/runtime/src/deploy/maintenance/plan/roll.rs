//! Plans a roll: the controllers, then the [`workers`]. A controller is terminated only if all the others are healthy in
//! the same observation.

use super::{api_targets, capacity, etcd, workers};
use crate::code::Code;
use crate::deploy::maintenance::step::{Action, Plan, Removal, Step};
use crate::deploy::maintenance::world::{Controller, EtcdState, NodeGroup, Problem, World};
use crate::deploy::maintenance::{health, skew};
use crate::deploy::operation::{Activity, Record, Replacement, Roll};
use control_plane_stack::MaxSurge;

#[derive(Clone, Copy, Debug, Default)]
pub struct RollOptions<'a> {
    /// Whether to replace instances that are up to date.
    pub force: bool,
    /// Whether to bypass disruption budgets.
    pub disable_eviction: bool,
    /// Overrides the setting of every node group.
    pub max_surge: Option<MaxSurge>,
    pub scope: Scope<'a>,
}

impl RollOptions<'_> {
    pub fn max_surge_of(self, node_group: &NodeGroup) -> Option<MaxSurge> {
        self.max_surge.or(node_group.max_surge)
    }
}

/// The instances that a roll may replace. In any scope, it finishes replacing a controller that it has started on.
#[derive(Clone, Copy, Debug, Default)]
pub enum Scope<'a> {
    #[default]
    All,
    Controllers,
    NodeGroups(&'a [String]),
}

impl Scope<'_> {
    fn has_controllers(self) -> bool {
        !matches!(self, Self::NodeGroups(_))
    }

    pub fn has(self, node_group: &NodeGroup) -> bool {
        match self {
            Self::All => true,
            Self::Controllers => false,
            Self::NodeGroups(names) => names.contains(&node_group.name),
        }
    }
}

/// Lists the controllers left to replace: an unfinished one, then a failed one, then the oldest.
pub fn roll_order<'a>(world: &'a World, record: &Record, options: RollOptions<'_>) -> Vec<&'a Controller> {
    let forced = forced(world, record, options);
    let is_current =
        |controller: &Controller| record.replacement().is_some_and(|one| one.group == controller.group.name);
    let is_forced = |controller: &Controller| forced.iter().any(|id| controller.instance() == Some(id));
    let is_due = |one: &Controller| options.scope.has_controllers() && (is_forced(one) || one.group.is_outdated());
    let mut order: Vec<&Controller> = world.controllers.iter().filter(|one| is_current(one) || is_due(one)).collect();
    order.sort_by_key(|controller| {
        let launched = controller.launch.as_ref().map_or(i64::MAX, |launch| launch.time);
        (!is_current(controller), health::controller(world, controller).is_ok(), launched)
    });
    order
}

/// Returns the instances to replace even if they are up to date. A rerun continues a forced roll instead of starting
/// over.
pub(super) fn forced(world: &World, record: &Record, options: RollOptions<'_>) -> Vec<String> {
    match &record.roll {
        Some(roll) if !roll.forced.is_empty() => roll.forced.clone(),
        _ if options.force => instances(world, options.scope),
        _ => Vec::new(),
    }
}

fn instances(world: &World, scope: Scope<'_>) -> Vec<String> {
    let controllers = world.controllers.iter().filter(|_| scope.has_controllers()).filter_map(Controller::instance);
    let workers = world.workers().filter(|worker| scope.has(worker.node_group));
    controllers.map(str::to_owned).chain(workers.map(|worker| worker.instance.id.clone())).collect()
}

/// Returns the part of a roll that is left for a run with another scope.
fn remainder(world: &World, mut roll: Roll) -> Option<Roll> {
    let running = instances(world, Scope::All);
    roll.forced.retain(|instance| running.contains(instance));
    roll.surges.retain(|group, _| world.node_groups.iter().any(|node_group| node_group.group == *group));
    (roll != Roll::default()).then_some(roll)
}

/// Returns the next step of `roll`, or as `Err` the reason to wait. It is called again after every step, and `applied`
/// has this run's actions so far.
///
/// Controllers are replaced one at a time: record the replacement, drain and terminate the old instance, launch the new
/// one, delete the old Node, and check that the cluster stays healthy for the soak period. The old instance goes first,
/// because the new one needs its ENI.
pub(in crate::deploy::maintenance) fn next(
    world: &World,
    record: &Record,
    applied: &[Action],
    options: RollOptions<'_>,
) -> Plan {
    if record.activity(&world.groups()) == Activity::Paused {
        let hint = "run `control-plane resume`, which launches controllers with the current configuration";
        return Ok(Step::Refuse(Problem::new(Code::ClusterPaused, "the cluster is paused", hint)));
    }

    // The progress to save. `forced` lists the instances to replace even if they are up to date. `current` is the
    // controller replacement in progress, which each step sets through `record_with`.
    let roll =
        Roll { forced: forced(world, record, options), current: None, ..record.roll.clone().unwrap_or_default() };
    let record_with = |current| Record { roll: Some(Roll { current, ..roll.clone() }), ..record.clone() };

    // The workers follow once no controller is left to replace.
    let Some(controller) = roll_order(world, record, options).into_iter().next() else {
        let step = workers::next(world, record, &roll, applied, options)?;
        // Work outside the scope of this run stays in the record.
        let finish = || Step::Finish(Record { roll: remainder(world, roll.clone()), ..record.clone() });
        return Ok(step.unwrap_or_else(finish));
    };

    let begin_replacement = |is_retry| {
        let group = controller.group.name.clone();
        let instance = controller.instance().unwrap_or_default().to_owned();
        Ok(Step::Save(record_with(Some(Replacement { group, instance, is_retry }))))
    };
    let current = record.replacement().filter(|current| current.group == controller.group.name);
    let is_old_instance_gone = current.is_some_and(|current| controller.instance() != Some(&current.instance));

    // These checks only guard the termination. After it, the replacement must be completed regardless.
    if !is_old_instance_gone {
        let allowed = skew::check(world, &world.target_version).and_then(|()| health::scaling(&controller.group));
        if let Err(problem) = allowed {
            return Ok(Step::Refuse(problem));
        }

        // During a zone outage, a replacement may not launch, or the cluster may lose another controller.
        world.controllers.iter().try_for_each(health::ec2)?;
    }

    // A replacement starts only if the cluster stays healthy without this controller.
    let Some(current) = current else {
        check_removable(world, controller)?;
        return begin_replacement(false);
    };

    // Terminating the old instance also scales its group to 0.
    if controller.group.size.desired == 0 {
        return capacity::launch(controller);
    }
    if !is_old_instance_gone {
        return drain_and_terminate(world, controller, current, applied, options);
    }

    // The operator has changed the configuration since this replacement was launched, so replace it again.
    if controller.group.is_outdated() {
        return begin_replacement(true);
    }

    // Registration takes minutes, so it starts during the boot. The health check keeps connections away until then.
    if let Some(register) = api_targets::register(world, controller)? {
        return Ok(Step::Apply(register));
    }

    // Wait for the new instance to become healthy.
    health::controller(world, controller).map_err(with_recovery_hint)?;
    let old_nodes = world.replaced_nodes();
    if !old_nodes.is_empty() {
        return Ok(Step::Apply(Action::DeleteNodes(old_nodes)));
    }

    health::cluster(world, None)?;
    api_targets::require_healthy(world, controller)?;
    Ok(Step::Soak(record_with(None)))
}

/// Checks that the cluster stays healthy without `controller`.
fn check_removable(world: &World, controller: &Controller) -> Result<(), Problem> {
    let has_failed = health::controller(world, controller).and_then(|()| health::e2d(controller, true)).is_err();
    health::cluster(world, has_failed.then_some(controller))
}

/// Returns the next step in removing a controller's old instance, or as `Err` the reason to wait: drain its Node if it
/// still works, then terminate it. A cluster's only controller also pauses etcd before it is terminated.
fn drain_and_terminate(
    world: &World,
    controller: &Controller,
    replacement: &Replacement,
    applied: &[Action],
    options: RollOptions<'_>,
) -> Plan {
    let terminate = Ok(Step::Apply(Action::Terminate(replacement.instance.clone())));
    let is_only_controller = world.controllers.len() == 1;

    // etcd has stopped, either for the pause that is requested below or because it failed.
    if is_only_controller && *controller.state() != EtcdState::Serving {
        // If a failed replacement never served, the previous final snapshot is still complete. If it did serve, its
        // termination hook stores the last delta.
        let is_failed_replacement = replacement.is_retry && controller.api.is_err() && etcd::pausing(world).is_none();
        let may_terminate = is_failed_replacement || etcd::snapshot(world).is_some();
        return if may_terminate { terminate } else { etcd::pause_for_final_snapshot(world) };
    }

    // Wait until the cluster is healthy enough to lose this controller.
    check_removable(world, controller)?;
    if let Some(node) = world.node_of(controller)
        && node.is_ready
        && controller.is_serving()
    {
        // Pods that need a controller have nowhere to go if there is only one.
        let removal = if options.disable_eviction || is_only_controller { Removal::Delete } else { Removal::Evict };
        let drain = Action::drain(node, removal);
        if !applied.contains(&drain) {
            return Ok(Step::Apply(drain));
        }
    }

    // A sole controller's data survives only in the backups, so it first pauses for a final snapshot.
    if is_only_controller {
        return etcd::pause_for_final_snapshot(world);
    }

    // The target goes last, so that it keeps serving if a disruption budget stops the roll.
    match api_targets::drain(world, controller)? {
        Some(deregister) => Ok(Step::Apply(deregister)),
        None => terminate,
    }
}

fn with_recovery_hint(problem: Problem) -> Problem {
    let hint = format!(
        "{}. No further controller was touched. Fix or revert the change, run `control-plane up`, then \
         `control-plane roll`, which replaces this controller first",
        problem.hint
    );
    Problem { hint, ..problem }
}
