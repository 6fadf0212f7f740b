//! The soak test: packet loss and short freezes must never evict a live member (T3).

use crate::faults::Fault;
use crate::faults::scenarios::Scenario;
use crate::setup::{InitialData, Setup, StoreSharing};
use crate::sim::{Event, Sim};
use rand::RngExt;
use std::time::Duration;

/// The counters of a soak test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SoakResult {
    pub freezes: u64,
    /// How often a node suspected a peer that then refuted it, summed over all nodes.
    pub false_suspicions: u64,
    /// How many members were removed. All of them were alive.
    pub evictions: u64,
    /// The first violation of a guarantee.
    pub violation: Option<String>,
}

/// Runs three nodes with 10 % packet loss, an occasional 5 s freeze, and a 10 s failure timeout.
#[must_use]
pub fn soak(seed: u64, span: Duration) -> SoakResult {
    let mut sim = Sim::new(Setup {
        seed,
        size: 3,
        hosts: 3,
        has_store: false,
        sharing: StoreSharing::Shared,
        initial_data: InitialData::Empty,
        replace_after: Duration::from_secs(10),
        scenario: Scenario::NoFaults,
        mutant: None,
    });
    (0..3).for_each(|h| sim.boot(h));
    let began = sim.queue.now();
    sim.run_until(began + Duration::from_mins(1));
    sim.network.loss = 10;
    let mut freezes = 0;
    while sim.violation.is_none() && sim.queue.now().since(began) < span {
        let (h, pause) = (sim.rng.random_range(0..3), sim.millis(10_000, 60_000));
        freezes += 1;
        sim.queue.after(pause, Event::Fault(Fault::Freeze(h)));
        sim.queue.after(pause + Duration::from_secs(5), Event::Fault(Fault::Thaw(h)));
        let now = sim.queue.now();
        sim.run_until(now + pause + Duration::from_secs(5));
    }
    let gossips = sim.hosts.iter().filter_map(|host| host.process.as_ref()?.gossip.as_ref());
    SoakResult {
        freezes,
        false_suspicions: gossips.map(crate::gossip::Gossip::false_suspicions).sum(),
        evictions: sim.ledger.evictions,
        violation: sim.violation,
    }
}
