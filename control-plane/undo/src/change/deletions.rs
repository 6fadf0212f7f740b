//! Tells the deletions that a person may have asked for from those that controllers make all day.

use super::{Action, Cause, Change, Visitor, edits, is_own, is_person, is_pruned, is_transient, is_usually_routine};
use crate::backups::Moment;
use crate::document;
use crate::name::{API_SERVICES, Name};
use crate::object::{Details, Object};
use crate::timeline::graph::Graph;
use crate::timeline::{State, Uid, Version};
use anyhow::Result;
use serde_json::Value;
use std::collections::BTreeMap;

pub(super) fn for_each<'a>(graph: &Graph<'a>, each: Visitor<'a, '_>) -> Result<()> {
    let mut classifier = Classifier { graph, by_name: BTreeMap::new(), by_uid: BTreeMap::new() };

    for (name, moment) in &graph.timeline.deletions {
        let version = graph.timeline.at(name, moment.revision - 1);
        let cause = match version {
            Some(version) => classifier.classify(name, version, *moment)?,
            None if is_usually_routine(name) => Cause::Routine,
            None => Cause::Doubtful("the backups do not have its last state"),
        };

        classifier.by_name.insert(name, cause);
        classifier.by_uid.extend(version.map(|version| (version.uid, cause)));
        each(Change { name, moment: *moment, action: Action::Deleted, cause });
    }
    Ok(())
}

struct Classifier<'a> {
    graph: &'a Graph<'a>,
    /// The causes of the latest deletions so far.
    by_name: BTreeMap<&'a Name, Cause>,
    by_uid: BTreeMap<Uid, Cause>,
}

impl Classifier<'_> {
    fn classify(&self, name: &Name, version: &Version, moment: Moment) -> Result<Cause> {
        if is_transient(name) || is_own(name) {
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
            // With `whenScaled: Delete`, a claim goes with its Pod, but holds data that outlives each Pod.
            Some(Cause::Routine) if object.is_claim_of_replica(name) => {
                Cause::Request(self.scale_down(name, &object, moment)?.unwrap_or(moment))
            }
            Some(cause) => cause,
            None if self.is_routine(name, version, &object, moment) => self.unless_it_had_settings(name, version),
            None if object.is_controlled => Cause::Doubtful("its owner's controller may have deleted it"),
            None if object.annotations.contains_key("helm.sh/hook") => Cause::Doubtful("Helm deletes its hooks"),
            None => Cause::Request(moment),
        })
    }

    /// Machines come and go, but the labels and taints that people gave a Node are lost with it.
    fn unless_it_had_settings(&self, name: &Name, version: &Version) -> Cause {
        let node = (name.resource == "nodes").then(|| self.graph.timeline.document(name, version.span).ok()).flatten();
        let settings = node.map_or_default(|node| document::written_by(&node, &is_person));

        let had_labels = !settings["metadata"]["labels"].is_null();
        let had_settings = had_labels || !document::items(&settings["spec"]["taints"]).is_empty();
        if had_settings { Cause::Doubtful("its machine may be gone") } else { Cause::Routine }
    }

    /// Returns the request that last took a claim's replica from its `StatefulSet`.
    fn scale_down(&self, claim: &Name, object: &Object, deleted: Moment) -> Result<Option<Moment>> {
        let timeline = self.graph.timeline;
        let Some((set, _)) = object.owner.as_ref().and_then(|pod| pod.name.rsplit_once('-')) else { return Ok(None) };
        let set = claim.sibling("statefulsets", set);
        let Some(all) = timeline.edits.get(&set) else { return Ok(None) };

        let uses_claim = |object: Object| match object.details {
            Details::StatefulSet(templates) => templates.is_in_use(&set, claim),
            _ => false,
        };
        for (edit, cause) in edits::classify(timeline, &set, all)?.into_iter().rev() {
            let is_scale_down =
                uses_claim(timeline.object_before(&set, edit)?) && !uses_claim(timeline.object_after(&set, edit)?);
            if is_scale_down && edit.moment < deleted {
                return Ok(matches!(cause, Cause::Request(_)).then_some(edit.moment));
            }
        }
        Ok(None)
    }

    /// Returns the cause of an earlier deletion that led to this one.
    fn inherited(&self, name: &Name, version: &Version, object: &Object, revision: i64) -> Option<Cause> {
        let timeline = self.graph.timeline;
        let live_uid = |name: &Name| timeline.intact_at(name, revision).map(|one| one.uid);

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

    fn is_routine(&self, name: &Name, version: &Version, object: &Object, moment: Moment) -> bool {
        let timeline = self.graph.timeline;
        let document = || timeline.document(name, version.span).unwrap_or_default();

        match name.resource.as_str() {
            _ if is_pruned(name) && object.is_controlled => true,
            "jobs" => object.details != Details::UnfinishedJob,
            "nodes" => timeline.deletions_of_silent_nodes.contains(&moment.revision) || !is_in_service(&document()),
            "endpoints" => object.labels.contains_key("endpoints.kubernetes.io/managed-by"),
            API_SERVICES => object.labels.contains_key("kube-aggregator.kubernetes.io/automanaged"),
            "secrets" if object.expires.is_some() => true,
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
