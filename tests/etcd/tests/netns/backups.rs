//! Restoring a cluster after losing keys, the lineage object, the backup store or all machines.

use crate::log_gate;
use anyhow::{Context as _, Result, bail, ensure};
use e2d_testkit::{blocks, manual};
use e2d_tests_etcd::{Cluster, Setup, Store, key_file};
use std::time::Duration;

const WRONG_KEY: &str = include_str!("../../../../docs/runbooks/wrong-key.md");
const STORE_UNAVAILABLE: &str = include_str!("../../../../docs/runbooks/backup-store-unavailable.md");

/// S2 S15 S19: a node without the backup encryption key starts no cluster, and reports which key it needs. With that
/// key everything is restored, even if a new key has replaced it in the meantime.
#[test]
fn restore_waits_for_the_encryption_key() -> Result<()> {
    let mut cluster = Setup::new("backup_keys", 1).build()?;
    let key = |name: &str, number| key_file(&cluster.dir().join(name), number);
    let (old, other, new) = (key("former", 1)?, key("other", 2)?, key("new", 3)?);
    cluster.set_flags(1, &["--snapshot-key-file", &old]);
    cluster.start(1)?;
    cluster.wait_healthy("after bootstrap")?;
    cluster.wait_for_snapshot()?;
    cluster.destroy_all_allowing_loss()?;
    for flags in [&[][..], &["--snapshot-key-file", &other]] {
        cluster.set_flags(1, flags);
        cluster.start(1)?;
        cluster.wait_for_reason_with(1, "SnapshotUnreadable", "encrypted with master key file-")?;
        ensure!(cluster.write().is_err(), "the cluster accepted a write with {flags:?}");
        cluster.ensure_off(1)?;
    }
    for block in blocks(WRONG_KEY) {
        cluster.run_runbook(1, block, &[("KEY", &old), ("NEW", &new)])?;
    }
    cluster.set_flags(1, &["--snapshot-key-file", &new]);
    cluster.start(1)?;
    cluster.wait_healthy("with the new key")?;
    cluster.assert_no_loss("although they were backed up")?;
    cluster.wait_for_snapshot()?;
    let files = cluster.snapshot_files(1)?.into_iter().chain(cluster.snapshot_files(2)?);
    ensure!(!files.into_iter().any(|path| path.extension() == Some("zst")), "a snapshot is not encrypted");
    cluster.finish(&log_gate().allow("SnapshotUnreadable", "the node starts without the snapshots' key"))
}

/// S2 S14 S15: the CA is lost with all machines, and a new CA replaces it. The store then looks like another cluster's,
/// so the nodes refuse it until an operator passes `--lineage`.
#[test]
fn backups_are_restorable_after_the_ca_is_lost() -> Result<()> {
    let (mut cluster, _) = Setup::new("ca_lost", 3).store(Store::Bucket).with_tls().bootstrap()?;
    cluster.wait_for_snapshot()?;
    cluster.destroy_all_allowing_loss()?;
    let lineage = cluster.lineage()?["lineage"].as_str().context("no lineage")?.to_owned();
    cluster.replace_ca()?;
    cluster.start_all()?;
    for (n, code) in cluster.wait_for_exits(3)? {
        ensure!(code == Some(78) && cluster.log(n)?.contains(&lineage), "n{n}: {code:?}");
    }
    let key = cluster.dir().join("backup.key").to_string();
    cluster.set_all_flags(&["--snapshot-key-file", &key, "--lineage", &lineage]);
    cluster.start_all()?;
    cluster.wait_healthy("with the new CA")?;
    cluster.assert_no_loss("although they were backed up")?;
    cluster.finish(&log_gate().allow("StoreOwnerMismatch", "the store's owner is derived from the lost CA key"))
}

