//! Orders an undo's restores, reverts and removals, so that no controller sees an object before what it needs.
//!
//! An object is grouped with those that a controller would otherwise recreate with new UIDs: its dependents, or a
//! namespace's default objects.

use super::{Verdict, Verdicts, World, is_workload};
use crate::Name;
use crate::name::{API_SERVICES, CLAIMS, CRDS};
use crate::object::Details;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in super::super) enum Step {
    /// Writes past objects to etcd, in one transaction if they fit.
    Write(Vec<Name>),
    Revert(Name),
    Remove(Name),
    /// Deletes the slices that a Service's selector has left. Kubernetes would keep sending traffic to their Pods.
    RemoveSlicesOf(Name),
    /// Writes a webhook configuration once its servers are ready. Until then, it would reject their Pods.
    WriteWhenReady {
        webhook: Name,
        services: BTreeSet<Name>,
    },
}

impl Step {
    pub(in super::super) fn names(&self) -> &[Name] {
        match self {
            Self::Write(names) => names,
            Self::RemoveSlicesOf(_) => &[],
            Self::Revert(name) | Self::Remove(name) | Self::WriteWhenReady { webhook: name, .. } => {
                std::slice::from_ref(name)
            }
        }
    }

    pub(in super::super) fn service(&self) -> Option<&Name> {
        if let Self::RemoveSlicesOf(service) = self { Some(service) } else { None }
    }

    pub(in super::super) fn written(&self) -> Option<&[Name]> {
        matches!(self, Self::Write(_) | Self::WriteWhenReady { .. }).then(|| self.names())
    }
}

/// Removals follow the repairs, in the reverse order, because what they remove may be in use until then.
pub(super) fn steps(world: &World, verdicts: &Verdicts, reverts: &BTreeSet<Name>, removals: &Verdicts) -> Vec<Step> {
    // An operator who names only the configuration gets it at once.
    let is_held = |name: &Name| {
        world.gatekeepers.contains_key(name) && verdicts[name] == Verdict::Restore && !world.targets.iter().eq([name])
    };
    let held = world.gatekeepers.iter().filter(|(name, _)| is_held(name));
    let held = held.map(|(name, services)| Step::WriteWhenReady { webhook: name.clone(), services: services.clone() });

    let mut groups = groups(world, verdicts, reverts);
    for group in &mut groups {
        group.retain(|name| !is_held(name));
    }
    let repairs = groups.into_iter().filter(|group| !group.is_empty()).map(|group| match &group[..] {
        [only] if reverts.contains(only) => Step::Revert(only.clone()),
        _ => Step::Write(group),
    });

    let unselected = verdicts.iter().filter(|(name, verdict)| world.loses_selector(name, verdict));
    let slices = unselected.map(|(service, _)| Step::RemoveSlicesOf(service.clone()));

    let mut removed: Vec<&Name> = removals.keys().filter(|name| removals[*name] == Verdict::Remove).collect();
    removed.sort_by_key(|name| Reverse(rank(name)));
    repairs.chain(slices).chain(removed.into_iter().cloned().map(Step::Remove)).chain(held).collect()
}

/// Lower ranks are written first, so that configuration, claims and policies exist before any Pod starts.
fn rank(name: &Name) -> u8 {
    match name.resource.as_str() {
        CRDS => 0,
        "namespaces" => 1,
        // A token Secret without its service account is deleted.
        "serviceaccounts" => 2,
        // Until their servers run, these make requests fail.
        API_SERVICES | "mutatingwebhookconfigurations" | "validatingwebhookconfigurations" => 6,
        _ if is_workload(name) => 5,
        // Kubernetes overwrites them for as long as their Service has a selector.
        "endpoints" => 4,
        _ if name.crd().is_some() => 4,
        _ => 3,
    }
}

/// Returns the claims that must exist before a `StatefulSet`. Those that a restored set owns follow it in its group.
fn preceding_claims<'a>(world: &'a World, name: &Name, is_written: bool) -> Vec<&'a Name> {
    let set = &world.past[name];
    let Details::StatefulSet(templates) = &set.details else { return Vec::new() };

    let claims = world.past.iter().filter(|(claim, _)| templates.ordinal(name, claim).is_some());
    claims.filter(|(_, object)| !is_written || !object.owners.contains(&set.uid)).map(|(claim, _)| claim).collect()
}

