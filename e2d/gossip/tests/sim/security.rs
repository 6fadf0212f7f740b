//! Tests replays, unauthenticated senders, forgeries and key rotation (S18, S22).

use crate::world::{Packet, SECOND, World, addr, millis, ring};
use bytes::Bytes;
use e2d_core::base::id::NodeId;
use e2d_gossip::{Event, Input, Item, PeerStatus, Rejection, Via};
use std::time::Duration;

const ALL: [u32; 3] = [0, 1, 2];

/// Returns all of an engine's public state except its counters.
fn visible_state(world: &World, n: u32) -> (Vec<PeerStatus>, Vec<Item>) {
    (world.engine(n).peers().collect(), world.engine(n).items().collect())
}

/// Runs a cluster through every activity that sends packets, and returns it with the captured packets.
fn recorded(seed: u64) -> (World, Vec<Packet>) {
    let mut world = World::new(seed);
    world.capture = Some(Vec::new());
    for n in ALL {
        world.start(n, &ALL);
        world.publish(n, 0, "word");
    }
    world.run(SECOND * 10);
    world.send_input(0, Input::Ask { to: addr(1), id: 5, body: Bytes::from_static(b"q") });
    world.publish(1, 0, "another word");
    world.publish(2, 1, &"long".repeat(2_000));
    world.freeze(1);
    world.run(SECOND * 5);
    world.thaw(1);
    world.run(SECOND * 5);
    let captured = world.take_capture();
    // Let the packets in flight arrive.
    world.run(SECOND);
    assert!(captured.len() > 200 && captured.iter().any(|packet| packet.via == Via::Stream));
    (world, captured)
}

#[test]
fn replay_to_running_nodes_changes_nothing() {
    for seed in 0..5 {
        let (mut world, mut captured) = recorded(seed);
        let before = ALL.map(|n| visible_state(&world, n));
        let seen = world.seen.len();
        for _ in 0..2 {
            for at in (1..captured.len()).rev() {
                captured.swap(at, world.random(at as u64 + 1) as usize);
            }
            for packet in &captured {
                let replies = world.inject(packet.clone());
                assert!(replies.is_empty(), "seed {seed}: a replayed packet got a reply");
            }
        }
        assert_eq!(before, ALL.map(|n| visible_state(&world, n)), "seed {seed}");
        assert_eq!(world.seen.len(), seen);
        world.run(SECOND * 20);
        assert!(world.is_converged());
    }
}

/// A packet is addressed to one process. Another process rejects it, even though it has not seen the counter.
#[test]
fn replay_to_other_nodes_changes_nothing() {
    let (mut world, captured) = recorded(1);
    let before = ALL.map(|n| visible_state(&world, n));
    let seen = world.seen.len();
    for packet in &captured {
        for to in ALL.map(addr).into_iter().filter(|to| *to != packet.to && *to != packet.from) {
            for reply in world.inject(Packet { to, ..packet.clone() }) {
                assert!(
                    reply.bytes.len() <= packet.bytes.len().max(140),
                    "an oversized reply allows traffic amplification"
                );
            }
        }
    }
    assert_eq!(before, ALL.map(|n| visible_state(&world, n)));
    assert_eq!(world.seen.len(), seen);
    world.run(SECOND * 20);
    assert!(world.is_converged());
}

/// S18: an on-path attacker copies a fresh handshake request to a different node. Requests must still reach the
/// intended node, even if that node starts later and the other node does not know it.
#[test]
fn redirected_handshake_does_not_divert_requests() {
    for seed in 0..5 {
        let mut world = World::new(seed);
        world.start(2, &[]);
        world.capture = Some(Vec::new());
        world.start(0, &[1, 2]);
        for _ in 0..20 {
            for packet in
                world.take_capture().into_iter().filter(|packet| packet.from == addr(0) && packet.to == addr(1))
            {
                world.inject(Packet { to: addr(2), ..packet });
            }
            world.capture = Some(Vec::new());
            world.run(Duration::from_millis(100));
        }
        world.start(1, &[]);
        world.run(SECOND * 30);
        world.send_input(0, Input::Ask { to: addr(1), id: 7, body: "who".into() });
        world.run(SECOND);
        let asked = |n: u32| world.times(n, |event| matches!(event, Event::Question { id: 7, .. })).len();
        assert_eq!((asked(1), asked(2)), (1, 0), "seed {seed}");
    }
}

