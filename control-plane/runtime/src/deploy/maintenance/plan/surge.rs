//! Plans the replacement of one worker: grow its group by one, wait until the new worker serves, then drain and
//! terminate an old one.
//!
//! The cluster autoscaler, Spot interruptions and `up` change the group at any time. Therefore no step waits for a
//! particular new instance, and the worker to terminate is chosen again from every observation. The
//! workers have scale-in [`protection`] until the surge ends.
//!
//! Auto Scaling launches in the zone with the fewest instances, but a volume needs a worker in its own zone. If the new
//! worker is in another zone, a nested surge adds one more, until a worker is launched in the volume's zone. The surges
//! end in reverse order, and each terminates one worker.
//!
//! With `max_surge`, a [`batch`] replaces several workers at once wherever that is safe.

mod batch;
mod protection;
mod service_targets;

use super::capacity;
use crate::code::Code;
use crate::deploy::maintenance::health;
use crate::deploy::maintenance::step::{Action, Removal};
use crate::deploy::maintenance::world::{Node, NodeGroup, Problem, Worker, World};
use crate::deploy::operation::Surge;
use control_plane_aws::{Group, GroupInstance, Size};
use control_plane_stack::MaxSurge;
use std::cmp::Reverse;
use std::iter;

/// The most extra workers in a group: enough to reach each of five zones twice.
const MAX_EXTRA_WORKERS: usize = 10;

/// The inputs of a step in one node group.
pub(super) struct Replacing<'a> {
    pub(super) world: &'a World,
    pub(super) node_group: &'a NodeGroup,
    pub(super) group: &'a Group,
    pub(super) forced: &'a [String],
    pub(super) applied: &'a [Action],
    pub(super) removal: Removal,
    pub(super) max_surge: Option<MaxSurge>,
}

pub(super) enum Next {
    Apply(Action),
    Save(Surge),
    /// The group has its size back. Unless there is a problem, the next surge starts if workers are left to replace.
    Done(Option<Problem>),
}

/// Returns whether a roll has to replace a worker.
pub(super) fn needs_replacement(worker: &Worker<'_>, forced: &[String]) -> bool {
    worker.is_outdated || forced.contains(&worker.instance.id)
}

