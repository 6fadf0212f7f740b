//! Starts an initial member of a new epoch (S1, S7, S8, S9).
//!
//! Bootstrap: all initial members commit durably, the epoch goes live, and only then does etcd start. Restore: each
//! restores the same snapshot and starts gated, that is, closed to clients. The epoch goes live once a majority has
//! matching keyspace hashes. Each member then opens its client port.

mod open;

use crate::base::id::{NodeId, Nonce};
use crate::base::quorum;
use crate::decision::action::{Action, Cluster, Launch, Refusal, StopReason};
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, ExitCause, Gate, Process, World};
use crate::protocol::query::{health, nonces, store};
use crate::protocol::step::{retire, stagger, startup};
use crate::state::bootstrap_vote::BootstrapVote;
use crate::state::lineage::{ClaimKind, InitialMember, Lineage, LineageState, StoredMember};
use crate::state::local_state::{Membership, PeerPosition, Phase, SavedClusterState, State};
use crate::state::node_state::{EtcdState, KvHash};
use std::time::Duration;

/// How long to wait for slower initial members once a majority is ready.
const STRAGGLER_TIMEOUT: Duration = Duration::from_secs(5);

/// The maximum age of a backup store poll that may prove that an epoch is still forming.
const MAX_READ_AGE: Duration = Duration::from_secs(2);

/// Takes the next step of a bootstrap or restore on a node that the current claim names as an initial member.
///
/// The node first *commits* to the claim by recording its membership on disk. Later planning rounds restore its data if
/// there is a backup, start etcd, and open it to clients.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(me) = world.node() else { return Verdict::Idle };
    let Some(lineage) = world.lineage() else { return Verdict::Idle };
    let Some(initial_member) = lineage.initial_member(me) else { return Verdict::Idle };

    // The claim may name another machine with a copy of this disk.
    let is_named_host = safety::host(&initial_member.peer_url) == safety::host(&world.me.peer_url);
    let is_new_member = matches!(world.state.phase, Phase::Empty | Phase::Founding);
    if is_new_member && !is_named_host {
        return on_other_host(world, lineage, initial_member);
    }

    let is_live = lineage.state == LineageState::Live;
    let has_committed = world.state.place.is_some_and(|membership| membership.claim == lineage.claim.nonce);
    if has_committed {
        return match world.state.phase {
            Phase::Founding => advance(world, lineage, initial_member),
            Phase::Member if is_live => open::consider(world, lineage),
            _ => Verdict::Idle,
        };
    }

    // A node that is late for a restore may still commit while it is in the member list. A bootstrap waits for all its
    // members.
    let is_late = is_live && lineage.stored_member(me).is_some_and(|member| !member.started);
    let may_commit = is_new_member && (lineage.state == LineageState::Forming || is_late);
    if may_commit { commit_to_claim(world, lineage, initial_member) } else { Verdict::Idle }
}

/// Handles a claim that names this node's disk at another machine's address.
fn on_other_host(world: &World, lineage: &Lineage, initial_member: &InitialMember) -> Verdict {
    if lineage.state == LineageState::Live {
        if let Some(membership) = world.state.place
            && membership.claim == lineage.claim.nonce
        {
            return startup::on_moved_disk(world, &membership, &initial_member.peer_url);
        }

        let was_removed = lineage.stored_member(initial_member.node).is_none();
        if was_removed {
            return Verdict::Idle;
        }
    }

    Verdict::Wait(Reason::Elsewhere(initial_member.peer_url.clone()))
}

