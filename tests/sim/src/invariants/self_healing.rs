//! S13: the cluster heals automatically.
//!
//! In the liveness phase, one cluster of N running voters must serve, the stored member list must be correct, and every
//! remaining host must be a member or a spare. Waiting for an operator passes only if the ground truth justifies it.
//! Not checked: whether quarantined data is readable.

use super::{divergence_repair, no_split_brain};
use crate::ledger;
use crate::setup::{InitialData, StoreSharing};
use crate::sim::Sim;
use e2d_core::base::id::{ClusterId, Epoch, Revision};
use e2d_core::base::quorum;
use e2d_core::state::epoch_end::AfterPause;
use e2d_core::state::lineage::{Lineage, LineageState};

/// For how many steps of the liveness phase a run continues after a rehearsal has taken over, to check fencing.
const FENCING_STEPS: usize = 15;

/// The result of running one seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    Healed,
    /// The cluster correctly waits for an operator, for this reason.
    NeedsOperator(String),
    /// A guarantee was violated. The text names it and the violation.
    Violated(String),
}

/// Returns the verdict if the run can end, or `None` while the cluster may still heal. `acks` is the number of writes
/// that had been acknowledged when the faults ended.
#[must_use]
pub fn verdict(sim: &Sim, acks: u64, step: usize) -> Option<Verdict> {
    if sim.ledger.taken_over {
        let why = "a rehearsal took over while no member could answer";
        return (step >= FENCING_STEPS).then(|| Verdict::NeedsOperator(why.into()));
    }
    if let Some(why) = sim.hosts.iter().find_map(|host| host.refused.as_ref())
        && sim.setup.sharing == StoreSharing::Shared
    {
        return Some(Verdict::Violated(format!("S13: a node refused to run: {why}")));
    }
    let serves = no_split_brain::serving(sim).len() == 1 && sim.ledger.acks > acks;
    let present = sim.hosts.iter().all(|host| host.gone || host.process.is_some() || host.refused.is_some());
    let list_is_current = !sim.setup.has_store || stored_member_list_is_current(sim);
    (serves
        && present
        && sim.hosts.iter().all(|host| host.gone || host.terminating.is_none())
        && list_is_current
        && has_full_membership(sim)
        && divergence_repair::is_healed(sim)
        && (sim.setup.sharing != StoreSharing::Shared || super::proved_backups::is_healed(sim))
        && super::rolling_upgrade::is_finished(sim))
    .then_some(Verdict::Healed)
}

fn has_full_membership(sim: &Sim) -> bool {
    let size = super::resizing::size(sim);
    let applied = (0..sim.hosts.len()).find_map(|h| sim.serving(h));
    applied.is_some_and(|applied| {
        let is_running = |id| sim.hosts.iter().any(|host| host.running_member() == Some(id));
        let full = applied.voters().len() == size && applied.members.len() == size && super::resizing::is_settled(sim);
        full && applied.members.iter().all(|(id, slot)| is_running(*id) && !slot.name.is_empty())
    })
}

fn stored_member_list_is_current(sim: &Sim) -> bool {
    let Some(lineage) = sim.stores.first().and_then(|store| store.lineage()) else { return false };
    let applied = (0..sim.hosts.len()).find_map(|h| sim.serving(h));
    let listed: Vec<_> = applied.map_or_default(|applied| applied.members.keys().copied().collect());
    let mut recorded: Vec<_> = lineage.members.iter().map(|member| member.member).collect();
    recorded.sort();
    lineage.state == LineageState::Live && recorded == listed
}

/// Returns the verdict for a cluster that did not heal in time. It passes only if an operator is really needed.
#[must_use]
pub fn verdict_on_timeout(sim: &Sim) -> Verdict {
    let needs_operator = |why: &str| Verdict::NeedsOperator(why.into());
    if sim.setup.scenario.is_unattended() {
        return Verdict::Violated(format!("S13: not healed without an operator: {}", reports(sim)));
    }
    if sim.setup.initial_data == InitialData::OldBackups {
        return needs_operator("the store has backups that were not imported");
    }
    if sim.setup.sharing != StoreSharing::Shared && sim.hosts.iter().any(|host| host.refused.is_some()) {
        return needs_operator("the nodes do not share one store");
    }
    if divergence_repair::lacks_majority(sim) {
        return needs_operator("the members' data differs, and no majority agrees");
    }
    let stored = sim.stores.first().and_then(|store| store.lineage());
    let copies = sim.hosts.iter().filter_map(|host| host.volume.recall.lineage.as_ref());
    // Without a store, a spare may still remember an earlier cluster whose disks are all lost, so prefer a cluster that
    // has a disk.
    let copies = copies.max_by_key(|copy| (has_surviving_disk(sim, copy.cluster_id()), copy.seq));
    let why = match stored.or(copies) {
        Some(lineage) => lineage_needs_operator(sim, lineage),
        None => bootstrap_needs_operator(sim),
    };
    why.map_or_else(|| Verdict::Violated(format!("S13: not healed: {}", reports(sim))), Verdict::NeedsOperator)
}

/// Returns whether a machine that is not permanently lost has data of this cluster.
fn has_surviving_disk(sim: &Sim, cluster: ClusterId) -> bool {
    let holds = |host: &crate::host::Host| host.volume.data.as_ref().is_some_and(|disk| disk.cluster == cluster);
    sim.hosts.iter().any(|host| !host.gone && holds(host))
}

