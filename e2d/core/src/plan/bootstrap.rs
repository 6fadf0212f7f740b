//! Bootstraps a new cluster, but only with proof that no data exists (S1, S2).
//!
//! The store must be readable and hold no lineage and no backups except an import. No reachable node may have data or
//! know a lineage, or have data to restore in another store. As many empty nodes as the cluster size must be available.
//! One of them then claims epoch 1.

use crate::base::id::{Epoch, LineageId, NodeId, Nonce};
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, World};
use crate::protocol::query::candidates::Candidates;
use crate::protocol::query::import::Origin;
use crate::protocol::query::{candidates, import, nonces, restore_point, store};
use crate::protocol::step::stagger;
use crate::state::layout::Layout;
use crate::state::lineage::{Claim, ClaimKind, FORMAT, Lineage, LineageState, Source};
use crate::state::local_state::Phase;
use crate::state::node_state::StoreState;

/// Claims epoch 1 in the backup store if this node is empty and no data exists, importing a Go e2d backup first if
/// configured.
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
    if import::bootstrap_veto(world).is_some() {
        return Verdict::Wait(Reason::OldBackups);
    }
    let initial_members = match candidates::for_bootstrap(world) {
        Candidates::Complete(initial_members) => initial_members,
        Candidates::Wait(reason) => return Verdict::Wait(reason),
    };
    let me = world.node();
    let shown = if matches!(origin, Origin::Nothing) { StoreState::Absent } else { StoreState::ArchivesOnly };
    let sees_same_store = |node: NodeId| {
        Some(node) == me || world.peer_states().any(|(id, peer_state)| id == node && peer_state.store == shown)
    };
    let eligible: Vec<NodeId> = initial_members
        .iter()
        .map(|initial_member| initial_member.node)
        .filter(|node| sees_same_store(*node))
        .collect();
    let Some(position) = eligible.iter().position(|node| Some(*node) == me) else {
        return Verdict::Wait(Reason::NoSeat { members: initial_members.len() });
    };
    let steady = world
        .live_peers()
        .map(|(_, peer)| peer.steady_since.max(peer.store_since))
        .max()
        .unwrap_or(world.listening_since);
    if world.now.since(steady) < stagger(position) {
        return Verdict::Wait(Reason::AnothersTurn(eligible[0]));
    }
    let (nonce, random) = nonces(world);
    let (kind, id, source, evidence) = match origin {
        Origin::Nothing => (
            ClaimKind::Birth,
            LineageId((nonce ^ random.rotate_left(64)).max(1)),
            None,
            "the backup store is empty and no reachable node has data".to_owned(),
        ),
        Origin::Imported(snapshot) => (
            ClaimKind::Import,
            snapshot.lineage,
            Some(Source {
                archive: snapshot.id,
                epoch: snapshot.epoch,
                revision: snapshot.revision,
                bump: world.policy.bump,
            }),
            format!("snapshot {} was imported at an operator's request", snapshot.id),
        ),
        // An import in progress is invisible to peers, so only the first node imports.
        Origin::Old if Some(initial_members[0].node) != me => {
            return Verdict::Wait(Reason::AnothersTurn(initial_members[0].node));
        }
        Origin::Old => return Verdict::Act(Action::Import),
    };
    if let Some(reason) = source.and_then(|source| restore_point::auth_veto(world, source)) {
        return Verdict::Wait(reason);
    }
    let claim = Claim {
        nonce: Nonce(random),
        by: eligible[position],
        kind,
        founders: initial_members,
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
