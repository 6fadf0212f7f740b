//! Checks that run before etcd starts, and what follows when local data fails them (S3, S11, S16).

use crate::base::id::NodeId;
use crate::base::quorum;
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, SnapshotInfo, StartupCheck, World};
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
    let Some(own_membership) = world.state.place else { return Err(Verdict::Idle) };
    let peer_check = current_check(world)?;
    check_answers(world, &own_membership, peer_check)?;

    let awaits_store = world.policy.has_store && world.store_view().is_none();
    if awaits_store && world.now.since(peer_check.since) < world.policy.look_patience {
        return Err(Verdict::Wait(Reason::StoreNotSeen));
    }
    Ok(())
}

/// Acts on the peers' replies to the check that precedes a start of etcd. `Ok` means that enough have answered and none
/// objects.
///
/// `Err` is what to do instead of starting: wait, or retire this node's ID so that it quarantines its data and rejoins
/// as a new member.
fn check_answers(world: &World, own_membership: &Membership, peer_check: &StartupCheck) -> Result<(), Verdict> {
    let (term, index) = match &world.data {
        Some(DataDir::Member(data)) => (data.term, data.index),
        _ => (0, 0),
    };
    let wait = |reason| Err(Verdict::Wait(reason));

    match startup_check::evaluate(world, own_membership, term, index, peer_check) {
        StartupOutcome::Clear => {
            // A majority is enough, but any live member may still object, so wait briefly for the rest.
            let pending = pending_answers(world, own_membership, peer_check);
            if pending.is_empty() {
                return Ok(());
            }

            let needed = membership::known_voters(world, own_membership).needed;
            wait(Reason::AnswersMissing { silent: pending, away: vec![], needed })
        }
        StartupOutcome::Missing { silent, away, needed } => wait(Reason::AnswersMissing { silent, away, needed }),
        StartupOutcome::NewerEpoch { witness, known } => {
            wait(Reason::NewerEpochKnown { witness, epoch: known.epoch, state: known.state })
        }
        StartupOutcome::Removed { witness } => {
            let because =
                format!("node {witness} has quorum and reports that member {} was removed", own_membership.member);
            Err(retire(world, because))
        }
        // The disk was rolled back, and the other members have a quorum to resync from.
        StartupOutcome::WentBack { witness, heard, reseeded: true } => {
            let because = format!(
                "disk rolled back: node {witness} last saw start {}, term {}, index {}, but local data is at start \
                 {}, term {term}, index {index}",
                heard.start, heard.term, heard.index, world.state.start
            );
            Err(retire(world, because))
        }
        // Without such a quorum, the rolled-back data may be the last copy, so it is kept.
        StartupOutcome::WentBack { witness, reseeded: false, .. } => wait(Reason::DiskWentBack { witness }),
    }
}

/// Returns the members whose answer to the startup check is still worth waiting for. A majority is enough, but any live
/// member may object to the start.
fn pending_answers(world: &World, own_membership: &Membership, peer_check: &StartupCheck) -> Vec<NodeId> {
    if world.now.since(peer_check.grown) >= LATE_ANSWER_TIMEOUT {
        return vec![];
    }
    let is_dead = |node: &NodeId| world.peers.get(node).is_some_and(|peer| !peer.alive);
    let others =
        membership::known_voters(world, own_membership).nodes.into_iter().filter(|node| Some(*node) != world.node());
    others.filter(|node| !peer_check.answers.contains_key(node) && !is_dead(node)).collect()
}

/// Retires the node ID of a disk that may be a copy, once other members have quorum. The node sends no startup check,
/// which would make the original disk look rolled back.
pub(crate) fn on_moved_disk(world: &World, own_membership: &Membership, home: &str) -> Verdict {
    // After this long, any quorum that a peer reports exists without this disk.
    let has_waited = world.now.since(world.listening_since) >= world.policy.observation_ttl * 2;
    let serving_peer = world.peer_states().find(|(_, state)| {
        let is_same_cluster = state.place.is_some_and(|theirs| theirs.cluster == own_membership.cluster);
        is_same_cluster && state.serves()
    });

    match serving_peer {
        Some((node, _)) if has_waited => {
            let here = &world.me.peer_url;
            retire(world, format!("this disk belongs at {home}, not {here}; resyncing from node {node}"))
        }
        _ => Verdict::Wait(Reason::Elsewhere(home.to_owned())),
    }
}

