//! Compares two protobuf values without decoding them, because most writes of a day only change a status.

use super::{is_controller_annotation, schema};
use crate::protobuf::{self, Message, meta};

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
    let (Some(old), Some(new)) = (protobuf::envelope(old), protobuf::envelope(new)) else { return false };

    let fields = schema::kind(&new.get(1).get(1).text(), &new.get(1).get(2).text()).unwrap_or_default();
    let status = fields.iter().find(|field| field.name == "status").map(|field| field.number);
    content_fields(old.get(2), status).eq(content_fields(new.get(2), status))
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
    fn a_manager_is_named_only_if_its_entry_shows_the_write() {
        assert_eq!(manager(&stored("deployment"), &stored("deployment-edited")).unwrap(), "kubectl-set");

        // The scale subresource records no time.
        assert_eq!(manager(&stored("deployment-3"), &stored("deployment-4")), None);
    }
}
