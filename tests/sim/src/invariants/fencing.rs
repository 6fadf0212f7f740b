//! S16: a node of an older epoch neither writes backups into a newer one nor joins its Raft group.
//!
//! It stops once it can read the store, and keeps writes that the newer epoch lacks if it still had quorum. Checked at
//! snapshots, etcd starts, lineage writes and quarantines. Not checked: deletions (see S14).

use crate::faults::operator::OPERATOR;
use crate::sim::Sim;
use crate::store::Access;
use e2d_core::base::id::Epoch;
use e2d_core::decision::action::{Action, StopReason};
use e2d_core::state::lineage::Lineage;
use e2d_core::state::local_state::Phase;
use std::time::Duration;

/// The time allowed for fencing: a settled member's poll interval, plus a slow poll that was in flight, plus stopping
/// etcd.
const FENCING_TIMEOUT: Duration = Duration::from_secs(45);

/// Returns whether a host runs a sole voter's disk image of a superseded epoch. It has no peer to ask, and starts
/// without the store (S17), so S1 and S9 exempt it. [`check`] bounds how long it runs.
#[must_use]
pub fn is_old_image(sim: &Sim, h: usize) -> bool {
    let volume = &sim.hosts[h].volume;
    let is_alone = volume.rolled_back && volume.data.as_ref().is_some_and(|disk| disk.applied.voters().len() == 1);
    let is_superseded = |epoch| sim.ledger.live.keys().next_back().is_some_and(|newest| *newest > epoch);
    is_alone && volume.state.place.is_some_and(|membership| is_superseded(membership.epoch))
}

/// Checks that no etcd of a superseded epoch keeps running while its e2d can read the newer one from the store.
pub fn check(sim: &mut Sim) {
    let now = sim.queue.now();
    for h in 0..sim.hosts.len() {
        let host = &sim.hosts[h];
        let is_superseded = host.volume.state.place.zip(sim.store(h).lineage()).is_some_and(|(membership, stored)| {
            stored.lineage == membership.lineage && stored.epoch > membership.epoch
        });
        let can_know = host.process.is_some() && host.access == Access::Open;
        let since =
            (host.running_member().is_some() && is_superseded && can_know).then(|| host.unfenced_since.unwrap_or(now));
        sim.hosts[h].unfenced_since = since;
        if since.is_some_and(|since| now.since(since) > FENCING_TIMEOUT) {
            sim.breach("S16", &format!("host{h} keeps running in a superseded epoch, although the store responds"));
        }
    }
}

/// Checks that a member which was fenced with quorum discards its newer writes only at an operator's request.
pub fn on_action_start(sim: &mut Sim, h: usize, action: &Action) {
    let volume = &sim.hosts[h].volume;
    let is_member = volume.state.phase == Phase::Member && !volume.damaged;
    match action {
        Action::Stop { why: StopReason::Fenced { .. } } if is_member && sim.serving(h).is_some() => {
            sim.hosts[h].volume.fenced_with_quorum = true;
        }
        Action::Remember(state) if state.phase == Phase::Abandoned && is_member && volume.fenced_with_quorum => {
            let (Some(disk), Some(membership), Some(lineage)) = (&volume.data, state.place, &volume.recall.lineage)
            else {
                return;
            };
            let restored =
                lineage.sources().find(|source| source.epoch == membership.epoch).map(|source| source.revision);
            let revision = disk.applied.keys.revision;
            if Some(revision) > restored && !is_requested(state) {
                sim.breach("S16", &format!("host{h} had quorum, and discards revision {revision} of a fenced epoch"));
            }
        }
        _ => {}
    }
}

/// Returns whether an operator asked the node to retire its ID.
pub(super) fn is_requested(state: &e2d_core::state::local_state::State) -> bool {
    state.because.as_ref().is_some_and(|because| because.ends_with(OPERATOR) && because.contains("requested by"))
}

/// Checks that a snapshot which is stored under an epoch comes from that epoch's cluster.
pub fn on_snapshot(sim: &mut Sim, h: usize, epoch: Epoch) {
    let cluster = sim.hosts[h].volume.data.as_ref().map(|disk| disk.cluster);
    if sim.ledger.live.get(&epoch).is_some_and(|live| Some(*live) != cluster) {
        sim.breach("S16", &format!("host{h} writes another cluster's snapshot into epoch {epoch}"));
    }
}

/// Checks that a starting etcd does not share its cluster ID with a running member of another cluster.
pub fn on_etcd_start(sim: &mut Sim, h: usize) {
    let Some(disk) = &sim.hosts[h].volume.data else { return };
    let (wire, cluster) = (disk.wire_id, disk.cluster);
    let colliding = (0..sim.hosts.len()).filter(|other| *other != h).find(|other| {
        let host = &sim.hosts[*other];
        let theirs = host.volume.data.as_ref().filter(|_| host.etcd.is_some());
        theirs.is_some_and(|theirs| theirs.wire_id == wire && theirs.cluster != cluster)
    });
    if let Some(other) = colliding {
        sim.breach("S16", &format!("host{h} and host{other} share a cluster ID across epochs"));
    }
}

/// Checks that the lineage object never reverts to an older epoch.
pub fn on_lineage_write(sim: &mut Sim, lineage: &Lineage) {
    let newest = sim.ledger.live.keys().next_back().copied();
    if newest.is_some_and(|newest| newest > lineage.epoch) {
        sim.breach("S16", &format!("epoch {} was written after epoch {newest:?} was live", lineage.epoch));
    }
}
