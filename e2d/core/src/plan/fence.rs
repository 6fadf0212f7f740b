//! Fences a member whose epoch has been superseded (S16).
//!
//! etcd stops as soon as a newer epoch is known. The data is kept until that epoch is live, because a replacement claim
//! may need it. Data with writes that the newer epoch lacks is kept for an operator if its cluster still had quorum, and
//! otherwise until a node of the newer epoch is reachable.

use crate::action::{Action, Refusal, StopReason};
use crate::lineage::{Lineage, LineageState};
use crate::memory::{Phase, Place, State};
use crate::observe::{DataDir, World};
use crate::query::membership;
use crate::reason::Reason;
use crate::safety;
use crate::step::retire;
use crate::verdict::Verdict;
use crate::word::Word;

/// Considers whether this disk's epoch is over.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(place) = world.state.place else { return Verdict::Idle };
    if let Some(refusal) = other_lineage(world) {
        return refusal;
    }
    let Some(lineage) = world.lineage().filter(|lineage| lineage.lineage == place.lineage) else {
        return Verdict::Idle;
    };
    let is_newer = lineage.epoch > place.epoch;
    let conflicts = lineage.epoch == place.epoch && lineage.claim.nonce != place.claim;
    if !is_newer && !conflicts {
        return if safety::is_outvoted(world, lineage) {
            retire(world, "a majority of the members has bootstrapped another cluster".to_owned())
        } else {
            Verdict::Idle
        };
    }
    // An initial member that never served either joins the new claim (`start_epoch`), or replaces that claim if it
    // stalls (`claim`).
    let is_named = world.node().is_some_and(|me| lineage.founder(me).is_some());
    let never_served = world.state.phase == Phase::Founding && !world.state.opened;
    let founds_again = never_served && lineage.state == LineageState::Forming && (is_named || is_newer);
    if world.runs().is_some() {
        return Verdict::Act(Action::Stop { why: StopReason::Fenced { ours: place.epoch, known: lineage.epoch } });
    }
    let unsaved = unsaved_writes(world, lineage, &place).filter(|_| is_newer);
    if unsaved.is_some() && world.epoch_end.had_quorum && world.state.because.is_none() {
        let because = Some(format!("fenced by epoch {} while epoch {} had quorum", lineage.epoch, place.epoch));
        return Verdict::Act(Action::Remember(Box::new(State { because, ..world.state.clone() })));
    }
    let is_newer_member = |word: &Word| word.holds(lineage.lineage, lineage.epoch);
    let is_kept = world.state.because.is_some() || !world.words().any(|(_, word)| is_newer_member(word));
    match lineage.state {
        _ if founds_again => Verdict::Idle,
        _ if conflicts => Verdict::Wait(Reason::ClaimsConflict(place.epoch)),
        LineageState::Forming => Verdict::Wait(Reason::NewerEpochForms(lineage.epoch)),
        LineageState::Live | LineageState::Pausing | LineageState::Paused => {
            if let Some(reason) = unsaved.filter(|_| is_kept) {
                return Verdict::Wait(reason);
            }
            let (ours, newer) = (place.epoch, lineage.epoch);
            retire(world, format!("local data is from epoch {ours}, but epoch {newer} is {}", lineage.state))
        }
    }
}

/// Returns the reason to keep the local data, if it has or may have writes that the newer epoch lacks.
fn unsaved_writes(world: &World, lineage: &Lineage, place: &Place) -> Option<Reason> {
    if world.state.phase != Phase::Member || !matches!(world.data, Some(DataDir::Member(_))) {
        return None;
    }
    let restored = lineage.sources().find(|source| source.epoch == place.epoch).map(|source| source.revision);
    let revision = world.epoch_end.disk_revision;
    let has_more = revision.is_none_or(|revision| Some(revision) > restored);
    has_more.then_some(Reason::FencedWithWrites { ours: place.epoch, newer: lineage.epoch, revision, restored })
}

/// Refuses to start when the store holds another lineage than the disk. A running member is not stopped.
fn other_lineage(world: &World) -> Option<Verdict> {
    let place = world.state.place?;
    let (stored, _) = world.stored()?;
    let differs = stored.lineage != place.lineage && !membership::is_unrecorded(&place);
    let idle = world.runs().is_none() && matches!(world.state.phase, Phase::Member | Phase::Sealed);
    (differs && idle).then(|| {
        let (disk, store) = (place.lineage.to_string(), stored.lineage.to_string());
        Verdict::Act(Action::Refuse { why: Refusal::OtherLineage { disk, store } })
    })
}
