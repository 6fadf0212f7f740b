//! Converts decrypted values to JSON documents without an API server, and compares them.

pub(crate) mod cbor;
mod changes;
mod crd;
mod decoder;
mod finalizers;
mod losses;
mod managed_fields;
mod merge;
pub(crate) mod quick;
mod schema;
mod successor;
mod taints;
#[cfg(test)]
mod tests;

pub(crate) use changes::{FieldChange, diff};
pub(crate) use finalizers::is_system_finalizer;
pub(crate) use losses::{Authors, missing, overwritten, written_by};
pub(crate) use managed_fields::{
    creators, hand_back, is_kubernetes, is_status_write, managers, managers_of_owners, sign,
};
pub(crate) use merge::Inverse;
pub(crate) use taints::lasting_taints;

use super::protobuf::{self, Message, meta};
use anyhow::{Context as _, Result, ensure};
use decoder::Decoder;
use serde_json::{Map, Value};

/// Prefixes of the annotations in which Kubernetes' controllers keep their state.
const CONTROLLER_ANNOTATIONS: [&str; 14] = [
    "alpha.kubernetes.io/provided-node-ip",
    "autoscaling.alpha.kubernetes.io/conditions",
    "autoscaling.alpha.kubernetes.io/current-metrics",
    "control-plane.alpha.kubernetes.io/leader",
    "csi.volume.kubernetes.io/nodeid",
    "deployment.kubernetes.io/",
    "deprecated.daemonset.template.generation",
    "endpoints.kubernetes.io/",
    "node.alpha.kubernetes.io/ttl",
    "pv.kubernetes.io/",
    "storage.alpha.kubernetes.io/migrated-plugins",
    "volume.beta.kubernetes.io/storage-provisioner",
    "volume.kubernetes.io/",
    "volumes.kubernetes.io/controller-managed-attach-detach",
];

/// Returns the object as the API server would print it, without the resource version and defaults that it adds on a
/// read. An unknown protobuf field gets its number as its name, such as `#12`.
pub(crate) fn parse(plain: &[u8]) -> Result<Value> {
    if let Some(envelope) = protobuf::envelope(plain) {
        return Decoder::default().object(envelope, envelope.get(2));
    }

    let mut document = parse_verbatim(plain)?;
    crd::convert_to_v1(&mut document);
    Ok(document)
}

/// Like `parse`, but faster: it may omit the managed fields, and everything but the type outside the metadata.
pub(crate) fn parse_metadata(plain: &[u8]) -> Result<Value> {
    let Some(envelope) = protobuf::envelope(plain) else { return parse(plain) };

    let metadata = envelope.get(2).get(1).retain(|number, _| number != meta::MANAGED_FIELDS);
    let body = Message::default().with(1, &metadata);
    Decoder::default().object(envelope, Message(&body))
}

/// Like `parse`, but fails on an unknown protobuf field, which the API server would drop from the document.
pub(crate) fn parse_strictly(plain: &[u8]) -> Result<Value> {
    let Some(envelope) = protobuf::envelope(plain) else { return parse(plain) };

    let mut decoder = Decoder::default();
    let document = decoder.object(envelope, envelope.get(2))?;
    ensure!(!decoder.saw_unknown_field, "it has protobuf fields that this release cannot convert to JSON");
    Ok(document)
}

/// Parses JSON or CBOR in its stored API version. The result and its `metadata` are objects.
pub(crate) fn parse_verbatim(plain: &[u8]) -> Result<Value> {
    // A parser's error could quote a Secret.
    let document = match plain.strip_prefix(cbor::MAGIC) {
        Some(item) => cbor::decode(item),
        None => serde_json::from_slice(plain).ok(),
    };

    let document: Value = document.context("it is not stored as protobuf, JSON or CBOR")?;
    ensure!(document["metadata"].is_object(), "it has no metadata");
    Ok(document)
}

/// Encodes a document as CBOR if `plain` is CBOR, and otherwise as JSON.
pub(crate) fn encode_like(plain: &[u8], document: &Value) -> Vec<u8> {
    if plain.starts_with(cbor::MAGIC) { cbor::encode(document) } else { document.to_string().into_bytes() }
}

