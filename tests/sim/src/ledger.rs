//! The ground truth that invariants are checked against. Nodes cannot see it.

use crate::raft::{Disk, Write};
use crate::setup::InitialData;
use crate::sim::Sim;
use e2d_core::base::id::{ClusterId, Epoch, MemberId, Nonce, Revision, SnapshotId};
use e2d_core::base::time::Moment;
use e2d_core::state::lineage::{Lineage, LineageState, Source};
use e2d_core::state::local_state::Phase;
use std::collections::{BTreeMap, BTreeSet};

/// A client write that a leader has appended but not yet committed.
#[derive(Clone, Copy, Debug)]
pub struct Pending {
    pub write: Write,
    /// The leader's host.
    pub leader: usize,
    pub cluster: ClusterId,
    pub term: u64,
    /// The entry's log index, starting at 1.
    pub index: usize,
}

/// A member's heartbeat history with a leader that had quorum.
#[derive(Clone, Copy, Debug, Default)]
pub struct Presence {
    /// When it last answered a heartbeat.
    pub heard: Moment,
    /// When it last missed one.
    pub missed: Moment,
}

/// The ground truth and counters of one run.
#[derive(Clone, Debug, Default)]
pub struct Ledger {
    /// The number of client writes, which is also the ID of the latest.
    pub writes: Write,
    /// Writes that are not acknowledged yet.
    pub pending: Vec<Pending>,
    /// The acknowledged writes that each cluster must have, with their revisions.
    pub acked: BTreeMap<ClusterId, BTreeMap<Write, Revision>>,
    /// The total number of acknowledged writes.
    pub acks: u64,
    /// The clusters that lost acknowledged writes to a fault that no node could detect.
    pub exempt: BTreeSet<ClusterId>,
    /// The highest revision that a client can have seen.
    pub revision: Revision,
    /// The number of etcd data directories created, which is also the serial number of the latest.
    pub serials: u64,
    /// For each member ID, the serial number of the data directory that runs under it, and its last known log index.
    pub last_run: BTreeMap<MemberId, (u64, usize)>,
    pub presence: BTreeMap<MemberId, Presence>,
    /// The clusters of the epochs that went live.
    pub live: BTreeMap<Epoch, ClusterId>,
    /// The restore source of each claimed cluster, or `None` if it was not restored.
    pub sources: BTreeMap<ClusterId, Option<Source>>,
    /// The nonces of all claims that were ever written.
    pub claims: BTreeSet<Nonce>,
    /// The plain etcd cluster that existed before e2d was installed.
    pub plain: Option<ClusterId>,
    /// The clusters that served clients, in order.
    pub served: Vec<ClusterId>,
    /// The peer URL of each removal target, for `Mutant::LateEviction`.
    pub removal_urls: BTreeMap<MemberId, String>,
    /// The snapshots that an operator has asked to restore.
    pub requested_snapshots: BTreeSet<SnapshotId>,
    /// The members whose data has diverged.
    pub diverged: BTreeSet<MemberId>,
    /// How many spare hosts are used up, mostly by scheduled permanent losses. It limits further losses.
    pub leaving: usize,
    /// Whether a rehearsal has changed the lineage object, because no member could answer its challenge.
    pub taken_over: bool,
    /// The hosts that still exist, and beside which a copy of their member has started unseen.
    pub overtaken_originals: BTreeSet<usize>,
    /// Whether a member and its copy have served clients under different leaders.
    pub has_two_histories: bool,
    /// Since when a member and its copy have both served, with access to the store.
    pub twins_serve_since: Option<Moment>,
    /// When a Pod and its copy last ran without having met.
    pub twins_hidden_at: Moment,
    /// The heartbeat at which the invariants were last checked.
    pub checked: u64,
    /// The number of actions started.
    pub actions: u64,
    /// How many restores went live.
    pub restores: u64,
    /// The clusters of which a disk was rolled back or copied.
    pub copied: BTreeSet<ClusterId>,
    /// How many members were removed.
    pub evictions: u64,
    /// When the member on each host last failed. The key `None` stands for any link.
    pub last_failures: BTreeMap<Option<usize>, Moment>,
    /// The last loss of an object in the store, until it is repaired.
    pub backup_loss: Option<crate::invariants::restorable::Loss>,
    /// The clusters of which the store has lost a delta.
    pub lost_deltas: BTreeSet<ClusterId>,
    /// The requested sizes and drains.
    pub layouts: crate::invariants::resizing::Layouts,
}