#[test]
fn replay_to_a_restarted_node_changes_nothing() {
    for seed in 0..5 {
        let (mut world, captured) = recorded(seed);
        for n in ALL {
            world.kill(n);
        }
        let seen = world.seen.len();
        world.start(0, &[]);
        for _ in 0..3 {
            for packet in captured.iter().filter(|packet| packet.to == addr(0)) {
                for reply in world.inject(packet.clone()) {
                    assert!(
                        reply.bytes.len() <= packet.bytes.len().max(140),
                        "seed {seed}: an oversized reply allows traffic amplification"
                    );
                }
            }
            world.run(SECOND * 7);
        }
        assert_eq!(visible_state(&world, 0), (vec![], vec![]), "seed {seed}");
        assert_eq!(world.seen.len(), seen);
    }
}

/// Old packets must not resurrect a dead peer whose session has expired.
#[test]
fn replay_after_session_expiry_changes_nothing() {
    let (mut world, captured) = recorded(1);
    world.kill(1);
    world.kill(2);
    world.run(Duration::from_hours(50));
    assert_eq!(world.engine(0).peers().count(), 0, "the dead peers have expired");
    for packet in captured.iter().filter(|packet| packet.to == addr(0)) {
        world.inject(packet.clone());
    }
    world.run(SECOND);
    assert_eq!(world.engine(0).peers().count(), 0);
    assert_eq!(world.engine(0).items().filter(|item| item.origin != NodeId(1)).count(), 0);
}

#[test]
fn node_with_the_wrong_key_gets_no_reply_and_changes_nothing() {
    let mut world = World::new(2);
    for n in ALL {
        world.start(n, &ALL);
    }
    world.run(SECOND * 2);
    let before = ALL.map(|n| visible_state(&world, n).1);
    world.capture = Some(Vec::new());
    world.start_as(3, 99, &ring(9, None), &ALL);
    world.publish(3, 0, "let me in");
    world.run(SECOND * 10);
    let captured = world.take_capture();
    assert!(captured.iter().filter(|packet| packet.from == addr(3)).count() >= 100);
    assert_eq!(captured.iter().filter(|packet| packet.to == addr(3)).count(), 0, "no reply");
    assert_eq!(before, ALL.map(|n| visible_state(&world, n).1));
    assert!(ALL.iter().all(|n| world.engine(*n).peers().count() == 2));
    assert!(world.engine(0).counters().rejected(Rejection::UnknownKey) >= 30);
    assert_eq!(world.engine(3).peers().count(), 0);
}

#[test]
fn a_packet_with_any_bit_flipped_is_dropped() {
    let (mut world, captured) = recorded(3);
    let latest: Vec<&Packet> = captured.iter().rev().filter(|packet| packet.to == addr(0)).take(3).collect();
    for packet in latest {
        for bit in 0..packet.bytes.len() * 8 {
            let mut bytes = packet.bytes.to_vec();
            bytes[bit / 8] ^= 1 << (bit % 8);
            let before = (visible_state(&world, 0), world.engine(0).counters().rejected_total());
            let replies = world.inject(Packet { bytes: bytes.into(), ..packet.clone() });
            assert!(replies.is_empty(), "bit {bit}");
            let after = (visible_state(&world, 0), world.engine(0).counters().rejected_total());
            assert_eq!((before.0, before.1 + 1), after, "bit {bit}");
        }
    }
}

