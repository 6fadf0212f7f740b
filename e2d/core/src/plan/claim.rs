//! Retries a stalled bootstrap or restore by claiming the next epoch.
//!
//! A forming epoch has served no client, so its initial members need not be proved lost. The new initial members must
//! never have served clients, and no reachable node may have become a member.

use crate::base::id::{NodeId, Nonce};
use crate::base::time::Moment;
use crate::decision::action::{Action, Kind};
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, Process, World};
use crate::protocol::query::{candidates, health, loss, node_state, nonces, restore_point, store};
use crate::protocol::step::stagger;
use crate::state::epoch_end::AfterPause;
use crate::state::lineage::{Claim, ClaimKind, InitialMember, Lineage, LineageState, Source};
use crate::state::node_state::{EtcdState, NodeState};
use std::time::Duration;

/// Returns when any initial member last made progress. Becoming unreachable is a change of state, but not progress.
fn last_progress(world: &World, lineage: &Lineage) -> Moment {
    let peers = world.live_peers().filter(|(node, _)| lineage.initial_member(*node).is_some());
    let peer_progress = peers.map(|(_, peer)| peer.steady_since).max().unwrap_or(world.lineage_since);

    let etcd_started = match world.etcd.process {
        Process::Running { since, .. } => Some(since),
        Process::Absent | Process::Exited { .. } => None,
    };
    let own_progress = world.progressed_at.max(etcd_started).unwrap_or_default();

    peer_progress.max(world.lineage_since).max(own_progress)
}

/// Returns whether an initial member is restoring, loading or hashing its data.
fn is_in_slow_step(world: &World, lineage: &Lineage) -> bool {
    let own = node_state::own_state(world);
    let me = world.node().map(|node| (node, &own));
    let is_loading = |peer_state: &NodeState| {
        peer_state.progress.is_none_or(|progress| progress.serves && peer_state.hash.is_none())
    };
    let is_busy = |peer_state: &NodeState| {
        peer_state.restored_bytes.is_some() || (peer_state.etcd == EtcdState::Gated && is_loading(peer_state))
    };
    world
        .peer_states()
        .chain(me)
        .any(|(node, peer_state)| lineage.initial_member(node).is_some() && is_busy(peer_state))
}

/// Returns how long the claim may go without progress.
fn stall_timeout(world: &World, lineage: &Lineage) -> Duration {
    if is_in_slow_step(world, lineage) { health::SLOW_STEP_TIMEOUT } else { world.policy.claim_patience }
}

/// Returns whether the claim has made no progress for long enough to be replaced.
pub(crate) fn is_stalled(world: &World, lineage: &Lineage) -> bool {
    world.now.since(last_progress(world, lineage)) >= stall_timeout(world, lineage)
}

/// Returns the backup that an operator has requested instead of the claim's.
pub(crate) fn requested_source(lineage: &Lineage) -> Option<Source> {
    lineage.ending.as_ref().and_then(|request| match request.next {
        AfterPause::Restore(source) if lineage.claim.source != Some(source) => Some(source),
        _ => None,
    })
}

/// What this node observes of the bootstrap or restore that the current claim started.
struct Attempt {
    /// The time since any initial member made progress.
    idle: Duration,
    timeout: Duration,
    /// A peer that reports repeated failures under this claim.
    failing_peer: Option<NodeId>,
    /// The backup that a new claim would restore; `None` for a bootstrap.
    next_source: Option<Source>,
    /// Whether `next_source` differs from the current claim's backup.
    has_new_source: bool,
}

impl Attempt {
    fn observe(world: &World, lineage: &Lineage) -> Result<Self, Reason> {
        let next_source = choose_source(world, lineage)?;
        if let Some(source) = next_source
            && let Some(veto) = restore_point::auth_veto(world, source)
        {
            return Err(veto);
        }

        let failing_peer = world.peer_states().find(|(_, state)| state.failed == Some(lineage.claim.nonce));
        Ok(Self {
            idle: world.now.since(last_progress(world, lineage)),
            timeout: stall_timeout(world, lineage),
            failing_peer: failing_peer.map(|(node, _)| node),
            next_source,
            has_new_source: next_source != lineage.claim.source,
        })
    }

    fn has_failed(&self) -> bool {
        self.failing_peer.is_some() || self.has_new_source
    }
}

/// Retries a bootstrap or restore by claiming the next epoch, if the current attempt has stalled, keeps failing, or
/// must restore a different backup.
///
/// Applies only while the epoch is forming, and only on a node that is empty or has never served clients. `Idle` lets
/// the later decisions run, which is how an initial member continues the current attempt.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(lineage) = world.lineage() else { return Verdict::Idle };
    if lineage.state != LineageState::Forming || !candidates::is_eligible(world) {
        return Verdict::Idle;
    }

    let attempt = match Attempt::observe(world, lineage) {
        Ok(attempt) => attempt,
        Err(reason) => return Verdict::Wait(reason),
    };
    let is_initial_member = world.node().is_some_and(|me| lineage.initial_member(me).is_some());

    let may_still_succeed = attempt.idle < attempt.timeout && !attempt.has_failed();
    if may_still_succeed {
        if is_initial_member {
            return Verdict::Idle;
        }
        let remaining = attempt.timeout.saturating_sub(attempt.idle);
        return Verdict::Wait(Reason::ClaimUnderWay { epoch: lineage.epoch, patience: remaining });
    }

    // A peer that has already become a member of this epoch may have served clients.
    if let Err(reason) = check_no_peer_has_data(world, lineage) {
        return Verdict::Wait(reason);
    }
    let initial_members = match choose_initial_members(world, lineage, &attempt) {
        Ok(initial_members) => initial_members,
        Err(reason) => return Verdict::Wait(reason),
    };

    // The same nodes would fail on the same backup in a new epoch, so they keep retrying in this one.
    let is_retrying = attempt.failing_peer.is_some() || world.failures.contains_key(&Kind::Restore);
    let changes_nothing = !attempt.has_new_source && initial_members == lineage.claim.founders;
    if is_retrying && is_initial_member && changes_nothing {
        return Verdict::Idle;
    }

    replace_claim(world, lineage, &attempt, initial_members)
}

