//! Writes deltas to the store, continuously and when a member stops.

use super::{Event, Sim};
use crate::branches::Destination;
use crate::invariants;
use crate::mutants::Mutant;
use e2d_core::base::id::{BootId, Revision};
use e2d_core::observe::Proof;
use e2d_core::plan::deltas::{DeltaStream, stream_to_flush};
use e2d_core::protocol::branches;
use rand::RngExt;
use std::time::Duration;

/// How long changes are batched into one delta.
pub const DELTA_INTERVAL: Duration = Duration::from_secs(1);

impl Sim {
    pub(super) fn write_delta(&mut self, h: usize, boot: BootId) {
        let Some(process) = &mut self.hosts[h].process else { return };
        let Some(stream) = process.delta_stream else {
            (process.writes_deltas, process.last_delta) = (false, None);
            return;
        };
        self.queue.after(DELTA_INTERVAL, Event::WriteDelta(h, boot));

        let destination = (stream.place.cluster, branches::own(&process.world));
        let written = process.last_delta.filter(|(of, _)| *of == destination).map(|(_, revision)| revision);
        let Some(follows) = written.or_else(|| self.find_start(h, stream)) else { return };
        let Some(latest) = self.revision_beyond(h, follows) else {
            return self.set_last_delta(h, destination, follows);
        };

        let is_compacted = self.hosts[h].process.as_ref().is_some_and(|process| follows < process.branching.compacted);
        if is_compacted || self.rng.random_bool(0.01) {
            self.note(|| format!("host{h}: revision {latest} was compacted before it was backed up"));
            if let Some(process) = &mut self.hosts[h].process {
                process.world.record_begins = Some(latest);
                process.branching.compacted = latest;
            }
            self.plan_soon(h);
        } else {
            self.store_delta(h, destination, follows);
        }
        self.set_last_delta(h, destination, latest);
    }

    /// Returns the revision that a new writer continues from, once it has found etcd's checksum there.
    fn find_start(&mut self, h: usize, stream: DeltaStream) -> Option<Revision> {
        let process = self.hosts[h].process.as_ref().filter(|_| self.hosts[h].access.is_available())?;
        if let Some(diverged_at) = branches::diverged_at(&process.world).filter(|at| *at > stream.from) {
            return Some(diverged_at);
        }

        let store = self.store(h);
        let point = store.restore_point(stream.place.cluster, self.queue.now())?;
        let (end, keys) = (point.keys.revision, &self.serving(h)?.keys);
        let differs = end >= process.branching.compacted && store.checksum_at(keys, end) != point.checksum;
        if keys.revision >= end && !differs {
            return Some(end);
        }

        let world = &mut self.hosts[h].process.as_mut()?.world;
        world.observe_proof(Proof::Fails(end), false, world.now);
        None
    }

    /// Writes the last delta of a stopping member from its etcd's database. Returns `false` if that contradicts the
    /// stored ones.
    pub fn flush_final_delta(&mut self, h: usize, destination: Destination) -> bool {
        let host = &self.hosts[h];
        let stream = host.process.as_ref().and_then(|process| stream_to_flush(&process.world));
        let (Some(stream), Some(disk)) = (stream, &host.volume.data) else { return true };
        let Some(point) = self.store(h).restore_point(stream.place.cluster, self.queue.now()) else { return true };

        // The daemon continues the chain that it knows, so it does not fill a gap before that.
        let follows = point.keys.revision;
        if follows < stream.from || self.revision_beyond(h, follows).is_none() {
            return true;
        }

        let is_unchecked = self.setup.mutant == Some(Mutant::FinalDeltaJoinsLiveBranch);
        let continues = is_unchecked || self.store(h).checksum_at(&disk.applied.keys, follows) == point.checksum;
        if continues {
            self.store_delta(h, destination, follows);
        }
        continues
    }

    /// Returns the host's revision if it is beyond `revision`, and the host can reach the store.
    fn revision_beyond(&self, h: usize, revision: Revision) -> Option<Revision> {
        let host = &self.hosts[h];
        let disk = host.volume.data.as_ref().filter(|_| host.access.is_available())?;
        Some(disk.applied.keys.revision).filter(|own| *own > revision)
    }

    fn store_delta(&mut self, h: usize, (cluster, mut branch): Destination, follows: Revision) {
        let before = invariants::proved_backups::before_upload(self, h);
        if self.setup.mutant == Some(Mutant::LateDeltaJoinsLiveBranch) {
            branch = self.store(h).live_branch(cluster).map(|live| live.id);
        }

        let (host, now) = (&self.hosts[h], self.queue.now());
        if let Some(disk) = &host.volume.data {
            self.stores[host.store].put_delta((cluster, branch), follows, &disk.applied.keys, now);
        }
        invariants::proved_backups::after_upload(self, h, before);
    }

    fn set_last_delta(&mut self, h: usize, destination: Destination, revision: Revision) {
        if let Some(process) = &mut self.hosts[h].process {
            process.world.upkeep.recorded = Some(revision);
            process.last_delta = Some((destination, revision));
        }
    }
}
