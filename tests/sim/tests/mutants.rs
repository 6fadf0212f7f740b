//! Every mutant is caught by an invariant, and every scenario passes without one.
//!
//! Each line names the guarantees of which one must fail, and a seed that shows it. If a simulator change invalidates
//! the seed, the test fails and names another, because the search can take minutes.
#![cfg(test)]

use e2d_sim::faults::scenarios::{self, Scenario};
use e2d_sim::invariants::self_healing::Verdict;
use e2d_sim::mutants::Mutant;
use e2d_sim::run::run_setup;
use e2d_sim::setup::Setup;

/// The number of seeds within which a mutant must be caught. Most are caught by one seed in ten, the rarest by one in
/// four hundred.
const MAX_SEEDS: u64 = 1_000;

/// The number of seeds of each scenario that must pass without a mutant.
const CLEAN_SEEDS: u64 = 8;

fn assert_caught(mutant: Mutant, guarantees: &[&str], known: u64) {
    let is_expected = |why: &str| guarantees.iter().any(|guarantee| why.split([' ', ':']).next() == Some(guarantee));
    let mut seeds = std::iter::once(known).chain((0..MAX_SEEDS).filter(|seed| *seed != known));
    let found = seeds.find(|seed| match run_setup(Setup::new(*seed, Some(mutant)), false).verdict {
        Verdict::Violated(why) => is_expected(&why),
        Verdict::Healed | Verdict::NeedsOperator(_) => false,
    });
    let seed = found.unwrap_or_else(|| panic!("{mutant:?} was not caught in {MAX_SEEDS} seeds"));
    assert_eq!(seed, known, "{mutant:?} is still caught, but by another seed; replace {known} with {seed}");
}

macro_rules! caught {
    ($($test:ident: $mutant:ident breaks $($guarantee:ident)|+, seed $seed:literal;)+) => {
        $(#[test]
        fn $test() {
            assert_caught(Mutant::$mutant, &[$(stringify!($guarantee)),+], $seed);
        })+

        /// A new entry in `Mutant::ALL` needs a line in the table below.
        #[test]
        fn every_mutant_has_a_test() {
            let tested = [$(Mutant::$mutant),+];
            for (mutant, _) in Mutant::ALL {
                assert!(tested.contains(&mutant), "{mutant:?}");
            }
        }
    };
}

