//! Models the delta writer.

use super::{Process, SessionWork};
use crate::agent::store::{Delta, Request};
use crate::agent::{Link, Mutant, Sim, invariants};
use e2d_agent::{DeltaEvent, Upload};
use e2d_core::base::id::Revision;
use e2d_core::plan::deltas::{self, DeltaStream};
use e2d_core::protocol::branches;
use std::time::Duration;

/// The most revisions in one delta, so that catching up takes time.
const MAX_BATCH: i64 = 60;
const RETRY_DELAY: Duration = Duration::from_secs(2);

enum ChainBreak {
    /// Changes are missing after a compaction.
    Gap,
    /// etcd's history is not that of the stored deltas at this revision.
    Diverged(Revision),
}

#[derive(Default)]
pub(super) struct DeltaWriter {
    pub(super) wanted: Option<DeltaStream>,
    /// Where the new chain starts, after one broke.
    new_chain: Option<Revision>,
    /// The last revision in the store, while the watch is open.
    stored: Option<Revision>,
    /// The snapshot that had overtaken the deltas when the watch opened.
    snapshot: Option<Revision>,
    /// The last revision that the watch has received. A compaction cannot take it away.
    received: Revision,
    /// A delta that is sent until it is stored.
    pending: Option<Delta>,
}

impl Process {
    pub(super) fn write_delta(&mut self, sim: &mut Sim) {
        let Some(mut writer) = self.session.as_mut().map(|session| std::mem::take(&mut session.deltas)) else { return };
        match self.fill_batch(sim, &mut writer) {
            Ok(()) => {}
            Err(ChainBreak::Diverged(revision)) => self.agent.on_deltas(DeltaEvent::Contradicted(revision)),
            Err(ChainBreak::Gap) => {
                let revision = self.start_of_new_chain(sim);
                sim.note(|| format!("agent{} restarts its deltas at {revision}", self.owner.host));
                invariants::on_gap(sim, self);
                (writer.new_chain, writer.stored) = (Some(revision), None);
                self.agent.on_deltas(DeltaEvent::Restarted(revision));
            }
        }

        match (writer.pending, self.session_number()) {
            (Some(delta), Some(session)) if self.passes_fence(sim) => {
                let is_held = sim.hosts[self.owner.host].link == Link::HoldsDeltas;
                let delay = if is_held { sim.millis(20_000..45_000) } else { self.uplink_latency(sim, true) };
                self.send(sim, delay, Request::PutDelta { session, delta });
            }
            _ => self.continue_after(sim, self.batch_time(sim), SessionWork::WriteDelta),
        }
        if let Some(session) = &mut self.session {
            session.deltas = writer;
        }
    }

    /// An earlier writer may have begun a chain after the same gap.
    fn start_of_new_chain(&self, sim: &Sim) -> Revision {
        let cluster = &sim.clusters[self.cluster(sim)];
        let last = sim.store.deltas_after(self.agent.epoch(), Revision(0)).next_back().map(|delta| delta.keys.revision);

        let later_end = last.filter(|last| *last >= cluster.compacted);
        later_end.map_or(cluster.keys.revision, |end| end.min(cluster.keys.revision))
    }

