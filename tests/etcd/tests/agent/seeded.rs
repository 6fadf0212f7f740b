//! Three agents beside three members, under a seeded schedule of faults.
//!
//! `E2D_TEST_SEED` replaces the seeds. A seed fixes the faults, but not the timing of the processes.

mod scenario;
mod schedule;
mod workload;

mod slow {
    use super::scenario::{Endpoints, Scenario};
    use anyhow::{Context as _, Result};

    fn run(default_seed: u64, endpoints: Endpoints) -> Result<()> {
        let seed = match std::env::var("E2D_TEST_SEED") {
            Ok(seed) => seed.parse().context("E2D_TEST_SEED is not a number")?,
            Err(_) => default_seed,
        };
        Scenario::run(seed, endpoints).with_context(|| format!("E2D_TEST_SEED={seed}"))
    }

    #[test]
    fn backups_match_etcd_under_faults_with_local_endpoints() -> Result<()> {
        run(1, Endpoints::Local)
    }

    #[test]
    fn backups_match_etcd_under_faults_with_all_endpoints() -> Result<()> {
        run(2, Endpoints::All)
    }
}
