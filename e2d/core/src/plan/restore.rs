//! Starts a new epoch from one backup after the previous epoch has ended (S3, S7, S15).
//!
//! A restore starts in one of two cases:
//!
//! * Every stored member is proved lost, sealed or empty, no reachable node has data, and members that look replaced
//!   have not answered a [challenge](crate::protocol::liveness). A timeout is never such proof.
//! * The paused lineage object names the backup to restore (see [`super::pause`]).

pub use crate::protocol::query::restore_point::bump;

use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, Version, World};
use crate::protocol::query::{challenge, loss, restore_point, store};
use crate::protocol::step::next_epoch;
use crate::state::lineage::{Lineage, LineageState, Source};
use crate::state::local_state::Phase;
use crate::state::node_state::LineageSummary;

/// Claims a new epoch from a backup if this node is empty, and either all members are proved lost or a paused epoch
/// requests a restore.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(lineage) = world.lineage() else { return Verdict::Idle };
    let is_empty = world.state.phase == Phase::Empty && world.data == Some(DataDir::Empty) && world.runs().is_none();
    let may_need_restore = lineage.state == LineageState::Live || restore_point::requested(lineage).is_some();
    if !is_empty || !may_need_restore || !world.policy.has_store {
        return Verdict::Idle;
    }

    let version = match current_version(world, lineage) {
        Ok(version) => version,
        Err(reason) => return Verdict::Wait(reason),
    };

    match prove_epoch_ended(world, lineage) {
        Ok((source, evidence)) => next_epoch::claim(world, lineage, Some(version), source, evidence),
        Err(reason) => Verdict::Wait(reason),
    }
}

/// Returns the version of the stored lineage object, provided that it is `lineage` and no peer knows a newer one.
fn current_version<'a>(world: &'a World, lineage: &Lineage) -> Result<&'a Version, Reason> {
    let Some(view) = world.store_view() else { return Err(store::wait_reason(world)) };
    let Some((stored, version)) = &view.lineage else { return Err(Reason::LineageVanished) };
    if stored.nonce != lineage.nonce {
        return Err(Reason::StoreLags { stored: stored.seq, known: lineage.seq });
    }

    let is_newer =
        |known: &LineageSummary| known.lineage == lineage.lineage && (known.epoch, known.seq) > lineage.version();
    if let Some(known) = world.peer_states().filter_map(|(_, peer_state)| peer_state.known).find(is_newer) {
        return Err(Reason::StoreLags { stored: stored.seq, known: known.seq });
    }
    Ok(version)
}

/// Returns the backup to restore, and the evidence that the epoch has ended.
fn prove_epoch_ended(world: &World, lineage: &Lineage) -> Result<(Source, Vec<String>), Reason> {
    if let Some((source, request)) = restore_point::requested(lineage) {
        loss::all_reported(world)?;
        return Ok((source, vec![format!("epoch {} is paused: {request}", lineage.epoch)]));
    }

    let mut evidence = loss::all_gone(world, lineage)?;
    // The challenge comes first: while a member is still uploading, the backups can look damaged.
    let unanswered_challenge = challenge::confirm(world, lineage, &[])?;
    let (source, warning) = restore_point::latest(world, lineage)?;

    evidence.extend(unanswered_challenge);
    evidence.extend(warning);
    Ok((source, evidence))
}
