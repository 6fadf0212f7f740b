//! Tests that items propagate quickly and reliably, and that stale updates never win.

use crate::world::{SECOND, World, millis, ring};
use bytes::Bytes;
use e2d_core::base::id::NodeId;
use e2d_gossip::{Event, Input, MAX_ITEM_BYTES, Refusal};
use std::time::Duration;

#[test]
fn item_reaches_five_nodes_in_one_hop() {
    let mut world = World::with_cluster(1, 5);
    for body in ["one", "two", "three"] {
        world.publish(3, 1, body);
        world.until("the item to arrive in one hop", millis(2), |w| w.all_have(4, 1, body));
    }
    let reported = world.times(0, |event| matches!(event, Event::Item { direct: true, .. }));
    assert_eq!(reported.len(), 3, "each item is reported once, as received directly");
}

#[test]
fn anti_entropy_repairs_a_lost_item_in_about_a_second() {
    let samples: Vec<Duration> = (0..200)
        .map(|seed| {
            let mut world = World::with_cluster(seed, 3);
            world.cut(0, 1);
            world.cut(0, 2);
            world.publish(0, 0, "lost");
            world.heal();
            world.loss = 0.1;
            world.until("anti-entropy to repair the lost item", SECOND * 5, |w| w.all_have(1, 0, "lost"))
        })
        .collect();
    let p95 = crate::world::quantile(&samples, 0.95);
    assert!(p95 <= millis(1200), "p95 {p95:?}");
}

#[test]
fn joining_node_receives_all_items_including_large_ones() {
    let mut world = World::with_cluster(2, 3);
    let long = "x".repeat(MAX_ITEM_BYTES);
    for n in 0..3 {
        for topic in 0..8 {
            world.publish(n, topic, if topic == 7 { &long } else { "short" });
        }
    }
    world.until("the large items to reach all nodes", SECOND, |w| (1..=3).all(|node| w.all_have(node, 7, &long)));
    world.start(3, &[0]);
    world.until("the joining node to receive the small items", SECOND, |w| {
        (1..=3).all(|node| (0..7).all(|topic| w.all_have(node, topic, "short")))
    });
    world.until("the joining node to receive the large items", SECOND, |w| {
        (1..=3).all(|node| w.all_have(node, 7, &long))
    });
}

#[test]
fn oversized_item_and_ninth_topic_are_refused() {
    let mut world = World::with_cluster(3, 1);
    world.send_input(0, Input::Publish { topic: 0, body: Bytes::from(vec![0; MAX_ITEM_BYTES + 1]) });
    for topic in 0..9 {
        world.publish(0, topic, "word");
    }
    let refusals: Vec<&Event> = world.seen.iter().map(|seen| &seen.event).collect();
    let too_long = Refusal::TooLong { bytes: MAX_ITEM_BYTES + 1 };
    let ninth = Refusal::TooManyTopics { topic: 8 };
    assert_eq!(refusals, [&Event::Refused(too_long), &Event::Refused(ninth)]);
    assert_eq!(world.engine(0).items().count(), 8);
}

/// Peers must not keep a restarted node's old state while they wait for its first new item.
#[test]
fn items_of_a_process_are_dropped_when_its_restart_is_seen() {
    let mut world = World::with_cluster(4, 3);
    world.publish(2, 0, "running");
    world.publish(2, 1, "fine");
    world.run(SECOND);
    let old = world.engine(2).me();
    let new = world.start(2, &[0, 1]);
    world.until("the peers to see the new process", millis(100), |w| w.sees(0, new) && w.sees(1, new));
    for n in 0..2 {
        assert_eq!((world.item_body(n, 3, 0), world.item_body(n, 3, 1)), (None, None));
        let ended = world.times(n, |e| *e == Event::ItemsEnded { origin: old.node, boot: old.boot });
        assert_eq!(ended.len(), 1);
    }
    world.until("the cluster to converge after the restart", millis(100), World::is_converged);
    world.publish(2, 0, "starting");
    world.until("the new process's item", millis(10), |w| w.all_have(3, 0, "starting"));
    world.run(SECOND * 30);
    assert_eq!(world.item_body(0, 3, 1), None, "the old process's item does not reappear");
}

#[test]
fn stale_item_never_overrides_a_newer_one() {
    for seed in 0..20 {
        let mut world = World::with_cluster(seed, 4);
        world.publish(0, 0, "old");
        world.run(SECOND);
        // Two nodes miss the update, which comes from the same or a restarted process, and keep offering the old item.
        world.partition(&[0, 1], &[2, 3]);
        if seed % 2 == 0 {
            world.start(0, &[1]);
        }
        world.publish(0, 0, "fresh");
        world.run(SECOND * 2);
        assert_eq!(world.item_body(2, 1, 0).as_deref(), Some("old"));
        world.heal();
        world.start(4, &[1, 2, 3]);
        world.until("all nodes to receive the newer item", SECOND * 6, |w| w.all_have(1, 0, "fresh"));
        let events = world.seen.iter().filter(|seen| seen.by == crate::world::addr(1));
        let bodies: Vec<&Bytes> = events
            .filter_map(|seen| match &seen.event {
                Event::Item { origin: NodeId(1), body, .. } => Some(body),
                _ => None,
            })
            .collect();
        assert_eq!(bodies, ["old", "fresh"], "machine 1 reported each item once and in order");
    }
}

#[test]
fn items_of_a_dead_node_expire_permanently_after_ten_minutes() {
    let mut world = World::with_cluster(5, 3);
    world.publish(2, 0, "last words");
    world.run(SECOND);
    world.kill(2);
    world.run(SECOND * 300);
    // A joining node receives the item with its age, so the ten minutes do not start over.
    world.start(1, &[0]);
    world.until("the restarted node to receive the dead node's item", SECOND * 2, |w| w.all_have(3, 0, "last words"));
    world.run(SECOND * 290);
    assert!(world.all_have(3, 0, "last words"));
    world.start(3, &[0, 1]);
    world.until("the joining node to receive the dead node's item", SECOND * 2, |w| w.all_have(3, 0, "last words"));
    world.until("the dead node's item to expire", SECOND * 30, |w| {
        [0, 1, 3].iter().all(|n| w.item_body(*n, 3, 0).is_none())
    });
    for _ in 0..60 {
        world.run(SECOND * 10);
        assert!([0, 1, 3].iter().all(|n| world.item_body(*n, 3, 0).is_none()));
    }
}

#[test]
fn large_cluster_forwards_items_instead_of_broadcasting() {
    let size = 60;
    let mut world = World::new(6);
    for n in 0..size {
        world.start_as(n, u64::from(n) + 1, &ring(1, None), &[0, 1]);
    }
    world.until("the cluster to converge", SECOND * 60, World::is_converged);
    world.run(SECOND * 30);
    let before = world.engine(7).counters().packets_out;
    world.publish(7, 0, "news");
    let by_origin = world.engine(7).counters().packets_out - before;
    assert!(by_origin <= 4, "{by_origin} packets by the origin");
    world.run(millis(50));
    let informed = (0..size).filter(|n| world.item_body(*n, 8, 0).is_some()).count();
    assert!(informed >= 54, "only {informed} of {size} nodes have the item after a few hops");
    world.until("all nodes to receive the item", SECOND * 5, |w| w.all_have(8, 0, "news"));
}
