//! Discards a fenced node's older data: to take over a restore that lost its initial members, or to join an epoch that
//! lacks some of its writes (S16, S21).
//!
//! That data may have writes that the backups lack, so only an operator may discard it.

use super::{RequestRefusedError, is_store_poll_stale};
use crate::base::id::Epoch;
use crate::base::quorum;
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::World;
use crate::plan::{claim, fence};
use crate::protocol::query::{candidates, restore_point, store};
use crate::state::epoch_end::MAX_REQUESTER_CHARS;
use crate::state::lineage::{Lineage, Source};
use crate::state::local_state::{Phase, State};
use crate::state::node_state::NodeState;
use std::fmt;

#[doc(hidden)]
pub use crate::compat::operator::abandoned::*;

/// A stalled restore that too few nodes are available to retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AbandonedRestore {
    epoch: Epoch,
    source: Source,
    own_epoch: Epoch,
    available: usize,
    needed: usize,
}

impl fmt::Display for AbandonedRestore {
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

impl AbandonedRestore {
    /// Describes what [`release`] would do, including the data that it discards.
    #[must_use]
    pub fn consequence(&self) -> String {
        let Self { source: Source { epoch, revision, .. }, own_epoch, .. } = self;
        format!(
            "quarantine this node's data of epoch {own_epoch}, and restore the backup of epoch {epoch} at revision \
             {revision}, which lacks any later writes on this disk"
        )
    }
}

/// Returns the abandoned restore that this node's older data blocks. Returns `None` while other nodes can still finish
/// or retry the restore, or if this node has no older data.
#[must_use]
pub fn find(world: &World) -> Option<AbandonedRestore> {
    let Verdict::Wait(Reason::NewerEpochForms(epoch)) = fence::consider(world) else { return None };
    let lineage = world.lineage()?;
    let membership = world.state.place?;
    let source = claim::requested_source(lineage).or(lineage.claim.source)?;

    let can_restore = |peer: &NodeState| peer.is_available() || peer.has_epoch_data(lineage.lineage, epoch);
    let initial_members =
        world.peer_states().filter(|(node, peer)| lineage.initial_member(*node).is_some() && can_restore(peer));
    let others_can_finish = quorum::reached(initial_members.count(), lineage.claim.founders.len());
    let awaits_peer_state = world.live_peers().any(|(_, peer)| peer.word.is_none());
    let is_retired = world.state.phase == Phase::Abandoned;
    if others_can_finish || awaits_peer_state || !claim::is_stalled(world, lineage) || is_retired {
        return None;
    }

    let available = candidates::choose(world, can_restore).len();
    let needed = candidates::needed_for_restore(world, lineage);
    let others_can_retry = available >= needed;
    if others_can_retry {
        return None;
    }

    Some(AbandonedRestore { epoch, source, own_epoch: membership.epoch, available, needed })
}

/// Describes the data that [`release`] would discard; `None` if it does not apply.
#[must_use]
pub fn consequence(world: &World) -> Option<String> {
    match fence::consider(world) {
        Verdict::Wait(Reason::FencedWithWrites { ours, newer, restored, .. }) => {
            let lost =
                restored.map_or("its writes".to_owned(), |revision| format!("its writes after revision {revision}"));
            Some(format!("quarantine this node's data of epoch {ours} and follow epoch {newer}, which lacks {lost}"))
        }
        _ => find(world).map(|restore| restore.consequence()),
    }
}

/// Plans to quarantine the local data. To retry a restore, it refuses unless a fresh read of the store shows that the
/// backup is restorable, because the local data could otherwise be the only copy.
pub fn release(world: &World, by: &str) -> Result<Action, RequestRefusedError> {
    if let Verdict::Wait(Reason::FencedWithWrites { ours, newer, .. }) = fence::consider(world) {
        return Ok(retire(world, &format!("local data is from epoch {ours}, but epoch {newer} is live"), by));
    }

    let AbandonedRestore { epoch, source, own_epoch, .. } = find(world).ok_or(RequestRefusedError::NotAbandoned)?;
    let (lineage, _) = world.stored_lineage().ok_or_else(|| RequestRefusedError::Unsafe(store::wait_reason(world)))?;
    if lineage.epoch != epoch || is_store_poll_stale(world) {
        return Err(RequestRefusedError::NotLooked);
    }

    check_restorable(world, lineage, source)?;
    Ok(retire(world, &format!("local data of epoch {own_epoch} blocks the restore into epoch {epoch}"), by))
}

fn check_restorable(world: &World, lineage: &Lineage, source: Source) -> Result<(), RequestRefusedError> {
    let source = restore_point::undamaged(world, lineage, source).map_err(RequestRefusedError::Unsafe)?;
    let mut snapshots = world.store_view().into_iter().flat_map(|view| &view.archives);
    let snapshot =
        snapshots.find(|seen| seen.id == source.archive).ok_or(RequestRefusedError::NoArchive(source.archive))?;

    if !snapshot.verified || snapshot.reaches < source.revision {
        return Err(RequestRefusedError::Unrestorable { snapshot: source.archive, revision: source.revision });
    }
    if let Some(veto) = restore_point::auth_veto(world, source) {
        return Err(RequestRefusedError::Unsafe(veto));
    }
    Ok(())
}

fn retire(world: &World, why: &str, by: &str) -> Action {
    let by: String = by.chars().take(MAX_REQUESTER_CHARS).collect();
    let because = Some(format!("{why}; requested by {by}"));
    Action::Remember(Box::new(State { phase: Phase::Abandoned, because, ..world.state.clone() }))
}