fn lineage_needs_operator(sim: &Sim, lineage: &Lineage) -> Option<String> {
    let cluster = match lineage.state {
        LineageState::Forming => lineage.history.last().map_or(lineage.cluster_id(), |past| past.cluster_id),
        _ => lineage.cluster_id(),
    };
    let is_ending = matches!(lineage.state, LineageState::Pausing | LineageState::Paused);
    let was_abandoned = cluster != lineage.cluster_id() && !sim.ledger.live.values().any(|live| *live == cluster);
    if has_surviving_disk(sim, cluster) && !is_ending && !was_abandoned {
        return disks_need_operator(sim, cluster);
    }
    let is_lost = |host: &crate::host::Host| host.gone && !host.is_duplicate && !host.is_force_deleted;
    let dead = |url: &str| sim.hosts.iter().any(|host| is_lost(host) && host.peer_url == url);
    if lineage.members.iter().any(|member| dead(&member.peer_url)) {
        return Some("a member's host is permanently lost and has no replacement".into());
    }
    // A private store directory is lost with its machine, but a shared store is not.
    let is_lost = |h: usize| sim.setup.sharing != StoreSharing::Shared && sim.hosts[h].gone;
    let stored = (0..sim.hosts.len()).any(|h| !is_lost(h) && sim.store(h).lineage().is_some());
    if sim.setup.has_store && !stored {
        return Some("the lineage object is lost, and no member can rewrite it".into());
    }
    if let Some(unmanaged) = lineage.members.iter().find(|member| member.node.is_none()) {
        return Some(format!("member {} is down and was never managed by e2d", unmanaged.member));
    }
    if lineage.state == LineageState::Pausing && has_unresolvable_conflict(sim, cluster) {
        return Some("the survivor contradicts the deltas, and their chain is broken".into());
    }
    let mut snapshots = sim.stores.iter().flat_map(|store| store.live_snapshots(sim.queue.now()));
    let readable = snapshots.any(|snapshot| !snapshot.damaged && snapshot.is_eligible(lineage));
    let claimed = lineage.claim.source.filter(|_| lineage.state == LineageState::Forming);
    let requested = lineage.ending.as_ref().and_then(|request| match request.next {
        AfterPause::Restore(source) if is_ending => Some(source),
        _ => None,
    });
    let pinned = lineage.pinned.filter(|_| is_ending).map(|pinned| pinned.archive);
    let mut needed = claimed.into_iter().chain(requested).map(|source| source.archive).chain(pinned);
    let lost = needed.any(|id| {
        let snapshot = sim.stores.iter().find_map(|store| store.snapshot(id));
        snapshot.is_none_or(|snapshot| snapshot.damaged)
    });
    let was_live = sim.setup.has_store && !sim.ledger.live.is_empty();
    ((was_live && !readable) || lost).then(|| "the snapshot to restore is missing or damaged".into())
}

/// Returns whether neither a survivor's final snapshot nor the restorable backups hold all writes that are in a delta.
fn has_unresolvable_conflict(sim: &Sim, cluster: ClusterId) -> bool {
    let store = &sim.stores[0];
    let restorable = store.latest_restorable(cluster, sim.queue.now()).map_or_default(|keys| keys.revision);
    store.snapshots.iter().filter(|snapshot| snapshot.cluster == cluster && snapshot.seen.sealed).any(|snapshot| {
        let (conflict, last_delta) = store.compare(snapshot, Revision(0));
        conflict.is_some() && last_delta > restorable
    })
}

fn disks_need_operator(sim: &Sim, cluster: ClusterId) -> Option<String> {
    let (available, voters) = ledger::count_intact_voters(sim, cluster, None);
    if !quorum::reached(available, voters) {
        return Some(format!("only {available} of {voters} disks of cluster {cluster} are intact"));
    }
    let newest = ledger::latest_disk(sim, cluster)?;
    let intact = ledger::intact_members(sim, cluster, None);
    let is_e2d_name = |name: &str| name.rsplit_once('-').is_some_and(|(_, id)| id.len() == 16);
    let unmanaged = newest.applied.members.iter().find(|(id, slot)| !intact.contains(id) && !is_e2d_name(&slot.name));
    unmanaged.map(|(id, _)| format!("member {id} is down and was never managed by e2d"))
}

fn bootstrap_needs_operator(sim: &Sim) -> Option<String> {
    if let Some(plain) = sim.ledger.plain {
        return disks_need_operator(sim, plain).or_else(|| {
            let holds = sim.hosts.iter().any(|host| host.volume.data.is_some());
            (!holds).then(|| "every disk of a cluster without a lineage is gone".into())
        });
    }
    if sim.stores.iter().flat_map(|store| &store.snapshots).any(|snapshot| snapshot.seen.epoch > Epoch(0)) {
        return Some("the store has snapshots, but every copy of the lineage object is lost".into());
    }
    let exists = |node| sim.hosts.iter().any(|host| !host.gone && host.volume.node() == Some(node));
    let votes = sim.hosts.iter().filter(|host| !host.gone).flat_map(|host| &host.volume.state.vows);
    let broken = votes.flat_map(|vote| &vote.founders).any(|node| !exists(*node));
    broken.then(|| "a bootstrap vote includes a lost node".into())
}

fn reports(sim: &Sim) -> String {
    let report = |(h, host): (usize, &crate::host::Host)| match &host.process {
        None => format!("host{h} down"),
        Some(process) => {
            let report = e2d_core::plan::plan(&process.world).report.to_string().replace('\n', "; ");
            let is_green = super::proved_backups::is_green(sim, h);
            format!("host{h} {report}; {:?}; green: {is_green}", process.branching.waits)
        }
    };
    sim.hosts.iter().enumerate().map(report).collect::<Vec<_>>().join(" | ")
}
