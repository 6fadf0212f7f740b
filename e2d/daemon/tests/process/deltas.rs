//! T4, S3, S15: deltas reproduce every revision between snapshots, and a graceful stop loses no write.

use crate::exports::served_keys;
use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Context as _, Result, bail, ensure};
use camino::Utf8Path;
use e2d_backup::catalogue;
use e2d_backup::database::{Database, KeyValue};
use e2d_backup::delta::replay;
use e2d_backup::keys::Keys;
use e2d_backup::snapshot::{self, SnapshotForm};
use e2d_backup::store::{DirectoryStore, RootPolicy, Store};
use e2d_core::base::id::Revision;
use e2d_testkit::{EtcdVersion, LogGate, Parts, Process, ProxyAction, Signal};
use etcd_client::{Client, CompactionOptions, DeleteOptions, GetOptions, PutOptions, Txn, TxnOp};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use std::collections::BTreeMap;
use std::fs::File;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, Instant};

/// All keys and their metadata at one revision.
type Keyspace = BTreeMap<Vec<u8>, KeyValue>;

/// Returns etcd's current revision, and the keyspace at revision `at` (the current one if `at` is 0).
async fn keyspace(client: &mut Client, at: i64) -> Result<(i64, Keyspace)> {
    let response = client.get("", Some(GetOptions::new().with_all_keys().with_revision(at))).await?;
    let all = response.kvs().iter().map(|kv| {
        let key_value = KeyValue {
            key: kv.key().to_vec(),
            create_revision: kv.create_revision(),
            mod_revision: kv.mod_revision(),
            version: kv.version(),
            value: kv.value().to_vec(),
            lease: kv.lease(),
        };
        (kv.key().to_vec(), key_value)
    });
    Ok((response.header().context("no header")?.revision(), all.collect()))
}

/// Performs one random put, delete, transaction or lease operation. Short leases, if enabled, expire after a second,
/// which deletes their keys.
async fn random_write(
    client: &mut Client,
    random: &mut StdRng,
    leases: &mut Vec<i64>,
    short_leases: bool,
) -> Result<()> {
    let mut key = || format!("/k/{}", random.random_range(0..60));
    let (one, other) = (key(), key());
    let value = vec![b'v'; random.random_range(0..3000)];
    match random.random_range(0..12) {
        0 => {
            client.delete(one, None).await?;
        }
        1 => {
            client.delete(one, Some(DeleteOptions::new().with_range(other))).await?;
        }
        2 => {
            let seconds = if short_leases && random.random() { 1 } else { random.random_range(100..5000) };
            leases.push(client.lease_grant(seconds, None).await?.id());
        }
        3 if !leases.is_empty() => {
            let lease = leases.swap_remove(random.random_range(0..leases.len()));
            ignore_expired_lease(client.lease_revoke(lease).await.map(drop))?;
        }
        4 | 5 if !leases.is_empty() => {
            let lease = leases[random.random_range(0..leases.len())];
            let put = client.put(one, value, Some(PutOptions::new().with_lease(lease))).await;
            ignore_expired_lease(put.map(drop))?;
        }
        6 | 7 if one != other => {
            let second = if random.random() { TxnOp::put(other, "both", None) } else { TxnOp::delete(other, None) };
            let both = [TxnOp::put(one, value, None), second, TxnOp::delete("/absent", None)];
            client.txn(Txn::new().and_then(both)).await?;
        }
        _ => {
            client.put(one, value, None).await?;
        }
    }
    Ok(())
}

fn ignore_expired_lease(outcome: Result<(), etcd_client::Error>) -> Result<()> {
    match outcome {
        Err(error) if error.to_string().contains("requested lease not found") => Ok(()),
        outcome => Ok(outcome?),
    }
}

