//! Runs one seed: the safety phase with faults, then the liveness phase without.

use crate::faults::scenarios::Scenario;
use crate::faults::{Fault, operator};
use crate::invariants::self_healing::{self, Verdict};
use crate::mutants::Mutant;
use crate::setup::Setup;
use crate::sim::{Event, Sim};
use crate::store::Access;
use std::time::Duration;

/// How many five-second steps the liveness phase normally lasts.
const LIVENESS_STEPS: usize = 50;
/// How many steps the liveness phase continues after a restore, termination or requested quarantine was last in
/// progress.
const EXTRA_STEPS: usize = 25;
const MAX_STEPS: usize = 200;

/// The verdict and statistics of one run.
#[derive(Clone, Debug)]
pub struct Outcome {
    pub verdict: Verdict,
    /// Writes acknowledged.
    pub acks: u64,
    /// Restores that went live.
    pub restores: u64,
    /// Members removed.
    pub evictions: u64,
    /// Data directories in quarantine at the end.
    pub quarantined: usize,
    /// A digest of the run's actions and gossip packets, used to check determinism.
    pub digest: u64,
    /// The trace, which is empty unless tracing was requested.
    pub trace: Vec<String>,
}

/// Runs one seed.
#[must_use]
pub fn run(seed: u64, mutant: Option<Mutant>, traced: bool) -> Outcome {
    run_setup(Setup::new(seed, mutant), traced)
}

/// Runs the simulation that `setup` describes.
#[must_use]
pub fn run_setup(setup: Setup, traced: bool) -> Outcome {
    let scenario = setup.scenario;
    let mut sim = Sim::new(setup);
    if traced {
        sim.trace = Some(vec![]);
    }
    for h in 0..sim.hosts.len() {
        let late = if h >= sim.setup.size && scenario.delays_spares() { 10_000 } else { 0 };
        let delay = sim.millis(late, late + 4_000);
        sim.queue.after(delay, Event::Fault(Fault::PowerOn(h)));
    }
    let length = scenario.schedule_faults(&mut sim);
    let now = sim.queue.now();
    sim.run_until(now + length);
    clear_faults(&mut sim);
    let acks = sim.ledger.acks;
    let mut end = None;
    let (mut step, mut steps) = (0, LIVENESS_STEPS);
    while step < steps {
        // Restart any e2d that has exited, as an init system would.
        (0..sim.hosts.len()).for_each(|h| sim.boot(h));
        let mut is_slow = operator::accept_loss(&mut sim);
        if scenario == Scenario::ForceDeletedPods {
            // Its only manual step: a copy that the store has fenced stays fenced for the life of its process.
            operator::restart_fenced_copies(&mut sim);
        }
        if !scenario.is_unattended() {
            operator::operate(&mut sim, step);
            is_slow |= operator::quarantine(&mut sim, step);
            crate::resize::operate(&mut sim, step);
        }
        let now = sim.queue.now();
        sim.run_until(now + Duration::from_secs(5));
        end = self_healing::verdict(&sim, acks, step);
        if end.is_some() {
            break;
        }
        step += 1;
        if is_slow || sim.hosts.iter().any(|host| host.is_restoring() || host.terminating.is_some() && !host.gone) {
            steps = steps.max(step + EXTRA_STEPS).min(MAX_STEPS);
        }
    }
    let end = match (&sim.violation, end) {
        (Some(broken), _) => Verdict::Violated(broken.clone()),
        (None, Some(end)) => end,
        (None, None) => self_healing::verdict_on_timeout(&sim),
    };
    if sim.trace.is_some() {
        let lines: Vec<String> = sim.hosts.iter().enumerate().map(|(h, host)| host.describe(h)).collect();
        for line in lines {
            sim.note(|| line);
        }
    }
    let ledger = &sim.ledger;
    Outcome {
        verdict: end,
        acks: ledger.acks,
        restores: ledger.restores,
        evictions: ledger.evictions,
        quarantined: sim.hosts.iter().map(|host| host.volume.quarantine.len()).sum(),
        digest: sim.digest,
        trace: sim.trace.unwrap_or_default(),
    }
}

/// Clears the network, store and power faults, releases holds, and boots every remaining host.
fn clear_faults(sim: &mut Sim) {
    sim.note(|| "-- faults cleared".into());
    let now = sim.queue.now();
    sim.network.loss = 0;
    sim.network.heal(now);
    (sim.is_idle, sim.is_ec2_down) = (false, false);
    crate::rehearsal::end(sim);
    crate::pods::clear_faults(sim);
    for h in 0..sim.hosts.len() {
        let host = &mut sim.hosts[h];
        (host.access, host.lossy, host.stale, host.crash_in_restore, host.held) =
            (Access::Open, false, false, false, false);
        sim.sync_hold(h);
        sim.thaw(h);
        sim.boot(h);
    }
}
