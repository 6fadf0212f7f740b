//! S32: which branch a writer begins after it has compared etcd with the backups, and when those count as proved.

use crate::worlds::{addr, leader, live_lineage, node, see_store, snapshot};
use e2d_core::base::id::{Nonce, Revision};
use e2d_core::decision::action::Action;
use e2d_core::decision::step::{NewBranch, Step};
use e2d_core::decision::wait::Wait;
use e2d_core::observe::{BackupComparison, EpochEnd, Finding, LivenessRecord, Proof, StoredBranches, World};
use e2d_core::plan::{deltas, schedule};
use e2d_core::protocol::branches::FinalBranch;
use e2d_core::protocol::{branches, liveness};
use e2d_core::state::branches::{BranchId, Branches, Origin};
use e2d_core::state::lineage::{FORKED_FORMAT, Lineage};

const SNAPSHOT: i64 = 50;
const ETCD: Revision = Revision(80);

/// Returns a single member that has just started.
fn started(lineage: &Lineage) -> World {
    let mut world = leader(lineage);
    see_store(&mut world, Some(lineage), vec![snapshot(lineage, SNAPSHOT, node(1), true)]);
    world.policy.records_changes = true;

    world.epoch_end = EpochEnd::default();
    world.observe_gossip_address(addr(1));
    world.enable_branches();
    world
}

fn compared(lineage: &Lineage, finding: Finding) -> World {
    let mut world = started(lineage);
    world.on_backups_compared(BackupComparison::new(StoredBranches::default(), finding, ETCD, None), world.now);
    world
}

fn pass_copy_check(world: &mut World) {
    let duty = liveness::duty(world).unwrap();
    let record = duty.update(&LivenessRecord::default()).unwrap();
    world.observe_liveness(duty.cluster, world.now, Ok(record));
}

fn new_branch(world: &World) -> NewBranch {
    match schedule(world).step {
        Some(Step::BeginBranch(new)) => *new,
        other => panic!("the next step is {other:?}"),
    }
}

fn writing() -> World {
    let mut world = compared(&live_lineage(1), Finding::Equal(Revision(70)));
    let NewBranch { branch, record, .. } = new_branch(&world);
    let record = record.with_branch(branch, Nonce(1));
    world.on_branch_begun(&branch, StoredBranches::new(record, None));
    world
}

#[test]
fn a_writer_compares_before_it_writes() {
    let world = started(&live_lineage(1));

    assert_eq!(schedule(&world).step, Some(Step::CompareBackups));
    assert_eq!(deltas::stream_to_write(&world), None);
    assert!(deltas::stream_to_write(&writing()).is_some());
}

#[test]
fn backups_that_nothing_contradicts_are_continued_without_the_copy_check() {
    for finding in [Finding::Empty, Finding::Equal(Revision(70)), Finding::Unknown(Revision(70))] {
        let branch = new_branch(&compared(&live_lineage(1), finding)).branch;

        assert_eq!((branch.origin, branch.from), (Origin::Continued, finding.revision()), "{finding:?}");
    }
}

#[test]
fn other_backups_are_displaced_after_the_copy_check_and_the_format_guard() {
    for finding in [Finding::Ahead(Revision(90)), Finding::Differs(ETCD)] {
        let mut world = compared(&live_lineage(1), finding);
        assert_eq!(schedule(&world).waits, [Wait::CopyCheck], "{finding:?}");

        pass_copy_check(&mut world);
        let Some(Step::Action(Action::WriteLineage { lineage, .. })) = schedule(&world).step else {
            panic!("{finding:?}: older releases are not refused first");
        };
        assert_eq!(lineage.format, FORKED_FORMAT);

        let mut world = compared(&lineage, finding);
        pass_copy_check(&mut world);
        let branch = new_branch(&world).branch;
        assert_eq!((branch.origin, branch.from), (Origin::Diverged, Revision(SNAPSHOT)), "{finding:?}");
    }
}

