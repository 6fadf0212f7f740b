//! Which node writes backups, and when a snapshot is due.

use crate::base::id::{NodeId, Revision};
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::observe::{AgentRole, BackupLoss, Seen, SnapshotInfo, StoreView, World};
use crate::protocol::branches;
use crate::state::local_state::Membership;
use crate::state::node_state::StoreState;
use std::time::Duration;

/// How long a new snapshot may be missing from polls of the backup store. A poll is timestamped when it ends.
const VISIBILITY_DELAY: Duration = Duration::from_mins(1);
/// The minimum time since the last snapshot before an auth change triggers another. Such changes come in bursts.
const AUTH_SNAPSHOT_GAP: Duration = Duration::from_secs(2);
/// How long the leader's node may be unable to read the backup store before another node takes over the backups.
const TAKEOVER_TIMEOUT: Duration = Duration::from_mins(1);
/// The minimum time since the last snapshot before one that repairs the backups, in case the store keeps losing them.
const REPAIR_SNAPSHOT_GAP: Duration = Duration::from_secs(5);
/// A delta replay cost up to this never triggers an early snapshot. It adds a few seconds to a restore.
const CHEAP_REPLAY_BYTES: u64 = 256 << 20;
/// The most snapshots that replay cost can trigger in one snapshot interval.
const MAX_PER_INTERVAL: u32 = 12;
/// How many snapshots auth changes can trigger in quick succession. After that, the same limit applies to them.
const AUTH_SNAPSHOT_BURST: u32 = 6;

impl World {
    /// Records that this process has taken and verified a snapshot of the current epoch.
    pub fn on_snapshot_taken(&mut self, revision: Revision) {
        self.archived = Some(Seen { value: revision, at: self.now });
        self.upkeep.replay_bytes = 0;

        let gap = self.policy.archive_interval / MAX_PER_INTERVAL;
        let paced_until = self.extension().snapshots_paced_until.max(self.now) + gap;
        self.extension_mut().snapshots_paced_until = paced_until.min(self.now + gap * AUTH_SNAPSHOT_BURST);
    }
}

/// Returns whether this node writes the backups and should take a snapshot now: one is scheduled, or the existing
/// backups are incomplete. The caller checks whether backups are suspended.
pub(crate) fn is_snapshot_due(world: &World) -> bool {
    if !is_writer(world) {
        return false;
    }
    let Some(membership) = world.state.place else { return false };
    let Some(view) = world.store_view() else { return false };
    let Some(status) = world.status() else { return false };

    // Only the store's current epoch may be backed up (S16).
    let stored_epoch = view.lineage.as_ref().map(|(stored, _)| (stored.lineage, stored.claim.nonce));
    if stored_epoch != Some((membership.lineage, membership.claim)) {
        return false;
    }

    // Unverified snapshots do not count; `Action::Archive` verifies them first.
    let newest_verified = view.verified_snapshots(&membership).map(|snapshot| snapshot.revision).max();

    // `archived` is the revision and time of this process's last snapshot. It counts if a verified snapshot is at least
    // as new, or if the store was polled too early to show it.
    let last_own = world
        .archived
        .as_ref()
        .filter(|last| newest_verified >= Some(last.value) || awaits_listing(world, view, &membership, last));
    let newest = newest_verified.max(last_own.map(|last| last.value));

    let is_scheduled = match (last_own, newest_verified) {
        (Some(last), _) => {
            let interval_has_passed = world.now.since(last.at) >= snapshot_interval(world);
            interval_has_passed && status.revision > last.value
        }
        // With no snapshot of its own to time the interval from, any write since the stored snapshot is enough.
        (None, Some(revision)) => status.revision > revision,
        // The epoch has no snapshot yet.
        (None, None) => true,
    };

    // Deltas cannot bridge a gap in their chain, carry etcd's users and roles, or replace lost backups.
    is_scheduled || has_delta_gap(world, newest) || has_auth_changed(world, view, &membership) || needs_repair(world)
}

/// Returns whether the last poll of the store may have come too early to show the snapshot that this process took.
fn awaits_listing(world: &World, view: &StoreView, membership: &Membership, taken: &Seen<Revision>) -> bool {
    let Some(poll) = &world.store else { return true };

    // A poll from before the snapshot finished is inconclusive, even if it lists the snapshot as unverified.
    if poll.at <= taken.at {
        return true;
    }

    let is_recent = poll.at.since(taken.at) < VISIBILITY_DELAY;
    let is_same_snapshot = |snapshot: &SnapshotInfo| {
        snapshot.is_from_epoch(membership) && snapshot.revision == taken.value && !snapshot.sealed
    };
    is_recent && !view.archives.iter().any(is_same_snapshot)
}

