//! Writes deltas to the store, continuously and when a member stops.

use super::{Event, Sim};
use crate::raft::Keyspace;
use e2d_core::base::id::{BootId, ClusterId};
use rand::RngExt;
use std::time::Duration;

/// How long changes are batched into one delta.
pub const DELTA_INTERVAL: Duration = Duration::from_secs(1);

impl Sim {
    pub(super) fn write_delta(&mut self, h: usize, boot: BootId) {
        let Some(process) = &mut self.hosts[h].process else { return };
        let Some(recording) = process.delta_stream else {
            (process.writes_deltas, process.last_delta) = (false, None);
            return;
        };
        self.queue.after(DELTA_INTERVAL, Event::WriteDelta(h, boot));
        let (cluster, recorded) = (recording.place.cluster, process.last_delta.take());
        let recorded = recorded.filter(|(of, _)| *of == cluster).map(|(_, keys)| keys);
        let before = recorded.or_else(|| self.store(h).latest_restorable(cluster, self.queue.now()));
        let Some(before) = before else { return };
        let Some(after) = self.keyspace_newer_than(h, &before) else { return self.set_last_delta(h, cluster, before) };
        if self.rng.random_bool(0.01) {
            self.note(|| format!("host{h}: revision {} was compacted before it was backed up", after.revision));
            if let Some(process) = &mut self.hosts[h].process {
                process.world.record_begins = Some(after.revision);
            }
            self.set_last_delta(h, cluster, after);
            return self.plan_soon(h);
        }
        self.store_delta(h, cluster, &before, &after);
        self.set_last_delta(h, cluster, after);
    }

    /// Writes the last delta of a stopping member from its etcd's database.
    pub fn flush_final_delta(&mut self, h: usize) {
        let world = self.hosts[h].process.as_ref().map(|process| &process.world).filter(|world| world.stopping);
        let Some(recording) = world.and_then(e2d_core::plan::deltas::stream_to_flush) else { return };
        let cluster = recording.place.cluster;
        let Some(before) = self.store(h).latest_restorable(cluster, self.queue.now()) else { return };
        // The daemon continues the chain that it knows, so it does not fill a gap before that.
        if before.revision < recording.from {
            return;
        }
        if let Some(after) = self.keyspace_newer_than(h, &before) {
            self.store_delta(h, cluster, &before, &after);
        }
    }

    /// Returns the host's keyspace if it is newer than `before` and the host can reach the store.
    fn keyspace_newer_than(&self, h: usize, before: &Keyspace) -> Option<Keyspace> {
        let host = &self.hosts[h];
        let keys = &host.volume.data.as_ref().filter(|_| host.access.is_available())?.applied.keys;
        (keys.revision > before.revision).then(|| keys.clone())
    }

    fn store_delta(&mut self, h: usize, cluster: ClusterId, before: &Keyspace, after: &Keyspace) {
        let (store, now) = (self.hosts[h].store, self.queue.now());
        self.stores[store].put_delta(cluster, before, after, now);
    }

    fn set_last_delta(&mut self, h: usize, cluster: ClusterId, keys: Keyspace) {
        if let Some(process) = &mut self.hosts[h].process {
            process.world.upkeep.recorded = Some(keys.revision);
            process.last_delta = Some((cluster, keys));
        }
    }
}
