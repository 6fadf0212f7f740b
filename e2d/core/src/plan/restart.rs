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
use crate::state::local_state::{PeerPosition, Phase, SavedClusterState, State};
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a start waits for replies to the startup check that it needs only for the initial corruption check.
const REPLY_TIMEOUT: Duration = Duration::from_millis(250);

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
    let data = match &world.data {
        Some(DataDir::Member(data)) => data,
        // The member never took part in raft, so retiring its node ID loses nothing.
        Some(DataDir::Unlogged(_)) if loss::is_joining_lost_cluster(world) => {
            return retire(world, "all other members were lost before this node finished joining".to_owned());
        }
        Some(DataDir::Unreadable(what) | DataDir::Unlogged(what)) => return startup::on_damaged_data(world, what),
        _ => return Verdict::Idle,
    };
    if let Process::Exited { cause, .. } = &world.etcd.process {
        match cause {
            ExitCause::NewerData(what) => {
                return Verdict::Act(Action::Refuse { why: Refusal::NewerData(what.clone()) });
            }
            ExitCause::Corrupt(what) => return startup::on_damaged_data(world, what),
            ExitCause::Removed => return startup::on_removed(world, &membership),
            ExitCause::Stopped | ExitCause::Failed(_) | ExitCause::Crashed(_) => {}
        }
    }
    if let Err(verdict) = startup::check(world) {
        return verdict;
    }
    if let Err(verdict) = startup::check_store(world, data.index) {
        return verdict;
    }
    if let Some(verdict) = resync::before_start(world) {
        return verdict;
    }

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
    if world.status().is_none() {
        return Verdict::Wait(health::no_status_reason(world));
    }
    if world.state.phase == Phase::Joining {
        let home = Some(world.me.peer_url.clone());
        let state = State { phase: Phase::Member, opened: true, home, ..world.state.clone() };
        return Verdict::Act(Action::Remember(Box::new(state)));
    }
    if world.state.phase == Phase::Member && world.state.home.as_ref() != Some(&world.me.peer_url) {
        let home = Some(world.me.peer_url.clone());
        return Verdict::Act(Action::Remember(Box::new(State { home, ..world.state.clone() })));
    }
    if let Some(saved) = cluster_state_to_save(world) {
        return Verdict::Act(Action::Recall(Box::new(saved)));
    }
    match world.status() {
        _ if world.serves() => Verdict::Idle,
        Some(status) if status.learner => Verdict::Wait(Reason::StillLearner),
        _ => Verdict::Wait(health::no_read_reason(world)),
    }
}

/// Returns the member list, gossip addresses and peer progress if they are due to be persisted.
fn cluster_state_to_save(world: &World) -> Option<SavedClusterState> {
    let mut saved = world.recall.clone();
    if let Some(members) = world.members() {
        saved.members = member_list::build(world, members);
    }
    let kept = member_list::storeless_update(world);
    let mut due = saved.members != world.recall.members || kept.is_some() || is_stored_list_outdated(world, &saved);
    if due {
        saved.lineage = kept.or(saved.lineage);
        saved.listed = saved.lineage.as_ref().map(Lineage::version).unwrap_or_default();
    }
    for (node, peer) in world.live_peers() {
        let Some(reported) = &peer.word else { continue };
        let Some(progress) = reported.progress else { continue };
        if !saved.members.iter().any(|member| member.node == Some(node)) {
            continue;
        }
        saved.addresses.insert(node, peer.addr.to_string());
        let heard =
            PeerPosition { start: reported.start, boot: Some(peer.boot), term: progress.term, index: progress.index };
        saved.record_position(node, heard);
    }
    due |= saved.addresses != world.recall.addresses;
    saved.etcd = upgrade::proven(world);
    due |= saved.etcd != world.recall.etcd;
    let starts = |r: &SavedClusterState| r.heard.values().map(|h| (h.start, h.term)).collect::<Vec<_>>();
    due |= starts(&saved) != starts(&world.recall);
    let since = world.recalled_at.map_or(Duration::MAX, |at| world.now.since(at));
    due |= saved.heard != world.recall.heard && since >= Duration::from_secs(10);
    if !due {
        return None;
    }
    let kept: Vec<Option<NodeId>> = saved.members.iter().map(|member| member.node).collect();
    // A joining node may not be listed yet.
    saved.heard.retain(|node, _| kept.contains(&Some(*node)) || world.peers.contains_key(node));
    saved.addresses.retain(|node, _| kept.contains(&Some(*node)));
    Some(saved)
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
