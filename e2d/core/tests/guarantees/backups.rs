//! S14, S15, S21: which node takes snapshots, when, and what is restored if none is verified.

use crate::worlds::{self, add_replacements, ago, lineage, live_lineage, node, replacement_node, see_store, snapshot};
use e2d_core::base::id::{Epoch, LineageId, Revision};
use e2d_core::decision::action::{Action, Kind, Refusal};
use e2d_core::decision::reason::Reason;
use e2d_core::observe::{Failure, Hold, Peer, Seen, SnapshotInfo, StorePollError, World};
use e2d_core::plan;
use e2d_core::state::lineage::{ClaimKind, Lineage, LineageState};
use e2d_core::state::local_state::{Phase, State};
use e2d_core::state::node_state::StoreState;
use std::time::Duration;

/// Returns a follower whose leader's e2d has been down for `seconds`, while that node's etcd is still the leader.
pub(crate) fn follower_of_unsupervised_leader(seconds: u64) -> World {
    let lineage = live_lineage(3);
    let mut world = worlds::leader(&lineage);
    world.archived = None;
    world.etcd.status.as_mut().unwrap().value.leader = Some(lineage.initial_member_id(&worlds::initial_member(3)));
    world.etcd.listening_since = None;
    let peer = world.peers.get_mut(&node(3)).unwrap();
    (peer.alive, peer.steady_since) = (false, ago(seconds));
    world
}

/// T4, S21: while the leader's e2d is down, another node takes the snapshots, and all nodes report that membership is
/// unmanaged.
#[test]
fn follower_takes_snapshots_while_the_leader_is_unsupervised() {
    let plan = plan::plan(&follower_of_unsupervised_leader(9));
    assert_eq!(plan.backup, Some(Action::Archive), "{}", plan.report);
    assert!(plan.report.to_string().contains("(LeaderUnsupervised)"), "{}", plan.report);
    let soon = plan::plan(&follower_of_unsupervised_leader(7));
    assert_eq!((soon.backup, soon.report.lines.len()), (None, 0), "{}", soon.report);
    let mut second = follower_of_unsupervised_leader(9);
    second.identity.as_mut().unwrap().node = node(9);
    assert_eq!(plan::plan(&second).backup, None, "node 2 serves and has a lower ID, so it takes the snapshots");
}

/// T4, S17: if the leader cannot access the backup store, another node takes over the backups after a minute.
#[test]
fn follower_takes_snapshots_if_the_leader_cannot_reach_the_store() {
    let takes_snapshot = |seconds| {
        let live = live_lineage(3);
        let mut world = worlds::follower(&live);
        see_store(&mut world, Some(&live), vec![snapshot(&live, 20, node(1), true)]);
        let leads = |peer: &&mut Peer| {
            peer.word.as_ref().and_then(|state| state.progress).is_some_and(|progress| progress.leads)
        };
        let leader = world.peers.values_mut().find(leads).unwrap();
        leader.word.as_mut().unwrap().store = StoreState::Unknown;
        leader.store_since = ago(seconds);
        plan::plan(&world).backup == Some(Action::Archive)
    };
    assert!(takes_snapshot(61) && !takes_snapshot(59));
}

/// S15: an unverified snapshot does not count, because its node may have died before reading it back.
#[test]
fn unverified_snapshot_does_not_postpone_the_next_one() {
    let lineage = live_lineage(3);
    let mut world = worlds::leader(&lineage);
    world.archived = None;
    let due = |world: &mut World, verified| {
        see_store(world, Some(&lineage), vec![snapshot(&lineage, 80, node(2), verified)]);
        plan::plan(world).backup
    };
    assert_eq!(due(&mut world, true), None);
    assert_eq!(due(&mut world, false), Some(Action::Archive));
}

