//! Tests requests and responses, to members and non-members.

use crate::world::{SECOND, World, addr, millis, ring};
use bytes::Bytes;
use e2d_gossip::{Event, Input, Peer};

fn ask(world: &mut World, from: u32, to: u32, id: u64, body: &[u8]) {
    world.send_input(from, Input::Ask { to: addr(to), id, body: Bytes::copy_from_slice(body) });
}

fn requests_received(world: &World, at: u32) -> Vec<(Peer, u64, Bytes)> {
    let events = world.seen.iter().filter(|seen| seen.by == addr(at));
    let as_request = |event: &Event| match event {
        Event::Question { from, id, body } => Some((*from, *id, body.clone())),
        _ => None,
    };
    events.filter_map(|seen| as_request(&seen.event)).collect()
}

#[test]
fn request_reaches_a_non_member() {
    let mut world = World::new(1);
    let requester = world.start(0, &[]);
    let other = world.start(1, &[]);
    for (id, size) in [(1, 3), (2, 64 * 1024)] {
        ask(&mut world, 0, 1, id, &vec![b'q'; size]);
        world.until("the request to arrive", millis(50), |w| requests_received(w, 1).len() as u64 == id);
        let (from, got, body) = requests_received(&world, 1).pop().unwrap();
        assert_eq!((from, got, body.len()), (requester, id, size));
        world.send_input(1, Input::Answer { to: from, id, body: Bytes::from(vec![b'a'; size]) });
        world.until("the response to arrive", millis(50), |w| {
            let body = Bytes::from(vec![b'a'; size]);
            w.seen.iter().any(|seen| seen.event == Event::Answer { from: other, id, body: body.clone() })
        });
    }
}

#[test]
fn retried_request_reaches_a_restarted_process() {
    for seed in 0..10 {
        let mut world = World::new(seed);
        world.start(0, &[]);
        world.start(1, &[]);
        ask(&mut world, 0, 1, 1, b"who");
        world.until("the first request to arrive", millis(50), |w| requests_received(w, 1).len() == 1);
        world.run(SECOND);
        world.start(1, &[]);
        ask(&mut world, 0, 1, 2, b"who");
        world.run(millis(50));
        ask(&mut world, 0, 1, 3, b"who");
        world.until("the retry to reach the restarted process", millis(50), |w| {
            requests_received(w, 1).iter().any(|(_, id, _)| *id == 3)
        });
    }
}

#[test]
fn request_is_queued_for_a_starting_process() {
    let mut world = World::new(2);
    world.start(0, &[]);
    ask(&mut world, 0, 1, 1, b"there?");
    world.run(SECOND);
    world.start(1, &[]);
    world.until("the queued request to arrive", millis(500), |w| requests_received(w, 1).len() == 1);
}

#[test]
fn requests_between_nodes_with_different_keys_are_dropped() {
    let mut world = World::new(3);
    world.start(0, &[]);
    world.start_as(1, 2, &ring(9, None), &[0]);
    ask(&mut world, 0, 1, 1, b"there?");
    ask(&mut world, 1, 0, 1, b"there?");
    world.run(SECOND * 30);
    assert_eq!(world.seen.len(), 0);
}

#[test]
fn seed_that_advertises_a_different_address_is_reachable() {
    for seed in 0..40 {
        let mut world = World::new(seed);
        world.alias(9, 1);
        let other = world.start(1, &[]);
        let requester = world.start(0, &[9]);
        world.until("the nodes to see each other through the alias", millis(300), |w| {
            w.sees(0, other) && w.sees(1, requester)
        });
        ask(&mut world, 0, 9, 1, b"there?");
        world.until("the request to arrive through the alias", millis(50), |w| requests_received(w, 1).len() == 1);
        let before = world.packets;
        world.run(SECOND * 10);
        assert!(
            world.packets - before < 300,
            "handshakes with the seed did not back off: {} packets",
            world.packets - before
        );
        world.kill(1);
        world.run(SECOND * 10);
        let next = world.start(1, &[]);
        world.until("the restarted seed to be found", SECOND * 3, |w| w.sees(0, next));
    }
}
