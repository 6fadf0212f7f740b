//! Checks that run before etcd starts, and what follows when local data fails them (S3, S11, S16).

use crate::base::id::NodeId;
use crate::base::quorum;
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, StartupCheck, World};
use crate::protocol::query::membership;
use crate::protocol::query::membership::KnownVoters;
use crate::protocol::startup_check;
use crate::protocol::startup_check::StartupOutcome;
use crate::protocol::step::retire;
use crate::state::local_state::{Membership, Phase, State};
use std::time::Duration;

/// How long to wait for each further answer once a majority has answered.
const LATE_ANSWER_TIMEOUT: Duration = Duration::from_secs(1);

/// Runs the startup check and briefly waits for a poll of the backup store. `Err` is the verdict to return instead of
/// starting etcd.
pub(crate) fn check(world: &World) -> Result<(), Verdict> {
    let Some(place) = world.state.place else { return Err(Verdict::Idle) };
    let (term, index) = match &world.data {
        Some(DataDir::Member(data)) => (data.term, data.index),
        _ => (0, 0),
    };
    let wait = |reason| Err(Verdict::Wait(reason));
    let interview = current_check(world)?;
    match startup_check::evaluate(world, &place, term, index, interview) {
        StartupOutcome::Clear => {
            let pending = pending_answers(world, &place, interview);
            if !pending.is_empty() {
                let needed = membership::known_voters(world, &place).needed;
                return wait(Reason::AnswersMissing { silent: pending, away: vec![], needed });
            }
        }
        StartupOutcome::Missing { silent: pending, away, needed } => {
            return wait(Reason::AnswersMissing { silent: pending, away, needed });
        }
        StartupOutcome::NewerEpoch { witness, known } => {
            return wait(Reason::NewerEpochKnown { witness, epoch: known.epoch, state: known.state });
        }
        StartupOutcome::Removed { witness } => {
            let because = format!("node {witness} has quorum and reports that member {} was removed", place.member);
            return Err(retire(world, because));
        }
        StartupOutcome::WentBack { witness, heard, reseeded: true } => {
            let because = format!(
                "disk rolled back: node {witness} last saw start {}, term {}, index {}, but local data is at start \
                 {}, term {term}, index {index}",
                heard.start, heard.term, heard.index, world.state.start
            );
            return Err(retire(world, because));
        }
        StartupOutcome::WentBack { witness, .. } => return wait(Reason::DiskWentBack { witness }),
    }
    let store_wait_is_over = !world.policy.has_store
        || world.store_view().is_some()
        || world.now.since(interview.since) >= world.policy.look_patience;
    if store_wait_is_over { Ok(()) } else { wait(Reason::StoreNotSeen) }
}

/// Returns the members whose answer to the startup check is still worth waiting for. A majority is enough, but any live
/// member may object to the start.
fn pending_answers(world: &World, place: &Membership, interview: &StartupCheck) -> Vec<NodeId> {
    if world.now.since(interview.grown) >= LATE_ANSWER_TIMEOUT {
        return vec![];
    }
    let is_dead = |node: &NodeId| world.peers.get(node).is_some_and(|peer| !peer.alive);
    let others = membership::known_voters(world, place).nodes.into_iter().filter(|node| Some(*node) != world.node());
    others.filter(|node| !interview.answers.contains_key(node) && !is_dead(node)).collect()
}

/// Retires the node ID of a disk that may be a copy, once other members have quorum. The node sends no startup check,
/// which would make the original disk look rolled back.
pub(crate) fn on_moved_disk(world: &World, place: &Membership, home: &str) -> Verdict {
    // After this long, any quorum that a peer reports exists without this disk.
    let apart = world.now.since(world.listening_since) >= world.policy.observation_ttl * 2;
    let serves = world.peer_states().find(|(_, state)| {
        let same = state.place.is_some_and(|theirs| theirs.cluster == place.cluster);
        same && state.serves()
    });
    match serves.filter(|_| apart) {
        Some((node, _)) => {
            let here = &world.me.peer_url;
            retire(world, format!("this disk belongs at {home}, not {here}; resyncing from node {node}"))
        }
        None => Verdict::Wait(Reason::Elsewhere(home.to_owned())),
    }
}

