//! Reads one key at a revision without a whole copy of the database.
//!
//! The snapshot is downloaded into an abridged copy that keeps the key's values. The deltas then pass the same checks as
//! in a restore, but only the key's changes are kept.

use super::reader::Prefetch;
use super::replay::{FetchOptions, Replay, Target, apply_chains};
use super::{Packs, ReplayError, Stream};
use crate::database::{Database, DatabaseError, Lease, Position, Record};
use crate::keys::Keys;
use crate::snapshot::{self, FetchError, StoredSnapshot};
use crate::store::Store;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::id::Revision;
use std::io::{Read, Seek};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

/// What a snapshot has of one key, and what is needed to check the deltas after that snapshot.
pub struct KeyLookup {
    replay: Replay<LastPut>,
    scratch: Utf8PathBuf,
}

impl KeyLookup {
    /// Downloads a snapshot, to read `key` at revision `wanted`. Leaves the disk reserve of `scratch` free.
    ///
    /// Returns `None` if an abridged copy cannot answer. That does not prove damage: read a whole copy then.
    pub async fn start(
        store: &dyn Store,
        keys: &Keys,
        snapshot: &StoredSnapshot,
        scratch: &Utf8Path,
        key: &[u8],
        wanted: Revision,
    ) -> Result<Option<Self>, FetchError> {
        // The first delta continues the digest of the database's last revision, so that revision keeps its values too.
        let whole_from = snapshot.manifest.revision;
        let kept_key = key.to_vec();
        let keeps_value = move |position: Position, key: &[u8]| key == kept_key || position.revision >= whole_from;

        let last_put = LastPut { key: key.to_vec(), record: None };
        let read = move |mut database: Database<&mut _>| {
            let replay = last_put.read(&mut database, wanted).ok()?;
            (replay.revision() >= whole_from).then_some(replay)
        };

        let replay = snapshot::read_abridged(store, keys, snapshot, scratch, keeps_value, read).await?;
        Ok(replay.map(|replay| Self { replay, scratch: scratch.to_owned() }))
    }

    /// Applies the deltas as [`replay_into`](super::replay_into) does. Returns the put that wrote the key's value, or
    /// `None` if the key did not exist.
    pub async fn finish(
        self,
        store: &Arc<dyn Store>,
        keys: &Keys,
        stream: Stream,
    ) -> Result<Option<Record>, ReplayError> {
        let Self { mut replay, scratch } = self;

        if !replay.is_complete() {
            let options = FetchOptions { packs: Packs::Use, prefetch: Prefetch::Fast };
            replay = apply_chains(store, keys, stream, (replay, &scratch), options, &AtomicU64::new(0)).await?;
        }
        Ok(replay.target.record)
    }
}

/// Follows one key through the records.
struct LastPut {
    key: Vec<u8>,
    record: Option<Record>,
}

impl LastPut {
    /// Reads a database's records up to revision `wanted`.
    fn read<R: Read + Seek>(
        mut self,
        database: &mut Database<R>,
        wanted: Revision,
    ) -> Result<Replay<Self>, DatabaseError> {
        for record in database.since(Revision(0))? {
            let record = record?;
            if record.position.revision > wanted {
                break;
            }
            self.push(&record)?;
        }

        Ok(Replay::after(database, wanted)?.writing_to(self))
    }
}

impl Target for LastPut {
    fn push(&mut self, record: &Record) -> Result<(), DatabaseError> {
        if let Some(change) = record.change_if(|key| key == self.key)? {
            self.record = (!change.is_delete).then(|| record.clone());
        }
        Ok(())
    }

    fn add_leases(&mut self, _: &[Lease]) {}
}
