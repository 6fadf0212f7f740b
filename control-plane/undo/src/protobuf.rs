//! Reads and edits protobuf messages by field number. Unlike generated types, this preserves unknown fields.

use prost::encoding::{WireType, decode_key, decode_varint, encode_key, encode_varint};

/// Starts each object that the API server stores as protobuf. A `runtime.Unknown` message follows.
pub(crate) const MAGIC: &[u8] = b"k8s\0";

/// Field numbers of `ObjectMeta`, which is field 1 of every object.
pub(crate) mod meta {
    pub(crate) const UID: u32 = 5;
    pub(crate) const DELETION_TIMESTAMP: u32 = 9;
    pub(crate) const DELETION_GRACE_PERIOD: u32 = 10;
    pub(crate) const LABELS: u32 = 11;
    pub(crate) const ANNOTATIONS: u32 = 12;
    pub(crate) const OWNERS: u32 = 13;
    pub(crate) const FINALIZERS: u32 = 14;
    pub(crate) const MANAGED_FIELDS: u32 = 17;
    /// A field of `OwnerReference`.
    pub(crate) const OWNER_UID: u32 = 4;
}

/// Returns the `runtime.Unknown` message of a decrypted value, if that is protobuf. Its field 1 has the API version and
/// the kind, and its field 2 is the object.
pub(crate) fn envelope(plain: &[u8]) -> Option<Message<'_>> {
    plain.strip_prefix(MAGIC).map(Message)
}

/// Returns the value to store for an envelope with another object in it.
pub(crate) fn repack(envelope: Message<'_>, body: &[u8]) -> Vec<u8> {
    [MAGIC, &envelope.with(2, body)].concat()
}

/// A message, or the content of one field. Reading ends at the first malformed field.
#[derive(Clone, Copy, Default)]
pub(crate) struct Message<'a>(pub(super) &'a [u8]);

impl<'a> Message<'a> {
    pub(crate) fn all(self, number: u32) -> impl Iterator<Item = Self> {
        self.fields().filter(move |(found, ..)| *found == number).map(|(_, content, _)| content)
    }

    /// Returns a field, which is empty if it is absent.
    pub(crate) fn get(self, number: u32) -> Self {
        self.all(number).last().unwrap_or_default()
    }

    pub(crate) fn has(self, number: u32) -> bool {
        self.all(number).next().is_some()
    }

    /// Looks up a key in a map field.
    pub(crate) fn entry(self, number: u32, key: &str) -> Option<Self> {
        self.all(number).find(|entry| entry.get(1).0 == key.as_bytes()).map(|entry| entry.get(2))
    }

    pub(crate) fn is_well_formed(self) -> bool {
        self.fields().map(|(.., encoded)| encoded.len()).sum::<usize>() == self.0.len()
    }

    pub(crate) fn text(self) -> String {
        String::from_utf8_lossy(self.0).into_owned()
    }

    pub(crate) fn integer(mut self) -> u64 {
        decode_varint(&mut self.0).unwrap_or_default()
    }

    /// Returns the message with only the fields for which `keep` holds.
    pub(crate) fn retain(self, keep: impl Fn(u32, Self) -> bool) -> Vec<u8> {
        self.fields()
            .filter(|(number, content, _)| keep(*number, *content))
            .flat_map(|(.., encoded)| encoded)
            .copied()
            .collect()
    }

    /// Returns the message with new content in a length-delimited field.
    pub(crate) fn with(self, number: u32, content: &[u8]) -> Vec<u8> {
        let mut message = self.retain(|other, _| other < number);
        encode_key(number, WireType::LengthDelimited, &mut message);
        encode_varint(content.len() as u64, &mut message);
        [&message, content, &self.retain(|other, _| other > number)].concat()
    }

    /// Yields each field's number, content and whole encoding.
    pub(crate) fn fields(mut self) -> impl Iterator<Item = (u32, Self, &'a [u8])> {
        std::iter::from_fn(move || {
            let start = self.0;
            let (number, wire_type) = decode_key(&mut self.0).ok()?;
            let length = match wire_type {
                WireType::Varint => self.0.iter().position(|byte| *byte < 0x80)? + 1,
                WireType::LengthDelimited => decode_varint(&mut self.0).ok()?.try_into().ok()?,
                WireType::SixtyFourBit => 8,
                WireType::ThirtyTwoBit => 4,
                WireType::StartGroup | WireType::EndGroup => return None,
            };
            let content = self.0.split_off(..length)?;
            Some((number, Self(content), &start[..start.len() - self.0.len()]))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::samples::{body, stored};

    #[test]
    fn rewriting_a_field_reproduces_the_api_servers_bytes() {
        for sample in ["service", "set", "volume-delete", "claim-bound", "ports-32767"] {
            let stored = stored(sample);
            let body = body(&stored);

            for number in 1..=3 {
                let without = body.retain(|other, _| other != number);
                assert!(without.len() < body.0.len());
                assert_eq!(Message(&without).with(number, body.get(number).0), body.0, "{sample}");
            }
        }
    }

    #[test]
    fn a_truncated_field_is_not_read() {
        let stored = stored("service");
        let whole = body(&stored);

        for length in 0..whole.0.len() {
            let truncated = Message(&whole.0[..length]);
            assert!(truncated.fields().all(|(number, content, _)| content.0 == whole.get(number).0), "{length}");
        }
    }
}
