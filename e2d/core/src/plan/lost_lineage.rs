//! Restores the lineage given by `--lineage` after its object and all disks were lost (S3).
//!
//! The object is reconstructed from the nodes' copies or from the snapshots. The loss cannot be verified, so a running
//! cluster first gets time to rewrite its object.

use crate::base::id::{ClusterId, Epoch, LineageId, Nonce};
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{StoreView, World};
use crate::protocol::query::store::LostLineage;
use crate::protocol::query::{candidates, loss, restore_point, store};
use crate::protocol::step::{next_epoch, survivor};
use crate::state::layout::Layout;
use crate::state::lineage::{Claim, ClaimKind, FORMAT, Lineage, LineageState, Source};
use crate::state::node_state::{NodeState, StoreState};

/// The number of epochs to skip. Stalled claims may have used many epoch numbers, and their leftovers must not look
/// newer than the restored cluster.
const SKIPPED_EPOCHS: u64 = 100_000;

/// Claims a new epoch from the latest backup of the `--lineage` lineage, if its lineage object stays missing and no
/// node has data.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(LostLineage { view, id, since }) = store::lost_lineage(world) else { return Verdict::Idle };
    if !candidates::is_eligible(world) || world.runs().is_some() {
        return Verdict::Idle;
    }
    let remaining = store::REWRITE_TIMEOUT.saturating_sub(world.now.since(since));
    if !remaining.is_zero() {
        return Verdict::Wait(Reason::MayBeRewritten { remaining });
    }
    if let Some((node, _)) = world.peer_states().find(|(_, peer_state)| !peer_state.is_available()) {
        return Verdict::Wait(Reason::SomebodyHasData(node));
    }
    let theirs =
        |peer_state: &NodeState| if let StoreState::Lineage(theirs) = peer_state.store { Some(theirs) } else { None };
    if let Some((node, theirs)) = world.peer_states().find_map(|(node, peer_state)| Some((node, theirs(peer_state)?))) {
        return Verdict::Wait(Reason::StoreNotShared { node, theirs });
    }
    let Some(mut past) = reconstruct(world, view, id) else { return Verdict::Wait(Reason::NothingToFollow(id)) };
    let pinned = past.pinned.and_then(|pinned| view.archives.iter().find(|listed| listed.id == pinned.archive));
    match pinned.map(|snapshot| survivor::covers_backups(world, &past, snapshot)) {
        Some(Err(verdict)) => return verdict,
        Some(Ok(false)) => past.pinned = None,
        Some(Ok(true)) | None => {}
    }
    let found = loss::all_reported(world).and_then(|()| restore_point::latest(world, &past));
    let (source, warning) = match found {
        Ok(found) => found,
        Err(reason) => return Verdict::Wait(reason),
    };
    let bump = source.bump.saturating_add(world.policy.bump.saturating_mul(SKIPPED_EPOCHS));
    let declaration = "--lineage declares the lineage object and all disks lost";
    let evidence = std::iter::once(declaration.to_owned()).chain(warning).collect();
    match next_epoch::claim(world, &past, None, Source { bump, ..source }, evidence) {
        Verdict::Act(Action::WriteLineage { replaces, mut lineage }) => {
            lineage.epoch = Epoch(lineage.epoch.0.saturating_add(SKIPPED_EPOCHS));
            Verdict::Act(Action::WriteLineage { replaces, lineage })
        }
        verdict => verdict,
    }
}

/// Reconstructs the lost lineage object from this node's saved copy, or else from the newest snapshot.
fn reconstruct(world: &World, view: &StoreView, id: LineageId) -> Option<Lineage> {
    let ours = view.archives.iter().filter(|snapshot| snapshot.lineage == id && snapshot.epoch != Epoch(0));
    // Uncommitted entries that only a sealed disk had were discarded if a snapshot from a later term exists.
    let newest =
        ours.max_by_key(|snapshot| (snapshot.epoch, snapshot.term, snapshot.reaches, !snapshot.sealed, snapshot.index));
    let unreadable = view.closed.iter().filter(|unreadable| unreadable.lineage.is_none_or(|of| of == id));
    let epochs = newest.map(|newest| newest.epoch).into_iter().chain(unreadable.map(|unreadable| unreadable.epoch));
    let epoch = epochs.chain(world.lineage().map(|known| known.epoch)).max()?;
    let known = world.lineage().filter(|known| known.epoch == epoch).cloned();
    let synthesize = || Lineage {
        format: FORMAT,
        lineage: id,
        seq: 1,
        nonce: Nonce(0),
        epoch,
        state: LineageState::Live,
        claim: Claim {
            nonce: Nonce(0),
            by: newest.map(|newest| newest.node).unwrap_or_default(),
            kind: ClaimKind::Adopt,
            founders: vec![],
            source: None,
            evidence: vec![],
            adopted: Some(ClusterId(0)),
        },
        members: vec![],
        ending: None,
        pinned: None,
        history: vec![],
        layout: Layout::default(),
        etcd: None,
    };
    // A sealed disk's final snapshot is usable only if the lineage object pins it.
    let pinned = newest.map(survivor::pin);
    Some(Lineage { epoch, ending: None, pinned, ..known.unwrap_or_else(synthesize) })
}
