//! A full or silent backup store, and a full scratch disk.

use super::{NO_DRILLS, back_up};
use crate::oracle::request;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{LogGate, ProxyAction, wait_for_text};
use e2d_tests_etcd::{PlainCluster, Setup, Store, WAIT_TIMEOUT, files};
use std::sync::atomic::{AtomicBool, Ordering};

/// S29
#[test]
fn a_store_that_is_too_full_for_the_lease_is_pruned() -> Result<()> {
    let mut cluster = Setup::new("agent_full_store", 1).store(Store::Bucket).plain()?;
    cluster.start_agent(1, &[NO_DRILLS])?;
    cluster.wait_healthy(1)?;
    for round in 0..5 {
        cluster.put("key", &round.to_string())?;
        cluster.via_agent(1, &["snapshot", "save"])?;
    }
    cluster.stop_agent(1)?;

    let is_full = AtomicBool::new(true);
    cluster.base.s3_proxy()?.set_handler(move |request| {
        if request.method() == "DELETE" && request.uri().path().contains("/archives/") {
            is_full.store(false, Ordering::Relaxed);
        }
        let is_refused = request.method() == "PUT" && is_full.load(Ordering::Relaxed);
        if is_refused { ProxyAction::Reject(507) } else { ProxyAction::Pass }
    });
    cluster.put("key", "while full")?;
    cluster.start_agent(1, &[NO_DRILLS, "--snapshot-interval=5s", "--snapshot-keep=1m"])?;

    cluster.wait_for_backup_of("key", "while full")?;
    cluster.finish(&LogGate::new().allow("WriterLeaseFailed", "the store is full"))
}

#[test]
fn an_agent_that_starts_on_a_full_store_warns() -> Result<()> {
    let mut cluster = Setup::new("agent_full_at_start", 1).store(Store::Bucket).plain()?;
    cluster
        .base
        .s3_proxy()?
        .set_handler(|request| if request.method() == "PUT" { ProxyAction::Reject(507) } else { ProxyAction::Pass });

    cluster.start_agent(1, &[NO_DRILLS])?;

    wait_for_text(WAIT_TIMEOUT, "which tests the backup store", || cluster.agent_log(1))?;
    cluster.kill_agent(1);
    cluster.finish(&LogGate::new().allow("WriterLeaseFailed", "the store is full"))
}

#[test]
fn an_agent_whose_store_never_replies_warns() -> Result<()> {
    let mut cluster = Setup::new("agent_silent_store", 1).store(Store::Bucket).plain()?;
    cluster.base.s3_proxy()?.set_handler(|_| ProxyAction::Delay(WAIT_TIMEOUT));

    cluster.start_agent(1, &[NO_DRILLS])?;

    wait_for_text(WAIT_TIMEOUT, "the first read of the backup store has not finished", || cluster.agent_log(1))?;
    cluster.kill_agent(1);
    cluster.finish(&LogGate::new().allow("BackupPending", "the store is silent"))
}

#[test]
fn a_comparison_leaves_the_disk_reserve_free() -> Result<()> {
    let mut cluster = Setup::new("agent_full_scratch", 1).plain()?;
    put_megabytes(&cluster, 30)?;
    cluster.start_agent(1, &[NO_DRILLS])?;
    cluster.wait_healthy(1)?;
    put_megabytes(&cluster, 25)?;
    cluster.wait_for_status(1, "the deltas", |status| status["store"]["lag_revisions"] == 0)?;
    cluster.put("key", "last")?;
    cluster.stop_agent(1)?;

    // Only backups that state no checksum are downloaded for a comparison.
    let last_delta = files(&cluster.base.dir().join("store/segments"))?
        .into_iter()
        .filter(|path| !path.as_str().contains("packs"))
        .max();
    fs_err::write(last_delta.context("no delta")?, "damaged")?;

    // The snapshot and the reserve fit on this disk, but the deltas do not.
    let mut agent = cluster.e2d_command_with_mounts(1, "mkdir small && mount -t tmpfs -o size=48m none small")?;
    agent.args(["agent", "--log-format=json", "--data-dir=small/agent", "--endpoints", &cluster.endpoint(1)]);
    cluster.spawn_agent(2, agent.args(cluster.store_flags()))?;
    wait_for_text(WAIT_TIMEOUT, "ContinuityUnknown", || cluster.agent_log(2))?;
    cluster.kill_agent(2);

    let log = cluster.agent_log(2)?;
    ensure!(log.contains("MiB are reserved"), "the reserve did not stop the comparison: {log}");
    ensure!(!log.contains("os error 28"), "the disk was filled: {log}");

    back_up(&mut cluster, &[], "with space")?;
    cluster.check_backup_of("key", "with space")?;

    let because = "the scratch disk is too small";
    let gate = LogGate::new().allow("ContinuityUnknown", because).allow("InsufficientDiskSpace", because);
    cluster.finish(&gate.allow("ContinuityLost", "a delta is damaged").allow("DeltaSkipped", "it is damaged"))
}

fn put_megabytes(cluster: &PlainCluster, megabytes: u32) -> Result<()> {
    (0..megabytes).try_for_each(|n| {
        request(cluster, &cluster.endpoint(1), async |mut client| {
            client.put(format!("object/{n}"), vec![b'x'; 1 << 20], None).await?;
            Ok(())
        })
    })
}
