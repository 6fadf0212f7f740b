//! How far a replica's backups have reached, which reveals that either store has lost its last ones.

use super::{KeyedStore, Plan, Reach, ReplicaError, Route};
use crate::catalogue::{ListedSnapshot, Reader};
use crate::delta::Stream;
use crate::liveness;
use crate::restorable;
use e2d_core::base::id::Revision;
use e2d_core::protocol::liveness::LivenessRecord;
use e2d_core::state::lineage::Lineage;

/// How many of the replica's newest snapshots are read.
const RECENT_SNAPSHOTS: usize = 2;

impl Route {
    /// Returns the highest revision that the replica has received of the lineage's current epoch or a later one, if that
    /// is beyond `known`. Fails if the replica is not this source's.
    pub async fn copied_beyond(&self, lineage: &Lineage, known: Revision) -> Result<Option<Revision>, ReplicaError> {
        self.check_primary().await?;
        let marker = self.marker(lineage.lineage).await?.lineage;
        let later = marker.as_ref().filter(|marker| marker.epoch > lineage.epoch);
        let stream = Stream::of(later.unwrap_or(lineage));

        let KeyedStore { store, keys } = &self.replica;
        let contents = Reader::new(store.clone(), keys.clone(), RECENT_SNAPSHOTS).snapshots().await?;
        // The snapshot of a sealed disk may hold writes that were never committed.
        let is_committed = |listed: &&ListedSnapshot| listed.stream() == stream && !listed.archive.manifest.sealed;
        let snapshots = contents.archives.iter().filter(is_committed);
        let after = snapshots.map(ListedSnapshot::revision).fold(known, Revision::max);

        let copied = restorable::last_written(&**store, keys, &contents, stream, after).await?;
        Ok((copied > known).then_some(copied))
    }

    /// Records what the replica has at a shutdown, after which no audit would notice the loss of its last delta.
    pub async fn record_shutdown(&self, plan: &Plan, reach: Reach) -> Result<(), ReplicaError> {
        // The snapshot of a sealed disk is pinned instead.
        if reach.epoch != plan.lineage.epoch || plan.lineage.pinned.is_some() {
            return Ok(());
        }

        let raise = |stored: &LivenessRecord| {
            let mut record = stored.clone();
            record.restorable_revision = reach.revision;
            (reach.revision > stored.restorable_revision).then_some(record)
        };
        liveness::update(&*self.replica.store, Stream::of(&plan.lineage), raise).await?;
        Ok(())
    }
}
