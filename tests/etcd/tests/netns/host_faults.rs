//! Invalid binaries and certificates, failing disks and wrong clocks.

use crate::log_gate;
use crate::steps::start_expecting_exit;
use anyhow::{Result, ensure};
use e2d_pki::leaf;
use e2d_testkit::{LogGate, set_mode, wait_for, wait_for_text};
use e2d_tests_etcd::{CertificateFault, Cluster, ENFORCE_PERMISSIONS, Setup, WAIT_TIMEOUT};
use jiff::SignedDuration;
use std::time::Duration;

/// S13 S22: if the clock is earlier than the certificates' validity, as it may be just after boot, e2d exits with 75 so
/// that it is restarted until the clock is set.
#[test]
fn not_yet_valid_certificate_is_a_temporary_failure() -> Result<()> {
    let mut cluster = Setup::new("early", 1).with_tls().build()?;
    cluster.enable_fake_clocks()?;
    cluster.set_clock(1, -86_400)?;
    let log = start_expecting_exit(&mut cluster, 1, 75)?;
    ensure!(log.contains("is not valid before"), "the log does not give the reason");
    cluster.set_clock(1, 0)?;
    cluster.start(1)?;
    cluster.wait_healthy("with a correct clock")?;
    cluster.finish(&log_gate())
}

/// S18 S22: if one of three members has an expired certificate, only that node refuses to start. The others serve, and
/// it resumes with the same member ID once its certificate is valid.
#[test]
fn expired_certificate_stops_only_its_own_node() -> Result<()> {
    let (mut cluster, members) = Setup::new("one_wrong_certificate", 3).with_tls().bootstrap()?;
    cluster.power_off(1)?;
    cluster.set_certificate_fault("peer", CertificateFault::Expired)?;
    assert_start_refused(&mut cluster, "CertificateInvalid", "expired")?;
    cluster.wait_serving("while one machine has an expired certificate")?;
    cluster.set_certificate_fault("peer", CertificateFault::Valid)?;
    cluster.start(1)?;
    cluster.wait_same_members(&members, "with valid certificates")?;
    cluster.finish(&log_gate())
}

/// S3 S4 S18 S21: all certificates of a running cluster expire. The status names them, and e2d neither stops an etcd
/// nor removes a member, although a restarted etcd cannot reach its peers. After renewal, the same members continue
/// without a restart.
#[test]
fn expired_certificates_are_renewed_without_a_restart() -> Result<()> {
    let (mut cluster, members) = Setup::new("expiring", 3).with_tls().bootstrap()?;
    let pids = cluster.all().map(|n| cluster.etcd_pid(n)).collect::<Result<Vec<_>>>()?;
    let client = Some(("pki/n1/client.crt", "pki/n1/client.key"));
    cluster.renew_certificates(SignedDuration::from_secs(15))?;
    ensure!(cluster.accepts_tls_client(1, 2379, client)?, "n1 refuses its clients");
    for n in cluster.all() {
        wait_for(WAIT_TIMEOUT, "the certificates to expire", || -> Result<()> {
            let status =
                cluster.status_text(n, &[])?.split("\n            ").map(str::trim_start).collect::<Vec<_>>().join(" ");
            for kind in ["server", "peer"] {
                let line = status
                    .lines()
                    .find(|line| line.starts_with(&format!("problem   CertificateExpired: the {kind} certificate")));
                ensure!(line.is_some_and(|line| line.contains(&format!("pki/n{n}/{kind}.crt"))), "{status}");
            }
            Ok(())
        })?;
    }
    ensure!(!cluster.accepts_tls_client(1, 2379, client)?, "a TLS handshake succeeded with an expired certificate");
    cluster.kill_etcd(1)?;
    cluster.wait_status_contains("not confirmed dead: its node is still reachable by gossip")?;
    for n in [2, 3] {
        ensure!(cluster.status(n)?["serves"] == true, "n{n} stopped serving despite its established connections");
    }
    cluster.renew_certificates(leaf::LEAF_LIFETIME)?;
    cluster.wait_same_members(&members, "with new certificates")?;
    for n in [2, 3] {
        ensure!(cluster.etcd_pid(n)? == pids[usize::from(n) - 1], "the etcd of n{n} was stopped");
    }
    cluster.assert_no_loss("after the certificates expired")?;
    cluster.finish(
        &log_gate().allow("PeerCertificateRejected", "the restarted etcd opens connections with expired certificates"),
    )
}

