//! The state that this node publishes, and its poll interval for the backup store.

use crate::action::Kind;
use crate::ending::Next;
use crate::id::Nonce;
use crate::lineage::LineageState;
use crate::memory::Phase;
use crate::observe::{DataDir, ExitCause, Gate, Others, Process, World};
use crate::query::{membership, store};
use crate::word::{DataFault, Departure, EtcdWord, Known, Log, Past, Progress, StoreWord, Word};
use std::time::Duration;

/// The maximum age of the last linearizable read while a peer waits to terminate: two idle polling intervals.
const READ_AGE_DURING_TERMINATION: Duration = Duration::from_secs(4);

/// Returns the node state to publish.
#[must_use]
pub fn word(world: &World) -> Word {
    let status = world.status();
    Word {
        name: world.name(),
        peer_url: world.me.peer_url.clone(),
        client_url: world.me.client_url.clone(),
        machine: world.me.machine.clone(),
        mounted: world.me.mounted,
        instance: world.me.instance.clone(),
        zone: world.me.zone.clone(),
        former: world.identity.as_ref().map(|identity| identity.former.clone()).unwrap_or_default(),
        phase: world.state.phase,
        place: world.state.place,
        start: world.state.start,
        seal: world.state.seal,
        has_data: !matches!(world.data, Some(DataDir::Empty)),
        vow: world.state.vows.last().cloned(),
        bound: world.state.vows.iter().map(|vow| vow.founders.clone()).collect(),
        known: world.lineage().map(|lineage| Known {
            lineage: lineage.lineage,
            epoch: lineage.epoch,
            seq: lineage.seq,
            state: lineage.state,
        }),
        store: store(world),
        etcd: match world.runs() {
            None => EtcdWord::Stopped,
            Some(Gate::Gated) => EtcdWord::Gated,
            Some(Gate::Open) => EtcdWord::Open,
        },
        progress: status.map(|status| Progress {
            term: status.term,
            index: status.index,
            revision: status.revision,
            leads: world.leads(),
            serves: reports_serving(world),
        }),
        hash: world.etcd.hash,
        restored_bytes: world.restored_bytes,
        failed: failed(world),
        invitation: membership::invitation(world),
        past: match (world.state.opened, world.state.ran) {
            (true, _) => Past::Opened,
            (false, true) => Past::Ran,
            (false, false) => Past::NeverRan,
        },
        log: log(world),
        space: world.space(),
        archives: world.upkeep.archives,
        launch: world.me.launch.clone(),
        departure: match world.terminating {
            None => Departure::Staying,
            Some(_) if world.stopping => Departure::Stopping,
            Some(_) => Departure::Queued,
        },
        versions: Some(crate::upgrade::versions(world)),
        crashing: world.crashes.exits > 0 || world.crashes.hangs > 0,
        data_fault: data_fault(world),
    }
}

/// A terminating peer stops on the strength of this answer, so it must notice a Raft partition sooner than usual (S4).
fn reports_serving(world: &World) -> bool {
    let is_recent = world.etcd.read_at.is_some_and(|at| world.now.since(at) <= READ_AGE_DURING_TERMINATION);
    world.serves() && (is_recent || world.words().all(|(_, word)| word.departure != Departure::Queued))
}

fn data_fault(world: &World) -> DataFault {
    match (&world.etcd.process, &world.data) {
        (Process::Running { .. }, _) => DataFault::None,
        (Process::Exited { cause: ExitCause::Corrupt(_), .. }, _)
        | (_, Some(DataDir::Unreadable(_) | DataDir::Unlogged(_))) => DataFault::Corrupt,
        (Process::Exited { cause: ExitCause::Crashed(_), .. }, _)
            if world.crashes.is_looping() && !crate::upgrade::is_unproven(world) =>
        {
            DataFault::Suspected
        }
        _ => DataFault::None,
    }
}

fn log(world: &World) -> Option<Log> {
    match world.data.as_ref().filter(|_| world.state.phase == Phase::Sealed)? {
        DataDir::Member(data) => {
            let (voters, electors) = (data.voters.clone(), data.electors.clone());
            Some(Log { term: data.last_term, index: data.index, voters, electors })
        }
        DataDir::Unseen(_) => None,
        _ => Some(Log::default()),
    }
}

fn store(world: &World) -> StoreWord {
    if !world.policy.has_store {
        return StoreWord::None;
    }
    if let Some(missed) = store::unshared_lineage(world) {
        return StoreWord::Differs(missed);
    }
    match world.last_store_view() {
        None => StoreWord::Unknown,
        Some(view) => match &view.lineage {
            Some((lineage, _)) => StoreWord::Lineage(lineage.lineage),
            None if view.archives.is_empty() && view.others == Others::Nothing => StoreWord::Absent,
            None => StoreWord::ArchivesOnly,
        },
    }
}

/// Returns the claim whose restore or final snapshot has repeatedly failed on this node.
fn failed(world: &World) -> Option<Nonce> {
    let kind = match world.state.phase {
        Phase::Founding => Kind::Restore,
        Phase::Sealed => Kind::Conserve,
        _ => return None,
    };
    let failure = world.failures.get(&kind).filter(|failure| failure.count >= 3);
    failure.and(world.state.place).map(|place| place.claim)
}

/// Returns the store's poll interval: short during a transition, otherwise just enough for fencing.
#[must_use]
pub fn look_every(world: &World) -> Duration {
    let settled = world.state.phase == Phase::Member
        && world.serves()
        && world.store.is_some()
        && world.lineage().is_some_and(|lineage| lineage.state == LineageState::Live);
    // A resume is announced through gossip.
    let rests = world.lineage().is_some_and(|lineage| {
        let next = lineage.ending.as_ref().map(|ending| ending.next);
        lineage.state == LineageState::Paused && next == Some(Next::Rest)
    });
    if settled || rests { Duration::from_secs(30) } else { Duration::from_millis(500) }
}
