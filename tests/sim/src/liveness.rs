//! Models the daemon's task that polls and updates the epoch's liveness record.

use crate::mutants::Mutant;
use crate::sim::{Event, Sim};
use crate::store::Access;
use e2d_core::base::id::BootId;
use e2d_core::base::time::Moment;
use e2d_core::observe::StorePollError;
use e2d_core::protocol::liveness;
use std::time::Duration;

/// Starts a poll if the process's duty has changed.
pub(crate) fn follow_duty(sim: &mut Sim, h: usize) {
    let has_lost_name = sim.hosts[h].is_force_deleted;
    let Some(process) = &mut sim.hosts[h].process else { return };
    let mut duty = liveness::duty(&process.world);
    if let Some(duty) = &mut duty {
        duty.answers &= sim.setup.mutant != Some(Mutant::MembersNeverAnswer);
        duty.answers &= !has_lost_name || sim.setup.mutant != Some(Mutant::DeletedPodNeverAnswers);
        duty.extends &= sim.setup.mutant != Some(Mutant::ShutdownIgnoresChallenge);
        if sim.setup.mutant == Some(Mutant::ChallengeNeverWithdrawn) {
            duty.reached.clear();
        }
    }
    if duty != process.duty {
        process.duty = duty;
        schedule(sim, h, Duration::ZERO);
    }
}

/// Replaces the pending poll with one that starts after `delay`.
fn schedule(sim: &mut Sim, h: usize, delay: Duration) {
    let latency = if sim.hosts[h].access == Access::Slow { sim.millis(1_000, 8_000) } else { sim.millis(3, 60) };
    let Some(process) = &mut sim.hosts[h].process else { return };
    process.liveness_polls += 1;
    let event = Event::Liveness(h, process.boot, process.liveness_polls, process.local_time(sim.queue.now()) + delay);
    sim.queue.after(delay + latency, event);
}

/// Completes the poll that started at `at` on the process's clock.
pub(crate) fn poll(sim: &mut Sim, h: usize, boot: BootId, count: u64, at: Moment) {
    let host = &mut sim.hosts[h];
    let is_current = |process: &&mut crate::host::Process| (process.boot, process.liveness_polls) == (boot, count);
    let Some(process) = host.process.as_mut().filter(is_current) else { return };
    let Some(duty) = process.duty.clone() else { return };

    let only_reads = match sim.setup.mutant {
        Some(Mutant::CopyNeverRegisters) => host.is_duplicate,
        // Otherwise the store fences one of the two, and hides that gossip does not.
        Some(Mutant::NameIdentifiesOriginal) => true,
        _ => false,
    };
    let result = if host.access.is_available() {
        let record = sim.stores[host.store].liveness.entry(duty.cluster).or_default();
        if let Some(next) = duty.update(record).filter(|_| !only_reads) {
            *record = next;
        }
        Ok(record.clone())
    } else {
        Err(StorePollError::Unreachable("no answer".into()))
    };
    if result.as_ref().is_ok_and(|record| process.branching.reads.is_due(&duty, record, at)) {
        process.world.observe_branches(sim.stores[host.store].branches(), at);
    }
    process.world.observe_liveness(duty.cluster, at, result);
    schedule(sim, h, duty.every);
}

/// Records the graceful shutdown of a member that has stored its last delta.
pub(crate) fn record_shutdown(sim: &mut Sim, h: usize) {
    let host = &sim.hosts[h];
    let world = host.process.as_ref().map(|process| &process.world);
    let Some(world) = world.filter(|world| world.stopping && host.access.is_available()) else { return };
    let Some(recording) = e2d_core::plan::deltas::stream_to_flush(world) else { return };
    let Some(disk) = &host.volume.data else { return };
    let record = sim.stores[host.store].liveness.entry(recording.place.cluster).or_default();
    if let Some(next) = liveness::with_shutdown(world, disk.applied.keys.revision, record) {
        *record = next;
    }
}
