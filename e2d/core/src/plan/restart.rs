//! Restarts a member on its existing data (S3, S17).
//!
//! Only the other members' answers are required. The node runs the startup check, briefly waits for the store, and
//! starts unless either shows that its data is stale (S11, S16).
//!
//! Limitation: a rolled-back single-node disk is detected only from the snapshots taken from it. Deltas do not record a
//! node ID.

use crate::base::id::NodeId;
use crate::decision::action::{Action, Cluster, Launch, Refusal};
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, ExitCause, Gate, Process, World};
use crate::protocol::query::{health, loss, member_list};
use crate::protocol::step::{republish, resync, retire, startup};
use crate::protocol::upgrade;
use crate::state::lineage::{Lineage, StoredMember};
use crate::state::local_state::{Membership, PeerPosition, Phase, SavedClusterState, State};
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a start waits for replies to the startup check that it needs only for the initial corruption check.
const REPLY_TIMEOUT: Duration = Duration::from_millis(250);

/// How often the peers' raft indexes are saved if nothing else has changed.
const PROGRESS_SAVE_INTERVAL: Duration = Duration::from_secs(10);

/// Starts etcd on existing data once the startup check passes. While etcd runs, keeps the saved local and cluster state
/// up to date.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(membership) = world.state.place else { return Verdict::Idle };
    if !matches!(world.state.phase, Phase::Member | Phase::Founding | Phase::Joining) {
        return Verdict::Idle;
    }

    if world.runs().is_some() {
        return republish::consider(world)
            .or_else(|| resync::while_running(world))
            .unwrap_or_else(|| while_running(world));
    }

    match check_start(world, &membership) {
        Ok(()) => start(world, membership),
        Err(verdict) => verdict,
    }
}

/// Checks that etcd may start on the local data: it is readable, etcd has not rejected it, and neither the peers nor
/// the backup store show that it is stale. `Err` is the verdict that replaces the start.
fn check_start(world: &World, membership: &Membership) -> Result<(), Verdict> {
    let data = match &world.data {
        Some(DataDir::Member(data)) => data,
        // The member never took part in raft, so retiring its node ID loses nothing.
        Some(DataDir::Unlogged(_)) if loss::is_joining_lost_cluster(world) => {
            return Err(retire(world, "all other members were lost before this node finished joining".to_owned()));
        }
        // Damaged data, or data without a raft log, is given up only if there is a quorum to resync from.
        Some(DataDir::Unreadable(what) | DataDir::Unlogged(what)) => return Err(startup::on_damaged_data(world, what)),
        // Other decisions handle a directory that is empty or must not be used.
        _ => return Err(Verdict::Idle),
    };

    // Some causes of etcd's last exit would only recur.
    if let Process::Exited { cause, .. } = &world.etcd.process {
        match cause {
            ExitCause::NewerData(what) => {
                return Err(Verdict::Act(Action::Refuse { why: Refusal::NewerData(what.clone()) }));
            }
            ExitCause::Corrupt(what) => return Err(startup::on_damaged_data(world, what)),
            ExitCause::Removed => return Err(startup::on_removed(world, membership)),
            ExitCause::Stopped | ExitCause::Failed(_) | ExitCause::Crashed(_) => {}
        }
    }

    // Ask the peers whether this member was removed, fenced or rolled back, then look for a snapshot ahead of its disk.
    startup::check(world)?;
    startup::check_store(world, data.index)?;

    // A crash-looping member may give up its data and rejoin instead of starting again.
    match resync::before_start(world) {
        Some(verdict) => Err(verdict),
        None => Ok(()),
    }
}

/// Starts etcd, with its initial corruption check if the other voters can answer it.
fn start(world: &World, membership: Membership) -> Verdict {
    let may_compare = health::others_serve(world, &membership) && !upgrade::is_mixed(world);
    let compares = match other_voters(world) {
        OtherVoters::Unconfirmed if may_compare => return Verdict::Wait(Reason::Settling),
        OtherVoters::Serving => may_compare,
        OtherVoters::Unconfirmed | OtherVoters::MayBeStarting => false,
    };

    Verdict::Act(Action::Start(Box::new(Launch {
        name: world.name(),
        place: membership,
        cluster: Cluster::Existing,
        members: vec![(world.name(), world.me.peer_url.clone())],
        token: String::new(),
        gate: if world.state.opened { Gate::Open } else { Gate::Gated },
        compares,
    })))
}

/// Whether the other voters can answer etcd's initial corruption check. One that is starting too accepts the request
/// but does not answer, which delays this member by 7 s.
enum OtherVoters {
    Serving,
    /// Gossip shows all of them serving, but possibly from before a crash, and their own replies are still due.
    Unconfirmed,
    MayBeStarting,
}

fn other_voters(world: &World) -> OtherVoters {
    let Some(check) = &world.interview else { return OtherVoters::MayBeStarting };
    let others = || health::voters(world).filter_map(|voter| voter.node).filter(|node| Some(*node) != world.node());

    let serves = |node| world.peer_states().any(|(peer, state)| peer == node && state.serves_clients());
    let has_replied =
        |node| check.answers.contains_key(&node) && world.peers.get(&node).is_some_and(|peer| peer.heard_at.is_some());
    let all_serve = others().all(serves);

    if all_serve && others().all(has_replied) {
        OtherVoters::Serving
    } else if all_serve && world.now.since(check.since) < REPLY_TIMEOUT {
        OtherVoters::Unconfirmed
    } else {
        OtherVoters::MayBeStarting
    }
}

