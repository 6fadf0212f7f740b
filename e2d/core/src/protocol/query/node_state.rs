//! The state that this node publishes, and its poll interval for the backup store.

use crate::base::id::Nonce;
use crate::decision::action::Kind;
use crate::observe::{DataDir, ExitCause, Gate, OtherBackups, Process, World};
use crate::protocol::query::{backup, membership, store};
use crate::protocol::{branches, trust};
use crate::state::epoch_end::AfterPause;
use crate::state::lineage::LineageState;
use crate::state::local_state::Phase;
use crate::state::node_details::NodeDetails;
use crate::state::node_state::{
    DataFault, Departure, EtcdState, LineageSummary, LogTail, NodeState, Progress, RunHistory, StoreState,
};
use std::time::Duration;

/// The maximum age of the last linearizable read while a peer waits to terminate: two idle polling intervals.
const READ_AGE_DURING_TERMINATION: Duration = Duration::from_secs(4);

/// Returns the state that this node gossips to its peers.
#[must_use]
pub fn own_state(world: &World) -> NodeState {
    let known_lineage = world.lineage().map(|lineage| LineageSummary {
        lineage: lineage.lineage,
        epoch: lineage.epoch,
        seq: lineage.seq,
        state: lineage.state,
    });

    let etcd = match world.runs() {
        None => EtcdState::Stopped,
        Some(Gate::Gated) => EtcdState::Gated,
        Some(Gate::Open) => EtcdState::Open,
    };
    let progress = world.status().map(|status| Progress {
        term: status.term,
        index: status.index,
        revision: status.revision,
        leads: world.leads(),
        serves: reports_serving(world),
    });

    let run_history = match (world.state.opened, world.state.ran) {
        (true, _) => RunHistory::Opened,
        (false, true) => RunHistory::Ran,
        (false, false) => RunHistory::NeverRan,
    };

    // After a termination notice, a node is queued until it begins to shut down.
    let departure = match world.terminating {
        None => Departure::Staying,
        Some(_) if world.stopping => Departure::Stopping,
        Some(_) => Departure::Queued,
    };

    NodeState {
        name: world.name(),
        peer_url: world.me.peer_url.clone(),
        client_url: world.me.client_url.clone(),
        machine: world.me.machine.clone(),
        mounted: world.me.mounted,
        instance: world.me.instance.clone(),
        zone: world.me.zone.clone(),
        former: world.identity.as_ref().map_or_default(|identity| identity.former.clone()),
        phase: world.state.phase,
        place: world.state.place,
        start: world.state.start,
        seal: world.state.seal,
        // A directory that has not been inspected yet counts as having data.
        has_data: !matches!(world.data, Some(DataDir::Empty)),
        // The latest bootstrap vote, and the member sets of all votes, which constrain later proposals.
        vow: world.state.vows.last().cloned(),
        bound: world.state.vows.iter().map(|vote| vote.founders.clone()).collect(),
        known: known_lineage,
        store: store_status(world),
        etcd,
        progress,
        hash: world.published_hash(),
        restored_bytes: world.restored_bytes,
        failed: failed_claim(world),
        invitation: membership::invitation(world),
        past: run_history,
        log: log(world),
        space: world.space(),
        // Whether this node is taking a snapshot.
        archives: world.upkeep.archives,
        launch: world.me.launch.clone(),
        departure,
        versions: Some(crate::protocol::upgrade::versions(world)),
        crashing: world.crashes.exits > 0 || world.crashes.hangs > 0,
        data_fault: data_fault(world),
    }
}

/// Returns the details to gossip with [`own_state`].
#[must_use]
pub fn own_details(world: &World) -> NodeDetails {
    let has_backups = world.policy.has_store && !world.policy.archive_interval.is_zero();
    let branching = branches::state(world).filter(|_| has_backups);

    NodeDetails {
        proves_backups: branching.is_some(),
        branch: branches::own(world),
        are_backups_proved: branching.filter(|_| backup::is_writer(world)).and_then(|state| state.is_proved),
        is_stopping: world.stopping,
        sees_divergence: backup::sees_divergence(world),
        sees_backup_loss: backup::loss(world).is_some(),
        trust: trust::announcement(world),
        ..world.extension().local.clone()
    }
}

/// Returns whether to gossip that the local etcd serves. A terminating peer relies on this to decide to stop, so while
/// one is queued, a raft partition must be noticed sooner than usual (S4).
fn reports_serving(world: &World) -> bool {
    let is_recent = world.etcd.read_at.is_some_and(|at| world.now.since(at) <= READ_AGE_DURING_TERMINATION);
    world.serves()
        && (is_recent || world.peer_states().all(|(_, peer_state)| peer_state.departure != Departure::Queued))
}

fn data_fault(world: &World) -> DataFault {
    match (&world.etcd.process, &world.data) {
        (Process::Running { .. }, _) => DataFault::None,
        (Process::Exited { cause: ExitCause::Corrupt(_), .. }, _)
        | (_, Some(DataDir::Unreadable(_) | DataDir::Unlogged(_))) => DataFault::Corrupt,
        (Process::Exited { cause: ExitCause::Crashed(_), .. }, _)
            if world.crashes.is_looping() && !crate::protocol::upgrade::is_unproven(world) =>
        {
            DataFault::Suspected
        }
        _ => DataFault::None,
    }
}

fn log(world: &World) -> Option<LogTail> {
    if world.state.phase != Phase::Sealed {
        return None;
    }

    match world.data.as_ref()? {
        DataDir::Member(data) => Some(LogTail {
            term: data.last_term,
            index: data.index,
            voters: data.voters.clone(),
            electors: data.electors.clone(),
        }),
        DataDir::Unseen(_) => None,
        _ => Some(LogTail::default()),
    }
}

fn store_status(world: &World) -> StoreState {
    if !world.policy.has_store {
        return StoreState::None;
    }
    if let Some(missed) = store::unshared_lineage(world) {
        return StoreState::Differs(missed);
    }
    match world.last_store_view() {
        None => StoreState::Unknown,
        Some(view) => match &view.lineage {
            Some((lineage, _)) => StoreState::Lineage(lineage.lineage),
            None if view.archives.is_empty() && view.others == OtherBackups::Nothing => StoreState::Absent,
            None => StoreState::ArchivesOnly,
        },
    }
}

/// Returns the claim whose restore or final snapshot has repeatedly failed on this node.
fn failed_claim(world: &World) -> Option<Nonce> {
    let kind = match world.state.phase {
        Phase::Founding => Kind::Restore,
        Phase::Sealed => Kind::Conserve,
        _ => return None,
    };
    let failure = world.failures.get(&kind).filter(|failure| failure.count >= 3);
    failure.and(world.state.place).map(|membership| membership.claim)
}

/// Returns the backup store's poll interval: short during a transition, otherwise just frequent enough to notice a
/// newer epoch.
#[must_use]
pub fn store_poll_interval(world: &World) -> Duration {
    let settled = world.state.phase == Phase::Member
        && world.serves()
        && world.store.is_some()
        && world.lineage().is_some_and(|lineage| lineage.state == LineageState::Live);
    // A paused node can poll slowly, because a resume is announced through gossip.
    let is_paused = world.lineage().is_some_and(|lineage| {
        let next = lineage.ending.as_ref().map(|request| request.next);
        lineage.state == LineageState::Paused && next == Some(AfterPause::Rest)
    });
    if settled || is_paused { Duration::from_secs(30) } else { Duration::from_millis(500) }
}