/// Sorts the objects topologically, and splits them into groups that each belong in one transaction. A revert is alone.
///
/// An object follows its namespace, CRD and owners, a volume its claim, and a `StatefulSet` the claims that it does not
/// own. An object shares the group of its last prerequisite if a controller could otherwise act in between, such as by
/// recreating it with a new UID. Among independent groups, the lowest [`rank`] comes first.
fn groups(world: &World, verdicts: &Verdicts, reverts: &BTreeSet<Name>) -> Vec<Vec<Name>> {
    let if_restored =
        |name: &Name| verdicts.get_key_value(name).filter(|(_, verdict)| verdict.is_write()).map(|(name, _)| name);

    // The objects that must be written before each one, and whether it joins their group.
    let mut prerequisites: BTreeMap<&Name, BTreeMap<&Name, bool>> = BTreeMap::new();
    let mut dependents_of: BTreeMap<&Name, Vec<&Name>> = BTreeMap::new();
    for name in verdicts.keys().filter_map(if_restored).chain(reverts) {
        let object = &world.past[name];
        let is_written = !reverts.contains(name);
        let claim_of_volume = match &object.details {
            Details::Volume { claim: Some((claim, _)), .. }
                if matches!(verdicts.get(claim), Some(Verdict::Restore | Verdict::Replace)) =>
            {
                Some(claim)
            }
            _ => None,
        };

        // Only a namespace's default objects join its group.
        let containers =
            name.containers().filter_map(|one| if_restored(&one)).map(|one| (one, name.is_namespace_default()));
        // A dependent joins its owner's group, unless that is a CRD or a namespace (ranks 0 and 1).
        let owners = world
            .owners_of(object)
            .chain(claim_of_volume)
            .filter_map(if_restored)
            .map(|owner| (owner, rank(owner) > 1));
        // An owned StatefulSet joins its claims' group, so that its owner's controller cannot recreate it first.
        let has_restored_owner = world.owners_of(object).any(|owner| if_restored(owner).is_some());
        let claims = preceding_claims(world, name, is_written)
            .into_iter()
            .filter_map(if_restored)
            .map(|one| (one, has_restored_owner));

        let all = claims.chain(owners).chain(containers);
        prerequisites.insert(name, all.map(|(one, joins_group)| (one, joins_group && is_written)).collect());
        for prerequisite in prerequisites[name].keys() {
            dependents_of.entry(prerequisite).or_default().push(name);
        }
    }

    // Kahn's algorithm: an object is ready once all its prerequisites have been placed.
    let mut ready: BTreeSet<(u8, &Name)> =
        prerequisites.iter().filter(|(_, all)| all.is_empty()).map(|(name, _)| (rank(name), *name)).collect();
    let mut groups = Vec::new();
    // If nothing is ready, the remaining objects own each other in a cycle.
    while let Some((_, first)) =
        ready.pop_first().or_else(|| prerequisites.keys().map(|name| (rank(name), *name)).min())
    {
        let mut group = Vec::new();
        let mut pending = vec![first];
        while let Some(name) = pending.pop() {
            prerequisites.remove(name);
            group.push(name.clone());

            let mut dependents = dependents_of.remove(name).unwrap_or_default();
            // `pending` is a stack, so what sorts last is written first.
            // If the group has to be split, claims and then the most recently changed dependents stay with their owner.
            dependents.sort_by_key(|dependent| {
                (Reverse(rank(dependent)), dependent.resource == CLAIMS, world.past[*dependent].revision)
            });

            for dependent in dependents {
                let Some(remaining) = prerequisites.get_mut(dependent) else { continue };
                let joins_group = remaining.remove(name) == Some(true);
                let is_ready = remaining.is_empty();
                if is_ready && joins_group {
                    pending.push(dependent);
                } else if is_ready {
                    ready.insert((rank(dependent), dependent));
                }
            }
        }
        groups.push(group);
    }

    groups
}
