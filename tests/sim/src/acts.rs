//! Applies actions to the simulation in the same stages as the daemon.
//!
//! A disk write takes effect before its process learns the result, so a crash can fall in between. An etcd change is
//! answered when it commits, or never. A store write lands even if its sender has died.

pub mod data;
pub mod members;
pub mod prune;

use crate::faults::stories::Story;
use crate::invariants;
use crate::mutants::Mutant;
use crate::sim::{Event, Sim};
use crate::store::Access;
use data::Effect;
use e2d_core::action::{Action, Kind};
use e2d_core::id::{ArchiveId, BootId, MemberId, Revision};
use e2d_core::lineage::{Lineage, LineageState};
use e2d_core::observe::{ExitCause, Process, Seen};
use e2d_core::plan::Track;
use e2d_core::time::Moment;
use members::Proposal;
use rand::{Rng, RngExt};
use std::time::Duration;

/// A Raft proposal that could not be sent within this time after planning is dropped.
const TOO_LATE: Duration = Duration::from_secs(2);

/// An action that a process is executing.
#[derive(Clone, Debug)]
pub struct Act {
    pub host: usize,
    /// The boot ID of the e2d process that executes it.
    pub boot: BootId,
    /// The planner track that it occupies.
    pub track: Track,
    pub action: Action,
    /// When the planner chose it.
    pub begun: Moment,
}

/// The result of an action.
#[derive(Clone, Debug)]
pub enum Outcome {
    Ok,
    /// A learner was added with this ID.
    Added(MemberId),
    /// A snapshot was stored or read back.
    Archived(ArchiveId),
    /// A final snapshot was compared with the deltas: the first conflict, and the last revision in a delta.
    Compared(Option<Revision>, Revision),
    /// The action failed, or its result is unknown.
    Failed(String),
}

/// How often a process reports the progress of a long restore.
const PROGRESS_EVERY: Duration = Duration::from_secs(5);

/// The execution stage of an action.
#[derive(Clone, Debug)]
pub enum Stage {
    /// A long restore reports progress, and has this much time left.
    GoOn(Duration),
    /// The action takes effect on the host's disk or etcd.
    Effect,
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
    pub act: Act,
    pub stage: Stage,
}

impl Step {
    /// Returns whether this step is a store request in flight, which completes even if its sender has died.
    #[must_use]
    pub fn is_on_its_way(&self) -> bool {
        matches!(self.stage, Stage::Write)
    }
}

/// Starts executing an action on host `h`.
pub fn begin(sim: &mut Sim, h: usize, track: Track, action: Action) {
    sim.note(|| format!("host{h} {action}"));
    sim.ledger.acts += 1;
    sim.mix(&[h as u8, action.kind() as u8]);
    invariants::held::begins(sim, h, &action);
    invariants::fenced::begins(sim, h, &action);
    crate::rehearsal::begins(sim, h, &action);
    invariants::rolling_upgrade::begins(sim, h, &action);
    if let Action::AddLearner { peer_url, .. } = &action {
        invariants::resized::adds(sim, h, peer_url);
    }
    if action.kind() == Kind::Start {
        invariants::no_amnesia::decides(sim, h);
    }
    let delay = match &action {
        Action::Identify(_) | Action::Remember(_) | Action::Recall(_) => sim.millis(1, 8),
        Action::Interview { .. } => Duration::from_millis(1),
        Action::Restore { .. } => {
            let small = sim.millis(300, 4000);
            sim.setup.restores_within(small)
        }
        // The new leader's first snapshot would reveal its term.
        Action::Archive if sim.setup.story == Story::Survivor => Duration::from_secs(12),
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
        Kind::Restore if delay > PROGRESS_EVERY => Stage::GoOn(delay),
        Kind::WriteLineage => Stage::Write,
        Kind::MarkRestored | Kind::AddLearner | Kind::Promote | Kind::Remove => Stage::Propose,
        _ => Stage::Effect,
    };
    if action.kind() == Kind::Restore && std::mem::take(&mut sim.hosts[h].tears) {
        sim.queue.after(delay / 2, Event::Fault(crate::faults::Fault::TornRestore(h)));
    }
    let Some(boot) = sim.hosts[h].process.as_ref().map(|process| process.boot) else { return };
    if sim.setup.mutant == Some(Mutant::LateEviction) {
        crate::mutants::bends::note_target(sim, h, &action);
    }
    let act = Act { host: h, boot, track, action, begun: sim.queue.now() };
    let delay = sim.setup.mutant.map_or(delay, |mutant| mutant.delay(&act.action, delay));
    let delay = if matches!(stage, Stage::GoOn(_)) { Duration::ZERO } else { delay };
    then(sim, delay, act, stage);
}

