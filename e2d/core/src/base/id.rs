//! Typed identifiers, so that a node ID cannot be passed as a member ID.
//!
//! Only etcd's own IDs derive from an address or a clock (see [`crate::base::raft_id`]).

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::str::FromStr;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{text:?} is not a {kind}: expected {expected}")]
pub struct ParseIdError {
    /// The expected kind of ID, for example `node id`.
    pub kind: &'static str,
    /// The input, truncated to 80 characters.
    pub text: String,
    /// A description of the valid format.
    pub expected: &'static str,
}

impl ParseIdError {
    fn new(kind: &'static str, text: &str, expected: &'static str) -> Self {
        Self { kind, text: text.chars().take(80).collect(), expected }
    }
}

/// Implements serde for an ID: as text in human-readable formats (JSON), and as its raw value in binary ones.
macro_rules! text_or_bits {
    ($name:ident, $bits:ty) => {
        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                if serializer.is_human_readable() { serializer.collect_str(self) } else { self.0.serialize(serializer) }
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                if !deserializer.is_human_readable() {
                    return <$bits>::deserialize(deserializer).map(Self);
                }
                String::deserialize(deserializer)?.parse().map_err(D::Error::custom)
            }
        }
    };
}

/// Defines a 64-bit ID that is displayed as 16 lower-case hexadecimal digits, like etcd's own IDs.
macro_rules! hex64 {
    ($(#[$doc:meta])* $name:ident, $kind:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub u64);

        text_or_bits!($name, u64);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{:016x}", self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{self}")
            }
        }

        impl FromStr for $name {
            type Err = ParseIdError;

            fn from_str(text: &str) -> Result<Self, Self::Err> {
                const EXPECTED: &str = "1 to 16 hexadecimal digits";
                let fail = || ParseIdError::new($kind, text, EXPECTED);
                if text.is_empty() || text.len() > 16 || !text.bytes().all(|b| b.is_ascii_hexdigit()) {
                    return Err(fail());
                }
                u64::from_str_radix(text, 16).map(Self).map_err(|_| fail())
            }
        }
    };
}

/// Defines a 128-bit random ID that is displayed as 32 lower-case hexadecimal digits.
macro_rules! hex128 {
    ($(#[$doc:meta])* $name:ident, $kind:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub u128);

        text_or_bits!($name, u128);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{:032x}", self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{self}")
            }
        }

        impl FromStr for $name {
            type Err = ParseIdError;

            fn from_str(text: &str) -> Result<Self, Self::Err> {
                let fail = || ParseIdError::new($kind, text, "32 hexadecimal digits");
                if text.len() != 32 || !text.bytes().all(|b| b.is_ascii_hexdigit()) {
                    return Err(fail());
                }
                u128::from_str_radix(text, 16).map(Self).map_err(|_| fail())
            }
        }
    };
}

hex64!(
    /// Identifies a node by its data directory. It is random and stored on the disk, so a new disk is a new node.
    NodeId,
    "node id"
);
hex64!(
    /// Identifies one run of the e2d process. It is generated at startup and not reused after a restart.
    BootId,
    "boot id"
);
hex64!(
    /// etcd's member ID. Two clusters never share one, because their cluster tokens differ.
    MemberId,
    "member id"
);
hex64!(
    /// etcd's cluster ID.
    ClusterId,
    "cluster id"
);
hex128!(
    /// Identifies one logical cluster across all its restores.
    LineageId,
    "lineage id"
);
hex128!(
    /// A random number that makes a claim, or a write of the lineage object, unique.
    Nonce,
    "nonce"
);

/// The number of an etcd cluster within its lineage. The first is 1; 0 means that no epoch is known.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Epoch(pub u64);

impl Epoch {
    #[must_use]
    pub fn next(self) -> Self {
        Self(self.0.saturating_add(1))
    }
}

impl fmt::Display for Epoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// etcd's keyspace revision. It starts at 1 and increases with each transaction that changes a key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Revision(pub i64);

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A SHA-256 digest, written as 64 lower-case hexadecimal digits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Digest(pub [u8; 32]);

text_or_bits!(Digest, [u8; 32]);

impl Digest {
    /// Returns the SHA-256 of `bytes`.
    #[must_use]
    pub fn of(bytes: &[u8]) -> Self {
        let mut out = [0; 32];
        out.copy_from_slice(aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, bytes).as_ref());
        Self(out)
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl fmt::Debug for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

impl FromStr for Digest {
    type Err = ParseIdError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut out = [0; 32];
        hex::decode_to_slice(text, &mut out).map_err(|_| ParseIdError::new("digest", text, "64 hexadecimal digits"))?;
        Ok(Self(out))
    }
}

/// Identifies a snapshot by the SHA-256 of its manifest, so that an ID always refers to the same content.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct SnapshotId(pub Digest);

impl fmt::Display for SnapshotId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_round_trip_as_text_and_binary() {
        let id = LineageId(0x00ab_0000_0000_0000_0000_0000_0000_0001);
        assert_eq!(serde_json::to_string(&id).unwrap(), "\"00ab0000000000000000000000000001\"");
        assert_eq!(serde_json::from_str::<LineageId>(&serde_json::to_string(&id).unwrap()).unwrap(), id);
        let wire = postcard::to_vec(&NodeId(7)).unwrap();
        assert_eq!((wire.len(), postcard::from_bytes::<NodeId>(&wire).unwrap()), (1, NodeId(7)));
        let digest = Digest::of(b"");
        assert!(digest.to_string().starts_with("e3b0c44298fc1c14"));
        assert_eq!(digest.to_string().parse::<Digest>().unwrap(), digest);
    }

    #[test]
    fn parse_error_names_the_input() {
        let error = "12xy".parse::<NodeId>().unwrap_err().to_string();
        assert_eq!(error, "\"12xy\" is not a node id: expected 1 to 16 hexadecimal digits");
        assert!("é".repeat(32).parse::<Digest>().is_err());
    }
}
