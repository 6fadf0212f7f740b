//! Compares a database with the deltas that cover the same revisions.
//!
//! Unlike a [`RevisionDigest`](super::RevisionDigest), this covers every record, deletes included, and deltas after a
//! gap in the chain.

use super::reader::{CONCURRENCY, Prefetch};
use super::replay::{DecodedDelta, FetchOptions, fetch, in_thread};
use super::{Delta, DeltaError, Packs, ReplayError, Stream, list_usable};
use crate::bolt::BoltError;
use crate::database::{Database, DatabaseError, Record};
use crate::keys::Keys;
use crate::store::Store;
use camino::Utf8Path;
use e2d_core::base::id::Revision;
use e2d_support::code::Code;
use std::fs::File;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use tokio::sync::mpsc;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Compared {
    /// The first revision at which the database and a delta differ.
    pub conflict: Option<Revision>,
    /// The highest revision in any delta, or `after` if there is none.
    pub last_delta: Revision,
}

/// Checks whether an etcd database file and the deltas in the backup store record the same history.
///
/// Compares the revisions after `after` that both hold. Returns the first one that differs, if any, and the highest
/// revision of any delta. An unusable delta is skipped, but an error that is not specific to a delta, such as an
/// unreachable store, is returned.
pub async fn compare(
    store: &Arc<dyn Store>,
    keys: &Keys,
    stream: Stream,
    database: &Utf8Path,
    after: Revision,
) -> Result<Compared, ReplayError> {
    let failed = |source| ReplayError::Database { path: database.to_owned(), source };
    let path = database.to_owned();
    let mut history = in_thread(move || History::open(&path, after)).await.map_err(failed)?;

    let mut pending = list_usable(&**store, keys, stream, after).await.map_err(DeltaError::List)?;
    let last_delta = pending.keys().map(|name| name.last).max().unwrap_or(after);

    // Keep the deltas whose revisions, (follows, last], overlap the database's uncompacted ones, (after, last].
    pending.retain(|name, _| name.last > history.after && name.follows < history.last);

    let read_bytes = AtomicU64::new(0);
    loop {
        // Download the deltas while a blocking thread compares them. It hands `history` back for the next attempt.
        let deltas = pending.iter().map(|(name, size)| (*name, *size)).collect();
        let (sender, receiver) = mpsc::channel(CONCURRENCY);
        let comparing = in_thread(move || history.compare_all(receiver));
        let options = FetchOptions { packs: Packs::Ignore, prefetch: Prefetch::Fast };
        let (fetched, compared) = tokio::join!(fetch(store, keys, deltas, options, sender, &read_bytes), comparing);
        let conflict;
        (history, conflict) = compared.map_err(failed)?;

        // Once a conflict is found, a failed download of a later delta does not matter.
        let error = match fetched {
            Err(error) if conflict.is_none() => error,
            _ => return Ok(Compared { conflict, last_delta }),
        };

        let Some(first_unusable) = pending.keys().copied().find(|name| error.rules_out(name)) else {
            return Err(error.into());
        };
        tracing::warn!(reason = %Code::DeltaSkipped, %error, "cannot compare a delta; skipping it");
        // Deltas arrive in order, so the earlier ones have been compared.
        pending.retain(|name, _| *name > first_unusable && !error.rules_out(name));
    }
}

/// The revisions of a database that can be compared.
struct History {
    database: Database<File>,
    /// Revisions up to this one are not compared: they are known to match, or a compaction left them incomplete.
    after: Revision,
    last: Revision,
}

impl History {
    fn open(path: &Utf8Path, after: Revision) -> Result<Self, DatabaseError> {
        let mut database = Database::open(File::open(path).map_err(BoltError::Io)?)?;
        let (compacted, last) = database.revisions()?;
        Ok(Self { database, after: after.max(compacted), last })
    }

    fn compare_all(
        mut self,
        mut deltas: mpsc::Receiver<DecodedDelta>,
    ) -> Result<(Self, Option<Revision>), DatabaseError> {
        while let Some(delta) = deltas.blocking_recv() {
            if let Some(conflict) = self.first_difference(&delta.checked.delta)? {
                return Ok((self, Some(conflict)));
            }
        }
        Ok((self, None))
    }

    fn first_difference(&mut self, delta: &Delta) -> Result<Option<Revision>, DatabaseError> {
        let overlap = Revision(self.after.max(delta.follows).0.saturating_add(1))..=self.last.min(delta.last());
        let is_shared = |record: &Record| overlap.contains(&record.position.revision);
        let mut theirs = delta.records.iter().filter(|record| is_shared(record));
        let mut ours = self.database.since(*overlap.start())?;
        loop {
            let own = ours.next().transpose()?.filter(is_shared);
            match (own.as_ref(), theirs.next()) {
                (None, None) => return Ok(None),
                (own, other) if own == other => {}
                (own, other) => return Ok(own.into_iter().chain(other).map(|record| record.position.revision).min()),
            }
        }
    }
}
