//! Keeps the garbage collector from deleting restored objects: for an invalid owner, or for one that it takes for absent.
//!
//! It caches every deleted object that has a dependent, whether or not the undo restores that dependent. The entry is
//! then a threat to all future dependents too.

use super::{Verdicts, World, is_workload};
use crate::Name;
use crate::object::Object;
use std::collections::BTreeSet;

impl World {
    /// Returns the UIDs of the owners that a past object must return without, and a remark that says why.
    pub(in super::super) fn fatal_owners(&self, name: &Name) -> Option<(Vec<String>, String)> {
        let object = &self.past[name];
        if object.owners.is_empty() {
            return None;
        }
        if self.options.orphan && self.targets.contains(name) {
            return Some((object.owners.clone(), "without its owners".into()));
        }
        if object.is_claim_of_replica(name) {
            return Some((object.owners.clone(), "without the Pod that a scale-down made its owner".into()));
        }

        let is_elsewhere = |owner: &Name| owner.namespace.is_some() && owner.namespace != name.namespace;
        let invalid = object.owners.iter().filter(|uid| self.owners.get(*uid).is_some_and(is_elsewhere));
        let uids: Vec<String> = invalid.cloned().collect();

        let owner = &self.owners[uids.first()?];
        Some((uids, format!("without its owner {owner}, which is in another namespace and so invalid")))
    }
}

pub(super) fn may_be_cached(world: &World, verdicts: &Verdicts) -> bool {
    let known = world.past.values().chain(world.live.values());
    let owners: BTreeSet<&String> = known.flat_map(|object| &object.owners).collect();

    written(world, verdicts).any(|(name, object)| owners.contains(&object.uid) || may_have_had_dependents(world, name))
}

/// Counts the dependents of the written objects that the collector has yet to delete. Each attempt caches their owner.
pub(super) fn uncollected_dependents(world: &World, verdicts: &Verdicts) -> usize {
    let restored: BTreeSet<&String> = written(world, verdicts).map(|(_, object)| &object.uid).collect();

    let remaining = world.live.values().filter(|object| !object.is_terminating);
    remaining.filter(|object| object.owners.iter().any(|uid| restored.contains(uid))).count()
}

/// Returns whether an object may have gained dependents after the undo's revision.
fn may_have_had_dependents(world: &World, name: &Name) -> bool {
    // The collector may be unable to work until these are back.
    if matches!(name.resource.as_str(), "clusterroles" | "clusterrolebindings") {
        return false;
    }

    // A controller can create a dependent until it sees the deletion.
    let has_controller = is_workload(name) || name.resource == "services" || name.crd().is_some();
    has_controller || !world.is_just_before_deletion
}

fn written<'a>(world: &'a World, verdicts: &'a Verdicts) -> impl Iterator<Item = (&'a Name, &'a Object)> {
    world.past.iter().filter(|(name, _)| verdicts[*name].is_write())
}
