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
use crate::state::local_state::{Membership, Phase, State};
use crate::state::node_state::EtcdState;
use std::time::Duration;

/// How long to wait for slower initial members once a majority is ready.
const STRAGGLER_TIMEOUT: Duration = Duration::from_secs(5);

/// The maximum age of a backup store poll that may prove that an epoch is still forming.
const MAX_READ_AGE: Duration = Duration::from_secs(2);

/// Takes the next step of a bootstrap or restore on a node that the current claim names as an initial member.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let (Some(me), Some(lineage)) = (world.node(), world.lineage()) else { return Verdict::Idle };
    let Some(initial_member) = lineage.initial_member(me) else { return Verdict::Idle };
    // The claim may name another machine with a copy of this disk.
    let is_named_host = safety::host(&initial_member.peer_url) == safety::host(&world.me.peer_url);
    let committed = world.state.place.is_some_and(|membership| membership.claim == lineage.claim.nonce);
    if !is_named_host && matches!(world.state.phase, Phase::Empty | Phase::Founding) {
        return match world.state.place.filter(|_| committed && lineage.state == LineageState::Live) {
            Some(membership) => startup::on_moved_disk(world, &membership, &initial_member.peer_url),
            // The member may have been replaced since.
            None if lineage.state == LineageState::Live && lineage.stored_member(me).is_none() => Verdict::Idle,
            None => Verdict::Wait(Reason::Elsewhere(initial_member.peer_url.clone())),
        };
    }
    match (world.state.phase, lineage.state) {
        (Phase::Empty | Phase::Founding, LineageState::Forming) if !committed => {
            commit_to_claim(world, lineage, initial_member)
        }
        // This node is late for a restore, but still in the member list. A bootstrap cannot get here, because it waits
        // for all its members.
        (Phase::Empty | Phase::Founding, LineageState::Live)
            if !committed && lineage.stored_member(me).is_some_and(|member| !member.started) =>
        {
            commit_to_claim(world, lineage, initial_member)
        }
        (Phase::Founding, _) if committed => advance(world, lineage, initial_member),
        (Phase::Member, LineageState::Live) if committed => open::consider(world, lineage),
        _ => Verdict::Idle,
    }
}

/// Durably commits to the claim, once this node has read it from the store.
fn commit_to_claim(world: &World, lineage: &Lineage, initial_member: &InitialMember) -> Verdict {
    if world.policy.has_store
        && let Some(wait) = wait_for_stored_claim(world, lineage)
    {
        return wait;
    }
    // A node that has since voted for another set would count in two majorities.
    if !world.policy.has_store
        && lineage.claim.kind == ClaimKind::Birth
        && world.state.vows.last().map(BootstrapVote::bootstrap_ids) != Some((lineage.lineage, lineage.claim.nonce))
    {
        return Verdict::Wait(Reason::VowedToOthers);
    }
    if world.runs().is_some() {
        let ours = world.state.place.map_or(lineage.epoch, |membership| membership.epoch);
        return Verdict::Act(Action::Stop { why: StopReason::Fenced { ours, known: lineage.epoch } });
    }
    if let Some(DataDir::Member(_) | DataDir::Unreadable(_) | DataDir::Unlogged(_)) = world.data {
        return safety::prove_never_served(world)
            .map_or(Verdict::Wait(Reason::UnexpectedData), |evidence| Verdict::Act(Action::Quarantine(evidence)));
    }
    let membership = Membership {
        lineage: lineage.lineage,
        epoch: lineage.epoch,
        claim: lineage.claim.nonce,
        cluster: lineage.cluster_id(),
        member: lineage.initial_member_id(initial_member),
        archive: lineage.claim.source.map(|source| source.archive),
    };
    let state = State {
        phase: Phase::Founding,
        place: Some(membership),
        ran: false,
        opened: false,
        seal: None,
        ..world.state.clone()
    };
    Verdict::Act(Action::Remember(Box::new(state)))
}

/// Returns a wait until this node's own poll of the backup store shows the claim (see `shared_store`).
fn wait_for_stored_claim(world: &World, lineage: &Lineage) -> Option<Verdict> {
    if world.store_view().is_none() {
        return Some(Verdict::Wait(store::wait_reason(world)));
    }
    let stored = world.stored_lineage().is_some_and(|(stored, _)| stored.claim.nonce == lineage.claim.nonce);
    (!stored).then_some(Verdict::Wait(Reason::ClaimNotInStore))
}

