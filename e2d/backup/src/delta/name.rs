//! Object keys of deltas.
//!
//! A key is `segments/<epoch>/<cluster id>/<last>-<follows>-<seconds>-<writer>` plus a suffix. The last revision
//! comes first, so a listing that starts after a revision returns exactly the deltas that extend past it.

use super::PREFIX;
use crate::branches;
use crate::keys::{KeyLocation, Keys};
use crate::store::{Key, Prefix, Stamp, Store, StoreError, for_each_entry, next_page};
use e2d_core::base::id::{ClusterId, Epoch, Nonce, Revision};
use e2d_core::state::branches::History;
use e2d_core::state::lineage::Lineage;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::fmt;

/// The key prefix of the delta writers' data keys.
const KEYS_PREFIX: &str = "keys/";
const DIGITS: usize = 20;
const SECONDS_DIGITS: usize = 12;
const PLAIN_SUFFIX: &str = ".zst";
const ENCRYPTED_SUFFIX: &str = ".zst.enc";

/// Identifies the deltas of one etcd cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Stream {
    pub epoch: Epoch,
    /// etcd's cluster ID, which is unique across epochs and lineages.
    pub cluster: ClusterId,
}

/// A delta's name, which encodes its revision range and determines its object key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DeltaName {
    pub stream: Stream,
    /// The delta's last revision.
    pub last: Revision,
    /// The revision just before the delta's first.
    pub follows: Revision,
    /// When the writer saw the last change, in Unix seconds on its own clock, rounded up.
    pub written_at: i64,
    /// Identifies the writer. Each writer has a fresh nonce, which starts with the number of its branch.
    pub writer: Nonce,
    pub encrypted: bool,
}

impl Stream {
    /// Returns the stream of a lineage's current epoch.
    #[must_use]
    pub fn of(lineage: &Lineage) -> Self {
        Self { epoch: lineage.epoch, cluster: lineage.cluster_id() }
    }

    pub(crate) fn prefix(self, root: &str) -> String {
        format!("{root}{:0DIGITS$}/{}/", self.epoch.0, self.cluster)
    }

    /// Returns the key after which a listing starts with the names that extend past a revision.
    pub(super) fn key_after(self, root: &str, revision: Revision) -> Key {
        // `~` sorts after every key that starts with this revision.
        Key::trusted(format!("{}{:0DIGITS$}~", self.prefix(root), revision.0))
    }

    pub(crate) fn key_location(self, writer: Nonce) -> KeyLocation {
        KeyLocation::new(Key::trusted(format!("{}{writer}.key", self.prefix(KEYS_PREFIX))), self.epoch)
    }

    fn parse(epoch: &str, cluster: &str) -> Option<Self> {
        Some(Self { epoch: Epoch(number(epoch, DIGITS)?.cast_unsigned()), cluster: cluster.parse().ok()? })
    }
}

impl DeltaName {
    #[must_use]
    pub fn key(&self) -> Key {
        Key::trusted(format!("{self}{}", if self.encrypted { ENCRYPTED_SUFFIX } else { PLAIN_SUFFIX }))
    }

    /// Parses an object key. Returns `None` unless [`Self::key`] could have produced it.
    #[must_use]
    pub fn parse(key: &Key) -> Option<Self> {
        let text = key.as_str().strip_prefix(PREFIX)?;
        let (text, encrypted) = match text.strip_suffix(ENCRYPTED_SUFFIX) {
            Some(text) => (text, true),
            None => (text.strip_suffix(PLAIN_SUFFIX)?, false),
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

    #[must_use]
    pub fn timestamp(&self) -> Timestamp {
        Timestamp::from_second(self.written_at).unwrap_or(Timestamp::MAX)
    }
}

fn number(text: &str, digits: usize) -> Option<i64> {
    (text.len() == digits && text.bytes().all(|byte| byte.is_ascii_digit())).then(|| text.parse().ok())?
}

impl fmt::Display for DeltaName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { stream, last, follows, written_at, writer, .. } = self;
        let prefix = stream.prefix(PREFIX);
        write!(f, "{prefix}{:0DIGITS$}-{:0DIGITS$}-{written_at:0SECONDS_DIGITS$}-{writer}", last.0, follows.0)
    }
}

/// Lists a stream's deltas that extend past a revision, sorted by last revision.
pub async fn list(store: &dyn Store, stream: Stream, beyond: Revision) -> Result<Vec<DeltaName>, StoreError> {
    Ok(list_usable(store, &Keys::new(Vec::new()), stream, beyond).await?.into_keys().collect())
}

