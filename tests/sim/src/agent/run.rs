//! Runs one seed: rounds of faults, after each of which the backups must resume.

use super::faults::{self, Fault};
use super::{ORIGINAL, Setup, Sim, invariants};
use e2d_core::base::time::Moment;
use std::time::Duration;

const CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// How long the backups may take to resume, apart from waiting for a drill to reveal a corrupt member.
const RESUME_TIMEOUT: Duration = Duration::from_mins(15);
/// How many checks in a row they must then pass.
const STABLE_CHECKS: u32 = 9;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The first guarantee that was broken, and how.
    pub violation: Option<String>,
    pub epochs: u64,
    /// How often a copy had taken the store unnoticed, so that the original needed `--replace-epoch`.
    pub replacements: u64,
    /// Empty unless the run is traced.
    pub trace: Vec<String>,
}

#[must_use]
pub fn run(setup: Setup, is_traced: bool) -> Outcome {
    let mut sim = Sim::new(setup, is_traced);
    let started_at = sim.now();
    if is_traced {
        let setup = format!("{:?}", sim.setup);
        sim.note(|| setup);
    }
    let mut replacements = 0;

    loop {
        start_agents(&mut sim);
        let length = faults::schedule(&mut sim);
        sim.run_for(length);
        faults::clear(&mut sim);
        replacements += await_backups(&mut sim);

        let remaining = sim.setup.span.saturating_sub(sim.now().since(started_at));
        if sim.violation.is_some() || remaining.is_zero() {
            break;
        }
        let calm = sim.millis(0..86_400_000);
        sim.run_for(calm.min(remaining));
    }

    Outcome {
        violation: sim.violation,
        epochs: sim.ledger.epochs_begun,
        replacements,
        trace: sim.trace.unwrap_or_default(),
    }
}

/// Starts the agents that have exited, as a service manager does.
fn start_agents(sim: &mut Sim) {
    (0..sim.setup.agents).for_each(|host| sim.start_agent(host));
}

/// Runs until the backups have resumed. Returns how often the operator had to act.
fn await_backups(sim: &mut Sim) -> u64 {
    let has_corrupt_member = sim.clusters[ORIGINAL].members.iter().any(|member| member.is_corrupt);
    let drill_time = if has_corrupt_member { 2 * sim.setup.drill_interval } else { Duration::ZERO };
    let cleared_at = sim.now();
    let (mut passed, mut replacements) = (0, 0);

    while passed < STABLE_CHECKS && sim.violation.is_none() {
        start_agents(sim);
        sim.run_for(CHECK_INTERVAL);
        replacements += u64::from(replace_epoch(sim, cleared_at));

        match check_backups(sim) {
            Ok(()) => passed += 1,
            Err(why) if sim.now().since(cleared_at) > RESUME_TIMEOUT + drill_time => sim.breach("liveness", &why),
            Err(_) => passed = 0,
        }
    }

    // The operator replaces a corrupt member before the next one rots.
    sim.clusters[ORIGINAL].members = Default::default();
    replacements
}

/// Follows the hint of `StoreOfOtherHistory`, if a copy was the writer and no agent dares to continue.
fn replace_epoch(sim: &mut Sim, cleared_at: Moment) -> bool {
    let is_blocked = sim.original_hosts().iter().all(|host| host.rival.is_some());
    let is_noticed = sim.now().since(cleared_at) > RESUME_TIMEOUT / 3;
    if !(is_blocked && is_noticed && std::mem::take(&mut sim.ledger.was_copy_the_writer)) {
        return false;
    }

    let host = &mut sim.hosts[0];
    let stored = host.process.as_ref().map(|process| process.agent.epoch());
    host.replaced_epoch = stored.max(host.rival.as_ref().map(|rival| rival.epoch));
    faults::inject(sim, Fault::Kill(0));
    true
}

fn check_backups(sim: &Sim) -> Result<(), String> {
    let now = sim.now();
    let latest = sim.store.latest.ok_or("the store has no verified snapshot")?;
    let required = sim.clusters[ORIGINAL].keys_at(now - Duration::from_secs(30) - sim.setup.delta_interval);
    if !invariants::is_restorable(sim, required) {
        return Err(format!("{required:?} is not restorable"));
    }
    if latest.base.is_corrupt {
        return Err("the latest snapshot is corrupt".to_owned());
    }
    if now.since(latest.base.taken_at) > sim.setup.snapshot_interval + 5 * sim.setup.transfer_time + CHECK_INTERVAL {
        return Err("the latest snapshot is overdue".to_owned());
    }

    for (index, host) in sim.original_hosts().iter().enumerate() {
        let process = host.process.as_ref().ok_or("an agent has exited")?;
        if !invariants::is_healthy(sim, process) {
            return Err(format!("agent{index} stays unhealthy: {:?}", process.agent.problems()));
        }

        let max_lag = Duration::from_mins(1) + 20 * sim.setup.poll_interval;
        let is_lagging = process.replica_backlog.complete_at().is_none_or(|at| now.since(at) > max_lag);
        if sim.setup.has_replica && !sim.ledger.has_lost_lineage && process.agent.writes() && is_lagging {
            return Err(format!("agent{index} reports that the replica lags"));
        }
    }
    Ok(())
}
