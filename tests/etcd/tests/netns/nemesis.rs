//! S32: under seeded rollbacks, copies and crashes, a green status means that a restore has etcd's keys.
//!
//! `E2D_TEST_SEED` replaces the seeds, and `E2D_TEST_ROUNDS` the number of faults. A seed fixes the faults and the
//! writes, but not the timing of the processes.

mod clients;
mod oracle;
mod rounds;
mod site;

use anyhow::{Context as _, Result};
use rounds::{Fault, Nemesis};
use site::{Kind, Layout};

fn from_environment(variable: &str, default: u64) -> Result<u64> {
    match std::env::var(variable) {
        Ok(value) => value.parse().with_context(|| format!("{variable} is not a number")),
        Err(_) => Ok(default),
    }
}

fn run(layout: Layout, faults: &[Fault], default_seed: u64, default_rounds: u64) -> Result<()> {
    let seed = from_environment("E2D_TEST_SEED", default_seed)?;
    let rounds = from_environment("E2D_TEST_ROUNDS", default_rounds)?;
    Nemesis::start(layout, seed)?.run(faults, rounds).with_context(|| format!("E2D_TEST_SEED={seed}"))
}

mod smoke {
    use super::*;

    #[test]
    fn green_means_restorable_after_a_rollback_and_a_site_failover() -> Result<()> {
        run(Layout { size: 1, kind: Kind::Addresses }, &[Fault::Rollback, Fault::SiteFailover], 4, 2)
    }
}

mod slow {
    use super::*;

    const ROUNDS: u64 = Fault::ALL.len() as u64;

    #[test]
    fn green_means_restorable_for_one_member() -> Result<()> {
        run(Layout { size: 1, kind: Kind::Addresses }, &Fault::ALL, 2, ROUNDS)
    }

    #[test]
    fn green_means_restorable_for_one_member_with_a_name() -> Result<()> {
        run(Layout { size: 1, kind: Kind::Names }, &Fault::ALL, 3, ROUNDS)
    }

    #[test]
    fn green_means_restorable_for_three_members() -> Result<()> {
        run(Layout { size: 3, kind: Kind::Addresses }, &Fault::ALL, 4, ROUNDS)
    }

    #[test]
    fn green_means_restorable_for_three_members_with_names() -> Result<()> {
        run(Layout { size: 3, kind: Kind::Names }, &Fault::ALL, 5, ROUNDS)
    }

    #[test]
    fn green_means_restorable_for_one_agent() -> Result<()> {
        run(Layout { size: 1, kind: Kind::Agents }, &Fault::ALL, 6, ROUNDS)
    }

    #[test]
    fn green_means_restorable_for_three_agents() -> Result<()> {
        run(Layout { size: 3, kind: Kind::Agents }, &Fault::ALL, 7, ROUNDS)
    }
}
