//! Writes deltas to the store, continuously and when a member stops.

use super::{Event, Sim};
use crate::raft::Keys;
use e2d_core::id::{BootId, ClusterId};
use rand::RngExt;
use std::time::Duration;

/// How long changes are batched into one delta.
pub const EVERY: Duration = Duration::from_secs(1);

impl Sim {
    pub(super) fn record(&mut self, h: usize, boot: BootId) {
        let Some(process) = &mut self.hosts[h].process else { return };
        let Some(recording) = process.recording else {
            (process.records, process.recorded) = (false, None);
            return;
        };
        self.queue.after(EVERY, Event::Record(h, boot));
        let (cluster, recorded) = (recording.place.cluster, process.recorded.take());
        let recorded = recorded.filter(|(of, _)| *of == cluster).map(|(_, keys)| keys);
        let before = recorded.or_else(|| self.store(h).recorded(cluster, self.queue.now()));
        let Some(before) = before else { return };
        let Some(after) = self.newer(h, &before) else { return self.has_recorded(h, cluster, before) };
        if self.rng.random_bool(0.01) {
            self.note(|| format!("host{h}: revision {} was compacted before it was backed up", after.revision));
            if let Some(process) = &mut self.hosts[h].process {
                process.world.record_begins = Some(after.revision);
            }
            self.has_recorded(h, cluster, after);
            return self.plan_soon(h);
        }
        self.keep(h, cluster, &before, &after);
        self.has_recorded(h, cluster, after);
    }

    /// Writes the last delta of a stopping member from its etcd's database.
    pub fn record_rest(&mut self, h: usize) {
        let world = self.hosts[h].process.as_ref().map(|process| &process.world).filter(|world| world.stopping);
        let Some(recording) = world.and_then(e2d_core::plan::changes::rest) else { return };
        let cluster = recording.place.cluster;
        let Some(before) = self.store(h).recorded(cluster, self.queue.now()) else { return };
        if let Some(after) = self.newer(h, &before) {
            self.keep(h, cluster, &before, &after);
        }
    }

    /// Returns the host's keyspace if it is newer than `before` and the host can reach the store.
    fn newer(&self, h: usize, before: &Keys) -> Option<Keys> {
        let host = &self.hosts[h];
        let keys = &host.volume.data.as_ref().filter(|_| host.access.answers())?.applied.keys;
        (keys.revision > before.revision).then(|| keys.clone())
    }

    fn keep(&mut self, h: usize, cluster: ClusterId, before: &Keys, after: &Keys) {
        let (store, now) = (self.hosts[h].store, self.queue.now());
        self.stores[store].record(cluster, before, after, now);
    }

    fn has_recorded(&mut self, h: usize, cluster: ClusterId, keys: Keys) {
        if let Some(process) = &mut self.hosts[h].process {
            process.recorded = Some((cluster, keys));
        }
    }
}