/// Starts machine 1, and checks that e2d exits with 78 and logs this reason code and text.
fn assert_start_refused(cluster: &mut Cluster, code: &str, why: &str) -> Result<()> {
    let log = start_expecting_exit(cluster, 1, 78)?;
    let last = log.lines().rev().take(4).collect::<Vec<_>>().join("\n");
    ensure!(last.contains(&format!("error: {code}: ")), "expected {code}: {last}");
    ensure!(last.contains(why), "expected {why:?} in the log: {last}");
    Ok(())
}

/// S3 S17 S21: a full or read-only store stops only the backups, and a crashed etcd still restarts. The status reports
/// the error, and backups resume automatically.
#[test]
fn full_or_read_only_store_does_not_stop_etcd() -> Result<()> {
    let mut cluster = Setup::new("full_store", 1).build()?;
    cluster.mount_small(1, "store", "1m", &ENFORCE_PERMISSIONS)?;
    cluster.start(1)?;
    cluster.wait_healthy("after bootstrap")?;
    cluster.start_writing()?;
    let filler = cluster.fill_disk(1, "store")?;
    cluster.wait_status_contains("o space left on device")?;
    cluster.kill_etcd(1)?;
    cluster.wait_serving("while the store is full")?;
    fs_err::remove_file(filler)?;
    wait_for_backup(&cluster)?;

    let store = cluster.path_on_machine(1, "store")?;
    let directories = ["archives/00000000000000000001", ".e2d-store"].map(|name| store.join(name));
    let set_store_mode = |mode| directories.iter().try_for_each(|directory| set_mode(directory, mode));
    set_store_mode(0o500)?;
    cluster.wait_status_contains("ermission denied")?;
    cluster.kill_etcd(1)?;
    cluster.wait_serving("while the store is read-only")?;
    set_store_mode(0o700)?;
    wait_for_backup(&cluster)?;
    cluster.assert_no_loss("after store failures")?;
    cluster.finish(&log_gate().allow("DeltaUploadFailed", "the store is full"))
}

/// Waits until the status reports a snapshot with the latest acknowledged write.
fn wait_for_backup(cluster: &Cluster) -> Result<()> {
    let newest = cluster.latest_revision();
    let what = format!("a backup of revision {newest}");
    cluster.wait_status(1, &what, |status| status["store"]["newest_revision"].as_i64() >= Some(newest)).map(drop)
}

/// S3 S21: a member whose data disk is full stops and reports why, while the others serve. It resumes automatically,
/// with the same member ID, once space is freed.
#[test]
fn member_with_a_full_disk_resumes_when_space_is_freed() -> Result<()> {
    let mut cluster = Setup::new("full_disk", 3).build()?;
    cluster.mount_small(3, "n3", "400m", &[])?;
    cluster.start_all()?;
    let members = cluster.wait_healthy("after bootstrap")?;
    cluster.start_writing()?;
    let filler = cluster.fill_disk(3, "n3/e2d")?;
    cluster.write_bulk(80)?;
    cluster.wait_status_contains("o space left on device")?;
    cluster.wait_serving("while one disk is full")?;
    fs_err::remove_file(filler)?;
    cluster.wait_same_members(&members, "after disk space was freed")?;
    cluster.assert_no_loss("after a disk filled up")?;
    cluster.finish(&full_disk_gate())
}