/// Records on disk that this node is an initial member of the claimed epoch (`Phase::Founding`).
///
/// Each call returns one step. Leftovers of an earlier attempt go first: etcd is stopped, and its data is quarantined
/// if it never served clients. Any other data is kept, and blocks the commit.
fn commit_to_claim(world: &World, lineage: &Lineage, initial_member: &InitialMember) -> Verdict {
    // Gossip is not enough: this node must have read the claim from the store or, without a store, have voted for it.
    if let Err(reason) = check_claim(world, lineage) {
        return Verdict::Wait(reason);
    }

    // An earlier claim may have left a running etcd and its data behind.
    if world.runs().is_some() {
        let ours = world.state.place.map_or(lineage.epoch, |membership| membership.epoch);
        return Verdict::Act(Action::Stop { why: StopReason::Fenced { ours, known: lineage.epoch } });
    }
    let has_data = matches!(world.data, Some(DataDir::Member(_) | DataDir::Unreadable(_) | DataDir::Unlogged(_)));
    if has_data {
        return match safety::prove_never_served(world) {
            Some(evidence) => Verdict::Act(Action::Quarantine(evidence)),
            None => Verdict::Wait(Reason::UnexpectedData),
        };
    }

    let state = State {
        phase: Phase::Founding,
        place: Some(membership_of(lineage, initial_member)),
        ran: false,
        opened: false,
        seal: None,
        ..world.state.clone()
    };
    Verdict::Act(Action::Remember(Box::new(state)))
}

fn membership_of(lineage: &Lineage, initial_member: &InitialMember) -> Membership {
    Membership {
        lineage: lineage.lineage,
        epoch: lineage.epoch,
        claim: lineage.claim.nonce,
        cluster: lineage.cluster_id(),
        member: lineage.initial_member_id(initial_member),
        archive: lineage.claim.source.map(|source| source.archive),
    }
}

/// Checks that this node's own poll of the backup store shows the claim (see `shared_store`). Without a store, a
/// bootstrap must match this node's last vote.
fn check_claim(world: &World, lineage: &Lineage) -> Result<(), Reason> {
    if world.policy.has_store {
        let Some(view) = world.store_view() else { return Err(store::wait_reason(world)) };
        let is_stored = view.lineage.as_ref().is_some_and(|(stored, _)| stored.claim.nonce == lineage.claim.nonce);
        return if is_stored { Ok(()) } else { Err(Reason::ClaimNotInStore) };
    }

    // A node that has since voted for another set would count in two majorities.
    if lineage.claim.kind == ClaimKind::Birth {
        let last_vote = world.state.vows.last().map(BootstrapVote::bootstrap_ids);
        if last_vote != Some((lineage.lineage, lineage.claim.nonce)) {
            return Err(Reason::VowedToOthers);
        }
    }
    Ok(())
}

/// Returns the next step for an initial member that has recorded the claim of a new epoch on its disk.
///
/// * Bootstrap: mark the epoch live once all initial members have committed, then start etcd open to clients.
/// * Restore: restore the backup, start etcd gated (closed to clients), mark the epoch live once a majority has the
///   same keyspace hash, then open the client port.
fn advance(world: &World, lineage: &Lineage, initial_member: &InitialMember) -> Verdict {
    let is_bootstrap = lineage.claim.kind == ClaimKind::Birth;
    let is_live = lineage.state == LineageState::Live;
    let is_stopped = world.runs().is_none();
    let has_data = matches!(world.data, Some(DataDir::Member(_)));

    if is_stopped && let Some(DataDir::Unreadable(what) | DataDir::Unlogged(what)) = &world.data {
        return on_unreadable_data(world, lineage, what);
    }

    // The epoch went live, but no member has its data any more. Retiring makes this an empty node for the next epoch.
    if is_live && is_stopped && has_no_data_anywhere(world, lineage) {
        return retire(world, "this initial member never started, and no other member has data".to_owned());
    }

    // A removed member must not restore: the claim's snapshot may be pruned or damaged by now.
    let member = lineage.initial_member_id(initial_member);
    let was_removed = is_live && lineage.members.iter().all(|listed| listed.member != member);
    if was_removed && !world.state.ran && !has_data {
        return retire(world, format!("initial member {member} was removed from the cluster before it started"));
    }

    if let Some(saved) = with_unrecorded_start(world, lineage) {
        return Verdict::Act(Action::Recall(Box::new(saved)));
    }

    match world.runs() {
        Some(Gate::Open) => became_member(world),
        Some(Gate::Gated) if is_live => open::consider(world, lineage),
        Some(Gate::Gated) => go_live_if_hashes_match(world, lineage),
        // etcd is not running in the remaining cases.
        None if is_bootstrap && !is_live => go_live_if_all_committed(world, lineage),
        None if !is_bootstrap && !has_data => restore(world, lineage, initial_member),
        None if is_live => start(world, lineage, initial_member, Gate::Open),
        None => start(world, lineage, initial_member, Gate::Gated),
    }
}

