//! Retries a stalled bootstrap or restore by claiming the next epoch.
//!
//! A forming epoch has served no client, so its initial members need not be proved lost. The new initial members must
//! never have served clients, and no reachable node may have become a member.

use crate::base::id::Nonce;
use crate::base::time::Moment;
use crate::decision::action::{Action, Kind};
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, Process, World};
use crate::protocol::query::{candidates, health, node_state, nonces, restore_point, store};
use crate::protocol::step::stagger;
use crate::state::epoch_end::AfterPause;
use crate::state::lineage::{Claim, ClaimKind, Lineage, LineageState, Source};
use crate::state::node_state::{EtcdState, NodeState};
use std::time::Duration;

/// Returns when any initial member last made progress. Becoming unreachable is a change of state, but not progress.
fn last_progress(world: &World, lineage: &Lineage) -> Moment {
    let others = world.live_peers().filter(|(node, _)| lineage.initial_member(*node).is_some());
    let others = others.map(|(_, peer)| peer.steady_since).max().unwrap_or(world.lineage_since);
    let started = match world.etcd.process {
        Process::Running { since, .. } => Some(since),
        Process::Absent | Process::Exited { .. } => None,
    };
    others.max(world.lineage_since).max(world.progressed_at.max(started).unwrap_or_default())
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

/// Claims the next epoch if the forming one has stalled or keeps failing, or must restore a different backup.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(lineage) = world.lineage() else { return Verdict::Idle };
    if lineage.state != LineageState::Forming || !candidates::is_eligible(world) {
        return Verdict::Idle;
    }
    let idle = world.now.since(last_progress(world, lineage));
    let failing = world
        .peer_states()
        .find(|(_, peer_state)| peer_state.failed == Some(lineage.claim.nonce))
        .map(|(node, _)| node);
    let requested_backup = requested_source(lineage);
    let source =
        requested_backup.or(lineage.claim.source).map(|source| restore_point::restorable(world, lineage, source));
    let source = match source.transpose() {
        // This node restored its data before the snapshot was damaged, so it keeps the claim's source.
        _ if requested_backup.is_none() && matches!(world.data, Some(DataDir::Member(_))) => lineage.claim.source,
        Ok(source) => source,
        Err(reason) => return Verdict::Wait(reason),
    };
    if let Some(reason) = source.and_then(|source| restore_point::auth_veto(world, source)) {
        return Verdict::Wait(reason);
    }
    let has_new_source = source != lineage.claim.source;
    let failed = failing.is_some() || has_new_source;
    let timeout = stall_timeout(world, lineage);
    let is_initial_member = world.node().is_some_and(|me| lineage.initial_member(me).is_some());
    if idle < timeout && !failed {
        return if is_initial_member {
            Verdict::Idle
        } else {
            Verdict::Wait(Reason::ClaimUnderWay { epoch: lineage.epoch, patience: timeout.saturating_sub(idle) })
        };
    }
    if let Some((node, _)) =
        world.peer_states().find(|(_, peer_state)| peer_state.has_epoch_data(lineage.lineage, lineage.epoch))
    {
        return Verdict::Wait(Reason::EpochHasData(node));
    }
    let unreported: Vec<_> = world.live_peers().filter(|(_, peer)| peer.word.is_none()).map(|(node, _)| node).collect();
    if !unreported.is_empty() {
        return Verdict::Wait(Reason::WordsMissing(unreported));
    }
    let is_bootstrap = lineage.claim.kind == ClaimKind::Birth;
    let needed = if is_bootstrap { world.size() } else { candidates::needed_for_restore(world, lineage) };
    // A failing node is left out if enough others remain, and joins later.
    let healthy = candidates::choose(world, |peer_state| {
        peer_state.is_available() && peer_state.failed != Some(lineage.claim.nonce)
    });
    let initial_members = if healthy.len() >= needed && !has_new_source {
        healthy
    } else {
        candidates::choose(world, NodeState::is_available)
    };
    if initial_members.len() < needed {
        return Verdict::Wait(Reason::NodesMissing { present: initial_members.len(), needed });
    }
    // The same nodes would fail on the same backup in a new epoch, so they keep retrying in this one.
    let is_retrying = failing.is_some() || world.failures.contains_key(&Kind::Restore);
    if is_retrying && is_initial_member && !has_new_source && initial_members == lineage.claim.founders {
        return Verdict::Idle;
    }
    let Some((stored, version)) = world.stored_lineage() else {
        return Verdict::Wait(store::wait_reason(world));
    };
    if stored.nonce != lineage.nonce {
        return Verdict::Wait(Reason::ClaimNotInStore);
    }
    let Some(position) = initial_members.iter().position(|initial_member| Some(initial_member.node) == world.node())
    else {
        return Verdict::Wait(Reason::NoSeat { members: initial_members.len() });
    };
    if idle < timeout + stagger(position) && !(failed && position == 0) {
        return Verdict::Wait(Reason::AnothersTurn(initial_members[0].node));
    }
    let (nonce, random) = nonces(world);
    let claim = Claim {
        nonce: Nonce(random),
        by: initial_members[position].node,
        founders: initial_members,
        source,
        evidence: vec![match failing {
            _ if requested_backup.is_some() => lineage.ending.as_ref().map(ToString::to_string).unwrap_or_default(),
            _ if has_new_source => {
                "the snapshot is damaged; an older one and its deltas reach the same revision".to_owned()
            }
            Some(node) => format!("node {node} repeatedly failed to restore (attempt {})", lineage.claim.nonce),
            None => format!("attempt {} made no progress for {} s", lineage.claim.nonce, idle.as_secs()),
        }],
        ..lineage.claim.clone()
    };
    let mut next = lineage.next_epoch(Nonce(nonce), claim);
    if let (Some(AfterPause::Restore(requested)), Some(source)) =
        (next.ending.as_mut().map(|request| &mut request.next), source)
    {
        *requested = source;
    }
    Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(next) })
}
