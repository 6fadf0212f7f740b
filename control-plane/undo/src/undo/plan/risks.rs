//! Finds the disks that Kubernetes will delete when an unfinished deletion completes.

use super::World;
use crate::Name;
use crate::name::VOLUMES;
use crate::object::{Details, Object, split_claim_name};
use std::collections::{BTreeMap, BTreeSet};

/// A volume that is not retained, and whose claim still exists.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Risk {
    pub(crate) volume: Name,
    pub(crate) claim: Name,
    pub(crate) claim_uid: String,
}

/// Returns the risks that can be attributed to the targets without the backups. An undo in a terminating namespace
/// has to wait for it, so all of its claims count.
pub(in super::super) fn by_name(live: &BTreeMap<Name, Object>, targets: &[Name]) -> Vec<Risk> {
    let is_terminating = |name: &Name| live.get(name).is_some_and(|object| object.is_terminating);

    let is_at_risk = |risk: &Risk, target: &Name| {
        let is_in_namespace = risk.claim.scope() == target.scope();
        if is_in_namespace && risk.claim.containers().any(|namespace| is_terminating(&namespace)) {
            return true;
        }

        let is_targeted = match target.resource.as_str() {
            "namespaces" => is_in_namespace,
            "statefulsets" => split_claim_name(target, &risk.claim).is_some(),
            VOLUMES => *target == risk.volume,
            _ => *target == risk.claim,
        };
        is_targeted && (is_terminating(&risk.claim) || is_terminating(&risk.volume))
    };
    unretained(live).filter(|risk| targets.iter().any(|target| is_at_risk(risk, target))).collect()
}

/// Returns the risks to the claims that the undo has selected.
pub(in super::super) fn of_selection(world: &World) -> Vec<Risk> {
    let is_at_risk = |risk: &Risk| {
        // An undo in a terminating namespace has to wait for it.
        let is_terminating = |name: Name| world.live.get(&name).is_some_and(|object| object.is_terminating);
        let Some(claim) = world.past.get(&risk.claim) else { return risk.claim.containers().any(is_terminating) };
        let is_ephemeral = world.owners_of(claim).any(|owner| owner.resource == "pods");
        let is_going = world.live[&risk.volume].is_terminating || !will_survive(world, &risk.claim, &risk.claim_uid);
        is_going && !is_ephemeral
    };
    unretained(&world.live).filter(is_at_risk).collect()
}

pub(in super::super) fn unretained(live: &BTreeMap<Name, Object>) -> impl Iterator<Item = Risk> {
    live.iter().filter_map(|(volume, object)| {
        let Details::Volume { claim: Some((claim, uid)), is_retained: false, .. } = &object.details else {
            return None;
        };
        let is_bound = live.get(claim)?.uid == *uid;
        is_bound.then(|| Risk { volume: volume.clone(), claim: claim.clone(), claim_uid: uid.clone() })
    })
}

/// Returns whether a chain of intact owners keeps an object from the garbage collector.
fn will_survive(world: &World, name: &Name, uid: &str) -> bool {
    let is_terminating = |name: Name| world.live.get(&name).is_some_and(|object| object.is_terminating);
    let mut visited = BTreeSet::new();
    let mut pending = vec![(name, uid)];

    while let Some((name, uid)) = pending.pop() {
        let Some(object) = world.live.get(name) else { continue };
        let is_intact = object.uid == uid && !object.is_terminating && !name.containers().any(is_terminating);
        if !is_intact || !visited.insert(name) {
            continue;
        }

        // The deletion did not reach an owner outside the selection.
        if object.owners.is_empty() || !world.past.contains_key(name) {
            return true;
        }
        pending.extend(object.owners.iter().filter_map(|uid| Some((world.owners.get(uid)?, uid.as_str()))));
    }
    false
}
