//! Data directories that are adopted, rolled back, too new, corrupt or cloned.

use crate::log_gate;
use crate::steps::start_expecting_exit;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{EtcdVersion, copy, set_mode, wait_for};
use e2d_tests_etcd::{ENFORCE_PERMISSIONS, Setup, WAIT_TIMEOUT, flip_a_byte, truncate};
use std::time::Duration;

/// S3 S6 S22: e2d adopts a running plain etcd 3.4 cluster of one or three members, one machine at a time. The data and
/// members stay the same, and e2d supervises them from then on.
#[test]
fn plain_etcd_is_adopted() -> Result<()> {
    for size in [1, 3] {
        let mut cluster = Setup::new("adopted", size).version(EtcdVersion::V3_4).build()?;
        let mut plain = cluster.start_plain()?;
        let members = cluster.wait_healthy("under plain etcd")?;
        let (id, _) = cluster.header()?;
        cluster.start_writing()?;
        // Migrate one machine at a time. e2d refuses to start while the plain etcd is still running.
        for (n, etcd) in (1..).zip(&mut plain) {
            start_expecting_exit(&mut cluster, n, 75)?;
            ensure!(etcd.exit_status()?.is_none(), "the plain etcd has exited");
            etcd.stop(WAIT_TIMEOUT)?;
            cluster.start(n)?;
            cluster.wait_same_members(&members, "with e2d on one more machine")?;
        }
        ensure!(cluster.header()?.0 == id, "the cluster ID changed");
        cluster.assert_no_loss("during the adoption")?;
        cluster.wait_for_snapshot()?;
        ensure!(cluster.lineage()?["claim"]["kind"] == "adopt", "the lineage is {}", cluster.lineage()?);
        if size > 1 {
            cluster.destroy(3)?;
            cluster.start(3)?;
            cluster.wait_one_replaced(&members, "after one disk was lost")?;
            cluster.assert_no_loss("after replacing a member of the adopted cluster")?;
        }
        cluster.finish(&log_gate())?;
    }
    Ok(())
}

/// S6 S22: e2d refuses to run an older etcd on the data of a newer one, and leaves the data unchanged.
#[test]
fn data_of_a_newer_etcd_is_refused() -> Result<()> {
    use EtcdVersion::{V3_4, V3_5, V3_6, V3_7};
    for (newer, older) in [(V3_7, &[V3_6][..]), (V3_6, &[V3_5, V3_4])] {
        let (mut cluster, members) = Setup::new("newer_data", 1).version(newer).bootstrap()?;
        cluster.e2d(1)?.terminate()?;
        cluster.wait_for_exit(1)?;
        for &older in older {
            cluster.install_etcd(1, older)?;
            let log = start_expecting_exit(&mut cluster, 1, 78).with_context(|| format!("{newer} data on {older}"))?;
            ensure!(log.contains("error: DataTooNew: "), "the log does not give the reason");
        }
        cluster.install_etcd(1, newer)?;
        cluster.start(1)?;
        cluster.wait_same_members(&members, "back on the newer etcd")?;
        cluster.assert_no_loss("after an older etcd was refused")?;
        cluster.finish(&log_gate().allow("DataTooNew", "the test provokes this error"))?;
    }
    Ok(())
}

/// S3 S6 S11 S22: a member with a corrupt WAL or database does not restart on it. Its data is quarantined, and it
/// resyncs from the quorum.
#[test]
fn member_with_corrupt_data_is_resynced() -> Result<()> {
    let (mut cluster, _) = Setup::new("damaged", 3).bootstrap()?;
    cluster.start_writing()?;
    for (what, file, truncate_to) in [
        ("a flipped byte in the WAL", ".wal", None),
        ("an emptied WAL", ".wal", Some(0)),
        ("a truncated database", "/db", Some(6000)),
        ("an emptied database", "/db", Some(0)),
    ] {
        cluster.power_off(3)?;
        let files = cluster.etcd_files(3, file)?;
        ensure!(!files.is_empty(), "there is no {file}");
        for file in files {
            truncate_to.map_or_else(|| flip_a_byte(&file), |bytes| truncate(&file, bytes))?;
        }
        cluster.wait_serving(what)?;
        cluster.start(3)?;
        cluster.wait_healthy(&format!("after {what}"))?;
        cluster.assert_no_loss(&format!("after {what}"))?;
    }
    cluster.finish(&log_gate())
}