/// S4 S6: a waiting spare replaces a member whose disk stays full.
#[test]
fn spare_replaces_a_member_with_a_full_disk() -> Result<()> {
    let mut cluster = Setup::new("full_disk_spare", 3).spares(1).health_check_timeout("10s").build()?;
    let shared_store = cluster.dir().join("store");
    cluster.set_store_dir(&shared_store);
    cluster.mount_small(3, "n3", "400m", &[])?;
    cluster.start_all()?;
    cluster.wait_healthy("after bootstrap")?;
    cluster.start(4)?;
    cluster.wait_for_reason(4, "ClusterFull")?;
    cluster.start_writing()?;

    let filler = cluster.fill_disk(3, "n3/e2d")?;
    cluster.write_bulk(80)?;
    cluster.wait_status(4, "the spare to vote", |status| status["role"] == "follower" && status["serves"] == true)?;

    fs_err::remove_file(filler)?;
    cluster.wait_for_reason(3, "ClusterFull")?;
    cluster.wait_serving("after the replacement")?;
    cluster.finish(&full_disk_gate().allow("LocalWriteFailed", "the spare asks the full node too"))
}

fn full_disk_gate() -> e2d_testkit::LogGate {
    let because = "the decision log is on the full disk";
    log_gate()
        .allow("failed to write the decision log", because)
        .allow("EtcdCrashLoop", "etcd crash-loops on the full disk")
        .allow("InsufficientDiskSpace", "the disk is full")
        .allow(
            "failed to update etcd process state file",
            "the file is on the full disk, and e2d finds etcd without it",
        )
}

/// S3 S13 S21: a new disk is first too small for the database, and then too small for the restore tool's output. The
/// status reports the shortage, and the restore proceeds automatically once there is enough space.
#[test]
fn restore_waits_for_disk_space() -> Result<()> {
    let (mut cluster, before) = Setup::new("no_disk_space", 1).bootstrap()?;
    cluster.write_bulk(10)?;
    cluster.wait_serving("with a database larger than the new disk")?;
    cluster.wait_for_snapshot()?;
    cluster.destroy(1)?;
    cluster.mount_small(1, "n1", "8m", &[])?;
    cluster.start(1)?;
    cluster.wait_status_contains("not enough disk space for")?;
    cluster.resize_mount(1, "n1", "30m")?;
    cluster.wait_status_contains("no space left on device")?;
    cluster.resize_mount(1, "n1", "400m")?;
    cluster.wait_all_replaced(&before, "with enough disk space")?;
    cluster.assert_no_loss("although they were backed up")?;
    cluster
        .finish(&log_gate().allow("InsufficientDiskSpace", "the disk has space for the restore, but not for a drill"))
}

/// S3 S22: e2d refuses a read-only data directory, names it in the error, and leaves its contents unchanged.
#[test]
fn read_only_data_directory_is_refused() -> Result<()> {
    let (mut cluster, members) = Setup::new("read_only", 3).bootstrap()?;
    cluster.power_off(3)?;
    cluster.mount_read_only(3)?;
    let log = start_expecting_exit(&mut cluster, 3, 75)?;
    ensure!(log.contains("Read-only file system") && log.contains("n3"), "the log does not give the reason");
    cluster.wait_serving("while one disk is read-only")?;
    cluster.set_wrapper(3, &[]);
    cluster.start(3)?;
    cluster.wait_same_members(&members, "with a writable disk")?;
    cluster.finish(&log_gate())
}

/// S3 S6: all machines start without their data disks mounted. The empty mount points do not count as empty disks, so
/// nothing is restored. The members serve their original data once the disks are mounted.
#[test]
fn unmounted_disks_are_not_empty_disks() -> Result<()> {
    let mut cluster = Setup::new("unmounted", 3).build()?;
    for n in cluster.all() {
        cluster.mount_disk(n)?;
    }
    cluster.start_all()?;
    let members = cluster.wait_healthy("after bootstrap")?;
    let (id, _) = cluster.header()?;
    for n in cluster.all() {
        cluster.power_off(n)?;
        cluster.set_wrapper(n, &[]);
    }
    cluster.start_all()?;
    for n in cluster.all() {
        cluster.wait_for_reason(n, "MemberLossUnconfirmed")?;
    }
    cluster.sleep(Duration::from_secs(15));
    for n in cluster.all() {
        cluster.wait_for_reason(n, "MemberLossUnconfirmed")?;
        cluster.ensure_off(n)?;
        cluster.mount_disk(n)?;
    }
    cluster.start_all()?;
    cluster.wait_same_members(&members, "with the disks mounted")?;
    ensure!(cluster.header()?.0 == id, "the cluster ID changed");
    cluster.assert_no_loss("after starting with unmounted disks")?;
    cluster.finish(&log_gate())
}

