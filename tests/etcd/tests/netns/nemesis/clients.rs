//! Jobs of puts, deletes and leases. A job can be repeated with other values, and then takes the same revisions.

use super::site::Site;
use anyhow::{Context as _, Result};
use e2d_testkit::wait_for;
use e2d_tests_etcd::WAIT_TIMEOUT;
use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;

/// The prefix of all keys that a job writes.
pub(super) const PREFIX: &str = "app/";
/// Longer than any run, so that no key changes unless a job changes it.
const LEASE_SECONDS: &str = "86400";

#[derive(Clone, Copy, Debug)]
enum Operation {
    Put,
    /// Puts the key, and deletes it.
    Lock,
    /// Puts the key with a lease, which may be revoked.
    Lease {
        is_revoked: bool,
    },
}

#[derive(Clone, Debug)]
pub(super) struct Job(Vec<(Operation, String)>);

impl Job {
    pub(super) fn draw(rng: &mut ChaCha8Rng) -> Self {
        let draw_step = |rng: &mut ChaCha8Rng| {
            let operation = match rng.random_range(0..5) {
                0 | 1 => Operation::Put,
                2 | 3 => Operation::Lock,
                _ => Operation::Lease { is_revoked: rng.random() },
            };
            (operation, format!("{PREFIX}{}", rng.random_range(0..40)))
        };
        Self((0..rng.random_range(2..7)).map(|_| draw_step(rng)).collect())
    }

    /// A request that fails during an election may commit anyway. The oracle asks etcd which ones did.
    pub(super) fn run(&self, site: &Site, value: &str) -> Result<()> {
        let apply = |(operation, key): &(Operation, String)| apply(site, *operation, key, value);
        self.0.iter().try_for_each(|step| wait_for(WAIT_TIMEOUT, "etcd to accept a write", || apply(step)))
    }

    /// Like [`Self::run`], for a site that may be fenced at any time.
    pub(super) fn run_while_served(&self, site: &Site, value: &str) {
        let _ = self.0.iter().try_for_each(|(operation, key)| apply(site, *operation, key, value));
    }
}

fn apply(site: &Site, operation: Operation, key: &str, value: &str) -> Result<()> {
    let etcdctl = |args: &[&str]| site.cluster().etcdctl(args);

    match operation {
        Operation::Put => drop(etcdctl(&["put", key, value])?),
        Operation::Lock => {
            etcdctl(&["put", key, value])?;
            etcdctl(&["del", key])?;
        }
        Operation::Lease { is_revoked } => {
            let granted = etcdctl(&["lease", "grant", LEASE_SECONDS])?;
            let lease = granted.split_whitespace().nth(1).context("no lease ID in etcdctl's answer")?;

            etcdctl(&["put", key, value, "--lease", lease])?;
            if is_revoked {
                etcdctl(&["lease", "revoke", lease])?;
            }
        }
    }
    Ok(())
}
