//! Object keys of deltas.
//!
//! A key is `segments/<epoch>/<cluster id>/<last>-<follows>-<seconds>-<writer>` plus a suffix. The last revision
//! comes first, so a listing that starts after a revision returns exactly the deltas that extend past it.

use super::FOLDER;
use crate::keys::{KeyPlace, Keys};
use crate::store::{Entry, Key, Store, StoreError, each};
use e2d_core::id::{ClusterId, Epoch, Nonce, Revision};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::fmt;

/// The key prefix of the delta writers' data keys.
const KEYS: &str = "keys/";
const DIGITS: usize = 20;
const SECONDS_DIGITS: usize = 12;
const CLEAR: &str = ".zst";
const ENCRYPTED: &str = ".zst.enc";

/// Identifies the deltas of one etcd cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Stream {
    pub epoch: Epoch,
    /// etcd's cluster ID, which is unique across epochs and lineages.
    pub cluster: ClusterId,
}

/// A delta's name, which encodes its revision range and determines its object key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SegmentName {
    pub stream: Stream,
    /// The delta's last revision.
    pub last: Revision,
    /// The revision just before the delta's first.
    pub follows: Revision,
    /// When the writer saw the last change, in Unix seconds on its own clock, rounded up.
    pub written_at: i64,
    /// Identifies the writer. Each has a fresh nonce.
    pub writer: Nonce,
    pub encrypted: bool,
}

impl Stream {
    pub(crate) fn folder(self, root: &str) -> String {
        format!("{root}{:0DIGITS$}/{}/", self.epoch.0, self.cluster)
    }

    /// Returns the location of a writer's data key.
    pub(super) fn key_place(self, writer: Nonce) -> KeyPlace {
        KeyPlace::new(Key::known(format!("{}{writer}.key", self.folder(KEYS))), self.epoch)
    }

    fn parse(epoch: &str, cluster: &str) -> Option<Self> {
        Some(Self { epoch: Epoch(number(epoch, DIGITS)?.cast_unsigned()), cluster: cluster.parse().ok()? })
    }
}

impl SegmentName {
    /// Returns the delta's object key.
    #[must_use]
    pub fn key(&self) -> Key {
        Key::known(format!("{self}{}", if self.encrypted { ENCRYPTED } else { CLEAR }))
    }

    /// Parses an object key. Returns `None` unless [`Self::key`] could have produced it.
    #[must_use]
    pub fn parse(key: &Key) -> Option<Self> {
        let text = key.as_str().strip_prefix(FOLDER)?;
        let (text, encrypted) = match text.strip_suffix(ENCRYPTED) {
            Some(text) => (text, true),
            None => (text.strip_suffix(CLEAR)?, false),
        };
        let (epoch, text) = text.split_once('/')?;
        let (cluster, text) = text.split_once('/')?;
        let mut parts = text.split('-');
        let name = Self {
            stream: Stream::parse(epoch, cluster)?,
            last: Revision(number(parts.next()?, DIGITS)?),
            follows: Revision(number(parts.next()?, DIGITS)?),
            written_at: number(parts.next()?, SECONDS_DIGITS)?,
            writer: parts.next()?.parse().ok()?,
            encrypted,
        };
        // Reject non-canonical keys, such as those with extra fields or upper-case hex digits.
        (name.last > name.follows && name.key() == *key).then_some(name)
    }

    /// Returns `written_at` as a timestamp.
    #[must_use]
    pub fn instant(&self) -> Timestamp {
        Timestamp::from_second(self.written_at).unwrap_or(Timestamp::MAX)
    }
}

fn number(text: &str, digits: usize) -> Option<i64> {
    (text.len() == digits && text.bytes().all(|byte| byte.is_ascii_digit())).then(|| text.parse().ok())?
}

impl fmt::Display for SegmentName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { stream, last, follows, written_at, writer, .. } = self;
        let folder = stream.folder(FOLDER);
        write!(f, "{folder}{:0DIGITS$}-{:0DIGITS$}-{written_at:0SECONDS_DIGITS$}-{writer}", last.0, follows.0)
    }
}

