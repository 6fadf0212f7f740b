//! Adopts existing data from Go e2d or plain etcd.
//!
//! etcd starts on the data unchanged. Once the cluster has quorum it gets a live lineage object. Without a store, the
//! lineage exists only in the nodes' copies.

pub use crate::protocol::query::membership::lacks_lineage;

use crate::base::id::{ClusterId, Digest, Epoch, LineageId, NodeId, Nonce};
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::{DataDir, Member, World};
use crate::protocol::query::{member_list, membership, nonces};
use crate::state::layout::Layout;
use crate::state::lineage::{Claim, ClaimKind, FORMAT, Lineage, LineageState};
use crate::state::local_state::{Membership, Phase, SavedClusterState, State};

#[doc(hidden)]
pub use crate::compat::plan::adopt::*;

/// Adopts etcd data that e2d does not manage yet, and creates the lineage object once that cluster has quorum.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some(membership) = world.state.place else { return adopt_data(world) };
    if !membership::lacks_lineage(&membership) {
        return Verdict::Idle;
    }
    if let Some(lineage) = world.lineage() {
        return join_lineage(world, &membership, lineage);
    }

    if !world.leads() {
        return Verdict::Idle;
    }
    let Some(members) = world.members() else { return Verdict::Idle };

    if world.policy.has_store {
        create_stored_lineage(world, &membership, members)
    } else {
        create_local_lineage(world, &membership, members)
    }
}

/// Writes the first lineage object to the backup store, unless that already has a lineage object or snapshots.
fn create_stored_lineage(world: &World, membership: &Membership, members: &[Member]) -> Verdict {
    let Some(view) = world.store_view() else { return Verdict::Idle };
    let is_store_in_use = view.lineage.is_some() || !view.archives.is_empty();
    if is_store_in_use {
        return Verdict::Wait(Reason::BackupsWithoutLineage);
    }

    let (nonce, claim) = nonces(world);
    let id = LineageId(nonce ^ claim.rotate_left(64) | 1);
    let lineage = live_lineage(world, membership, members, id, Nonce(nonce), Nonce(claim));
    Verdict::Act(Action::WriteLineage { replaces: None, lineage: Box::new(lineage) })
}

/// Saves the first lineage object of a cluster without a backup store to the local disk.
fn create_local_lineage(world: &World, membership: &Membership, members: &[Member]) -> Verdict {
    // Every leader derives the same lineage ID, once all member names include a node ID.
    if members.iter().any(|member| member.node().is_none()) {
        return Verdict::Idle;
    }

    let (id, claim) = derive_lineage_id(membership.cluster);
    let lineage = live_lineage(world, membership, members, id, claim, claim);
    let saved = SavedClusterState { lineage: Some(lineage), ..world.recall.clone() };
    Verdict::Act(Action::Recall(Box::new(saved)))
}

/// Builds the first lineage object of an adopted cluster: one that was already running before e2d managed it.
///
/// Epoch 1 is therefore live at once, has no initial members or backup to restore, and keeps etcd's cluster ID. `nonce`
/// identifies this version of the object, and `claim_nonce` the epoch.
fn live_lineage(
    world: &World,
    membership: &Membership,
    members: &[Member],
    lineage: LineageId,
    nonce: Nonce,
    claim_nonce: Nonce,
) -> Lineage {
    let claim = Claim {
        nonce: claim_nonce,
        by: world.node().unwrap_or(NodeId(0)),
        kind: ClaimKind::Adopt,
        founders: vec![],
        source: None,
        evidence: vec!["adopted a running etcd cluster".to_owned()],
        adopted: Some(membership.cluster),
    };

    Lineage {
        format: FORMAT,
        lineage,
        seq: 1,
        nonce,
        epoch: Epoch(1),
        state: LineageState::Live,
        claim,
        members: member_list::build(world, members),
        ending: None,
        pinned: None,
        history: vec![],
        layout: Layout::default(),
        etcd: None,
    }
}

/// Derives the lineage ID and claim nonce from etcd's cluster ID.
fn derive_lineage_id(cluster: ClusterId) -> (LineageId, Nonce) {
    let digest = Digest::of(&[b"e2d adopt 1".as_slice(), &cluster.0.to_be_bytes()].concat()).0;
    let half = |range: std::ops::Range<usize>| digest[range].iter().fold(0u128, |n, &b| n << 8 | u128::from(b));
    (LineageId(half(0..16)), Nonce(half(16..32)))
}

/// Records this node as a member of a cluster that has no lineage yet.
fn adopt_data(world: &World) -> Verdict {
    let Some(DataDir::Member(data)) = &world.data else { return wait_if_unreadable(world) };
    if world.state.phase != Phase::Empty {
        return Verdict::Idle;
    }

    let has_former_ids = world.identity.as_ref().is_some_and(|identity| !identity.former.is_empty());
    if has_former_ids || world.state.start > 0 {
        return Verdict::Wait(Reason::UnexpectedData);
    }

    let membership = Membership {
        lineage: LineageId(0),
        epoch: Epoch(0),
        claim: Nonce(0),
        cluster: data.cluster,
        member: data.member,
        archive: None,
    };
    let state = State { phase: Phase::Member, place: Some(membership), ran: true, opened: true, ..world.state.clone() };
    Verdict::Act(Action::Remember(Box::new(state)))
}

fn wait_if_unreadable(world: &World) -> Verdict {
    match &world.data {
        Some(DataDir::Unreadable(what) | DataDir::Unlogged(what)) => {
            Verdict::Wait(Reason::DataUnreadable(what.clone()))
        }
        _ => Verdict::Idle,
    }
}

/// Records the cluster's new lineage in the local state.
fn join_lineage(world: &World, membership: &Membership, lineage: &Lineage) -> Verdict {
    if lineage.cluster_id() != membership.cluster {
        return Verdict::Wait(Reason::OtherClusterKnown { disk: membership.cluster, known: lineage.cluster_id() });
    }
    let membership =
        Membership { lineage: lineage.lineage, epoch: lineage.epoch, claim: lineage.claim.nonce, ..*membership };
    let state = State { place: Some(membership), ..world.state.clone() };
    Verdict::Act(Action::Remember(Box::new(state)))
}
