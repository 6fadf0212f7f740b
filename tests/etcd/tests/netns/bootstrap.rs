//! Bootstrap creates exactly one cluster, and never an empty one by accident.

use crate::log_gate;
use anyhow::{Result, ensure};
use e2d_testkit::{copy, set_mode, wait_for};
use e2d_tests_etcd::{Cluster, ENFORCE_PERMISSIONS, Setup, Store, WAIT_TIMEOUT};
use std::time::Duration;

/// The logged action that starts a bootstrap.
const BOOTSTRAP: &str = "begin bootstrap of epoch";

/// Checks that exactly one cluster has ever existed, and that it was bootstrapped once.
fn assert_single_bootstrap(cluster: &Cluster) -> Result<()> {
    ensure!(cluster.all().any(|n| cluster.log(n).is_ok_and(|log| log.contains(BOOTSTRAP))), "no bootstrap was logged");
    cluster.assert_single_cluster()?;
    let lineage = cluster.lineage()?;
    let is_first_epoch = lineage["epoch"] == 1 && lineage["history"].as_array().is_some_and(Vec::is_empty);
    ensure!(is_first_epoch && lineage["state"] == "live", "the lineage is {lineage}");
    for n in cluster.all() {
        let log = cluster.log(n)?;
        ensure!(!log.contains("quarantined etcd data"), "n{n} had data of another cluster");
    }
    Ok(())
}

/// S1 S2 S8: three nodes that start twenty seconds apart form one cluster, and only once all are up. e2d writes no keys
/// into it.
#[test]
fn staggered_nodes_bootstrap_one_cluster() -> Result<()> {
    let mut cluster = Setup::new("start_apart", 3).build()?;
    for n in [1, 2] {
        cluster.start(n)?;
        cluster.sleep(Duration::from_secs(20));
        cluster.wait_for_reason_with(n, "NotEnoughNodes", &format!("{n} of 3"))?;
        ensure!(cluster.logged_cluster_ids()?.is_empty(), "etcd was started with only {n} of 3 nodes");
    }
    cluster.start(3)?;
    // The first snapshot is the last step of a bootstrap.
    let (_, backed_up) = wait_for(WAIT_TIMEOUT, "the first snapshot", || cluster.latest_snapshot())?;
    let (_, revision) = cluster.header()?;
    let keys = cluster.etcdctl(&["get", "", "--prefix", "--keys-only"])?;
    ensure!(
        (backed_up, revision, keys.trim()) == (1, 1, ""),
        "the new cluster has revision {revision} and the keys {keys:?}"
    );
    cluster.wait_healthy("after the last node started")?;
    assert_single_bootstrap(&cluster)?;
    cluster.finish(&log_gate())
}

/// S1 S2: three nodes that are first fully and then partly partitioned form one cluster, and only once the network
/// heals.
#[test]
fn partitioned_nodes_bootstrap_one_cluster() -> Result<()> {
    let mut cluster = Setup::new("partitioned", 3).build()?;
    let pairs = [(1, 2), (1, 3), (2, 3)];
    for (a, b) in pairs {
        cluster.network().cut(a, b)?;
    }
    cluster.start_all()?;
    for n in cluster.all() {
        cluster.wait_for_reason_with(n, "NotEnoughNodes", "1 of 3")?;
    }
    cluster.network().heal(1, 2)?;
    for n in [1, 2] {
        cluster.wait_for_reason_with(n, "NotEnoughNodes", "2 of 3")?;
    }
    ensure!(cluster.logged_cluster_ids()?.is_empty(), "etcd was started with only two of three nodes");
    // Heal one direction first: one-way contact with a node may not be enough to bootstrap with it.
    cluster.network().heal_all()?;
    for other in [1, 2] {
        cluster.network().cut_one_way(other, 3)?;
    }
    cluster.sleep(Duration::from_secs(5));
    cluster.network().heal_all()?;
    cluster.wait_healthy("after the network healed")?;
    assert_single_bootstrap(&cluster)?;
    cluster.finish(&log_gate())
}

/// S1 S2: three nodes that each use a private directory as their store form no cluster. They detect that the store is
/// not shared, and exit before any etcd has started.
#[test]
fn unshared_store_directories_block_bootstrap() -> Result<()> {
    let mut cluster = Setup::new("private_directories", 3).store(Store::Private).build()?;
    cluster.start_all()?;
    let refused = cluster.wait_for_exits(3)?;
    for (n, code) in refused {
        ensure!(code == Some(78), "n{n} exited with {code:?}");
        ensure!(cluster.log(n)?.contains("error: StoreNotShared: "), "n{n} did not log the reason");
    }
    ensure!(cluster.logged_cluster_ids()?.is_empty(), "a node has started etcd");
    cluster.finish(&log_gate().allow("StoreNotShared", "the test provokes this error"))
}

