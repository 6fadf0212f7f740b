//! S4, S6: what `e2d upgrade` refuses, and the order of its steps.

use crate::worlds::{healthy_leader, know_lineage, node, peer_state_mut, snapshot};
use e2d_core::base::code::Code;
use e2d_core::base::version::{Release, Server, Versions};
use e2d_core::decision::action::Action;
use e2d_core::observe::{ExitCause, Hold, Process, SnapshotInfo, World};
use e2d_core::operator::upgrade::{Change, request};
use e2d_core::operator::{RequestKind, request_epoch_end};
use e2d_core::plan::{Verdict, plan, resync, upgrade};
use e2d_core::protocol::upgrade::{classify_exit, select};
use e2d_core::state::node_state::Departure;
use e2d_core::state::rollout::{Step, Target};
use std::time::Duration;

const V4: Release = Release { minor: 4, patch: 23 };
const V5: Release = Release { minor: 5, patch: 35 };
const V6: Release = Release { minor: 6, patch: 16 };
const V7: Release = Release { minor: 7, patch: 3 };

/// The leader of three healthy members on `release`, with every version installed.
fn cluster(release: Release) -> World {
    let mut world = healthy_leader(3);
    world.binaries.installed = vec![release, V4, V5, V6, V7];
    world.binaries.usable.clone_from(&world.binaries.installed);
    world.etcd.server = Some(Server { release, cluster: Some(release.minor), ..Server::default() });
    world.recall.etcd = Some(release);
    for n in [2, 3] {
        peer_state_mut(&mut world, n).versions = plan(&world).word.versions;
    }
    world
}

fn versions(world: &mut World, n: usize) -> &mut Versions {
    peer_state_mut(world, n).versions.as_mut().unwrap()
}

/// Applies a lineage write on all nodes, with a current snapshot in the store.
fn store(world: &mut World, action: Option<Action>) -> Target {
    let Some(Action::WriteLineage { lineage, .. }) = action else { panic!("{action:?}") };
    know_lineage(world, &lineage, vec![SnapshotInfo { index: 900, ..snapshot(&lineage, 80, node(1), true) }]);
    for n in [2, 3] {
        peer_state_mut(world, n).known = Some(crate::worlds::lineage_summary(&lineage));
    }
    *lineage.etcd.unwrap()
}

fn submit(world: &mut World, change: Change) -> Target {
    store(world, Some(request(world, change).unwrap()))
}

fn step(world: &mut World) -> Target {
    store(world, plan(world).members)
}

#[test]
fn unsupported_version_changes_are_refused() {
    for (from, to, advice) in [
        (V4, V6, "move to 3.5 first"),
        (V7, V5, "move to 3.6 first"),
        (V5, V4, "restore a snapshot"),
        (Release { patch: 25, ..V5 }, V6, "3.5.26 or newer"),
        (Release { patch: 10, ..V6 }, V7, "3.6.11 or newer"),
        (V4, V5, "auth disable"),
    ] {
        let mut world = cluster(from);
        versions(&mut world, 2).server.as_mut().unwrap().legacy_auth = from == V4;
        let refused = request(&world, Change::To(to.into())).unwrap_err();
        assert!(refused.code() == Code::UpgradeUnsupported && refused.to_string().contains(advice), "{refused}");
    }
    assert!(request(&cluster(Release { patch: 26, ..V5 }), Change::To(V6.into())).is_ok());
}

#[test]
fn an_upgrade_neither_starts_nor_continues_on_a_degraded_cluster() {
    type Fault = fn(&mut World);
    let faults: [(Fault, Code); 10] = [
        (|world| versions(world, 3).installed.truncate(1), Code::EtcdVersionMissing),
        (|world| versions(world, 3).usable.clear(), Code::EtcdVersionMissing),
        (|world| peer_state_mut(world, 3).versions = None, Code::EtcdVersionMissing),
        (|world| peer_state_mut(world, 3).progress = None, Code::UpgradeBlocked),
        (|world| peer_state_mut(world, 3).departure = Departure::Queued, Code::UpgradeBlocked),
        (|world| world.forget_peer(node(3)), Code::UpgradeBlocked),
        (|world| world.etcd.heard.clear(), Code::UpgradeBlocked),
        (|world| world.etcd.accord.alarm = true, Code::UpgradeBlocked),
        (|world| world.etcd.members.as_mut().unwrap().value.truncate(2), Code::UpgradeBlocked),
        (|world| world.hold = Some(Hold { reason: "audit".into(), remaining: Duration::MAX }), Code::HoldActive),
    ];
    for (n, (fault, code)) in faults.into_iter().enumerate() {
        let (mut idle, mut rolling) = (cluster(V5), cluster(V5));
        submit(&mut rolling, Change::To(V6.into()));
        fault(&mut idle);
        fault(&mut rolling);
        assert_eq!(request(&idle, Change::To(V6.into())).unwrap_err().code(), code, "fault {n}");
        assert!(matches!(upgrade::consider(&rolling), Verdict::Wait(_)), "fault {n}");
    }
}

#[test]
fn an_upgrade_waits_for_a_current_verified_snapshot() {
    for (index, verified) in [(899, true), (900, false)] {
        let mut world = cluster(V5);
        submit(&mut world, Change::To(V6.into()));
        let snapshot = &mut world.store.as_mut().unwrap().value.archives[0];
        (snapshot.index, snapshot.verified) = (index, verified);
        assert_eq!((plan(&world).members, upgrade::snapshot(&world)), (None, Verdict::Act(Action::Archive)));
    }
}