/// S6 S21: etcd files that e2d has no permission to read, such as another user's, do not count as corrupt. Nothing is
/// quarantined, the status names the file, and the member resumes with the same ID once the permissions are fixed.
#[test]
fn permission_error_is_not_treated_as_corruption() -> Result<()> {
    let (mut cluster, members) = Setup::new("forbidden", 3).bootstrap()?;
    cluster.set_wrapper(3, &ENFORCE_PERMISSIONS);
    for (file, duration) in [("/db", Duration::ZERO), (".wal", Duration::from_secs(62))] {
        cluster.power_off(3)?;
        let files = cluster.etcd_files(3, file)?;
        files.iter().try_for_each(|file| set_mode(file, 0o000))?;
        cluster.start(3)?;
        cluster.wait_status_contains("ermission denied")?;
        ensure!(cluster.status(3)?.to_string().contains(file), "{file} is not named: {}", cluster.status(3)?);
        if file == "/db" {
            cluster.wait_status_contains("EtcdCrashLoop")?;
        }
        cluster.sleep(duration);
        ensure!(cluster.quarantined(3)?.is_empty(), "data was quarantined because of a permission error");
        files.iter().try_for_each(|file| set_mode(file, 0o600))?;
        cluster.wait_same_members(&members, "once the files are readable")?;
    }
    cluster.finish(&log_gate().allow("EtcdCrashLoop", "every start fails while the database is unreadable"))
}

/// S6 S21: if the only copy of the data is corrupt, e2d leaves it in place and reports `DataCorrupt`.
#[test]
fn corrupt_data_of_a_single_node_is_kept() -> Result<()> {
    let (mut cluster, _) = Setup::new("only_data", 1).bootstrap()?;
    cluster.power_off(1)?;
    let logs = cluster.etcd_files(1, ".wal")?;
    logs.iter().try_for_each(|log| truncate(log, 0))?;
    cluster.start(1)?;
    cluster.wait_for_reason(1, "DataCorrupt")?;
    ensure!(cluster.etcd_files(1, ".wal")? == logs, "the data was moved");
    ensure!(cluster.etcd_pid(1).is_err(), "etcd runs on damaged data");
    cluster.finish(&log_gate())
}

/// S3 S11: a disk that is rolled back to an older copy never runs under its old member ID.
#[test]
fn rolled_back_disk_rejoins_as_a_new_member() -> Result<()> {
    let (mut cluster, members) = Setup::new("rolled_back", 3).bootstrap()?;
    cluster.start_writing()?;
    let old = cluster.dir().join("old");
    cluster.power_off(3)?;
    copy(cluster.data_dir(3), &old)?;
    cluster.start(3)?;
    cluster.wait_healthy("after the disk was copied")?;
    let before = cluster.acknowledged();
    wait_for(WAIT_TIMEOUT, "a hundred writes", || -> Result<()> {
        ensure!(cluster.acknowledged() > before + 100, "{} of {before} + 100", cluster.acknowledged());
        Ok(())
    })?;
    cluster.destroy(3)?;
    copy(&old, cluster.data_dir(3))?;
    cluster.start(3)?;
    cluster.wait_one_replaced(&members, "after a disk was rolled back")?;
    cluster.assert_no_loss("after a disk was rolled back")?;
    cluster.finish(&log_gate())
}

/// S3 S6 S21: a single node's disk is rolled back to a copy that is older than its backups. e2d neither serves nor
/// discards that data. Once an operator moves it away, the backups are restored.
#[test]
fn single_disk_older_than_its_backups_waits_for_an_operator() -> Result<()> {
    let (mut cluster, _) = Setup::new("older_than_store", 1).bootstrap()?;
    let [old, moved] = ["old", "moved"].map(|name| cluster.dir().join(name));
    cluster.power_off(1)?;
    copy(cluster.data_dir(1), &old)?;
    cluster.start(1)?;
    cluster.wait_serving("after the disk was copied")?;
    cluster.wait_for_snapshot()?;
    let newest = cluster.latest_revision();
    cluster.destroy(1)?;
    copy(&old, cluster.data_dir(1))?;
    cluster.start(1)?;
    cluster.wait_for_reason_with(1, "DiskRolledBack", "older than snapshot")?;
    cluster.sleep(Duration::from_secs(5));
    ensure!(cluster.etcd_pid(1).is_err(), "the older disk serves");
    let (_, latest) = cluster.latest_snapshot()?;
    ensure!(latest >= newest, "the latest snapshot has revision {latest}");
    cluster.ensure_off(1)?;
    fs_err::rename(cluster.data_dir(1), moved)?;
    cluster.start(1)?;
    cluster.wait_healthy("after a restore from the backups")?;
    cluster.assert_no_loss("after a disk was rolled back")?;
    cluster.finish(&log_gate())
}