/// Restores revision `at` from the backup store alone, and returns its keys and lease IDs.
async fn restore_revision(store: &Arc<dyn Store>, dir: &Utf8Path, at: i64) -> Result<(Keyspace, Vec<i64>)> {
    let contents = catalogue::read(store, &Keys::default()).await?;
    let fits = |listed: &&catalogue::ListedSnapshot| listed.verified.is_some() && listed.revision().0 <= at;
    let base =
        contents.archives.iter().rfind(fits).with_context(|| format!("no snapshot at or before revision {at}"))?;
    let path = dir.join(format!("{at}.db"));
    snapshot::fetch(&**store, &Keys::default(), &base.archive, SnapshotForm::Bare, &path).await?;
    let reached = replay(store, &Keys::default(), base.stream(), &path, Revision(at), &AtomicU64::new(0)).await?;
    ensure!(reached == Revision(at), "{reached} instead of {at}");
    let mut database = Database::open(File::open(&path)?)?;
    let facts = database.facts()?;
    ensure!(facts.revision == Revision(at), "{facts:?}");
    let keys = database.latest(None)?.map(|kv| kv.map(|kv| (kv.key.clone(), kv))).collect::<Result<_, _>>()?;
    let leases = database.leases()?.iter().map(|lease| lease.id).collect();
    fs_err::remove_file(path)?;
    Ok((keys, leases))
}

/// Samples fifty random revisions of a live etcd under puts, deletes, transactions, lease expiry and compaction. Each
/// must be restored with the same values, versions, revisions and leases, whichever snapshot is its base.
#[tokio::test(flavor = "multi_thread")]
async fn every_sampled_revision_is_restored_exactly() -> Result<()> {
    let mut cluster = Cluster::new("deltas", EtcdVersion::V3_6, 1)?;
    cluster.serve_with(&["--delta-interval", "100ms", "--delta-size", "16KiB", "--snapshot-interval", "1s"])?;
    cluster.wait_first_snapshot(0)?;
    let mut client = Client::connect([format!("http://{}:2379", cluster.address(0))], None).await?;
    let (mut random, mut leases, mut samples) = (StdRng::seed_from_u64(7), Vec::new(), BTreeMap::new());
    let (mut compacted, mut snapshots) = (1, 0);
    while samples.len() < 50 || snapshots < 4 {
        for _ in 0..random.random_range(1..30) {
            random_write(&mut client, &mut random, &mut leases, samples.len() > 25).await?;
        }
        let (newest, _) = keyspace(&mut client, 0).await?;
        let revision = random.random_range(compacted..=newest);
        samples.insert(revision, keyspace(&mut client, revision).await?.1);
        if samples.len() % 10 == 0 {
            // Compact only up to the backed-up revision: going further would break the delta chain.
            let store = cluster.status(0)?["store"].take();
            snapshots = store["verified"].as_i64().unwrap_or_default();
            let reaches = store["reaches_revision"].as_i64().unwrap_or_default();
            if reaches > compacted {
                client.compact(reaches, Some(CompactionOptions::new().with_physical())).await?;
                compacted = reaches;
            }
        }
    }
    let last = samples.last_key_value().map_or(0, |(revision, _)| *revision);
    cluster.wait_status(0, "the backups to have every write", |status| {
        status["store"]["reaches_revision"].as_i64() >= Some(last)
    })?;

    let store: Arc<dyn Store> = Arc::new(DirectoryStore::new(cluster.path("store"), RootPolicy::MustExist));
    let temp = tempfile::tempdir()?;
    let temp = Utf8Path::from_path(temp.path()).context("the path is not UTF-8")?;
    for (revision, expected) in &samples {
        let (keys, leases) = restore_revision(&store, temp, *revision).await?;
        ensure!(keys == *expected, "the restored keyspace differs at revision {revision}");
        let lease_ids = keys.values().map(|kv| kv.lease).filter(|lease| *lease != 0);
        ensure!(
            lease_ids.into_iter().all(|lease| leases.contains(&lease)),
            "a lease is missing at revision {revision}"
        );
    }
    // Pick an early sample, which has no short leases that could expire during the check.
    let (at, expected) = samples.iter().nth(20).context("too few samples")?;
    let data_dir = temp.join("etcd");
    let bin_dir = Parts::locate()?.etcd(EtcdVersion::V3_6)?;
    let at = at.to_string();
    let args = ["restore", "--revision", &at, "--into", data_dir.as_str(), "--etcd-bin-dir", bin_dir.as_str(), "--yes"];
    cluster.run_ok(0, &args)?;
    assert_plain_etcd_serves(&data_dir, expected).await?;
    cluster.finish(&base_log_gate())
}

