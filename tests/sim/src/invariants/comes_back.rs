//! S13: the cluster heals automatically.
//!
//! In the liveness phase, one cluster of N running voters must serve, the stored member list must be correct, and every
//! remaining host must be a member or a spare. Waiting for an operator passes only if the ground truth justifies it.
//! Not checked: whether quarantined data is readable.

use super::{converges, one_cluster};
use crate::faults::stories::Story;
use crate::ledger;
use crate::setup::{Begin, Sharing};
use crate::sim::Sim;
use e2d_core::ending::Next;
use e2d_core::id::{ClusterId, Epoch, Revision};
use e2d_core::lineage::{Lineage, LineageState};
use e2d_core::quorum;

/// For how many steps of the liveness phase a run continues after a rehearsal has taken over, to check fencing.
const FENCING_STEPS: usize = 15;

/// The result of running one seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    Healed,
    /// The cluster correctly waits for an operator, for this reason.
    Person(String),
    /// A guarantee was violated. The text names it and the violation.
    Broken(String),
}

/// Returns the verdict if the run can end, or `None` while the cluster may still heal. `acks` is the number of writes
/// that had been acknowledged when the faults ended.
#[must_use]
pub fn verdict(sim: &Sim, acks: u64, step: usize) -> Option<End> {
    if sim.ledger.taken_over {
        let why = "a rehearsal took over while no member could answer";
        return (step >= FENCING_STEPS).then(|| End::Person(why.into()));
    }
    if let Some(why) = sim.hosts.iter().find_map(|host| host.refused.as_ref())
        && sim.setup.sharing == Sharing::One
    {
        return Some(End::Broken(format!("S13: a node refused to run: {why}")));
    }
    let serves = one_cluster::serving(sim).len() == 1 && sim.ledger.acks > acks;
    let present = sim.hosts.iter().all(|host| host.gone || host.process.is_some() || host.refused.is_some());
    let recorded = !sim.setup.has_store || record_is_right(sim);
    (serves
        && present
        && sim.hosts.iter().all(|host| host.gone || host.terminating.is_none())
        && recorded
        && is_whole(sim)
        && converges::is_healed(sim)
        && super::rolling_upgrade::is_finished(sim))
    .then_some(End::Healed)
}

fn is_whole(sim: &Sim) -> bool {
    let size = super::resized::size(sim);
    let applied = (0..sim.hosts.len()).find_map(|h| sim.serving(h));
    applied.is_some_and(|applied| {
        let speaks = |id| sim.hosts.iter().any(|host| host.speaks() == Some(id));
        let full = applied.voters().len() == size && applied.seats.len() == size && super::resized::is_settled(sim);
        full && applied.seats.iter().all(|(id, seat)| speaks(*id) && !seat.name.is_empty())
    })
}

fn record_is_right(sim: &Sim) -> bool {
    let Some(lineage) = sim.stores.first().and_then(|store| store.lineage()) else { return false };
    let applied = (0..sim.hosts.len()).find_map(|h| sim.serving(h));
    let listed: Vec<_> = applied.map(|applied| applied.seats.keys().copied().collect()).unwrap_or_default();
    let mut recorded: Vec<_> = lineage.members.iter().map(|member| member.member).collect();
    recorded.sort();
    lineage.state == LineageState::Live && recorded == listed
}

/// Returns the verdict for a cluster that did not heal in time. It passes only if an operator is really needed.
#[must_use]
pub fn judge(sim: &Sim) -> End {
    let person = |why: &str| End::Person(why.into());
    if matches!(sim.setup.story, Story::Ec2 | Story::Divergence | Story::Upgrade) {
        return End::Broken(format!("S13: not healed without an operator: {}", reports(sim)));
    }
    if sim.setup.begin == Begin::OldBackups {
        return person("the store has backups that were not imported");
    }
    if sim.setup.sharing != Sharing::One && sim.hosts.iter().any(|host| host.refused.is_some()) {
        return person("the nodes do not share one store");
    }
    if converges::lacks_majority(sim) {
        return person("the members' data differs, and no majority agrees");
    }
    let stored = sim.stores.first().and_then(|store| store.lineage());
    let told = sim.hosts.iter().filter_map(|host| host.volume.recall.lineage.as_ref());
    // Without a store, a spare may still remember an earlier cluster whose disks are all lost, so prefer a cluster that
    // has a disk.
    let told = told.max_by_key(|copy| (is_held(sim, copy.cluster_id()), copy.seq));
    let why = match stored.or(told) {
        Some(lineage) => lineage_needs_person(sim, lineage),
        None => birth_needs_person(sim),
    };
    why.map_or_else(|| End::Broken(format!("S13: not healed: {}", reports(sim))), End::Person)
}

/// Returns whether a machine that is not permanently lost has data of this cluster.
fn is_held(sim: &Sim, cluster: ClusterId) -> bool {
    let holds = |host: &crate::host::Host| host.volume.data.as_ref().is_some_and(|disk| disk.cluster == cluster);
    sim.hosts.iter().any(|host| !host.gone && holds(host))
}

