//! Object keys of snapshots.
//!
//! A key is `archives/<epoch>/<revision>-<nonce>` plus a suffix for each part. Numbers are padded to 20 digits so
//! that keys sort by epoch and revision. All keys derive from these three values; no object refers to another's
//! location.

use crate::store::Key;
use e2d_core::base::id::{Epoch, Nonce, Revision};
use std::fmt;

/// The key prefix of all snapshots.
pub const PREFIX: &str = "archives/";
const DIGITS: usize = 20;

/// A snapshot's name, which determines its object keys and its sort order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SnapshotName {
    pub epoch: Epoch,
    /// The revision in the manifest. Never negative.
    pub revision: Revision,
    /// Distinguishes snapshots of the same revision.
    pub nonce: Nonce,
}

/// One of the objects that make up a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Part {
    /// The compressed database.
    Data,
    /// The compressed and encrypted database.
    EncryptedData,
    /// The snapshot's metadata. A snapshot exists only once its manifest is written.
    Manifest,
    /// The latest verification result.
    Check,
    /// The wrapped data key of an encrypted snapshot.
    Key,
}

const SUFFIXES: [(Part, &str); 5] = [
    (Part::EncryptedData, ".db.zst.enc"),
    (Part::Data, ".db.zst"),
    (Part::Manifest, ".manifest"),
    (Part::Check, ".check"),
    (Part::Key, ".key"),
];

impl SnapshotName {
    #[must_use]
    pub fn key(&self, part: Part) -> Key {
        let suffix = SUFFIXES.iter().find(|(other, _)| *other == part).map_or("", |(_, suffix)| suffix);
        Key::trusted(format!("{self}{suffix}"))
    }

    /// Returns the key prefix of an epoch's snapshots, with a trailing slash.
    #[must_use]
    pub fn epoch_prefix(epoch: Epoch) -> String {
        format!("{PREFIX}{:0DIGITS$}/", epoch.0)
    }

    /// Parses an object key. Returns `None` unless [`Self::key`] could have produced it.
    #[must_use]
    pub fn parse(key: &Key) -> Option<(Self, Part)> {
        let text = key.as_str().strip_prefix(PREFIX)?;
        let (text, part) = SUFFIXES.iter().find_map(|(part, suffix)| Some((text.strip_suffix(suffix)?, *part)))?;
        let (epoch, rest) = text.split_once('/')?;
        let (revision, nonce) = rest.split_once('-')?;
        let digits = |text: &str| text.len() == DIGITS && text.bytes().all(|byte| byte.is_ascii_digit());
        if !digits(epoch) || !digits(revision) {
            return None;
        }
        let name = Self {
            epoch: Epoch(epoch.parse().ok()?),
            revision: Revision(revision.parse().ok()?),
            nonce: nonce.parse().ok()?,
        };
        // Reject non-canonical keys, such as one with an upper-case nonce.
        (name.key(part) == *key).then_some((name, part))
    }
}

impl fmt::Display for SnapshotName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let revision = u64::try_from(self.revision.0).unwrap_or_default();
        write!(f, "{}{revision:0DIGITS$}-{}", Self::epoch_prefix(self.epoch), self.nonce)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn name(epoch: u64, revision: i64, nonce: u128) -> SnapshotName {
        SnapshotName { epoch: Epoch(epoch), revision: Revision(revision), nonce: Nonce(nonce) }
    }

    #[test]
    fn snapshot_keys_have_a_fixed_width() {
        let key = name(2, 1_000_000_014, 0xab).key(Part::Manifest);
        assert_eq!(
            key.as_str(),
            "archives/00000000000000000002/00000000001000000014-000000000000000000000000000000ab.manifest"
        );
    }

    #[test]
    fn parse_rejects_non_canonical_keys() {
        let good = name(1, 2, 0xab).key(Part::Data).to_string();
        for wrong in [
            good.replace("ab.db", "AB.db"),
            good.replace(".db.zst", ".db.zst.tmp"),
            good.replace(".db.zst", ""),
            good.replacen("0000", "000", 1),
            good.replacen("archives", "archive", 1),
            good.replacen("/0", "/+", 1),
            good.replace("00000000000000000001/", "99999999999999999999/"),
            good.replace("00000000000000000002-", "09999999999999999999-"),
        ] {
            assert_eq!(SnapshotName::parse(&Key::new(wrong.as_str()).unwrap()), None, "{wrong}");
        }
    }

    proptest! {
        /// A store listing must be sorted by epoch and revision.
        #[test]
        fn keys_sort_like_names_and_round_trip(
            a in (any::<u64>(), 0..i64::MAX, any::<u128>()),
            b in (any::<u64>(), 0..i64::MAX, any::<u128>()),
        ) {
            let (a, b) = (name(a.0, a.1, a.2), name(b.0, b.1, b.2));
            prop_assert_eq!(a.cmp(&b), a.key(Part::Manifest).cmp(&b.key(Part::Manifest)));
            for part in [Part::Data, Part::EncryptedData, Part::Manifest, Part::Check, Part::Key] {
                prop_assert_eq!(SnapshotName::parse(&a.key(part)), Some((a, part)));
            }
        }
    }
}