/// Returns the cluster state with an initial member's start that only gossip has shown, if there is one (S11).
///
/// This node records no startup check until it has confirmed the sender's name, but other replies can let that member
/// start. If their disks are lost, this node is the only witness of a rollback.
fn with_unrecorded_start(world: &World, lineage: &Lineage) -> Option<SavedClusterState> {
    if !world.advertises_name() {
        return None;
    }

    for initial_member in &lineage.claim.founders {
        let Some(peer) = world.peers.get(&initial_member.node) else { continue };
        let Some(reported) = &peer.word else { continue };

        let has_started = reported.is_committed_to(lineage.claim.nonce) && reported.etcd != EtcdState::Stopped;
        let recorded_start = world.recall.heard.get(&initial_member.node).map_or(0, |position| position.start);
        if has_started && reported.start > recorded_start {
            let position = PeerPosition { start: reported.start, boot: Some(peer.boot), ..PeerPosition::default() };
            let mut saved = world.recall.clone();
            saved.record_position(initial_member.node, position);
            return Some(saved);
        }
    }
    None
}

fn restore(world: &World, lineage: &Lineage, initial_member: &InitialMember) -> Verdict {
    let Some(source) = lineage.claim.source else { return Verdict::Idle };
    let launch = Box::new(launch(world, lineage, initial_member, Gate::Gated));
    Verdict::Act(Action::Restore { source, launch })
}

/// Returns whether this node never ran in the epoch and no other member has data.
fn has_no_data_anywhere(world: &World, lineage: &Lineage) -> bool {
    !world.state.ran && safety::others_have_no_data(world, lineage)
}

/// Handles unreadable restored data. It is restored again if etcd never ran on it. Otherwise the node retires its ID
/// (S11), which needs a quorum to resync from if clients may have been served.
fn on_unreadable_data(world: &World, lineage: &Lineage, what: &str) -> Verdict {
    let never_ran = !world.state.opened && !world.state.ran;
    if never_ran {
        return match safety::prove_never_served(world) {
            Some(evidence) => Verdict::Act(Action::Quarantine(evidence)),
            None => Verdict::Idle,
        };
    }

    if is_unserved(world, lineage) {
        return retire(world, format!("restored data became unreadable after etcd started: {what}"));
    }
    startup::on_damaged_data(world, what)
}

/// Returns whether no client can have been served: the epoch is still forming, or has only this member.
fn is_unserved(world: &World, lineage: &Lineage) -> bool {
    if world.state.opened {
        return false;
    }
    if lineage.claim.founders.len() == 1 {
        return true;
    }

    // The epoch can go live at any moment, so an older read proves nothing.
    let is_recent = world.store.as_ref().is_some_and(|seen| world.now.since(seen.at) <= MAX_READ_AGE);
    let Some((stored, _)) = world.stored_lineage() else { return false };
    is_recent && stored.state == LineageState::Forming && stored.claim.nonce == lineage.claim.nonce
}

/// Starts etcd after the startup check (S11). The check is skipped for a bootstrap that this process committed to,
/// because no member can have run before. With names, a copy of this disk can have committed too.
fn start(world: &World, lineage: &Lineage, initial_member: &InitialMember, gate: Gate) -> Verdict {
    match &world.etcd.process {
        Process::Exited { cause: ExitCause::NewerData(what), .. } => {
            return Verdict::Act(Action::Refuse { why: Refusal::NewerData(what.clone()) });
        }
        Process::Exited { cause: ExitCause::Corrupt(what), .. } => return on_unreadable_data(world, lineage, what),
        Process::Exited { .. } | Process::Absent | Process::Running { .. } => {}
    }

    let is_fresh_bootstrap = world.promised == Some(lineage.claim.nonce) && lineage.claim.kind == ClaimKind::Birth;
    let needs_check = !is_fresh_bootstrap || world.advertises_name();
    if needs_check && let Err(verdict) = check_not_stale(world, lineage) {
        return verdict;
    }

    // The disk records the start, and whether clients are let in, before etcd runs.
    let opened = world.state.opened || gate == Gate::Open;
    let is_start_recorded = world.state.start > 0 && world.state.ran && world.state.opened == opened;
    if !is_start_recorded {
        // An image from during the check looks like a disk that never ran. With another counter and check, the peers
        // can tell the two apart.
        let checks_again = needs_check && !world.state.ran && lineage.claim.kind == ClaimKind::Birth;
        let start = if checks_again { world.state.start.saturating_add(1) } else { world.state.start.max(1) };

        let state = State { start, ran: true, opened, ..world.state.clone() };
        return Verdict::Act(Action::Remember(Box::new(state)));
    }

    Verdict::Act(Action::Start(Box::new(launch(world, lineage, initial_member, gate))))
}

