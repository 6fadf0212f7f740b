//! Runs the planner on every controller of a simulated cluster, with seeded timing and faults.

use super::*;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

const TICK: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, Debug, PartialEq)]
enum State {
    Healthy,
    Dead,
    /// Reaches EC2, but not etcd.
    Partitioned,
    NoProxy,
    NoEc2,
}

struct Node {
    state: State,
    liveness: Liveness,
    next_round: Instant,
    renewals: u32,
    renewed_at: Instant,
}

struct World {
    rng: ChaCha8Rng,
    now: Instant,
    election_ends: Instant,
    nodes: Vec<Node>,
    tables: Vec<Table>,
    moves: usize,
}

impl World {
    fn converged(seed: u64, size: usize) -> Self {
        let (mut rng, now) = (ChaCha8Rng::seed_from_u64(seed), Instant::now());
        let node = |own| Node {
            state: State::Healthy,
            liveness: Liveness::new(own, size),
            next_round: now + TICK * rng.random_range(0..10),
            renewals: 0,
            renewed_at: now,
        };
        let nodes = (0..size).map(node).collect();
        let tables = (0..size).map(|home| Table { home, hop: Hop::Missing }).collect();
        let mut world = Self { rng, now, election_ends: now, nodes, tables, moves: 0 };
        assert_eq!(world.run(35), size);
        assert!(world.all_home());
        world
    }

    /// Returns the number of route changes.
    fn run(&mut self, seconds: u32) -> usize {
        for _ in 0..seconds * 10 {
            self.now += TICK;
            for index in 0..self.nodes.len() {
                self.heartbeat(index);
                // EC2 responds after a random delay.
                if self.rng.random_bool(0.5) {
                    self.claim(index);
                }
            }
        }
        std::mem::take(&mut self.moves)
    }

    fn heartbeat(&mut self, index: usize) {
        let (at, size) = (self.now, self.nodes.len());
        if at < self.nodes[index].next_round {
            return;
        }
        let votes = |node: &Node| !matches!(node.state, State::Dead | State::Partitioned);
        let has_quorum = at >= self.election_ends && self.nodes.iter().filter(|node| votes(node)).count() > size / 2;
        let node = &mut self.nodes[index];
        if node.state == State::Dead {
            node.liveness = Liveness::new(index, size);
        }
        if !has_quorum || !votes(node) {
            node.next_round = at + ROUND_TIMEOUT;
            return;
        }
        node.next_round = at + ROUND_INTERVAL + TICK * self.rng.random_range(0..2);
        let renewed = node.state != State::NoProxy;
        if renewed {
            (node.renewals, node.renewed_at) = (node.renewals + 1, at);
        }
        let versions = self.nodes.iter().map(|node| Some(node.renewals.to_string())).collect();
        self.nodes[index].liveness.record(Round { at, renewed, versions });
    }

    fn claim(&mut self, index: usize) {
        let node = &self.nodes[index];
        for table in &mut self.tables {
            if !matches!(node.state, State::Dead | State::NoEc2) && node.liveness.should_claim(*table, self.now) {
                assert!(self.now - node.renewed_at <= Duration::from_secs(3), "claimed while {:?}", node.state);
                table.hop = Hop::Controller(index);
                self.moves += 1;
            }
        }
    }

    fn all_home(&self) -> bool {
        self.tables.iter().all(|table| table.hop == Hop::Controller(table.home))
    }

    fn all_served(&self) -> bool {
        let serves = |index: usize| matches!(self.nodes[index].state, State::Healthy | State::NoEc2);
        self.tables.iter().all(|table| matches!(table.hop, Hop::Controller(index) if serves(index)))
    }
}

/// Runs a scenario on clusters of three and five, with a random controller as the victim.
fn simulate(scenario: impl Fn(&mut World, usize)) {
    for seed in 0..100 {
        println!("seed {seed}");
        let size = if seed % 2 == 0 { 3 } else { 5 };
        let mut world = World::converged(seed, size);
        let victim = world.rng.random_range(0..size);
        scenario(&mut world, victim);
    }
}

#[test]
fn a_route_leaves_a_failed_etcd_leader_once_and_returns_once() {
    simulate(|world, victim| {
        for fault in [State::Dead, State::Partitioned, State::NoProxy] {
            world.nodes[victim].state = fault;
            world.election_ends = world.now + TICK * world.rng.random_range(0..30);
            assert_eq!(world.run(15), 1);
            assert!(world.all_served());
            assert_eq!(world.run(40), 0);
            world.nodes[victim].state = State::Healthy;
            assert_eq!(world.run(29), 0);
            assert_eq!(world.run(10), 1);
            assert!(world.all_home());
        }
    });
}

#[test]
fn a_flapping_controller_does_not_get_its_route_back() {
    simulate(|world, victim| {
        let mut moves = 0;
        for state in [State::Partitioned, State::Healthy].repeat(5) {
            world.nodes[victim].state = state;
            let seconds = world.rng.random_range(12..29);
            moves += world.run(seconds);
        }
        assert_eq!(moves, 1);
    });
}

#[test]
fn quorum_loss_and_short_stalls_move_nothing() {
    simulate(|world, victim| {
        world.election_ends = world.now + Duration::from_mins(1);
        assert_eq!(world.run(80), 0);
        world.nodes[victim].state = State::Partitioned;
        assert_eq!(world.run(3), 0);
        world.nodes[victim].state = State::Healthy;
        assert_eq!(world.run(20), 0);
    });
}

#[test]
fn the_next_in_line_takes_over_if_the_first_cannot_reach_ec2() {
    simulate(|world, victim| {
        let first = (victim + 1) % world.nodes.len();
        world.nodes[victim].state = State::Dead;
        world.nodes[first].state = State::NoEc2;
        assert_eq!(world.run(25), 1);
        world.nodes[first].state = State::Healthy;
        assert_eq!(world.run(40), 0);
        assert!(world.all_served());
    });
}

#[test]
fn routes_return_home_after_random_faults() {
    simulate(|world, _| {
        let faults = [State::Dead, State::Partitioned, State::NoProxy, State::NoEc2];
        for _ in 0..30 {
            let (index, seconds) = (world.rng.random_range(0..world.nodes.len()), world.rng.random_range(1..20));
            world.nodes[index].state = *faults.get(world.rng.random_range(0..8)).unwrap_or(&State::Healthy);
            world.run(seconds);
        }
        for node in &mut world.nodes {
            node.state = State::Healthy;
        }
        world.run(40);
        assert!(world.all_home());
        assert_eq!(world.run(40), 0);
    });
}

#[test]
fn a_foreign_route_is_replaced_only_once_its_target_is_gone() {
    let mut world = World::converged(0, 1);
    world.tables[0].hop = Hop::Foreign;
    assert_eq!(world.run(60), 0);
    world.tables[0].hop = Hop::Abandoned;
    assert_eq!(world.run(2), 1);
}
