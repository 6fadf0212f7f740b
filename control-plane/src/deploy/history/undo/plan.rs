//! Decides which past objects are safe to restore, and in which order. Does no I/O.

mod order;
mod owners;
pub(super) mod risks;
#[cfg(test)]
mod tests;

use super::Commands;
use super::allocators::{NodePorts, ip_name};
use crate::deploy::history::Name;
use crate::deploy::history::name::{CLAIMS, CRDS, VOLUMES};
use crate::deploy::history::object::{ClaimTemplates, Details, Object};
use ipnet::IpNet;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(super) struct World {
    pub(super) target: Name,
    /// The target and what its deletion removes, as they were.
    pub(super) past: BTreeMap<Name, Object>,
    /// Whether `past` is from the last revision before the target's deletion.
    pub(super) is_just_before_deletion: bool,
    /// The names of past owners, by UID.
    pub(super) owners: BTreeMap<String, Name>,
    /// Today's objects that have a past object's name, or that a past object refers to.
    pub(super) live: BTreeMap<Name, Object>,
    pub(super) node_ports: NodePorts,
    pub(super) service_cidrs: Vec<IpNet>,
    /// Whether the disk of a deleted volume exists, if that is known.
    pub(super) disks: BTreeMap<Name, bool>,
    pub(super) commands: Commands,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Restore,
    /// Restores a claim without its volume.
    RestoreUnbound,
    /// The cluster has the object, with the same UID.
    Exists,
    Skip(String),
    Refuse(String),
}

impl Verdict {
    pub(crate) fn is_write(&self) -> bool {
        matches!(self, Self::Restore | Self::RestoreUnbound)
    }
}

type Verdicts = BTreeMap<Name, Verdict>;

#[derive(Debug)]
pub(super) struct Plan {
    pub(super) verdicts: Verdicts,
    /// The objects to write, in order. Each group belongs in one transaction, if it fits.
    pub(super) groups: Vec<Vec<Name>>,
    /// Whether the garbage collector must first forget that the owners were deleted.
    pub(super) resets_garbage_collector: bool,
    /// How many dependents of the written objects it has yet to delete.
    pub(super) uncollected_dependents: usize,
}

pub(super) fn plan(world: &World, empty_volumes: bool) -> Plan {
    let decide = |name: &Name, verdict| match verdict {
        Verdict::Skip(reason) if *name == world.target => (name.clone(), Verdict::Refuse(reason)),
        verdict => (name.clone(), verdict),
    };
    let mut verdicts: Verdicts =
        world.past.iter().map(|(name, object)| decide(name, world.judge(name, object, empty_volumes))).collect();
    // An object that is not restored also blocks the objects that need it.
    loop {
        let written = verdicts.iter().filter(|(_, verdict)| verdict.is_write());
        let blocked: Vec<_> =
            written.filter_map(|(name, _)| Some(decide(name, world.blocker(name, &verdicts)?))).collect();
        if blocked.is_empty() {
            break;
        }
        verdicts.extend(blocked);
    }

    Plan {
        groups: order::groups(world, &verdicts),
        resets_garbage_collector: owners::may_be_cached(world, &verdicts),
        uncollected_dependents: owners::uncollected_dependents(world, &verdicts),
        verdicts,
    }
}

fn is_workload(name: &Name) -> bool {
    matches!(
        name.resource.as_str(),
        "cronjobs" | "daemonsets" | "deployments" | "jobs" | "replicasets" | "replicationcontrollers" | "statefulsets"
    )
}

/// Says how to let a deletion complete. This is safe only once the disks at risk are retained.
pub(super) fn how_to_finish(name: &Name) -> String {
    match name.resource.as_str() {
        // A StatefulSet would answer the deletion of its Pod with a new, empty claim.
        CLAIMS => format!(
            "stop the Pods that `kubectl describe {name}` lists, by scaling their workload to 0 if they have one"
        ),
        VOLUMES => format!(
            "it works as long as its claim exists; to restore it, delete and undo the claim that `kubectl get {name}` shows"
        ),
        _ => format!("wait until it is gone; `kubectl describe {name}` shows what blocks that"),
    }
}

