//! Starts an initial member of a new epoch (S1, S7, S8, S9).
//!
//! Bootstrap: all initial members commit durably, the epoch goes live, and only then does etcd start. Restore: each
//! restores the same snapshot and starts gated, that is, closed to clients. The epoch goes live once a majority has
//! matching keyspace hashes. Each member then restarts for clients, followers first.
//!
//! Limitation: those two starts and the hash between them are why goal T6 is missed. Hashing and writing the restore
//! marker offline would save one start, but the epoch would go live before etcd is known to run on the data.

use crate::action::{Action, Cluster, Launch, Refusal, StopReason};
use crate::id::{NodeId, Nonce};
use crate::lineage::{ClaimKind, Founder, Lineage, LineageState, Recorded};
use crate::memory::{Phase, Place, State};
use crate::observe::{DataDir, ExitCause, Gate, Process, World};
use crate::query::{health, nonces, store};
use crate::reason::Reason;
use crate::step::{retire, stagger, startup};
use crate::verdict::Verdict;
use crate::vow::Vow;
use crate::word::{EtcdWord, Word};
use crate::{quorum, safety};
use std::time::Duration;

/// How long to wait for slower initial members once a majority is ready.
const STRAGGLER_TIMEOUT: Duration = Duration::from_secs(5);

/// How soon a started member reports that it serves, unless it is still loading.
const REPORT_DELAY: Duration = Duration::from_secs(2);

/// The maximum age of the store read which shows that an epoch is still forming.
const MAX_READ_AGE: Duration = Duration::from_secs(2);

/// Considers the next step for a node that the current claim names as an initial member.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let (Some(me), Some(lineage)) = (world.node(), world.lineage()) else { return Verdict::Idle };
    let Some(founder) = lineage.founder(me) else { return Verdict::Idle };
    // The claim may name another machine with a copy of this disk.
    let meant = safety::host(&founder.peer_url) == safety::host(&world.me.peer_url);
    let promised = world.state.place.is_some_and(|place| place.claim == lineage.claim.nonce);
    if !meant && matches!(world.state.phase, Phase::Empty | Phase::Founding) {
        return match world.state.place.filter(|_| promised && lineage.state == LineageState::Live) {
            Some(place) => startup::on_moved_disk(world, &place, &founder.peer_url),
            // The member may have been replaced since.
            None if lineage.state == LineageState::Live && lineage.recorded(me).is_none() => Verdict::Idle,
            None => Verdict::Wait(Reason::Elsewhere(founder.peer_url.clone())),
        };
    }
    match (world.state.phase, lineage.state) {
        (Phase::Empty | Phase::Founding, LineageState::Forming) if !promised => promise(world, lineage, founder),
        // This node is late for a restore, but still in the member list. A bootstrap cannot get here, because it waits
        // for all its members.
        (Phase::Empty | Phase::Founding, LineageState::Live)
            if !promised && lineage.recorded(me).is_some_and(|member| !member.started) =>
        {
            promise(world, lineage, founder)
        }
        (Phase::Founding, _) if promised => advance(world, lineage, founder),
        (Phase::Member, LineageState::Live) if promised => reopen(world, lineage),
        _ => Verdict::Idle,
    }
}

/// Durably commits to the claim, once this node has read it from the store.
fn promise(world: &World, lineage: &Lineage, founder: &Founder) -> Verdict {
    if world.policy.has_store
        && let Some(wait) = not_in_our_store(world, lineage)
    {
        return wait;
    }
    // A node that has since voted for another set would count in two majorities.
    if !world.policy.has_store
        && lineage.claim.kind == ClaimKind::Birth
        && world.state.vows.last().map(Vow::founds) != Some((lineage.lineage, lineage.claim.nonce))
    {
        return Verdict::Wait(Reason::VowedToOthers);
    }
    if world.runs().is_some() {
        let ours = world.state.place.map_or(lineage.epoch, |place| place.epoch);
        return Verdict::Act(Action::Stop { why: StopReason::Fenced { ours, known: lineage.epoch } });
    }
    if let Some(DataDir::Member(_) | DataDir::Unreadable(_) | DataDir::Unlogged(_)) = world.data {
        return safety::prove_never_served(world)
            .map_or(Verdict::Wait(Reason::UnexpectedData), |evidence| Verdict::Act(Action::Quarantine(evidence)));
    }
    let place = Place {
        lineage: lineage.lineage,
        epoch: lineage.epoch,
        claim: lineage.claim.nonce,
        cluster: lineage.cluster_id(),
        member: lineage.founder_member(founder),
        archive: lineage.claim.source.map(|source| source.archive),
    };
    let state = State {
        phase: Phase::Founding,
        place: Some(place),
        ran: false,
        opened: false,
        seal: None,
        ..world.state.clone()
    };
    Verdict::Act(Action::Remember(Box::new(state)))
}

