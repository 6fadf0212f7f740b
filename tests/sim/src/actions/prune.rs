//! Prunes expired backups, using clocks that may be wrong.

use super::Outcome;
use crate::invariants;
use crate::mutants::Mutant;
use crate::sim::Sim;
use e2d_core::protocol::retention::{Rules, Tier};
use rand::RngExt;
use std::time::Duration;

/// Returns retention rules that are scaled down to a scenario of a few minutes.
fn rules() -> Rules {
    let step = |age, every| Tier { age: Duration::from_secs(age), every: Duration::from_secs(every) };
    Rules { steps: vec![step(20, 0), step(60, 30)] }
}

pub(super) fn prune(sim: &mut Sim, h: usize) -> Outcome {
    let failed = |why: &str| Outcome::Failed(why.into());
    let host = &sim.hosts[h];
    let (true, Some(membership)) = (host.access.is_available(), host.volume.state.place) else {
        return failed("no store");
    };
    let (s, now) = (host.store, sim.queue.now());
    // Pruning works from a listing that is up to 3 s old.
    let listed_at = now - sim.millis(0, 3_000);
    let Some(lineage) = sim.stores[s].lineage_at(listed_at).cloned() else { return failed("no lineage") };
    if lineage.claim.nonce != membership.claim {
        return failed("another epoch has begun");
    }
    // In one of five runs, the clock is wrong by up to three years.
    let skew_secs = if sim.rng.random_bool(0.2) { sim.rng.random_range(-100_000_000..100_000_000) } else { 0 };
    let before = sim.stores[s].snapshots.len();
    let damaged = sim.stores[s].snapshots.iter().filter(|snapshot| snapshot.damaged);
    let damaged: Vec<_> = damaged.map(|snapshot| snapshot.seen.id).collect();

    if sim.setup.mutant == Some(Mutant::PruneByAgeOnly) {
        crate::mutants::effects::prune_by_age(&mut sim.stores[s], listed_at);
    } else {
        sim.stores[s].prune(&lineage, listed_at, skew_secs, &rules());
    }
    let deleted = before - sim.stores[s].snapshots.len();
    sim.note(|| format!("host{h} prunes {deleted} of {before} snapshots"));
    invariants::safe_retention::on_prune(sim, s, &damaged);
    Outcome::Ok
}