#[test]
fn invalid_packets_are_counted_by_rejection_reason() {
    let (mut world, captured) = recorded(4);
    let good =
        captured.iter().rev().find(|packet| packet.to == addr(0) && packet.via == Via::Datagram).unwrap().clone();
    let mut assert_rejected = |bytes: Vec<u8>, why: Rejection| {
        let before = world.engine(0).counters().rejected(why);
        world.inject(Packet { bytes: bytes.into(), ..good.clone() });
        assert_eq!(world.engine(0).counters().rejected(why), before + 1, "{why}");
    };
    assert_rejected(vec![], Rejection::Truncated);
    assert_rejected(good.bytes[..53].to_vec(), Rejection::Truncated);
    assert_rejected(good.bytes[..60].to_vec(), Rejection::Forged);
    assert_rejected([&[2], &good.bytes[1..]].concat(), Rejection::Version);
    assert_rejected([&good.bytes[..1], &[0; 4], &good.bytes[5..]].concat(), Rejection::UnknownKey);
    assert_rejected([good.bytes.to_vec(), vec![0; 1200]].concat(), Rejection::Oversized);
    assert_rejected(good.bytes.to_vec(), Rejection::Replayed);
}

#[test]
fn own_packets_are_ignored() {
    let (mut world, captured) = recorded(5);
    for packet in captured.iter().filter(|packet| packet.from == addr(0)).take(50) {
        let before = world.engine(0).counters().rejected(Rejection::Own);
        assert!(world.inject(Packet { to: addr(0), ..packet.clone() }).is_empty());
        assert_eq!(world.engine(0).counters().rejected(Rejection::Own), before + 1);
    }
}

#[test]
fn replayed_handshake_flood_is_rate_limited_without_blocking_a_join() {
    let (mut world, captured) = recorded(6);
    let hellos: Vec<Packet> =
        captured.iter().filter(|packet| packet.to == addr(0) && packet.bytes[21..29] == [0; 8]).cloned().collect();
    world.start(0, &[]);
    world.start(1, &[0]);
    let mut answers = 0;
    for _ in 0..1000 {
        for packet in &hellos {
            answers += world.inject(packet.clone()).len();
        }
        world.run(Duration::from_micros(100));
    }
    assert!(hellos.len() >= 2 && answers < 100, "{answers} replies to 1000 replays of {} hellos", hellos.len());
    world
        .until("machine 1 to join despite the flood", millis(300), |w| w.state(0, 1) == Some(e2d_gossip::State::Alive));
}

#[test]
fn keys_rotate_in_a_live_cluster() {
    for seed in 0..5 {
        let mut world = World::new(seed);
        for n in ALL {
            world.start(n, &ALL);
        }
        world.until("the cluster to converge", SECOND, World::is_converged);
        for (step, (first, second)) in [(1, Some(2)), (2, Some(1)), (2, None)].into_iter().enumerate() {
            for n in ALL {
                world.send_input(n, Input::Keys(ring(first, second)));
                let text = format!("step {step} node {n}");
                world.publish(n, 0, &text);
                world.until("the item to propagate during the key rotation", SECOND * 2, |w| {
                    w.all_have(u64::from(n) + 1, 0, &text)
                });
                world.run(SECOND * 3);
            }
        }
        let died = world.seen.iter().any(|seen| matches!(seen.event, e2d_gossip::Event::Down(_)));
        assert!(!died, "seed {seed}: a node was marked down during the key rotation");
        let undecryptable: u64 = ALL.iter().map(|n| world.engine(*n).counters().rejected(Rejection::UnknownKey)).sum();
        assert_eq!(undecryptable, 0);
        world.start_as(3, 4, &ring(1, None), &ALL);
        world.run(SECOND * 5);
        assert_eq!(world.engine(3).peers().count(), 0, "a node with only the old key cannot join");
        world.start_as(3, 4, &ring(2, None), &ALL);
        world.until("the node to join with the new key", SECOND, World::is_converged);
    }
}
