//! Periodic pruning that does not repeat the reads of earlier runs.

use super::clock::SteadyClock;
use super::{Cursors, PrunableBackups, delete, find_from};
use crate::catalogue::{Contents, MAX_SNAPSHOTS, Reader};
use crate::keys::Keys;
use crate::store::{Store, StoreError};
use e2d_core::protocol::retention::Rules;
use e2d_core::state::lineage::Lineage;
use jiff::Timestamp;
use std::sync::Arc;
use std::time::Duration;

/// State kept between prune runs. Use it with one store and one set of keys.
///
/// In a versioned bucket each deleted delta leaves a delete marker that S3 has to scan. A run therefore
/// starts listing after the deltas that earlier runs deleted.
#[derive(Debug, Default)]
pub struct Pruner {
    reader: Option<Reader>,
    cursors: Cursors,
    clock: SteadyClock,
}

impl Pruner {
    /// Reads the snapshots in the catalogue, without following their deltas.
    pub async fn snapshots(&mut self, store: &Arc<dyn Store>, keys: &Keys) -> Result<Contents, StoreError> {
        self.reader.get_or_insert_with(|| Reader::new(store.clone(), keys.clone(), MAX_SNAPSHOTS)).snapshots().await
    }

    /// Returns the time to pass to [`Self::prune`]: `now`, or an earlier one for a day after the clock may have jumped
    /// ahead. `interval` is the snapshot interval.
    pub fn retention_time(
        &mut self,
        contents: &Contents,
        lineage: &Lineage,
        now: Timestamp,
        interval: Duration,
    ) -> Timestamp {
        let manifests = contents.archives.iter().map(|listed| &listed.archive.manifest);
        let times =
            manifests.filter(|manifest| manifest.lineage == lineage.lineage).map(|manifest| manifest.created_at);
        self.clock.discount(times.collect(), now, interval)
    }

    /// Deletes the backups that no rule keeps, and returns them. Read `lineage` after `contents`.
    pub async fn prune(
        &mut self,
        store: &Arc<dyn Store>,
        contents: &Contents,
        lineage: &Lineage,
        now: Timestamp,
        rules: &Rules,
    ) -> Result<PrunableBackups, StoreError> {
        let mut cursors = self.cursors.clone();
        let found = find_from(&**store, contents, lineage, now, rules, &mut cursors).await?;
        delete(store, &found, lineage).await?;
        // Advance the cursors only on success: after a failure, the next run has to find the same deltas.
        self.cursors = cursors;
        Ok(found)
    }
}