impl Replacing<'_> {
    /// Returns the next step in replacing one worker, or as `Err` the reason to wait.
    ///
    /// A surge records the group's size, grows the group by one, terminates one worker, and cleans up. `surge` is that
    /// record, with the sizes from before the growth, or `None` if none has started.
    pub(super) fn next(&self, surge: Option<&Surge>) -> Result<Next, Problem> {
        let Size { min, max, desired } = self.group.size;
        let Some(surge) = surge else {
            self.check_cluster()?;
            let (batch, protected_before) = (self.plan_batch(), self.protected_workers());
            return Ok(Next::Save(Surge { desired, max, protected_before, batch, ..Surge::default() }));
        };
        if surge.is_ending {
            return Ok(self.end(surge));
        }
        if let Some(batch) = &surge.batch {
            return self.next_in_batch(surge, batch);
        }

        // A worker has been chosen for termination.
        if let Some(id) = &surge.instance {
            if !surge.is_terminated && self.applied.contains(&Action::Terminate(id.clone())) {
                return Ok(Next::Save(Surge { is_terminated: true, ..surge.clone() }));
            }

            // Terminating a worker also shrinks the group. If it left without that, as after a Spot interruption, fall
            // through and choose another.
            let has_left = self.instance(id).is_none_or(GroupInstance::is_terminating);
            let has_shrunk = desired <= surge.desired;
            if surge.is_terminated || (has_left && has_shrunk) {
                return self.clean_up(surge, &[id]);
            }
        }

        let workers = self.world.workers_of(self.node_group);
        if let Some(next) = self.hold(surge, &workers, surge.target()) {
            return Ok(next);
        }

        // Growth from a raised minimum size does not count, because the group cannot shrink back.
        let has_grown = desired > surge.desired.max(min);
        if has_grown {
            return self.remove_one_worker(surge, &workers);
        }

        // The group has no extra worker. End the surge if its recorded sizes are stale, if it gave up on launching a
        // worker in the zone of the volumes, or if nothing is left to replace.
        let is_resized = (desired, max) != (surge.desired, surge.max);
        let has_worker_to_replace = || workers.iter().any(|worker| needs_replacement(worker, self.forced));
        if is_resized || surge.is_abandoned || !has_worker_to_replace() {
            return Ok(self.end(surge));
        }
        Ok(Next::Apply(self.scale_to(surge.target())))
    }

    fn instance(&self, id: &str) -> Option<&GroupInstance> {
        self.group.instances.iter().find(|instance| instance.id == id)
    }

    /// Checks that the controllers can move Pods, and that the Nodes and targets are known.
    fn check_cluster(&self) -> Result<(), Problem> {
        self.world.controllers.iter().try_for_each(|controller| health::controller(self.world, controller))?;
        health::targets(self.world).map(drop)
    }

    /// Raises the maximum size too, if necessary.
    fn scale_to(&self, desired: i32) -> Action {
        let (group, size) = (self.group.name.clone(), self.group.size);
        if desired <= size.max {
            return Action::SetCapacity { group, desired };
        }
        Action::Resize { group, size: Size { max: desired, desired, ..size } }
    }

    /// Returns the next step in taking one worker out of a group that has grown by one: record the choice, drain
    /// it, and terminate it.
    ///
    /// `Err` is a reason to wait, such as that the extra worker has not launched or an up-to-date one is not healthy
    /// yet.
    fn remove_one_worker(&self, surge: &Surge, workers: &[Worker<'_>]) -> Result<Next, Problem> {
        self.check_cluster()?;
        health::launched(self.node_group, workers.len(), surge.target()).map_err(with_recovery_hint)?;

        let Some(chosen) = self.choose(surge, workers) else { return Ok(self.end(surge)) };
        let id = &chosen.instance.id;
        let staying: Vec<Worker<'_>> = workers.iter().filter(|worker| worker.instance.id != *id).copied().collect();
        self.check_up_to_date(&staying)?;

        // Pods with volumes cannot move to another zone. If this worker must go, add another in the hope that it
        // launches in the same zone. Otherwise, keep it.
        if is_last_in_volume_zone(chosen, surge, workers) {
            return Ok(if needs_replacement(chosen, self.forced) { self.grow_further(surge) } else { self.end(surge) });
        }

        check_schedulable(chosen, surge, &staying)?;

        let is_choice_recorded = surge.instance.as_ref() == Some(id);
        if !is_choice_recorded {
            let mut surge = Surge { instance: Some(id.clone()), ..surge.clone() };
            remember_volumes(&mut surge, chosen);
            return Ok(Next::Save(surge));
        }

        let action = self.vacate(&[*chosen], &staying)?.unwrap_or_else(|| Action::Terminate(id.clone()));
        Ok(Next::Apply(action))
    }

    /// Checks the health of those among these workers that need no replacement.
    fn check_up_to_date(&self, workers: &[Worker<'_>]) -> Result<(), Problem> {
        let up_to_date = workers.iter().filter(|worker| !needs_replacement(worker, self.forced));
        let unhealthy = up_to_date.filter_map(|worker| health::worker(self.world, worker).err());
        Problem::of_machines(unhealthy).map_err(with_recovery_hint)
    }

    /// Returns the next action that must precede the termination of the `leaving` workers.
    fn vacate(&self, leaving: &[Worker<'_>], staying: &[Worker<'_>]) -> Result<Option<Action>, Problem> {
        for worker in staying.iter().filter(|worker| !needs_replacement(worker, self.forced)) {
            service_targets::check_registered(self.world, worker, leaving)?;
        }

        // A Pod that moved to another outdated worker would be evicted again.
        let outdated = staying.iter().filter(|worker| needs_replacement(worker, self.forced));
        let untainted = outdated.filter_map(|worker| worker.node).filter(|node| !node.is_tainted);
        let nodes: Vec<String> = untainted.map(|node| node.name.clone()).collect();
        let taint = (self.max_surge.is_some() && !nodes.is_empty()).then_some(Action::Taint(nodes));

        let preparation = taint.filter(|taint| !self.applied.contains(taint));
        match preparation.or_else(|| self.drain(leaving.iter().filter_map(|worker| worker.node))) {
            Some(action) => Ok(Some(action)),
            None => service_targets::deregister(self.world, leaving),
        }
    }

    /// Starts another surge, in the hope that its worker is launched in the zone of the volumes.
    fn grow_further(&self, surge: &Surge) -> Next {
        if iter::successors(Some(surge), |surge| surge.outer.as_deref()).count() >= MAX_EXTRA_WORKERS {
            return Next::Save(Surge { is_abandoned: true, ..surge.clone() });
        }
        let Size { max, desired, .. } = self.group.size;
        let outer = Some(Box::new(Surge { instance: None, ..surge.clone() }));
        Next::Save(Surge { desired, max, outer, volume_zones: surge.volume_zones.clone(), ..Surge::default() })
    }

    /// Chooses the worker whose loss costs least: a failed one, then a cordoned one, then one in the zone with the most
    /// workers, so that Auto Scaling need not rebalance. If none is outdated, chooses an up-to-date one, because the
    /// group must still shrink.
    fn choose<'a, 'w>(&self, surge: &Surge, workers: &'a [Worker<'w>]) -> Option<&'a Worker<'w>> {
        let must_stay = |worker: &Worker<'_>| {
            let is_given_up = surge.is_abandoned && needs_replacement(worker, self.forced);
            // A batch does not grow further to reach a zone.
            is_given_up || (surge.batch.is_some() && is_last_in_volume_zone(worker, surge, workers))
        };

        workers.iter().filter(|worker| !must_stay(worker)).min_by_key(|worker| {
            (
                !needs_replacement(worker, self.forced),
                is_last_in_volume_zone(worker, surge, workers),
                worker.ready_node().is_some(),
                health::target(self.world, worker).is_ok(),
                !worker.node.is_some_and(|node| node.is_cordoned),
                Reverse(workers.iter().filter(|other| other.zone() == worker.zone()).count()),
                worker.instance.id.clone(),
            )
        })
    }

    /// Drains each Node once per run. Pods on a Node that is not Ready would never finish terminating.
    fn drain<'a>(&self, nodes: impl IntoIterator<Item = &'a Node>) -> Option<Action> {
        let due = nodes.into_iter().filter(|node| node.is_ready && !self.has_drained(node));
        let nodes: Vec<String> = due.map(|node| node.name.clone()).collect();
        (!nodes.is_empty()).then_some(Action::Drain { nodes, removal: self.removal })
    }

    fn has_drained(&self, node: &Node) -> bool {
        let mut actions = self.applied.iter();
        let is_applied =
            actions.any(|action| matches!(action, Action::Drain { nodes, .. } if nodes.contains(&node.name)));

        // A Node that has been uncordoned since may have new Pods.
        is_applied && node.is_cordoned
    }

    /// Follows the termination of these workers, and then ends the surge.
    fn clean_up(&self, surge: &Surge, ids: &[&String]) -> Result<Next, Problem> {
        // This comes first, because the cluster autoscaler could use the raised maximum.
        if let Some(action) = self.restore_max(surge) {
            return Ok(Next::Apply(action));
        }

        let mut waits = Vec::new();
        for instance in ids.iter().filter_map(|id| self.instance(id)) {
            match self.complete_termination(instance) {
                Ok(action) => return Ok(Next::Apply(action)),
                Err(problem) => waits.push(problem),
            }
        }
        Problem::of_machines(waits)?;

        let nodes: Vec<String> =
            ids.iter().filter_map(|id| self.world.node_on(id)).map(|node| node.name.clone()).collect();
        Ok(if nodes.is_empty() { self.end(surge) } else { Next::Apply(Action::DeleteNodes(nodes)) })
    }

    fn complete_termination(&self, instance: &GroupInstance) -> Result<Action, Problem> {
        let id = &instance.id;
        let wait =
            |message: String| Err(Problem::new(Code::GroupNotEmpty, message, health::activities(&self.group.name)));
        if health::targets(self.world)?.and_then(|targets| targets.get(id)).is_some_and(|state| state != "unused") {
            return wait(format!("waiting for the load balancer to deregister {id}"));
        }
        // Without the list of Nodes, it is unknown whether the worker still has Pods.
        let is_known = |other: &String| other == id && self.world.nodes.is_ok();
        match capacity::complete_hooks(self.group, self.applied, is_known) {
            Some(complete) => Ok(self.drain(self.world.node_on(id)).unwrap_or(complete)),
            None => wait(format!("waiting for {} to terminate {id} ({})", self.group.name, instance.lifecycle)),
        }
    }

    /// Restores the maximum size, and uncordons drained workers that are staying. Then resumes the outer surge, or
    /// removes the protection.
    fn end(&self, surge: &Surge) -> Next {
        let workers = self.world.workers_of(self.node_group);
        let staying =
            workers.iter().filter(|worker| !needs_replacement(worker, self.forced)).filter_map(|worker| worker.node);
        let drained: Vec<String> =
            staying.filter(|node| node.is_drained || node.is_excluded).map(|node| node.name.clone()).collect();
        let uncordon = (!drained.is_empty()).then_some(Action::Uncordon(drained));
        if let Some(action) = self.restore_max(surge).or(uncordon) {
            return Next::Apply(action);
        }
        if let Some(outer) = surge.outer.clone() {
            let volume_zones = surge.volume_zones.clone();
            return Next::Save(Surge { volume_zones, is_abandoned: surge.is_abandoned, ..*outer });
        }
        if let Some(next) = self.release(surge) {
            return next;
        }

        let is_stuck = |worker: &&Worker<'_>| {
            needs_replacement(worker, self.forced) && is_last_in_volume_zone(worker, surge, &workers)
        };
        Next::Done(workers.iter().filter(|_| surge.is_abandoned).find(is_stuck).map(stranded))
    }

    fn restore_max(&self, surge: &Surge) -> Option<Action> {
        let Size { min, desired, .. } = self.group.size;
        let size = Size { min, max: surge.max, desired: desired.min(surge.max) };
        self.has_raised_max(surge).then(|| Action::Resize { group: self.group.name.clone(), size })
    }

    /// Returns whether the maximum is one that the surge raised, and that neither `up` nor an operator has set since.
    fn has_raised_max(&self, surge: &Surge) -> bool {
        let Size { min, max, .. } = self.group.size;
        let is_raised = surge.max < max && max <= surge.target();
        is_raised && min <= surge.max && self.node_group.max_size != Some(max)
    }
}

