//! Actions on local data: starting etcd, and taking or restoring a snapshot.

use super::Outcome;
use crate::invariants;
use crate::mutants::Mutant;
use crate::raft::{Disk, Keyspace, MemberSlot};
use crate::sim::Sim;
use e2d_core::base::id::{ClusterId, Digest, Epoch, LineageId, MemberId, NodeId, Nonce, Revision, SnapshotId};
use e2d_core::base::raft_id;
use e2d_core::decision::action::{Cluster, Launch};
use e2d_core::observe::{ExitCause, Gate, SnapshotInfo};
use e2d_core::state::lineage::Source;
use rand::RngExt;
use std::collections::BTreeMap;

/// Returns a digest of a keyspace, like etcd's `HashKV`.
#[must_use]
pub fn hash(keys: &Keyspace) -> u32 {
    let step = |sum: u64, word: u64| (sum ^ word).wrapping_mul(0x0100_0000_01b3).rotate_left(23);
    let words = keys.writes.keys().copied().chain([keys.revision.0 as u64, u64::from(keys.marked)]);
    let sum = words.fold(0xcbf2_9ce4_8422_2325, step);
    (sum ^ sum >> 32) as u32
}

/// Applies the actions on local data.
pub(super) struct Effect;

impl Effect {
    pub(super) fn start(sim: &mut Sim, h: usize, launch: &Launch) {
        if sim.hosts[h].volume.data.is_none() {
            // etcd sometimes exits before it has written anything, for example on a port conflict or a full disk.
            if sim.rng.random_bool(0.04) {
                sim.start_etcd(h, launch.name.clone(), launch.gate);
                sim.terminate_etcd(h, ExitCause::Failed("bind: address already in use".into()));
                return;
            }
            let keys = Keyspace { revision: Revision(1), ..Keyspace::default() };
            let data = new_member_data(sim, launch, keys);
            sim.hosts[h].volume.data = Some(Box::new(data));
            invariants::no_empty_cluster::on_empty_start(sim, h, launch);
        }
        invariants::one_restore_source::on_etcd_start(sim, h);
        invariants::raft_identity::on_etcd_start(sim, h);
        invariants::fencing::on_etcd_start(sim, h);
        let gate = if sim.setup.mutant == Some(Mutant::NoGate) { Gate::Open } else { launch.gate };
        sim.start_etcd(h, launch.name.clone(), gate);
    }

    pub(super) fn restore(sim: &mut Sim, h: usize, source: &Source, launch: &Launch) -> Outcome {
        let outcome = try_restore(sim, h, source, launch);
        let Outcome::Failed(_) = outcome else { return outcome };
        match sim.setup.mutant {
            Some(Mutant::FailedRestoreStartsEmpty) => {
                let empty = new_member_data(sim, launch, Keyspace { revision: Revision(1), ..Keyspace::default() });
                sim.hosts[h].volume.data = Some(Box::new(empty));
                Outcome::Ok
            }
            Some(Mutant::FailedRestoreStartsOld) => {
                let old = sim.hosts[h].volume.quarantine.last().map(|old| old.applied.keys.clone());
                let data = new_member_data(sim, launch, old.unwrap_or_default());
                sim.hosts[h].volume.data = Some(Box::new(data));
                Outcome::Ok
            }
            _ => outcome,
        }
    }

