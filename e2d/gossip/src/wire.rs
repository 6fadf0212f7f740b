//! Version 1 of the message format inside an encrypted packet.
//!
//! A message is a kind byte followed by postcard-encoded fields, or by an unmodified foca packet. Unknown kinds and
//! trailing bytes are counted and ignored, so later releases can add kinds and append fields. Any other change needs
//! a new version byte in the header.

use crate::identity::Identity;
use crate::items::Head;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::net::SocketAddr;

/// A value whose echo proves that the sender recently received a packet sent to `addr`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Challenge {
    pub(crate) number: u64,
    pub(crate) addr: SocketAddr,
}

/// Starts a handshake with the process at an address. It is the only message that may omit the receiver's boot ID.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Hello {
    pub(crate) challenge: Challenge,
    pub(crate) from: Identity,
}

/// The reply to a hello, addressed to the initiator's boot ID. Without `echo`, it only reports the bump (generation
/// number) that the receiver must exceed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HelloReply {
    pub(crate) echo: Option<Challenge>,
    /// The responder's own challenge, if it has no session with the initiator yet.
    pub(crate) challenge: Option<Challenge>,
    pub(crate) from: Identity,
    /// The receiver must raise its bump (generation number) above this to supersede the known process with its address
    /// or node ID.
    pub(crate) exceed: Option<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WireItem<'a> {
    pub(crate) head: Head,
    /// How long the sender has considered the item's origin down.
    pub(crate) gone_for_secs: u16,
    #[serde(borrow)]
    pub(crate) body: Blob<'a>,
}

/// A batch of items. `hot` marks new updates, which nodes in a large cluster forward immediately.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ItemBatch<'a> {
    pub(crate) hot: bool,
    #[serde(borrow)]
    pub(crate) words: Vec<WireItem<'a>>,
}

/// Starts an anti-entropy round. The receiver responds only if its own hashes differ.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Digest {
    /// The root hash of the sender's items.
    pub(crate) items: u64,
    /// The hash of the members that the sender considers alive.
    pub(crate) live: u64,
}

/// The keys and versions of all of the sender's items in the hash buckets selected by `mask`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Heads {
    pub(crate) mask: u64,
    pub(crate) heads: Vec<Head>,
}

/// A request or response: the request ID and an opaque body.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Exchange<'a> {
    pub(crate) id: u64,
    #[serde(borrow)]
    pub(crate) body: Blob<'a>,
}

/// A borrowed byte slice that is serialized in one piece rather than byte by byte.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Blob<'a>(pub(crate) &'a [u8]);

impl Serialize for Blob<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self.0)
    }
}

impl<'de: 'a, 'a> Deserialize<'de> for Blob<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        <&[u8]>::deserialize(deserializer).map(Self)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Message<'a> {
    Hello(Hello),
    HelloReply(HelloReply),
    /// An unmodified foca packet.
    Swim(&'a [u8]),
    Items(ItemBatch<'a>),
    Digest(Digest),
    /// The sender's bucket hashes, sent when the root hashes differ.
    BucketHashes(Blob<'a>),
    /// The keys and versions of the sender's items, sent when hashes differ. The receiver pushes its newer items and
    /// pulls those that it lacks.
    Heads(Heads),
    /// Requests the items with these node IDs and topics.
    Pull(Vec<(e2d_core::base::id::NodeId, u8)>),
    Question(Exchange<'a>),
    Answer(Exchange<'a>),
    /// The sender's live members, sent when the membership hashes differ.
    Members(Vec<foca::Member<Identity>>),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DecodeError {
    UnknownKind,
    Malformed,
}

const HELLO: u8 = 1;
const HELLO_REPLY: u8 = 2;
const SWIM: u8 = 3;
const ITEMS: u8 = 4;
const DIGEST: u8 = 5;
const BUCKET_HASHES: u8 = 6;
const HEADS: u8 = 7;
const PULL: u8 = 8;
const QUESTION: u8 = 9;
const ANSWER: u8 = 10;
const MEMBERS: u8 = 11;

impl<'a> Message<'a> {
    pub(crate) fn encode(&self) -> Vec<u8> {
        match self {
            Self::Hello(fields) => with_kind(HELLO, fields),
            Self::HelloReply(fields) => with_kind(HELLO_REPLY, fields),
            Self::Swim(packet) => [&[SWIM], *packet].concat(),
            Self::Items(fields) => with_kind(ITEMS, fields),
            Self::Digest(fields) => with_kind(DIGEST, fields),
            Self::BucketHashes(hashes) => with_kind(BUCKET_HASHES, hashes),
            Self::Heads(fields) => with_kind(HEADS, fields),
            Self::Pull(keys) => with_kind(PULL, keys),
            Self::Question(fields) => with_kind(QUESTION, fields),
            Self::Answer(fields) => with_kind(ANSWER, fields),
            Self::Members(members) => with_kind(MEMBERS, members),
        }
    }

    pub(crate) fn decode(payload: &'a [u8]) -> Result<Self, DecodeError> {
        let (kind, fields) = payload.split_first().ok_or(DecodeError::Malformed)?;
        match *kind {
            HELLO => read(fields).map(Self::Hello),
            HELLO_REPLY => read(fields).map(Self::HelloReply),
            SWIM => Ok(Self::Swim(fields)),
            ITEMS => read(fields).map(Self::Items),
            DIGEST => read(fields).map(Self::Digest),
            BUCKET_HASHES => read(fields).map(Self::BucketHashes),
            HEADS => read(fields).map(Self::Heads),
            PULL => read(fields).map(Self::Pull),
            QUESTION => read(fields).map(Self::Question),
            ANSWER => read(fields).map(Self::Answer),
            MEMBERS => read(fields).map(Self::Members),
            _ => Err(DecodeError::UnknownKind),
        }
    }
}

fn with_kind(kind: u8, fields: &impl Serialize) -> Vec<u8> {
    // Serializing these types into a vector cannot fail.
    postcard::to_vec(&(kind, fields)).unwrap_or_default()
}

/// Decodes the known fields and ignores trailing bytes.
fn read<'a, T: Deserialize<'a>>(fields: &'a [u8]) -> Result<T, DecodeError> {
    postcard::take_from_bytes(fields).map(|(value, _)| value).map_err(|_| DecodeError::Malformed)
}

#[cfg(test)]
mod tests;
