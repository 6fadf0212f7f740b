//! Edits decrypted values, keeping their format and unknown fields. Field numbers are those of `document/schema.txt`.

#[cfg(test)]
mod tests;

use super::document::{self, remove, set};
use super::protobuf::{self, Message, meta};
use anyhow::Result;
use serde_json::Value;

const JSON: &str = "application/json";
const PROTOBUF: &str = "application/vnd.kubernetes.protobuf";
const METADATA: u32 = 1;
const SPEC: u32 = 2;
const STATUS: u32 = 3;

/// Removes a claim's volume name, binding annotations and status, so that it gets a new volume.
pub(crate) fn unbind_claim(plain: &[u8]) -> Result<Vec<u8>> {
    const VOLUME_NAME: u32 = 3;
    let is_binding = |key: &str| key.starts_with("pv.kubernetes.io/") || key == "volume.kubernetes.io/selected-node";

    let in_protobuf = |body: Message<'_>| {
        let metadata =
            body.get(METADATA).retain(|number, entry| number != meta::ANNOTATIONS || !is_binding(&entry.get(1).text()));
        let spec = body.get(SPEC).retain(|number, _| number != VOLUME_NAME);

        let body = body.retain(|number, _| number != STATUS);
        let body = Message(&body).with(METADATA, &metadata);
        Message(&body).with(SPEC, &spec)
    };

    edit(plain, in_protobuf, |claim| {
        if let Some(Value::Object(annotations)) = claim.pointer_mut("/metadata/annotations") {
            annotations.retain(|key, _| !is_binding(key));
        }
        remove(&mut claim["spec"], "volumeName");
        remove(claim, "status");
    })
}

/// Sets a volume's reclaim policy to `Retain`.
pub(crate) fn retain_volume(plain: &[u8]) -> Result<Vec<u8>> {
    const RECLAIM_POLICY: u32 = 5;

    edit(
        plain,
        |body| body.with(SPEC, &body.get(SPEC).with(RECLAIM_POLICY, b"Retain")),
        |volume| set(&mut volume["spec"], "persistentVolumeReclaimPolicy", Some("Retain".into())),
    )
}

/// Removes what a delete request adds to an object's metadata.
pub(crate) fn clear_deletion(plain: &[u8]) -> Result<Vec<u8>> {
    let is_from_request = |finalizer: &str| matches!(finalizer, "foregroundDeletion" | "orphan");

    let in_protobuf = |body: Message<'_>| {
        let metadata = body.get(METADATA).retain(|number, content| match number {
            meta::DELETION_TIMESTAMP | meta::DELETION_GRACE_PERIOD => false,
            meta::FINALIZERS => !is_from_request(&content.text()),
            _ => true,
        });
        body.with(METADATA, &metadata)
    };

    edit(plain, in_protobuf, |object| {
        let metadata = &mut object["metadata"];
        remove(metadata, "deletionTimestamp");
        remove(metadata, "deletionGracePeriodSeconds");
        remove_items(metadata, "finalizers", |finalizer| finalizer.as_str().is_some_and(is_from_request));

        // Many operators reconcile a custom resource only when its generation changes.
        if let Some(generation) = metadata["generation"].as_i64() {
            metadata["generation"] = generation.saturating_add(1).into();
        }
    })
}

/// Gives a custom resource a higher generation than the one that it replaces, so that its operator notices it.
pub(crate) fn raise_generation(plain: &[u8], replaced: &Value) -> Result<Vec<u8>> {
    let generation = |object: &Value| object["metadata"]["generation"].as_i64().unwrap_or_default();

    edit(
        plain,
        |body| body.0.to_vec(),
        |object| {
            object["metadata"]["generation"] = generation(object).max(generation(replaced)).saturating_add(1).into();
        },
    )
}

pub(crate) fn remove_owner(plain: &[u8], uid: &str) -> Result<Vec<u8>> {
    let in_protobuf = |body: Message<'_>| {
        let is_other = |owner: Message<'_>| owner.get(meta::OWNER_UID).0 != uid.as_bytes();
        let metadata = body.get(METADATA).retain(|number, content| number != meta::OWNERS || is_other(content));
        body.with(METADATA, &metadata)
    };

    edit(plain, in_protobuf, |object| {
        remove_items(&mut object["metadata"], "ownerReferences", |owner| owner["uid"] == uid);
    })
}

/// Returns an object as the body of an API request, and its content type.
pub(crate) fn request_body(plain: &[u8]) -> Result<(Vec<u8>, &'static str)> {
    if protobuf::envelope(plain).is_some() {
        return Ok((plain.to_vec(), PROTOBUF));
    }
    Ok((serde_json::to_vec(&document::parse(plain)?)?, JSON))
}

/// Applies whichever edit suits the value's format.
fn edit(
    plain: &[u8],
    in_protobuf: impl FnOnce(Message<'_>) -> Vec<u8>,
    in_document: impl FnOnce(&mut Value),
) -> Result<Vec<u8>> {
    if let Some(envelope) = protobuf::envelope(plain) {
        // An edit would silently drop everything after a malformed field.
        document::parse(plain)?;
        return Ok(protobuf::repack(envelope, &in_protobuf(envelope.get(2))));
    }

    let mut object = document::parse_verbatim(plain)?;
    in_document(&mut object);
    Ok(document::encode_like(plain, &object))
}

/// Also removes the list if it ends up empty.
fn remove_items(object: &mut Value, field: &str, is_unwanted: impl Fn(&Value) -> bool) {
    let Some(Value::Array(list)) = object.get_mut(field) else { return };

    list.retain(|item| !is_unwanted(item));
    if list.is_empty() {
        remove(object, field);
    }
}