    /// Stores an unverified snapshot of the data that a linearizable read sees.
    pub(super) fn take_snapshot(sim: &mut Sim, h: usize) -> Outcome {
        let failed = |why: &str| Outcome::Failed(why.into());
        let unfenced = sim.setup.mutant == Some(Mutant::UnfencedWriter);
        let host = &sim.hosts[h];
        let (Some(process), Some(disk)) = (&host.process, &host.volume.data) else { return failed("no data") };
        let is_shutting_down = process.world.stopping && host.etcd.is_none();
        let membership =
            if is_shutting_down { crate::backups::shutdown_duty(sim, h) } else { process.world.state.place };
        let (Some(membership), Some(node)) = (membership, process.world.node()) else {
            return failed("not a member");
        };
        if !host.access.is_available() {
            return failed("store unreachable");
        }
        let local = (unfenced || is_shutting_down).then_some(&disk.applied);
        let Some(keys) = local.or_else(|| sim.serving(h)).map(|applied| applied.keys.clone()) else {
            return failed("etcd unavailable");
        };
        let newest = sim.store(h).lineage().map(|lineage| lineage.epoch);
        let seen = SnapshotInfo {
            id: SnapshotId(Digest([0; 32])),
            lineage: membership.lineage,
            epoch: newest.filter(|_| unfenced).unwrap_or(membership.epoch),
            revision: keys.revision,
            reaches: keys.revision,
            term: if is_shutting_down { disk.applied_term() } else { disk.term },
            // Use this disk's own index, because a follower may lag behind the linearizable read.
            index: disk.applied.index as u64,
            node,
            verified: false,
            etcd_minor: None,
            size_bytes: 0,
            sealed: false,
        };
        let from = (disk.cluster, disk.claim, crate::branches::snapshot_branch(sim, h, disk.cluster));
        let (store, now) = (host.store, sim.queue.now());
        invariants::fencing::on_snapshot(sim, h, seen.epoch);
        invariants::proved_backups::on_snapshot(sim, h, from.2, keys.revision);
        let id = sim.stores[store].put_snapshot(seen, keys, from, now);
        if sim.setup.mutant == Some(Mutant::ListedBeforeWritten) {
            crate::mutants::effects::write_partial_snapshot(sim, store, id);
        }
        Outcome::Snapshot(id)
    }

    /// Stores the final snapshot of a sealed disk, including its uncommitted log entries.
    pub(super) fn take_final_snapshot(sim: &mut Sim, h: usize) -> Outcome {
        let host = &sim.hosts[h];
        let (Some(disk), Some(membership), Some(node)) =
            (&host.volume.data, host.volume.state.place, host.volume.node())
        else {
            return Outcome::Failed("no data".into());
        };
        if !host.access.is_available() || host.volume.damaged {
            return Outcome::Failed("store unreachable or disk damaged".into());
        }
        let committed_only = sim.setup.mutant == Some(Mutant::CommittedEntriesOnly);
        let (keys, (term, index)) =
            (if committed_only { disk.applied.keys.clone() } else { disk.keyspace_with_uncommitted() }, disk.last());
        let seen = SnapshotInfo {
            id: SnapshotId(Digest([0; 32])),
            lineage: membership.lineage,
            epoch: membership.epoch,
            revision: keys.revision,
            reaches: keys.revision,
            term,
            index: index as u64,
            node,
            verified: false,
            etcd_minor: None,
            size_bytes: 0,
            sealed: sim.setup.mutant != Some(Mutant::SupersededSnapshotUsed),
        };
        let (from, store, now) = ((disk.cluster, disk.claim, None), host.store, sim.queue.now());
        Outcome::Snapshot(sim.stores[store].put_snapshot(seen, keys, from, now))
    }

    /// Verifies a snapshot by reading it back from the store.
    pub(super) fn read_back(sim: &Sim, h: usize, id: SnapshotId) -> Outcome {
        match sim.store(h).snapshot(id) {
            Some(snapshot) if sim.hosts[h].access.is_available() && !snapshot.damaged => Outcome::Snapshot(id),
            _ => Outcome::Failed("store unreachable or snapshot damaged".into()),
        }
    }

    /// Compares a final snapshot with the deltas.
    pub(super) fn compare(sim: &Sim, h: usize, id: SnapshotId, after: Revision) -> Outcome {
        let store = sim.store(h);
        let Some(snapshot) =
            store.snapshot(id).filter(|snapshot| sim.hosts[h].access.is_available() && !snapshot.damaged)
        else {
            return Outcome::Failed("store unreachable or snapshot damaged".into());
        };
        let (conflict, last_delta) = store.compare(snapshot, after);
        Outcome::Compared(conflict.filter(|_| sim.setup.mutant != Some(Mutant::HigherRevisionWins)), last_delta)
    }

