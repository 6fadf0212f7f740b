//! Applies actions to the simulation in the same stages as the daemon.
//!
//! A disk write takes effect before its process learns the result, so a crash can fall in between. An etcd change is
//! answered when it commits, or never. A store write lands even if its sender has died.

pub mod data;
pub mod members;
pub mod prune;

use crate::faults::scenarios::Scenario;
use crate::invariants;
use crate::mutants::Mutant;
use crate::sim::{Event, Sim};
use crate::store::Access;
use data::Effect;
use e2d_core::base::id::{BootId, MemberId, Revision, SnapshotId};
use e2d_core::base::time::Moment;
use e2d_core::decision::action::{Action, Kind};
use e2d_core::observe::{ExitCause, Gate, PortGate, Process, Seen};
use e2d_core::plan::Track;
use e2d_core::state::lineage::{Lineage, LineageState};
use members::Proposal;
use rand::{Rng, RngExt};
use std::time::Duration;

/// A Raft proposal that could not be sent within this time after planning is dropped.
const PROPOSAL_EXPIRY: Duration = Duration::from_secs(2);

/// An action that a process is executing.
#[derive(Clone, Debug)]
pub struct RunningAction {
    pub host: usize,
    /// The boot ID of the e2d process that executes it.
    pub boot: BootId,
    /// The planner track that it occupies.
    pub track: Track,
    pub action: Action,
    /// When the planner chose it.
    pub planned_at: Moment,
}

/// The result of an action.
#[derive(Clone, Debug)]
pub enum Outcome {
    Ok,
    /// A learner was added with this ID.
    Added(MemberId),
    /// A snapshot was stored or read back.
    Snapshot(SnapshotId),
    /// A final snapshot was compared with the deltas: the first conflict, and the last revision in a delta.
    Compared(Option<Revision>, Revision),
    /// The action failed, or its result is unknown.
    Failed(String),
}

/// How often a process reports the progress of a long restore.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

/// The execution stage of an action.
#[derive(Clone, Debug)]
pub enum Stage {
    /// A long restore reports progress, and has this much time left.
    InProgress(Duration),
    /// The action takes effect on the host's disk or etcd.
    Effect,
    /// A process that has stopped etcd to shut down finishes its last backup.
    LastBackup,
    /// A change is proposed to etcd.
    Propose,
    /// The process waits for its proposal to commit.
    Await(Proposal),
    /// A conditional write reaches the store.
    Write,
    /// The process learns the outcome.
    Done(Outcome),
}

/// The next stage of a running action, as a queued event.
#[derive(Clone, Debug)]
pub struct Step {
    pub running: RunningAction,
    pub stage: Stage,
}

impl Step {
    /// Returns whether this step is a store request in flight, which completes even if its sender has died.
    #[must_use]
    pub fn is_in_flight(&self) -> bool {
        matches!(self.stage, Stage::Write)
    }
}

/// Starts executing an action on host `h`.
pub fn begin(sim: &mut Sim, h: usize, track: Track, action: Action) {
    sim.note(|| format!("host{h} {action}"));
    sim.ledger.actions += 1;
    sim.update_digest(&[h as u8, action.kind() as u8]);
    invariants::hold::on_action_start(sim, h, &action);
    invariants::fencing::on_action_start(sim, h, &action);
    invariants::restorable::on_action_start(sim, h, &action);
    crate::rehearsal::on_action_start(sim, h, &action);
    if sim.setup.uses_names() {
        invariants::confirmed_names::on_action_start(sim, h, &action);
    }
    invariants::rolling_upgrade::on_action_start(sim, h, &action);
    if let Action::AddLearner { peer_url, .. } = &action {
        invariants::resizing::on_add_learner(sim, h, peer_url);
    }
    if action.kind() == Kind::Start {
        invariants::raft_identity::on_start_decision(sim, h);
    }
    let delay = match &action {
        Action::Identify(_) | Action::Remember(_) | Action::Recall(_) => sim.millis(1, 8),
        Action::Interview { .. } => Duration::from_millis(1),
        Action::Restore { .. } => {
            let small = sim.millis(300, 4000);
            sim.setup.restore_duration(small)
        }
        // The new leader's first snapshot would reveal its term.
        Action::Archive if sim.setup.scenario == Scenario::Survivor => Duration::from_secs(12),
        Action::Archive
        | Action::Conserve
        | Action::ReadBack { .. }
        | Action::CompareDeltas { .. }
        | Action::Import
        | Action::Prune => sim.millis(200, 2500),
        Action::WriteLineage { .. } if sim.hosts[h].access == Access::Slow => sim.millis(1_000, 8_000),
        Action::Start(_) | Action::Stop { .. } => sim.millis(50, 400),
        _ => sim.millis(5, 60),
    };
    let stage = match action.kind() {
        Kind::Restore if delay > PROGRESS_INTERVAL => Stage::InProgress(delay),
        Kind::WriteLineage => Stage::Write,
        Kind::MarkRestored | Kind::AddLearner | Kind::Promote | Kind::Remove => Stage::Propose,
        _ => Stage::Effect,
    };
    if action.kind() == Kind::Restore && std::mem::take(&mut sim.hosts[h].crash_in_restore) {
        sim.queue.after(delay / 2, Event::Fault(crate::faults::Fault::TornRestore(h)));
    }
    let Some(boot) = sim.hosts[h].process.as_ref().map(|process| process.boot) else { return };
    if sim.setup.mutant == Some(Mutant::LateEviction) {
        crate::mutants::effects::record_removal_target(sim, h, &action);
    }
    let running = RunningAction { host: h, boot, track, action, planned_at: sim.queue.now() };
    let delay = sim.setup.mutant.map_or(delay, |mutant| mutant.delay(&running.action, delay));
    let delay = if matches!(stage, Stage::InProgress(_)) { Duration::ZERO } else { delay };
    schedule_stage(sim, delay, running, stage);
}