fn name_conflict(name: &Name) -> String {
    let remedy = match name.resource.as_str() {
        "namespaces" | CRDS => "--skip-refused keeps it and restores the contents; deleting it deletes its own",
        CLAIMS => "--empty-volumes keeps it; deleting it deletes its disk, unless its volume is set to Retain",
        _ => "to get the old one back, delete it",
    };
    format!("a newer object has its name; {remedy}")
}

/// Returns whether a controller creates this object in every new namespace.
fn is_namespace_default(name: &Name) -> bool {
    matches!(
        (name.resource.as_str(), name.name.as_str()),
        ("serviceaccounts", "default") | ("configmaps", "kube-root-ca.crt")
    )
}

impl World {
    fn owners_of<'a>(&'a self, object: &'a Object) -> impl Iterator<Item = &'a Name> {
        object.owners.iter().filter_map(|uid| self.owners.get(uid))
    }

    /// Decides whether to restore one past `object`, by comparing it with the live cluster. Whether its dependencies
    /// are restored is checked later, by [`Self::blocker`].
    ///
    /// `Skip` is an expected omission, and `Refuse` is a conflict for the operator to resolve. `empty_volumes` is the
    /// flag that accepts claims without their old data.
    fn judge(&self, name: &Name, object: &Object, empty_volumes: bool) -> Verdict {
        let skip = |why: &str| Verdict::Skip(why.into());
        let refuse = |why: &str| Verdict::Refuse(why.into());

        // `problem` says why the past object cannot be decrypted or decoded.
        match (self.live.get(name), &object.problem) {
            // These are never restored, whatever exists now.
            _ if name.resource == "pods" && object.owners.is_empty() => {
                skip("Pods are not restored, and no controller recreates this one")
            }
            _ if self.is_generated(name, object) => skip("its controller recreates it"),
            _ if object.is_terminating && name.resource == CLAIMS => {
                let command = self.commands.undo(name, &[]);
                skip(&format!("its deletion began before that revision; to restore it, run {command} afterwards"))
            }
            _ if object.is_terminating => skip("its deletion began before that revision"),

            // An object with this name exists now.
            (Some(live), _) if live.is_terminating => {
                refuse(&format!("it is still terminating; {}", how_to_finish(name)))
            }
            (Some(live), _) if live.uid == object.uid => Verdict::Exists,
            (Some(_), _) if is_namespace_default(name) => skip("its controller has recreated it"),
            // Without the past UID, it is unknown whether this is the same object.
            (Some(_), Some(_)) => skip("an object with its name exists"),
            (Some(_), None) if empty_volumes && name.resource == CLAIMS => skip("a newer claim takes its place"),
            (Some(_), None) => Verdict::Refuse(name_conflict(name)),

            // The name is free.
            (None, Some(problem)) => refuse(problem),
            (None, None) => match &object.details {
                Details::UnfinishedJob if *name != self.target => {
                    let command = self.commands.undo(name, &[]);
                    skip(&format!("it had not finished, and would run again; to allow that, run {command}"))
                }
                Details::Volume { .. } if empty_volumes && self.lacks_disk(name) => {
                    skip("its disk is gone or unconfirmed")
                }
                Details::BoundClaim { volume } if empty_volumes && self.lacks_disk(volume) => Verdict::RestoreUnbound,
                details => match self.unavailable_resource(name, details) {
                    Some(why) => Verdict::Refuse(why),
                    None => Verdict::Restore,
                },
            },
        }
    }

    fn is_generated(&self, name: &Name, object: &Object) -> bool {
        match name.resource.as_str() {
            "pods" | "ipaddresses" | "volumeattachments" => true,
            // Those of a Service without a selector are maintained by its user.
            "endpointslices" => !object.owners.is_empty(),
            "endpoints" => {
                let service = self.past.get(&Name { resource: "services".into(), ..name.clone() });
                service.is_some_and(|service| matches!(service.details, Details::Service { has_selector: true, .. }))
            }
            _ => false,
        }
    }

