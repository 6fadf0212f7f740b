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
use crate::observe::{DataDir, World};
use crate::protocol::query::{challenge, loss, restore_point, store};
use crate::protocol::step::next_epoch;
use crate::state::lineage::LineageState;
use crate::state::local_state::Phase;
use crate::state::node_state::LineageSummary;

/// Claims a new epoch from a backup if this node is empty, and either all members are proved lost or a paused epoch
/// requests a restore.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(lineage) = world.lineage() else { return Verdict::Idle };
    let empty = world.state.phase == Phase::Empty && world.data == Some(DataDir::Empty) && world.runs().is_none();
    let requested = restore_point::requested(lineage);
    if !empty || (lineage.state != LineageState::Live && requested.is_none()) || !world.policy.has_store {
        return Verdict::Idle;
    }
    let Some((stored, version)) = world.stored_lineage() else {
        let vanished = world.store_view().is_some_and(|view| view.lineage.is_none());
        let reason = if vanished { Reason::LineageVanished } else { store::wait_reason(world) };
        return Verdict::Wait(reason);
    };
    if stored.nonce != lineage.nonce {
        return Verdict::Wait(Reason::StoreLags { stored: stored.seq, known: lineage.seq });
    }
    let newer =
        |known: &LineageSummary| known.lineage == lineage.lineage && (known.epoch, known.seq) > lineage.version();
    if let Some(known) = world.peer_states().filter_map(|(_, peer_state)| peer_state.known).find(newer) {
        return Verdict::Wait(Reason::StoreLags { stored: stored.seq, known: known.seq });
    }
    let proved = match requested {
        Some((source, request)) => {
            loss::all_reported(world).map(|()| (source, vec![format!("epoch {} is paused: {request}", lineage.epoch)]))
        }
        None => loss::all_gone(world, lineage).and_then(|gone| {
            let (source, warning) = restore_point::latest(world, lineage)?;
            let unanswered = challenge::confirm(world, lineage, &[])?;
            Ok((source, gone.into_iter().chain(unanswered).chain(warning).collect()))
        }),
    };
    let (source, evidence) = match proved {
        Ok(proved) => proved,
        Err(reason) => return Verdict::Wait(reason),
    };
    next_epoch::claim(world, lineage, Some(version), source, evidence)
}
