//! Applies the steps of the schedule, and finds a stopping member's branch, in the same stages as the daemon.

use crate::actions::{self, Outcome, RunningAction};
use crate::faults::scenarios::Scenario;
use crate::mutants::Mutant;
use crate::sim::{Event, Sim};
use crate::store::Access;
use e2d_core::base::id::{BootId, ClusterId, Revision};
use e2d_core::base::time::Moment;
use e2d_core::decision::step::{NewBranch, Step};
use e2d_core::decision::wait::Wait;
use e2d_core::observe::{BackupComparison, Finding, Process, StoredBranches};
use e2d_core::plan::Track;
use e2d_core::protocol::branches::{FinalBranch, final_branch, known_final_branch, may_lag};
use e2d_core::protocol::liveness::BranchReads;
use e2d_core::state::branches::BranchId;
use rand::RngExt;

/// The cluster and the branch that a backup is written to.
pub type Destination = (ClusterId, Option<BranchId>);

/// What a process keeps for its steps.
#[derive(Debug, Default)]
pub struct Branching {
    pub is_busy: bool,
    /// What its last schedule waits for.
    pub waits: Vec<Wait>,
    pub reads: BranchReads,
    /// The oldest revision whose checksum it can know.
    pub compacted: Revision,
    /// Where its last writes go, once it has stopped etcd to shut down. `None` if it must not back them up.
    pub final_destination: Option<Destination>,
    /// Whether those contradict the stored deltas.
    pub contradicts_deltas: bool,
    /// Until when it leaves its last writes to another stopping member, and whether it does so now.
    pub waits_for_peer_until: Option<Moment>,
    pub awaits_peer: bool,
    /// When its current attempt to back them up began, and how many came before.
    pub final_attempt: (Moment, u32),
}

#[derive(Debug)]
pub struct RunningStep {
    step: Step,
    /// By the process's clock.
    started_at: Moment,
}

#[derive(Debug)]
pub struct StepResult {
    running: RunningStep,
    outcome: Result<StepOutcome, String>,
}

#[derive(Debug)]
enum StepOutcome {
    Done,
    Compared(BackupComparison),
    BranchBegun(StoredBranches),
}

/// Starts a step, unless one is running.
pub(crate) fn begin(sim: &mut Sim, h: usize, step: Step) {
    let Some(process) = sim.hosts[h].process.as_mut().filter(|process| !process.branching.is_busy) else { return };
    process.branching.is_busy = true;
    let (boot, started_at) = (process.boot, process.world.now);

    sim.note(|| format!("host{h} {step}"));
    let delay = match step {
        _ if sim.hosts[h].access == Access::Slow => sim.millis(1_000, 8_000),
        Step::CompareBackups => sim.millis(20, 1_500),
        _ => sim.millis(5, 60),
    };
    sim.queue.after(delay, Event::StepApplied(h, boot, Box::new(RunningStep { step, started_at })));
}

pub(crate) fn apply(sim: &mut Sim, h: usize, boot: BootId, running: RunningStep) {
    let outcome = match &running.step {
        Step::Action(action) => {
            let planned_at = sim.queue.now();
            let write = RunningAction { host: h, boot, track: Track::Node, action: action.clone(), planned_at };
            match actions::write_lineage(sim, &write) {
                Outcome::Failed(why) => Err(why),
                _ => Ok(StepOutcome::Done),
            }
        }
        _ if !sim.hosts[h].access.is_available() => Err("store unreachable".into()),
        Step::BeginBranch(new) => match write_branch(sim, h, new) {
            Ok(_) if sim.hosts[h].lossy && sim.rng.random_bool(0.5) => Err("the reply was lost".into()),
            written => written.map(StepOutcome::BranchBegun),
        },
        _ => compare(sim, h).map(StepOutcome::Compared).ok_or_else(|| "etcd unavailable".into()),
    };

    let delay = sim.millis(2, 30);
    sim.queue.after(delay, Event::StepDone(h, boot, Box::new(StepResult { running, outcome })));
}

/// Compares what a linearizable read sees with the last backup. One etcd in ten has just compacted its history.
fn compare(sim: &mut Sim, h: usize) -> Option<BackupComparison> {
    let keys = sim.serving(h)?.keys.clone();
    let compacted = if sim.rng.random_bool(0.1) { keys.revision } else { Revision(0) };

    let host = &mut sim.hosts[h];
    let branching = &mut host.process.as_mut()?.branching;
    branching.compacted = branching.compacted.max(compacted).min(keys.revision);
    Some(sim.stores[host.store].compare_with(host.volume.data.as_ref()?.cluster, &keys, branching.compacted))
}