/// S14, S15: another cluster's snapshots in the same store do not postpone this cluster's. If no lineage object shows
/// which cluster owns the store, nothing is written to it, and the mismatch is reported.
#[test]
fn snapshots_of_another_cluster_are_not_counted() {
    let lineage = live_lineage(3);
    let theirs = Lineage { lineage: LineageId(0xb0b), ..lineage.clone() };
    let mut world = worlds::leader(&lineage);
    world.archived = None;
    see_store(&mut world, Some(&lineage), vec![snapshot(&theirs, 1_000_000, node(2), true)]);
    assert_eq!(plan::plan(&world).backup, Some(Action::Archive));
    see_store(&mut world, None, vec![snapshot(&theirs, 1_000_000, node(2), true)]);
    let plan = plan::plan(&world);
    assert_eq!((&plan.members, &plan.backup), (&None, &None), "{}", plan.report);
    let reason = Reason::OtherLineageStored { ours: lineage.lineage, theirs: theirs.lineage };
    assert_eq!(
        plan.report.to_string(),
        format!("archive: waiting (LineageMismatch): {reason}"),
        "only backups wait; membership is still managed"
    );
    see_store(&mut world, None, vec![snapshot(&lineage, 20, node(2), true)]);
    assert!(
        matches!(plan::plan(&world).members, Some(Action::WriteLineage { .. })),
        "this cluster's own snapshots do not block the write"
    );
}

/// S14, S15: a snapshot that this process took is retaken if it disappears from the store. A recent one gets a grace
/// period, because the listing may be stale.
#[test]
fn lost_snapshot_is_retaken() {
    let lineage = live_lineage(3);
    let mut world = worlds::leader(&lineage);
    let due = |world: &mut World, seconds: u64, listed: Vec<SnapshotInfo>| {
        world.archived = Some(Seen { value: Revision(80), at: ago(seconds) });
        see_store(world, Some(&lineage), listed);
        plan::plan(world).backup
    };
    assert_eq!(due(&mut world, 62, vec![snapshot(&lineage, 80, node(2), true)]), None, "the snapshot is listed");
    assert_eq!(due(&mut world, 30, vec![]), None, "the listing may not show the snapshot yet");
    let faulty = snapshot(&lineage, 80, node(2), false);
    assert_eq!(due(&mut world, 30, vec![faulty]), Some(Action::Archive), "the snapshot failed a restore drill");
    assert_eq!(due(&mut world, 0, vec![faulty]), None, "the poll predates the snapshot");
    assert_eq!(due(&mut world, 62, vec![]), Some(Action::Archive));
    assert_eq!(
        due(&mut world, 62, vec![snapshot(&lineage, 20, node(2), true)]),
        Some(Action::Archive),
        "only an older snapshot is listed"
    );
}

/// S15: a snapshot is due at the start of each epoch, even if this process has just taken one in the previous epoch.
#[test]
fn new_epoch_starts_with_a_snapshot() {
    let first = live_lineage(1);
    let mut world = worlds::leader(&first);
    world.archived = Some(Seen { value: Revision(80), at: ago(1) });
    see_store(&mut world, Some(&first), vec![snapshot(&first, 80, node(1), true)]);
    assert_eq!(plan::plan(&world).backup, None);
    let second = lineage(1, 2, LineageState::Live, ClaimKind::Restore);
    let next = worlds::leader(&second);
    world.on_state_saved(State { place: next.state.place, ..world.state.clone() });
    (world.data, world.etcd, world.recall) = (next.data, next.etcd, next.recall);
    see_store(&mut world, Some(&second), vec![snapshot(&first, 80, node(1), true)]);
    assert_eq!(plan::plan(&world).backup, Some(Action::Archive), "{}", plan::plan(&world).report);
}

/// S14: if the store is rolled back to an older lineage object, a cluster with quorum rewrites it.
#[test]
fn rolled_back_lineage_object_is_rewritten() {
    let lineage = lineage(3, 2, LineageState::Live, ClaimKind::Restore);
    let mut world = worlds::leader(&lineage);
    let old = live_lineage(3);
    see_store(&mut world, Some(&old), vec![]);
    let plan = plan::plan(&world);
    let Some(Action::WriteLineage { replaces, lineage: written }) = &plan.members else { panic!("{}", plan.report) };
    let stored = world.store.as_ref().unwrap().value.lineage.as_ref().unwrap();
    assert_eq!((replaces.as_ref(), written.epoch), (Some(&stored.1), lineage.epoch));
    assert!(written.is_newer_than(&lineage) && written.claim == lineage.claim);
    assert!(plan.backup.is_none() && plan.report.to_string().contains("(StoreStale)"), "{}", plan.report);
    // Another node has just written the object, and this node's poll may predate that, so it overwrites nothing.
    world.lineage_since = ago(9);
    assert_eq!(plan::plan(&world).members, None);
}