    fn fill_batch(&mut self, sim: &mut Sim, writer: &mut DeltaWriter) -> Result<(), ChainBreak> {
        let awaits_snapshot =
            sim.is(Mutant::DeltasAwaitSnapshot) && deltas::stream_to_flush(&self.agent.world).is_none();
        let Some(wanted) = writer.wanted.filter(|_| !awaits_snapshot) else {
            (writer.stored, writer.pending) = (None, None);
            return Ok(());
        };
        if writer.pending.is_some() || self.serving_member(sim).is_none() {
            return Ok(());
        }

        if writer.stored.is_none() && sim.reaches_store(self.owner.host) {
            let from = wanted.from.max(writer.new_chain.unwrap_or_default());
            let stream = DeltaStream { from, ..wanted };
            let overtaken = self.overtaken_end(sim, stream).filter(|_| writer.new_chain < Some(wanted.from));
            let end = overtaken.map_or_else(|| self.open_watch(sim, stream), Ok)?;
            self.checksum_at(sim, end).map_err(|_| ChainBreak::Diverged(end))?;
            invariants::on_watch(sim, self, wanted.place.epoch, end);
            writer.snapshot = overtaken.map(|_| from);
            (writer.stored, writer.received) = (Some(end), end);
            self.agent.on_deltas(DeltaEvent::Through(end));
        }
        let Some(follows) = writer.stored else { return Ok(()) };

        let cluster = &sim.clusters[self.cluster(sim)];
        if writer.received < cluster.compacted && cluster.keys.revision.0 - follows.0 > MAX_BATCH {
            if writer.snapshot > Some(follows) {
                writer.stored = None;
                return Ok(());
            }
            return Err(ChainBreak::Gap);
        }
        writer.received = cluster.keys.revision.min(Revision(follows.0 + MAX_BATCH));
        if writer.received > follows {
            let keys = sim.histories.at(cluster.keys, writer.received);
            let (epoch, branch) = (wanted.place.epoch, branches::own(&self.agent.world));
            let is_corrupt = self.index_at(follows).is_some_and(|index| index.is_corrupt);
            writer.pending = Some(Delta { epoch, branch, follows, keys, is_corrupt, written_at: sim.now() });
        }
        Ok(())
    }

    /// Returns the end of the deltas, if a snapshot is further and etcd's history still continues them.
    fn overtaken_end(&self, sim: &Sim, stream: DeltaStream) -> Option<Revision> {
        let last = sim.store.deltas_after(stream.place.epoch, Revision(0)).next_back()?.keys;
        let cluster = &sim.clusters[self.cluster(sim)];

        let can_continue = last.revision >= cluster.compacted && sim.histories.contains(cluster.keys, last);
        let is_overtaken = last.revision < stream.from && !sim.is(Mutant::DeltasResumeAtSnapshot);
        (is_overtaken && can_continue).then_some(last.revision)
    }

    /// Returns the end of the stored chain, from which the watch starts.
    fn open_watch(&self, sim: &Sim, stream: DeltaStream) -> Result<Revision, ChainBreak> {
        let mut end = stream.from;
        let mut joint = None;
        for delta in sim.store.deltas_after(stream.place.epoch, Revision(stream.from.0 - 1)) {
            if delta.follows <= end {
                (end, joint) = (delta.keys.revision, Some(delta.keys));
            }
        }

        let cluster = &sim.clusters[self.cluster(sim)];
        if end < cluster.compacted {
            return Err(ChainBreak::Gap);
        }
        if joint.is_some_and(|keys| cluster.keys.revision > end && !sim.histories.contains(cluster.keys, keys)) {
            return Err(ChainBreak::Diverged(end));
        }
        Ok(end)
    }

    pub(super) fn on_delta_put(&mut self, sim: &mut Sim, is_stored: bool) {
        let Some(session) = &mut self.session else { return };
        let Some(Delta { keys, is_corrupt, .. }) = session.deltas.pending.take_if(|_| is_stored) else {
            return self.continue_after(sim, RETRY_DELAY, SessionWork::WriteDelta);
        };
        session.deltas.stored = Some(keys.revision);
        session.last_upload_at = sim.now();

        let end = sim.histories.checkpoint(keys, is_corrupt);
        self.agent.on_deltas(DeltaEvent::Uploaded(Upload { end, replay_bytes: 0 }));

        let is_batch_full = sim.clusters[self.cluster(sim)].keys.revision.0 - keys.revision.0 >= MAX_BATCH;
        let delay = if is_batch_full { Duration::ZERO } else { self.batch_time(sim) };
        self.continue_after(sim, delay, SessionWork::WriteDelta);
    }

    fn batch_time(&self, sim: &Sim) -> Duration {
        if self.agent.is_stopping() { Duration::from_millis(50) } else { sim.setup.delta_interval }
    }
}
