//! Tests membership under joins, crashes, freezes, link failures and partitions.

use crate::world::{SECOND, World, addr, millis, quantile};
use e2d_gossip::{Event, Input, State};
use std::time::Duration;

#[test]
fn three_nodes_converge_within_300_ms_of_the_last_start() {
    let shapes: [[&[u32]; 3]; 4] =
        [[&[1, 2], &[0, 2], &[0, 1]], [&[], &[0], &[0]], [&[1, 2], &[], &[]], [&[0, 1, 2], &[0, 1, 2], &[0, 1, 2]]];
    for seed in 0..40 {
        for shape in shapes {
            let mut world = World::new(seed);
            world.latency = 50..300;
            for (n, seeds) in shape.into_iter().enumerate() {
                world.start(n as u32, seeds);
                let pause = millis(world.random(3_000));
                world.run(if n == 2 { Duration::ZERO } else { pause });
            }
            world.until("all three nodes to see each other", millis(300), World::is_converged);
        }
    }
}

#[test]
fn failure_is_detected_by_all_within_three_seconds_at_p95() {
    let samples: Vec<Duration> = (0..100)
        .map(|seed| {
            let mut world = World::with_cluster(seed, 3);
            let phase = millis(world.random(4_000));
            world.run(phase);
            world.kill(0);
            world.until("the killed node to be marked down", SECOND * 10, |w| w.is_down(&[1, 2], 0))
        })
        .collect();
    assert!(quantile(&samples, 0.95) <= SECOND * 3, "p95 is {:?}", quantile(&samples, 0.95));
}

#[test]
fn failure_detected_by_one_node_reaches_all_immediately() {
    for seed in 0..10 {
        let mut world = World::with_cluster(seed, 5);
        world.kill(0);
        world.until("the killed node to be marked down", SECOND * 10, |w| w.is_down(&[1, 2, 3, 4], 0));
        let down_times: Vec<Duration> = (1..5).flat_map(|n| world.down_times(n)).collect();
        let spread = down_times.iter().max().unwrap().abs_diff(*down_times.iter().min().unwrap());
        assert!(down_times.len() == 4 && spread < millis(10), "seed {seed}: {down_times:?}");
    }
}

#[test]
fn live_nodes_are_not_marked_down_at_ten_percent_loss() {
    let mut suspected = 0;
    for seed in 0..8 {
        let mut world = World::new(seed);
        let all = world.start_cluster(3 + 2 * (seed as u32 % 2));
        world.loss = 0.1;
        world.run(SECOND * 120);
        for n in all {
            assert_eq!(world.down_times(n), [], "seed {seed}");
            suspected += world.engine(n).counters().false_suspicions;
        }
    }
    assert!(suspected <= 5, "{suspected} false suspicions in 16 minutes");
}

#[test]
fn frozen_node_rejoins_automatically_and_marks_no_peer_down() {
    for seed in 0..10 {
        let mut world = World::with_cluster(seed, 3);
        world.run(SECOND * 3);
        world.freeze(1);
        let frozen = world.engine(1).me();
        world.run(SECOND * 5);
        assert!(world.is_down(&[0, 2], 1), "the node is marked down while frozen");
        world.thaw(1);
        world.until("the peers to see the thawed node", SECOND, |w| [0, 2].iter().all(|n| w.sees(*n, frozen)));
        world.run(SECOND * 5);
        assert!(world.is_converged());
        assert_eq!(world.down_times(1), [], "the frozen node marks no peer down");
        assert_eq!(world.engine(0).counters().false_deaths, 1);
        assert_eq!(world.engine(1).counters().freezes, 1);
        assert_eq!(
            world.times(0, |event| matches!(event, Event::Replaced { .. })),
            [],
            "a thawed process is not reported as replaced"
        );
    }
}

/// The time that a node spends frozen does not count toward the suspicion timeouts of its peers.
#[test]
fn suspicion_timeout_excludes_the_time_spent_frozen() {
    for seed in 0..10 {
        let mut world = World::with_cluster(seed, 3);
        world.run(SECOND * 3);
        for other in [0, 2] {
            world.cut(other, 1);
        }
        let suspects = |world: &World| [0, 2].iter().any(|n| world.state(1, *n) == Some(State::Suspect));
        world.until("machine 1 to suspect a peer", SECOND * 5, suspects);
        world.freeze(1);
        world.run(SECOND * 5);
        world.heal();
        world.thaw(1);
        world.run(SECOND * 10);
        assert!(world.is_converged());
        assert_eq!(world.down_times(1), [], "seed {seed}");
    }
}