/// S3 S6 S21: while the path in `--data-disk` does not exist, e2d starts, creates and discards nothing, and logs why.
/// The member resumes with the same ID once the path appears.
#[test]
fn startup_waits_for_the_configured_data_disk() -> Result<()> {
    let mut cluster = Setup::new("named_disk", 3).build()?;
    let (disk, marker) = (cluster.data_dir(3).to_owned(), cluster.dir().join("mark"));
    fs_err::write(&marker, "")?;
    cluster.set_flags(3, &["--data-disk", marker.as_str()]);
    cluster.start_all()?;
    let members = cluster.wait_healthy("after bootstrap")?;
    cluster.power_off(3)?;
    let unplugged = disk.with_extension("unplugged");
    fs_err::rename(&disk, &unplugged)?;
    fs_err::remove_file(&marker)?;
    cluster.start(3)?;
    wait_for_text(WAIT_TIMEOUT, "DataDiskMissing", || cluster.log(3))?;
    cluster.sleep(Duration::from_secs(5));
    cluster.wait_serving("while one disk is missing")?;
    ensure!(!disk.exists(), "the data directory was created while its disk was missing");
    fs_err::rename(&unplugged, &disk)?;
    fs_err::write(&marker, "")?;
    cluster.wait_same_members(&members, "after the disk appeared")?;
    cluster.assert_no_loss("after a disk appeared late")?;
    cluster.finish(&log_gate().allow("DataDiskMissing", "the test withholds the data disk"))
}

/// S3 S21: `--data-disk` names a device, but `/dev` has no block devices, as under the systemd unit. e2d waits until
/// that device is mounted, and does not accept another one.
#[test]
fn data_disk_is_identified_without_its_device_node() -> Result<()> {
    let mut cluster = Setup::new("device", 1).build()?;
    let (disk, other) = (cluster.create_device("disk")?, cluster.create_device("other")?);
    let waiting = "DataDiskMissing";
    cluster.set_flags(1, &["--data-disk", disk.node().as_str()]);
    for mounted in [None, Some(&other)] {
        cluster.hide_devices(1, mounted)?;
        cluster.start(1)?;
        wait_for(WAIT_TIMEOUT, "n1 to log that its data disk is missing", || -> Result<()> {
            let log = cluster.log(1)?;
            let last = log.lines().last().unwrap_or_default();
            let expected = mounted.map_or(" is on ".to_owned(), |other| format!(" is on {}", other.node()));
            ensure!(last.contains(waiting) && last.contains(&expected), "{last}");
            Ok(())
        })?;
        cluster.ensure_off(1)?;
    }
    cluster.hide_devices(1, Some(&disk))?;
    cluster.start(1)?;
    cluster.wait_healthy("with the configured disk mounted")?;
    ensure!(
        cluster.data_dir(1).read_dir_utf8()?.next().is_none(),
        "files were written to the unmounted data directory"
    );
    cluster.finish(&log_gate().allow(waiting, "the test withholds the data disk"))
}

