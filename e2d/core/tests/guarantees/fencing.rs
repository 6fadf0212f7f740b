//! S6, S16: a fenced member keeps writes that the newer epoch lacks.

use crate::worlds::{
    NOW, add_peer, leader, lineage, live_lineage, member_state, node, node_with_data, see_store, snapshot,
};
use e2d_core::base::code::Code;
use e2d_core::base::id::Revision;
use e2d_core::decision::action::{Action, StopReason};
use e2d_core::decision::reason::Reason;
use e2d_core::observe::{EpochEnd, ExitCause, Process, World};
use e2d_core::operator::abandoned;
use e2d_core::plan::{self, Verdict};
use e2d_core::state::lineage::{ClaimKind, Lineage, LineageState};
use e2d_core::state::local_state::Phase;
use std::time::Duration;

fn old() -> Lineage {
    live_lineage(3)
}

/// Epoch 2, restored from revision 40 of epoch 1.
fn newer() -> Lineage {
    lineage(3, 2, LineageState::Live, ClaimKind::Restore)
}

/// Applies the plan until the node retires its ID or waits, and returns the code of the wait.
fn fence(world: &mut World, revision: i64) -> Option<Code> {
    see_store(world, Some(&newer()), vec![]);
    world.observe_disk_revision(Some(Revision(revision)));
    while world.state.phase != Phase::Abandoned {
        match plan::plan(world).report.lines.remove(0).verdict {
            Verdict::Act(Action::Recall(saved)) => world.on_cluster_state_saved(*saved),
            Verdict::Act(Action::Remember(state)) => {
                assert_eq!(world.runs(), None, "a full disk must not delay the stop");
                world.on_state_saved(*state);
            }
            Verdict::Act(Action::Stop { why: StopReason::Fenced { .. } }) => {
                world.on_etcd_exited(Process::Exited { cause: ExitCause::Stopped, at: NOW });
            }
            Verdict::Wait(reason) => return Some(reason.code()),
            other => panic!("{other:?}"),
        }
    }
    None
}

fn add_peer_of_newer_epoch(world: &mut World) {
    add_peer(world, 2, member_state(&newer(), 2), Duration::from_mins(1));
}

#[test]
fn a_fenced_cluster_with_quorum_and_newer_writes_waits_for_an_operator() {
    let mut world = leader(&old());
    add_peer_of_newer_epoch(&mut world);
    assert_eq!(fence(&mut world, 41), Some(Code::FencedWithWrites));
    world.epoch_end = EpochEnd::default();
    assert_eq!(fence(&mut world, 41), Some(Code::FencedWithWrites), "also after a restart of e2d");
    assert!(abandoned::consequence(&world).unwrap().contains("its writes after revision 40"));
    let Ok(Action::Remember(state)) = abandoned::release(&world, "an operator") else { panic!("refused") };
    assert_eq!(state.phase, Phase::Abandoned);
}

#[test]
fn a_fenced_cluster_without_newer_writes_rejoins_automatically() {
    assert_eq!(fence(&mut leader(&old()), 40), None);
}

#[test]
fn an_adopted_etcd_counts_as_having_quorum_before_its_first_poll() {
    let mut world = node_with_data(&old(), Phase::Member);
    world.recall.lineage = Some(newer());
    world.on_etcd_started(Process::Running { gate: e2d_core::observe::Gate::Open, since: NOW });
    add_peer_of_newer_epoch(&mut world);
    assert_eq!(fence(&mut world, 41), Some(Code::FencedWithWrites));
}

#[test]
fn a_member_that_was_down_keeps_newer_writes_until_it_reaches_the_newer_epoch() {
    let mut world = node_with_data(&old(), Phase::Member);
    assert_eq!(fence(&mut world, 41), Some(Code::FencedWithWrites));
    add_peer_of_newer_epoch(&mut world);
    assert_eq!(fence(&mut world, 41), None);
}

#[test]
fn a_newer_epochs_snapshot_fences_a_member_if_the_lineage_object_is_lost() {
    let mut world = leader(&old());
    see_store(&mut world, None, vec![snapshot(&old(), 40, node(1), true)]);
    assert!(matches!(plan::plan(&world).members, Some(Action::WriteLineage { .. })));

    let mut view = world.store.clone().unwrap().value;
    view.archives.push(snapshot(&newer(), 90, node(9), true));
    world.observe_store(Ok(view));
    assert!(matches!(plan::plan(&world).node, Some(Action::Stop { why: StopReason::Fenced { .. } })));
    assert_eq!(plan::plan(&world).members, None);

    world.on_etcd_exited(Process::Exited { cause: ExitCause::Stopped, at: NOW });
    let Verdict::Act(Action::Remember(state)) = plan::fence::consider(&world) else { panic!("quorum is not recorded") };
    world.on_state_saved(*state);
    assert_eq!(plan::fence::consider(&world), Verdict::Wait(Reason::LineageVanished));
}
