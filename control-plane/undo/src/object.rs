//! Extracts what an undo must know from a stored object.

mod header;
#[cfg(test)]
mod tests;

pub(crate) use header::Header;

use super::document::{self, items};
use super::encryption::Keyring;
use super::name::{CLAIMS, CRDS, Name, VOLUMES};
use anyhow::{Result, ensure};
use jiff::Timestamp;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::ops::Range;

const EBS_DRIVER: &str = "ebs.csi.aws.com";
const MAX_ANNOTATION_BYTES: usize = 512;

#[derive(Clone, Debug, Default)]
pub(crate) struct Object {
    /// The key's `mod_revision`.
    pub(crate) revision: i64,
    pub(crate) api_version: String,
    pub(crate) kind: String,
    pub(crate) uid: String,
    pub(crate) created: Option<Timestamp>,
    /// The UIDs of its owners.
    pub(crate) owners: Vec<String>,
    /// Whether one of its owners is its controller.
    pub(crate) is_controlled: bool,
    pub(crate) labels: BTreeMap<String, String>,
    /// Omits long values, such as kubectl's copy of the whole object.
    pub(crate) annotations: BTreeMap<String, String>,
    pub(crate) finalizers: Vec<String>,
    pub(crate) is_terminating: bool,
    pub(crate) details: Details,
    /// Why the object cannot be decrypted or decoded.
    pub(crate) problem: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Details {
    #[default]
    None,
    UnfinishedJob,
    Service {
        addresses: BTreeSet<IpAddr>,
        node_ports: BTreeSet<u64>,
        has_selector: bool,
    },
    StatefulSet(ClaimTemplates),
    BoundClaim {
        volume: Name,
    },
    Volume {
        /// The claim and its UID.
        claim: Option<(Name, String)>,
        is_retained: bool,
        /// The CSI driver and its volume handle.
        disk: Option<(String, String)>,
    },
    Crd {
        kind: String,
        stored_versions: Vec<String>,
    },
}

/// What determines the names of a `StatefulSet`'s claims.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ClaimTemplates {
    pub(crate) names: Vec<String>,
    /// The ordinals of the set's replicas.
    pub(crate) ordinals: Range<u64>,
}

impl ClaimTemplates {
    /// Returns a claim's ordinal, if it is one of the set's claims.
    pub(crate) fn ordinal(&self, set: &Name, claim: &Name) -> Option<u64> {
        let (template, ordinal) = split_claim_name(set, claim)?;
        self.names.iter().any(|name| name == template).then_some(ordinal)
    }
}

/// Returns the template and ordinal of a claim that has the name `TEMPLATE-SET-ORDINAL`.
pub(crate) fn split_claim_name<'a>(set: &Name, claim: &'a Name) -> Option<(&'a str, u64)> {
    if claim.resource != CLAIMS || claim.namespace != set.namespace {
        return None;
    }

    let (stem, ordinal) = claim.name.rsplit_once('-')?;
    let template = stem.strip_suffix(&set.name)?.strip_suffix('-')?;
    Some((template, ordinal.parse().ok()?))
}

impl Object {
    pub(crate) fn decode(name: &Name, revision: i64, stored: &[u8], keyring: &Keyring) -> Self {
        match keyring.decrypt(name, stored).and_then(|plain| Self::read(name, revision, &plain)) {
            Ok(object) => object,
            Err(error) => Self { revision, problem: Some(error.to_string()), ..Self::default() },
        }
    }

