//! Tells what a person may have done from what controllers do all day. etcd does not record who deleted an object.

use super::graph::Graph;
use super::{State, Timeline, Uid, Version};
use crate::backups::Moment;
use crate::document;
use crate::name::{API_SERVICES, Name, TEMPORARY_PREFIX, VOLUMES};
use crate::object::{Details, Object};
use anyhow::Result;
use serde_json::Value;
use std::collections::BTreeMap;

/// An object that is edited more often in one window holds a program's state.
pub(crate) const MAX_EDITS: usize = 10;

const TRANSIENT_RESOURCES: [&str; 10] = [
    "certificatesigningrequests",
    "csistoragecapacities",
    "events",
    "ipaddresses",
    "leasecandidates",
    "leases",
    "podcertificaterequests",
    "pods",
    "resourceslices",
    "volumeattachments",
];
/// Their owners' controllers delete them when they are no longer needed.
const PRUNED_RESOURCES: [&str; 4] = ["controllerrevisions", "endpointslices", "jobs", "replicasets"];
const SYSTEM_MANAGERS: [&str; 5] =
    ["clusterrole-aggregation-controller", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    /// A request at this moment deleted the object, or something that it belongs to.
    Request(Moment),
    Routine,
    /// It is undone only if its kind or name is given, for this reason.
    Doubtful(&'static str),
}

pub(crate) fn is_transient(name: &Name) -> bool {
    TRANSIENT_RESOURCES.contains(&name.resource.as_str()) || name.name.starts_with(TEMPORARY_PREFIX)
}

/// Judges a deletion by the object's kind alone.
pub(crate) fn is_usually_routine(name: &Name) -> bool {
    is_transient(name) || PRUNED_RESOURCES.contains(&name.resource.as_str()) || name.resource == "endpoints"
}

/// Returns whether controllers or Helm maintain the content, so that it is reverted only by name.
pub(crate) fn is_maintained(name: &Name) -> bool {
    let is_infrastructure = matches!(name.resource.as_str(), "csinodes" | "nodes" | VOLUMES);
    is_transient(name) || is_infrastructure || name.helm_release().is_some()
}

pub(super) fn is_edit(timeline: &Timeline<'_>, name: &Name, old: &Version, new: &Version) -> bool {
    let is_rewritten = timeline.edits.get(name).is_some_and(|moments| moments.len() > MAX_EDITS);
    if is_maintained(name) || is_rewritten {
        return false;
    }
    if !new.parents.is_empty() && timeline.object(name, new).is_ok_and(|object| object.is_controlled) {
        return false;
    }

    // An unreadable object may have been edited.
    let (Ok(old), Ok(new)) = (timeline.document(name, old), timeline.document(name, new)) else { return true };
    let managers = document::managers(&old, &new);
    let is_by_system = !managers.is_empty() && managers.iter().all(|one| SYSTEM_MANAGERS.contains(&one.as_str()));
    !is_by_system && document::content(old) != document::content(new)
}

/// Returns the cause of each of the timeline's deletions, in order.
pub(crate) fn of_deletions<'a>(graph: &Graph<'a>) -> Result<Vec<(&'a Name, Moment, Cause)>> {
    let mut classifier = Classifier { graph, by_name: BTreeMap::new(), by_uid: BTreeMap::new() };
    let mut causes = Vec::new();

    for (name, moment) in &graph.timeline.deletions {
        let version = graph.timeline.at(name, moment.revision - 1);
        let cause = match version {
            Some(version) => classifier.classify(name, version, *moment)?,
            None if is_usually_routine(name) => Cause::Routine,
            None => Cause::Doubtful("the backups do not have its last state"),
        };

        classifier.by_name.insert(name, cause);
        classifier.by_uid.extend(version.map(|version| (version.uid, cause)));
        causes.push((name, *moment, cause));
    }
    Ok(causes)
}

struct Classifier<'a> {
    graph: &'a Graph<'a>,
    /// The causes of the latest deletions so far.
    by_name: BTreeMap<&'a Name, Cause>,
    by_uid: BTreeMap<Uid, Cause>,
}

