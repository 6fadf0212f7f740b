//! The `ApplySet` inventory (KEP-3659): a parent `ConfigMap` that lists kinds, and a label on each member.
//!
//! The parent is written before any member and its lists only grow, so an interrupted run never loses track of an object.

use crate::api::MANAGER;
use crate::error::Result;
use crate::object::{items, text};
use crate::text::join;
use crate::{Code, Error, Object};
use aws_lc_rs::digest::{SHA256, digest};
use base64ct::{Base64UrlUnpadded, Encoding};
use serde_json::{Value, json};
use std::collections::BTreeSet;

pub(crate) const PART_OF: &str = "applyset.kubernetes.io/part-of";
const TOOLING: &str = "applyset.kubernetes.io/tooling";
const NAMESPACES: &str = "applyset.kubernetes.io/additional-namespaces";
/// The tool and its inventory format.
const TOOL: &str = "control-plane/v1";
const NAMESPACE: &str = "kube-system";
const NAME: &str = "control-plane-addons";

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Inventory {
    cluster: String,
    /// API version and kind of all past and present members.
    pub(crate) kinds: BTreeSet<(String, String)>,
    namespaces: BTreeSet<String>,
}

impl Inventory {
    /// Parses the parent, and refuses one that was written for another cluster or by another tool.
    pub(crate) fn parse(parent: Option<&Value>, cluster: &str) -> Result<Self> {
        let Some(parent) = parent else { return Ok(Self { cluster: cluster.into(), ..Self::default() }) };
        let (annotations, data) = (&parent["metadata"]["annotations"], &parent["data"]);
        for (field, found, expected) in [("tool", &annotations[TOOLING], TOOL), ("cluster", &data["cluster"], cluster)]
        {
            if found != expected {
                let message = format!("ConfigMap {NAMESPACE}/{NAME} belongs to {field} {found}, not {expected:?}");
                return Err(Error::new(Code::AddonInventoryMismatch, message));
            }
        }
        let kinds = text(&data["kinds"]).lines().filter_map(|line| line.split_once(' '));
        Ok(Self {
            cluster: cluster.into(),
            kinds: kinds.map(|(version, kind)| (version.into(), kind.into())).collect(),
            namespaces: text(&annotations[NAMESPACES]).split_terminator(',').map(Into::into).collect(),
        })
    }

    pub(crate) fn including(&self, objects: &[Object]) -> Self {
        let mut extended = self.clone();
        for object in objects {
            extended.kinds.insert((text(&object.body["apiVersion"]).into(), object.id.kind.clone()));
            extended.namespaces.extend(object.id.namespace.clone().filter(|name| name != NAMESPACE));
        }
        extended
    }

    pub(crate) fn parent(&self) -> Object {
        let kinds: Vec<String> = self.kinds.iter().map(|(version, kind)| format!("{version} {kind}")).collect();
        let group_kinds = self.kinds.iter().map(|(version, kind)| match version.split_once('/') {
            Some((group, _)) => format!("{kind}.{group}"),
            None => kind.clone(),
        });
        let body = json!({
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {
                "namespace": NAMESPACE,
                "name": NAME,
                "labels": {"applyset.kubernetes.io/id": id()},
                "annotations": {
                    TOOLING: TOOL,
                    NAMESPACES: join(&self.namespaces, ","),
                    "applyset.kubernetes.io/contains-group-kinds": join(&group_kinds.collect::<BTreeSet<_>>(), ","),
                },
            },
            "data": {"cluster": self.cluster, "kinds": kinds.join("\n")},
        });
        Object::new("inventory", body)
    }
}

pub(crate) fn id() -> String {
    let hash = digest(&SHA256, format!("{NAME}.{NAMESPACE}.ConfigMap.").as_bytes());
    format!("applyset-{}-v1", Base64UrlUnpadded::encode_string(hash.as_ref()))
}

/// Returns the fields that this crate's field manager owns. The label alone does not prove ownership, because copies of
/// an object carry it too.
pub(crate) fn owned_fields(live: &Value) -> Option<&Value> {
    let mut managers = items(&live["metadata"]["managedFields"]).iter();
    managers.find(|entry| entry["manager"] == MANAGER && entry["operation"] == "Apply").map(|entry| &entry["fieldsV1"])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_format_is_stable() {
        assert_eq!(id(), "applyset-cnWCOrT9fpE9Hrww5uXYY9de2As6dXdQVCrQrTsatUU-v1");
        let stored = json!({
            "metadata": {"annotations": {TOOLING: "control-plane/v1", NAMESPACES: "a,b"}},
            "data": {"cluster": "prod", "kinds": "apps/v1 Deployment\nv1 Secret"},
        });
        let parent = Inventory::parse(Some(&stored), "prod").unwrap().parent().body;
        assert_eq!(parent["data"], stored["data"]);
        let annotations = &parent["metadata"]["annotations"];
        assert_eq!(annotations["applyset.kubernetes.io/contains-group-kinds"], "Deployment.apps,Secret");
        assert_eq!(annotations[NAMESPACES], "a,b");
    }
}
