//! Mutants that alter the effect of an action.

use super::Mutant;
use crate::host::Volume;
use crate::raft::{Disk, Keyspace};
use crate::sim::Sim;
use crate::store::Store;
use e2d_core::base::id::{Revision, SnapshotId};
use e2d_core::base::time::Moment;
use e2d_core::decision::action::Action;
use e2d_core::state::lineage::{InitialMember, Lineage, LineageState};
use e2d_core::state::local_state::{Phase, State};
use rand::RngExt;

impl Mutant {
    /// Returns the lineage object that this mutant writes in place of `lineage`.
    #[must_use]
    pub fn alter_lineage(self, sim: &Sim, h: usize, lineage: &Lineage) -> Lineage {
        let mut lineage = lineage.clone();
        let Some(process) = &sim.hosts[h].process else { return lineage };
        if self == Self::AllVisibleNodesBootstrap && lineage.state == LineageState::Forming {
            for (node, state) in process.world.peer_states() {
                let known = lineage.claim.founders.iter().any(|initial_member| initial_member.node == node);
                if state.phase == Phase::Empty && !known {
                    let (name, peer_url) = (state.name.clone(), state.peer_url.clone());
                    lineage.claim.founders.push(InitialMember { node, name, peer_url });
                }
            }
        }
        lineage
    }
}

/// Records the peer URL of a removal's target, by which the mutant later selects the member.
pub fn record_removal_target(sim: &mut Sim, h: usize, action: &Action) {
    let Action::Remove(evidence) = action else { return };
    let member = evidence.subject().member;
    let Some(leader) = sim.leader_for(h) else { return };
    let slot = sim.hosts[leader].volume.data.as_ref().and_then(|disk| disk.applied.members.get(&member));
    if let Some(url) = slot.map(|slot| slot.peer_url.clone()) {
        sim.ledger.removal_urls.insert(member, url);
    }
}

/// Lists a snapshot as verified while only half of it is written. It stays incomplete if its writer dies.
pub fn write_partial_snapshot(sim: &mut Sim, store: usize, id: SnapshotId) {
    let half = |keys: &Keyspace| keys.writes.clone().into_iter().take(keys.writes.len() / 2).collect();
    if let Some(snapshot) = sim.stores[store].snapshots.iter_mut().find(|snapshot| snapshot.seen.id == id) {
        snapshot.seen.verified = true;
        snapshot.keys.writes = half(&snapshot.original);
    }
}

/// Writes the rest of a partial snapshot.
pub fn complete_snapshot(sim: &mut Sim, store: usize, id: SnapshotId) {
    if let Some(snapshot) = sim.stores[store].snapshots.iter_mut().find(|snapshot| snapshot.seen.id == id) {
        snapshot.keys = snapshot.original.clone();
    }
}

/// Returns a copy of the store in which corrupt snapshots appear intact.
#[must_use]
pub fn hide_corruption(store: &Store) -> Store {
    let mut store = store.clone();
    store.snapshots.iter_mut().for_each(|snapshot| snapshot.damaged = false);
    store
}

/// Deletes a node's data when it starts a new epoch, before any replacement exists.
pub fn delete_data_early(sim: &mut Sim, h: usize, state: &State) {
    let volume = &mut sim.hosts[h].volume;
    let stays = |disk: &&Disk| state.place.is_some_and(|membership| membership.cluster == disk.cluster);
    if state.phase == Phase::Founding && !volume.data.as_deref().is_some_and(|disk| stays(&disk)) {
        volume.data = None;
    }
}

/// Deletes all snapshots older than 20 s, even if none remains.
pub fn prune_by_age(store: &mut Store, now: Moment) {
    store.snapshots.retain(|snapshot| now.since(snapshot.stored_at).as_secs() < 20);
}

/// Simulates each member writing the restore marker locally, which gives each a different revision.
pub fn edit_in_place(sim: &mut Sim, keys: &mut Keyspace) {
    keys.revision = Revision(keys.revision.0 + sim.rng.random_range(1..4));
}

/// Leaves a data directory with half of the writes, as an interrupted restore would.
pub fn leave_partial_restore(sim: &mut Sim, h: usize) {
    let lineage = sim.store(h).lineage().cloned();
    let volume = &sim.hosts[h].volume;
    let (Some(lineage), Some(membership)) = (lineage, volume.state.place) else { return };
    let snapshot = lineage.claim.source.and_then(|source| sim.store(h).snapshot(source.archive));
    let Some(snapshot) = snapshot else { return };
    let writes = snapshot.original.writes.clone().into_iter().take(snapshot.original.writes.len() / 2).collect();
    let keys = Keyspace { writes, ..snapshot.original.clone() };
    let slot = |initial_member: &InitialMember| {
        let (name, peer_url) = (initial_member.name.clone(), initial_member.peer_url.clone());
        (lineage.initial_member_id(initial_member), crate::raft::MemberSlot { name, peer_url, voter: true })
    };
    let slots = lineage.claim.founders.iter().map(slot).collect();
    sim.ledger.serials += 1;
    let disk = Disk::new(membership.cluster, membership.member, slots, keys, sim.ledger.serials);
    sim.hosts[h].volume.data = Some(Box::new(Disk { claim: membership.claim, ..disk }));
}

/// Wipes etcd's log but keeps the node and member IDs, as if the address alone identified the member.
#[must_use]
pub fn wipe_keeping_identity(sim: &mut Sim, kept: Volume) -> Volume {
    let Some(data) = &kept.data else { return kept };
    sim.ledger.serials += 1;
    let (slots, keys) = (data.base.members.clone(), data.base.keys.clone());
    let empty = Disk::new(data.cluster, data.member, slots, keys, sim.ledger.serials);
    let empty = Disk { claim: data.claim, joins: data.joins, ..empty };
    Volume { data: Some(Box::new(empty)), quarantine: vec![], ..kept }
}