#[test]
fn log_is_advanced_or_downgrade_enabled_before_the_first_restart() {
    for (to, expected) in [(V7, Step::AdvanceLog(2_600)), (V5, Step::EnableDowngrade(5))] {
        let mut world = cluster(V6);
        submit(&mut world, Change::To(to.into()));
        assert!(step(&mut world).snapshot.is_some());
        assert_eq!(plan(&world).members, Some(Action::Upgrade(expected)));
    }
}

#[test]
fn a_failure_halts_the_rollout_until_it_is_resumed() {
    let mut world = cluster(V5);
    submit(&mut world, Change::To(V6.into()));
    step(&mut world);
    assert_eq!(step(&mut world).rollout.unwrap().turn, Some(node(2)), "a follower goes first");
    versions(&mut world, 2).failure = Some((V6, "panic".into()));
    assert!(step(&mut world).rollout.unwrap().halted.is_some());

    versions(&mut world, 2).failure = None;
    versions(&mut world, 2).server.as_mut().unwrap().release = V6;
    assert_eq!(plan(&world).members, None);
    submit(&mut world, Change::To(V6.into()));
    assert_eq!(step(&mut world).for_restore().version, V5);
    assert_eq!(select(&world), Some(V5));

    versions(&mut world, 3).server.as_mut().unwrap().release = V6;
    assert_eq!(step(&mut world).for_restore().version, V6);
    assert!(matches!(plan(&world).node, Some(Action::Stop { .. })));
    versions(&mut world, 3).server.as_mut().unwrap().cluster = Some(6);
    assert_eq!(request(&world, Change::Abort).unwrap_err().code(), Code::UpgradeUnsupported);
}

#[test]
fn crashes_of_a_new_binary_are_not_blamed_on_the_data() {
    let corrupt = || ExitCause::Corrupt("found data inconsistency with peers".into());
    let mut world = cluster(V5);
    let running = world.etcd.process.clone();
    assert_eq!((resync::obstacle(&world), classify_exit(&world, corrupt())), (None, corrupt()));
    world.binaries.installed = vec![V6];
    for _ in 0..5 {
        world.on_etcd_started(running.clone());
        world.on_etcd_exited(Process::Exited { cause: classify_exit(&world, corrupt()), at: world.now });
    }
    assert!(world.crashes.is_looping() && resync::obstacle(&world).is_some());
    assert_eq!(plan(&world).word.data_fault, e2d_core::state::node_state::DataFault::None);
    world.binaries.installed = vec![V5];
    assert!(resync::obstacle(&world).is_some(), "the previous binary has not been tried yet");
    world.on_etcd_started(running);
    assert!(!world.crashes.is_looping());
}

#[test]
fn a_patch_release_or_a_finished_upgrade_does_not_block_a_resync() {
    let mut patched = cluster(V6);
    patched.recall.etcd = Some(Release { patch: 11, ..V6 });
    assert_eq!(resync::obstacle(&patched), None);

    let mut upgraded = cluster(V6);
    upgraded.recall.etcd = Some(V5);
    assert!(resync::obstacle(&upgraded).is_some());
    assert_eq!(submit(&mut upgraded, Change::To(V6.into())).rollout, None);
    assert_eq!(resync::obstacle(&upgraded), None);
}

#[test]
fn a_binary_replaced_in_place_must_meet_the_upgrade_conditions() {
    for (from, is_allowed) in [(Release { patch: 16, ..V5 }, false), (V5, true)] {
        let mut world = cluster(from);
        world.etcd.process = Process::Absent;
        world.binaries.installed = vec![V6];
        let verdict = upgrade::consider_local(&world);
        assert_eq!(verdict == Verdict::Idle, is_allowed, "{from}: {verdict:?}");
    }
}

#[test]
fn a_halted_rollout_can_move_to_another_patch_release() {
    let fixed = Release { patch: 17, ..V6 };
    let mut world = cluster(V5);
    submit(&mut world, Change::To(V6.into()));
    step(&mut world);
    step(&mut world);
    let refusal = |world: &World, to: Release| request(world, Change::To(to.into())).unwrap_err().code();
    assert_eq!(refusal(&world, fixed), Code::UpgradeInProgress);
    versions(&mut world, 2).failure = Some((V6, "panic".into()));
    step(&mut world);
    assert_eq!((refusal(&world, fixed), refusal(&world, V7)), (Code::EtcdVersionMissing, Code::UpgradeInProgress));

    world.binaries.installed.push(fixed);
    world.binaries.usable.push(fixed);
    for n in [2, 3] {
        versions(&mut world, n).installed.push(fixed);
        versions(&mut world, n).usable.push(fixed);
    }
    let target = submit(&mut world, Change::To(fixed.into()));
    let rollout = target.rollout.unwrap();
    assert_eq!((target.version, rollout.from, rollout.halted, rollout.switched), (fixed, V5, None, vec![node(2)]));
}

#[test]
fn corrupt_alarm_with_mixed_versions_suggests_disarming_it() {
    let mut world = cluster(V5);
    versions(&mut world, 2).server.as_mut().unwrap().release = V6;
    world.etcd.accord.alarm = true;
    let refused = request(&world, Change::To(V6.into())).unwrap_err();
    assert!(refused.to_string().contains("`etcdctl alarm disarm`"), "{refused}");
}

#[test]
fn restoring_a_snapshot_of_a_newer_etcd_is_refused() {
    for (minor, refusal) in [(5, None), (6, Some(Code::EtcdVersionIncompatible))] {
        let mut world = cluster(V5);
        submit(&mut world, Change::To(V5.into()));
        let snapshot = &mut world.store.as_mut().unwrap().value.archives[0];
        snapshot.etcd_minor = Some(minor);
        let kind = RequestKind::Restore { archive: snapshot.id, revision: None };
        assert_eq!(request_epoch_end(&world, kind, &[], "root").err().map(|refused| refused.code()), refusal);
    }
}