/// Lists the usable deltas of a stream's live history that extend past a revision, with their object sizes.
///
/// If encryption is on, unencrypted deltas are omitted, because anyone with access to the store could have written
/// them.
pub async fn list_usable(
    store: &dyn Store,
    keys: &Keys,
    stream: Stream,
    beyond: Revision,
) -> Result<BTreeMap<DeltaName, u64>, StoreError> {
    list_between(store, keys, stream, beyond, Revision(i64::MAX)).await
}

/// Like [`list_usable`], but stops after the first page that goes beyond `wanted`.
pub async fn list_between(
    store: &dyn Store,
    keys: &Keys,
    stream: Stream,
    beyond: Revision,
    wanted: Revision,
) -> Result<BTreeMap<DeltaName, u64>, StoreError> {
    let history = branches::history(store, stream).await?;
    let listing = list_versions(store, keys, stream, &history, beyond, wanted).await?;
    Ok(listing.deltas.into_iter().map(|(name, (size_bytes, _))| (name, size_bytes)).collect())
}

#[derive(Default)]
pub(crate) struct Listing {
    /// The size and stamp of each usable delta.
    pub(crate) deltas: BTreeMap<DeltaName, (u64, Stamp)>,
    /// The last of the deltas that are not of this history's branches.
    pub(crate) last_left_out: Option<DeltaName>,
}

/// Like [`list_between`], for a history that the caller has read, and with each object's stamp.
pub(crate) async fn list_versions(
    store: &dyn Store,
    keys: &Keys,
    stream: Stream,
    history: &History,
    beyond: Revision,
    wanted: Revision,
) -> Result<Listing, StoreError> {
    let (prefix, mut after) = (Prefix::trusted(stream.prefix(PREFIX)), Some(stream.key_after(PREFIX, beyond)));
    let mut listing = Listing::default();

    loop {
        let page = next_page(store, &prefix, &mut after).await?;
        for entry in &page.entries {
            let Some(name) = DeltaName::parse(&entry.key) else { continue };
            if !history.contains(name.writer, name.last) {
                listing.last_left_out = Some(name);
            } else if name.encrypted || !keys.encrypts() {
                listing.deltas.insert(name, (entry.size_bytes, entry.stamp));
            }
        }

        let has_wanted = listing.deltas.last_key_value().is_some_and(|(name, _)| name.last > wanted);
        if !page.more || has_wanted {
            return Ok(listing);
        }
    }
}

/// Lists the deltas of all streams and histories.
pub async fn all_deltas(store: &dyn Store) -> Result<Vec<DeltaName>, StoreError> {
    let mut found = Vec::new();
    for_each_entry(store, PREFIX, None, |entry| found.extend(DeltaName::parse(&entry.key))).await?;
    Ok(found)
}

/// Lists the data keys of all delta writers, each with its stream.
pub async fn key_locations(store: &dyn Store) -> Result<Vec<(Stream, KeyLocation)>, StoreError> {
    let mut found = Vec::new();
    for_each_entry(store, KEYS_PREFIX, None, |entry| {
        let location = || {
            let mut parts = entry.key.as_str().strip_prefix(KEYS_PREFIX)?.strip_suffix(".key")?.split('/');
            let stream = Stream::parse(parts.next()?, parts.next()?)?;
            Some((stream, stream.key_location(parts.next()?.parse().ok()?)))
        };
        found.extend(location().filter(|(_, location)| location.object() == entry.key));
    })
    .await?;
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn name(last: i64, follows: i64, encrypted: bool) -> DeltaName {
        let stream = Stream { epoch: Epoch(2), cluster: ClusterId(0xab) };
        let (written_at, writer) = (1_800_000_000, Nonce(0xcd));
        DeltaName { stream, last: Revision(last), follows: Revision(follows), written_at, writer, encrypted }
    }

    #[test]
    fn delta_keys_have_a_fixed_width() {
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
            assert_eq!(DeltaName::parse(&Key::new(wrong.as_str()).unwrap()), None, "{wrong}");
        }
    }

    proptest! {
        /// A listing that starts after a revision must begin with the first delta that extends past that revision.
        #[test]
        fn keys_sort_by_last_revision_and_round_trip(a in 1..i64::MAX, b in 1..i64::MAX, encrypted: bool) {
            let (first, second) = (name(a, a - 1, encrypted), name(b, b - 1, encrypted));
            prop_assert_eq!(DeltaName::parse(&first.key()), Some(first));
            prop_assert_eq!(a.cmp(&b), first.key().cmp(&second.key()));
        }
    }
}