/// S3 S4 S12: each e2d's wall clock in turn jumps a day ahead, and then a day behind. No member is removed, and backups
/// continue.
#[test]
fn a_clock_that_jumps_by_a_day_changes_nothing() -> Result<()> {
    let mut cluster = Setup::new("clock", 3).build()?;
    cluster.enable_fake_clocks()?;
    cluster.start_all()?;
    let members = cluster.wait_healthy("after bootstrap")?;
    cluster.start_writing()?;
    for day in [86_400, -86_400, 0] {
        for n in cluster.all() {
            cluster.set_clock(n, day)?;
            cluster.wait_serving("with a wrong clock")?;
        }
        cluster.wait_for_snapshot()?;
    }
    cluster.wait_same_members(&members, "after all clocks jumped")?;
    cluster.assert_no_loss("after clock jumps")?;
    for n in cluster.all() {
        let log = cluster.log(n)?;
        ensure!(!log.contains("\"act\":\"remove"), "n{n} removed a member");
    }
    cluster.finish(&log_gate())
}

mod smoke {
    use super::*;

    /// S22: if the etcd binary is missing, not executable or unsupported, `e2d run` exits with 78 and reports what to
    /// install.
    #[test]
    fn unusable_etcd_binary_is_refused() -> Result<()> {
        let mut cluster = Setup::new("wrong_etcd", 1).build()?;
        let bin_dir = cluster.dir().join("bin");
        let etcd = bin_dir.join("etcd");
        fs_err::create_dir(&bin_dir)?;
        cluster.set_etcd_dir(1, &bin_dir);
        assert_start_refused(&mut cluster, "EtcdBinaryUnusable", "etcd not found in")?;
        fs_err::write(&etcd, "#!/bin/sh\necho etcd Version: 2.3.8\n")?;
        assert_start_refused(&mut cluster, "EtcdBinaryUnusable", "is not executable")?;
        set_mode(&etcd, 0o755)?;
        assert_start_refused(&mut cluster, "EtcdBinaryUnusable", "unsupported version; install etcd 3.4 to 3.7")?;
        fs_err::write(&etcd, "#!/bin/sh\nexit 3\n")?;
        assert_start_refused(&mut cluster, "EtcdBinaryUnusable", "unsupported version; install etcd 3.4 to 3.7")?;
        ensure!(!cluster.data_dir(1).join("member").exists(), "etcd's member directory was created");
        cluster.finish(&LogGate::new())
    }

    /// S18 S22: e2d exits with 78 before starting etcd if a certificate is missing, expired, signed by another or an
    /// expired CA, valid only for clients, or does not match its key. It also exits if the peer certificate has another
    /// machine's SAN. A server certificate with another SAN only causes a warning, because clients may use that name.
    #[test]
    fn invalid_certificates_are_refused() -> Result<()> {
        let mut cluster = Setup::new("wrong_certificates", 1).with_tls().spares(1).build()?;
        cluster.use_untrusted_ca(2)?;
        for file in ["peer", "server"] {
            for (fault, why) in [
                (CertificateFault::Missing, "does not exist"),
                (CertificateFault::Expired, "expired"),
                (CertificateFault::ExpiredCa, "ca.crt expired"),
                (CertificateFault::OtherCa, "fails verification against the CA"),
                (CertificateFault::ClientOnly, "extended key usage"),
                (CertificateFault::KeyMismatch, "does not match certificate"),
            ] {
                cluster.set_certificate_fault(file, fault)?;
                assert_start_refused(&mut cluster, "CertificateInvalid", why)?;
            }
            cluster.set_certificate_fault(file, CertificateFault::OtherHost)?;
            if file == "peer" {
                assert_start_refused(&mut cluster, "CertificateInvalid", "not valid for name")?;
            }
            cluster.set_certificate_fault(file, CertificateFault::Valid)?;
        }
        ensure!(!cluster.data_dir(1).join("member").exists(), "etcd's member directory was created");
        cluster.set_certificate_fault("server", CertificateFault::OtherHost)?;
        let warning = "certificate has no SAN for this node's IP address";
        cluster.start(1)?;
        wait_for_text(WAIT_TIMEOUT, warning, || cluster.log(1))?;
        cluster.ensure_off(1)?;
        cluster.set_certificate_fault("server", CertificateFault::Valid)?;
        cluster.start(1)?;
        cluster.wait_healthy("with valid certificates")?;
        cluster.finish(
            &log_gate().allow("certificate needs attention", "the server certificate has another machine's SAN"),
        )
    }
}