/// Returns the startup check for the current start of etcd. `Err` is the action that begins the check, or the verdict
/// for a moved disk.
fn current_check(world: &World) -> Result<&StartupCheck, Verdict> {
    if let Some(own_membership) = world.state.place
        && let Some(home) = membership::moved_from(world, &own_membership)
    {
        return Err(on_moved_disk(world, &own_membership, home));
    }
    match &world.interview {
        Some(peer_check) if peer_check.start == world.state.start => Ok(peer_check),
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
    let (Some(me), Some(own_membership), Some(view)) = (world.node(), world.state.place, view) else {
        return Ok(());
    };
    let snapshots =
        || view.archives.iter().filter(|snapshot| snapshot.is_from_epoch(&own_membership) && !snapshot.sealed);

    if let Some(own) = snapshots().find(|snapshot| snapshot.node == me && snapshot.index > index) {
        return Err(on_own_snapshot_ahead(world, own, index));
    }

    if let Some(highest_index) = majority_index(world, &own_membership, index)
        && let Some(ahead) = snapshots().find(|snapshot| snapshot.index > highest_index)
    {
        return Err(Verdict::Wait(Reason::ArchiveIsAhead { archive: ahead.id, further: ahead.index, index }));
    }
    Ok(())
}

/// Discards data that is older than this node's own snapshot only if there is a quorum to resync from.
fn on_own_snapshot_ahead(world: &World, snapshot: &SnapshotInfo, index: u64) -> Verdict {
    let further = snapshot.index;

    match resync_source(world) {
        Err(verdict) => verdict,
        Ok(Some(node)) => {
            let because = format!(
                "disk rolled back: snapshot {} was taken at index {further}, but local data is at index {index}; \
                 resyncing from node {node}",
                snapshot.id
            );
            retire(world, because)
        }
        Ok(None) => Verdict::Wait(Reason::ArchiveIsAhead { archive: snapshot.id, further, index }),
    }
}

/// Returns the highest raft index among the majority that answered the startup check. Returns `None` if a peer has
/// quorum, or if the check required less than a majority.
fn majority_index(world: &World, own_membership: &Membership, index: u64) -> Option<u64> {
    if world.state.phase != Phase::Member {
        return None;
    }

    let peer_check = world.interview.as_ref()?;
    let KnownVoters { nodes, voters, needed } = membership::known_voters(world, own_membership);
    let answers =
        || peer_check.answers.iter().filter(|(node, answer)| answer.start == peer_check.start && nodes.contains(node));
    let is_conclusive = needed == quorum::majority(voters) && !answers().any(|(_, answer)| answer.serves);
    if !is_conclusive {
        return None;
    }

    Some(answers().map(|(_, answer)| answer.index).fold(index, u64::max))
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
pub(crate) fn on_removed(world: &World, own_membership: &Membership) -> Verdict {
    match resync_source(world) {
        Err(verdict) => verdict,
        Ok(Some(node)) => retire(
            world,
            format!(
                "member {} was removed from the cluster; resyncing from node {node} (`e2d drain` removes a node permanently)",
                own_membership.member
            ),
        ),
        Ok(None) => Verdict::Wait(Reason::RemovedAndAlone(own_membership.member)),
    }
}

/// Handles a joining member that has no data and no invitation, because its learner may have been removed.
pub(crate) fn on_lost_invitation(world: &World, own_membership: &Membership) -> Verdict {
    let peer_check = match current_check(world) {
        Ok(peer_check) => peer_check,
        Err(verdict) => return verdict,
    };
    match peer_check.fresh(world).find(|(_, reply)| reply.removed) {
        Some((node, _)) => retire(
            world,
            format!("node {node} reports that learner {} was removed before it wrote any data", own_membership.member),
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
