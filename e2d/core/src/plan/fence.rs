//! Fences a member whose epoch has been superseded (S16).
//!
//! etcd stops as soon as a newer epoch is known. The data is kept until that epoch is live, because a replacement claim
//! may need it. Data with writes that the newer epoch lacks is kept for an operator if its cluster still had quorum, and
//! otherwise until a node of the newer epoch is reachable.

use crate::base::id::Epoch;
use crate::decision::action::{Action, Refusal, StopReason};
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, World};
use crate::protocol::query::membership;
use crate::protocol::step::retire;
use crate::state::lineage::{Lineage, LineageState};
use crate::state::local_state::{Membership, Phase, State};

/// Stops etcd if a newer epoch or a conflicting claim is known, and retires the node ID once the local data is no
/// longer needed.
///
/// This keeps a member that missed a restore from serving its old data (S16). Claims conflict if the lineage object has
/// this member's epoch number, but from a different bootstrap or restore.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(membership) = world.state.place else { return Verdict::Idle };

    // A stopped member refuses to start if the backup store belongs to another cluster.
    if let Some(refusal) = other_lineage(world) {
        return refusal;
    }
    let Some(lineage) = world.lineage().filter(|lineage| lineage.lineage == membership.lineage) else {
        return Verdict::Idle;
    };

    let is_superseded = lineage.epoch > membership.epoch;
    let claims_conflict = lineage.epoch == membership.epoch && lineage.claim.nonce != membership.claim;
    if !is_superseded && !claims_conflict {
        if let Some(newer) = world.newer_epoch_in_backups() {
            return on_newer_backups(world, membership.epoch, newer);
        }

        // Without a backup store, bootstrap votes can diverge. If most voters ended up in another cluster, this one can
        // never reach quorum.
        if safety::has_majority_left(world, lineage) {
            return retire(world, "a majority of the members has bootstrapped another cluster".to_owned());
        }
        return Verdict::Idle;
    }

    if world.runs().is_some() {
        return Verdict::Act(Action::Stop { why: StopReason::Fenced { ours: membership.epoch, known: lineage.epoch } });
    }

    // An initial member that never served clients is left to later decisions: `start_epoch` joins the new claim, and
    // `claim` replaces it if it stalls.
    let is_in_new_claim = world.node().is_some_and(|me| lineage.initial_member(me).is_some());
    let never_served = world.state.phase == Phase::Founding && !world.state.opened;
    let may_rejoin_claim = never_served && lineage.state == LineageState::Forming && (is_in_new_claim || is_superseded);
    if may_rejoin_claim {
        return Verdict::Idle;
    }

    // Neither claim is newer, so etcd stays stopped and the data is kept.
    if claims_conflict {
        return Verdict::Wait(Reason::ClaimsConflict(membership.epoch));
    }
    keep_or_retire(world, lineage, &membership)
}

/// Stops a member that would otherwise rewrite the lost lineage object with its own, older epoch. The data stays,
/// because only that object can show what the newer epoch has restored.
fn on_newer_backups(world: &World, ours: Epoch, newer: Epoch) -> Verdict {
    if world.runs().is_some() {
        return Verdict::Act(Action::Stop { why: StopReason::Fenced { ours, known: newer } });
    }
    record_quorum(world, ours, newer).unwrap_or(Verdict::Wait(Reason::LineageVanished))
}

/// Records on disk that the fenced cluster still had quorum, so that its writes are also kept after a restart.
fn record_quorum(world: &World, ours: Epoch, newer: Epoch) -> Option<Verdict> {
    if !world.epoch_end.had_quorum || world.state.because.is_some() {
        return None;
    }

    let because = Some(format!("fenced by epoch {newer} while epoch {ours} had quorum"));
    Some(Verdict::Act(Action::Remember(Box::new(State { because, ..world.state.clone() }))))
}

/// Keeps the data of a superseded epoch while it may be needed, and then retires the node ID. etcd is already stopped.
fn keep_or_retire(world: &World, lineage: &Lineage, membership: &Membership) -> Verdict {
    let ours = membership.epoch;
    let newer = lineage.epoch;
    let unsaved = unsaved_writes(world, lineage, membership);

    let is_kept_for_operator = world.state.because.is_some();
    if unsaved.is_some()
        && let Some(verdict) = record_quorum(world, ours, newer)
    {
        return verdict;
    }

    if lineage.state == LineageState::Forming {
        return Verdict::Wait(Reason::NewerEpochForms(newer));
    }

    if let Some(reason) = unsaved {
        let reaches_newer_epoch = world.peer_states().any(|(_, state)| state.has_epoch_data(lineage.lineage, newer));
        if is_kept_for_operator || !reaches_newer_epoch {
            return Verdict::Wait(reason);
        }
    }

    retire(world, format!("local data is from epoch {ours}, but epoch {newer} is {}", lineage.state))
}

/// Returns the reason to keep the local data, if it has or may have writes that the newer epoch lacks.
fn unsaved_writes(world: &World, lineage: &Lineage, membership: &Membership) -> Option<Reason> {
    if world.state.phase != Phase::Member || !matches!(world.data, Some(DataDir::Member(_))) {
        return None;
    }
    let restored = lineage.sources().find(|source| source.epoch == membership.epoch).map(|source| source.revision);
    let revision = world.epoch_end.disk_revision;
    let has_more = revision.is_none_or(|revision| Some(revision) > restored);
    has_more.then_some(Reason::FencedWithWrites { ours: membership.epoch, newer: lineage.epoch, revision, restored })
}

/// Refuses to start when the store holds another lineage than the disk. A running member is not stopped.
fn other_lineage(world: &World) -> Option<Verdict> {
    let membership = world.state.place?;
    let (stored, _) = world.stored_lineage()?;

    let differs = stored.lineage != membership.lineage && !membership::lacks_lineage(&membership);
    let is_stopped_member = world.runs().is_none() && matches!(world.state.phase, Phase::Member | Phase::Sealed);
    if !differs || !is_stopped_member {
        return None;
    }

    let why = Refusal::OtherLineage { disk: membership.lineage.to_string(), store: stored.lineage.to_string() };
    Some(Verdict::Act(Action::Refuse { why }))
}