/// Returns what the last audit found missing from the current epoch's backups, while this node writes them.
#[must_use]
pub fn loss(world: &World) -> Option<BackupLoss> {
    let loss = world.extension().backup_loss?;
    let is_current = world.state.place?.cluster == loss.cluster;
    (is_current && is_writer(world)).then_some(loss)
}

/// Returns whether this node knows of a current member whose data differs from the others'.
pub(crate) fn sees_divergence(world: &World) -> bool {
    let agreement = &world.etcd.accord;
    let is_member = |id| world.members().is_none_or(|members| members.iter().any(|member| member.id == id));
    agreement.is_split || agreement.strays.iter().copied().any(is_member)
}

/// Returns whether the store has lost backups since the last snapshot, or has some that cannot be proved, or a diverged
/// member may have written some.
fn needs_repair(world: &World) -> bool {
    let lost_at = loss(world).map(|loss| loss.at);
    let diverged_at = if sees_divergence(world) { None } else { world.extension().diverged_at };
    let Some(damaged_at) = lost_at.max(diverged_at).max(branches::lacked_checksums_at(world)) else { return false };

    world.archived.is_none_or(|last| last.at <= damaged_at && world.now.since(last.at) >= REPAIR_SNAPSHOT_GAP)
}

/// Returns the time between snapshots, which is shorter once the deltas take longer to restore than the database.
fn snapshot_interval(world: &World) -> Duration {
    let is_costly =
        world.space().is_some_and(|space| world.upkeep.replay_bytes > space.file_bytes.max(CHEAP_REPLAY_BYTES));
    world.policy.archive_interval / if is_costly { MAX_PER_INTERVAL } else { 1 }
}

/// Returns whether no snapshot has etcd's current users, roles and auth-enabled setting. Deltas do not carry them.
fn has_auth_changed(world: &World, view: &StoreView, membership: &Membership) -> bool {
    let Some(current) = world.etcd.auth else { return false };
    let states = view.verified_snapshots(membership).filter_map(|snapshot| view.auth.snapshots.get(&snapshot.id));
    let saved = states.max().copied().unwrap_or_default();
    let is_settled = world.archived.as_ref().is_none_or(|last| {
        world.now.since(last.at) >= AUTH_SNAPSHOT_GAP && world.store.as_ref().is_some_and(|seen| seen.at > last.at)
    });
    let gap = world.policy.archive_interval / MAX_PER_INTERVAL;
    let is_within_limit = world.extension().snapshots_paced_until.since(world.now) <= gap * (AUTH_SNAPSHOT_BURST - 1);
    (current.enabled || saved.enabled) && current > saved && is_settled && is_within_limit
}

/// Returns whether the delta chain restarted after the latest snapshot, so that the deltas cannot be restored without a
/// new snapshot.
pub(crate) fn has_delta_gap(world: &World, newest: Option<Revision>) -> bool {
    world.record_begins.is_some_and(|begins| newest < Some(begins))
}

/// Returns why backups are suspended: the members' keyspace hashes have no majority, or a CORRUPT alarm is unresolved.
pub(crate) fn suspension(world: &World) -> Option<Reason> {
    match &world.etcd.accord {
        agreement if agreement.is_split => Some(Reason::MembersDiffer),
        agreement if agreement.alarm && !agreement.is_whole => Some(Reason::AlarmRaised),
        _ => None,
    }
}

/// Returns whether backups are enabled and this node writes them.
pub(crate) fn is_writer(world: &World) -> bool {
    world.policy.has_store && !world.policy.archive_interval.is_zero() && is_responsible(world)
}

/// Returns whether this node is responsible for backups. The leader's node is. If that e2d is down or lacks store
/// access, so is the serving node with the lowest ID that has access. Agents elect their writer instead.
fn is_responsible(world: &World) -> bool {
    if let Some(role) = world.extension().agent {
        return role == AgentRole::Writer;
    }
    if world.leads() {
        return true;
    }
    let serving = world.peer_states().filter(|(_, peer_state)| peer_state.serves());
    let mut with_store = serving.filter(|(_, peer_state)| peer_state.store != StoreState::Unknown);
    let lowest = |me: NodeId| with_store.all(|(node, _)| me < node);
    let is_wanted = safety::unsupervised_leader(world).is_some() || leader_lacks_store(world);
    world.serves() && is_wanted && world.node().is_some_and(lowest)
}

/// Returns whether the leader persistently reports that it cannot read the store.
fn leader_lacks_store(world: &World) -> bool {
    world.live_peers().any(|(_, peer)| {
        let reported = peer.word.as_ref().filter(|peer_state| peer_state.store == StoreState::Unknown);
        reported.and_then(|peer_state| peer_state.progress).is_some_and(|progress| progress.leads)
            && world.now.since(peer.store_since) >= TAKEOVER_TIMEOUT
    })
}