/// S14, S17: an empty node refuses to run with another cluster's store. A node with data continues, because it does not
/// need the store.
#[test]
fn foreign_store_stops_only_an_empty_node() {
    let foreign = |world: &mut World| {
        world.observe_store(Err(StorePollError::ForeignOwner("marked with another key".to_owned())));
    };
    let mut empty = worlds::empty_node(3, true);
    foreign(&mut empty);
    let refusal = Refusal::ForeignStore("marked with another key".to_owned());
    assert_eq!(plan::plan(&empty).node, Some(Action::Refuse { why: refusal }));
    let mut member = worlds::node_with_data(&live_lineage(3), Phase::Member);
    foreign(&mut member);
    let continues = plan::plan(&member);
    assert!(matches!(continues.node, Some(Action::Remember(_))), "{}", continues.report);
}

/// S6, S14: if the disk and the store belong to different lineages, the node exits without starting etcd, quarantining
/// data or writing. A member that is already serving continues.
#[test]
fn lineage_mismatch_refuses_to_start_and_keeps_the_data() {
    let lineage = live_lineage(3);
    let theirs = Lineage { lineage: LineageId(0xb0b), ..lineage.clone() };
    let (disk, store) = (lineage.lineage.to_string(), theirs.lineage.to_string());
    let refusal = Some(Action::Refuse { why: Refusal::OtherLineage { disk, store } });
    let plan_with_other_lineage = |mut world: World| {
        see_store(&mut world, Some(&theirs), vec![]);
        let plan = plan::plan(&world);
        (plan.node, plan.members, plan.backup)
    };
    for phase in [Phase::Member, Phase::Sealed] {
        assert_eq!(
            plan_with_other_lineage(worlds::node_with_data(&lineage, phase)),
            (refusal.clone(), None, None),
            "{phase:?}"
        );
    }
    assert_eq!(plan_with_other_lineage(worlds::leader(&lineage)), (None, None, None), "a serving member keeps running");
}

/// S14, S21: another cluster's lineage object in this cluster's store is reported and not overwritten.
#[test]
fn foreign_lineage_object_is_not_overwritten() {
    let lineage = live_lineage(3);
    let mut world = worlds::leader(&lineage);
    world.archived = None;
    let theirs = Lineage { lineage: LineageId(0xb0b), ..lineage.clone() };
    see_store(&mut world, Some(&theirs), vec![]);
    let plan = plan::plan(&world);
    assert_eq!((&plan.members, &plan.backup), (&None, &None), "{}", plan.report);
    let message = Reason::OtherLineageStored { ours: lineage.lineage, theirs: theirs.lineage }.to_string();
    assert!(plan.report.to_string().contains(&message), "{}", plan.report);
}

/// S15: a restore prefers verified snapshots, and reports a newer unverified one that it skips. If none is verified, it
/// uses the newest.
#[test]
fn restore_reports_unverified_snapshots() {
    let old = live_lineage(3);
    let decide = |snapshots, tries| {
        let mut world = replacement_node(&old, 1, snapshots);
        add_replacements(&mut world, &old, [2, 3], Duration::from_secs(30));
        let failure = Failure { count: tries, at: ago(3_000), message: "no room".to_owned() };
        world.failures.insert(Kind::ReadBack, failure);
        plan::plan(&world).node
    };
    let claim = |snapshots| match decide(snapshots, 8) {
        Some(Action::WriteLineage { lineage, .. }) => lineage.claim,
        other => panic!("{other:?}"),
    };
    let (good, better) = (snapshot(&old, 20, node(1), true), snapshot(&old, 30, node(2), false));
    assert_eq!(decide(vec![good, better], 7), Some(Action::ReadBack { archive: better.id }));
    let chosen = claim(vec![good, better]);
    assert_eq!(chosen.source.unwrap().archive, good.id);
    assert!(chosen.evidence.iter().any(|line| line.contains(&better.id.to_string())), "{:?}", chosen.evidence);
    let chosen = claim(vec![better]);
    assert_eq!(chosen.source.unwrap().archive, better.id);
    assert!(chosen.evidence.iter().any(|line| line.contains("using an unverified snapshot")), "{:?}", chosen.evidence);
    assert!(!claim(vec![good]).evidence.iter().any(|line| line.contains("verified")));
}