/// Starts a plain etcd on the restored data, and checks that it accepts writes: key versions continue, and keys keep
/// their leases.
async fn assert_plain_etcd_serves(data_dir: &Utf8Path, expected: &Keyspace) -> Result<()> {
    let etcd = Parts::locate()?.etcd(EtcdVersion::V3_6)?.join("etcd");
    let mut command = Command::new(etcd);
    command.args(["--data-dir", data_dir.as_str(), "--listen-client-urls", "http://127.0.0.1:23790"]);
    command.args(["--advertise-client-urls", "http://127.0.0.1:23790", "--listen-peer-urls", "http://127.0.0.1:23800"]);
    let mut process = Process::spawn("etcd", &mut command, &data_dir.with_extension("log"))?;
    let mut client = Client::connect(["http://127.0.0.1:23790"], None).await?;
    let (_, keys) =
        e2d_testkit::wait_for_async(WAIT_TIMEOUT, "plain etcd to serve", async || keyspace(&mut client, 0).await)
            .await?;
    ensure!(keys == *expected, "plain etcd serves different keys than expected");
    for (key, before) in expected {
        client.put(key.clone(), "again", Some(PutOptions::new().with_ignore_lease())).await?;
        let now = client.get(key.clone(), None).await?;
        let now = now.kvs().first().context("the key is missing")?;
        ensure!(now.version() == before.version + 1 && now.lease() == before.lease, "{now:?} after {before:?}");
    }
    client.delete("", Some(DeleteOptions::new().with_all_keys())).await?;
    let (revision, keys) = keyspace(&mut client, 0).await?;
    ensure!(keys.is_empty());
    client.compact(revision, Some(CompactionOptions::new().with_physical())).await?;
    client.defragment().await?;
    process.stop(WAIT_TIMEOUT).map(drop)
}

/// T4: a graceful stop loses no write, even those that e2d had not yet received from its watch when it got SIGTERM.
#[tokio::test(flavor = "multi_thread")]
async fn graceful_stop_backs_up_every_write() -> Result<()> {
    let mut cluster = Cluster::bootstrap("stopped", EtcdVersion::V3_6, 1)?;
    cluster.wait_first_snapshot(0)?;
    let mut client = Client::connect([format!("http://{}:2379", cluster.address(0))], None).await?;
    cluster.signal(0, Signal::STOP)?;
    for _ in 0..300 {
        client.put("k", vec![b'v'; 1 << 16], None).await?;
    }
    cluster.signal(0, Signal::TERM)?;
    cluster.signal(0, Signal::CONT)?;
    ensure!(cluster.wait_exit(0)? == Some(0));
    let dir = cluster.path("restored");
    let store = format!("file://{}/", cluster.path("store"));
    let bin_dir = Parts::locate()?.etcd(EtcdVersion::V3_6)?;
    let args =
        ["restore", "--snapshot-url", &store, "--into", dir.as_str(), "--etcd-bin-dir", bin_dir.as_str(), "--yes"];
    cluster.assert_prints(0, &args, &["plus deltas to revision 301"])?;
    assert_eq!(served_keys(&cluster, "restored")?[0]["version"], 300);
    cluster.finish(&base_log_gate())
}