/// Advances an initial member that has committed to the claim: restores its data, starts etcd, and marks the epoch
/// live.
fn advance(world: &World, lineage: &Lineage, initial_member: &InitialMember) -> Verdict {
    let is_bootstrap = lineage.claim.kind == ClaimKind::Birth;
    let live = lineage.state == LineageState::Live;
    let has_data = matches!(world.data, Some(DataDir::Member(_)));
    if let (None, Some(DataDir::Unreadable(what) | DataDir::Unlogged(what))) = (world.runs(), &world.data) {
        return on_unreadable_data(world, lineage, what);
    }
    if live && world.runs().is_none() && has_no_data_anywhere(world, lineage) {
        return retire(world, "this initial member never started, and no other member has data".to_owned());
    }
    // A removed member must not restore: the claim's snapshot may be pruned or damaged by now.
    let member = lineage.initial_member_id(initial_member);
    if live && !world.state.ran && !has_data && lineage.members.iter().all(|listed| listed.member != member) {
        return retire(world, format!("initial member {member} was removed from the cluster before it started"));
    }
    match world.runs() {
        Some(Gate::Open) => became_member(world),
        Some(Gate::Gated) if live => open::consider(world, lineage),
        Some(Gate::Gated) => go_live_if_hashes_match(world, lineage),
        None if is_bootstrap && !live => go_live_if_all_committed(world, lineage),
        None if !is_bootstrap && !has_data => Verdict::Act(Action::Restore {
            source: match lineage.claim.source {
                Some(source) => source,
                None => return Verdict::Idle,
            },
            launch: Box::new(launch(world, lineage, initial_member, Gate::Gated)),
        }),
        None => {
            let gate = if live { Gate::Open } else { Gate::Gated };
            start(world, lineage, initial_member, gate)
        }
    }
}

/// Returns whether this node never ran in the epoch and no other member has data.
fn has_no_data_anywhere(world: &World, lineage: &Lineage) -> bool {
    !world.state.ran && safety::others_have_no_data(world, lineage)
}

/// Handles unreadable restored data. It is restored again if etcd never ran on it. Otherwise the node retires its ID
/// (S11), which needs a quorum to resync from if clients may have been served.
fn on_unreadable_data(world: &World, lineage: &Lineage, what: &str) -> Verdict {
    match (world.state.opened, world.state.ran) {
        (false, false) => safety::prove_never_served(world)
            .map_or(Verdict::Idle, |evidence| Verdict::Act(Action::Quarantine(evidence))),
        (false, true) if is_unserved(world, lineage) => {
            retire(world, format!("restored data became unreadable after etcd started: {what}"))
        }
        _ => startup::on_damaged_data(world, what),
    }
}

/// Returns whether no client can have been served: the epoch is still forming, or has only this member.
fn is_unserved(world: &World, lineage: &Lineage) -> bool {
    let claim = lineage.claim.nonce;
    // The epoch can go live at any moment, so an older read proves nothing.
    let is_recent = world.store.as_ref().is_some_and(|seen| world.now.since(seen.at) <= MAX_READ_AGE);
    let mut stored = world.stored_lineage().into_iter().filter(|_| is_recent).map(|(stored, _)| stored);
    let forms = stored.any(|stored| stored.state == LineageState::Forming && stored.claim.nonce == claim);
    !world.state.opened && (forms || lineage.claim.founders.len() == 1)
}

/// Starts etcd after the startup check (S11). The check is skipped for a bootstrap that this process committed to,
/// because no member can have run before.
fn start(world: &World, lineage: &Lineage, initial_member: &InitialMember, gate: Gate) -> Verdict {
    match &world.etcd.process {
        Process::Exited { cause: ExitCause::NewerData(what), .. } => {
            return Verdict::Act(Action::Refuse { why: Refusal::NewerData(what.clone()) });
        }
        Process::Exited { cause: ExitCause::Corrupt(what), .. } => return on_unreadable_data(world, lineage, what),
        Process::Exited { .. } | Process::Absent | Process::Running { .. } => {}
    }
    let fresh = world.promised == Some(lineage.claim.nonce) && lineage.claim.kind == ClaimKind::Birth;
    if !fresh {
        match startup::check(world) {
            Ok(()) => {}
            Err(Verdict::Wait(Reason::DiskWentBack { witness })) if is_unserved(world, lineage) => {
                return retire(world, format!("local data is older than node {witness} last saw in this epoch"));
            }
            Err(verdict) => return verdict,
        }
    }
    // Only the store reveals a disk that was rolled back to before its first start.
    let restores = lineage.claim.kind != ClaimKind::Birth;
    if restores && !world.state.ran && world.policy.has_store && world.store_view().is_none() {
        return Verdict::Wait(store::wait_reason(world));
    }
    let index = if let Some(DataDir::Member(data)) = &world.data { data.index } else { 0 };
    if !fresh && let Err(verdict) = startup::check_store(world, index) {
        return verdict;
    }
    let opened = world.state.opened || gate == Gate::Open;
    if world.state.start == 0 || !world.state.ran || opened != world.state.opened {
        let state = State { start: world.state.start.max(1), ran: true, opened, ..world.state.clone() };
        return Verdict::Act(Action::Remember(Box::new(state)));
    }
    Verdict::Act(Action::Start(Box::new(launch(world, lineage, initial_member, gate))))
}

