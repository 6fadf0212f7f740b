//! Random damage to both stores of a running cluster (S23, S25). `E2D_TEST_SEED` selects other damage.

use super::allowing;
use crate::fixture::{Cluster, base_log_gate};
use crate::key_history::client;
use crate::replicas::{set_key, wait_replicated};
use anyhow::{Context as _, Result, ensure};
use e2d_aws::{AwsOptions, Bucket, S3Store};
use e2d_backup::store::{Condition, DirectoryStore, Key, LIST_LIMIT, Prefix, RootPolicy, Store};
use e2d_testkit::{EtcdVersion, Proxy, S3Server};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;

/// How long the status must have been green for its claims to count.
const GREEN_FOR: Duration = Duration::from_secs(90);
const HEAL_TIMEOUT: Duration = Duration::from_mins(5);
/// Enough deltas for a pack.
const FIRST_DELTAS: usize = 260;
const LATER_DELTAS: usize = 20;
/// The audit must find the damage alone. A drill that found it would keep the nodes degraded until its retry.
const FLAGS: [&str; 2] = ["--delta-interval=100ms", "--drill-interval=0"];
const STORES: [&str; 2] = ["primary", "replica"];

type Objects = BTreeMap<Key, Vec<u8>>;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Backend {
    Directory,
    S3,
}

/// What happens to etcd's leader after the damage. A new leader lacks the old one's knowledge of the uploads.
#[derive(Clone, Copy)]
enum Leader {
    Stays,
    StepsDown,
    IsKilled,
}

struct Test {
    cluster: Cluster,
    /// In front of the S3 server, if the stores are on one.
    proxy: Option<Proxy>,
    runtime: Runtime,
    rng: StdRng,
    leader: Leader,
    /// The revision of each acknowledged write, by key.
    writes: BTreeMap<String, i64>,
}

#[test]
fn directory_stores_heal_twice_under_one_leader() -> Result<()> {
    heal_twice(Backend::Directory)
}

#[test]
fn directory_stores_heal_after_the_leader_steps_down() -> Result<()> {
    heal_under_a_new_leader(Backend::Directory, Leader::StepsDown)
}

#[test]
fn directory_stores_heal_after_the_leader_is_killed() -> Result<()> {
    heal_under_a_new_leader(Backend::Directory, Leader::IsKilled)
}

#[test]
fn s3_stores_heal_twice_under_one_leader() -> Result<()> {
    heal_twice(Backend::S3)
}

#[test]
fn s3_stores_heal_after_the_leader_steps_down() -> Result<()> {
    heal_under_a_new_leader(Backend::S3, Leader::StepsDown)
}

#[test]
fn s3_stores_heal_after_the_leader_is_killed() -> Result<()> {
    heal_under_a_new_leader(Backend::S3, Leader::IsKilled)
}

/// The second round damages what the first has repaired.
fn heal_twice(backend: Backend) -> Result<()> {
    let mut test = Test::start(backend, Leader::Stays)?;
    test.damage_and_heal(FIRST_DELTAS)?;
    test.damage_and_heal(LATER_DELTAS)?;
    test.finish()
}

fn heal_under_a_new_leader(backend: Backend, leader: Leader) -> Result<()> {
    let mut test = Test::start(backend, leader)?;
    let revision = test.write(FIRST_DELTAS)?;
    wait_replicated(&test.cluster, revision)?;

    test.damage_and_heal(LATER_DELTAS)?;
    test.finish()
}

impl Test {
    fn start(backend: Backend, leader: Leader) -> Result<Self> {
        let is_s3 = backend == Backend::S3;
        let seed: u64 = std::env::var("E2D_TEST_SEED").map_or(Ok(0), |seed| seed.parse())?;
        let rng = StdRng::seed_from_u64(6 * seed + 2 * leader as u64 + u64::from(is_s3));

        let mut cluster = Cluster::new("random-damage", EtcdVersion::V3_6, 3)?;
        let proxy = is_s3.then(|| cluster.use_s3_store()).transpose()?;
        if !is_s3 {
            cluster.sh(0, "mkdir store/primary store/replica")?;
        }

        let mut test = Self { cluster, proxy, runtime: Runtime::new()?, rng, leader, writes: BTreeMap::new() };
        let [primary, replica] = STORES.map(|name| test.store(name).map(|store| store.describe()));
        test.cluster.set_store_url(&primary?);
        test.cluster.set_env("E2D_SNAPSHOT_REPLICA_URL", &replica?);
        set_key(&mut test.cluster, "E2D_SNAPSHOT_KEY_FILE", "primary")?;
        set_key(&mut test.cluster, "E2D_SNAPSHOT_REPLICA_KEY_FILE", "replica")?;
        test.cluster.serve_with(&FLAGS)?;
        wait_replicated(&test.cluster, 1)?;
        Ok(test)
    }