    /// Converts the Go e2d backup in the store into a snapshot.
    pub(super) fn import(sim: &mut Sim, h: usize) -> Outcome {
        let (store, now, lineage) = (sim.hosts[h].store, sim.queue.now(), LineageId(sim.rng.random()));
        let Some(keys) = sim.stores[store].go_backup.clone().filter(|_| sim.hosts[h].access.is_available()) else {
            return Outcome::Failed("store unreachable or no backup to import".into());
        };
        let seen = SnapshotInfo {
            id: SnapshotId(Digest([0; 32])),
            lineage,
            epoch: Epoch(0),
            revision: keys.revision,
            reaches: keys.revision,
            term: 0,
            index: 0,
            node: NodeId(0),
            etcd_minor: None,
            size_bytes: 0,
            sealed: false,
            verified: false,
        };
        Outcome::Snapshot(sim.stores[store].put_snapshot(seen, keys, (ClusterId(0), Nonce(0), None), now))
    }
}

/// Stores and verifies a snapshot of the committed data of a member that has stopped etcd to shut down.
pub(crate) fn snapshot_stopped(sim: &mut Sim, h: usize) {
    if let Outcome::Snapshot(id) = Effect::take_snapshot(sim, h) {
        let store = sim.hosts[h].store;
        sim.stores[store].mark_verified(id);
    }
}

fn try_restore(sim: &mut Sim, h: usize, source: &Source, launch: &Launch) -> Outcome {
    let failed = |why: &str| Outcome::Failed(why.into());
    let (mutant, store) = (sim.setup.mutant, sim.store(h));
    if !sim.hosts[h].access.is_available() {
        return failed("store unreachable");
    }
    let newest = store.snapshots.iter().max_by_key(|snapshot| (snapshot.seen.epoch, snapshot.seen.revision));
    let named =
        if mutant == Some(Mutant::EachRestoresLatestSnapshot) { newest } else { store.snapshot(source.archive) };
    let Some(snapshot) = named else { return failed("no such snapshot") };
    let skips_checksum = matches!(mutant, Some(Mutant::NothingVerified | Mutant::ListedBeforeWritten));
    if snapshot.damaged && !skips_checksum {
        return failed("snapshot checksum mismatch");
    }
    let now = sim.queue.now();
    let (id, mut keys) = (snapshot.seen.id, store.replay(snapshot, snapshot.keys.clone(), source.revision, now));
    if mutant.is_none() && keys.revision < source.revision {
        return failed("a delta is missing");
    }
    if !store.is_one_history(snapshot, source.revision, now) {
        return failed("a delta is of another history");
    }
    if mutant != Some(Mutant::NoBump) {
        keys.revision.0 = keys.revision.0.saturating_add_unsigned(source.bump);
    }
    keys.marked = mutant == Some(Mutant::EditsBypassRaft);
    if keys.marked {
        crate::mutants::effects::edit_in_place(sim, &mut keys);
    }
    let data = new_member_data(sim, launch, keys);
    (sim.hosts[h].volume.data, sim.hosts[h].volume.damaged) = (Some(Box::new(data)), false);
    invariants::verified_backups::on_restore(sim, h, id);
    Outcome::Ok
}

/// Creates the etcd data of a member that has never run.
fn new_member_data(sim: &mut Sim, launch: &Launch, keys: Keyspace) -> Disk {
    sim.ledger.serials += 1;
    // A member publishes its name only once it runs. That includes initial members.
    let slot = |(_, url): &(String, String)| {
        let id = raft_id::initial_member_id(&[url], &launch.token);
        (id, MemberSlot { name: String::new(), peer_url: url.clone(), voter: true })
    };
    let slots: BTreeMap<MemberId, MemberSlot> = match launch.cluster {
        Cluster::New => launch.members.iter().map(slot).collect(),
        Cluster::Existing => BTreeMap::new(),
    };
    let membership = &launch.place;
    let wire_id = match launch.cluster {
        Cluster::New if sim.setup.mutant == Some(Mutant::ConstantToken) => {
            let ids: Vec<_> =
                launch.members.iter().map(|(_, url)| raft_id::initial_member_id(&[url], "etcd-cluster")).collect();
            raft_id::cluster_id(&ids)
        }
        Cluster::New => membership.cluster,
        // A joining member learns the cluster ID from the existing members.
        Cluster::Existing => {
            let mut disks = sim.hosts.iter().filter_map(|host| host.volume.data.as_ref());
            disks.find(|disk| disk.cluster == membership.cluster).map_or(membership.cluster, |disk| disk.wire_id)
        }
    };
    let disk = Disk::new(membership.cluster, membership.member, slots, keys, sim.ledger.serials);
    Disk { claim: membership.claim, wire_id, ..disk }
}
