//! S3, S16, S21: when disks of an older epoch block a stalled restore, their data is quarantined only on an operator's
//! request, and only if the backup is restorable.

use crate::worlds::{self, ago, healthy_leader, know_lineage, lineage, live_lineage, node};
use e2d_core::base::id::Revision;
use e2d_core::decision::action::Action;
use e2d_core::observe::{Process, SnapshotInfo, World};
use e2d_core::operator::{RequestRefusedError, abandoned};
use e2d_core::plan;
use e2d_core::state::epoch_end::{AfterPause, EpochEndRequest};
use e2d_core::state::lineage::{ClaimKind, Lineage, LineageState, Source};
use e2d_core::state::local_state::Phase;

fn snapshot(revision: i64) -> SnapshotInfo {
    worlds::snapshot(&live_lineage(3), revision, node(1), true)
}

fn source(snapshot: &SnapshotInfo) -> Source {
    Source { archive: snapshot.id, epoch: snapshot.epoch, revision: snapshot.revision, bump: 1 }
}

/// Three disks of epoch 1, and a stalled restore of revision 7 into epoch 2.
fn blocked(request: Option<EpochEndRequest>, stored: Vec<SnapshotInfo>) -> World {
    let mut world = healthy_leader(3);
    let mut forming = Lineage { seq: 9, ending: request, ..lineage(3, 2, LineageState::Forming, ClaimKind::Restore) };
    forming.claim.source = Some(source(&snapshot(7)));
    know_lineage(&mut world, &forming, stored);
    world.on_etcd_exited(Process::Absent);
    (world.lineage_since, world.progressed_at) = (ago(30), None);
    world.peers.values_mut().for_each(|peer| peer.steady_since = ago(30));
    world
}

#[test]
fn a_restore_is_not_abandoned_while_it_can_continue() {
    let world = blocked(None, vec![snapshot(7)]);
    let message = abandoned::find(&world).unwrap().to_string();
    assert!(message.contains("revision 7 into epoch 2 has 0 of the 2 nodes"), "{message}");

    let mut recent = world.clone();
    recent.peers.get_mut(&node(2)).unwrap().steady_since = ago(29);
    let mut unknown = world.clone();
    unknown.peers.get_mut(&node(2)).unwrap().word = None;
    let mut empty_peers = world;
    for peer in empty_peers.peers.values_mut().filter_map(|peer| peer.word.as_mut()) {
        (peer.phase, peer.has_data) = (Phase::Empty, false);
    }
    for world in [recent, unknown, empty_peers] {
        assert_eq!(abandoned::release(&world, "root"), Err(RequestRefusedError::NotAbandoned));
    }
}

#[test]
fn old_data_is_kept_unless_the_backup_is_restorable() {
    let release = |stored| abandoned::release(&blocked(None, stored), "root");
    let wanted = snapshot(7);
    assert_eq!(release(vec![snapshot(5)]), Err(RequestRefusedError::NoArchive(wanted.id)));
    let unrestorable = Err(RequestRefusedError::Unrestorable { snapshot: wanted.id, revision: Revision(7) });
    assert_eq!(release(vec![SnapshotInfo { verified: false, ..snapshot(7) }]), unrestorable);
    assert_eq!(release(vec![SnapshotInfo { reaches: Revision(6), ..snapshot(7) }]), unrestorable);

    let mut stale = blocked(None, vec![wanted]);
    stale.store.as_mut().unwrap().at = ago(6);
    assert_eq!(abandoned::release(&stale, "root"), Err(RequestRefusedError::NotLooked));
}

#[test]
fn old_data_is_quarantined_on_request_if_the_backup_is_restorable() {
    let next = AfterPause::Restore(source(&snapshot(5)));
    let request = EpochEndRequest { next, lost: vec![], by: "root".to_owned(), automatic: false };
    for mut world in [blocked(None, vec![snapshot(7)]), blocked(Some(request), vec![snapshot(5)])] {
        assert_eq!(plan::plan(&world).node, None, "the data must not be quarantined automatically");
        let Ok(Action::Remember(state)) = abandoned::release(&world, "root") else { panic!("refused") };
        world.on_state_saved(*state);
        assert_eq!(abandoned::find(&world), None);
        assert!(matches!(plan::plan(&world).node, Some(Action::Quarantine(_))));
    }
}
