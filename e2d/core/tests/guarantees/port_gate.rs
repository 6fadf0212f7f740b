//! S1, S7: when a restored etcd opens to clients without a restart.

use crate::worlds::{self, ago, lineage, member_state};
use e2d_core::base::id::Revision;
use e2d_core::decision::action::Action;
use e2d_core::observe::{Gate, PortGate, Process, World};
use e2d_core::plan;
use e2d_core::state::lineage::{ClaimKind, LineageState};
use e2d_core::state::node_state::{EtcdState, KvHash, NodeState};
use std::time::Duration;

fn hash(hash: u32) -> KvHash {
    KvHash { revision: Revision(9), compacted: Revision(8), hash }
}

/// Returns a gated leader whose own hash is 1.
fn gated(state: LineageState, port_gate: PortGate, peers: [Option<u32>; 2]) -> World {
    let members = lineage(3, 1, state, ClaimKind::Restore);
    let mut world = worlds::leader(&members);
    world.etcd.process = Process::Running { gate: Gate::Gated, since: ago(60) };
    (world.port_gate, world.etcd.marked, world.etcd.hash) = (port_gate, Some(true), Some(hash(1)));
    for (n, reported) in [2, 3].into_iter().zip(peers) {
        let state = NodeState { etcd: EtcdState::Gated, hash: reported.map(hash), ..member_state(&members, n) };
        worlds::add_peer(&mut world, n, state, Duration::from_secs(3));
    }
    world.confirm_restored_hash();
    world
}

fn opens(world: &World) -> bool {
    plan::plan(world).node == Some(Action::OpenGate)
}

#[test]
fn the_gate_opens_only_in_a_live_epoch_and_with_the_hash_of_a_majority() {
    assert!(opens(&gated(LineageState::Live, PortGate::Shut, [Some(1), None])));
    assert!(!opens(&gated(LineageState::Forming, PortGate::Shut, [Some(1), Some(1)])));
    assert!(!opens(&gated(LineageState::Live, PortGate::Shut, [Some(2), Some(2)])));
    assert!(!opens(&gated(LineageState::Live, PortGate::Shut, [None, None])));
    assert!(!opens(&gated(LineageState::Live, PortGate::Absent, [Some(1), Some(1)])));
}

#[test]
fn a_confirmed_hash_outlasts_client_writes_but_not_the_etcd_process() {
    let mut world = gated(LineageState::Live, PortGate::Shut, [Some(1), None]);
    world.etcd.hash = Some(KvHash { revision: Revision(10), ..hash(5) });
    world.confirm_restored_hash();
    assert!(opens(&world));
    world.on_etcd_started(Process::Running { gate: Gate::Gated, since: ago(0) });
    assert!(!opens(&world));
}