/// Returns a wait until this node's own store read shows the claim (see `shared_store`).
fn not_in_our_store(world: &World, lineage: &Lineage) -> Option<Verdict> {
    if world.store_view().is_none() {
        return Some(Verdict::Wait(store::wait_reason(world)));
    }
    let stored = world.stored().is_some_and(|(stored, _)| stored.claim.nonce == lineage.claim.nonce);
    (!stored).then_some(Verdict::Wait(Reason::ClaimNotInStore))
}

/// Advances from the commitment to the first start and a live epoch.
fn advance(world: &World, lineage: &Lineage, founder: &Founder) -> Verdict {
    let birth = lineage.claim.kind == ClaimKind::Birth;
    let live = lineage.state == LineageState::Live;
    let has_data = matches!(world.data, Some(DataDir::Member(_)));
    if let (None, Some(DataDir::Unreadable(what) | DataDir::Unlogged(what))) = (world.runs(), &world.data) {
        return on_unreadable_data(world, lineage, what);
    }
    if live && world.runs().is_none() && is_deserted(world, lineage) {
        return retire(world, "this initial member never started, and no other member has data".to_owned());
    }
    // A removed member must not restore: the claim's snapshot may be pruned or damaged by now.
    let member = lineage.founder_member(founder);
    if live && !world.state.ran && !has_data && lineage.members.iter().all(|listed| listed.member != member) {
        return retire(world, format!("initial member {member} was removed from the cluster before it started"));
    }
    match world.runs() {
        Some(Gate::Open) => became_member(world),
        Some(Gate::Gated) if live => reopen(world, lineage),
        Some(Gate::Gated) => agree(world, lineage),
        None if birth && !live => all_promised(world, lineage),
        None if !birth && !has_data => Verdict::Act(Action::Restore {
            source: match lineage.claim.source {
                Some(source) => source,
                None => return Verdict::Idle,
            },
            launch: Box::new(launch(world, lineage, founder, Gate::Gated)),
        }),
        None => {
            let gate = if live { Gate::Open } else { Gate::Gated };
            start(world, lineage, founder, gate)
        }
    }
}

/// Returns whether this node never ran in the epoch and no other member has data.
fn is_deserted(world: &World, lineage: &Lineage) -> bool {
    !world.state.ran && safety::others_have_nothing(world, lineage)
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
    let mut stored = world.stored().into_iter().filter(|_| is_recent).map(|(stored, _)| stored);
    let forms = stored.any(|stored| stored.state == LineageState::Forming && stored.claim.nonce == claim);
    !world.state.opened && (forms || lineage.claim.founders.len() == 1)
}

/// Starts etcd after the startup check (S11). The check is skipped for a bootstrap that this process committed to,
/// because no member can have run before.
fn start(world: &World, lineage: &Lineage, founder: &Founder, gate: Gate) -> Verdict {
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
    Verdict::Act(Action::Start(Box::new(launch(world, lineage, founder, gate))))
}