/// Kills a node whose snapshot has overtaken its deltas by three writes, and restarts it. Returns etcd's state after
/// each of those writes, and after one that follows the restart.
async fn restart_behind_a_snapshot(cluster: &mut Cluster, compacts: bool) -> Result<Vec<(i64, Keyspace)>> {
    let write = async |cluster: &Cluster, value: &str| {
        let mut client = Client::connect([format!("http://{}:2379", cluster.address(0))], None).await?;
        client.put("k", value, None).await?;
        keyspace(&mut client, 0).await
    };
    let wait_for_backup = |cluster: &Cluster, revision: i64| {
        cluster.wait_status(0, "the backups to have every write", |status| {
            status["store"]["reaches_revision"].as_i64() >= Some(revision)
        })
    };

    // Only a full delta is uploaded.
    cluster.serve_with(&["--delta-interval", "10m", "--delta-size", "16KiB"])?;
    cluster.wait_first_snapshot(0)?;
    let full = "v".repeat(20_000);
    wait_for_backup(cluster, write(cluster, &full).await?.0)?;

    let mut states = vec![write(cluster, "1").await?, write(cluster, "2").await?, write(cluster, "3").await?];
    cluster.run_ok(0, &["snapshot", "save"])?;
    if compacts {
        let mut client = Client::connect([format!("http://{}:2379", cluster.address(0))], None).await?;
        client.compact(states[2].0, Some(CompactionOptions::new().with_physical())).await?;
    }

    cluster.kill(0)?;
    cluster.serve_with(&["--delta-interval", "100ms"])?;
    states.push(write(cluster, "4").await?);
    wait_for_backup(cluster, states[3].0)?;
    Ok(states)
}

#[tokio::test(flavor = "multi_thread")]
async fn deltas_that_a_snapshot_overtook_continue_without_a_gap() -> Result<()> {
    let mut cluster = Cluster::new("overtaken", EtcdVersion::V3_6, 1)?;
    let states = restart_behind_a_snapshot(&mut cluster, false).await?;

    let store: Arc<dyn Store> = Arc::new(DirectoryStore::new(cluster.path("store"), RootPolicy::MustExist));
    for (revision, expected) in states {
        let (keys, _) = restore_revision(&store, &cluster.path(""), revision).await?;
        ensure!(keys == expected, "the restored keyspace differs at revision {revision}");
    }
    cluster.finish(&base_log_gate())
}

#[tokio::test(flavor = "multi_thread")]
async fn overtaken_deltas_continue_from_the_snapshot_after_a_compaction() -> Result<()> {
    let mut cluster = Cluster::new("overtaken-compacted", EtcdVersion::V3_6, 1)?;
    let states = restart_behind_a_snapshot(&mut cluster, true).await?;

    let store: Arc<dyn Store> = Arc::new(DirectoryStore::new(cluster.path("store"), RootPolicy::MustExist));
    let (revision, expected) = &states[3];
    let (keys, _) = restore_revision(&store, &cluster.path(""), *revision).await?;
    ensure!(keys == *expected, "the restored keyspace differs at revision {revision}");

    // The gate fails on a broken chain.
    cluster.finish(&base_log_gate())
}