fn schedule_stage(sim: &mut Sim, delay: Duration, running: RunningAction, stage: Stage) {
    sim.queue.after(delay, Event::Action(Box::new(Step { running, stage })));
}

/// Executes one stage of an action and schedules the next.
pub fn advance(sim: &mut Sim, step: Step) {
    let Step { running, stage } = step;
    match stage {
        Stage::InProgress(rest) => {
            if let Some(process) = &mut sim.hosts[running.host].process {
                let done = process.world.restored_bytes.unwrap_or(0) + 1;
                process.world.on_restore_progress(Some(done));
            }
            let pause = rest.min(PROGRESS_INTERVAL);
            let stage = if rest > pause { Stage::InProgress(rest.saturating_sub(pause)) } else { Stage::Effect };
            schedule_stage(sim, pause, running, stage);
        }
        Stage::Effect => {
            let held = invariants::quarantine::before_action(sim, running.host);
            let outcome = apply_effect(sim, &running);
            invariants::quarantine::after_action(sim, running.host, held);
            if running.action.kind() == Kind::Stop
                && let Some(duration) = crate::backups::begin_last_backup(sim, running.host)
            {
                return schedule_stage(sim, duration, running, Stage::LastBackup);
            }

            let delay = sim.millis(0, 12);
            let delay = sim.setup.mutant.map_or(delay, |mutant| mutant.completion_delay(&running.action, delay));
            schedule_stage(sim, delay, running, Stage::Done(outcome));
        }
        Stage::LastBackup => {
            if let Some(rest) = crate::backups::end_last_backup(sim, running.host) {
                return schedule_stage(sim, rest, running, Stage::LastBackup);
            }
            let delay = sim.millis(0, 12);
            schedule_stage(sim, delay, running, Stage::Done(Outcome::Ok));
        }
        Stage::Propose => propose(sim, running),
        Stage::Await(proposal) => match members::proposal_outcome(sim, &proposal, &running.action) {
            None => schedule_stage(sim, Duration::from_millis(50), running, Stage::Await(proposal)),
            Some(outcome) => {
                let lost = sim.rng.random_bool(0.02);
                let outcome = if lost { Outcome::Failed("the reply was lost".into()) } else { outcome };
                schedule_stage(sim, Duration::ZERO, running, Stage::Done(outcome));
            }
        },
        Stage::Write => {
            let outcome = write_lineage(sim, &running);
            let delay = sim.millis(2, 30);
            schedule_stage(sim, delay, running, Stage::Done(outcome));
        }
        Stage::Done(outcome) => finish(sim, running, outcome),
    }
}

fn propose(sim: &mut Sim, running: RunningAction) {
    // A host that was frozen must not execute a decision that it made before the freeze.
    let is_late =
        sim.queue.now().since(running.planned_at) > PROPOSAL_EXPIRY && sim.setup.mutant != Some(Mutant::LateEviction);
    let proposed = if is_late {
        Err("the action expired before it was sent".to_owned())
    } else {
        members::propose(sim, running.host, &running.action)
    };
    match proposed {
        Ok(proposal) => schedule_stage(sim, Duration::from_millis(20), running, Stage::Await(proposal)),
        Err(why) => schedule_stage(sim, Duration::from_millis(5), running, Stage::Done(Outcome::Failed(why))),
    }
}

