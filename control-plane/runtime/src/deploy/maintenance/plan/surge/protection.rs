//! Keeps Auto Scaling from terminating a worker that the roll has not drained.
//!
//! The cluster autoscaler caches a group's size for a minute, and scales up by writing that size plus what it needs. If
//! a surge has grown the group from 40 to 50, a write of 41 is a scale-in by nine. `up` causes one too, when it resets
//! a raised maximum. So a surge protects every worker, and undoes such a write. It terminates workers by ID, which the
//! protection allows.

use super::{Next, Replacing, to_size};
use crate::deploy::maintenance::step::Action;
use crate::deploy::maintenance::world::Worker;
use crate::deploy::operation::Surge;
use control_plane_aws::{GroupInstance, Size};
use std::collections::BTreeSet;

impl Replacing<'_> {
    pub(super) fn protected_workers(&self) -> BTreeSet<String> {
        let protected = self.group.instances.iter().filter(|instance| instance.protected && is_in_service(instance));
        protected.map(|instance| instance.id.clone()).collect()
    }

    /// Returns the next step in keeping the `workers`, of which the surge accounts for at most `expected`.
    pub(super) fn hold(&self, surge: &Surge, workers: &[Worker<'_>], expected: i32) -> Option<Next> {
        let capacity = to_size(workers.len()).min(expected).max(self.group.size.desired);

        let protect = self.protect(workers, capacity).map(Next::Apply);
        protect.or_else(|| self.restore_capacity(surge, capacity))
    }

    /// Protects a new worker before it joins, unless Auto Scaling needs to take it back.
    fn protect(&self, workers: &[Worker<'_>], capacity: i32) -> Option<Action> {
        let has_excess = to_size(workers.len()) > capacity;
        let needs_protection = |worker: &&Worker<'_>| {
            let is_exposed = is_in_service(worker.instance) && !worker.instance.protected;
            is_exposed && (worker.ready_node().is_some() || !has_excess)
        };

        let instances: Vec<String> =
            workers.iter().filter(needs_protection).map(|worker| worker.instance.id.clone()).collect();
        (!instances.is_empty()).then(|| Action::Protect { group: self.group.name.clone(), instances })
    }

    /// Each termination lowers the desired capacity, so it must first count the workers that are running.
    fn restore_capacity(&self, surge: &Surge, capacity: i32) -> Option<Next> {
        let Size { max, desired, .. } = self.group.size;
        if desired >= capacity {
            return None;
        }

        // A maximum that `up` has set since is the one to return to.
        let has_new_max = max != surge.max && !self.has_raised_max(surge);
        if capacity > max && has_new_max {
            return Some(Next::Save(Surge { max, desired: surge.desired.min(max), ..surge.clone() }));
        }
        Some(Next::Apply(self.scale_to(capacity)))
    }

    /// Returns the next step in removing the protection that the surge has added.
    pub(super) fn release(&self, surge: &Surge) -> Option<Next> {
        let instances: Vec<String> = self.protected_workers().difference(&surge.protected_before).cloned().collect();
        if instances.is_empty() {
            return None;
        }

        // Without this record, the next step would protect the workers again.
        if !surge.is_ending {
            return Some(Next::Save(Surge { is_ending: true, ..surge.clone() }));
        }
        Some(Next::Apply(Action::Unprotect { group: self.group.name.clone(), instances }))
    }
}

/// Auto Scaling changes the protection of no other instance.
fn is_in_service(instance: &GroupInstance) -> bool {
    instance.lifecycle == "InService"
}
