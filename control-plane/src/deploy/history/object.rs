//! Extracts what an undo must know from a stored object. Field numbers are those of Kubernetes' `generated.proto`.

#[cfg(test)]
mod tests;

use super::name::{CLAIMS, CRDS, Name};
use super::protobuf::{MAGIC, Message};
use super::secretbox::Keyring;
use anyhow::{Context as _, Result, ensure};
use jiff::Timestamp;
use serde_json::Value;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::ops::Range;

pub(super) const EBS_DRIVER: &str = "ebs.csi.aws.com";

#[derive(Clone, Debug, Default)]
pub(super) struct Object {
    /// The key's `mod_revision`.
    pub(super) revision: i64,
    pub(super) api_version: String,
    pub(super) kind: String,
    pub(super) uid: String,
    pub(super) created: Option<Timestamp>,
    /// The UIDs of its owners.
    pub(super) owners: Vec<String>,
    pub(super) is_terminating: bool,
    pub(super) details: Details,
    /// Why the object cannot be decrypted or decoded.
    pub(super) problem: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Details {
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
pub(super) struct ClaimTemplates {
    pub(super) names: Vec<String>,
    /// The ordinals of the set's replicas.
    pub(super) ordinals: Range<u64>,
}

impl ClaimTemplates {
    fn new(names: Vec<String>, start: u64, replicas: u64) -> Self {
        Self { names, ordinals: start..start.saturating_add(replicas) }
    }

    /// Returns a claim's ordinal, if it is one of the set's claims.
    pub(super) fn ordinal(&self, set: &Name, claim: &Name) -> Option<u64> {
        let (template, ordinal) = split_claim_name(set, claim)?;
        self.names.iter().any(|name| name == template).then_some(ordinal)
    }
}

/// Returns the template and ordinal of a claim that has the name `TEMPLATE-SET-ORDINAL`.
pub(super) fn split_claim_name<'a>(set: &Name, claim: &'a Name) -> Option<(&'a str, u64)> {
    if claim.resource != CLAIMS || claim.namespace != set.namespace {
        return None;
    }

    let (stem, ordinal) = claim.name.rsplit_once('-')?;
    let template = stem.strip_suffix(&set.name)?.strip_suffix('-')?;
    Some((template, ordinal.parse().ok()?))
}

impl Object {
    pub(super) fn decode(name: &Name, revision: i64, stored: &[u8], keyring: &Keyring) -> Self {
        let decoded = keyring.decrypt(stored).and_then(|plain| {
            let object = match plain.strip_prefix(MAGIC) {
                Some(envelope) => from_protobuf(name, Message(envelope)),
                None => from_json(name, &plain)?,
            };
            ensure!(!object.uid.is_empty(), "it has no UID");
            Ok(object)
        });
        Self {
            revision,
            ..decoded.unwrap_or_else(|error| Self { problem: Some(error.to_string()), ..Self::default() })
        }
    }
}

/// Decodes the metadata of an object that the API server stored as protobuf, and the details that an undo needs for its
/// resource type. `envelope` is the `runtime.Unknown` message around it. Absent fields read as empty.
fn from_protobuf(name: &Name, envelope: Message<'_>) -> Object {
    // The field numbers are those of Kubernetes' `generated.proto` files.
    let type_meta = envelope.get(1);
    let body = envelope.get(2);
    let metadata = body.get(1);
    let spec = body.get(2);

    let details = match name.resource.as_str() {
        "services" => service(spec),
        "persistentvolumes" => volume(spec),
        // Field 3 is `volumeName`, which is empty until the claim is bound.
        "persistentvolumeclaims" if !spec.get(3).0.is_empty() => {
            Details::BoundClaim { volume: Name::global("persistentvolumes", &spec.get(3).text()) }
        }
        "statefulsets" => stateful_set(spec),
        "jobs" => {
            let is_final = |condition: Message<'_>| {
                let condition_type = condition.get(1).0;
                let condition_status = condition.get(2).0;
                matches!((condition_type, condition_status), (b"Complete" | b"Failed", b"True"))
            };
            let status = body.get(3);
            let has_finished = status.all(1).any(is_final);
            if has_finished { Details::None } else { Details::UnfinishedJob }
        }
        CRDS => {
            let names = spec.get(3);
            let status = body.get(3);
            Details::Crd { kind: names.get(4).text(), stored_versions: status.all(3).map(Message::text).collect() }
        }
        _ => Details::None,
    };

    Object {
        api_version: type_meta.get(1).text(),
        kind: type_meta.get(2).text(),
        uid: metadata.get(5).text(),
        created: timestamp(metadata.get(8)),
        // The UID of each of `ownerReferences`.
        owners: metadata.all(13).map(|owner| owner.get(4).text()).collect(),
        // Field 9 is `deletionTimestamp`.
        is_terminating: metadata.has(9),
        details,
        ..Object::default()
    }
}

fn timestamp(time: Message<'_>) -> Option<Timestamp> {
    let seconds = time.all(1).next()?.integer();
    Timestamp::from_second(seconds.try_into().ok()?).ok()
}

fn stateful_set(spec: Message<'_>) -> Details {
    let names = spec.all(4).map(|template| template.get(1).get(1).text());
    let start = spec.get(11).get(1).integer();
    let replicas = spec.get(1).integer();
    Details::StatefulSet(ClaimTemplates::new(names.collect(), start, replicas))
}