fn write_branch(sim: &mut Sim, h: usize, new: &NewBranch) -> Result<StoredBranches, String> {
    let (store, now) = (sim.hosts[h].store, sim.queue.now());
    let record = sim.stores[store].begin_branch(new, now).map_err(|_| "conditional write failed")?;

    sim.note(|| format!("store: branch {} is live: {:?}", new.branch.id, new.branch));
    if sim.setup.scenario == Scenario::SiteFailover {
        // S3's exception lasts for as long as a copy replaces a cluster that could not reach the store.
        if sim.hosts[h].is_duplicate {
            sim.ledger.exempt.insert(new.branch.cluster);
        } else if new.branch.is_fork() {
            sim.ledger.exempt.remove(&new.branch.cluster);
        }
    }
    if new.branch.is_fork() {
        sim.stores[store].newest_verified.remove(&new.branch.cluster);
    }
    crate::invariants::proved_backups::on_branch_begun(sim, h, &new.branch);
    Ok(record)
}

pub(crate) fn finish(sim: &mut Sim, h: usize, StepResult { running, outcome }: StepResult) {
    sim.note(|| match &outcome {
        Ok(StepOutcome::Compared(found)) => format!("host{h} at revision {} finds {:?}", found.etcd, found.finding),
        Ok(_) => format!("host{h} has finished its step"),
        Err(why) => format!("host{h} failed: {}: {why}", running.step),
    });
    let Some(process) = &mut sim.hosts[h].process else { return };
    process.branching.is_busy = false;

    let (world, RunningStep { step, started_at }) = (&mut process.world, running);
    let is_same_etcd = matches!(world.etcd.process, Process::Running { since, .. } if since <= started_at);
    let mut outdates_listing = matches!(step, Step::Action(_));
    world.store_is_outdated |= outdates_listing;
    match (step, outcome) {
        (_, Ok(StepOutcome::Compared(comparison))) if is_same_etcd => world.on_backups_compared(comparison, started_at),
        (Step::BeginBranch(new), Ok(StepOutcome::BranchBegun(record))) => {
            world.on_branch_begun(&new.branch, record);
            outdates_listing = true;
        }
        (Step::BeginBranch(_), Err(error)) => world.on_branch_refused(error),
        (_, outcome) => world.on_step_done(outcome.map(drop)),
    }

    if outdates_listing {
        sim.poll_store_now(h);
    }
    sim.plan_soon(h);
}

/// Returns where a member that has stopped etcd backs up its last writes, and begins a branch for them if it must.
pub(crate) fn final_destination(sim: &mut Sim, h: usize) -> Option<Destination> {
    let (host, store) = (&sim.hosts[h], sim.store(h));
    let world = &host.process.as_ref().filter(|_| host.access.is_available())?.world;
    let disk = host.volume.data.as_ref()?;
    let Some(membership) = world.state.place else { return Some((disk.cluster, None)) };

    if sim.setup.mutant == Some(Mutant::FinalDeltaJoinsLiveBranch) {
        return Some((disk.cluster, store.live_branch(disk.cluster).map(|live| live.id)));
    }

    let compare = || {
        let keys = &disk.applied.keys;
        let mut comparison = store.compare_with(disk.cluster, keys, Revision(0));
        if matches!(comparison.finding, Finding::Ahead(_)) && may_lag(world) {
            let is_equal = store.stated_at(disk.cluster, keys.revision) == Some(store.checksum_at(keys, keys.revision));
            comparison.finding = if is_equal { Finding::Equal(keys.revision) } else { Finding::Differs(keys.revision) };
        }
        comparison
    };
    let may_wait = host.process.as_ref()?.branching.waits_for_peer_until > Some(sim.queue.now());
    let known = known_final_branch(world, &store.branches());
    match known.unwrap_or_else(|| final_branch(world, &membership, &compare())) {
        FinalBranch::Existing(branch) => Some((membership.cluster, branch)),
        FinalBranch::New(new) if new.is_covered() && may_wait => {
            sim.hosts[h].process.as_mut()?.branching.awaits_peer = true;
            None
        }
        FinalBranch::New(new) => write_branch(sim, h, &new).ok().map(|_| (membership.cluster, Some(new.branch.id))),
        _ => None,
    }
}

/// Returns the branch of a snapshot that a process takes now.
pub(crate) fn snapshot_branch(sim: &Sim, h: usize, cluster: ClusterId) -> Option<BranchId> {
    let process = sim.hosts[h].process.as_ref()?;
    let live = sim.store(h).live_branch(cluster).map(|live| live.id);

    match process.branching.final_destination {
        _ if sim.setup.mutant == Some(Mutant::SnapshotJoinsLiveBranch) => live,
        Some((_, branch)) => branch,
        None => e2d_core::protocol::branches::own(&process.world).or(live),
    }
}