/// S2 S21: the store is a network share that is not mounted. Its empty mount point does not count as an empty store,
/// and bootstrap proceeds once the share is mounted.
#[test]
fn an_empty_mount_point_is_not_an_empty_store() -> Result<()> {
    let mut cluster = Setup::new("mount_point", 3).build()?;
    let share = cluster.dir().join("mnt");
    cluster.set_store_dir(&share);
    for n in cluster.all() {
        cluster.expect_mount(n, "mnt")?;
    }
    cluster.start_all()?;
    for n in cluster.all() {
        cluster.wait_for_reason_with(n, "StoreUnreachable", "is not mounted")?;
        ensure!(!cluster.log(n)?.contains(BOOTSTRAP), "n{n} began a bootstrap");
    }
    for n in cluster.all() {
        cluster.mount_now(n, "store", "mnt")?;
    }
    cluster.wait_healthy("when the share is mounted")?;
    assert_single_bootstrap(&cluster)?;
    cluster.finish(&log_gate())
}

/// S2 S3 S21: every disk is lost, and the store is first missing and then has only corrupt snapshots. No empty cluster
/// starts, the status gives the reason, and the restore proceeds automatically once the store is repaired.
#[test]
fn restore_waits_for_a_missing_or_corrupt_store() -> Result<()> {
    let (mut cluster, before) = Setup::new("missing_store", 3).bootstrap()?;
    let (id, _) = cluster.header()?;
    cluster.wait_for_snapshot()?;
    cluster.destroy_all()?;
    let (store, moved) = (cluster.dir().join("store"), cluster.dir().join("moved"));
    fs_err::rename(&store, &moved)?;
    cluster.start_all()?;
    cluster.all().try_for_each(|n| cluster.wait_for_reason_with(n, "StoreUnreachable", "does not exist"))?;

    copy(&moved, &store)?;
    ensure!(cluster.corrupt_snapshots()? > 0, "there was no snapshot to corrupt");
    cluster.wait_status_contains("cannot decode snapshot")?;
    ensure!(cluster.write().is_err(), "the cluster accepted a write");
    // Repair the store from another copy of the snapshots.
    fs_err::remove_dir_all(store.join("archives"))?;
    copy(&moved.join("archives"), &store.join("archives"))?;
    cluster.wait_all_replaced(&before, "when the store is back")?;
    cluster.assert_no_loss("although they were backed up")?;
    let (after, _) = cluster.header()?;
    ensure!(after != id, "the restored cluster kept the old cluster ID");
    cluster.finish(&log_gate().allow("SnapshotDamaged", "every snapshot is damaged"))
}

mod smoke {
    use super::*;

    /// S2 S21: a store that is missing, is a file, denies access, or has only a corrupt snapshot or lineage object does not
    /// count as empty. No cluster is bootstrapped, and each node reports why it waits. Bootstrap proceeds automatically
    /// once the store is usable.
    #[test]
    fn unusable_store_is_not_treated_as_empty() -> Result<()> {
        let mut cluster = Setup::new("unusable_store", 3).build()?;
        let store = cluster.dir().join("mnt/store");
        cluster.set_store_dir(&store);
        for n in cluster.all() {
            cluster.set_wrapper(n, &ENFORCE_PERMISSIONS);
        }
        let all_wait = |cluster: &Cluster, code: &str, detail: &str| -> Result<()> {
            cluster.all().try_for_each(|n| cluster.wait_for_reason_with(n, code, detail))?;
            ensure!(cluster.logged_cluster_ids()?.is_empty(), "a node has started etcd");
            for n in cluster.all() {
                ensure!(!cluster.log(n)?.contains(BOOTSTRAP), "n{n} began a bootstrap");
            }
            Ok(())
        };

        cluster.start_all()?;
        all_wait(&cluster, "StoreUnreachable", "mnt/store does not exist")?;

        fs_err::create_dir(cluster.dir().join("mnt"))?;
        fs_err::write(&store, "not a directory")?;
        all_wait(&cluster, "StoreInvalid", "Not a directory")?;

        fs_err::remove_file(&store)?;
        fs_err::create_dir(&store)?;
        set_mode(&store, 0o000)?;
        all_wait(&cluster, "StoreAccessDenied", "")?;

        // Fill the directory while it is moved away, so that no node sees it empty.
        set_mode(&store, 0o700)?;
        fs_err::rename(&store, store.with_extension("moved"))?;
        all_wait(&cluster, "StoreUnreachable", "mnt/store does not exist")?;
        let snapshot_dir = store.with_extension("moved").join("archives/00000000000000000001");
        fs_err::create_dir_all(&snapshot_dir)?;
        let name = format!("{:020}-{:032x}", 7, 7);
        for extension in ["db.zst", "manifest", "check"] {
            fs_err::write(snapshot_dir.join(format!("{name}.{extension}")), "damaged")?;
        }
        fs_err::rename(store.with_extension("moved"), &store)?;
        all_wait(&cluster, "OrphanedBackups", "")?;

        let lineage = store.join("lineage");
        fs_err::write(&lineage, "no lineage at all")?;
        fs_err::remove_dir_all(store.join("archives"))?;
        all_wait(&cluster, "StoreInvalid", "lineage object")?;

        fs_err::remove_file(lineage)?;
        cluster.wait_healthy("once the store is usable")?;
        cluster.finish(&log_gate().allow("LineageMissing", "the test deletes the invalid lineage object"))
    }
}