impl Classifier<'_> {
    fn classify(&self, name: &Name, version: &Version, moment: Moment) -> Result<Cause> {
        if is_transient(name) {
            return Ok(Cause::Routine);
        }
        if version.state == State::Terminating {
            return Ok(Cause::Doubtful("its deletion began before the window"));
        }

        let timeline = self.graph.timeline;
        let object = timeline.object(name, version)?;
        let existed_before =
            |root: Moment| timeline.at(name, root.revision - 1).is_some_and(|one| one.uid == version.uid);

        Ok(match self.inherited(name, version, &object, moment.revision) {
            // A controller created it while the deletion was under way.
            Some(Cause::Request(root)) if !existed_before(root) => Cause::Routine,
            Some(cause) => cause,
            None if self.is_routine(name, version, &object) => Cause::Routine,
            None if object.is_controlled => Cause::Doubtful("its owner's controller may have deleted it"),
            None if object.annotations.contains_key("helm.sh/hook") => Cause::Doubtful("Helm deletes its hooks"),
            None => Cause::Request(moment),
        })
    }

    /// Returns the cause of an earlier deletion that led to this one.
    fn inherited(&self, name: &Name, version: &Version, object: &Object, revision: i64) -> Option<Cause> {
        let timeline = self.graph.timeline;
        let live_uid =
            |name: &Name| timeline.at(name, revision).filter(|one| one.state == State::Live).map(|one| one.uid);

        let mut parents: Vec<(&Name, Uid)> =
            version.parents.iter().filter_map(|uid| Some((self.graph.parent(*uid)?, *uid))).collect();
        if let Details::Volume { claim: Some((claim, uid)), .. } = &object.details {
            parents.push((claim, Uid::of(uid)));
        }
        parents.retain(|(parent, uid)| live_uid(parent) != Some(*uid));

        let mut related: Vec<Name> = name.containers().collect();
        if name.resource == "endpoints" {
            related.push(name.sibling("services", &name.name));
        }
        related.extend(self.uninstalled_record(name, revision));
        related.retain(|other| live_uid(other).is_none());

        let of_parent = parents.iter().find_map(|(_, uid)| self.by_uid.get(uid));
        of_parent.or_else(|| related.iter().find_map(|other| self.by_name.get(other))).copied()
    }

    /// Helm marks the latest record of a release, and later deletes all of them.
    fn uninstalled_record(&self, name: &Name, revision: i64) -> Option<Name> {
        let release = name.helm_release()?;
        let timeline = self.graph.timeline;

        let is_sibling = |other: &&Name| {
            *other != name && other.namespace == name.namespace && other.helm_release() == Some(release)
        };
        let is_marked = |other: &&Name| timeline.at(other, revision).is_some_and(|one| one.state == State::Terminating);
        timeline.names_of(&name.resource).filter(is_sibling).find(is_marked).cloned()
    }

    fn is_routine(&self, name: &Name, version: &Version, object: &Object) -> bool {
        let document = || self.graph.timeline.document(name, version).unwrap_or_default();
        match name.resource.as_str() {
            resource if PRUNED_RESOURCES.contains(&resource) && object.is_controlled => true,
            "jobs" => object.details != Details::UnfinishedJob,
            "nodes" => !is_in_service(&document()),
            "endpoints" => object.labels.contains_key("endpoints.kubernetes.io/managed-by"),
            API_SERVICES => object.labels.contains_key("kube-aggregator.kubernetes.io/automanaged"),
            "secrets" if name.name.starts_with("bootstrap-token-") => !document()["data"]["expiration"].is_null(),
            _ if name.helm_release().is_some() => object.labels.get("status").is_some_and(|one| one == "superseded"),
            _ => name.name == "kube-root-ca.crt",
        }
    }
}

/// The Node of a terminated instance has stopped reporting, or was drained first.
fn is_in_service(node: &Value) -> bool {
    const DRAIN_TAINTS: [&str; 2] = ["ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted"];
    let items = |path| node.pointer(path).and_then(Value::as_array).into_iter().flatten();

    let is_ready = items("/status/conditions").any(|one| one["type"] == "Ready" && one["status"] == "True");
    let is_tainted = items("/spec/taints").any(|taint| DRAIN_TAINTS.iter().any(|key| taint["key"] == *key));
    is_ready && !is_tainted && node["spec"]["unschedulable"] != true
}
