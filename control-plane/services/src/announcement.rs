//! The gossip item in which an advertiser lists its services.
//!
//! The encoding is postcard. Readers ignore trailing bytes, so a later version can append fields; any other change
//! needs a new topic.

use crate::service::{MAX_SERVICES, Name};
use serde::{Deserialize, Serialize};
use std::num::NonZeroU16;

/// The services of one advertiser. They all use the advertiser's address.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Announcement(pub Vec<Instance>);

/// One service of an advertiser.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Instance {
    pub name: Name,
    pub port: NonZeroU16,
    /// Whether the check passes.
    pub is_healthy: bool,
}

impl Announcement {
    /// The gossip topic of this format.
    pub const TOPIC: u8 = 1;

    /// Returns the item's body.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        // Strings, integers and booleans always serialize.
        postcard::to_vec(&self.0).unwrap_or_default()
    }

    /// Returns `None` unless every name and port, and the number of services, is valid.
    pub(crate) fn decode(body: &[u8]) -> Option<Self> {
        let (count, _) = postcard::take_from_bytes::<usize>(body).ok()?;
        if count > MAX_SERVICES { None } else { postcard::from_bytes(body).ok().map(Self) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn announcement(count: usize) -> Announcement {
        Announcement(vec![
            Instance { name: Name("db".into()), port: 5432.try_into().unwrap(), is_healthy: true };
            count
        ])
    }

    #[test]
    fn the_encoding_is_stable_and_extensible() {
        assert_eq!(announcement(1).encode(), b"\x01\x02db\xb8\x2a\x01");
        assert_eq!(Announcement::decode(b"\x01\x02db\xb8\x2a\x01later"), Some(announcement(1)));
    }

    #[test]
    fn invalid_announcements_are_rejected() {
        assert!(Announcement::decode(&announcement(MAX_SERVICES).encode()).is_some());
        let too_many = announcement(MAX_SERVICES + 1).encode();
        for body in [&too_many[..], b"", b"\x01\x02db", b"\x01\x03a.b\x50\x01", b"\x01\x02db\x00\x01", &[0xff; 16]] {
            assert_eq!(Announcement::decode(body), None, "{body:?}");
        }
    }
}