/// S3 S14: the lineage object is deleted and all disks are lost. No cluster starts until an operator passes
/// `--lineage`.
#[test]
fn lost_lineage_object_is_rebuilt_from_snapshots() -> Result<()> {
    let (mut cluster, _) = Setup::new("lineage_lost", 3).snapshot_interval("1h").bootstrap()?;
    cluster.wait_for_first_snapshot()?;
    cluster.wait_serving("after the first snapshot")?;
    cluster.wait_for_delta()?;

    let before = cluster.latest_revision();
    cluster.stop_all(Duration::ZERO)?;
    cluster.all().try_for_each(|n| cluster.wipe(n))?;
    let lineage = cluster.lineage()?["lineage"].as_str().context("no lineage")?.to_owned();
    fs_err::remove_file(cluster.dir().join("store/lineage"))?;
    cluster.start_all()?;
    cluster.wait_status_contains(&format!("start all nodes with `--lineage {lineage}`"))?;
    for n in cluster.all() {
        cluster.ensure_off(n)?;
        cluster.set_flags(n, &["--lineage", &lineage]);
    }
    cluster.start_all()?;
    cluster.wait_healthy("after rebuilding the lineage object from snapshots")?;
    cluster.assert_no_loss("although they were in a delta")?;
    ensure!(cluster.header()?.1 > before, "the revision did not increase across the restore (S9)");
    cluster.finish(&log_gate())
}

/// S14 S17: if a running cluster's store is deleted, the cluster repopulates it once the directory exists again.
#[test]
fn deleted_store_is_repopulated() -> Result<()> {
    let (mut cluster, _) = Setup::new("store_gone", 1).snapshot_interval("1h").bootstrap()?;
    let store = cluster.dir().join("store");
    // A recursive deletion would race with the daemon's writes.
    fs_err::rename(&store, store.with_extension("deleted"))?;
    let commands = blocks(STORE_UNAVAILABLE);
    let [inspect, save] = commands[..] else { bail!("{commands:?}") };
    cluster.wait_status_contains("does not exist")?;
    let status = cluster.run_runbook(1, inspect, &[])?;
    manual::check_output("docs/runbooks/backup-store-unavailable.md", "e2d status", &status)?;

    cluster.wait_serving("without the backup store")?;
    fs_err::create_dir(&store)?;
    cluster.wait_for_snapshot()?;
    let output = cluster.run_runbook(1, save, &[])?;
    ensure!(output.contains("verified"), "{output}");
    cluster.ensure_off(1)?;
    wipe_and_restore(&mut cluster, "after a restore from the new store")?;
    cluster.assert_no_loss("although they were backed up to the new store")?;

    let gate = log_gate().allow("BackupsIncomplete", "an audit can find the new store still empty");
    cluster.finish(&gate.allow("LineageMissing", "the node reports that its store was deleted"))
}

/// Wipes every disk, starts the empty machines, and waits for the restore.
fn wipe_and_restore(cluster: &mut Cluster, what: &str) -> Result<()> {
    for n in cluster.all() {
        cluster.wipe(n)?;
    }
    cluster.start_all()?;
    cluster.wait_healthy(what).map(drop)
}

mod smoke {
    use super::*;

    /// T4 S3 S9: three machines are stopped in quick succession under writes, and lose their disks. The deltas preserve
    /// every write, although snapshots are taken only hourly. After a power loss instead, only the last two seconds of
    /// writes may be lost.
    #[test]
    fn losing_all_machines_loses_at_most_two_seconds_of_writes() -> Result<()> {
        let (mut cluster, _) = Setup::new("all_gone", 3).snapshot_interval("1h").bootstrap()?;
        cluster.start_writing()?;
        cluster.wait_for_delta()?;
        cluster.sleep(Duration::from_secs(3));
        cluster.stop_all(Duration::from_millis(400))?;
        wipe_and_restore(&mut cluster, "after a graceful stop and a restore")?;
        cluster.assert_no_loss("after a graceful stop and a restore")?;

        cluster.wait_for_delta()?;
        cluster.sleep(Duration::from_secs(3));
        let before = cluster.latest_revision();
        cluster.sleep(Duration::from_secs(2));
        cluster.power_off_all()?;
        wipe_and_restore(&mut cluster, "after a power loss and a restore")?;
        cluster.assert_no_loss_up_to(before, "that were acknowledged two seconds before the power loss")?;
        ensure!(cluster.header()?.1 > before, "the revision did not increase across the restore (S9)");
        cluster.finish(&log_gate())
    }
}