    fn read(name: &Name, revision: i64, plain: &[u8]) -> Result<Self> {
        let read_details: Option<fn(&Value) -> Details> = match name.resource.as_str() {
            "jobs" => Some(job),
            "services" => Some(service),
            "statefulsets" => Some(stateful_set),
            CLAIMS => Some(claim),
            CRDS => Some(crd),
            VOLUMES => Some(volume),
            _ => None,
        };
        let document = if read_details.is_some() { document::parse(plain)? } else { document::parse_metadata(plain)? };

        let metadata = &document["metadata"];
        let uid = text(&metadata["uid"]);
        ensure!(!uid.is_empty(), "it has no UID");

        let owners = items(&metadata["ownerReferences"]);
        let annotations = entries(&metadata["annotations"]).filter(|(_, value)| value.len() <= MAX_ANNOTATION_BYTES);
        Ok(Self {
            revision,
            api_version: text(&document["apiVersion"]),
            kind: text(&document["kind"]),
            uid,
            created: text(&metadata["creationTimestamp"]).parse().ok(),
            owners: owners.iter().map(|owner| text(&owner["uid"])).collect(),
            is_controlled: owners.iter().any(|owner| owner["controller"] == true),
            labels: entries(&metadata["labels"]).collect(),
            annotations: annotations.collect(),
            finalizers: items(&metadata["finalizers"]).iter().map(text).collect(),
            is_terminating: !metadata["deletionTimestamp"].is_null(),
            details: read_details.map_or(Details::None, |read| read(&document)),
            problem: None,
        })
    }
}

/// Returns whether a volume has the phase in which a provisioner acts on its reclaim policy.
pub(crate) fn is_released(plain: &[u8]) -> bool {
    document::parse(plain).is_ok_and(|volume| volume["status"]["phase"] == "Released")
}

fn job(document: &Value) -> Details {
    let has_finished = items(&document["status"]["conditions"]).iter().any(|condition| {
        let is_final = matches!(condition["type"].as_str(), Some("Complete" | "Failed"));
        is_final && condition["status"] == "True"
    });
    if has_finished { Details::None } else { Details::UnfinishedJob }
}

fn service(document: &Value) -> Details {
    let spec = &document["spec"];
    let addresses = items(&spec["clusterIPs"]).iter().chain([&spec["clusterIP"]]);
    let node_ports = items(&spec["ports"]).iter().map(|port| &port["nodePort"]).chain([&spec["healthCheckNodePort"]]);

    Details::Service {
        addresses: addresses.filter_map(|address| address.as_str()?.parse().ok()).collect(),
        node_ports: node_ports.filter_map(Value::as_u64).collect(),
        has_selector: spec["selector"].is_object(),
    }
}

fn stateful_set(document: &Value) -> Details {
    let spec = &document["spec"];
    let names = items(&spec["volumeClaimTemplates"]).iter().map(|template| text(&template["metadata"]["name"]));
    let start = spec["ordinals"]["start"].as_u64().unwrap_or_default();
    let replicas = spec["replicas"].as_u64().unwrap_or_default();

    Details::StatefulSet(ClaimTemplates { names: names.collect(), ordinals: start..start.saturating_add(replicas) })
}

fn claim(document: &Value) -> Details {
    match document["spec"]["volumeName"].as_str() {
        Some(volume) => Details::BoundClaim { volume: Name::global(VOLUMES, volume) },
        None => Details::None,
    }
}

fn crd(document: &Value) -> Details {
    Details::Crd {
        kind: text(&document["spec"]["names"]["kind"]),
        stored_versions: items(&document["status"]["storedVersions"]).iter().map(text).collect(),
    }
}

fn volume(document: &Value) -> Details {
    let spec = &document["spec"];
    let claim = spec.get("claimRef").map(|claim| {
        let namespace = Some(text(&claim["namespace"]));
        (Name { resource: CLAIMS.into(), namespace, name: text(&claim["name"]) }, text(&claim["uid"]))
    });

    Details::Volume { claim, is_retained: spec["persistentVolumeReclaimPolicy"] == "Retain", disk: disk(spec) }
}

fn disk(spec: &Value) -> Option<(String, String)> {
    if let Some(csi) = spec.get("csi") {
        return Some((text(&csi["driver"]), text(&csi["volumeHandle"])));
    }

    // The in-tree source has the form aws://ZONE/ID, or only the ID.
    let id = spec["awsElasticBlockStore"]["volumeID"].as_str()?.rsplit('/').next()?;
    Some((EBS_DRIVER.into(), id.into()))
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn entries(map: &Value) -> impl Iterator<Item = (String, String)> {
    map.as_object().into_iter().flatten().map(|(key, value)| (key.clone(), text(value)))
}