/// Returns the part of a document that a user can edit, which is the same in every storage format.
pub(crate) fn content(mut document: Value) -> Value {
    let api_version = document["apiVersion"].as_str().unwrap_or_default();
    let kind = document["kind"].as_str().unwrap_or_default();
    let is_built_in = schema::kind(api_version, kind).is_some();

    // A namespace's spec holds only finalizers.
    if is_built_in && kind == "Namespace" {
        remove(&mut document, "spec");
    }
    if is_node(&document) {
        let lasting = lasting_taints(&document);
        taints::replace(&mut document, lasting);
    }
    for field in ["apiVersion", "kind", "status"] {
        remove(&mut document, field);
    }

    if let Some(Value::Object(annotations)) = document.pointer_mut("/metadata/annotations") {
        annotations.retain(|key, _| !is_controller_annotation(key));
    }
    let own_finalizers = finalizers::of(&document).iter().filter(|one| !finalizers::is_system(one)).cloned().collect();
    if let Some(Value::Object(metadata)) = document.get_mut("metadata") {
        metadata.retain(|key, value| {
            let is_editable = matches!(key.as_str(), "labels" | "annotations");
            is_editable && !value.as_object().is_none_or(Map::is_empty)
        });
    }
    finalizers::replace(&mut document, own_finalizers);

    if is_built_in {
        remove_unset(&mut document);
    }
    document
}

/// Returns whether a write has left nothing to revert. Operators add their finalizers all day.
pub(crate) fn has_kept_content(old: &Value, new: &Value) -> bool {
    content(finalizers::with_later(old.clone(), new)) == content(new.clone())
}

/// Returns a document with other [`content`].
pub(crate) fn with_content(mut document: Value, mut new: Value) -> Value {
    if is_node(&document) {
        let all = [lasting_taints(&new), taints::of_system(&document)].concat();
        taints::replace(&mut new, all);
    }

    let old = content(document.clone());
    if finalizers::of(&old) != finalizers::of(&new) {
        let of_system = finalizers::of(&document).iter().filter(|one| finalizers::is_system(one));
        let all = of_system.chain(finalizers::of(&new)).cloned().collect();
        finalizers::replace(&mut document, all);
    }
    for field in old.as_object().into_iter().flat_map(Map::keys).filter(|field| *field != "metadata") {
        remove(&mut document, field);
    }

    let mut edited = remove(&mut new, "metadata").unwrap_or_default();
    let metadata = &mut document["metadata"];
    let entries_of = |map: Option<Value>| map.and_then(|map| map.as_object().cloned()).unwrap_or_default();

    let mut annotations = entries_of(remove(metadata, "annotations"));
    annotations.retain(|key, _| is_controller_annotation(key));
    annotations.extend(entries_of(remove(&mut edited, "annotations")));
    set(metadata, "annotations", (!annotations.is_empty()).then(|| annotations.into()));
    set(metadata, "labels", remove(&mut edited, "labels"));

    for (field, value) in entries_of(Some(new)) {
        document[field] = value;
    }
    document
}

/// Returns the [`content`] with the owners and all finalizers, which decide when the object is deleted.
pub(crate) fn content_and_lifecycle(mut document: Value) -> Value {
    let fields = ["ownerReferences", "finalizers"].map(|field| (field, remove(&mut document["metadata"], field)));

    let mut shown = content(document);
    for (field, value) in fields {
        set(&mut shown["metadata"], field, value);
    }
    shown
}

/// Returns the values of the protobuf fields that this release does not know.
pub(crate) fn unknown_fields(value: &Value) -> Vec<&Value> {
    match value {
        Value::Object(fields) => fields
            .iter()
            .flat_map(|(name, field)| if name.starts_with('#') { vec![field] } else { unknown_fields(field) })
            .collect(),
        _ => items(value).iter().flat_map(unknown_fields).collect(),
    }
}

fn is_node(document: &Value) -> bool {
    let has_group = document["apiVersion"].as_str().is_some_and(|version| version.contains('/'));
    document["kind"] == "Node" && !has_group
}

/// Removes nulls and empty lists, which protobuf cannot tell from absent fields.
fn remove_unset(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null() && !field.as_array().is_some_and(Vec::is_empty));
            fields.values_mut().for_each(remove_unset);
        }
        Value::Array(list) => list.iter_mut().for_each(remove_unset),
        _ => {}
    }
}

pub(crate) fn is_controller_annotation(key: &str) -> bool {
    CONTROLLER_ANNOTATIONS.iter().any(|prefix| key.starts_with(prefix))
}

/// Returns the items of a list, or none for any other value.
pub(crate) fn items(list: &Value) -> &[Value] {
    list.as_array().map_or_default(Vec::as_slice)
}

pub(crate) fn remove(object: &mut Value, field: &str) -> Option<Value> {
    object.as_object_mut()?.remove(field)
}

/// Sets a field of an object, or removes it if there is no value.
pub(crate) fn set(object: &mut Value, field: &str, value: Option<Value>) {
    let Value::Object(fields) = object else { return };
    match value {
        Some(value) => fields.insert(field.to_owned(), value),
        None => fields.remove(field),
    };
}