/// Checks the local disk against the peers and the backup store. `Err` is the verdict that replaces the start.
fn check_not_stale(world: &World, lineage: &Lineage) -> Result<(), Verdict> {
    match startup::check(world) {
        Ok(()) => {}
        Err(Verdict::Wait(Reason::DiskWentBack { witness })) if is_unserved(world, lineage) => {
            return Err(retire(world, format!("local data is older than node {witness} last saw in this epoch")));
        }
        Err(verdict) => return Err(verdict),
    }

    // Only the store reveals a disk that was rolled back to before its first start.
    let is_first_start_of_restore = lineage.claim.kind != ClaimKind::Birth && !world.state.ran;
    if is_first_start_of_restore && world.policy.has_store && world.store_view().is_none() {
        return Err(Verdict::Wait(store::wait_reason(world)));
    }

    let index = if let Some(DataDir::Member(data)) = &world.data { data.index } else { 0 };
    startup::check_store(world, index)
}

fn launch(world: &World, lineage: &Lineage, initial_member: &InitialMember, gate: Gate) -> Launch {
    let membership = membership_of(lineage, initial_member);
    Launch {
        name: world.name(),
        place: membership,
        cluster: Cluster::New,
        members: lineage.initial_cluster(),
        token: lineage.token(),
        gate,
        compares: health::others_serve(world, &membership),
    }
}

/// Records this node as a member once etcd is open to clients.
fn became_member(world: &World) -> Verdict {
    if world.status().is_none() {
        return Verdict::Wait(health::no_status_reason(world));
    }
    let home = Some(world.me.peer_url.clone());
    let state = State { phase: Phase::Member, opened: true, home, ..world.state.clone() };
    Verdict::Act(Action::Remember(Box::new(state)))
}

/// Bootstrap: marks the epoch live once all initial members have committed.
fn go_live_if_all_committed(world: &World, lineage: &Lineage) -> Verdict {
    let has_committed = |node: NodeId| {
        Some(node) == world.node()
            || world.peer_states().any(|(id, state)| id == node && state.is_committed_to(lineage.claim.nonce))
    };
    let initial_nodes = lineage.claim.founders.iter().map(|member| member.node);
    let missing: Vec<NodeId> = initial_nodes.filter(|node| !has_committed(*node)).collect();
    if !missing.is_empty() {
        return Verdict::Wait(Reason::FoundersMissing(missing));
    }

    write_live(world, lineage)
}

/// Restore: marks the epoch live once a gated majority serves with matching hashes.
fn go_live_if_hashes_match(world: &World, lineage: &Lineage) -> Verdict {
    if !world.serves() {
        return Verdict::Wait(health::no_read_reason(world));
    }

    // The leader writes the restore marker before the hashes are compared.
    let Some(source) = lineage.claim.source else { return Verdict::Idle };
    match world.etcd.marked {
        Some(false) if world.leads() => return Verdict::Act(Action::MarkRestored { archive: source.archive }),
        None | Some(false) => return Verdict::Wait(Reason::Settling),
        Some(true) => {}
    }

    let Some(own_hash) = world.etcd.hash else { return Verdict::Wait(Reason::Settling) };
    match check_hashes(world, lineage, own_hash) {
        Ok(()) => write_live(world, lineage),
        Err(reason) => Verdict::Wait(reason),
    }
}