/// S14, S16: the node that takes the snapshots also prunes periodically, but not if the store shows another epoch, or
/// during a hold. It prunes even when snapshots fail, because the store may be full.
#[test]
fn node_that_takes_snapshots_also_prunes() {
    let live = lineage(3, 2, LineageState::Live, ClaimKind::Restore);
    let mut world = worlds::leader(&live);
    let prunes = |world: &World| plan::plan(world).backup == Some(Action::Prune);
    let own = snapshot(&live, 80, node(2), true);
    world.archived = Some(Seen { value: Revision(80), at: ago(1) });
    see_store(&mut world, Some(&live), vec![own]);
    (world.pruned_at, world.listening_since) = (None, ago(60));
    assert!(!prunes(&world), "e2d has only just started");
    world.listening_since = ago(3700);
    assert!(prunes(&world), "{}", plan::plan(&world).report);
    for (minutes, expected) in [(59, false), (61, true)] {
        world.pruned_at = Some(ago(minutes * 60));
        world.archived = Some(Seen { value: Revision(80), at: ago(1) });
        assert_eq!(prunes(&world), expected, "{minutes} minutes");
    }
    let mut full = world.clone();
    full.archived = None;
    see_store(&mut full, Some(&live), vec![SnapshotInfo { epoch: Epoch(1), ..own }]);
    assert_eq!(plan::plan(&full).backup, Some(Action::Archive));
    full.failures.insert(Kind::Archive, Failure { count: 1, at: full.now, message: "the store is full".to_owned() });
    assert!(prunes(&full), "{}", plan::plan(&full).report);
    let mut split = world.clone();
    split.etcd.accord.is_split = true;
    assert!(!prunes(&split), "the newest snapshot may be from a diverged member");
    let mut others = world.clone();
    let next = lineage(3, 3, LineageState::Live, ClaimKind::Restore);
    see_store(&mut others, Some(&next), vec![own]);
    assert!(!prunes(&others), "a newer epoch is live");
    let mut follower = world.clone();
    follower.etcd.status.as_mut().unwrap().value.leader = Some(live.initial_member_id(&worlds::initial_member(3)));
    assert!(!prunes(&follower));
    world.hold = Some(Hold { reason: "a restore is tried".to_owned(), remaining: Duration::from_mins(1) });
    assert!(!prunes(&world));
}

#[test]
fn costly_deltas_trigger_an_early_snapshot_at_a_bounded_rate() {
    let live = live_lineage(3);
    let mut world = worlds::leader(&live);
    world.policy.archive_interval = Duration::from_hours(1);
    see_store(&mut world, Some(&live), vec![snapshot(&live, 70, node(1), true)]);
    for (database_mib, replay_mib, age, is_due) in [
        (500, 501, 300, true),
        (500, 501, 299, false),
        (500, 500, 3_000, false),
        (9, 256, 3_000, false),
        (9, 257, 300, true),
    ] {
        world.etcd.space.as_mut().unwrap().value.file_bytes = database_mib << 20;
        world.upkeep.replay_bytes = replay_mib << 20;
        world.archived = Some(Seen { value: Revision(70), at: ago(age) });
        let verdict = plan::snapshot::consider(&world);
        assert_eq!(verdict == plan::Verdict::Act(Action::Archive), is_due, "{database_mib} {replay_mib} {age}");
    }
}
