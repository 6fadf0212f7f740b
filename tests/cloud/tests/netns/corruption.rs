//! Twenty seeded corruptions of a follower's database, five per cluster.

use anyhow::{Context as _, Result, ensure};
use camino::Utf8Path;
use e2d_testkit::wait_for;
use e2d_tests_cloud::{Cluster, TIMEOUT};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

/// The warnings that a corrupt database can cause, depending on which pages are hit.
const EFFECTS: [&str; 8] = [
    "EtcdCrashLoop",
    "EtcdHung",
    "EtcdStopTimeout",
    "CorruptAlarm",
    "DataCorrupt",
    "FinalDeltaSkipped",
    "member diverged from the majority and will be resynced",
    "quarantined etcd data",
];

/// Overwrites 400 random 16-byte runs.
fn corrupt(database: &Utf8Path, seed: u64) -> Result<()> {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut bytes = fs_err::read(database)?;
    for _ in 0..400 {
        let offset = random.random_range(0..bytes.len() - 16);
        random.fill(&mut bytes[offset..offset + 16]);
    }
    Ok(fs_err::write(database, bytes)?)
}

fn check_identical(cluster: &Cluster) -> Result<()> {
    let voters = cluster.voters()?;
    let revision =
        cluster.etcd(&voters[0], async |client| client.status().await)?.header().context("no header")?.revision();
    let hashes =
        voters.iter().map(|voter| cluster.etcd(voter, async |client| Ok(client.hash_kv(revision).await?.hash())));
    let hashes = hashes.collect::<Result<BTreeSet<u32>>>()?;
    ensure!(hashes.len() == 1, "the members' hashes differ at revision {revision}");
    Ok(())
}

fn check_recovery(seeds: RangeInclusive<u64>) -> Result<()> {
    let mut cluster = Cluster::new("corruption")?;
    let voters = cluster.bootstrap()?;
    for n in 0..200 {
        let put =
            || cluster.etcd(&voters[0], async |client| client.put(format!("bulk/{n}"), vec![b'x'; 2000], None).await);
        wait_for(TIMEOUT, "a write", put)?;
    }
    for seed in seeds {
        let follower = [cluster.wait_settled()?.swap_remove(1 + usize::from(seed.is_multiple_of(2)))];
        cluster.cloud.stop(&follower)?;
        corrupt(&cluster.cloud.host(&follower[0].id)?.disk.join("data/member/snap/db"), seed)?;
        cluster.cloud.restart(&follower)?;
        wait_for(TIMEOUT, &format!("{} to heal from seed {seed}", follower[0].id), || check_identical(&cluster))?;
        cluster.check_nothing_lost().with_context(|| format!("seed {seed}"))?;
    }
    cluster.check_epoch(1)?;
    EFFECTS.iter().fold(cluster, |cluster, effect| cluster.allow(effect, "the database is corrupted")).finish()
}

#[test]
fn corrupt_follower_recovers_with_seeds_1_to_5() -> Result<()> {
    check_recovery(1..=5)
}

#[test]
fn corrupt_follower_recovers_with_seeds_6_to_10() -> Result<()> {
    check_recovery(6..=10)
}

#[test]
fn corrupt_follower_recovers_with_seeds_11_to_15() -> Result<()> {
    check_recovery(11..=15)
}

#[test]
fn corrupt_follower_recovers_with_seeds_16_to_20() -> Result<()> {
    check_recovery(16..=20)
}
