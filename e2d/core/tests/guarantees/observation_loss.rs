//! Drops or ages one observation at a time.
//!
//! Ageing moves the timestamp back and keeps the value. Never dropped: persistent state, this process's own actions
//! (`raised`, `promised`, `launched`, `sponsored`), etcd's exit cause and crash count, operator requests, termination
//! notices and the listening start time.

use e2d_core::base::id::{ClusterId, Digest, MemberId, NodeId, Revision, SnapshotId};
use e2d_core::base::time::Moment;
use e2d_core::observe::{HashAgreement, Peer, World};
use e2d_core::protocol::liveness::LivenessRecord;
use std::time::Duration;

/// An observation that is missing or stale.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Loss {
    Store,
    StoreAge,
    StoreOutdated,
    StoreErrorAge,
    Data,
    Status,
    StatusAge,
    Members,
    MembersAge,
    Reads,
    ReadsAge,
    PeerTraffic,
    Heard(MemberId),
    HeardAge(MemberId),
    Hash,
    Divergence,
    Space,
    SpaceAge,
    Alarms,
    Writes,
    RestoreMarker,
    PeerState(NodeId),
    Reachability(NodeId),
    Packet(NodeId),
    PacketAge(NodeId),
    Peer(NodeId),
    LineageCopy(NodeId),
    StartupCheck,
    StartupReply(NodeId),
    PeerPosition(NodeId),
    SavedMembers,
    Clone,
    Instances,
    Terminated,
    Zones,
    Liveness,
    DiskRevision,
    Comparison,
    Versions,
    Auth,
    Stall,
    FreeSpace,
}

const AGES: [Duration; 3] = [Duration::from_secs(2), Duration::from_secs(40), Duration::from_hours(2)];

/// Returns every world that differs from `world` by one missing or stale observation.
pub(crate) fn all(world: &World) -> Vec<(Loss, World)> {
    let mut worlds = Vec::new();
    let mut lose = |loss: Loss, change: &dyn Fn(&mut World)| {
        let mut less = world.clone();
        change(&mut less);
        if less != *world {
            worlds.push((loss, less));
        }
    };
    lose(Loss::Store, &|world| world.store = None);
    lose(Loss::StoreOutdated, &|world| world.store_is_outdated = true);
    lose(Loss::Data, &|world| world.data = None);
    lose(Loss::Divergence, &|world| world.etcd.accord = HashAgreement::default());
    lose(Loss::Status, &|world| world.etcd.status = None);
    lose(Loss::Members, &|world| world.etcd.members = None);
    lose(Loss::Reads, &|world| world.etcd.read_at = None);
    lose(Loss::PeerTraffic, &|world| world.etcd.heard.clear());
    lose(Loss::Hash, &|world| world.etcd.hash = None);
    lose(Loss::RestoreMarker, &|world| world.etcd.marked = None);
    lose(Loss::Space, &|world| world.etcd.space = None);
    lose(Loss::Alarms, &|world| world.etcd.full.clear());
    lose(Loss::Writes, &|world| world.etcd.written_at = None);
    lose(Loss::StartupCheck, &|world| world.interview = None);
    lose(Loss::SavedMembers, &|world| world.recall.members.clear());
    lose(Loss::Clone, &|world| world.clone_at = None);
    lose(Loss::Instances, &|world| world.observe_instances(Err("throttled".to_owned())));
    lose(Loss::Terminated, &|world| world.ended.clear());
    lose(Loss::Zones, &|world| world.cloud.zones = None);
    lose(Loss::Liveness, &|world| world.observe_liveness(ClusterId(0), world.now, Ok(LivenessRecord::default())));
    lose(Loss::DiskRevision, &|world| world.observe_disk_revision(None));
    lose(Loss::Comparison, &|world| world.on_deltas_compared(SnapshotId(Digest([0; 32])), None, Revision(0)));
    lose(Loss::Versions, &|world| world.etcd.server = None);
    lose(Loss::Auth, &|world| world.etcd.auth = None);
    lose(Loss::Stall, &|world| world.etcd.stalled = Duration::ZERO);
    lose(Loss::FreeSpace, &|world| world.free_bytes = None);
    for age in AGES {
        lose(Loss::StoreAge, &|world| world.store.iter_mut().for_each(|seen| backdate(&mut seen.at, age)));
        lose(Loss::StoreErrorAge, &|world| world.trouble.iter_mut().for_each(|seen| backdate(&mut seen.at, age)));
        lose(Loss::StatusAge, &|world| world.etcd.status.iter_mut().for_each(|seen| backdate(&mut seen.at, age)));
        lose(Loss::SpaceAge, &|world| world.etcd.space.iter_mut().for_each(|seen| backdate(&mut seen.at, age)));
        lose(Loss::MembersAge, &|world| world.etcd.members.iter_mut().for_each(|seen| backdate(&mut seen.at, age)));
        lose(Loss::ReadsAge, &|world| world.etcd.read_at.iter_mut().for_each(|at| backdate(at, age)));
        for member in world.etcd.heard.keys().copied() {
            lose(Loss::HeardAge(member), &|world| {
                if let Some(at) = world.etcd.heard.get_mut(&member) {
                    backdate(at, age);
                }
            });
        }
        for node in world.peers.keys().copied() {
            lose(Loss::PacketAge(node), &|world| {
                change_peer(world, node, |peer| peer.heard_at.iter_mut().for_each(|at| backdate(at, age)));
            });
        }
    }
    for member in world.etcd.heard.keys().copied() {
        lose(Loss::Heard(member), &|world| {
            world.etcd.heard.remove(&member);
        });
    }
    for (&node, peer) in &world.peers {
        lose(Loss::PeerState(node), &|world| change_peer(world, node, |peer| peer.word = None));
        lose(Loss::Packet(node), &|world| change_peer(world, node, |peer| peer.heard_at = None));
        lose(Loss::Reachability(node), &|world| world.observe_peer(node, peer.boot, peer.addr, false, None));
        lose(Loss::Peer(node), &|world| world.forget_peer(node));
    }
    for node in world.copies.keys().copied() {
        lose(Loss::LineageCopy(node), &|world| {
            world.copies.remove(&node);
        });
    }
    for node in world.interview.iter().flat_map(|check| check.answers.keys().copied()) {
        lose(Loss::StartupReply(node), &|world| {
            if let Some(check) = &mut world.interview {
                check.answers.remove(&node);
            }
        });
    }
    for node in world.recall.heard.keys().copied() {
        lose(Loss::PeerPosition(node), &|world| {
            world.recall.heard.remove(&node);
        });
    }
    worlds
}

fn change_peer(world: &mut World, node: NodeId, change: impl Fn(&mut Peer)) {
    world.peers.get_mut(&node).into_iter().for_each(change);
}

fn backdate(at: &mut Moment, age: Duration) {
    *at = *at - age;
}