fn to_size(count: usize) -> i32 {
    i32::try_from(count).unwrap_or(i32::MAX)
}

/// The termination handler cordons a Spot worker two minutes before it is gone.
fn check_schedulable(leaving: &Worker<'_>, surge: &Surge, staying: &[Worker<'_>]) -> Result<(), Problem> {
    let needs_schedulable_worker = leaving.ready_node().is_some() && surge.desired > 0;
    let all_are_cordoned = staying.iter().all(|worker| worker.node.is_some_and(|node| node.is_cordoned));

    if needs_schedulable_worker && all_are_cordoned {
        let message = format!("cannot drain {leaving}: all other workers of the group are cordoned");
        return Err(Problem::new(Code::WorkerNotReady, message, "see `kubectl get nodes`, and uncordon one"));
    }
    Ok(())
}

/// A drain detaches the worker's volumes, but their zone still needs a worker.
fn remember_volumes(surge: &mut Surge, leaving: &Worker<'_>) {
    surge.volume_zones.extend(leaving.zone().filter(|_| has_volumes(leaving)).cloned());
}

fn has_volumes(worker: &Worker<'_>) -> bool {
    worker.node.is_some_and(|node| node.has_volumes)
}

/// Returns whether Pods with volumes would have no worker in their zone without this one.
fn is_last_in_volume_zone(worker: &Worker<'_>, surge: &Surge, workers: &[Worker<'_>]) -> bool {
    let Some(zone) = worker.zone().filter(|_| worker.ready_node().is_some()) else { return false };
    let takes_over = |other: &Worker<'_>| {
        other.instance.id != worker.instance.id
            && other.zone() == Some(zone)
            && other.ready_node().is_some_and(|node| !node.is_cordoned)
    };
    (has_volumes(worker) || surge.volume_zones.contains(zone)) && !workers.iter().any(takes_over)
}

fn stranded(worker: &Worker<'_>) -> Problem {
    let zone = worker.zone().map_or("its zone", String::as_str);
    let message =
        format!("cannot replace {worker}: its volumes are in {zone}, and Auto Scaling launched no replacement there");
    let hint = format!(
        "check that the node group's `zones` include {zone} and that EC2 has capacity there, then run `control-plane \
         roll` again; to stop those Pods instead, `kubectl drain` the Node first"
    );
    Problem::new(Code::WorkerNotReady, message, hint)
}

fn with_recovery_hint(problem: Problem) -> Problem {
    let hint = format!(
        "{}. The old workers keep running. Fix or revert the change, run `control-plane up`, then \
         `control-plane roll`, which replaces a failed worker first",
        problem.hint
    );
    Problem { hint, ..problem }
}
