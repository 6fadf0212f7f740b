//! Slow restores, and point-in-time restores of a running cluster.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Context as _, Result, ensure};
use e2d_backup::snapshot::SnapshotName;
use e2d_core::base::id::Epoch;
use e2d_testkit::{EtcdVersion, ProxyAction, is_serving, wait_for_json};
use etcd_client::Client;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use std::time::{Duration, Instant};

/// How long the snapshot download takes: longer than Go e2d's one-minute timeout.
const DOWNLOAD_TIME: Duration = Duration::from_secs(65);
/// How many connections a download uses on a slow link. The proxy throttles each by itself.
const CONNECTIONS: u64 = 2;

/// S9 S21: the cluster is restored to an earlier revision, after a dry run. It can then be restored to the later
/// revision, because the old epoch's backups are kept.
#[test]
fn cluster_is_restored_to_an_earlier_revision_and_back() -> Result<()> {
    let cluster = Cluster::bootstrap("revision", EtcdVersion::V3_6, 1)?;
    cluster.wait_first_snapshot(0)?;
    for value in ["2", "3", "4"] {
        cluster.etcdctl(0, &["put", "revision", value])?;
    }
    cluster.wait_status(0, "deltas with the writes", |status| status["store"]["reaches_revision"] == 4)?;
    for revision in ["3", "4"] {
        let args = ["restore", "--revision", revision, "--cluster"];
        cluster.assert_prints(0, &args, &[&format!("all writes after revision {revision}")])?;
        cluster.run_ok(0, &[&args[..], &["--yes"]].concat())?;
        cluster.wait_serving(0)?;
        let found = cluster.etcdctl(0, &["get", "revision", "--print-value-only"])?;
        ensure!(found.trim() == revision, "{found}");
    }
    cluster.assert_fails(0, 1, &["restore", "--revision", "999999999999", "--cluster", "--yes"], &["999999999999"])?;
    let gate = base_log_gate().allow("quarantined etcd data", "a restore quarantines the previous data");
    cluster.finish(&gate)
}

#[test]
fn restore_into_makes_a_copy_that_e2d_can_run() -> Result<()> {
    let mut cluster = Cluster::bootstrap("copy", EtcdVersion::V3_6, 1)?;
    cluster.wait_backed_up(0, 1)?;
    cluster.etcdctl(0, &["put", "key", "value"])?;
    cluster.wait_backed_up(0, 2)?;
    let has_key = |cluster: &Cluster| -> Result<()> {
        cluster.wait_health(0, "healthy")?;
        ensure!(cluster.value(0, "key")? == "value");
        cluster.etcdctl(0, &["put", "written", "1"]).map(drop)
    };
    let preview = cluster.sh(0, "e2d restore --into copy --yes")?;
    let labels: Vec<&str> = preview.lines().filter_map(|line| line.split(' ').next()).collect();
    ensure!(labels.contains(&"omits") && !labels.contains(&"lost"), "{preview}");

    // `--into` refuses the node's own data directory, even through a relative path. Starting e2d restores it instead.
    cluster.stop(0)?;
    fs_err::remove_dir_all(cluster.data_dir(0))?;
    let refused = cluster.shell(0, &cluster.path("store"), "e2d restore --into ../n0 --yes")?;
    let error = String::from_utf8(refused.stderr)?;
    ensure!(refused.status.code() == Some(1) && error.contains("RestoreIntoDataDir"), "{error}");
    cluster.start_all()?;
    has_key(&cluster)?;

    // With a new backup store, e2d runs on the copy.
    cluster.stop(0)?;
    fs_err::remove_dir_all(cluster.data_dir(0))?;
    fs_err::create_dir(cluster.path("new"))?;
    cluster.set_store_url(&format!("file://{}/", cluster.path("new")));
    cluster.sh(0, "e2d restore --snapshot-url file://$PWD/store/ --into $E2D_DATA_DIR --yes")?;
    cluster.start_all()?;
    cluster.wait_backed_up(0, 2)?;
    has_key(&cluster)?;
    cluster.finish(&base_log_gate())
}

mod slow {
    use super::*;

    /// S2 S3: a slow snapshot download does not time out.
    #[tokio::test(flavor = "multi_thread")]
    async fn restore_may_take_longer_than_a_minute() -> Result<()> {
        let mut cluster = Cluster::new("slow", EtcdVersion::V3_6, 1)?;
        let proxy = cluster.use_s3_store()?;
        cluster.start_all()?;
        let endpoints = [format!("http://{}:2379", cluster.address(0))];
        let mut client = Client::connect(&endpoints, None).await?;
        let mut random = StdRng::seed_from_u64(1);
        let mut noise = vec![0_u8; 1 << 20];
        for key in ["a", "b", "c", "d"] {
            random.fill(&mut noise[..]);
            client.put(key, noise.clone(), None).await?;
        }
        cluster.run_ok(0, &["snapshot", "save"])?;
        cluster.destroy(0)?;

        let snapshots = cluster.path("store").join(SnapshotName::epoch_prefix(Epoch(1)));
        let sizes =
            snapshots.read_dir_utf8()?.map(|entry| Ok(entry?.metadata()?.len())).collect::<Result<Vec<u64>>>()?;
        let stored = sizes.into_iter().max().context("there is no snapshot")?;
        let bytes_per_second = usize::try_from(stored / CONNECTIONS / DOWNLOAD_TIME.as_secs())?;
        proxy.set_handler(move |request| {
            if request.uri().path().contains(".db.zst") {
                ProxyAction::Throttle(bytes_per_second)
            } else {
                ProxyAction::Pass
            }
        });
        let started = Instant::now();
        cluster.start(0)?;
        wait_for_json(DOWNLOAD_TIME + WAIT_TIMEOUT, "the restore to finish", || cluster.status(0), is_serving)?;
        ensure!(started.elapsed() > DOWNLOAD_TIME, "the restore took only {:?}", started.elapsed());
        cluster.wait_serving(0)?;
        let last = Client::connect(&endpoints, None).await?.get("d", None).await?;
        ensure!(last.kvs().first().context("the key was not restored")?.value() == noise, "the restored value differs");

        // The shutdown uploads and verifies the epoch's first snapshot.
        proxy.set_handler(|_| ProxyAction::Pass);
        cluster.finish(&base_log_gate())
    }
}
