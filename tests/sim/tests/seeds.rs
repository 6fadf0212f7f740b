//! Regression seeds and determinism.

use e2d_sim::faults::scenarios::Scenario;
use e2d_sim::invariants::self_healing::Verdict;
use e2d_sim::run::run_setup;
use e2d_sim::setup::Setup;

/// A seed must produce the same events on every run, or a failure could not be reproduced.
#[test]
fn same_seed_produces_the_same_digest() {
    for seed in 0..10 {
        let digest = || run_setup(Setup::new(seed, None), false).digest;
        assert_eq!(digest(), digest(), "seed {seed}");
    }
}

#[test]
fn regression_seeds_pass() {
    let lines = include_str!("../seeds.txt").lines().filter(|line| !line.starts_with('#'));
    for line in lines {
        let (seed, bug) = line.split_once(' ').unwrap_or((line, ""));
        let seed = seed.parse().unwrap_or_else(|_| panic!("{line:?} does not begin with a seed"));
        let end = run_setup(Setup::new(seed, None), false).verdict;
        assert!(!matches!(end, Verdict::Violated(_)), "seed {seed} ({}): {end:?}", bug.trim());
    }
}

/// Terminations during a partition that heals (130, 467), a Raft-only partition (197, 334) and an etcd restart (463).
#[test]
fn terminations_during_another_fault_keep_quorum() {
    for seed in [130, 197, 334, 463, 467] {
        let end = run_setup(Scenario::Terminations.configure(Setup::new(seed, None)), false).verdict;
        assert!(!matches!(end, Verdict::Violated(_)), "seed {seed}: {end:?}");
    }
}

/// A single member and its copy lose sight of each other (252). A copy commits to the same bootstrap (1063), or
/// restore (3914). A copy under another name makes a running member look stopped (3584). A disk is rolled back to
/// before its first start (5154). A force-deleted learner has not published its name (9265). An old image starts
/// while the lineage object is lost (2608). Only gossip has shown the start of a member that is then rolled back (9892).
#[test]
fn regression_seeds_with_names_pass() {
    for seed in [252, 1063, 2608, 3584, 3914, 5154, 9265, 9892] {
        let setup = Scenario::Pods.configure(Setup::new(seed, None));

        let end = run_setup(setup, false).verdict;

        assert!(!matches!(end, Verdict::Violated(_)), "seed {seed}: {end:?}");
    }
}