/// Applies an action's effect on the host's disk, its etcd or the store.
fn apply_effect(sim: &mut Sim, running: &RunningAction) -> Outcome {
    let h = running.host;
    match &running.action {
        Action::Identify(identity) => {
            let volume = &mut sim.hosts[h].volume;
            volume.identity = Some(identity.clone());
            volume.state = e2d_core::state::local_state::State::default();
            volume.recall.members.clear();
        }
        Action::Remember(state) => {
            invariants::quorum_preserved::on_state_write(sim, h, state);
            if sim.setup.mutant == Some(Mutant::RestartRestores) {
                crate::mutants::effects::delete_data_early(sim, h, state);
            }
            sim.hosts[h].volume.state = (**state).clone();
        }
        Action::Recall(saved) => sim.hosts[h].volume.recall = (**saved).clone(),
        Action::Restore { source, launch } => return Effect::restore(sim, h, source, launch),
        Action::Start(launch) => {
            Effect::start(sim, h, launch);
            crate::upgrade::started(sim, h);
        }
        Action::Upgrade(step) => crate::upgrade::apply(sim, h, *step),
        Action::OpenGate => sim.hosts[h].etcd.iter_mut().for_each(|etcd| etcd.gate = Gate::Open),
        Action::Stop { why } => {
            invariants::quorum_preserved::on_etcd_stop(sim, h, why);
            sim.terminate_etcd(h, ExitCause::Stopped);
        }
        Action::Quarantine(_) => {
            let volume = &mut sim.hosts[h].volume;
            volume.quarantine.extend(volume.data.take().map(|data| *data));
            (volume.damaged, volume.rolled_back, volume.fenced_with_quorum) = (false, false, false);
        }
        Action::Archive => return Effect::take_snapshot(sim, h),
        Action::Conserve => return Effect::take_final_snapshot(sim, h),
        Action::ReadBack { archive } => return Effect::read_back(sim, h, *archive),
        Action::CompareDeltas { snapshot, after, .. } => return Effect::compare(sim, h, *snapshot, *after),
        Action::Import => return Effect::import(sim, h),
        Action::TransferLeadership { to } => {
            let is_takeover = sim.hosts[h].running_member() == Some(*to);
            let leader = if is_takeover { sim.leader_for(h).unwrap_or(h) } else { h };
            return crate::resize::transfer_leadership(sim, leader, *to);
        }
        Action::Prune => return prune::prune(sim, h),
        _ => {}
    }
    Outcome::Ok
}

/// Applies a conditional write of the lineage object when it reaches the store.
pub(crate) fn write_lineage(sim: &mut Sim, running: &RunningAction) -> Outcome {
    let h = running.host;
    let Action::WriteLineage { replaces, lineage } = &running.action else { return Outcome::Ok };
    let (now, mutant) = (sim.queue.now(), sim.setup.mutant);
    let lineage = mutant.map_or_else(|| (**lineage).clone(), |mutant| mutant.alter_lineage(sim, h, lineage));
    if !sim.hosts[h].access.is_available() {
        // A request that timed out may still reach the store later.
        if sim.hosts[h].lossy && sim.rng.random_bool(0.5) {
            let late = sim.millis(500, 20_000);
            schedule_stage(sim, late, RunningAction { boot: BootId(0), ..running.clone() }, Stage::Write);
        }
        return timed_out(sim, "store unreachable");
    }
    let store = sim.hosts[h].store;
    let written = if mutant == Some(Mutant::UnconditionalWrite) {
        sim.stores[store].put(&lineage, now);
        Ok(())
    } else {
        sim.stores[store].compare_and_swap(replaces.as_ref(), &lineage, now)
    };
    if written.is_ok() {
        sim.note(|| format!("store: epoch {} {:?} seq {}", lineage.epoch, lineage.state, lineage.seq));
        sim.ledger.taken_over |= sim.hosts[h].is_duplicate && lineage.state != LineageState::Live;
        crate::ledger::on_lineage_write(sim, &lineage);
    }
    if sim.hosts[h].lossy {
        return timed_out(sim, "the reply was lost");
    }
    written.map_or_else(|_| Outcome::Failed("conditional write failed".into()), |()| Outcome::Ok)
}

fn timed_out(sim: &Sim, why: &str) -> Outcome {
    if sim.setup.mutant == Some(Mutant::TimeoutIsSuccess) { Outcome::Ok } else { Outcome::Failed(why.into()) }
}