    fn lacks_disk(&self, volume: &Name) -> bool {
        !self.live.contains_key(volume) && self.disks.get(volume) != Some(&true)
    }

    /// Returns why a deleted Service cannot have its cluster IPs and node ports back, or a deleted volume its disk.
    /// Returns `None` if it can, and for all other objects.
    fn unavailable_resource(&self, name: &Name, details: &Details) -> Option<String> {
        match details {
            Details::Service { addresses, node_ports, .. } => {
                for address in addresses {
                    // Each allocated cluster IP has an IPAddress object.
                    if self.live.contains_key(&ip_name(*address)) {
                        return Some(format!("another Service has its cluster IP {address}"));
                    }
                    if !self.service_cidrs.iter().any(|cidr| cidr.contains(address)) {
                        return Some(format!("its cluster IP {address} is in no Service CIDR"));
                    }
                }

                let port = node_ports.iter().find(|port| !self.node_ports.is_free(**port))?;
                let cause = if self.node_ports.range.contains(port) { "taken" } else { "outside the allowed range" };
                Some(format!("its node port {port} is {cause}"))
            }

            // `disks` says whether each disk still exists, and has no entry if that is unknown.
            Details::Volume { disk, .. } => match self.disks.get(name) {
                None => Some(format!("its disk may be gone; if it exists, pass --disk-exists {}", name.name)),
                Some(false) => Some("its disk is gone".into()),
                Some(true) => {
                    let uses_disk = |object: &Object| match &object.details {
                        Details::Volume { disk: used @ Some(_), .. } => used == disk,
                        _ => false,
                    };
                    let (other, _) = self.live.iter().find(|(_, object)| uses_disk(object))?;
                    Some(format!("{other} now uses its disk"))
                }
            },
            _ => None,
        }
    }

    /// Returns the object with this name as it is after the undo, unless it is missing or terminating.
    pub(super) fn object_after_undo(&self, name: &Name, verdicts: &Verdicts) -> Option<&Object> {
        if verdicts.get(name).is_some_and(Verdict::is_write) {
            return self.past.get(name);
        }
        self.live.get(name).filter(|live| !live.is_terminating)
    }

    /// Checks that an object that is to be restored will have what it needs, given the `verdicts` so far: its
    /// namespace, its CRD, an owner, and its claims or volume.
    ///
    /// Returns `None` if so, or else the `Skip` or `Refuse` verdict that replaces the object's own.
    fn blocker(&self, name: &Name, verdicts: &Verdicts) -> Option<Verdict> {
        let object = &self.past[name];
        // The object's verdict if `dependency` will not exist. A dependency without a verdict is not part of this undo.
        let verdict_without = |dependency: &Name| match (verdicts.get(dependency), self.live.get(dependency)) {
            (Some(Verdict::Skip(_)), _) => Verdict::Skip(format!("it belongs to {dependency}, which is skipped")),
            (_, Some(live)) if live.is_terminating => Verdict::Refuse(format!("{dependency} is still terminating")),
            (Some(_), _) => Verdict::Refuse(format!("it needs {dependency}, which is refused")),
            (None, _) => Verdict::Refuse(format!(
                "{dependency} was deleted too; undo that first: {}",
                self.commands.undo(dependency, &[])
            )),
        };

        // An object is skipped with its owners. `owners_of` omits those that were already gone at the past revision, so
        // it can be empty for an owned object.
        let is_skipped = |owner: &Name| matches!(verdicts.get(owner), Some(Verdict::Skip(_)));
        let is_owned = !object.owners.is_empty();
        if is_owned && self.owners_of(object).all(is_skipped) {
            return Some(match self.owners_of(object).next() {
                Some(owner) => verdict_without(owner),
                None => Verdict::Skip("its owner was already deleted".into()),
            });
        }

        // Its namespace and CRD must exist, and the CRD must still store its kind and version.
        for container in name.containers() {
            let Some(after_undo) = self.object_after_undo(&container, verdicts) else {
                return Some(verdict_without(&container));
            };
            let version = object.api_version.rsplit('/').next().unwrap_or_default();
            if let Details::Crd { kind, stored_versions } = &after_undo.details
                && (*kind != object.kind || !stored_versions.iter().any(|stored| stored == version))
            {
                return Some(Verdict::Refuse(format!(
                    "its CRD no longer stores {:?} in version {version:?}",
                    object.kind
                )));
            }
        }

        // The garbage collector deletes an object whose owners are all gone.
        let will_exist = |name: &Name, uid: &String| {
            self.object_after_undo(name, verdicts).is_some_and(|after_undo| after_undo.uid == *uid)
        };
        let will_have_owner =
            object.owners.iter().any(|uid| self.owners.get(uid).is_some_and(|owner| will_exist(owner, uid)));
        if is_owned && !will_have_owner {
            return self.owners_of(object).find(|owner| !is_skipped(owner)).map(verdict_without);
        }

        match &object.details {
            // Without a claim that names it, the volume would be released, and its disk deleted.
            Details::Volume { claim: Some((claim, uid)), is_retained: false, .. } => {
                match self.object_after_undo(claim, verdicts).filter(|after_undo| after_undo.uid == *uid) {
                    None => Some(verdict_without(claim)),
                    Some(after_undo) if after_undo.details == (Details::BoundClaim { volume: name.clone() }) => None,
                    Some(_) => Some(Verdict::Skip(format!("{claim} no longer uses it"))),
                }
            }
            Details::StatefulSet(templates) => {
                let claim = self.missing_claim(name, templates, verdicts)?;
                Some(Verdict::Refuse(format!("it would start without the data of {claim}, which is not restored")))
            }
            Details::BoundClaim { volume } if verdicts[name] == Verdict::Restore => {
                self.binding_problem(&object.uid, volume, verdicts).map(Verdict::Refuse)
            }
            _ => None,
        }
    }