fn launch(world: &World, lineage: &Lineage, founder: &Founder, gate: Gate) -> Launch {
    let member = lineage.founder_member(founder);
    let place = Place {
        lineage: lineage.lineage,
        epoch: lineage.epoch,
        claim: lineage.claim.nonce,
        cluster: lineage.cluster_id(),
        member,
        archive: lineage.claim.source.map(|source| source.archive),
    };
    Launch {
        name: world.name(),
        place,
        cluster: Cluster::New,
        members: lineage.initial_cluster(),
        token: lineage.token(),
        gate,
        compares: health::others_serve(world, &place),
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
fn all_promised(world: &World, lineage: &Lineage) -> Verdict {
    let me = world.node();
    let missing: Vec<NodeId> = lineage
        .claim
        .founders
        .iter()
        .map(|founder| founder.node)
        .filter(|node| Some(*node) != me)
        .filter(|node| !world.words().any(|(id, word)| id == *node && word.founds(lineage.claim.nonce)))
        .collect();
    if !missing.is_empty() {
        return Verdict::Wait(Reason::FoundersMissing(missing));
    }
    write_live(world, lineage)
}

/// Restore: marks the epoch live once a gated majority serves with matching hashes.
fn agree(world: &World, lineage: &Lineage) -> Verdict {
    if !world.serves() {
        return Verdict::Wait(health::no_read_reason(world));
    }
    let Some(archive) = lineage.claim.source.map(|source| source.archive) else { return Verdict::Idle };
    match world.etcd.marked {
        Some(false) if world.leads() => return Verdict::Act(Action::MarkRestored { archive }),
        None | Some(false) => return Verdict::Wait(Reason::Settling),
        Some(true) => {}
    }
    let Some(own) = world.etcd.hash else { return Verdict::Wait(Reason::Settling) };
    let founders = lineage.claim.founders.len();
    let (mut present, mut lags) = (1, false);
    for (node, word) in world.words() {
        let runs = lineage.founder(node).is_some() && word.founds(lineage.claim.nonce) && word.etcd == EtcdWord::Gated;
        if !runs {
            continue;
        }
        match word.hash {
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
    if !quorum::reached(present, founders) {
        return Verdict::Wait(Reason::GatedMissing { present, needed: quorum::majority(founders) });
    }
    write_live(world, lineage)
}

fn write_live(world: &World, lineage: &Lineage) -> Verdict {
    let position = lineage.claim.founders.iter().position(|founder| Some(founder.node) == world.node()).unwrap_or(0);
    let (nonce, _) = nonces(world);
    let live = Lineage {
        state: LineageState::Live,
        members: record_of_founders(world, lineage),
        ending: None,
        pinned: None,
        ..lineage.next(Nonce(nonce))
    };
    if !world.policy.has_store {
        return Verdict::Idle;
    }
    let Some((stored, version)) = world.stored() else { return Verdict::Wait(store::wait_reason(world)) };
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
fn latest_change(world: &World, lineage: &Lineage) -> crate::time::Moment {
    let founders = lineage.claim.founders.iter().filter_map(|founder| world.peers.get(&founder.node));
    founders.map(|peer| peer.steady_since).max().unwrap_or(world.lineage_since).max(world.lineage_since)
}

fn record_of_founders(world: &World, lineage: &Lineage) -> Vec<Recorded> {
    let birth = lineage.claim.kind == ClaimKind::Birth;
    let of = |founder: &Founder| {
        let reported = world.peers.get(&founder.node).and_then(|peer| peer.word.as_ref());
        let own = Some(founder.node) == world.node();
        Recorded {
            node: Some(founder.node),
            member: lineage.founder_member(founder),
            peer_url: founder.peer_url.clone(),
            instance: if own { world.me.instance.clone() } else { reported.and_then(|word| word.instance.clone()) },
            launch: if own { world.me.launch.clone() } else { reported.and_then(|word| word.launch.clone()) },
            machine: if own { Some(world.me.machine.clone()) } else { reported.map(|word| word.machine.clone()) },
            mounted: if own { world.me.mounted } else { reported.is_some_and(|word| word.mounted) },
            learner: false,
            started: birth || own || reported.is_some_and(|word| word.etcd != EtcdWord::Stopped),
        }
    };
    lineage.claim.founders.iter().map(of).collect()
}

/// Restarts a gated member for clients: at once while no client is served, otherwise as a rolling restart with the
/// leader last (S4).
fn reopen(world: &World, lineage: &Lineage) -> Verdict {
    if world.runs() != Some(Gate::Gated) {
        return Verdict::Idle;
    }
    if !world.state.opened || world.state.phase != Phase::Member {
        let home = Some(world.me.peer_url.clone());
        let state = State { opened: true, phase: Phase::Member, home, ..world.state.clone() };
        return Verdict::Act(Action::Remember(Box::new(state)));
    }
    let leads = |word: &Word| word.progress.is_some_and(|progress| progress.leads);
    let earlier = |node: NodeId, word: &Word| world.leads() || (Some(node) < world.node() && !leads(word));
    let reopens = |node: NodeId, word: &Word| {
        let founds = lineage.founder(node).is_some() && word.founds(lineage.claim.nonce);
        founds && (word.etcd == EtcdWord::Gated || word.phase == Phase::Member) && !word.serves_clients()
    };
    let founders = u32::try_from(lineage.claim.founders.len()).unwrap_or(1);
    // Loading time grows with the data, so it gets a long timeout. A member that responds without serving may be stuck,
    // so it gets a short one.
    let is_worth_it = |node: NodeId, word: &Word| {
        let patience = if word.progress.is_none() { health::SLOW_STEP_TIMEOUT } else { STRAGGLER_TIMEOUT * founders };
        let since = world.peers.get(&node).map_or(world.lineage_since, |peer| peer.steady_since);
        world.now.since(since.max(world.lineage_since)) < patience
    };
    let is_waited_for =
        |node: NodeId, word: &Word| reopens(node, word) && earlier(node, word) && is_worth_it(node, word);
    let may_serve = |founder: &Founder| match world.words().find(|(node, _)| *node == founder.node) {
        Some((node, reported)) => {
            let since = world.peers.get(&node).map_or(world.now, |peer| peer.steady_since);
            let may_yet_report = reported.progress.is_none() && world.now.since(since) < REPORT_DELAY;
            reported.founds(lineage.claim.nonce)
                && reported.etcd == EtcdWord::Open
                && (reported.serves() || may_yet_report)
        }
        None => {
            Some(founder.node) != world.node() && lineage.recorded(founder.node).is_none_or(|member| member.started)
        }
    };
    let is_served = lineage.claim.founders.iter().any(may_serve);
    if is_served && world.words().any(|(node, word)| is_waited_for(node, word)) {
        return Verdict::Wait(Reason::OthersReopen);
    }
    Verdict::Act(Action::Stop { why: StopReason::Reopen })
}