/// Reports an action's outcome to its process.
fn finish(sim: &mut Sim, running: RunningAction, outcome: Outcome) {
    let RunningAction { host: h, track, action, .. } = running;
    let kind = action.kind();
    if let Outcome::Failed(why) = &outcome {
        sim.note(|| format!("host{h} failed: {kind:?}: {why}"));
    }
    let fresh = BootId(sim.rng.next_u64().max(1));
    let data = sim.hosts[h].volume.inspect();
    let gate = sim.hosts[h].etcd.as_ref().map(|etcd| etcd.gate);
    let Some(process) = &mut sim.hosts[h].process else { return };
    process.busy[track as usize] = false;
    let world = &mut process.world;
    let now = world.now;
    if kind == Kind::Restore {
        world.on_restore_progress(None);
    }
    match (action, &outcome) {
        (Action::Identify(identity), _) => {
            world.on_identity_saved(identity);
            world.observe_data_dir(data);
            // A new node ID also gets a new boot ID, so peers see a process that they have never contacted.
            (world.me.boot, process.boot) = (fresh, fresh);
            // The result of a running step is addressed to the former boot ID, and never arrives.
            process.branching.is_busy = false;
            process.busy = Default::default();
            sim.join_gossip(h);
            sim.start_timers(h);
            return;
        }
        (Action::Remember(state), _) => world.on_state_saved(*state),
        (Action::Recall(saved), _) => world.on_cluster_state_saved(*saved),
        (Action::Interview { start }, _) => world.on_startup_check_sent(start),
        (Action::Start(launch), _) => {
            world.on_etcd_started(Process::Running { gate: gate.unwrap_or(launch.gate), since: now });
            // One start in four has no port gate, and restarts to open.
            if gate == Some(Gate::Gated) && !fresh.0.is_multiple_of(4) {
                world.port_gate = PortGate::Shut;
            }
        }
        (Action::OpenGate, _) => world.on_gate_opened(gate == Some(Gate::Open)),
        (Action::Stop { .. }, _) => world.on_etcd_exited(Process::Exited { cause: ExitCause::Stopped, at: now }),
        (Action::AddLearner { node, .. }, Outcome::Added(member)) => {
            world.on_learner_added(*member, node);
        }
        (Action::Conserve | Action::ReadBack { .. } | Action::Import, Outcome::Snapshot(id)) => {
            let store = sim.hosts[h].store;
            sim.stores[store].mark_verified(*id);
        }
        (Action::Archive, Outcome::Snapshot(id)) => {
            let id = *id;
            let store = sim.hosts[h].store;
            sim.stores[store].mark_verified(id);
            if sim.setup.mutant == Some(Mutant::ListedBeforeWritten) {
                crate::mutants::effects::complete_snapshot(sim, store, id);
            }
            let snapshot = sim.stores[store].snapshot(id).map(|snapshot| (snapshot.seen.revision, snapshot.branch));
            if let Some(process) = &mut sim.hosts[h].process {
                let own = e2d_core::protocol::branches::own(&process.world);
                let revision = snapshot.filter(|(_, branch)| *branch >= own).map(|(revision, _)| revision);
                process.world.archived = revision.map(|value| Seen { value, at: now });
            }
        }
        (Action::CompareDeltas { snapshot, listed, .. }, Outcome::Compared(conflict, last_delta)) => {
            world.on_deltas_compared(snapshot, *conflict, listed.max(*last_delta));
        }
        (Action::WriteLineage { lineage, .. }, Outcome::Ok) => process.memo.record_write(&lineage),
        (Action::Refuse { why }, _) => {
            sim.hosts[h].refused = Some(why.to_string());
            return sim.kill_e2d(h);
        }
        _ => {}
    }
    let host = &mut sim.hosts[h];
    let Some(process) = &mut host.process else { return };
    host.volume.report_to(&mut process.world);
    match outcome {
        Outcome::Failed(why) => process.world.on_action_failed(kind, why),
        _ => process.world.on_action_succeeded(kind),
    }
    let is_ending = |lineage: &Lineage| matches!(lineage.state, LineageState::Pausing | LineageState::Paused);
    let world = sim.hosts[h].process.as_ref().map(|process| &process.world);
    let learned_of_epoch_end = kind == Kind::Recall && world.and_then(|world| world.lineage()).is_some_and(is_ending);
    if learned_of_epoch_end
        || matches!(kind, Kind::WriteLineage | Kind::Archive | Kind::Conserve | Kind::ReadBack | Kind::Import)
    {
        sim.poll_store_now(h);
    }
    if kind == Kind::Interview {
        sim.send_startup_checks(h);
    }
    sim.plan_soon(h);
}
