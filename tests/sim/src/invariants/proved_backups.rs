//! S32: a green status means that a restore equals the live history, and a late writer cannot change that history.
//!
//! No fault exempts a run from these checks. They compare the writes themselves, and never the checksums. A status is as
//! old as the node's last read of the store, so it may be wrong for that long after another writer or a loss.

use crate::backups::AUDIT_INTERVAL;
use crate::host::Host;
use crate::raft::Keyspace;
use crate::sim::Sim;
use crate::store::{Access, LATEST};
use e2d_core::base::id::{BootId, ClusterId, Revision};
use e2d_core::base::time::Moment;
use e2d_core::protocol::{audit, branches, copies, shutdown};
use e2d_core::state::branches::{Branch, BranchId, Origin};
use e2d_core::state::lineage::LineageState;
use std::time::Duration;

/// The writer reads the branch record every 5 s, a slow store takes 8 s to answer, and gossip then tells the others.
const TAKEOVER_DELAY: Duration = Duration::from_secs(25);

/// How a host's status has related to the store's true contents.
#[derive(Clone, Copy, Debug, Default)]
pub struct Verdicts {
    /// Whether a restore has ever matched its etcd, since its disk was last replaced.
    was_right: bool,
    /// Since when it has been green although a restore would not match.
    wrong_since: Option<Moment>,
    /// The process that has been green, and has since had a quorum and the store without interruption.
    undisturbed: Option<BootId>,
}

/// Returns whether nothing in a host's status says that its backups are not restorable. A real status has further
/// reasons to be degraded.
pub(crate) fn is_green(sim: &Sim, h: usize) -> bool {
    let host = &sim.hosts[h];
    let Some(process) = host.process.as_ref().filter(|_| host.runs() && host.access.is_available()) else {
        return false;
    };

    let world = &process.world;
    let has_warning = branches::is_unproved(world)
        || branches::contradiction(world).is_some()
        || !process.branching.waits.is_empty()
        || world.live_peer_details().any(|(_, details)| details.sees_backup_loss)
        || audit::loss(world).is_some();
    world.serves() && !world.stopping && !has_warning && sees_writer(sim, h)
}

/// A node reports a leader whose e2d it cannot see, or which has another store or none.
fn sees_writer(sim: &Sim, h: usize) -> bool {
    let Some(leader) = sim.leader_for(h) else { return false };
    let writer = &sim.hosts[leader];

    let has_same_store = writer.store == sim.hosts[h].store && writer.access.is_available();
    writer.process.is_some() && has_same_store && sim.gossip_connected(h, leader)
}

/// Returns whether two keyspaces have the same writes up to the last revision of the shorter.
fn are_one_history(a: &Keyspace, b: &Keyspace) -> bool {
    let until = a.revision.min(b.revision);
    let [a, b] = [a, b].map(|keys| keys.writes.iter().filter(move |(_, revision)| **revision <= until));
    a.eq(b)
}

/// Returns how a restore would differ from what a host's status says.
fn discrepancy(sim: &Sim, host: &Host, etcd: &Keyspace) -> Option<String> {
    let (store, cluster) = (&sim.stores[host.store], host.volume.data.as_ref()?.cluster);
    let reported = shutdown::backed_up(&host.process.as_ref()?.world);

    if store.lineage().is_some_and(|stored| stored.state == LineageState::Live && stored.cluster_id() != cluster) {
        return Some("would get another epoch".into());
    }
    let Some(point) = store.restore_point(cluster, LATEST) else {
        return reported.map(|_| "would find no snapshot".into());
    };

    let restored = point.keys.revision;
    if point.broken_at.is_some() || restored > etcd.revision || !are_one_history(&point.keys, etcd) {
        return Some(format!("of revision {restored} would not be its history"));
    }
    reported.filter(|reported| *reported > restored).map(|reported| format!("would end at {restored}, not {reported}"))
}

pub fn check(sim: &mut Sim) {
    let now = sim.queue.now();

    for h in (0..sim.hosts.len()).filter(|_| sim.setup.has_store).collect::<Vec<_>>() {
        check_fence(sim, h);

        let host = &sim.hosts[h];
        let Some(etcd) = sim.serving(h).map(|applied| &applied.keys).filter(|_| is_green(sim, h)) else {
            sim.hosts[h].verdicts.wrong_since = None;
            continue;
        };
        let Some(what) = discrepancy(sim, host, etcd) else {
            let verdicts = &mut sim.hosts[h].verdicts;
            (verdicts.was_right, verdicts.wrong_since) = (true, None);
            continue;
        };

        let was_never_checked = host.volume.rolled_back && !host.verdicts.was_right && own_branch(host).is_none();
        let superseded_at =
            sim.store(h).branch_versions.last().filter(|_| successor(sim, h).is_some()).map(|(at, _)| *at);
        let wrong_since = *sim.hosts[h].verdicts.wrong_since.get_or_insert(now);

        let has_missed_takeover = superseded_at.is_some_and(|at| now.since(at.max(wrong_since)) >= TAKEOVER_DELAY);
        let has_missed_audit = now.since(wrong_since) >= AUDIT_INTERVAL + TAKEOVER_DELAY;
        if was_never_checked || has_missed_takeover || has_missed_audit {
            sim.breach("S32", &format!("host{h} is green, but a restore {what}"));
        }
    }
}

