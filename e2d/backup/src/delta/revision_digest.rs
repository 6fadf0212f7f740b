//! The digest that links a delta to the history it continues.

use super::{Chain, DeltaError, DeltaName, Stream, download_checked, list_usable};
use crate::database::Record;
use crate::hashed;
use crate::keys::Keys;
use crate::store::Store;
use aws_lc_rs::digest::{Context, SHA256};
use e2d_core::base::id::{Digest, Revision};

/// How many revisions before a snapshot are searched for the last delta. The first listing is short, and usually enough.
/// The second limits how long new changes wait for old ones.
const LOOK_BACK: [i64; 2] = [1_000, 100_000];

/// A digest of the puts of the latest revision added to it.
///
/// If a cluster's history was rolled back and then diverged, reusing revision numbers, the two histories have different
/// digests where they would be spliced. Deletes are excluded, because a compaction at that exact revision drops them
/// and keeps the puts (etcd `mvcc/key_index.go`, `compact`).
pub struct RevisionDigest {
    revision: Revision,
    sum: Context,
}

impl RevisionDigest {
    /// Starts the digest of a revision, with no puts yet.
    #[must_use]
    pub fn at(revision: Revision) -> Self {
        Self { revision, sum: Context::new(&SHA256) }
    }

    #[must_use]
    pub fn revision(&self) -> Revision {
        self.revision
    }

    /// Adds the next record. A record of another revision restarts the digest.
    pub fn add(&mut self, record: &Record) {
        if record.position.revision != self.revision {
            *self = Self::at(record.position.revision);
        }
        // Skip a revision bump marker, which changes no key and never appears in a watch.
        if !record.deletion && !record.value.is_empty() {
            self.sum.update(&(record.value.len() as u64).to_be_bytes());
            self.sum.update(&record.value);
        }
    }

    #[must_use]
    pub fn digest(&self) -> Digest {
        hashed::digest(self.sum.clone())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChainEnd {
    /// The last backed-up revision.
    pub revision: Revision,
    /// The digest of the puts at `revision`. `None` if only a snapshot has that revision.
    pub joint: Option<Digest>,
}

/// Finds the end of a chain that reaches at least `known`. A writer that continues the chain must have the same digest
/// at that revision.
pub async fn find_chain_end(
    store: &dyn Store,
    keys: &Keys,
    stream: Stream,
    known: Revision,
) -> Result<ChainEnd, DeltaError> {
    let before = Revision(known.0.saturating_sub(1));
    let names = list_usable(store, keys, stream, before).await.map_err(DeltaError::List)?;
    let names: Vec<DeltaName> = names.into_keys().collect();
    let at_known = names.iter().copied().find(|name| name.last == known);
    let Chain { segments, reaches: revision } = Chain::find(names, known, Revision(i64::MAX));
    let joint = match segments.last().copied().or(at_known) {
        Some(last) => Some(last_revision_digest(store, keys, last).await?),
        None => None,
    };
    Ok(ChainEnd { revision, joint })
}

/// Finds the end of the deltas if that is before the revision of a snapshot, which has overtaken them.
pub async fn find_overtaken_end(
    store: &dyn Store,
    keys: &Keys,
    stream: Stream,
    snapshot: Revision,
) -> Result<Option<ChainEnd>, DeltaError> {
    for distance in LOOK_BACK {
        let beyond = Revision((snapshot.0 - distance).max(0));
        let mut names = list_usable(store, keys, stream, beyond).await.map_err(DeltaError::List)?;

        match names.pop_last() {
            Some((last, _)) if last.last < snapshot => {
                let joint = last_revision_digest(store, keys, last).await?;
                return Ok(Some(ChainEnd { revision: last.last, joint: Some(joint) }));
            }
            None if beyond > Revision(0) => {}
            _ => break,
        }
    }
    Ok(None)
}

/// Downloads a delta and returns the digest of its last revision.
async fn last_revision_digest(store: &dyn Store, keys: &Keys, name: DeltaName) -> Result<Digest, DeltaError> {
    let mut digest = RevisionDigest::at(name.last);
    let delta = download_checked(store, keys, name).await?.delta;
    delta.records.iter().filter(|record| record.position.revision == name.last).for_each(|record| digest.add(record));
    Ok(digest.digest())
}
