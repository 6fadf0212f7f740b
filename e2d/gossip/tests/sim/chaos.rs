//! Tests that membership and items converge after random faults stop.

use crate::world::{SECOND, World, millis, ring};
use e2d_core::base::id::{BootId, NodeId};
use e2d_gossip::{Event, Rejection};
use std::collections::{BTreeMap, BTreeSet};

/// A simulated cluster under random faults, with the last item that each machine published.
struct Chaos {
    world: World,
    size: u32,
    frozen: BTreeSet<u32>,
    publish_count: u32,
    last: BTreeMap<u32, String>,
    disks: u64,
    nodes: BTreeMap<u32, u64>,
}

impl Chaos {
    fn new(seed: u64) -> Self {
        let mut world = World::new(seed);
        world.capture = Some(Vec::new());
        let size = 3 + world.random(4) as u32;
        let nodes = (0..size).map(|n| (n, u64::from(n) + 1)).collect();
        let mut chaos =
            Self { world, size, frozen: BTreeSet::new(), publish_count: 0, last: BTreeMap::new(), disks: 100, nodes };
        for n in 0..size {
            chaos.restart(n);
        }
        chaos
    }

    fn restart(&mut self, n: u32) {
        self.frozen.remove(&n);
        // Give each machine two seeds, so that none depends on a single other machine.
        let seeds = [(n + 1) % self.size, (n + 2) % self.size];
        self.world.start_as(n, self.nodes[&n], &ring(1, None), &seeds);
        self.last.remove(&n);
        self.publish(n);
    }

    fn publish(&mut self, n: u32) {
        self.publish_count += 1;
        let body = format!("{n} says {}", self.publish_count);
        self.world.publish(n, 0, &body);
        self.last.insert(n, body);
    }

    fn one_fault(&mut self) {
        let n = self.world.random(self.size.into()) as u32;
        let m = self.world.random(self.size.into()) as u32;
        match self.world.random(11) {
            0 => self.world.kill(n),
            1 => self.restart(n),
            2 => {
                self.disks += 1;
                self.nodes.insert(n, self.disks);
                self.restart(n);
            }
            3 if self.world.is_running(n) && self.frozen.insert(n) => self.world.freeze(n),
            4 => self.thaw(n),
            5 if n != m => self.world.cut(n, m),
            6 => self.world.partition(&[n], &(0..self.size).filter(|other| *other != n).collect::<Vec<_>>()),
            7 => self.world.heal(),
            8 => self.replay(),
            9 => self.world.loss = self.world.random(4) as f64 / 10.0,
            _ if self.world.is_running(n) && !self.frozen.contains(&n) => self.publish(n),
            _ => {}
        }
    }

    /// Replays 100 random captured packets, as an attacker could.
    fn replay(&mut self) {
        let captured = self.world.take_capture();
        for _ in 0..100 {
            let at = self.world.random(captured.len() as u64) as usize;
            self.world.transmit(captured[at].clone());
        }
        self.world.capture = Some(captured);
    }

    fn thaw(&mut self, n: u32) {
        if self.frozen.remove(&n) && self.world.is_running(n) {
            self.world.thaw(n);
        }
    }

    fn end_of_faults(&mut self) {
        self.world.heal();
        self.world.loss = 0.0;
        for n in 0..self.size {
            self.thaw(n);
            if !self.world.is_running(n) {
                self.restart(n);
            }
        }
    }
}

#[test]
fn membership_and_items_converge_after_random_faults() {
    for seed in 0..25 {
        let mut chaos = Chaos::new(seed);
        for _ in 0..40 {
            let pause = millis(chaos.world.random(3_000));
            chaos.world.run(pause);
            chaos.one_fault();
        }
        chaos.end_of_faults();
        chaos.world.until(&format!("membership to converge (seed {seed})"), SECOND * 5, World::is_converged);
        let (nodes, last) = (chaos.nodes.clone(), chaos.last.clone());
        chaos.world.until(&format!("items to converge (seed {seed})"), SECOND * 3, |world| {
            last.iter().all(|(n, body)| world.all_have(nodes[n], 0, body))
        });
        assert_items_reported_in_order(&chaos.world, seed);
        let machines = 0..chaos.size;
        assert!(machines.clone().all(|n| chaos.world.engine(n).counters().rejected(Rejection::Forged) == 0));
        chaos.world.run(SECOND * 20);
        assert!(chaos.world.is_converged(), "seed {seed}: membership stays converged");
    }
}

/// Asserts that no node reports a process's items out of order. An item may be reported again only when its origin
/// confirms it, or after it was dropped.
fn assert_items_reported_in_order(world: &World, seed: u64) {
    let mut reported: BTreeMap<(BootId, NodeId, BootId), (u64, bool)> = BTreeMap::new();
    for seen in &world.seen {
        match &seen.event {
            Event::Item { origin, boot, counter, direct, .. } => {
                let before = reported.insert((seen.boot, *origin, *boot), (*counter, *direct));
                let is_later = before.is_none_or(|last| *counter > last.0 || (*counter, *direct) == (last.0, true));
                assert!(is_later, "seed {seed}: {seen:?} after {before:?}");
            }
            Event::ItemsEnded { origin, boot } => {
                reported.remove(&(seen.boot, *origin, *boot));
            }
            _ => {}
        }
    }
}