/// Lists a stream's deltas that extend past a revision, sorted by last revision.
pub async fn list(store: &dyn Store, stream: Stream, beyond: Revision) -> Result<Vec<SegmentName>, StoreError> {
    Ok(sized(store, stream, beyond).await?.into_iter().map(|(name, _)| name).collect())
}

async fn sized(store: &dyn Store, stream: Stream, beyond: Revision) -> Result<Vec<(SegmentName, u64)>, StoreError> {
    let folder = stream.folder(FOLDER);
    // `~` sorts after every key that starts with this revision.
    let after = Key::known(format!("{folder}{:0DIGITS$}~", beyond.0));
    let mut found = Vec::new();
    let with_size = |entry: Entry| Some((SegmentName::parse(&entry.key)?, entry.size_bytes));
    each(store, &folder, Some(after), |entry| found.extend(with_size(entry))).await?;
    Ok(found)
}

/// Lists a stream's usable deltas that extend past a revision, with their object sizes.
///
/// If encryption is on, unencrypted deltas are omitted, because anyone with access to the store could have written
/// them.
pub async fn usable(
    store: &dyn Store,
    keys: &Keys,
    stream: Stream,
    beyond: Revision,
) -> Result<BTreeMap<SegmentName, u64>, StoreError> {
    let found = sized(store, stream, beyond).await?.into_iter();
    Ok(found.filter(|(name, _)| name.encrypted || !keys.encrypts()).collect())
}

/// Lists the deltas of all streams.
pub async fn all_segments(store: &dyn Store) -> Result<Vec<SegmentName>, StoreError> {
    let mut found = Vec::new();
    each(store, FOLDER, None, |entry| found.extend(SegmentName::parse(&entry.key))).await?;
    Ok(found)
}

/// Lists the data keys of all delta writers, each with its stream.
pub async fn key_places(store: &dyn Store) -> Result<Vec<(Stream, KeyPlace)>, StoreError> {
    let mut found = Vec::new();
    each(store, KEYS, None, |entry| {
        let place = || {
            let mut parts = entry.key.as_str().strip_prefix(KEYS)?.strip_suffix(".key")?.split('/');
            let stream = Stream::parse(parts.next()?, parts.next()?)?;
            Some((stream, stream.key_place(parts.next()?.parse().ok()?)))
        };
        found.extend(place().filter(|(_, place)| place.object() == entry.key));
    })
    .await?;
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn name(last: i64, follows: i64, encrypted: bool) -> SegmentName {
        let stream = Stream { epoch: Epoch(2), cluster: ClusterId(0xab) };
        let (written_at, writer) = (1_800_000_000, Nonce(0xcd));
        SegmentName { stream, last: Revision(last), follows: Revision(follows), written_at, writer, encrypted }
    }

    #[test]
    fn names_have_a_fixed_width() {
        assert_eq!(
            name(1_000_000_020, 14, true).key().as_str(),
            "segments/00000000000000000002/00000000000000ab/00000000001000000020-00000000000000000014-001800000000-\
             000000000000000000000000000000cd.zst.enc"
        );
    }

    #[test]
    fn parse_rejects_non_canonical_keys() {
        let good = name(20, 14, false).key().to_string();
        for wrong in [
            good.replace("cd.zst", "CD.zst"),
            good.replace(".zst", ".zst.tmp"),
            good.replace(".zst", "-7.zst"),
            good.replace("-0018", "-18"),
            good.replace("/00000000000000ab", "/ab"),
            good.replace("00020-", "00014-"),
            good.replacen("segments", "archives", 1),
        ] {
            assert_eq!(SegmentName::parse(&Key::new(wrong.as_str()).unwrap()), None, "{wrong}");
        }
    }

    proptest! {
        /// A listing that starts after a revision therefore begins with the first delta that extends past it.
        #[test]
        fn keys_sort_by_last_revision_and_round_trip(a in 1..i64::MAX, b in 1..i64::MAX, encrypted: bool) {
            let (first, second) = (name(a, a - 1, encrypted), name(b, b - 1, encrypted));
            prop_assert_eq!(SegmentName::parse(&first.key()), Some(first));
            prop_assert_eq!(a.cmp(&b), first.key().cmp(&second.key()));
        }
    }
}