/// A 5 s freeze must not keep a node marked down long enough to trigger a 10 s health check timeout (goal T3).
#[test]
fn frozen_node_is_marked_alive_soon_after_it_thaws() {
    for seed in 0..3 {
        let mut world = World::with_cluster(seed, 3);
        world.loss = 0.1;
        for _ in 0..30 {
            let n = world.random(3) as u32;
            world.freeze(n);
            world.run(SECOND * 5);
            world.thaw(n);
            let pause = millis(world.random(20_000));
            world.run(pause);
        }
        world.run(SECOND * 5);
        assert!(world.is_converged());
        let longest = world.longest_false_death();
        assert!(longest > SECOND && longest < SECOND * 6, "seed {seed}: {longest:?}");
    }
}

#[test]
fn healed_partition_merges_within_seconds_with_or_without_seeds() {
    for seed in 0..10 {
        for seeds in [vec![], (0..5).map(addr).collect()] {
            let mut world = World::new(seed);
            let all = world.start_cluster(5);
            for n in all {
                world.send_input(n, Input::Seeds(seeds.clone()));
            }
            world.partition(&[0, 1], &[2, 3, 4]);
            world.until("each side to mark the other down", SECOND * 10, |w| {
                (0..2).all(|n| (2..5).all(|m| w.state(n, m) == Some(State::Down) && w.state(m, n) == Some(State::Down)))
            });
            let pause = SECOND * (1 + world.random(600) as u32);
            world.run(pause);
            world.heal();
            world.until("the partitions to merge", SECOND * 5, World::is_converged);
        }
    }
}

#[test]
fn fully_partitioned_cluster_merges_after_healing() {
    let mut world = World::with_cluster(1, 3);
    world.partition(&[0], &[1, 2]);
    world.partition(&[1], &[2]);
    world.run(SECOND * 60);
    assert!((0..3).all(|n| (0..3).filter(|m| *m != n).all(|m| world.state(n, m) == Some(State::Down))));
    world.heal();
    world.until("the partitions to merge", SECOND * 5, World::is_converged);
}

#[test]
fn one_way_link_failure_marks_no_node_down() {
    for seed in 0..5 {
        let mut world = World::new(seed);
        let all = world.start_cluster(3);
        world.cut(0, 1);
        world.run(SECOND * 60);
        for n in all {
            assert_eq!(world.down_times(n), [], "seed {seed}");
        }
    }
}

/// After an identity change, foca stops its timers until it receives a packet.
#[test]
fn node_partitioned_right_after_an_identity_change_still_detects_failures() {
    let mut world = World::with_cluster(3, 3);
    world.freeze(1);
    world.run(SECOND * 5);
    world.thaw(1);
    world.until("the thawed node to raise its bump", SECOND, |w| w.engine(1).counters().renewals == 1);
    world.partition(&[1], &[0, 2]);
    world.until("the isolated node to mark its peers down", SECOND * 10, |w| {
        [0, 2].iter().all(|n| w.state(1, *n) == Some(State::Down))
    });
}

#[test]
fn leaving_node_is_marked_down_immediately() {
    let mut world = World::with_cluster(5, 5);
    world.send_input(2, Input::Leave);
    world.until("the peers to mark the leaving node down", millis(10), |w| w.is_down(&[0, 1, 3, 4], 2));
    world.run(SECOND * 30);
    let sent = world.engine(2).counters().packets_out;
    world.run(SECOND * 30);
    assert_eq!(world.engine(2).counters().packets_out, sent, "a node that left sends no packets");
    assert!(world.is_down(&[0, 1, 3, 4], 2));
}

#[test]
fn simulation_is_deterministic_for_a_seed() {
    let history = |seed: u64| {
        let mut world = World::new(seed);
        world.loss = 0.05;
        let all: Vec<u32> = (0..12).collect();
        for n in &all {
            world.start(*n, &[0, 1]);
            world.publish(*n, 0, "here");
        }
        world.run(SECOND * 10);
        world.kill(3);
        world.partition(&[0, 1, 2], &[4, 5, 6]);
        world.run(SECOND * 10);
        world.heal();
        world.start(3, &[0, 1]);
        world.run(SECOND * 10);
        world.trace()
    };
    assert_eq!(history(7), history(7));
    assert_ne!(history(7), history(8));
}
