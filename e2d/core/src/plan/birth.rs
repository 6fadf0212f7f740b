//! Bootstraps a new cluster, but only with proof that no data exists (S1, S2).
//!
//! The store must be readable and hold no lineage and no backups except an import. No reachable node may have data or
//! know a lineage, and as many empty nodes as the cluster size must be available. One of them then claims epoch 1.

use crate::action::Action;
use crate::id::{Epoch, LineageId, NodeId, Nonce};
use crate::layout::Layout;
use crate::lineage::{Claim, ClaimKind, FORMAT, Lineage, LineageState, Source};
use crate::memory::Phase;
use crate::observe::{DataDir, World};
use crate::query::candidates::Candidates;
use crate::query::import::Origin;
use crate::query::{candidates, import, nonces, restore_point, store};
use crate::reason::Reason;
use crate::step::stagger;
use crate::verdict::Verdict;
use crate::word::StoreWord;

/// Considers a bootstrap.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let empty = world.state.phase == Phase::Empty && world.data == Some(DataDir::Empty) && world.runs().is_none();
    if !world.policy.has_store || !empty {
        return Verdict::Idle;
    }
    if let Some(lineage) = world.lineage() {
        let vanished = world.store_view().is_some_and(|view| view.lineage.is_none());
        return Verdict::Wait(if vanished {
            Reason::LineageVanished
        } else {
            Reason::LineageStands { epoch: lineage.epoch, state: lineage.state }
        });
    }
    let Some(view) = world.store_view() else { return Verdict::Wait(store::wait_reason(world)) };
    let origin = match import::origin(world, view) {
        Ok(origin) => origin,
        Err(reason) => return Verdict::Wait(reason),
    };
    let founders = match candidates::for_bootstrap(world) {
        Candidates::Complete(founders) => founders,
        Candidates::Wait(reason) => return Verdict::Wait(reason),
    };
    let me = world.node();
    let shown = if matches!(origin, Origin::Nothing) { StoreWord::Absent } else { StoreWord::ArchivesOnly };
    let sees_it = |node: NodeId| Some(node) == me || world.words().any(|(id, word)| id == node && word.store == shown);
    let able: Vec<NodeId> = founders.iter().map(|founder| founder.node).filter(|node| sees_it(*node)).collect();
    let Some(position) = able.iter().position(|node| Some(*node) == me) else {
        return Verdict::Wait(Reason::NoSeat { members: founders.len() });
    };
    let steady =
        world.visible().map(|(_, peer)| peer.steady_since.max(peer.store_since)).max().unwrap_or(world.listening_since);
    if world.now.since(steady) < stagger(position) {
        return Verdict::Wait(Reason::AnothersTurn(able[0]));
    }
    let (nonce, random) = nonces(world);
    let (kind, id, source, evidence) = match origin {
        Origin::Nothing => (
            ClaimKind::Birth,
            LineageId((nonce ^ random.rotate_left(64)).max(1)),
            None,
            "the backup store is empty and no reachable node has data".to_owned(),
        ),
        Origin::Imported(archive) => (
            ClaimKind::Import,
            archive.lineage,
            Some(Source {
                archive: archive.id,
                epoch: archive.epoch,
                revision: archive.revision,
                bump: world.policy.bump,
            }),
            format!("snapshot {} was imported at an operator's request", archive.id),
        ),
        // An import in progress is invisible to peers, so only the first node imports.
        Origin::Old if Some(founders[0].node) != me => {
            return Verdict::Wait(Reason::AnothersTurn(founders[0].node));
        }
        Origin::Old => return Verdict::Act(Action::Import),
    };
    if let Some(reason) = source.and_then(|source| restore_point::auth_veto(world, source)) {
        return Verdict::Wait(reason);
    }
    let claim = Claim {
        nonce: Nonce(random),
        by: able[position],
        kind,
        founders,
        source,
        evidence: vec![evidence],
        adopted: None,
    };
    let lineage = Lineage {
        format: FORMAT,
        lineage: id,
        seq: 1,
        nonce: Nonce(nonce),
        epoch: Epoch(1),
        state: LineageState::Forming,
        claim,
        members: vec![],
        ending: None,
        pinned: None,
        history: vec![],
        layout: Layout::default(),
        etcd: None,
    };
    Verdict::Act(Action::WriteLineage { replaces: None, lineage: Box::new(lineage) })
}
