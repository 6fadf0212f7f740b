//! The agent's simulator: a quick set of seeds passes, and every mutant is caught.

use e2d_sim::agent::{Mutant, Scenario, Setup, run};

/// The number of seeds within which a mutant must be caught. The rarest is caught by one in twenty.
const MAX_SEEDS: u64 = 200;

fn violation(setup: Setup) -> Option<String> {
    run(setup, false).violation
}

#[test]
fn a_seed_always_produces_the_same_trace() {
    for seed in 0..5 {
        let outcome = || run(Setup::new(seed, None, None), true);
        assert_eq!(outcome(), outcome(), "seed {seed}");
    }
}

#[test]
fn every_scenario_passes() {
    for scenario in Scenario::ALL {
        let seeds = if scenario == Scenario::Random { 0..300 } else { 0..20 };
        for seed in seeds {
            assert_eq!(violation(Setup::new(seed, Some(scenario), None)), None, "{scenario:?}, seed {seed}");
        }
    }
}

#[test]
fn backups_stay_restorable_and_bounded_beyond_their_retention() {
    assert_eq!(violation(Setup::new(0, None, None).lasting(12)), None);
}

#[test]
fn regression_seeds_pass() {
    let seeds = [
        (384, "a delta is lost before the epoch's first snapshot is verified"),
        (1052, "a standby keeps its rival because etcd compacts faster than it compares"),
        (1204, "a standby finds a delta missing"),
        (1294, "a copy of the disks compacts before its agent has compared all keys"),
        (2966, "an epoch that replaces a copy's follows a compaction"),
        (3012, "the store loses a delta during an outage"),
        (4049, "a copy has the keys of a backup from before it was made"),
        (5560, "an epoch begins during a standby's long comparison"),
        (7370, "an old backup clears a copy's rival"),
        (9468, "the writer changes while a new chain of deltas still lacks its snapshot"),
        (22_268, "a listing shows a lost delta before an audit does"),
        (30_472, "a standby's long comparison ends in an outage"),
        (33_887, "a standby cannot compare its etcd with a copy's new epoch"),
        (37_128, "a copy is far ahead of the writer's etcd"),
        (38_181, "a writer stops after an outage in which the store lost a delta"),
        (45_109, "another epoch begins while the writer waits for its renewal"),
        (58_332, "a directory loses a delta just before a short outage"),
        (71_240, "an idle copy is the writer, and has nothing to write"),
        (87_142, "a store is emptied after a rival's epoch, and starts again at epoch 1"),
        (87_563, "a standby's comparison fails many times on a full disk"),
    ];

    for (seed, case) in seeds {
        assert_eq!(violation(Setup::new(seed, None, None)), None, "seed {seed}: {case}");
    }
}

#[test]
fn every_mutant_breaks_its_guarantee() {
    for (mutant, _) in Mutant::ALL {
        let expected = match mutant {
            Mutant::RivalForgottenOnRestart | Mutant::WriterMayBeBehind => "S30:",
            Mutant::HashesAreNotCompared | Mutant::SnapshotsAreNotProved => "S32:",
            Mutant::DeltasAwaitSnapshot | Mutant::UploadsMeanHealth => "S25:",
            Mutant::BranchesAreIgnored
            | Mutant::OneMemberDecides
            | Mutant::EpochStartsUnknown
            | Mutant::UnreachableReplicaIsEmpty => "S28:",
            Mutant::DeltasResumeAtSnapshot => "T18:",
            Mutant::EveryGapIsKept | Mutant::PruningNeedsLease => "bounds:",
            Mutant::SlowRenewalCancelsSnapshot
            | Mutant::RevisionsRiseAcrossEpochs
            | Mutant::EpochForgottenOnRestart
            | Mutant::EmptiedStoreStartsLineage => "liveness:",
        };

        let mut violations = (0..MAX_SEEDS).filter_map(|seed| violation(Setup::new(seed, None, Some(mutant))));
        assert!(violations.any(|why| why.starts_with(expected)), "{mutant:?} was not caught in {MAX_SEEDS} seeds");
    }
}
