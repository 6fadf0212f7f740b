//! Ends a restore that lost its initial members, on a node whose older data keeps it from taking over (S16, S21).
//!
//! That data may have writes that the backups lack, so only an operator may give it up.

use super::{MAX_READ_AGE, Refused};
use crate::action::Action;
use crate::ending::MAX_BY;
use crate::id::Epoch;
use crate::lineage::Source;
use crate::memory::{Phase, State};
use crate::observe::World;
use crate::plan::fence;
use crate::query::{candidates, restore_point};
use crate::reason::Reason;
use crate::verdict::Verdict;
use std::fmt;

/// A stalled restore that too few nodes can retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Abandoned {
    epoch: Epoch,
    source: Source,
    own_epoch: Epoch,
    available: usize,
    needed: usize,
}

impl fmt::Display for Abandoned {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { epoch, source, own_epoch, available, needed } = self;
        write!(
            f,
            "the restore of revision {} into epoch {epoch} has {available} of the {needed} nodes that it needs; this \
             node cannot take over because it has data of epoch {own_epoch}",
            source.revision
        )
    }
}

/// Returns `None` while other nodes can still finish or retry the restore, or this node has no older data.
#[must_use]
pub fn find(world: &World) -> Option<Abandoned> {
    let Verdict::Wait(Reason::NewerEpochForms(epoch)) = fence::consider(world) else { return None };
    let (lineage, place) = (world.lineage()?, world.state.place?);
    let source = lineage.claim.source?;
    let needed = candidates::needed_for_restore(world, lineage);
    let available = world.words().filter(|(_, peer)| peer.is_free() || peer.holds(lineage.lineage, epoch)).count();
    let is_stalled = world.now.since(world.lineage_since) >= world.policy.claim_patience;
    let is_blocked = is_stalled && available < needed && world.state.phase != Phase::Abandoned;
    is_blocked.then_some(Abandoned { epoch, source, own_epoch: place.epoch, available, needed })
}

/// Plans to quarantine the local data, so that this node can retry the restore. Refuses unless a fresh read of the
/// store shows the backup, because the local data could otherwise be the only copy.
pub fn release(world: &World, abandoned: Abandoned, by: &str) -> Result<Action, Refused> {
    let Abandoned { epoch, source, own_epoch, .. } = abandoned;
    let is_fresh = world.store.as_ref().is_some_and(|seen| world.now.since(seen.at) <= MAX_READ_AGE);
    let stored = world.stored().filter(|(stored, _)| is_fresh && stored.epoch == epoch);
    let (lineage, _) = stored.ok_or(Refused::NotLooked)?;
    let archive = restore_point::undamaged(world, lineage, source).map_err(Refused::Unsafe)?.archive;
    if !world.store_view().is_some_and(|view| view.archives.iter().any(|seen| seen.id == archive)) {
        return Err(Refused::NoArchive(archive));
    }
    let by: String = by.chars().take(MAX_BY).collect();
    let because = format!("local data of epoch {own_epoch} blocks the restore into epoch {epoch}; requested by {by}");
    Ok(Action::Remember(Box::new(State { phase: Phase::Abandoned, because: Some(because), ..world.state.clone() })))
}