    fn missing_claim(&self, set: &Name, templates: &ClaimTemplates, verdicts: &Verdicts) -> Option<&Name> {
        self.past.keys().find(|claim| {
            let Some(ordinal) = templates.ordinal(set, claim) else { return false };
            let is_refused = matches!(verdicts[*claim], Verdict::Refuse(_));
            let would_be_created =
                templates.ordinals.contains(&ordinal) && self.object_after_undo(claim, verdicts).is_none();
            is_refused || would_be_created
        })
    }

    /// Returns why a restored claim with this UID could not safely bind to its former `volume`, or `None` if it can.
    fn binding_problem(&self, claim_uid: &str, volume: &Name, verdicts: &Verdicts) -> Option<String> {
        // The volume was deleted, and its disk is not known to exist.
        if self.lacks_disk(volume) {
            // The backups have the volume, and the state of its disk is unknown.
            let may_exist = self.past.contains_key(volume) && !self.disks.contains_key(volume);
            let alternative = "--empty-volumes gives the claim a new, empty volume";
            return Some(if may_exist {
                format!(
                    "{volume} was deleted; if its disk exists, pass --disk-exists {}; if not, {alternative}",
                    volume.name
                )
            } else {
                format!("{volume} was deleted; {alternative}")
            });
        }

        let live_volume = self.live.get(volume).map(|live| &live.details);
        match (verdicts.get(volume), live_volume) {
            // A claimRef without a UID reserves the volume for a claim of that name.
            (_, Some(Details::Volume { claim: Some((claim, uid)), .. })) if uid.is_empty() => {
                Some(format!("{volume} is reserved for a new {claim}; remove its claimRef"))
            }
            (_, Some(Details::Volume { claim: Some((claim, uid)), .. })) if uid != claim_uid => {
                Some(format!("{volume} now belongs to {claim}"))
            }
            // It still refers to the deleted claim, and its reclaim policy is not Retain.
            (_, Some(Details::Volume { claim: Some(_), is_retained: false, .. })) => {
                let patch = r#"{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}"#;
                Some(format!(
                    "the disk of {volume} is being deleted; run `kubectl patch {volume} -p '{patch}'` now, \
                     and then check that the disk still exists"
                ))
            }
            (Some(Verdict::Restore | Verdict::Exists), _) => None,
            _ => Some(format!("it needs {volume}, which cannot be restored")),
        }
    }
}