/// S3 S6 S21: two of three disks, enough for a quorum, are rolled back to older copies. Their startup check with the
/// third node detects that, so they never serve stale data. The cluster recovers when one of the current disks returns.
#[test]
fn two_rolled_back_disks_do_not_form_a_quorum() -> Result<()> {
    let (mut cluster, members) = Setup::new("two_rolled_back", 3).bootstrap()?;
    let path = |age: &str, n: u8| cluster.dir().join(format!("{age}-{n}"));
    let [old, new] = ["old", "new"].map(|age| [1, 2].map(|n| (n, path(age, n))));
    cluster.power_off_all()?;
    for (n, copied) in &old {
        copy(cluster.data_dir(*n), copied)?;
    }
    cluster.start_all()?;
    cluster.wait_healthy("after the disks were copied")?;
    for _ in 0..100 {
        cluster.write()?;
    }
    cluster.power_off_all()?;
    for ((n, copied), (_, current)) in old.iter().zip(&new) {
        fs_err::rename(cluster.data_dir(*n), current)?;
        copy(copied, cluster.data_dir(*n))?;
    }
    cluster.start_all()?;
    for n in [1, 2] {
        cluster.wait_for_reason_with(n, "DiskRolledBack", "older than node")?;
    }
    cluster.sleep(Duration::from_secs(5));
    ensure!(cluster.write().is_err(), "the cluster accepted a write");
    ensure!(cluster.lineage()?["epoch"] == 1, "another epoch was claimed: {}", cluster.lineage()?);
    let (n, current) = &new[0];
    cluster.ensure_off(*n)?;
    cluster.wipe(*n)?;
    copy(current, cluster.data_dir(*n))?;
    cluster.start(*n)?;
    cluster.wait_one_replaced(&members, "after an up-to-date disk returned")?;
    cluster.assert_no_loss("after two disks were rolled back")?;
    cluster.finish(&log_gate())
}

/// S1 S11: a clone of a machine's disk boots on another machine before the original does. The clone starts no etcd, and
/// the original keeps its member ID.
#[test]
fn cloned_disk_that_boots_first_starts_no_etcd() -> Result<()> {
    let (mut cluster, members) = Setup::new("copy_first", 3).spares(1).bootstrap()?;
    cluster.power_off_all()?;
    cluster.clone_machine(3, 4)?;
    for n in [4, 1] {
        cluster.start(n)?;
    }
    cluster.wait_for_reason(4, "DiskMoved")?;
    cluster.sleep(Duration::from_secs(5));
    for n in [1, 4] {
        ensure!(cluster.etcd_pid(n).is_err(), "n{n} started etcd with only the clone and n1 running");
    }
    for n in [2, 3] {
        cluster.start(n)?;
    }
    cluster.wait_same_members(&members, "after the original machine started")?;
    ensure!(cluster.etcd_pid(4).is_err(), "the clone is running etcd");
    cluster.assert_no_loss("after a disk was cloned")?;
    cluster.finish(&log_gate().allow("GossipDuplicateNode", "the test provokes this error"))
}

/// S1 S11: a clone of a machine's disk on another machine starts no second etcd, and does not disturb the original.
#[test]
fn cloned_disk_does_not_duplicate_a_running_member() -> Result<()> {
    let (mut cluster, members) = Setup::new("cloned", 3).spares(1).bootstrap()?;
    cluster.start_writing()?;
    cluster.power_off(3)?;
    cluster.clone_machine(3, 4)?;
    cluster.start(3)?;
    cluster.start(4)?;
    wait_for(WAIT_TIMEOUT, "the clone to report that its disk is a copy", || -> Result<()> {
        let status = cluster.status(4)?;
        let output = status["waits"].to_string() + &cluster.log(4)?;
        ensure!(
            output.contains("copy") || output.contains("this disk belongs at"),
            "the node is waiting for {}",
            status["waits"]
        );
        Ok(())
    })?;
    cluster.wait_same_members(&members, "while the clone is running")?;
    cluster.sleep(Duration::from_secs(15));
    ensure!(cluster.etcd_pid(4).is_err(), "the clone is running etcd");
    cluster.wait_same_members(&members, "after the clone has run for a while")?;
    cluster.assert_no_loss("after a disk was cloned")?;
    cluster.finish(&log_gate().allow("GossipDuplicateNode", "the test provokes this error"))
}
