//! Retries a stalled bootstrap or restore by claiming the next epoch.
//!
//! A forming epoch has served no client, so its initial members need not be proved lost. The new initial members must
//! never have served clients, and no reachable node may have become a member.

use crate::action::{Action, Kind};
use crate::ending::Next;
use crate::id::Nonce;
use crate::lineage::{Claim, ClaimKind, Lineage, LineageState, Source};
use crate::observe::{DataDir, Process, World};
use crate::query::{candidates, health, node_state, nonces, restore_point, store};
use crate::reason::Reason;
use crate::step::stagger;
use crate::time::Moment;
use crate::verdict::Verdict;
use crate::word::{EtcdWord, Word};
use std::time::Duration;

/// Returns when any initial member last made progress. Becoming unreachable is a change of state, but not progress.
fn progress(world: &World, lineage: &Lineage) -> Moment {
    let others = world.visible().filter(|(node, _)| lineage.founder(*node).is_some());
    let others = others.map(|(_, peer)| peer.steady_since).max().unwrap_or(world.lineage_since);
    let started = match world.etcd.process {
        Process::Running { since, .. } => Some(since),
        Process::Absent | Process::Exited { .. } => None,
    };
    others.max(world.lineage_since).max(world.progressed_at.max(started).unwrap_or_default())
}

/// Returns whether an initial member is restoring, loading or hashing its data.
fn is_long(world: &World, lineage: &Lineage) -> bool {
    let own = node_state::word(world);
    let me = world.node().map(|node| (node, &own));
    let is_loading = |word: &Word| word.progress.is_none_or(|progress| progress.serves && word.hash.is_none());
    let is_at_it = |word: &Word| word.restored_bytes.is_some() || (word.etcd == EtcdWord::Gated && is_loading(word));
    world.words().chain(me).any(|(node, word)| lineage.founder(node).is_some() && is_at_it(word))
}

/// Returns how long the claim may go without progress.
fn patience(world: &World, lineage: &Lineage) -> Duration {
    if is_long(world, lineage) { health::SLOW_STEP_TIMEOUT } else { world.policy.claim_patience }
}

/// Returns whether the claim has made no progress for long enough to be replaced.
pub(crate) fn is_stalled(world: &World, lineage: &Lineage) -> bool {
    world.now.since(progress(world, lineage)) >= patience(world, lineage)
}

/// Returns the backup that an operator has requested instead of the claim's.
pub(crate) fn requested_source(lineage: &Lineage) -> Option<Source> {
    lineage.ending.as_ref().and_then(|ending| match ending.next {
        Next::Restore(source) if lineage.claim.source != Some(source) => Some(source),
        _ => None,
    })
}

/// Considers replacing a stuck claim.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(lineage) = world.lineage() else { return Verdict::Idle };
    if lineage.state != LineageState::Forming || !candidates::is_free(world) {
        return Verdict::Idle;
    }
    let idle = world.now.since(progress(world, lineage));
    let failing = world.words().find(|(_, word)| word.failed == Some(lineage.claim.nonce)).map(|(node, _)| node);
    let ordered = requested_source(lineage);
    let source = ordered.or(lineage.claim.source).map(|source| restore_point::undamaged(world, lineage, source));
    let source = match source.transpose() {
        // Data that was restored before the damage is still good.
        _ if ordered.is_none() && matches!(world.data, Some(DataDir::Member(_))) => lineage.claim.source,
        Ok(source) => source,
        Err(reason) => return Verdict::Wait(reason),
    };
    if let Some(reason) = source.and_then(|source| restore_point::auth_veto(world, source)) {
        return Verdict::Wait(reason);
    }
    let has_new_source = source != lineage.claim.source;
    let failed = failing.is_some() || has_new_source;
    let patience = patience(world, lineage);
    let founds = world.node().is_some_and(|me| lineage.founder(me).is_some());
    if idle < patience && !failed {
        return if founds {
            Verdict::Idle
        } else {
            Verdict::Wait(Reason::ClaimUnderWay { epoch: lineage.epoch, patience: patience.saturating_sub(idle) })
        };
    }
    if let Some((node, _)) = world.words().find(|(_, word)| word.holds(lineage.lineage, lineage.epoch)) {
        return Verdict::Wait(Reason::EpochHasData(node));
    }
    let unheard: Vec<_> = world.visible().filter(|(_, peer)| peer.word.is_none()).map(|(node, _)| node).collect();
    if !unheard.is_empty() {
        return Verdict::Wait(Reason::WordsMissing(unheard));
    }
    let birth = lineage.claim.kind == ClaimKind::Birth;
    let needed = if birth { world.size() } else { candidates::needed_for_restore(world, lineage) };
    // A failing node is left out if enough others remain, and joins later.
    let able = candidates::choose(world, |word| word.is_free() && word.failed != Some(lineage.claim.nonce));
    let founders =
        if able.len() >= needed && !has_new_source { able } else { candidates::choose(world, Word::is_free) };
    if founders.len() < needed {
        return Verdict::Wait(Reason::NodesMissing { present: founders.len(), needed });
    }
    // The same nodes would fail on the same backup in a new epoch, so they keep retrying in this one.
    let is_retrying = failing.is_some() || world.failures.contains_key(&Kind::Restore);
    if is_retrying && founds && !has_new_source && founders == lineage.claim.founders {
        return Verdict::Idle;
    }
    let Some((stored, version)) = world.stored() else {
        return Verdict::Wait(store::wait_reason(world));
    };
    if stored.nonce != lineage.nonce {
        return Verdict::Wait(Reason::ClaimNotInStore);
    }
    let Some(position) = founders.iter().position(|founder| Some(founder.node) == world.node()) else {
        return Verdict::Wait(Reason::NoSeat { members: founders.len() });
    };
    if idle < patience + stagger(position) && !(failed && position == 0) {
        return Verdict::Wait(Reason::AnothersTurn(founders[0].node));
    }
    let (nonce, random) = nonces(world);
    let claim = Claim {
        nonce: Nonce(random),
        by: founders[position].node,
        founders,
        source,
        evidence: vec![match failing {
            _ if ordered.is_some() => lineage.ending.as_ref().map(ToString::to_string).unwrap_or_default(),
            _ if has_new_source => {
                "the snapshot is damaged; an older one and its deltas reach the same revision".to_owned()
            }
            Some(node) => format!("node {node} repeatedly failed to restore (attempt {})", lineage.claim.nonce),
            None => format!("attempt {} made no progress for {} s", lineage.claim.nonce, idle.as_secs()),
        }],
        ..lineage.claim.clone()
    };
    let mut next = lineage.succeed(Nonce(nonce), claim);
    if let (Some(Next::Restore(requested)), Some(source)) =
        (next.ending.as_mut().map(|ending| &mut ending.next), source)
    {
        *requested = source;
    }
    Verdict::Act(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(next) })
}