fn then(sim: &mut Sim, delay: Duration, act: Act, stage: Stage) {
    sim.queue.after(delay, Event::Act(Box::new(Step { act, stage })));
}

/// Executes one stage of an action and schedules the next.
pub fn go_on(sim: &mut Sim, step: Step) {
    let Step { act, stage } = step;
    match stage {
        Stage::GoOn(rest) => {
            if let Some(process) = &mut sim.hosts[act.host].process {
                let done = process.world.restored_bytes.unwrap_or(0) + 1;
                process.world.restoring(Some(done));
            }
            let pause = rest.min(PROGRESS_EVERY);
            let stage = if rest > pause { Stage::GoOn(rest.saturating_sub(pause)) } else { Stage::Effect };
            then(sim, pause, act, stage);
        }
        Stage::Effect => {
            let held = invariants::set_aside::held(sim, act.host);
            let outcome = effect(sim, &act);
            invariants::set_aside::acted(sim, act.host, held);
            let delay = sim.millis(0, 12);
            let delay = sim.setup.mutant.map_or(delay, |mutant| mutant.aftermath(&act.action, delay));
            then(sim, delay, act, Stage::Done(outcome));
        }
        Stage::Propose => propose(sim, act),
        Stage::Await(proposal) => match members::settled(sim, &proposal, &act.action) {
            None => then(sim, Duration::from_millis(50), act, Stage::Await(proposal)),
            Some(outcome) => {
                let lost = sim.rng.random_bool(0.02);
                let outcome = if lost { Outcome::Failed("the reply was lost".into()) } else { outcome };
                then(sim, Duration::ZERO, act, Stage::Done(outcome));
            }
        },
        Stage::Write => {
            let outcome = land(sim, &act);
            let delay = sim.millis(2, 30);
            then(sim, delay, act, Stage::Done(outcome));
        }
        Stage::Done(outcome) => done(sim, act, outcome),
    }
}

fn propose(sim: &mut Sim, act: Act) {
    // A host that was frozen must not execute a decision that it made before the freeze.
    let is_late = sim.queue.now().since(act.begun) > TOO_LATE && sim.setup.mutant != Some(Mutant::LateEviction);
    let proposed = if is_late {
        Err("the action expired before it was sent".to_owned())
    } else {
        members::propose(sim, act.host, &act.action)
    };
    match proposed {
        Ok(proposal) => then(sim, Duration::from_millis(20), act, Stage::Await(proposal)),
        Err(why) => then(sim, Duration::from_millis(5), act, Stage::Done(Outcome::Failed(why))),
    }
}

/// Applies an action's effect on the host's disk, its etcd or the store.
fn effect(sim: &mut Sim, act: &Act) -> Outcome {
    let h = act.host;
    match &act.action {
        Action::Identify(identity) => {
            let volume = &mut sim.hosts[h].volume;
            volume.identity = Some(identity.clone());
            volume.state = e2d_core::memory::State::default();
            volume.recall.members.clear();
        }
        Action::Remember(state) => {
            invariants::below_quorum::notes(sim, h, state);
            if sim.setup.mutant == Some(Mutant::RestartRestores) {
                crate::mutants::bends::delete_first(sim, h, state);
            }
            sim.hosts[h].volume.state = (**state).clone();
        }
        Action::Recall(recall) => sim.hosts[h].volume.recall = (**recall).clone(),
        Action::Restore { source, launch } => return Effect::restore(sim, h, source, launch),
        Action::Start(launch) => {
            Effect::start(sim, h, launch);
            crate::upgrade::started(sim, h);
        }
        Action::Upgrade(step) => crate::upgrade::apply(sim, h, *step),
        Action::Stop { why } => {
            invariants::below_quorum::stops(sim, h, why);
            sim.end_etcd(h, ExitCause::Stopped);
            sim.record_rest(h);
            crate::liveness::record_shutdown(sim, h);
        }
        Action::Quarantine(_) => {
            let volume = &mut sim.hosts[h].volume;
            volume.quarantine.extend(volume.data.take().map(|data| *data));
            (volume.damaged, volume.set_back, volume.fenced_with_quorum) = (false, false, false);
        }
        Action::Archive => return Effect::archive(sim, h),
        Action::Conserve => return Effect::conserve(sim, h),
        Action::ReadBack { archive } => return Effect::read_back(sim, h, *archive),
        Action::CompareDeltas { snapshot, after, .. } => return Effect::compare(sim, h, *snapshot, *after),
        Action::Import => return Effect::import(sim, h),
        Action::TransferLeadership { to } => return crate::resize::transfer_leadership(sim, h, *to),
        Action::Prune => return prune::prune(sim, h),
        _ => {}
    }
    Outcome::Ok
}

