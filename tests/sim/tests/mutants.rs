//! Every mutant is caught by an invariant, and every scenario passes without one.
//!
//! Each line names the guarantees of which one must fail, and a seed that shows it. If a simulator change invalidates
//! the seed, the test finds and prints another (`--success-output final`).
#![cfg(test)]

use e2d_sim::faults::stories::{self, Story};
use e2d_sim::invariants::comes_back::End;
use e2d_sim::mutants::Mutant;
use e2d_sim::run::run_setup;
use e2d_sim::setup::Setup;

/// The number of seeds within which a mutant must be caught. Most are caught by one seed in ten, the rarest by one in
/// two hundred.
const WORLDS: u64 = 1_000;

/// The number of seeds of each scenario that must pass without a mutant.
const SOUND: u64 = 8;

fn caught(mutant: Mutant, promises: &[&str], known: u64) {
    let told = |why: &str| promises.iter().any(|promise| why.split([' ', ':']).next() == Some(promise));
    let mut seeds = std::iter::once(known).chain((0..WORLDS).filter(|seed| *seed != known));
    let found = seeds.find(|seed| match run_setup(Setup::new(*seed, Some(mutant)), false).end {
        End::Broken(why) => told(&why),
        End::Healed | End::Person(_) => false,
    });
    let seed = found.unwrap_or_else(|| panic!("{mutant:?} was not caught in {WORLDS} worlds"));
    if seed != known {
        eprintln!("{mutant:?}: replace seed {known} with {seed}");
    }
}

macro_rules! caught {
    ($($test:ident: $mutant:ident breaks $($promise:ident)|+, seed $seed:literal;)+) => {
        $(#[test]
        fn $test() {
            caught(Mutant::$mutant, &[$(stringify!($promise)),+], $seed);
        })+

        /// A new entry in `Mutant::ALL` needs a line in the table below.
        #[test]
        fn every_known_bug_has_its_test() {
            let tested = [$(Mutant::$mutant),+];
            for (mutant, _) in Mutant::ALL {
                assert!(tested.contains(&mutant), "{mutant:?}");
            }
        }
    };
}

caught! {
    unconditional_write: UnconditionalWrite breaks S2 | S13, seed 0;
    restore_on_silence: RestoreOnSilence breaks S3, seed 0;
    constant_token: ConstantToken breaks S16, seed 0;
    no_gate: NoGate breaks S1 | S9, seed 455;
    no_record_limit: NoRecordLimit breaks S3, seed 0;
    address_is_identity: AddressIsIdentity breaks S11, seed 1;
    unseal_any_time: UnsealAnyTime breaks S3, seed 20;
    empty_on_store_error: EmptyOnStoreError breaks S2, seed 0;
    timeout_is_success: TimeoutIsSuccess breaks S13, seed 0;
    newest_archive_each: NewestArchiveEach breaks S7, seed 9;
    vows_fall: VowsFall breaks S1 | S13, seed 61;
    vows_part: VowsPart breaks S1 | S13, seed 4;
    failed_restore_starts_empty: FailedRestoreStartsEmpty breaks S7, seed 1;
    failed_restore_starts_old: FailedRestoreStartsOld breaks S7, seed 1;
    restart_restores: RestartRestores breaks S13, seed 0;
    self_destruct: SelfDestruct breaks S4, seed 1;
    data_first: DataFirst breaks S6, seed 0;
    pointer_first: PointerFirst breaks S15, seed 4;
    nothing_verified: NothingVerified breaks S15, seed 1;
    unfenced_writer: UnfencedWriter breaks S16, seed 0;
    edits_bypass_raft: EditsBypassRaft breaks S7 | S8, seed 1;
    no_bump: NoBump breaks S9, seed 1;
    all_visible_found: AllVisibleFound breaks S13, seed 14;
    stale_words: StaleWords breaks S13, seed 1;
    late_eviction: LateEviction breaks S12, seed 12;
    join_as_voter: JoinAsVoter breaks S10, seed 0;
    removed_stays_down: RemovedStaysDown breaks S13, seed 4;
    status_sticks: StatusSticks breaks S13, seed 24;
    every_member_needed: EveryMemberNeeded breaks S13, seed 0;
    suspects_forgotten: SuspectsForgotten breaks S13, seed 0;
    gossip_is_health: GossipIsHealth breaks S12, seed 3;
    etcd_is_health: EtcdIsHealth breaks S12, seed 2;
    torn_restore_starts: TornRestoreStarts breaks S7, seed 2;
    many_changes: ManyChanges breaks S5, seed 0;
    lone_vote: LoneVote breaks S3, seed 72;
    committed_alone: CommittedAlone breaks S3, seed 7;
    outlived_counts: OutlivedCounts breaks S3, seed 14;
    age_alone: AgeAlone breaks S14, seed 15;
    absence_is_death: AbsenceIsDeath breaks S1 | S3, seed 0;
    stopped_is_death: StoppedIsDeath breaks S3, seed 1;
    leader_hash_wins: LeaderHashWins breaks S6 | S12, seed 0;
    restore_forgets_size: RestoreForgetsSize breaks resize, seed 0;
    drained_rejoins: DrainedRejoins breaks resize, seed 18;
    upgrade_skips_snapshot: UpgradeSkipsSnapshot breaks S15, seed 0;
    divergence_ignored: DivergenceIgnored breaks S13, seed 0;
    higher_revision_wins: HigherRevisionWins breaks S3, seed 0;
    address_is_proof: AddressIsProof breaks S1, seed 0;
    members_never_answer: MembersNeverAnswer breaks S1, seed 1;
    fencing_discards_writes: FencingDiscardsWrites breaks S16, seed 2;
    store_ignored_after_start: StoreIgnoredAfterStart breaks S16, seed 0;
    termination_skips_turns: TerminationSkipsTurns breaks S4, seed 0;
}

#[test]
fn the_stories_pass_without_a_bug() {
    for story in stories::ALL.into_iter().filter(|story| *story != Story::Any) {
        for seed in 0..SOUND {
            let end = run_setup(story.stage(Setup::new(seed, None)), false).end;
            assert!(!matches!(end, End::Broken(_)), "{story:?}, seed {seed}: {end:?}");
        }
    }
}

/// S6, S13: exactly the diverged members are replaced, without a restore or an operator.
#[test]
fn diverged_members_are_resynced() {
    for seed in SOUND..SOUND + 20 {
        let setup = Story::Divergence.stage(Setup::new(seed, None));
        let outcome = run_setup(setup, false);
        let diverged = setup.size / 2;
        assert_eq!((outcome.end, outcome.quarantined, outcome.restores), (End::Healed, diverged, 0), "seed {seed}");
    }
}
