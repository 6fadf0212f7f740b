//! Extracts what an undo must know from a stored object.

mod header;
#[cfg(test)]
mod tests;

pub(crate) use header::Header;

use super::document::{self, items};
use super::encryption::Keyring;
use super::name::{CLAIMS, CRDS, Name, VOLUMES};
use anyhow::{Result, ensure};
use base64ct::{Base64, Encoding as _};
use jiff::{SignedDuration, Timestamp};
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
    /// The first of them.
    pub(crate) owner: Option<Owner>,
    /// Whether one of its owners is its controller.
    pub(crate) is_controlled: bool,
    pub(crate) labels: BTreeMap<String, String>,
    /// Omits long values, such as kubectl's copy of the whole object.
    pub(crate) annotations: BTreeMap<String, String>,
    pub(crate) finalizers: Vec<String>,
    pub(crate) is_terminating: bool,
    /// When Kubernetes deletes it: a finished Job after its TTL, or a bootstrap token.
    pub(crate) expires: Option<Timestamp>,
    pub(crate) details: Details,
    /// Why the object cannot be decrypted or decoded.
    pub(crate) problem: Option<String>,
}

/// What an owner reference says, even if that owner does not exist.
#[derive(Clone, Debug)]
pub(crate) struct Owner {
    pub(crate) kind: String,
    pub(crate) name: String,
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
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ClaimTemplates {
    pub(crate) names: Vec<String>,
    /// The ordinals of the set's replicas.
    pub(crate) ordinals: Range<u64>,
    /// Whether the set deletes the claims of the replicas that it loses.
    pub(crate) deletes_when_scaled: bool,
    /// Whether its claims are deleted with it.
    pub(crate) deletes_with_set: bool,
}

impl ClaimTemplates {
    /// Returns a claim's ordinal, if it is one of the set's claims.
    pub(crate) fn ordinal(&self, set: &Name, claim: &Name) -> Option<u64> {
        let (template, ordinal) = split_claim_name(set, claim)?;
        self.names.iter().any(|name| name == template).then_some(ordinal)
    }

    /// Returns whether one of the set's replicas uses a claim.
    pub(crate) fn is_in_use(&self, set: &Name, claim: &Name) -> bool {
        self.ordinal(set, claim).is_some_and(|ordinal| self.ordinals.contains(&ordinal))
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
        let needs_body = details_reader(name).is_some() || is_bootstrap_token(name);
        let document = if needs_body { document::parse(plain)? } else { document::parse_metadata(plain)? };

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
            owner: owners.first().map(|owner| Owner { kind: text(&owner["kind"]), name: text(&owner["name"]) }),
            is_controlled: owners.iter().any(|owner| owner["controller"] == true),
            labels: entries(&metadata["labels"]).collect(),
            annotations: annotations.collect(),
            finalizers: items(&metadata["finalizers"]).iter().map(text).collect(),
            is_terminating: !metadata["deletionTimestamp"].is_null(),
            expires: expiry(name, &document),
            details: Details::of(name, &document),
            problem: None,
        })
    }

    /// Returns whether this is a `StatefulSet`'s claim that a scale-down has handed to its Pod, to be deleted with it.
    /// The name of an ephemeral claim starts with that of its Pod instead.
    pub(crate) fn is_claim_of_replica(&self, name: &Name) -> bool {
        let is_replica = |owner: &Owner| owner.kind == "Pod" && name.name.ends_with(&format!("-{}", owner.name));
        name.resource == CLAIMS && self.owner.as_ref().is_some_and(is_replica)
    }
}

impl Details {
    pub(crate) fn of(name: &Name, document: &Value) -> Self {
        details_reader(name).map_or(Self::None, |read| read(document))
    }
}

fn details_reader(name: &Name) -> Option<fn(&Value) -> Details> {
    match name.resource.as_str() {
        "jobs" => Some(job),
        "services" => Some(service),
        "statefulsets" => Some(stateful_set),
        CLAIMS => Some(claim),
        CRDS => Some(crd),
        VOLUMES => Some(volume),
        _ => None,
    }
}

fn is_bootstrap_token(name: &Name) -> bool {
    name.resource == "secrets" && name.name.starts_with("bootstrap-token-")
}

fn expiry(name: &Name, document: &Value) -> Option<Timestamp> {
    if is_bootstrap_token(name) {
        let expiration = Base64::decode_vec(document["data"]["expiration"].as_str()?).ok()?;
        return String::from_utf8_lossy(&expiration).parse().ok();
    }

    let lifetime = document["spec"]["ttlSecondsAfterFinished"].as_i64().filter(|_| name.resource == "jobs")?;
    let finished: Timestamp = final_condition(document)?["lastTransitionTime"].as_str()?.parse().ok()?;
    finished.checked_add(SignedDuration::from_secs(lifetime)).ok()
}

/// Returns whether a volume has the phase in which a provisioner acts on its reclaim policy.
pub(crate) fn is_released(plain: &[u8]) -> bool {
    document::parse(plain).is_ok_and(|volume| volume["status"]["phase"] == "Released")
}

fn job(document: &Value) -> Details {
    if final_condition(document).is_some() { Details::None } else { Details::UnfinishedJob }
}

fn final_condition(job: &Value) -> Option<&Value> {
    items(&job["status"]["conditions"]).iter().find(|condition| {
        let is_final = matches!(condition["type"].as_str(), Some("Complete" | "Failed"));
        is_final && condition["status"] == "True"
    })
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

    let policy = &spec["persistentVolumeClaimRetentionPolicy"];
    Details::StatefulSet(ClaimTemplates {
        names: names.collect(),
        ordinals: start..start.saturating_add(replicas),
        deletes_when_scaled: policy["whenScaled"] == "Delete",
        deletes_with_set: policy["whenDeleted"] == "Delete",
    })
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
