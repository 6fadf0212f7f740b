//! The digest that links a delta to the history it continues.

use super::{Chain, SegmentError, SegmentName, Stream, read, usable};
use crate::database::Record;
use crate::keys::Keys;
use crate::store::Store;
use crate::summed::Summed;
use e2d_core::id::{Digest, Revision};
use std::io::{self, Write as _};

/// Sums up what the newest revision that it was shown has put.
///
/// Where the history of a cluster ever went back and on another way, under the same numbers, the sums of the revision at which pieces of both would be
/// put together differ. Deletions do not count: a compaction at this very revision drops them, and keeps what was put (etcd
/// `mvcc/key_index.go`, `compact`).
pub struct Joint {
    revision: Revision,
    sum: Summed<io::Sink>,
}

impl Joint {
    /// Before any record: the sum of a revision that put nothing.
    #[must_use]
    pub fn at(revision: Revision) -> Self {
        Self { revision, sum: Summed::new(io::sink()) }
    }

    /// The newest revision.
    #[must_use]
    pub fn revision(&self) -> Revision {
        self.revision
    }

    /// Shows the next record.
    pub fn note(&mut self, record: &Record) {
        if record.position.revision != self.revision {
            *self = Self::at(record.position.revision);
        }
        // The marker of a raised revision is no change of any key, and no watch shows it.
        if !record.deletion && !record.value.is_empty() {
            // A sink takes everything.
            let _ = self.sum.write_all(&(record.value.len() as u64).to_be_bytes());
            let _ = self.sum.write_all(&record.value);
        }
    }

    /// The sum.
    #[must_use]
    pub fn digest(&self) -> Digest {
        self.sum.so_far().sha256
    }
}

/// Where the record of a stream ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct End {
    /// The last revision.
    pub revision: Revision,
    /// What that put; `None` where an archive is all there is.
    pub joint: Option<Digest>,
}

/// Finds the end of a record that is known to lead to a revision, and may have got further since. Whoever goes on with it must have the same there.
pub async fn end(store: &dyn Store, keys: &Keys, stream: Stream, known: Revision) -> Result<End, SegmentError> {
    let before = Revision(known.0.saturating_sub(1));
    let names = usable(store, keys, stream, before).await.map_err(SegmentError::List)?;
    let names: Vec<SegmentName> = names.into_keys().collect();
    let at_known = names.iter().copied().find(|name| name.last == known);
    let Chain { segments, reaches: revision } = Chain::find(names, known, Revision(i64::MAX));
    let joint = match segments.last().copied().or(at_known) {
        Some(last) => Some(joint_of(store, keys, last).await?),
        None => None,
    };
    Ok(End { revision, joint })
}

/// What the last revision of a stored segment put.
async fn joint_of(store: &dyn Store, keys: &Keys, name: SegmentName) -> Result<Digest, SegmentError> {
    let place = name.stream.key_place(name.writer);
    let key = if name.encrypted {
        Some(keys.find(store, &place).await.map_err(|source| SegmentError::Key { segment: name, source })?)
    } else {
        None
    };
    let mut joint = Joint::at(name.last);
    let segment = read(store, key.as_ref(), name).await?;
    segment.records.iter().filter(|record| record.position.revision == name.last).for_each(|record| joint.note(record));
    Ok(joint.digest())
}