/// Updates the local state while etcd runs. A joining node becomes a member once etcd responds.
fn while_running(world: &World) -> Verdict {
    let Some(status) = world.status() else { return Verdict::Wait(health::no_status_reason(world)) };

    if world.state.phase == Phase::Joining {
        let home = Some(world.me.peer_url.clone());
        let state = State { phase: Phase::Member, opened: true, home, ..world.state.clone() };
        return Verdict::Act(Action::Remember(Box::new(state)));
    }

    let is_peer_url_saved = world.state.home.as_ref() == Some(&world.me.peer_url);
    if world.state.phase == Phase::Member && !is_peer_url_saved {
        let home = Some(world.me.peer_url.clone());
        return Verdict::Act(Action::Remember(Box::new(State { home, ..world.state.clone() })));
    }

    if let Some(saved) = cluster_state_to_save(world) {
        return Verdict::Act(Action::Recall(Box::new(saved)));
    }

    if world.serves() {
        Verdict::Idle
    } else if status.learner {
        Verdict::Wait(Reason::StillLearner)
    } else {
        Verdict::Wait(health::no_read_reason(world))
    }
}

/// Returns this node's updated view of the cluster if it should be written to disk now, and otherwise `None`.
///
/// The saved members and addresses let the node find its peers after a restart, and their raft positions let it detect
/// a peer's disk rollback. Changes are saved at once, except that advancing raft indexes are saved periodically.
fn cluster_state_to_save(world: &World) -> Option<SavedClusterState> {
    let on_disk = &world.recall;
    let mut next = on_disk.clone();
    if let Some(members) = world.members() {
        next.members = member_list::build(world, members);
    }

    // Without a backup store, the leader keeps the member list in its own copy of the lineage object up to date.
    let updated_lineage = member_list::storeless_update(world);
    let members_changed =
        next.members != on_disk.members || updated_lineage.is_some() || is_stored_list_outdated(world, &next);
    if members_changed {
        next.lineage = updated_lineage.or(next.lineage);
        // Note the lineage object's version, so that a later start can tell which of the two member lists is newer.
        next.listed = next.lineage.as_ref().map_or_default(Lineage::version);
    }

    record_peers(world, &mut next);
    let last_stable_release = upgrade::proven(world);
    next.etcd = last_stable_release;

    let is_due = members_changed
        || next.addresses != on_disk.addresses
        || next.etcd != on_disk.etcd
        || is_progress_due(world, &next);
    if !is_due {
        return None;
    }

    // Forget former members. A joining node may not be listed yet, so its progress is kept while gossip knows it.
    let listed: Vec<NodeId> = next.members.iter().filter_map(|member| member.node).collect();
    next.heard.retain(|node, _| listed.contains(node) || world.peers.contains_key(node));
    next.addresses.retain(|node, _| listed.contains(node));
    Some(next)
}

/// Records the gossip address and raft position of each reachable member that reports its progress.
fn record_peers(world: &World, saved: &mut SavedClusterState) {
    for (node, peer) in world.live_peers() {
        let Some(reported) = &peer.word else { continue };
        let Some(progress) = reported.progress else { continue };
        let is_member = saved.members.iter().any(|member| member.node == Some(node));
        if !is_member {
            continue;
        }

        saved.addresses.insert(node, peer.addr.to_string());
        let position =
            PeerPosition { start: reported.start, boot: Some(peer.boot), term: progress.term, index: progress.index };
        saved.record_position(node, position);
    }
}

/// Returns whether the peers' positions must be saved: at once after a start or a new term, otherwise periodically.
fn is_progress_due(world: &World, next: &SavedClusterState) -> bool {
    let starts_and_terms = |state: &SavedClusterState| -> Vec<_> {
        state.heard.values().map(|position| (position.start, position.term)).collect()
    };
    if starts_and_terms(next) != starts_and_terms(&world.recall) {
        return true;
    }

    let saved_recently = world.recalled_at.is_some_and(|at| world.now.since(at) < PROGRESS_SAVE_INTERVAL);
    next.heard != world.recall.heard && !saved_recently
}

/// Returns whether the next startup check would prefer the stored member list, although etcd has since reported other
/// voters. That happens when a slow write of the lineage object completes after a promotion.
fn is_stored_list_outdated(world: &World, saved: &SavedClusterState) -> bool {
    let Some(lineage) = world.lineage().filter(|lineage| lineage.version() > saved.listed) else { return false };
    let polled_at = world.members().and(world.etcd.members.as_ref()).map(|seen| seen.at);
    let voters = |members: &[StoredMember]| -> BTreeSet<_> {
        members.iter().filter(|member| !member.learner).map(|member| member.member).collect()
    };
    polled_at.is_some_and(|at| at > world.lineage_since) && voters(&lineage.members) != voters(&saved.members)
}