/// Checks that a majority of the initial members has this node's keyspace hash, and that no gated one contradicts it.
///
/// This shows that they restored the same data, before any client is let in (S7). `Err` is the reason to wait.
fn check_hashes(world: &World, lineage: &Lineage, own_hash: KvHash) -> Result<(), Reason> {
    let gated_peers = world.peer_states().filter(|(node, state)| {
        lineage.initial_member(*node).is_some()
            && state.is_committed_to(lineage.claim.nonce)
            && state.etcd == EtcdState::Gated
    });

    // Hashes of different revision ranges differ even for the same data. Such a peer only counts as a straggler.
    let is_comparable = |hash: KvHash| hash.revision == own_hash.revision && hash.compacted == own_hash.compacted;

    // The count includes this node.
    let mut matching = 1;
    let mut has_straggler = false;
    for (_, state) in gated_peers {
        match state.hash {
            Some(hash) if hash == own_hash => matching += 1,
            Some(hash) if is_comparable(hash) => return Err(Reason::HashesDiffer),
            _ => has_straggler = true,
        }
    }

    // A lagging or partitioned member delays the others only briefly.
    if has_straggler && world.now.since(latest_change(world, lineage)) < STRAGGLER_TIMEOUT {
        return Err(Reason::Settling);
    }

    let initial_members = lineage.claim.founders.len();
    if !quorum::reached(matching, initial_members) {
        return Err(Reason::GatedMissing { present: matching, needed: quorum::majority(initial_members) });
    }
    Ok(())
}

fn write_live(world: &World, lineage: &Lineage) -> Verdict {
    if !world.policy.has_store {
        return Verdict::Idle;
    }
    let Some((stored, version)) = world.stored_lineage() else { return Verdict::Wait(store::wait_reason(world)) };
    if stored.nonce != lineage.nonce {
        return Verdict::Wait(Reason::ClaimNotInStore);
    }

    let initial_members = &lineage.claim.founders;
    let position = initial_members.iter().position(|member| Some(member.node) == world.node()).unwrap_or(0);
    let turn_has_come = world.now.since(latest_change(world, lineage)) >= stagger(position);
    if !turn_has_come {
        return Verdict::Wait(Reason::AnothersTurn(initial_members[0].node));
    }

    let (nonce, _) = nonces(world);
    let members = initial_members.iter().map(|member| to_stored_member(world, lineage, member)).collect();
    let live = Lineage { state: LineageState::Live, members, ending: None, pinned: None, ..lineage.next(Nonce(nonce)) };
    Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(live) })
}

/// Returns when an initial member last changed state.
fn latest_change(world: &World, lineage: &Lineage) -> crate::base::time::Moment {
    let initial_members =
        lineage.claim.founders.iter().filter_map(|initial_member| world.peers.get(&initial_member.node));
    initial_members.map(|peer| peer.steady_since).max().unwrap_or(world.lineage_since).max(world.lineage_since)
}

/// Builds an initial member's entry in the stored member list, with what is known about its machine.
///
/// The machine details are this node's own, or those that the peer has gossiped, if any. They are later used to prove
/// that the member is gone.
fn to_stored_member(world: &World, lineage: &Lineage, initial_member: &InitialMember) -> StoredMember {
    // A bootstrap writes this list just before any etcd starts, so it marks all members as started in advance.
    let is_bootstrap = lineage.claim.kind == ClaimKind::Birth;
    let base = StoredMember {
        node: Some(initial_member.node),
        member: lineage.initial_member_id(initial_member),
        peer_url: initial_member.peer_url.clone(),
        instance: None,
        launch: None,
        machine: None,
        mounted: false,
        learner: false,
        started: is_bootstrap,
    };

    if Some(initial_member.node) == world.node() {
        return StoredMember {
            instance: world.me.instance.clone(),
            launch: world.me.launch.clone(),
            machine: Some(world.me.machine.clone()),
            mounted: world.me.mounted,
            started: true,
            ..base
        };
    }

    let Some(reported) = world.peers.get(&initial_member.node).and_then(|peer| peer.word.as_ref()) else { return base };
    StoredMember {
        instance: reported.instance.clone(),
        launch: reported.launch.clone(),
        machine: Some(reported.machine.clone()),
        mounted: reported.mounted,
        started: is_bootstrap || reported.etcd != EtcdState::Stopped,
        ..base
    }
}
