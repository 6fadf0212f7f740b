//! S2, S7: another tool's backup is used only on request, and all nodes restore the same one.

use crate::choices::Choices;
use crate::planned::{assert_reports, report};
use crate::worlds::{self, add_peer, empty_state, live_lineage, node, peer_state_mut, snapshot, store_view_mut};
use e2d_core::base::id::{Epoch, LineageId, Revision};
use e2d_core::decision::action::Action;
use e2d_core::observe::{OtherBackups, SnapshotInfo, UnreadableSnapshot, World};
use e2d_core::plan;
use e2d_core::state::lineage::ClaimKind;
use e2d_core::state::node_state::{NodeState, StoreState};
use std::time::Duration;

/// Returns another tool's backup, as an import stores it.
fn imported(revision: i64, verified: bool) -> SnapshotInfo {
    let any = live_lineage(3);
    let lineage = LineageId(0x01d + u128::from(revision.unsigned_abs()));
    SnapshotInfo { lineage, epoch: Epoch(0), ..snapshot(&any, revision, node(0), verified) }
}

/// Adds empty node `n`, which sees backups but no lineage object in the store.
fn add_empty_peer(world: &mut World, n: usize) {
    let state = NodeState { store: StoreState::ArchivesOnly, ..empty_state(n, node(n)) };
    add_peer(world, n, state, Duration::from_secs(30));
}

/// Returns empty nodes whose store holds another tool's backups.
pub(crate) fn old_backups(choices: &mut Choices<'_>, size: usize) -> World {
    let mut world = worlds::empty_node(size, true);
    world.policy.imports = choices.chance(50);
    let count = choices.pick(3);
    let snapshots = (50..).take(count).map(|revision| imported(revision, choices.chance(80))).collect();
    worlds::see_store(&mut world, None, snapshots);
    store_view_mut(&mut world).others = OtherBackups::Old;
    for n in 2..=size {
        add_empty_peer(&mut world, n);
    }
    world
}

fn ready(snapshots: Vec<SnapshotInfo>) -> World {
    let mut world = old_backups(&mut Choices::new(&[]), 3);
    store_view_mut(&mut world).archives = snapshots;
    world
}

/// S2: e2d cannot tell which cluster these backups belong to, or whether that cluster is gone.
#[test]
fn foreign_backups_are_imported_only_on_request() {
    assert!(report(&ready(vec![])).contains("(ImportRequired)"));
    assert!(report(&ready(vec![imported(50, false)])).contains("(ImportRequired)"));
}

/// S7: if the import is configured, the first initial member runs it for all nodes. No import runs while any node has
/// data.
#[test]
fn one_node_imports_the_backup_for_all_nodes() {
    let mut world = ready(vec![]);
    world.policy.imports = true;
    assert_eq!(plan::plan(&world).node, Some(Action::Import));
    let mut second = world.clone();
    (second.identity.as_mut().unwrap().node, second.me.peer_url) = (node(4), worlds::url(4));
    add_empty_peer(&mut second, 1);
    second.peers.remove(&node(3));
    assert_reports(&second, &format!("(WaitingForPeer): node {}", node(1)));
    peer_state_mut(&mut world, 3).has_data = true;
    assert_reports(&world, "(PeerHasData)");
}

/// S7, S9, S15: the empty nodes start epoch 1 of the imported lineage from its newest verified snapshot.
#[test]
fn epoch_1_starts_from_the_newest_verified_import() {
    let newest = imported(51, true);
    let world = ready(vec![imported(50, true), newest, imported(52, false)]);
    let Some(Action::WriteLineage { replaces: None, lineage }) = plan::plan(&world).node else {
        panic!("{}", report(&world))
    };
    let source = lineage.claim.source.unwrap();
    assert_eq!((lineage.lineage, lineage.epoch, lineage.claim.kind), (newest.lineage, Epoch(1), ClaimKind::Import));
    assert_eq!((source.archive, source.revision, source.bump), (newest.id, Revision(51), world.policy.bump));
    assert_eq!(lineage.claim.founders.len(), 3);
}

/// S2, S3, S15: a snapshot of an e2d epoch shows that a lineage object was lost, even if there is also an import. A
/// newer unreadable snapshot is not skipped.
#[test]
fn import_is_blocked_by_backups_that_may_be_newer() {
    let of_an_epoch = SnapshotInfo { epoch: Epoch(1), ..imported(10, true) };
    assert!(report(&ready(vec![imported(50, true), of_an_epoch])).contains("(OrphanedBackups)"));
    let mut world = ready(vec![imported(50, true)]);
    store_view_mut(&mut world).others = OtherBackups::Ours;
    assert_reports(&world, "(OrphanedBackups)");
    let mut world = ready(vec![imported(50, true)]);
    let unreadable = |revision| UnreadableSnapshot {
        lineage: None,
        epoch: Epoch(0),
        revision: Revision(revision),
        why: "its key is not given".to_owned(),
    };
    store_view_mut(&mut world).closed = vec![unreadable(50)];
    assert_reports(&world, "begin import of epoch 1");
    store_view_mut(&mut world).closed = vec![unreadable(51)];
    assert_reports(&world, "its key is not given");
}