    /// Writes this many deltas, damages both stores, and checks that each restores what the status then claims.
    fn damage_and_heal(&mut self, deltas: usize) -> Result<()> {
        let earlier = STORES.map(|name| self.objects(name));
        let revision = self.write(deltas)?;
        wait_replicated(&self.cluster, revision)?;

        for (name, earlier) in STORES.into_iter().zip(earlier) {
            self.damage(name, &earlier?)?;
        }
        self.change_leader()?;

        let is_busy = self.rng.random_bool(0.5);
        let claims = self.wait_green(is_busy)?;
        for (name, claimed) in STORES.into_iter().zip(claims) {
            ensure!(claimed >= revision, "the {name} store has not healed: revision {claimed} of {revision}");
            self.check_restore(name, claimed)?;
        }

        // The damage must not affect later backups either, as a lost data key would.
        let revision = self.write(3)?;
        wait_replicated(&self.cluster, revision)?;
        STORES.into_iter().try_for_each(|name| self.check_restore(name, revision))
    }

    fn finish(self) -> Result<()> {
        let expected = [
            "BackupsIncomplete",
            "ReplicaFailed",
            "ReplicaRefused",
            "SnapshotUnreadable",
            "SnapshotDamaged",
            "DeltaChainBroken",
            "LineageMissing",
        ];
        self.cluster.finish(&allowing(&expected))
    }

    fn store(&self, name: &str) -> Result<Arc<dyn Store>> {
        let Some(proxy) = &self.proxy else {
            return Ok(Arc::new(DirectoryStore::new(self.cluster.path("store").join(name), RootPolicy::MustExist)));
        };
        let key = Some((S3Server::KEY.to_owned(), S3Server::SECRET.into()));
        let options = AwsOptions { endpoint: Some(proxy.endpoint()), key, session: None };
        Ok(Arc::new(S3Store::new(Bucket::new(&format!("{}/{name}/", S3Server::BUCKET))?, options)))
    }

    fn objects(&self, name: &str) -> Result<Objects> {
        let store = self.store(name)?;
        self.runtime.block_on(async {
            let page = store.list(&Prefix::new("")?, None, LIST_LIMIT).await?;
            ensure!(!page.more, "too many objects");

            let mut objects = Objects::new();
            for entry in page.entries {
                objects.extend(store.get(&entry.key, 1 << 24).await?.map(|object| (entry.key, object.bytes)));
            }
            Ok(objects)
        })
    }

    /// Makes writes that each get their own delta, and returns the last revision.
    fn write(&mut self, count: usize) -> Result<i64> {
        let mut etcd = self.runtime.block_on(client(&self.cluster))?;

        let mut revision = 0;
        for _ in 0..count {
            let key = format!("w/{:05}", self.writes.len());
            let response = self.runtime.block_on(etcd.put(key.as_str(), "v", None))?;
            revision = response.header().context("no header")?.revision();
            self.writes.insert(key, revision);
            std::thread::sleep(Duration::from_millis(120));
        }
        Ok(revision)
    }