fn lineage_needs_person(sim: &Sim, lineage: &Lineage) -> Option<String> {
    let cluster = match lineage.state {
        LineageState::Forming => lineage.history.last().map_or(lineage.cluster_id(), |past| past.cluster_id),
        _ => lineage.cluster_id(),
    };
    let ends = matches!(lineage.state, LineageState::Pausing | LineageState::Paused);
    let was_abandoned = cluster != lineage.cluster_id() && !sim.ledger.live.values().any(|live| *live == cluster);
    if is_held(sim, cluster) && !ends && !was_abandoned {
        return too_few(sim, cluster);
    }
    let dead = |url: &str| sim.hosts.iter().any(|host| host.gone && !host.is_duplicate && host.peer_url == url);
    if lineage.members.iter().any(|member| dead(&member.peer_url)) {
        return Some("a member's host is permanently lost and has no replacement".into());
    }
    // A private store directory is lost with its machine, but a shared store is not.
    let is_lost = |h: usize| sim.setup.sharing != Sharing::One && sim.hosts[h].gone;
    let stored = (0..sim.hosts.len()).any(|h| !is_lost(h) && sim.store(h).lineage().is_some());
    if sim.setup.has_store && !stored {
        return Some("the lineage object is lost, and no member can rewrite it".into());
    }
    if let Some(strange) = lineage.members.iter().find(|member| member.node.is_none()) {
        return Some(format!("member {} is down and was never managed by e2d", strange.member));
    }
    if lineage.state == LineageState::Pausing && has_unresolvable_conflict(sim, cluster) {
        return Some("the survivor contradicts the deltas, and their chain is broken".into());
    }
    let mut archives = sim.stores.iter().flat_map(|store| &store.archives);
    let readable = archives.any(|archive| !archive.damaged && archive.counts(lineage));
    let claimed = lineage.claim.source.filter(|_| lineage.state == LineageState::Forming);
    let ordered = lineage.ending.as_ref().and_then(|ending| match ending.next {
        Next::Restore(source) if ends => Some(source),
        _ => None,
    });
    let pinned = lineage.pinned.filter(|_| ends).map(|pinned| pinned.archive);
    let mut needed = claimed.into_iter().chain(ordered).map(|source| source.archive).chain(pinned);
    let lost = needed.any(|id| {
        let archive = sim.stores.iter().find_map(|store| store.archive(id));
        archive.is_none_or(|archive| archive.damaged)
    });
    let lived = sim.setup.has_store && !sim.ledger.live.is_empty();
    ((lived && !readable) || lost).then(|| "the snapshot to restore is missing or damaged".into())
}

/// Returns whether neither a survivor's final snapshot nor the restorable backups hold all writes that are in a delta.
fn has_unresolvable_conflict(sim: &Sim, cluster: ClusterId) -> bool {
    let store = &sim.stores[0];
    let restorable = store.recorded(cluster, sim.queue.now()).map(|keys| keys.revision).unwrap_or_default();
    store.archives.iter().filter(|archive| archive.cluster == cluster && archive.seen.sealed).any(|snapshot| {
        let (conflict, last_delta) = store.compare(snapshot, Revision(0));
        conflict.is_some() && last_delta > restorable
    })
}

fn too_few(sim: &Sim, cluster: ClusterId) -> Option<String> {
    let (could, voters) = ledger::intact(sim, cluster, None);
    if !quorum::reached(could, voters) {
        return Some(format!("only {could} of {voters} disks of cluster {cluster} are intact"));
    }
    let newest = ledger::newest(sim, cluster)?;
    let whole = ledger::whole(sim, cluster, None);
    let ours = |name: &str| name.rsplit_once('-').is_some_and(|(_, id)| id.len() == 16);
    let strange = newest.applied.seats.iter().find(|(id, seat)| !whole.contains(id) && !ours(&seat.name));
    strange.map(|(id, _)| format!("member {id} is down and was never managed by e2d"))
}

fn birth_needs_person(sim: &Sim) -> Option<String> {
    if let Some(plain) = sim.ledger.plain {
        return too_few(sim, plain).or_else(|| {
            let holds = sim.hosts.iter().any(|host| host.volume.data.is_some());
            (!holds).then(|| "every disk of a cluster without a lineage is gone".into())
        });
    }
    if sim.stores.iter().flat_map(|store| &store.archives).any(|archive| archive.seen.epoch > Epoch(0)) {
        return Some("the store has snapshots, but every copy of the lineage object is lost".into());
    }
    let there = |node| sim.hosts.iter().any(|host| !host.gone && host.volume.node() == Some(node));
    let vows = sim.hosts.iter().filter(|host| !host.gone).flat_map(|host| &host.volume.state.vows);
    let broken = vows.flat_map(|vow| &vow.founders).any(|node| !there(*node));
    broken.then(|| "a bootstrap vote includes a lost node".into())
}

fn reports(sim: &Sim) -> String {
    let report = |(h, host): (usize, &crate::host::Host)| match &host.process {
        None => format!("host{h} down"),
        Some(process) => {
            format!("host{h} {}", e2d_core::plan::plan(&process.world).report.to_string().replace('\n', "; "))
        }
    };
    sim.hosts.iter().enumerate().map(report).collect::<Vec<_>>().join(" | ")
}