/// Stopping a node during a snapshot cancels the snapshot, and is not logged as a failed action.
#[tokio::test(flavor = "multi_thread")]
async fn stop_cancels_a_running_snapshot_without_a_failure() -> Result<()> {
    let mut cluster = Cluster::new("cancelled-snapshot", EtcdVersion::V3_6, 1)?;
    let snapshots_started =
        |cluster: &Cluster| Ok::<_, anyhow::Error>(cluster.log(0)?.matches("take and verify a snapshot").count());
    let mut random = StdRng::seed_from_u64(7);
    // Retry, because a snapshot may finish before the stop arrives.
    for _ in 0..10 {
        cluster.serve_with(&["--snapshot-interval", "1s"])?;
        let mut client = Client::connect([format!("http://{}:2379", cluster.address(0))], None).await?;
        for n in 0..100 {
            client.put(format!("/{n}"), (0..1 << 16).map(|_| random.random()).collect::<Vec<u8>>(), None).await?;
        }
        let (before, deadline) = (snapshots_started(&cluster)?, Instant::now() + WAIT_TIMEOUT);
        let mut written_at = None;
        while snapshots_started(&cluster)? == before {
            ensure!(Instant::now() < deadline, "no snapshot was started");
            // A snapshot in progress may already contain all earlier writes, so write again to trigger the next one.
            if written_at.is_none_or(|at: Instant| at.elapsed() > Duration::from_secs(2)) {
                client.put("/last", "", None).await?;
                written_at = Some(Instant::now());
            }
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
        ensure!(cluster.stop(0)?.success());
        let log = cluster.log(0)?;
        ensure!(!log.contains("action failed"), "the stop was logged as a failed action");
        if log.contains("action cancelled by shutdown") {
            return cluster.finish(&LogGate::new());
        }
    }
    bail!("every snapshot finished before the stop arrived")
}

/// T4, S21: revisions that were compacted before they were backed up break the delta chain. The node reports that, and
/// immediately takes a snapshot as the base of a new chain.
#[tokio::test(flavor = "multi_thread")]
async fn compaction_breaks_the_delta_chain_and_a_new_one_starts() -> Result<()> {
    let mut cluster = Cluster::new("cut-off", EtcdVersion::V3_6, 1)?;
    let proxy = cluster.use_s3_store()?;
    cluster.start_all()?;
    cluster.wait_first_snapshot(0)?;
    let mut client = Client::connect([format!("http://{}:2379", cluster.address(0))], None).await?;
    client.put("k", "0", None).await?;
    cluster.wait_status(0, "a delta with the first write", |status| status["store"]["reaches_revision"] == 2)?;
    // Write more than etcd buffers for a stalled watcher: 128 responses, plus the connection's buffers.
    cluster.signal(0, Signal::STOP)?;
    for _ in 0..300 {
        client.put("k", vec![b'v'; 1 << 16], None).await?;
    }
    client.compact(302, Some(CompactionOptions::new().with_physical())).await?;
    proxy.set_handler(|request| {
        let is_snapshot = request.method() == "PUT" && request.uri().path().contains("/archives/");
        if is_snapshot { ProxyAction::Reject(503) } else { ProxyAction::Pass }
    });
    cluster.signal(0, Signal::CONT)?;
    cluster.wait_status(0, "the broken delta chain to be reported", |status| {
        status["store"]["not_recorded"].to_string().contains("chain is broken")
    })?;
    cluster.wait_health(0, "degraded: DeltasStalled")?;
    proxy.set_handler(|_| ProxyAction::Pass);
    cluster.wait_status(0, "a new snapshot", |status| status["store"]["newest_revision"] == 302)?;
    client.put("k", "1", None).await?;
    cluster.wait_status(0, "deltas to resume", |status| status["store"]["reaches_revision"] == 303)?;
    let message = "DeltaChainBroken";
    cluster.finish(&base_log_gate().allow(message, "history was compacted before it was backed up"))
}

/// T24: after an outage of the store, a node catches up on a small backlog, and replaces a large one with a snapshot.
#[tokio::test(flavor = "multi_thread")]
async fn a_backlog_over_the_limit_is_replaced_by_a_snapshot() -> Result<()> {
    let mut cluster = Cluster::new("backlog", EtcdVersion::V3_6, 1)?;
    let proxy = cluster.use_s3_store()?;
    cluster.serve_with(&["--delta-backlog-limit", "2MiB", "--delta-size", "16KiB"])?;
    cluster.wait_first_snapshot(0)?;
    let mut client = Client::connect([format!("http://{}:2379", cluster.address(0))], None).await?;

    let mut back_up_after_an_outage = async |values: usize| -> Result<i64> {
        proxy.set_handler(|request| {
            let is_delta = request.method() == "PUT" && request.uri().path().contains("/segments/");
            if is_delta { ProxyAction::Reject(503) } else { ProxyAction::Pass }
        });
        for _ in 0..values {
            client.put("k", vec![b'v'; 1 << 16], None).await?;
        }
        // An outage lasts longer than the interval of the writer's checks.
        tokio::time::sleep(Duration::from_secs(1)).await;
        proxy.set_handler(|_| ProxyAction::Pass);

        let revision = client.put("last", "", None).await?.header().context("no header")?.revision();
        cluster.wait_backed_up(0, revision)?;
        Ok(revision)
    };

    back_up_after_an_outage(8).await?;
    ensure!(!cluster.log(0)?.contains("DeltaChainBroken"), "a small backlog was skipped");

    let skipped = back_up_after_an_outage(64).await?;
    cluster.wait_status(0, "a snapshot of the backlog", |status| status["store"]["newest_revision"] == skipped)?;
    client.put("k", "after the gap", None).await?;
    cluster.wait_backed_up(0, skipped + 1)?;

    ensure!(cluster.log(0)?.contains("could stall etcd"), "the gap was not explained");
    cluster.wait_health(0, "healthy")?;
    cluster.finish(&base_log_gate().allow("DeltaChainBroken", "the backlog exceeds the limit"))
}

/// S14
#[test]
fn prune_uses_the_policy_that_the_daemon_got_as_a_flag() -> Result<()> {
    let mut cluster = Cluster::new("prune-policy", EtcdVersion::V3_6, 1)?;
    cluster.serve_with(&["--snapshot-keep", "90d"])?;
    cluster.wait_status(0, "a snapshot", |status| status["store"]["archives"] == 1)?;

    let (_, without_flag) = cluster.outputs(0, &["snapshot", "prune", "--dry-run"])?;
    let (_, with_flag) = cluster.outputs(0, &["snapshot", "prune", "--dry-run", "--snapshot-keep", "7d"])?;

    ensure!(without_flag.contains("policy, 90d"), "{without_flag}");
    ensure!(!with_flag.contains("90d"), "{with_flag}");
    cluster.finish(&base_log_gate())
}

mod slow {
    use super::*;

    /// S26
    #[tokio::test(flavor = "multi_thread")]
    async fn a_stop_takes_a_snapshot_if_the_last_deltas_would_take_too_long() -> Result<()> {
        let mut cluster = Cluster::new("long-flush", EtcdVersion::V3_6, 1)?;
        let proxy = cluster.use_s3_store()?;
        cluster.serve_with(&["--delta-size", "4KiB"])?;
        cluster.wait_first_snapshot(0)?;
        let mut client = Client::connect([format!("http://{}:2379", cluster.address(0))], None).await?;

        // Each write needs its own delta, so all of them would take 100 s.
        proxy.set_handler(|request| {
            let is_delta = request.method() == "PUT" && request.uri().path().contains("/segments/");
            if is_delta { ProxyAction::Delay(Duration::from_secs(1)) } else { ProxyAction::Pass }
        });
        for n in 0..100 {
            client.put(format!("/{n}"), vec![b'v'; 8 << 10], None).await?;
        }
        drop(client);
        ensure!(cluster.stop(0)?.success());

        let keys = cluster.sh(0, "e2d keys list")?;
        ensure!(keys.contains("/99"), "the last write is not in the backups:\n{keys}");
        cluster.finish(&base_log_gate().allow("FinalDeltaFailed", "the deltas are too slow"))
    }

    /// S14: expired snapshots and their deltas are pruned automatically, but the newest three snapshots are kept at any
    /// age.
    #[test]
    fn expired_backups_are_pruned_automatically() -> Result<()> {
        let mut cluster = Cluster::new("pruned", EtcdVersion::V3_6, 1)?;
        let flags = ["--snapshot-interval", "1s", "--snapshot-retention-time", "1s", "--delta-interval", "100ms"];
        cluster.serve_with(&flags)?;
        let (mut most, end) = (0, Instant::now() + WAIT_TIMEOUT);
        loop {
            cluster.etcdctl(0, &["put", "k", "v"])?;
            let status = cluster.status(0)?;
            let snapshots = status["store"]["archives"].as_i64().unwrap_or_default();
            most = most.max(snapshots);
            if most > 5 && snapshots <= 4 {
                ensure!(snapshots >= 3, "{status:#}");
                break;
            }
            ensure!(Instant::now() < end, "the snapshot count peaked at {most}, and is now {snapshots}");
        }
        let store = cluster.path("store");
        let url = format!("file://{store}/");
        let left = cluster.run_ok(
            0,
            &["snapshot", "prune", "--snapshot-url", &url, "--snapshot-retention-time", "1h", "--dry-run"],
        )?;
        ensure!(left == "would delete  0 deltas\n", "{left}");
        cluster.finish(&base_log_gate())
    }
}