fn service(spec: Message<'_>) -> Details {
    let (ports, cluster_ip, health_check_port, cluster_ips) = (spec.all(1), spec.all(3), spec.all(12), spec.all(18));
    let node_ports = ports.map(|port| port.get(5)).chain(health_check_port).map(Message::integer);
    Details::Service {
        addresses: cluster_ip.chain(cluster_ips).filter_map(|address| address.text().parse().ok()).collect(),
        node_ports: node_ports.filter(|port| *port != 0).collect(),
        has_selector: spec.has(2),
    }
}

fn volume(spec: Message<'_>) -> Details {
    let (source, claim_ref, reclaim_policy) = (spec.get(2), spec.all(4).next(), spec.get(5));
    let csi = source.all(22).map(|csi| (csi.get(1).text(), csi.get(2).text()));
    // The in-tree source has the form aws://ZONE/ID, or only the ID.
    let ebs = source.all(2).filter_map(|ebs| Some((EBS_DRIVER.into(), ebs.get(1).text().rsplit('/').next()?.into())));
    let claim = claim_ref.map(|claim| {
        let (namespace, name, uid) = (Some(claim.get(2).text()), claim.get(3).text(), claim.get(4).text());
        (Name { resource: "persistentvolumeclaims".into(), namespace, name }, uid)
    });
    Details::Volume { claim, is_retained: reclaim_policy.0 == b"Retain", disk: csi.chain(ebs).next() }
}

/// Decodes the metadata of an object that the API server stored as JSON, such as a custom resource, and the details
/// that an undo needs for its resource type. `plain` is the decrypted value.
fn from_json(name: &Name, plain: &[u8]) -> Result<Object> {
    // The parser's error could quote a Secret.
    let json: Value = serde_json::from_slice(plain).ok().context("it is stored neither as protobuf nor as JSON")?;

    // An undo must check the addresses, ports and disks of these, which only the protobuf decoder extracts.
    let requires_protobuf =
        ["services", "persistentvolumes", "persistentvolumeclaims"].contains(&name.resource.as_str());
    ensure!(!requires_protobuf, "it is not stored as protobuf");

    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let items = |path: &str| json.pointer(path).and_then(Value::as_array).into_iter().flatten();

    let details = match name.resource.as_str() {
        CRDS => Details::Crd {
            kind: text(&json["spec"]["names"]["kind"]),
            stored_versions: items("/status/storedVersions").map(text).collect(),
        },
        "statefulsets" => {
            let names = items("/spec/volumeClaimTemplates").map(|template| text(&template["metadata"]["name"]));
            let start = json["spec"]["ordinals"]["start"].as_u64().unwrap_or_default();
            let replicas = json["spec"]["replicas"].as_u64().unwrap_or_default();
            Details::StatefulSet(ClaimTemplates::new(names.collect(), start, replicas))
        }
        _ => Details::None,
    };

    Ok(Object {
        api_version: text(&json["apiVersion"]),
        kind: text(&json["kind"]),
        uid: text(&json["metadata"]["uid"]),
        created: text(&json["metadata"]["creationTimestamp"]).parse().ok(),
        owners: items("/metadata/ownerReferences").map(|owner| text(&owner["uid"])).collect(),
        is_terminating: !json["metadata"]["deletionTimestamp"].is_null(),
        details,
        ..Object::default()
    })
}

/// Removes a stored claim's volume name, binding annotations and status, so that it gets a new volume.
pub(super) fn unbind_claim(stored: &[u8]) -> Result<Vec<u8>> {
    const ANNOTATIONS: u32 = 12;
    const VOLUME_NAME: u32 = 3;
    let envelope = Message(stored.strip_prefix(MAGIC).context("the claim is not stored as protobuf")?);
    let is_binding = |key: &[u8]| key.starts_with(b"pv.kubernetes.io/") || key == b"volume.kubernetes.io/selected-node";
    let metadata = envelope.get(2).get(1).retain(|number, entry| number != ANNOTATIONS || !is_binding(entry.get(1).0));
    let spec = envelope.get(2).get(2).retain(|number, _| number != VOLUME_NAME);
    let body = Message(&Message::default().with(1, &metadata)).with(2, &spec);
    Ok([MAGIC, &envelope.with(2, &body)].concat())
}

/// Removes what a delete request adds to a stored object's metadata.
pub(super) fn clear_deletion(stored: &[u8]) -> Result<Vec<u8>> {
    const DELETION_TIMESTAMP: u32 = 9;
    const DELETION_GRACE_PERIOD: u32 = 10;
    const FINALIZERS: u32 = 14;

    let envelope = Message(stored.strip_prefix(MAGIC).context("the object is not stored as protobuf")?);
    let body = envelope.get(2);
    let metadata = body.get(1).retain(|number, content| match number {
        DELETION_TIMESTAMP | DELETION_GRACE_PERIOD => false,
        FINALIZERS => !matches!(content.0, b"foregroundDeletion" | b"orphan"),
        _ => true,
    });
    Ok([MAGIC, &envelope.with(2, &body.with(1, &metadata))].concat())
}

/// Sets a stored volume's reclaim policy to `Retain`.
pub(super) fn retain_volume(stored: &[u8]) -> Result<Vec<u8>> {
    const RECLAIM_POLICY: u32 = 5;

    let envelope = Message(stored.strip_prefix(MAGIC).context("the volume is not stored as protobuf")?);
    let body = envelope.get(2);
    let spec = body.get(2).with(RECLAIM_POLICY, b"Retain");
    Ok([MAGIC, &envelope.with(2, &body.with(2, &spec))].concat())
}

/// Returns whether a stored volume has the phase in which a provisioner acts on its reclaim policy.
pub(super) fn is_released(stored: &[u8]) -> bool {
    let envelope = Message(stored.strip_prefix(MAGIC).unwrap_or_default());
    let status = envelope.get(2).get(3);
    status.get(1).0 == b"Released"
}