caught! {
    catches_lineage_write_without_compare_and_swap: UnconditionalWrite breaks S2 | S13, seed 1;
    catches_restore_while_members_are_only_unreachable: RestoreWhenUnreachable breaks S3, seed 0;
    catches_cluster_token_reused_across_epochs: ConstantToken breaks S16, seed 0;
    catches_serving_before_the_epoch_is_live: NoGate breaks S1 | S9, seed 22;
    catches_replacement_with_an_outdated_member_list: OutdatedMemberListIgnored breaks S3, seed 0;
    catches_member_id_reused_on_an_empty_disk: AddressIsIdentity breaks S11, seed 0;
    catches_unsealing_without_reading_the_store: UnsealAnyTime breaks S3, seed 391;
    catches_store_error_treated_as_no_store: EmptyOnStoreError breaks S2, seed 0;
    catches_write_timeout_treated_as_success: TimeoutIsSuccess breaks S13, seed 0;
    catches_members_restoring_different_snapshots: EachRestoresLatestSnapshot breaks S7, seed 4;
    catches_bootstrap_vote_for_an_earlier_round: BootstrapVoteRoundIgnored breaks S1 | S13, seed 140;
    catches_disjoint_bootstrap_votes: DisjointBootstrapVotes breaks S1 | S13, seed 4;
    catches_empty_start_after_failed_restore: FailedRestoreStartsEmpty breaks S7, seed 1;
    catches_old_data_after_failed_restore: FailedRestoreStartsOld breaks S7, seed 1;
    catches_restore_after_a_full_restart: RestartRestores breaks S13, seed 0;
    catches_data_discarded_after_a_slow_start: SelfDestruct breaks S4, seed 1;
    catches_quarantine_before_the_node_id_is_retired: QuarantineBeforeRetiring breaks S6, seed 0;
    catches_snapshot_listed_before_it_is_complete: ListedBeforeWritten breaks S15, seed 2;
    catches_restore_without_verification: NothingVerified breaks S15, seed 1;
    catches_backup_written_into_a_newer_epoch: UnfencedWriter breaks S16, seed 27;
    catches_keyspace_edit_that_bypasses_raft: EditsBypassRaft breaks S7 | S8, seed 2;
    catches_restore_without_a_revision_bump: NoBump breaks S9, seed 0;
    catches_too_many_initial_members: AllVisibleNodesBootstrap breaks S13, seed 14;
    catches_stale_node_state_overriding_a_newer_one: StaleNodeState breaks S13, seed 1;
    catches_delayed_removal_of_the_wrong_member: LateEviction breaks S12, seed 12;
    catches_joining_as_a_voter: JoinAsVoter breaks S10, seed 0;
    catches_removed_member_that_never_rejoins: RemovedStaysDown breaks S13, seed 4;
    catches_former_member_gossiping_that_it_is_one: StatusSticks breaks S13, seed 24;
    catches_restart_that_waits_for_every_member: EveryMemberNeeded breaks S13, seed 0;
    catches_dead_member_forgotten_after_a_flap: SuspectsForgotten breaks S13, seed 0;
    catches_removal_on_gossip_failure_alone: GossipIsHealth breaks S12, seed 3;
    catches_removal_on_raft_failure_alone: EtcdIsHealth breaks S12, seed 2;
    catches_start_on_a_partial_restore: TornRestoreStarts breaks S7, seed 2;
    catches_concurrent_membership_changes: ManyChanges breaks S5, seed 0;
    catches_one_sealed_disk_counted_as_a_majority: OneDiskIsMajority breaks S3, seed 72;
    catches_final_snapshot_without_uncommitted_entries: CommittedEntriesOnly breaks S3, seed 7;
    catches_restore_from_a_superseded_final_snapshot: SupersededSnapshotUsed breaks S3, seed 21;
    catches_pruning_by_age_alone: PruneByAgeOnly breaks S14, seed 15;
    catches_unlisted_instance_treated_as_terminated: AbsenceIsDeath breaks S1 | S3, seed 0;
    catches_stopped_instance_treated_as_terminated: StoppedIsDeath breaks S3, seed 1;
    catches_diverged_leader_overruling_the_majority: LeaderHashWins breaks S6 | S12, seed 0;
    catches_restore_that_ignores_the_stored_size: RestoreForgetsSize breaks resize, seed 0;
    catches_drained_node_rejoining: DrainedRejoins breaks resize, seed 18;
    catches_upgrade_without_a_snapshot: UpgradeSkipsSnapshot breaks S15, seed 0;
    catches_ignored_hash_mismatch: DivergenceIgnored breaks S13, seed 0;
    catches_survivor_overriding_the_deltas: HigherRevisionWins breaks S3, seed 1;
    catches_restore_without_a_challenge: AddressIsProof breaks S1, seed 0;
    catches_members_ignoring_challenges: MembersNeverAnswer breaks S1, seed 1;
    catches_fencing_that_discards_writes: FencingDiscardsWrites breaks S16, seed 2;
    catches_member_that_never_reads_the_store: StoreIgnoredAfterStart breaks S16, seed 0;
    catches_terminations_that_skip_their_turn: TerminationSkipsTurns breaks S4, seed 0;
    catches_lost_backups_that_are_never_replaced: BackupsNeverAudited breaks S25 | S32, seed 28;
    catches_restore_that_ignores_a_gap: RestoreIgnoresGap breaks S3, seed 2;
    catches_graceful_stop_that_loses_writes: StopWithoutSnapshot breaks S26, seed 7;
    catches_shared_machine_id_taken_for_the_same_machine: MachineIdIsProof breaks S1, seed 0;
    catches_restore_during_the_last_snapshot: ShutdownIgnoresChallenge breaks S1, seed 9;
    catches_learner_added_under_an_unconfirmed_name: NameIsProof breaks S31, seed 10;
    catches_copy_starting_beside_a_force_deleted_pod: UnconfirmedMemberStarts breaks S31, seed 26;
    catches_join_while_a_stale_name_has_its_address: JoinIgnoresNames breaks S11, seed 7;
    catches_force_deleted_pod_ignoring_challenges: DeletedPodNeverAnswers breaks S1, seed 0;
    catches_two_copies_running_under_one_name: NameIdentifiesOriginal breaks S11, seed 12;
    catches_member_waiting_for_a_vanished_copy: CloneNeverExpires breaks S13, seed 9;
    catches_restore_after_copies_retired_their_ids: RetiredIdSkipsChallenge breaks S1, seed 4;
    catches_copy_that_the_store_never_shows: CopyNeverRegisters breaks S11, seed 0;
    catches_rollback_spliced_onto_the_old_backups: OnlyRevisionsCompared breaks S32, seed 34;
    catches_backlog_of_a_superseded_site: LateDeltaJoinsLiveBranch breaks S32, seed 0;
    catches_snapshot_of_a_copy_in_the_live_history: SnapshotJoinsLiveBranch breaks S32, seed 159;
    catches_final_delta_of_a_restarted_copy: FinalDeltaJoinsLiveBranch breaks S32, seed 8;
    catches_successors_waiting_for_pods_that_they_saw_stop: ChallengeNeverWithdrawn breaks S13, seed 0;
}

#[test]
fn scenarios_pass_without_a_mutant() {
    assert_scenarios_pass(2);
}

fn assert_scenarios_pass(seed_count: u64) {
    for scenario in scenarios::ALL.into_iter().filter(|scenario| *scenario != Scenario::Random) {
        for seed in 0..seed_count {
            let end = run_setup(scenario.configure(Setup::new(seed, None)), false).verdict;
            assert!(!matches!(end, Verdict::Violated(_)), "{scenario:?}, seed {seed}: {end:?}");
        }
    }
}

/// S6, S13: exactly the diverged members are replaced, without a restore or an operator.
#[test]
fn diverged_members_are_resynced() {
    for seed in CLEAN_SEEDS..CLEAN_SEEDS + 20 {
        let setup = Scenario::Divergence.configure(Setup::new(seed, None));
        let outcome = run_setup(setup, false);
        let diverged = setup.size / 2;
        assert_eq!(
            (outcome.verdict, outcome.quarantined, outcome.restores),
            (Verdict::Healed, diverged, 0),
            "seed {seed}"
        );
    }
}

mod slow {
    #[test]
    fn scenarios_pass_without_a_mutant() {
        super::assert_scenarios_pass(super::CLEAN_SEEDS);
    }
}