/// Checks the invariants on a write of the lineage object, and updates the ledger.
pub fn on_lineage_write(sim: &mut Sim, lineage: &Lineage) {
    crate::invariants::no_empty_cluster::on_lineage_write(sim, lineage);
    crate::invariants::resizing::on_lineage_write(sim, lineage);
    crate::invariants::fencing::on_lineage_write(sim, lineage);
    crate::invariants::latest_data_wins::on_lineage_write(sim, lineage);
    let cluster = lineage.cluster_id();
    sim.ledger.claims.insert(lineage.claim.nonce);
    sim.ledger.sources.insert(cluster, lineage.claim.source);
    if lineage.state != LineageState::Live || sim.ledger.live.get(&lineage.epoch) == Some(&cluster) {
        return;
    }
    sim.ledger.live.insert(lineage.epoch, cluster);
    if let Some(source) = lineage.claim.source {
        sim.ledger.restores += 1;
        let keys = sim.stores.iter().find_map(|store| store.expected_restore(&source));
        sim.ledger.acked.insert(cluster, keys.map_or_default(|keys| keys.writes));
    }
}

/// Records which members answered a leader's heartbeat. Runs once per heartbeat.
pub fn update_presence(sim: &mut Sim) {
    let now = sim.queue.now();
    for host in &sim.hosts {
        let Some(etcd) = host.etcd.as_ref().filter(|etcd| host.runs() && etcd.server.has_quorum()) else { continue };
        let Some(disk) = &host.volume.data else { continue };
        for id in disk.applied.members.keys() {
            let presence = sim.ledger.presence.entry(*id).or_insert(Presence { heard: now, missed: now });
            if etcd.server.matched.contains_key(id) {
                presence.heard = now;
            } else {
                presence.missed = now;
            }
        }
    }
}

/// Returns the disk with a cluster's most up-to-date log, on any host. Ties go to a readable disk, and then to the
/// highest applied index, because survivors cannot use entries that they do not know to be committed.
#[must_use]
pub fn latest_disk(sim: &Sim, cluster: ClusterId) -> Option<&Disk> {
    let disks = sim.hosts.iter().filter_map(|host| Some((host.volume.data.as_deref()?, !host.volume.damaged)));
    let ours = disks.filter(|(disk, _)| disk.cluster == cluster);
    ours.max_by_key(|(disk, readable)| (disk.last(), *readable, disk.applied.index)).map(|(disk, _)| disk)
}

/// Returns the members of a cluster that have an intact disk on a machine that is not permanently lost, ignoring host
/// `without`.
#[must_use]
pub fn intact_members(sim: &Sim, cluster: ClusterId, without: Option<usize>) -> BTreeSet<MemberId> {
    let mut members = BTreeSet::new();
    for (h, host) in sim.hosts.iter().enumerate().filter(|(_, host)| !host.gone) {
        let volume = &host.volume;
        let is_plain_etcd = volume.state.place.is_none() && sim.setup.initial_data == InitialData::PlainEtcd;
        let is_member = is_plain_etcd || matches!(volume.state.phase, Phase::Member | Phase::Founding | Phase::Joining);
        let is_intact = !volume.damaged && !volume.rolled_back && is_member && without != Some(h);
        let disk = volume.data.as_ref().filter(|disk| is_intact && disk.cluster == cluster);
        members.extend(disk.map(|disk| disk.member));
    }
    members
}

/// Returns how many of a cluster's voters have an intact disk, and how many voters it has according to the most
/// up-to-date log.
#[must_use]
pub fn count_intact_voters(sim: &Sim, cluster: ClusterId, without: Option<usize>) -> (usize, usize) {
    let Some(newest) = latest_disk(sim, cluster) else { return (0, 0) };
    let voters = newest.applied.voters();
    let intact = intact_members(sim, cluster, without);
    (voters.iter().filter(|voter| intact.contains(voter)).count(), voters.len())
}
