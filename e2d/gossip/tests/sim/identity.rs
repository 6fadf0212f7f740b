//! Tests restarts, replacements, address changes and clones: a new process supersedes the old one immediately and
//! permanently.

use crate::world::{SECOND, World, addr, millis, ring};
use bytes::Bytes;
use e2d_gossip::{Event, Input, Peer, Rejection, State};

const ALL: [u32; 3] = [0, 1, 2];

fn replaced(world: &World, viewer: u32, old: Peer, new: Peer) -> usize {
    world.times(viewer, |event| *event == Event::Replaced { old, new }).len()
}

#[test]
fn restarted_process_supersedes_the_old_one_immediately() {
    for seed in 0..20 {
        let mut world = World::with_cluster(seed, 3);
        for _ in 0..5 {
            let old = world.engine(2).me();
            let new = world.start(2, &ALL);
            assert_eq!((old.node, old.addr), (new.node, new.addr));
            world.until("all nodes to see the restart", millis(100), World::is_converged);
            assert_eq!([replaced(&world, 0, old, new), replaced(&world, 1, old, new)], [1, 1]);
            let renewals = world.engine(2).counters().renewals;
            assert!(renewals <= 1, "the new process raises its bump in one step, not {renewals}");
        }
        assert_eq!(world.down_times(0), [], "the old process is replaced without first being marked down");
    }
}

#[test]
fn replacement_at_the_same_address_is_recognized_immediately() {
    for seed in 0..20 {
        let mut world = World::with_cluster(seed, 3);
        let old = world.engine(2).me();
        let new = world.start_as(2, 77 + seed, &ring(1, None), &ALL);
        world.until("all nodes to see the replacement", millis(100), World::is_converged);
        assert_eq!([replaced(&world, 0, old, new), replaced(&world, 1, old, new)], [1, 1]);
        world.until("a direct packet from the replacement", millis(100), |w| {
            [0, 1].iter().all(|n| w.engine(*n).peers().any(|s| s.peer == new && s.last_heard.is_some()))
        });
    }
}

#[test]
fn restarted_process_without_seeds_is_found_within_a_second() {
    for seed in 0..20 {
        let mut world = World::with_cluster(seed, 3);
        for n in ALL {
            world.send_input(n, Input::Seeds(vec![]));
        }
        world.start(2, &[]);
        world.until("the peers to find the restarted process", SECOND, World::is_converged);
    }
}

#[test]
fn long_dead_node_rejoins_immediately() {
    let mut world = World::with_cluster(4, 3);
    world.kill(2);
    world.run(SECOND * 700);
    let new = world.start(2, &ALL);
    world.until("the peers to see the restarted node", millis(100), |w| ALL[..2].iter().all(|n| w.sees(*n, new)));
}

/// The first peer to reply has no record of the old process's bump (generation number). The restarted process must
/// still exceed the value that the second peer has.
#[test]
fn restart_supersedes_a_generation_that_only_some_peers_know() {
    for seed in 0..20 {
        let mut world = World::with_cluster(seed, 3);
        for _ in 0..4 {
            world.start(2, &ALL);
            world.until("all nodes to see the restart", millis(100), World::is_converged);
        }
        world.kill(2);
        world.partition(&[1], &[0, 2]);
        world.start(0, &[2]);
        let new = world.start(2, &[0]);
        world.publish(2, 0, "fresh");
        world.until("machine 0 to see the new process", SECOND, |w| w.sees(0, new));
        world.until("machine 0 to receive the new item", millis(20), |w| {
            w.item_body(0, 3, 0).as_deref() == Some("fresh")
        });
        world.heal();
        world.send_input(1, Input::Seeds(vec![addr(0)]));
        world.until("the cluster to converge after healing", SECOND * 5, World::is_converged);
        world.until("all nodes to receive the new item", SECOND * 2, |w| w.all_have(3, 0, "fresh"));
    }
}

#[test]
fn node_that_changes_address_is_not_reported_as_a_clone() {
    let mut world = World::with_cluster(6, 3);
    let old = world.engine(2).me();
    world.publish(2, 0, "here");
    world.run(millis(100));
    world.kill(2);
    let new = world.start_as(3, 3, &ring(1, None), &ALL);
    world.publish(3, 0, "there");
    world.until("the peers to see the new address", millis(200), |w| [0, 1].iter().all(|n| w.sees(*n, new)));
    world.until("the item from the new address", millis(1500), |w| w.all_have(3, 0, "there"));
    world.until("the old address to be marked down", SECOND * 5, |w| w.state(0, 2) == Some(State::Down));
    assert_eq!(world.times(0, |event| matches!(event, Event::Cloned { .. })), []);
    assert_eq!(old.node, new.node);
    world.run(SECOND * 900);
    assert_eq!(world.item_body(0, 3, 0).as_deref(), Some("there"), "the item does not expire with the old address");
}

#[test]
fn cloned_node_is_reported_by_all_nodes_without_a_packet_storm() {
    for seed in 0..5 {
        let mut world = World::with_cluster(seed, 3);
        world.start_as(3, 3, &ring(1, None), &ALL);
        world.publish(2, 0, "one");
        world.publish(3, 0, "other");
        world.run(SECOND * 60);
        for n in [0, 1, 2, 3] {
            let cloned = world.times(n, |event| matches!(event, Event::Cloned { .. }));
            assert!(!cloned.is_empty() && cloned.len() <= 2, "machine {n} reported clones at {cloned:?}");
        }
        assert!(world.is_converged(), "both clones are seen as alive");
        let renewals = world.engine(2).counters().renewals + world.engine(3).counters().renewals;
        assert!(renewals <= 40, "{renewals} renewals in a minute");
        assert!(world.packets < 20_000, "{} packets", world.packets);
    }
}

/// A process can replace another only by responding at its address. Merely advertising the address is not enough.
#[test]
fn advertising_another_nodes_address_does_not_displace_it() {
    let mut world = World::with_cluster(8, 3);
    let real = world.engine(2).me();
    // The other nodes also have the impostor's real address as a seed, and it has theirs.
    let impostor = world.start_advertising(9, addr(2), 99, &ring(1, None), &ALL);
    world.alias(8, 2);
    for n in ALL {
        world.send_input(n, Input::Seeds([0, 1, 2, 8, 9].map(addr).to_vec()));
    }
    world.send_input(9, Input::Seeds([0, 1, 8].map(addr).to_vec()));
    world.run(SECOND * 30);
    for n in [0, 1] {
        assert!(world.sees(n, real) && !world.sees(n, impostor));
        assert_eq!(world.times(n, |e| matches!(e, Event::Replaced { .. } | Event::Down(_))), []);
    }
    assert!(world.engine(2).counters().rejected(Rejection::AddressClash) > 0, "the address clash is counted");
    world.send_input(0, Input::Ask { to: addr(2), id: 1, body: Bytes::new() });
    world.run(millis(50));
    assert_eq!(
        world.times(2, |event| matches!(event, Event::Question { .. })).len(),
        1,
        "the request reaches the address's real owner"
    );
}
