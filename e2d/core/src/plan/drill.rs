//! Schedules restore drills, which prove that backups restore and measure how long that takes (S15).
//!
//! One node runs the drill, preferably a follower, and only while all members serve. The result is stored beside the
//! snapshot, so every node knows when the next is due. Concurrent drills are harmless, and a snapshot on another node
//! does not delay one.

use crate::base::id::NodeId;
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::decision::verdict::Verdict;
use crate::observe::{Member, Process, StoreView, World};
use crate::protocol::query::backup;
use crate::state::local_state::Membership;
use crate::state::node_state::Progress;
use std::time::Duration;

#[doc(hidden)]
pub use crate::compat::plan::drill::*;

/// The minimum etcd uptime before a drill.
const MIN_UPTIME: Duration = Duration::from_mins(5);
/// The retry interval after a failed drill. By then there is a new snapshot to test.
const RETRY_INTERVAL: Duration = Duration::from_hours(1);
/// The disk space to leave for the serving etcd.
const RESERVE_BYTES: u64 = 1 << 30;
/// The same beside a small database: two WAL files of 64 MB for each etcd.
const MIN_RESERVE_BYTES: u64 = 256 << 20;

/// Starts a restore drill of the newest verified snapshot if one is due, all members serve, and there is enough disk
/// space.
///
/// A drill is a trial restore beside the running etcd, on one node of the cluster. `Wait` reports what blocks a drill
/// that this node should run. `Idle` means that it has none to run, or lacks the observations to decide.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(membership) = world.state.place else { return Verdict::Idle };
    let Some(members) = world.members() else { return Verdict::Idle };
    let Some(view) = world.store_view() else { return Verdict::Idle };

    let newest = view.verified_snapshots(&membership).max_by_key(|snapshot| (snapshot.revision, snapshot.index));
    let Some(newest) = newest else { return Verdict::Idle };
    if !is_due(world, &membership, view) || !is_drill_runner(world, members) {
        return Verdict::Idle;
    }

    // Taking a snapshot has priority. Backups are suspended while the members' data may be inconsistent.
    if backup::is_snapshot_due(world) || backup::suspension(world).is_some() {
        return Verdict::Idle;
    }

    // A drill loads this node, so it does not run in a degraded cluster.
    if members.len() < world.size() {
        return Verdict::Wait(Reason::NodesMissing { present: members.len(), needed: world.size() });
    }
    if let Some(down) = members.iter().find(|member| member.id != membership.member && is_down(world, member)) {
        return Verdict::Wait(Reason::NoDrillWithout(down.id));
    }

    let Some(free_bytes) = world.free_bytes else { return Verdict::Idle };
    let needed_bytes = disk_bytes(newest.size_bytes, newest.etcd_minor).max(world.extension().drill_bytes);
    if free_bytes < needed_bytes {
        return Verdict::Wait(Reason::NoRoomToRestore { needed_bytes, free_bytes });
    }

    Verdict::Act(Action::Drill { archive: newest.id })
}

/// Returns the free disk space that a drill with etcd 3.`etcd_minor` needs.
///
/// That is one copy of the database, a quarter more for its deltas, and a margin for the WALs of both etcd processes.
#[must_use]
pub fn disk_bytes(database_bytes: u64, etcd_minor: Option<u16>) -> u64 {
    let restores_in_place = etcd_minor.is_some_and(|minor| minor >= 5);
    if !restores_in_place {
        return required_disk_bytes(database_bytes);
    }

    let margin_bytes = database_bytes.clamp(MIN_RESERVE_BYTES, RESERVE_BYTES);
    database_bytes.saturating_add(database_bytes / 4).saturating_add(margin_bytes)
}

/// Returns the free disk space that is enough for a drill with any etcd. The tools of etcd 3.4 make three copies.
#[must_use]
pub fn required_disk_bytes(database_bytes: u64) -> u64 {
    database_bytes.saturating_mul(2).saturating_add(database_bytes.max(RESERVE_BYTES))
}

/// Returns whether this epoch has no recent drill.
fn is_due(world: &World, membership: &Membership, view: &StoreView) -> bool {
    let interval = world.policy.drill_interval;
    let Process::Running { since, .. } = world.etcd.process else { return false };
    let just_started = world.now.since(since) < interval.min(MIN_UPTIME);
    if interval.is_zero() || just_started {
        return false;
    }

    let Some(last) = view.drill.filter(|last| last.epoch == membership.epoch) else { return true };
    let poll_age = world.store.as_ref().map_or(Duration::ZERO, |seen| world.now.since(seen.at));
    let next_after = if last.passed { interval } else { interval.min(RETRY_INTERVAL) };
    last.ago.saturating_add(poll_age) >= next_after
}

/// Returns whether this node runs the drill: it is the serving follower with the lowest node ID, or the only member.
/// Among agents, it is the writer.
fn is_drill_runner(world: &World, members: &[Member]) -> bool {
    if world.extension().agent.is_some() {
        return backup::is_writer(world);
    }
    if world.leads() {
        return members.len() == 1;
    }
    let follows = |progress: Progress| progress.serves && !progress.leads;
    let mut followers =
        world.peer_states().filter(|(_, peer_state)| peer_state.progress.is_some_and(follows)).map(|(node, _)| node);
    world.serves() && world.node().is_some_and(|me: NodeId| followers.all(|node| me < node))
}

/// Returns whether a member is not serving. Members without e2d are assumed healthy.
fn is_down(world: &World, member: &Member) -> bool {
    // An agent has no gossip to learn that from.
    if world.extension().agent.is_some() {
        return false;
    }

    let is_serving = |node: NodeId| {
        world.peer_states().find(|(other, _)| *other == node).is_some_and(|(_, peer_state)| peer_state.serves())
    };
    safety::node_of(world, member).is_some_and(|node| !is_serving(node))
}
