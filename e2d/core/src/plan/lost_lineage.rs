//! Restores the lineage given by `--lineage` after its object and all disks were lost (S3).
//!
//! The object is reconstructed from the nodes' copies or from the snapshots. The loss cannot be verified, so a running
//! cluster first gets time to rewrite its object.

use crate::base::id::{ClusterId, Epoch, LineageId, NodeId, Nonce};
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{StoreView, World};
use crate::protocol::query::store::LostLineage;
use crate::protocol::query::{candidates, loss, restore_point, store};
use crate::protocol::step::{next_epoch, survivor};
use crate::state::layout::Layout;
use crate::state::lineage::{Claim, ClaimKind, FORMAT, Lineage, LineageState};
use crate::state::node_state::StoreState;

/// The number of epochs to skip. Stalled claims may have used many epoch numbers, and their leftovers must not look
/// newer than the restored cluster.
const SKIPPED_EPOCHS: u64 = 100_000;

/// Restores a cluster of which only backups remain: its disks and lineage object are lost, and the operator has named
/// it with `--lineage`. Claims a new epoch from the latest backup, unless a reachable node still has data.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(LostLineage { view, id, since }) = store::lost_lineage(world) else { return Verdict::Idle };
    if !candidates::is_eligible(world) || world.runs().is_some() {
        return Verdict::Idle;
    }

    // A cluster that still runs out of this node's reach would rewrite its lineage object, so give it time to.
    let remaining = store::REWRITE_TIMEOUT.saturating_sub(world.now.since(since));
    if !remaining.is_zero() {
        return Verdict::Wait(Reason::MayBeRewritten { remaining });
    }
    if let Err(reason) = check_peers(world) {
        return Verdict::Wait(reason);
    }

    let Some(mut reconstructed) = reconstruct(world, view, id) else {
        return Verdict::Wait(Reason::NothingToFollow(id));
    };

    // The reconstructed object pins the newest snapshot. If that was taken from a stopped member's disk, it may lack
    // writes that the other backups have. It is then unpinned, so that those are restored.
    if let Some(pinned) = reconstructed.pinned
        && let Some(snapshot) = view.archives.iter().find(|listed| listed.id == pinned.archive)
    {
        match survivor::covers_backups(world, &reconstructed, snapshot) {
            Ok(true) => {}
            Ok(false) => reconstructed.pinned = None,
            Err(verdict) => return verdict,
        }
    }

    // A reachable peer that has not gossiped its state yet may have data.
    if let Err(reason) = loss::all_reported(world) {
        return Verdict::Wait(reason);
    }
    claim_from_latest_backup(world, &reconstructed)
}

/// Checks that no peer has data, or sees a lineage object in its own backup store.
fn check_peers(world: &World) -> Result<(), Reason> {
    if let Some((node, _)) = world.peer_states().find(|(_, peer_state)| !peer_state.is_available()) {
        return Err(Reason::SomebodyHasData(node));
    }

    for (node, peer_state) in world.peer_states() {
        if let StoreState::Lineage(theirs) = peer_state.store {
            return Err(Reason::StoreNotShared { node, theirs });
        }
    }
    Ok(())
}

/// Claims an epoch after `past`, skipping [`SKIPPED_EPOCHS`] epochs and their revision bumps.
fn claim_from_latest_backup(world: &World, past: &Lineage) -> Verdict {
    let (mut source, warning) = match restore_point::latest(world, past) {
        Ok(found) => found,
        Err(reason) => return Verdict::Wait(reason),
    };
    let skipped_revisions = world.policy.bump.saturating_mul(SKIPPED_EPOCHS);
    source.bump = source.bump.saturating_add(skipped_revisions);

    let mut evidence = vec!["--lineage declares the lineage object and all disks lost".to_owned()];
    evidence.extend(warning);

    let mut verdict = next_epoch::claim(world, past, None, source, evidence);
    if let Verdict::Act(Action::WriteLineage { lineage, .. }) = &mut verdict {
        lineage.epoch = Epoch(lineage.epoch.0.saturating_add(SKIPPED_EPOCHS));
    }
    verdict
}

/// Reconstructs the lost lineage object from this node's saved copy, or else from the newest snapshot.
fn reconstruct(world: &World, view: &StoreView, id: LineageId) -> Option<Lineage> {
    let ours = view.archives.iter().filter(|snapshot| snapshot.lineage == id && snapshot.epoch != Epoch(0));
    // Uncommitted entries that only a sealed disk had were discarded if a snapshot from a later term exists.
    let newest =
        ours.max_by_key(|snapshot| (snapshot.epoch, snapshot.term, snapshot.reaches, !snapshot.sealed, snapshot.index));

    let unreadable = view.closed.iter().filter(|snapshot| snapshot.lineage.is_none_or(|lineage| lineage == id));
    let unreadable_epochs = unreadable.map(|snapshot| snapshot.epoch);
    let snapshot_epoch = newest.map(|snapshot| snapshot.epoch);
    let saved_epoch = world.lineage().map(|saved| saved.epoch);
    let epoch = unreadable_epochs.chain(snapshot_epoch).chain(saved_epoch).max()?;

    let base = match world.lineage() {
        Some(saved) if saved.epoch == epoch => saved.clone(),
        _ => synthesize(id, epoch, newest.map_or_default(|snapshot| snapshot.node)),
    };

    // A sealed disk's final snapshot is usable only if the lineage object pins it.
    let pinned = newest.map(survivor::pin);
    Some(Lineage { ending: None, pinned, ..base })
}

/// Builds a lineage object without members, for an epoch that is known only from its snapshots.
///
/// It stands in for the lost object as the predecessor of the next epoch, and is never stored itself. Everything but
/// the arguments is a placeholder.
fn synthesize(id: LineageId, epoch: Epoch, by: NodeId) -> Lineage {
    let claim = Claim {
        nonce: Nonce(0),
        by,
        kind: ClaimKind::Adopt,
        founders: vec![],
        source: None,
        evidence: vec![],
        adopted: Some(ClusterId(0)),
    };

    Lineage {
        format: FORMAT,
        lineage: id,
        seq: 1,
        nonce: Nonce(0),
        epoch,
        state: LineageState::Live,
        claim,
        members: vec![],
        ending: None,
        pinned: None,
        history: vec![],
        layout: Layout::default(),
        etcd: None,
    }
}
