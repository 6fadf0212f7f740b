//! Compares two values without decoding them, because most writes of a day only change a status.

use super::{is_controller_annotation, schema};
use crate::protobuf::{self, Message, meta};
use serde_json::value::RawValue;
use std::collections::BTreeMap;

const METADATA: u32 = 1;

/// Field numbers of `ManagedFieldsEntry`.
mod entry {
    pub(super) const MANAGER: u32 = 1;
    pub(super) const OPERATION: u32 = 2;
    pub(super) const TIME: u32 = 4;
    pub(super) const SUBRESOURCE: u32 = 8;
}

/// Returns whether two decrypted values are known to have the same `content`.
pub(crate) fn have_same_content(old: &[u8], new: &[u8]) -> bool {
    let (Some(old), Some(new)) = (protobuf::envelope(old), protobuf::envelope(new)) else {
        return json_content(old).is_some_and(|old| Some(old) == json_content(new));
    };

    let fields = schema::kind(&new.get(1).get(1).text(), &new.get(1).get(2).text()).unwrap_or_default();
    let status = fields.iter().find(|field| field.name == "status").map(|field| field.number);
    content_fields(old.get(2), status).eq(content_fields(new.get(2), status))
}

/// Returns the text of a JSON object's fields, without its status, and of its labels and annotations.
fn json_content(json: &[u8]) -> Option<[BTreeMap<&str, &str>; 2]> {
    let mut object = json_fields(std::str::from_utf8(json).ok()?)?;
    object.remove("status");

    let mut metadata = json_fields(object.remove("metadata")?)?;
    metadata.retain(|name, _| matches!(*name, "labels" | "annotations"));
    Some([object, metadata])
}

fn json_fields(json: &str) -> Option<BTreeMap<&str, &str>> {
    let fields: BTreeMap<&str, &RawValue> = serde_json::from_str(json).ok()?;
    Some(fields.into_iter().map(|(name, value)| (name, value.get())).collect())
}

fn content_fields(body: Message<'_>, status: Option<u32>) -> impl Iterator<Item = &[u8]> {
    let metadata = body.get(METADATA).fields().filter(|(number, value, _)| match *number {
        meta::LABELS => true,
        meta::ANNOTATIONS => !is_controller_annotation(&value.get(1).text()),
        _ => false,
    });
    let others = body.fields().filter(move |(number, ..)| *number != METADATA && Some(*number) != status);
    metadata.chain(others).map(|(.., encoded)| encoded)
}

/// Returns the manager of a write, if the write has added or dated its entry in `managedFields`.
pub(crate) fn manager(old: &[u8], new: &[u8]) -> Option<String> {
    let old = protobuf::envelope(old)?.get(2).get(METADATA);
    let new = protobuf::envelope(new)?.get(2).get(METADATA);

    let is_new = |entry: &Message<'_>| !old.all(meta::MANAGED_FIELDS).any(|earlier| is_same_write(earlier, *entry));
    let mut written = new.all(meta::MANAGED_FIELDS).filter(is_new);

    let only = written.next().filter(|_| written.next().is_none())?;
    (only.get(entry::SUBRESOURCE).0 != b"status").then(|| only.get(entry::MANAGER).text())
}

fn is_same_write(one: Message<'_>, other: Message<'_>) -> bool {
    let fields = [entry::MANAGER, entry::OPERATION, entry::TIME, entry::SUBRESOURCE];
    fields.into_iter().all(|number| one.get(number).0 == other.get(number).0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::samples::stored;

    #[test]
    fn only_a_change_of_content_counts() {
        assert!(have_same_content(&stored("claim-bound"), &stored("claim-terminating")));
        assert!(have_same_content(&stored("volume-delete"), &stored("volume-released")));
        assert!(!have_same_content(&stored("volume-delete"), &stored("volume-retain")));
        assert!(!have_same_content(&stored("deployment"), &stored("deployment-edited")));
    }

    #[test]
    fn a_custom_resource_changes_with_anything_but_its_status_and_bookkeeping() {
        let old = r#"{"metadata":{"generation":1,"labels":{"a":"1"}},"spec":{"b":2},"status":{"c":3}}"#;
        let is_same_after = |from, to| have_same_content(old.as_bytes(), old.replace(from, to).as_bytes());

        assert!(is_same_after(r#""c":3"#, r#""c":4"#));
        assert!(is_same_after(r#""generation":1"#, r#""generation":2"#));
        assert!(!is_same_after(r#""a":"1""#, r#""a":"2""#));
        assert!(!is_same_after(r#""b":2"#, r#""b":3"#));
        assert!(!have_same_content(b"", b""), "an unreadable object may have been edited");
    }

    #[test]
    fn a_manager_is_named_only_if_its_entry_shows_the_write() {
        assert_eq!(manager(&stored("deployment"), &stored("deployment-edited")).unwrap(), "kubectl-set");

        // The scale subresource records no time.
        assert_eq!(manager(&stored("deployment-3"), &stored("deployment-4")), None);
    }
}