/// Applies a conditional write of the lineage object when it reaches the store.
fn land(sim: &mut Sim, act: &Act) -> Outcome {
    let h = act.host;
    let Action::WriteLineage { replaces, lineage } = &act.action else { return Outcome::Ok };
    let (now, mutant) = (sim.queue.now(), sim.setup.mutant);
    let lineage = mutant.map_or_else(|| (**lineage).clone(), |mutant| mutant.claim(sim, h, lineage));
    if !sim.hosts[h].access.answers() {
        // A request that timed out may still reach the store later.
        if sim.hosts[h].lossy && sim.rng.random_bool(0.5) {
            let late = sim.millis(500, 20_000);
            then(sim, late, Act { boot: BootId(0), ..act.clone() }, Stage::Write);
        }
        return timed_out(sim, "store unreachable");
    }
    let store = sim.hosts[h].store;
    let written = if mutant == Some(Mutant::UnconditionalWrite) {
        sim.stores[store].put(&lineage, now);
        Ok(())
    } else {
        sim.stores[store].swap(replaces.as_ref(), &lineage, now)
    };
    if written.is_ok() {
        sim.note(|| format!("store: epoch {} {:?} seq {}", lineage.epoch, lineage.state, lineage.seq));
        sim.ledger.taken_over |= sim.hosts[h].is_duplicate;
        crate::ledger::written(sim, &lineage);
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
fn done(sim: &mut Sim, act: Act, outcome: Outcome) {
    let Act { host: h, track, action, .. } = act;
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
        world.restoring(None);
    }
    match (action, &outcome) {
        (Action::Identify(identity), _) => {
            world.identified(identity);
            world.see_data(data);
            // A new node ID also gets a new boot ID, so peers see a process that they have never contacted.
            (world.me.boot, process.boot) = (fresh, fresh);
            process.busy = Default::default();
            sim.join_gossip(h);
            sim.wind_up(h);
            return;
        }
        (Action::Remember(state), _) => world.remembered(*state),
        (Action::Recall(recall), _) => world.recalled(*recall),
        (Action::Interview { start }, _) => world.interviewing(start),
        (Action::Start(launch), _) => {
            world.started(Process::Running { gate: gate.unwrap_or(launch.gate), since: now });
        }
        (Action::Stop { .. }, _) => world.exited(Process::Exited { cause: ExitCause::Stopped, at: now }),
        (Action::AddLearner { node, .. }, Outcome::Added(member)) => {
            world.sponsor(*member, node);
        }
        (Action::Conserve | Action::ReadBack { .. } | Action::Import, Outcome::Archived(id)) => {
            let store = sim.hosts[h].store;
            sim.stores[store].verified(*id);
        }
        (Action::Archive, Outcome::Archived(id)) => {
            let id = *id;
            let store = sim.hosts[h].store;
            sim.stores[store].verified(id);
            if sim.setup.mutant == Some(Mutant::PointerFirst) {
                crate::mutants::bends::write_rest(sim, store, id);
            }
            let revision = sim.stores[store].archive(id).map(|archive| archive.seen.revision);
            if let Some(process) = &mut sim.hosts[h].process {
                process.world.archived = revision.map(|value| Seen { value, at: now });
            }
        }
        (Action::CompareDeltas { snapshot, listed, .. }, Outcome::Compared(conflict, last_delta)) => {
            world.compared(snapshot, *conflict, listed.max(*last_delta));
        }
        (Action::WriteLineage { lineage, .. }, Outcome::Ok) => process.memo.wrote(&lineage),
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
        Outcome::Failed(why) => process.world.failed(kind, why),
        _ => process.world.succeeded(kind),
    }
    let ends = |lineage: &Lineage| matches!(lineage.state, LineageState::Pausing | LineageState::Paused);
    let world = sim.hosts[h].process.as_ref().map(|process| &process.world);
    let hears_of_an_end = kind == Kind::Recall && world.and_then(|world| world.lineage()).is_some_and(ends);
    if hears_of_an_end
        || matches!(kind, Kind::WriteLineage | Kind::Archive | Kind::Conserve | Kind::ReadBack | Kind::Import)
    {
        sim.look_again(h);
    }
    if kind == Kind::Interview {
        sim.ask(h);
    }
    sim.plan_soon(h);
}