fn launch(world: &World, lineage: &Lineage, initial_member: &InitialMember, gate: Gate) -> Launch {
    let member = lineage.initial_member_id(initial_member);
    let membership = Membership {
        lineage: lineage.lineage,
        epoch: lineage.epoch,
        claim: lineage.claim.nonce,
        cluster: lineage.cluster_id(),
        member,
        archive: lineage.claim.source.map(|source| source.archive),
    };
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
    let me = world.node();
    let missing: Vec<NodeId> = lineage
        .claim
        .founders
        .iter()
        .map(|initial_member| initial_member.node)
        .filter(|node| Some(*node) != me)
        .filter(|node| {
            !world.peer_states().any(|(id, peer_state)| id == *node && peer_state.is_committed_to(lineage.claim.nonce))
        })
        .collect();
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
    let Some(snapshot) = lineage.claim.source.map(|source| source.archive) else { return Verdict::Idle };
    match world.etcd.marked {
        Some(false) if world.leads() => return Verdict::Act(Action::MarkRestored { archive: snapshot }),
        None | Some(false) => return Verdict::Wait(Reason::Settling),
        Some(true) => {}
    }
    let Some(own) = world.etcd.hash else { return Verdict::Wait(Reason::Settling) };
    let initial_members = lineage.claim.founders.len();
    let (mut present, mut lags) = (1, false);
    for (node, peer_state) in world.peer_states() {
        let runs = lineage.initial_member(node).is_some()
            && peer_state.is_committed_to(lineage.claim.nonce)
            && peer_state.etcd == EtcdState::Gated;
        if !runs {
            continue;
        }
        match peer_state.hash {
            Some(hash) if hash == own => present += 1,
            Some(hash) if (hash.revision, hash.compacted) == (own.revision, own.compacted) => {
                return Verdict::Wait(Reason::HashesDiffer);
            }
            _ => lags = true,
        }
    }
    // A lagging or partitioned member delays the others only briefly.
    if lags && world.now.since(latest_change(world, lineage)) < STRAGGLER_TIMEOUT {
        return Verdict::Wait(Reason::Settling);
    }
    if !quorum::reached(present, initial_members) {
        return Verdict::Wait(Reason::GatedMissing { present, needed: quorum::majority(initial_members) });
    }
    write_live(world, lineage)
}

fn write_live(world: &World, lineage: &Lineage) -> Verdict {
    let position =
        lineage.claim.founders.iter().position(|initial_member| Some(initial_member.node) == world.node()).unwrap_or(0);
    let (nonce, _) = nonces(world);
    let live = Lineage {
        state: LineageState::Live,
        members: initial_member_list(world, lineage),
        ending: None,
        pinned: None,
        ..lineage.next(Nonce(nonce))
    };
    if !world.policy.has_store {
        return Verdict::Idle;
    }
    let Some((stored, version)) = world.stored_lineage() else { return Verdict::Wait(store::wait_reason(world)) };
    if stored.nonce != lineage.nonce {
        return Verdict::Wait(Reason::ClaimNotInStore);
    }
    let steady = latest_change(world, lineage);
    if world.now.since(steady) < stagger(position) {
        return Verdict::Wait(Reason::AnothersTurn(lineage.claim.founders[0].node));
    }
    Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(live) })
}

/// Returns when an initial member last changed state.
fn latest_change(world: &World, lineage: &Lineage) -> crate::base::time::Moment {
    let initial_members =
        lineage.claim.founders.iter().filter_map(|initial_member| world.peers.get(&initial_member.node));
    initial_members.map(|peer| peer.steady_since).max().unwrap_or(world.lineage_since).max(world.lineage_since)
}

fn initial_member_list(world: &World, lineage: &Lineage) -> Vec<StoredMember> {
    let is_bootstrap = lineage.claim.kind == ClaimKind::Birth;
    let of = |initial_member: &InitialMember| {
        let reported = world.peers.get(&initial_member.node).and_then(|peer| peer.word.as_ref());
        let own = Some(initial_member.node) == world.node();
        StoredMember {
            node: Some(initial_member.node),
            member: lineage.initial_member_id(initial_member),
            peer_url: initial_member.peer_url.clone(),
            instance: if own {
                world.me.instance.clone()
            } else {
                reported.and_then(|peer_state| peer_state.instance.clone())
            },
            launch: if own {
                world.me.launch.clone()
            } else {
                reported.and_then(|peer_state| peer_state.launch.clone())
            },
            machine: if own {
                Some(world.me.machine.clone())
            } else {
                reported.map(|peer_state| peer_state.machine.clone())
            },
            mounted: if own { world.me.mounted } else { reported.is_some_and(|peer_state| peer_state.mounted) },
            learner: false,
            started: is_bootstrap || own || reported.is_some_and(|peer_state| peer_state.etcd != EtcdState::Stopped),
        }
    };
    lineage.claim.founders.iter().map(of).collect()
}