/// A member that has been green is fenced only after it has lost its quorum or the store.
fn check_fence(sim: &mut Sim, h: usize) {
    let host = &sim.hosts[h];
    let Some(process) = &host.process else { return };
    let was_undisturbed = host.verdicts.undisturbed == Some(process.boot);
    let is_fenced = copies::fenced_by(&process.world).is_some();

    let can_defend = host.runs() && host.access == Access::Open && process.world.serves();
    let is_undisturbed = can_defend && (was_undisturbed || is_green(sim, h));
    sim.hosts[h].verdicts.undisturbed = is_undisturbed.then_some(process.boot);

    if is_fenced && was_undisturbed {
        sim.breach("S32", &format!("host{h} is fenced after it has been green"));
    }
}

fn own_branch(host: &Host) -> Option<BranchId> {
    branches::own(&host.process.as_ref()?.world)
}

fn cluster_of(sim: &Sim, h: usize) -> Option<ClusterId> {
    sim.hosts[h].volume.data.as_ref().map(|disk| disk.cluster)
}

/// Returns the live branch if it is later than the one that a host's process writes.
fn successor(sim: &Sim, h: usize) -> Option<Branch> {
    let host = &sim.hosts[h];
    let final_destination = host.process.as_ref()?.branching.final_destination;
    let own = final_destination.and_then(|(_, branch)| branch).or(own_branch(host))?;
    sim.store(h).live_branch(cluster_of(sim, h)?).filter(|live| live.id > own)
}

/// Returns the number of deltas that the live branch has of its own, if a host's branch is an earlier one.
pub(crate) fn before_upload(sim: &Sim, h: usize) -> Option<usize> {
    let live = successor(sim, h)?;
    Some(sim.store(h).live_deltas(live.cluster, live.from, LATEST).count())
}

pub(crate) fn after_upload(sim: &mut Sim, h: usize, before: Option<usize>) {
    if before_upload(sim, h) != before {
        sim.breach("S32", &format!("host{h} adds a delta to the live history, although its branch has ended"));
    }
}

pub(crate) fn on_snapshot(sim: &mut Sim, h: usize, branch: Option<BranchId>, revision: Revision) {
    let Some(live) = successor(sim, h).filter(|live| revision > live.from) else { return };

    if sim.store(h).history(live.cluster, LATEST).contains(BranchId::nonce(branch, u128::MAX), revision) {
        sim.breach("S32", &format!("host{h} adds a snapshot to the live history, although its branch has ended"));
    }
}

/// Checks that only a copy or a rollback makes e2d set backups aside.
pub(crate) fn on_branch_begun(sim: &mut Sim, h: usize, branch: &Branch) {
    let has_lost_history = sim.ledger.copied.contains(&branch.cluster);
    if branch.origin == Origin::Diverged && !has_lost_history {
        sim.breach("S32", &format!("host{h} discards the backups after revision {}, which are etcd's", branch.from));
    }
}

/// Checks a graceful stop that reports all of its writes as backed up.
pub(crate) fn on_clean_stop(sim: &mut Sim, h: usize) {
    let Some(disk) = &sim.hosts[h].volume.data else { return };
    let Some(point) = sim.store(h).restore_point(disk.cluster, LATEST) else { return };

    if point.broken_at.is_some() || !are_one_history(&point.keys, &disk.applied.keys) {
        sim.breach("S32", &format!("host{h} stops without a warning, but a restore would not be its history"));
    }
}

/// Returns whether the serving cluster's status is green, and rightly so.
pub(crate) fn is_healed(sim: &Sim) -> bool {
    let is_proved = |h: usize| {
        let etcd = sim.serving(h).filter(|_| is_green(sim, h));
        etcd.is_some_and(|applied| discrepancy(sim, &sim.hosts[h], &applied.keys).is_none())
    };
    !sim.setup.has_store || (0..sim.hosts.len()).filter(|h| sim.serving(*h).is_some()).all(is_proved)
}
