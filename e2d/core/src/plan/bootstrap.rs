//! Bootstraps a new cluster, but only with proof that no data exists (S1, S2).
//!
//! The store must be readable and hold no lineage and no backups except an import. No reachable node may have data or
//! know a lineage, or have data to restore in another store. As many empty nodes as the cluster size must be available.
//! One of them then claims epoch 1.

use crate::base::id::{Epoch, LineageId, NodeId, Nonce};
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::{Outcome, Verdict};
use crate::decision::wait::Wait;
use crate::observe::{DataDir, SnapshotInfo, World};
use crate::protocol::query::candidates::Candidates;
use crate::protocol::query::import::Origin;
use crate::protocol::query::{candidates, import, nonces, restore_point, store};
use crate::protocol::step::stagger;
use crate::state::layout::Layout;
use crate::state::lineage::{Claim, ClaimKind, FORMAT, InitialMember, Lineage, LineageState, Source};
use crate::state::local_state::Phase;
use crate::state::node_state::StoreState;

/// Claims epoch 1 in the backup store if this node is empty and no data exists, importing a Go e2d backup first if
/// configured.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    decide(world).released()
}

pub(super) fn decide(world: &World) -> Outcome {
    let is_empty = world.state.phase == Phase::Empty && world.data == Some(DataDir::Empty) && world.runs().is_none();
    if !world.policy.has_store || !is_empty {
        return Outcome::Idle;
    }

    match claim_first_epoch(world) {
        Ok(action) => Outcome::Act(action),
        Err(wait) => Outcome::Wait(wait),
    }
}

/// Plans the claim of epoch 1, or the import that must precede it. The error is the reason to wait.
fn claim_first_epoch(world: &World) -> Result<Action, Wait> {
    let origin = check_no_cluster_exists(world)?;
    let initial_members = match candidates::for_bootstrap(world) {
        Candidates::Complete(initial_members) => initial_members,
        Candidates::Wait(reason) => return Err(reason.into()),
    };
    let me = check_turn(world, origin, &initial_members)?;

    let imported = match origin {
        Origin::Nothing => None,
        Origin::Imported(snapshot) => Some(snapshot),
        // An import in progress is invisible to peers, so only the first node imports.
        Origin::Old if initial_members[0].node == me => return Ok(Action::Import),
        Origin::Old => return Err(Reason::AnothersTurn(initial_members[0].node).into()),
    };

    let lineage = first_lineage(world, me, initial_members, imported);
    if let Some(source) = lineage.claim.source
        && let Some(veto) = restore_point::auth_veto(world, source)
    {
        return Err(veto.into());
    }

    Ok(Action::WriteLineage { replaces: None, lineage: Box::new(lineage) })
}

/// Checks that no lineage is known and that no backups forbid a bootstrap. Returns what the cluster starts from.
fn check_no_cluster_exists(world: &World) -> Result<Origin<'_>, Wait> {
    if let Some(lineage) = world.lineage() {
        let is_missing_from_store = world.store_view().is_some_and(|view| view.lineage.is_none());
        if is_missing_from_store {
            return Err(Reason::LineageVanished.into());
        }
        return Err(Reason::LineageStands { epoch: lineage.epoch, state: lineage.state }.into());
    }

    let Some(view) = world.store_view() else { return Err(store::wait_reason(world).into()) };
    let origin = import::origin(world, view)?;
    if matches!(origin, Origin::Nothing) && world.extension().is_store_emptied {
        return Err(Wait::StoreEmptied);
    }
    if let Some((node, veto)) = import::bootstrap_veto(world) {
        let peer = (Some(node) != world.node()).then_some(node);
        return Err(Wait::BootstrapVetoed { peer, veto });
    }
    Ok(origin)
}

/// Returns this node's ID once it may claim. The initial members that see the same store contents claim in turn.
fn check_turn(world: &World, origin: Origin<'_>, initial_members: &[InitialMember]) -> Result<NodeId, Reason> {
    let me = world.node();
    let own_store = match origin {
        Origin::Nothing => StoreState::Absent,
        Origin::Imported(_) | Origin::Old => StoreState::ArchivesOnly,
    };
    let sees_same_store = |node: &NodeId| {
        Some(*node) == me || world.peer_states().any(|(id, peer_state)| id == *node && peer_state.store == own_store)
    };

    let eligible: Vec<NodeId> = initial_members.iter().map(|member| member.node).filter(sees_same_store).collect();
    let Some(position) = eligible.iter().position(|node| Some(*node) == me) else {
        return Err(Reason::NoSeat { members: initial_members.len() });
    };

    let peer_changes = world.live_peers().map(|(_, peer)| peer.steady_since.max(peer.store_since));
    let last_change = peer_changes.max().unwrap_or(world.listening_since);
    if world.now.since(last_change) < stagger(position) {
        return Err(Reason::AnothersTurn(eligible[0]));
    }
    Ok(eligible[position])
}

/// Builds the lineage object that claims epoch 1, for an empty cluster or one that restores the `imported` snapshot.
///
/// The epoch starts as `Forming`. Its member list stays empty until the initial members mark it live.
fn first_lineage(
    world: &World,
    me: NodeId,
    initial_members: Vec<InitialMember>,
    imported: Option<&SnapshotInfo>,
) -> Lineage {
    let (write_nonce, claim_nonce) = nonces(world);

    // An imported snapshot already has a lineage ID. Otherwise the ID is random, but never 0, which means no lineage.
    let id = match imported {
        Some(snapshot) => snapshot.lineage,
        None => LineageId((write_nonce ^ claim_nonce.rotate_left(64)).max(1)),
    };

    let kind = if imported.is_some() { ClaimKind::Import } else { ClaimKind::Birth };
    let source = imported.map(|snapshot| Source {
        archive: snapshot.id,
        epoch: snapshot.epoch,
        revision: snapshot.revision,
        bump: world.policy.bump,
    });
    let evidence = match imported {
        Some(snapshot) => format!("snapshot {} was imported at an operator's request", snapshot.id),
        None => "the backup store is empty and no reachable node has data".to_owned(),
    };
    let claim = Claim {
        nonce: Nonce(claim_nonce),
        by: me,
        kind,
        founders: initial_members,
        source,
        evidence: vec![evidence],
        adopted: None,
    };

    Lineage {
        format: FORMAT,
        lineage: id,
        seq: 1,
        nonce: Nonce(write_nonce),
        epoch: Epoch(1),
        state: LineageState::Forming,
        claim,
        members: vec![],
        ending: None,
        pinned: None,
        history: vec![],
        layout: Layout::default(),
        etcd: None,
    }
}
