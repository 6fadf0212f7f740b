//! S4: e2d never takes a member away if that would break quorum.
//!
//! Covers removals, retired node IDs and fencing, with a few seconds' grace for undetected failures. Not checked:
//! restarts after a restore, and stops that an operator requests.

use crate::ledger;
use crate::sim::Sim;
use e2d_core::base::id::MemberId;
use e2d_core::base::quorum;
use e2d_core::decision::action::StopReason;
use e2d_core::state::lineage::LineageState;
use e2d_core::state::local_state::{Phase, State};
use std::time::Duration;

/// The maximum age of a store poll that a node considers fresh: the poll may be slow, served from a cache, and
/// completed two seconds ago.
const POLL_AGE: Duration = Duration::from_secs(12);

/// Checks that the remaining voters have quorum when a leader removes a member.
pub fn on_remove(sim: &mut Sim, h: usize, leader: usize, member: MemberId) {
    let Some(disk) = &sim.hosts[leader].volume.data else { return };
    if !disk.applied.is_voter(member) {
        return;
    }
    let voters: Vec<MemberId> = disk.applied.voters().into_iter().filter(|id| *id != member).collect();
    let present = voters.iter().filter(|id| **id == disk.member || !is_absent(sim, **id)).count();
    let count = voters.len();
    if !quorum::reached(present, count) {
        sim.breach("S4", &format!("host{h} removes member {member}, leaving {present} of {count} voters healthy"));
    }
}

/// Returns whether a member has missed heartbeats for at least 5 s, which is long enough for nodes to detect it.
pub(super) fn is_absent(sim: &Sim, member: MemberId) -> bool {
    let presence = sim.ledger.presence.get(&member).copied().unwrap_or_default();
    presence.missed > presence.heard && presence.missed.since(presence.heard).as_secs() >= 5
}

fn was_recently_heard(sim: &Sim, member: MemberId) -> bool {
    let presence = sim.ledger.presence.get(&member);
    presence.is_some_and(|presence| sim.queue.now().since(presence.heard).as_secs() < 5)
}

/// Checks a write of the `state` file. If the node retires its ID, the other voters must have quorum without it.
pub fn on_state_write(sim: &mut Sim, h: usize, state: &State) {
    let volume = &sim.hosts[h].volume;
    if state.phase != Phase::Abandoned || volume.state.phase == Phase::Abandoned || super::fencing::is_requested(state)
    {
        return;
    }
    let (Some(disk), Some(membership)) = (&volume.data, volume.state.place) else { return };
    let is_clone = |(other, host): (usize, &crate::host::Host)| {
        other != h && !host.gone && host.volume.data.as_ref().is_some_and(|is_clone| is_clone.member == disk.member)
    };
    // Retiring is safe for a clone, whose original has the data; for a rolled-back disk, which must not run; and for
    // restored data that has never run, which is in the store.
    let newest = ledger::latest_disk(sim, disk.cluster);
    let is_old = volume.rolled_back && newest.is_some_and(|newest| newest.last() > disk.last());
    if is_old || disk.log.is_empty() || sim.hosts.iter().enumerate().any(is_clone) {
        return;
    }
    // The data of a paused epoch is in the store.
    let is_backed_up = sim.store(h).lineage().is_some_and(|lineage| {
        let is_stored = |id| sim.store(h).snapshot(id).is_some();
        // Unreadable data cannot be backed up anyway.
        lineage
            .pinned
            .is_some_and(|pinned| is_stored(pinned.archive) && (pinned.epoch == membership.epoch || volume.damaged))
    });
    let epoch_ended = is_backed_up || sim.ledger.live.keys().next_back().is_some_and(|epoch| *epoch > membership.epoch);
    // Only a disk that has since been damaged may have applied the removal.
    let disks = sim.hosts.iter().filter_map(|host| host.volume.data.as_deref());
    let furthest = disks.filter(|other| other.cluster == disk.cluster).max_by_key(|other| other.applied.index);
    let is_member = newest.into_iter().chain(furthest).all(|other| other.applied.members.contains_key(&disk.member));
    let intact = ledger::intact_members(sim, disk.cluster, Some(h));
    // A member that was heard recently counts as present, because no node can know otherwise yet.
    let stays = |id: &&MemberId| intact.contains(*id) || (**id != disk.member && was_recently_heard(sim, **id));
    let voters = newest.map_or_default(|newest| newest.applied.voters());
    let (others, voters) = (voters.iter().filter(stays).count(), voters.len());
    // A live epoch counts as having served, unless it has a single member, which knows whether it really has.
    let live = sim.ledger.live.get(&membership.epoch) == Some(&disk.cluster);
    // The epoch can go live after the last store poll of a member whose restored data is unreadable.
    let stored = sim.store(h).lineage_at(sim.queue.now() - POLL_AGE);
    let raced = volume.damaged && stored.is_some_and(|lineage| lineage.state == LineageState::Forming);
    let has_served = sim.ledger.served.contains(&disk.cluster) || (live && voters > 1 && !raced);
    // A removal can commit while a member with unreadable data is told that the others have quorum.
    let known = disk.applied.voters();
    let recent = known.iter().filter(|id| **id != disk.member && was_recently_heard(sim, **id)).count();
    let has_just_shrunk = volume.damaged && known.len() > voters && quorum::reached(recent, known.len());
    if !epoch_ended && is_member && has_served && !has_just_shrunk && !quorum::reached(others, voters) {
        let why = format!("host{h} discards its data, leaving {others} of {voters} disks");
        sim.breach("S4", &why);
    }
}

/// Checks that etcd is fenced only if a newer epoch has been claimed.
pub fn on_etcd_stop(sim: &mut Sim, h: usize, why: &StopReason) {
    let Some(membership) = sim.hosts[h].volume.state.place.filter(|_| matches!(why, StopReason::Fenced { .. })) else {
        return;
    };
    let newer = |lineage: &e2d_core::state::lineage::Lineage| {
        lineage.epoch > membership.epoch
            || (lineage.epoch == membership.epoch && lineage.claim.nonce != membership.claim)
    };
    // The lineage object can be deleted after a node has committed to its claim.
    let has_committed = sim
        .hosts
        .iter()
        .filter_map(|host| host.volume.state.place)
        .any(|other| other.lineage == membership.lineage && other.epoch > membership.epoch);
    let has_gone_live = sim.ledger.live.keys().any(|epoch| *epoch > membership.epoch);
    let claimed = has_committed || has_gone_live || sim.stores.iter().filter_map(|store| store.lineage()).any(newer);
    let bootstraps_by_vote = !sim.setup.has_store;
    if !claimed && !bootstraps_by_vote {
        let live = sim.store(h).lineage().map(|lineage| lineage.state == LineageState::Live);
        sim.breach("S4", &format!("host{h} is fenced, but no newer epoch exists (live: {live:?})"));
    }
}