#[test]
fn a_later_branch_is_skipped_and_counts_as_a_fork_only_if_it_has_other_keys() {
    for (finding, origin) in
        [(Finding::Equal(Revision(70)), Origin::Continued), (Finding::Differs(ETCD), Origin::Reclaimed)]
    {
        let lineage = Lineage { format: FORKED_FORMAT, ..live_lineage(1) };
        let mut world = writing();
        see_store(&mut world, Some(&lineage), vec![snapshot(&lineage, SNAPSHOT, node(1), true)]);

        let own = new_branch(&compared(&lineage, Finding::Equal(Revision(70)))).branch;
        let mut later = own;
        (later.id, later.parent) = (own.id.next(), Some(own.id));
        let record = Branches::default().with_branch(own, Nonce(1)).with_branch(later, Nonce(2));
        world.on_backups_compared(
            BackupComparison::new(StoredBranches::new(record, None), finding, ETCD, None),
            world.now,
        );
        pass_copy_check(&mut world);

        let branch = new_branch(&world).branch;
        assert_eq!((branch.origin, branch.parent), (origin, Some(own.id)), "{finding:?}");
    }
}

#[test]
fn only_the_branch_of_a_stopped_member_is_continued_without_the_copy_check() {
    let own = new_branch(&compared(&live_lineage(1), Finding::Equal(Revision(70)))).branch;

    for is_final in [false, true] {
        let mut later = own;
        (later.id, later.parent, later.is_final) = (own.id.next(), Some(own.id), is_final);
        let record = Branches::default().with_branch(own, Nonce(1)).with_branch(later, Nonce(2));
        let record = StoredBranches::new(record, None);

        let mut world = writing();
        let stopped = branches::known_final_branch(&world, &record);
        world.on_backups_compared(BackupComparison::new(record, Finding::Equal(Revision(75)), ETCD, None), world.now);

        assert_eq!(matches!(schedule(&world).step, Some(Step::BeginBranch(_))), is_final);
        assert_eq!(stopped == Some(FinalBranch::OtherHistory), !is_final);
    }
}

#[test]
fn a_forked_store_that_has_lost_its_record_gets_a_history_without_any_old_backup() {
    let lineage = Lineage { format: FORKED_FORMAT, ..live_lineage(1) };
    let named = Some(BranchId(3));

    for finding in [Finding::Equal(Revision(70)), Finding::Unknown(Revision(70)), Finding::Ahead(Revision(90))] {
        let mut world = started(&lineage);
        world.on_backups_compared(BackupComparison::new(StoredBranches::default(), finding, ETCD, named), world.now);
        pass_copy_check(&mut world);

        let branch = new_branch(&world).branch;
        assert_eq!((branch.origin, branch.from), (Origin::Diverged, Revision(0)), "{finding:?}");
        assert!(branch.parent > named, "{finding:?}: the old backups have no branch of their own");
    }
}

#[test]
fn a_follower_that_cannot_reach_the_leaders_e2d_begins_no_branch() {
    let lineage = live_lineage(3);
    let mut world = crate::backups::follower_of_unsupervised_leader(9);
    see_store(&mut world, Some(&lineage), vec![snapshot(&lineage, SNAPSHOT, node(1), true)]);
    world.enable_branches();

    assert_eq!(schedule(&world).step, None);
    assert_eq!(schedule(&world).waits, [Wait::LeadersBranch]);
}

#[test]
fn a_branch_that_cannot_be_written_is_reported_although_each_comparison_succeeds() {
    let mut world = started(&live_lineage(1));

    for _ in 0..3 {
        let comparison = BackupComparison::new(StoredBranches::default(), Finding::Equal(ETCD), ETCD, None);
        world.on_backups_compared(comparison, world.now);
        world.on_branch_refused("read-only".into());
    }

    assert_eq!(branches::persistent_failure(&world).map(|failure| failure.count), Some(3));
    assert_eq!(schedule(&world).waits, [Wait::Backoff { message: "read-only".into() }]);
}

#[test]
fn only_an_audit_that_holds_proves_the_backups() {
    let cases = [
        (Proof::Holds(ETCD), false),
        (Proof::Inconclusive, true),
        (Proof::LacksChecksums, true),
        (Proof::NeedsComparison(Revision(90)), true),
        (Proof::Fails(ETCD), true),
    ];

    for (proof, is_unproved) in cases {
        let mut world = writing();
        world.observe_proof(proof, false, world.now);
        world.track_branch();

        assert_eq!(branches::is_unproved(&world), is_unproved, "{proof:?}");
    }
}

#[test]
fn a_failed_proof_stops_the_deltas() {
    let mut world = writing();
    world.observe_proof(Proof::Holds(Revision(70)), false, world.now);
    world.track_branch();

    world.observe_proof(Proof::Fails(ETCD), false, world.now);
    world.track_branch();

    assert!(branches::is_unproved(&world));
    assert_eq!(deltas::stream_to_write(&world), None);
}