/// Returns the startup check for the current start of etcd. `Err` is the action that begins the check, or the verdict
/// for a moved disk.
fn current_check(world: &World) -> Result<&StartupCheck, Verdict> {
    if let Some(place) = world.state.place
        && let Some(home) = membership::moved_from(world, &place)
    {
        return Err(on_moved_disk(world, &place, home));
    }
    match &world.interview {
        Some(interview) if interview.start == world.state.start => Ok(interview),
        // This process has already incremented the start counter.
        _ if world.raised == Some(world.state.start) => {
            Err(Verdict::Act(Action::Interview { start: world.state.start }))
        }
        _ => {
            let state = State { start: world.state.start.saturating_add(1), ..world.state.clone() };
            Err(Verdict::Act(Action::Remember(Box::new(state))))
        }
    }
}

/// Detects a disk rollback by comparing raft indexes with snapshots, which hold only committed data. A rollback shows
/// when this node's own snapshot is ahead of its disk, or any snapshot is ahead of a majority of the disks. `Err` is
/// the verdict to return instead of starting etcd.
pub(crate) fn check_store(world: &World, index: u64) -> Result<(), Verdict> {
    // The evidence does not expire when a poll fails, or while this node writes the lineage object.
    let view = world.store.as_ref().map(|seen| &seen.value);
    let (Some(me), Some(place), Some(view)) = (world.node(), world.state.place, view) else {
        return Ok(());
    };
    let archives = || view.archives.iter().filter(|archive| archive.is_from_epoch(&place) && !archive.sealed);
    let Some(archive) = archives().find(|archive| archive.node == me && archive.index > index) else {
        let known = majority_index(world, &place, index);
        let missed = archives().find(|archive| known.is_some_and(|known| archive.index > known));
        return missed.map_or(Ok(()), |missed| {
            Err(Verdict::Wait(Reason::ArchiveIsAhead { archive: missed.id, further: missed.index, index }))
        });
    };
    let further = archive.index;
    Err(match resync_source(world)? {
        Some(node) => retire(
            world,
            format!(
                "disk rolled back: snapshot {} was taken at index {further}, but local data is at index {index}; \
                 resyncing from node {node}",
                archive.id
            ),
        ),
        None => Verdict::Wait(Reason::ArchiveIsAhead { archive: archive.id, further, index }),
    })
}

/// Returns the highest raft index among the majority that answered the startup check. Returns `None` if a peer has
/// quorum, or if the check required less than a majority.
fn majority_index(world: &World, place: &Membership, index: u64) -> Option<u64> {
    let interview = world.interview.as_ref().filter(|_| world.state.phase == Phase::Member)?;
    let KnownVoters { nodes, voters, needed } = membership::known_voters(world, place);
    let answers =
        || interview.answers.iter().filter(|(node, answer)| answer.start == interview.start && nodes.contains(node));
    let is_conclusive = needed == quorum::majority(voters) && !answers().any(|(_, answer)| answer.serves);
    is_conclusive.then(|| answers().map(|(_, answer)| answer.index).fold(index, u64::max))
}

/// Discards unreadable data only if there is a quorum to resync from.
pub(crate) fn on_damaged_data(world: &World, what: &str) -> Verdict {
    match resync_source(world) {
        Err(verdict) => verdict,
        Ok(Some(node)) => retire(world, format!("local data is unreadable; resyncing from node {node}: {what}")),
        Ok(None) => Verdict::Wait(Reason::DataUnreadable(what.to_owned())),
    }
}

/// Discards a removed member's data only once others serve. It may otherwise be the last copy.
pub(crate) fn on_removed(world: &World, place: &Membership) -> Verdict {
    match resync_source(world) {
        Err(verdict) => verdict,
        Ok(Some(node)) => {
            retire(world, format!("member {} was removed from the cluster; resyncing from node {node}", place.member))
        }
        Ok(None) => Verdict::Wait(Reason::RemovedAndAlone(place.member)),
    }
}

/// Handles a joining member that has no data and no invitation, because its learner may have been removed.
pub(crate) fn on_lost_invitation(world: &World, place: &Membership) -> Verdict {
    let interview = match current_check(world) {
        Ok(interview) => interview,
        Err(verdict) => return verdict,
    };
    match interview.fresh(world).find(|(_, reply)| reply.removed) {
        Some((node, _)) => retire(
            world,
            format!("node {node} reports that learner {} was removed before it wrote any data", place.member),
        ),
        None => Verdict::Wait(Reason::NoInvitation),
    }
}

/// Returns a node that has quorum without this one. The answer comes from the startup check, because gossiped state may
/// predate the local damage.
pub(crate) fn resync_source(world: &World) -> Result<Option<NodeId>, Verdict> {
    let interview = current_check(world)?;
    Ok(interview.fresh(world).find(|(_, reply)| reply.serves || reply.removed).map(|(node, _)| node))
}