/// Chooses the backup for a new claim: the operator's or else the current one, or its substitute if it is damaged.
fn choose_source(world: &World, lineage: &Lineage) -> Result<Option<Source>, Reason> {
    let requested = requested_source(lineage);

    // A node that has already restored its data keeps the claim's source, even if the snapshot was damaged since.
    let has_data = matches!(world.data, Some(DataDir::Member(_)));
    if requested.is_none() && has_data {
        return Ok(lineage.claim.source);
    }

    let Some(source) = requested.or(lineage.claim.source) else { return Ok(None) };
    restore_point::restorable(world, lineage, source).map(Some)
}

/// Checks that every reachable peer has reported its state, and that none has data of the forming epoch.
fn check_no_peer_has_data(world: &World, lineage: &Lineage) -> Result<(), Reason> {
    let peer_with_data = world.peer_states().find(|(_, state)| state.has_epoch_data(lineage.lineage, lineage.epoch));
    if let Some((node, _)) = peer_with_data {
        return Err(Reason::EpochHasData(node));
    }
    loss::all_reported(world)
}

fn choose_initial_members(world: &World, lineage: &Lineage, attempt: &Attempt) -> Result<Vec<InitialMember>, Reason> {
    let is_bootstrap = lineage.claim.kind == ClaimKind::Birth;
    let needed = if is_bootstrap { world.size() } else { candidates::needed_for_restore(world, lineage) };

    // A failing node is left out if enough others remain, and joins later.
    let healthy = candidates::choose(world, |state| state.is_available() && state.failed != Some(lineage.claim.nonce));
    if healthy.len() >= needed && !attempt.has_new_source {
        return Ok(healthy);
    }

    let available = candidates::choose(world, NodeState::is_available);
    if available.len() < needed {
        return Err(Reason::NodesMissing { present: available.len(), needed });
    }
    Ok(available)
}

/// Replaces a stalled or failed bootstrap or restore (`attempt`) by claiming the next epoch for `initial_members`.
///
/// Returns a conditional write of the lineage object. Waits instead if the store's object is not the one that this node
/// knows, if this node is not among `initial_members`, or if its turn has not come.
fn replace_claim(world: &World, lineage: &Lineage, attempt: &Attempt, initial_members: Vec<InitialMember>) -> Verdict {
    let Some((stored, version)) = world.stored_lineage() else { return Verdict::Wait(store::wait_reason(world)) };
    if stored.nonce != lineage.nonce {
        return Verdict::Wait(Reason::ClaimNotInStore);
    }

    let Some(position) = initial_members.iter().position(|member| Some(member.node) == world.node()) else {
        return Verdict::Wait(Reason::NoSeat { members: initial_members.len() });
    };

    // Candidates claim in turn. After a failure, the first one need not wait for the timeout.
    let turn_has_come = attempt.idle >= attempt.timeout + stagger(position);
    let may_claim_early = attempt.has_failed() && position == 0;
    if !turn_has_come && !may_claim_early {
        return Verdict::Wait(Reason::AnothersTurn(initial_members[0].node));
    }

    let (nonce, claim_nonce) = nonces(world);
    let claim = Claim {
        nonce: Nonce(claim_nonce),
        by: initial_members[position].node,
        founders: initial_members,
        source: attempt.next_source,
        evidence: vec![describe_failure(lineage, attempt)],
        ..lineage.claim.clone()
    };
    let mut next = lineage.next_epoch(Nonce(nonce), claim);

    // Keep an operator's restore request in line with the backup that was chosen. If they differed, it would look like
    // a new request and replace this claim too.
    if let Some(request) = &mut next.ending
        && let AfterPause::Restore(requested) = &mut request.next
        && let Some(source) = attempt.next_source
    {
        *requested = source;
    }

    Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(next) })
}

/// Describes why the current claim is replaced, as the new claim's evidence.
fn describe_failure(lineage: &Lineage, attempt: &Attempt) -> String {
    if let Some(request) = &lineage.ending
        && requested_source(lineage).is_some()
    {
        return request.to_string();
    }
    if attempt.has_new_source {
        return "the snapshot is damaged; an older one and its deltas reach the same revision".to_owned();
    }

    match attempt.failing_peer {
        Some(node) => format!("node {node} repeatedly failed to restore (attempt {})", lineage.claim.nonce),
        None => format!("attempt {} made no progress for {} s", lineage.claim.nonce, attempt.idle.as_secs()),
    }
}
