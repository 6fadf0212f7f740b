//! Plans the replacement of several workers at once: grow the group, wait until all new workers serve, then drain as
//! many old ones together, and terminate them.
//!
//! The first worker of a group is left to a single surge, and so is the last one in the zone of a volume.

use super::{Next, Replacing, check_schedulable, needs_replacement, remember_volumes, to_size, with_recovery_hint};
use crate::deploy::maintenance::health;
use crate::deploy::maintenance::step::Action;
use crate::deploy::maintenance::world::{Problem, Worker};
use crate::deploy::operation::{Batch, Surge};
use control_plane_aws::{GroupInstance, Size};

/// A group's workers, divided by whether to terminate them.
struct Choice<'a> {
    leaving: Vec<Worker<'a>>,
    staying: Vec<Worker<'a>>,
    /// Includes the zones of the leaving workers' volumes.
    surge: Surge,
}

impl Replacing<'_> {
    /// Returns a batch if the new configuration has proved itself, and at least two workers can go together.
    pub(super) fn plan_batch(&self) -> Option<Batch> {
        let desired = self.group.size.desired;
        let limit = self.max_surge?.of(to_count(desired));

        let workers = self.world.workers_of(self.node_group);
        let has_canary = workers
            .iter()
            .any(|worker| !needs_replacement(worker, self.forced) && health::worker(self.world, worker).is_ok());
        if !has_canary {
            return None;
        }

        let trial = Surge { batch: Some(Batch::default()), ..Surge::default() };
        let leaving = self.choose_several(trial, workers, limit).leaving;
        let surplus = leaving.iter().filter(|worker| needs_replacement(worker, self.forced)).count();
        (surplus > 1).then(|| Batch { target: desired + to_size(surplus), surplus, ..Batch::default() })
    }

    pub(super) fn next_in_batch(&self, surge: &Surge, batch: &Batch) -> Result<Next, Problem> {
        if let Some(batch) = self.with_new_termination(batch) {
            return Ok(Next::Save(Surge { batch: Some(batch), ..surge.clone() }));
        }

        // Auto Scaling may still list a terminated worker as in service.
        let mut workers = self.world.workers_of(self.node_group);
        workers.retain(|worker| !batch.terminated.contains(&worker.instance.id));

        let expected = (self.size_to_keep(surge) + to_size(batch.surplus)).min(batch.target);
        if let Some(next) = self.hold(surge, &workers, expected) {
            return Ok(next);
        }

        // If the autoscaler has used the raised maximum, lowering it would terminate workers without a drain.
        let Size { max, desired, .. } = self.group.size;
        let above_max = if self.has_raised_max(surge) { to_count(desired - surge.max) } else { 0 };
        let surplus = to_count(desired - self.size_to_keep(surge)).min(batch.surplus).max(above_max);
        if surplus > 0 {
            return self.remove_surplus(surge, Batch { surplus, ..batch.clone() }, workers);
        }
        if !batch.chosen.is_empty() {
            return self.clean_up_batch(surge, batch);
        }

        // The group has not grown. Since the batch was planned, `up` or another `--max-surge` may have outdated it.
        let is_resized = (desired, max) != (surge.desired, surge.max);
        if is_resized || self.plan_batch().as_ref() != Some(batch) {
            return Ok(self.end(surge));
        }
        Ok(Next::Apply(self.scale_to(batch.target)))
    }

    /// The group cannot shrink below a minimum that was raised meanwhile.
    fn size_to_keep(&self, surge: &Surge) -> i32 {
        surge.desired.max(self.group.size.min)
    }

    /// Returns the batch with a termination that this run has applied, but not yet recorded.
    fn with_new_termination(&self, batch: &Batch) -> Option<Batch> {
        let mut unrecorded = batch.chosen.difference(&batch.terminated).cloned();
        let id = unrecorded.find(|id| self.applied.contains(&Action::Terminate(id.clone())))?;

        let mut batch = batch.clone();
        batch.terminated.insert(id);
        batch.surplus = batch.surplus.saturating_sub(1);
        Some(batch)
    }

    fn remove_surplus(&self, surge: &Surge, mut batch: Batch, workers: Vec<Worker<'_>>) -> Result<Next, Problem> {
        self.check_cluster()?;

        let wanted = self.size_to_keep(surge) + to_size(batch.surplus);
        if let Err(problem) = health::launched(self.node_group, workers.len(), wanted) {
            return self.cancel_launches(surge, &workers).map(Next::Apply).ok_or_else(|| with_recovery_hint(problem));
        }

        let Choice { leaving, staying, surge: updated } = self.choose_several(surge.clone(), workers, batch.surplus);
        let Some(first) = leaving.first() else { return self.clean_up_batch(surge, &batch) };
        self.check_up_to_date(&staying)?;
        leaving.iter().try_for_each(|worker| check_schedulable(worker, surge, &staying))?;

        batch.chosen.extend(leaving.iter().map(|worker| worker.instance.id.clone()));
        let updated = Surge { batch: Some(batch), ..updated };
        if updated != *surge {
            return Ok(Next::Save(updated));
        }

        let action = self.vacate(&leaving, &staying)?.unwrap_or_else(|| Action::Terminate(first.instance.id.clone()));
        Ok(Next::Apply(action))
    }

    /// Shrinks the batch to the workers that EC2 has launched, if it has refused others and has launched any.
    fn cancel_launches(&self, surge: &Surge, workers: &[Worker<'_>]) -> Option<Action> {
        let cause = self.node_group.launch_failure.clone()?;
        let desired = to_size(workers.len());
        if desired <= self.size_to_keep(surge) {
            return None;
        }

        // The cluster autoscaler must not use the rest of a raised maximum.
        let Size { min, max, .. } = self.group.size;
        let max = if self.has_raised_max(surge) { surge.max.max(desired) } else { max };
        Some(Action::CancelLaunches { group: self.group.name.clone(), size: Size { min, max, desired }, cause })
    }

    fn choose_several<'a>(&self, mut surge: Surge, mut staying: Vec<Worker<'a>>, count: usize) -> Choice<'a> {
        let mut leaving = Vec::new();
        while leaving.len() < count
            && let Some(&worker) = self.choose(&surge, &staying)
        {
            remember_volumes(&mut surge, &worker);
            staying.retain(|other| other.instance.id != worker.instance.id);
            leaving.push(worker);
        }
        Choice { leaving, staying, surge }
    }

    /// A chosen worker stays if the autoscaler has removed another instead. It is cordoned, so it goes next.
    fn clean_up_batch(&self, surge: &Surge, batch: &Batch) -> Result<Next, Problem> {
        let has_left = |id: &&String| {
            batch.terminated.contains(*id) || self.instance(id).is_none_or(GroupInstance::is_terminating)
        };
        let left: Vec<&String> = batch.chosen.iter().filter(has_left).collect();

        self.clean_up(surge, &left)
    }
}

fn to_count(size: i32) -> usize {
    usize::try_from(size).unwrap_or_default()
}