    /// Rolls the whole store back, or deletes, truncates or rolls back a recent object of some kinds.
    fn damage(&mut self, name: &str, earlier: &Objects) -> Result<()> {
        let current = self.objects(name)?;
        if self.rng.random_ratio(1, 6) {
            let mut changed = current.iter().filter(|(key, bytes)| earlier.get(key) != Some(bytes));
            return changed.try_for_each(|(key, _)| self.replace(name, key, earlier.get(key).map(Vec::as_slice)));
        }

        let mut kinds: BTreeMap<_, Vec<&Key>> = BTreeMap::new();
        for key in current.keys() {
            let kind = (key.as_str().split('/').next(), key.as_str().rsplit('.').next());
            kinds.entry(kind).or_default().push(key);
        }
        for ((directory, _), keys) in kinds {
            let (odds, recent) = if directory == Some("archives") { (0.25, 1) } else { (0.5, 5) };
            let is_hit = self.rng.random_bool(odds);
            let key = keys[keys.len() - 1 - self.rng.random_range(0..recent) % keys.len()];
            let bytes = &current[key];
            let replacement = match self.rng.random_range(0..4) {
                0 => None,
                1 => Some(&bytes[..0]),
                2 => Some(&bytes[..bytes.len() / 2]),
                _ => earlier.get(key).map(Vec::as_slice),
            };
            if is_hit {
                self.replace(name, key, replacement)?;
            }
        }
        Ok(())
    }

    #[expect(clippy::print_stderr, reason = "the output of a failed test must show the damage")]
    fn replace(&self, name: &str, key: &Key, bytes: Option<&[u8]>) -> Result<()> {
        eprintln!("{name}: {key} now has {:?} bytes", bytes.map(<[u8]>::len));
        let store = self.store(name)?;
        self.runtime.block_on(async {
            let Some(bytes) = bytes else { return Ok(store.delete(key).await?) };
            let stored = store.get(key, 1 << 24).await?.context("the object is gone")?;
            Ok(store.put(key, bytes, Condition::Matches(stored.version)).await.map(drop)?)
        })
    }

    fn change_leader(&mut self) -> Result<()> {
        let leader = self.cluster.leader()?;
        match self.leader {
            Leader::Stays => {}
            Leader::StepsDown => drop(self.cluster.run_ok(leader, &["step-down"])?),
            Leader::IsKilled => {
                self.cluster.kill(leader)?;
                self.cluster.start_with(leader, &FLAGS)?;
            }
        }
        (0..3).try_for_each(|n| self.cluster.wait_serving(n))
    }

    /// Waits until all nodes have been healthy for [`GREEN_FOR`], and returns the highest revision that any of them
    /// then claims for each store.
    fn wait_green(&mut self, is_busy: bool) -> Result<[i64; 2]> {
        let started = Instant::now();
        let mut green_since = started;
        loop {
            std::thread::sleep(Duration::from_secs(2));
            if is_busy {
                self.write(1)?;
            }

            let statuses = (0..3).map(|n| self.cluster.status(n)).collect::<Result<Vec<_>>>()?;
            if let Some(status) = statuses.iter().find(|status| status["health"]["state"] != "healthy") {
                ensure!(started.elapsed() < HEAL_TIMEOUT, "not healed: {status:#}");
                green_since = Instant::now();
            }
            if green_since.elapsed() >= GREEN_FOR {
                let highest = |field| statuses.iter().filter_map(|status| status.pointer(field)?.as_i64()).max();
                return Ok(
                    ["/store/reaches_revision", "/store/replica/revision"].map(|field| highest(field).unwrap_or(0))
                );
            }
        }
    }

    /// Starts a new cluster from a store, and checks that it has every write up to the claimed revision.
    fn check_restore(&self, name: &str, claimed: i64) -> Result<()> {
        let mut restored = Cluster::new("damage-restored", EtcdVersion::V3_6, 1)?;
        if let Some(proxy) = &self.proxy {
            restored.set_env("AWS_ENDPOINT_URL", &proxy.endpoint());
            restored.set_env("AWS_ACCESS_KEY_ID", S3Server::KEY);
            restored.set_env("AWS_SECRET_ACCESS_KEY", S3Server::SECRET);
        }
        set_key(&mut restored, "E2D_RESTORE_FROM_KEY_FILE", name)?;
        restored.serve_with(&["--restore-from", &self.store(name)?.describe()])?;

        let keys = restored.etcdctl(0, &["get", "w/", "--prefix", "--keys-only"])?;
        let lost: Vec<_> =
            self.writes.iter().filter(|(key, revision)| **revision <= claimed && !keys.contains(*key)).collect();
        ensure!(lost.is_empty(), "the {name} store claims revision {claimed}, but lacks {lost:?}");
        restored.finish(&base_log_gate().allow("DeltaSkipped", "a damaged delta stays beside its replacement"))
    }
}
