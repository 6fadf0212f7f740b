//! Invalid binaries and certificates, failing disks and wrong clocks.

use crate::gate;
use anyhow::{Result, ensure};
use e2d_pki::leaf;
use e2d_testkit::{LogGate, wait_for};
use e2d_tests_etcd::{BOUND_BY_MODES, Cluster, PATIENCE, Setup, Wrong, mode};
use jiff::SignedDuration;
use std::time::Duration;

/// S22: if the etcd binary is missing, not executable or unsupported, `e2d run` exits with 78 and reports what to
/// install.
#[test]
fn unusable_etcd_binary_is_refused() -> Result<()> {
    let mut cluster = Setup::new("wrong_etcd", 1).build()?;
    let folder = cluster.folder().join("bin");
    let etcd = folder.join("etcd");
    fs_err::create_dir(&folder)?;
    cluster.etcd_from(1, &folder);
    refused(&mut cluster, "EtcdBinaryUnusable", "etcd not found in")?;
    fs_err::write(&etcd, "#!/bin/sh\necho etcd Version: 2.3.8\n")?;
    refused(&mut cluster, "EtcdBinaryUnusable", "is not executable")?;
    mode(&etcd, 0o755)?;
    refused(&mut cluster, "EtcdBinaryUnusable", "unsupported version; install etcd 3.4 to 3.7")?;
    fs_err::write(&etcd, "#!/bin/sh\nexit 3\n")?;
    refused(&mut cluster, "EtcdBinaryUnusable", "unsupported version; install etcd 3.4 to 3.7")?;
    ensure!(!cluster.disk(1).join("member").exists(), "something was written");
    cluster.passed(&LogGate::new())
}

/// S18 S22: e2d exits with 78 before starting etcd if a certificate is missing, expired, signed by another or an
/// expired CA, valid only for clients, or does not match its key. So it does for a peer certificate with another
/// machine's SAN. A server certificate with another SAN only causes a warning, because clients may use that name.
#[test]
fn invalid_certificates_are_refused() -> Result<()> {
    let mut cluster = Setup::new("wrong_certificates", 1).with_keys().spares(1).build()?;
    cluster.other_keys(2)?;
    for file in ["peer", "server"] {
        for (wrong, why) in [
            (Wrong::Missing, "does not exist"),
            (Wrong::Expired, "expired"),
            (Wrong::OldAuthority, "ca.crt expired"),
            (Wrong::Authority, "fails verification against the CA"),
            (Wrong::Usage, "extended key usage"),
            (Wrong::Key, "does not match certificate"),
        ] {
            cluster.spoil(file, wrong)?;
            refused(&mut cluster, "CertificateInvalid", why)?;
        }
        cluster.spoil(file, Wrong::Host)?;
        if file == "peer" {
            refused(&mut cluster, "CertificateInvalid", "not valid for name")?;
        }
        cluster.spoil(file, Wrong::Nothing)?;
    }
    ensure!(!cluster.disk(1).join("member").exists(), "something was written");
    cluster.spoil("server", Wrong::Host)?;
    let told = "certificate has no SAN for this node's IP address";
    cluster.start(1)?;
    wait_for(PATIENCE, "it to warn", || -> Result<()> {
        ensure!(cluster.log(1)?.contains(told), "it says nothing of it");
        Ok(())
    })?;
    cluster.unplug(1)?;
    cluster.spoil("server", Wrong::Nothing)?;
    cluster.start(1)?;
    cluster.is_whole("with its own certificates")?;
    cluster.passed(&gate().allow(told, "it is another machine's"))
}

/// S13 S22: if the clock is earlier than the certificates' validity, as it may be just after boot, e2d exits with 75 so
/// that it is restarted until the clock is set.
#[test]
fn not_yet_valid_certificate_is_a_temporary_failure() -> Result<()> {
    let mut cluster = Setup::new("early", 1).with_keys().build()?;
    cluster.clocks()?;
    cluster.set_clock(1, -86_400)?;
    cluster.start(1)?;
    let status = cluster.ends(1)?;
    ensure!(status.code() == Some(75), "it ended with {status}");
    ensure!(cluster.log(1)?.contains("is not valid before"), "it does not say why");
    cluster.set_clock(1, 0)?;
    cluster.start(1)?;
    cluster.is_whole("with the right time")?;
    cluster.passed(&gate())
}

/// S18 S22: if one of three members has an expired certificate, only that node refuses to start. The others serve, and
/// it resumes with the same member ID once its certificate is valid.
#[test]
fn expired_certificate_stops_only_its_own_node() -> Result<()> {
    let mut cluster = Setup::new("one_wrong_certificate", 3).with_keys().build()?;
    cluster.start_all()?;
    let members = cluster.is_whole("at birth")?;
    cluster.power_off(1)?;
    cluster.spoil("peer", Wrong::Expired)?;
    refused(&mut cluster, "CertificateInvalid", "expired")?;
    cluster.serves("beside a machine with a wrong certificate")?;
    cluster.spoil("peer", Wrong::Nothing)?;
    cluster.start(1)?;
    ensure!(cluster.is_whole("with its own certificates")? == members, "the members have changed");
    cluster.passed(&gate())
}

/// S3 S4 S18 S21: all certificates of a running cluster expire. The status names them, and e2d neither stops an etcd
/// nor removes a member, although a restarted etcd cannot reach its peers. After renewal, the same members continue
/// without a restart.
#[test]
fn expired_certificates_are_renewed_without_a_restart() -> Result<()> {
    let mut cluster = Setup::new("expiring", 3).with_keys().build()?;
    cluster.start_all()?;
    let members = cluster.is_whole("at birth")?;
    let pids = cluster.all().map(|n| cluster.etcd_pid(n)).collect::<Result<Vec<_>>>()?;
    let ours = Some(("pki/n1/client.crt", "pki/n1/client.key"));
    cluster.renew(SignedDuration::from_secs(15))?;
    ensure!(cluster.lets_in(1, 2379, ours)?, "n1 refuses its clients");
    for n in cluster.all() {
        wait_for(PATIENCE, "the certificates to expire", || -> Result<()> {
            let told = cluster.told(n, &[])?.split("\n            ").map(str::trim_start).collect::<Vec<_>>().join(" ");
            for kind in ["server", "peer"] {
                let line = told
                    .lines()
                    .find(|line| line.starts_with(&format!("problem   CertificateExpired: the {kind} certificate")));
                ensure!(line.is_some_and(|line| line.contains(&format!("pki/n{n}/{kind}.crt"))), "{told}");
            }
            Ok(())
        })?;
    }
    ensure!(!cluster.lets_in(1, 2379, ours)?, "clients trust what has expired");
    cluster.kill_etcd(1)?;
    cluster.tells("not confirmed dead: its node is still reachable by gossip")?;
    for n in [2, 3] {
        ensure!(cluster.status(n)?["serves"] == true, "n{n} does not serve with connections that it has");
    }
    cluster.renew(leaf::LEAF_LIFE)?;
    ensure!(cluster.is_whole("with new certificates")? == members, "the members have changed");
    for n in [2, 3] {
        ensure!(cluster.etcd_pid(n)? == pids[usize::from(n) - 1], "the etcd of n{n} was stopped");
    }
    cluster.lost_nothing("by certificates")?;
    cluster.passed(&gate().allow("PeerCertificateRejected", "the restarted etcd meets expired certificates"))
}

/// Starts machine 1, and checks that e2d exits with 78 and logs this reason code and text.
fn refused(cluster: &mut Cluster, code: &str, why: &str) -> Result<()> {
    cluster.start(1)?;
    let status = cluster.ends(1)?;
    let log = cluster.log(1)?;
    let last = log.lines().rev().take(4).collect::<Vec<_>>().join("\n");
    ensure!(status.code() == Some(78), "it ended with {status}: {last}");
    ensure!(last.contains(&format!("error: {code}: ")), "expected {code}: {last}");
    ensure!(last.contains(why), "it does not say {why:?}, but {last}");
    Ok(())
}

/// S3 S17 S21: a full or read-only store stops only the backups, and a crashed etcd still restarts. The status reports
/// the error, and backups resume automatically.
#[test]
fn full_or_read_only_store_does_not_stop_etcd() -> Result<()> {
    let mut cluster = Setup::new("full_store", 1).build()?;
    cluster.mount_small(1, "store", "1m", &BOUND_BY_MODES)?;
    cluster.start(1)?;
    cluster.is_whole("at birth")?;
    cluster.start_writing();
    let filler = cluster.fill(1, "store")?;
    cluster.tells("o space left on device")?;
    cluster.kill_etcd(1)?;
    cluster.serves("beside a full store")?;
    fs_err::remove_file(filler)?;
    another_backup(&cluster)?;

    let store = cluster.seen_by(1, "store")?;
    for folder in [store.join("archives/00000000000000000001"), store.join(".e2d-store")] {
        mode(&folder, 0o500)?;
    }
    cluster.tells("ermission denied")?;
    cluster.kill_etcd(1)?;
    cluster.serves("beside a store that may only be read")?;
    for folder in [store.join("archives/00000000000000000001"), store.join(".e2d-store")] {
        mode(&folder, 0o700)?;
    }
    another_backup(&cluster)?;
    cluster.lost_nothing("by a store")?;
    cluster.passed(&gate())
}

/// Waits until the status reports a snapshot with the latest acknowledged write.
fn another_backup(cluster: &Cluster) -> Result<()> {
    let newest = cluster.newest();
    wait_for(PATIENCE, &format!("a backup of revision {newest}"), || -> Result<()> {
        let status = cluster.status(1)?;
        let revision = status["store"]["newest_revision"].as_i64().unwrap_or_default();
        ensure!(revision >= newest, "the newest has {revision}: {}", status["failures"]);
        Ok(())
    })
}

/// S3 S21: a member whose data disk is full stops and reports why, while the others serve. It resumes automatically,
/// with the same member ID, once space is freed.
#[test]
fn member_with_a_full_disk_resumes_when_space_is_freed() -> Result<()> {
    let mut cluster = Setup::new("full_disk", 3).build()?;
    cluster.mount_small(3, "n3", "400m", &[])?;
    cluster.start_all()?;
    let members = cluster.is_whole("at birth")?;
    cluster.start_writing();
    let filler = cluster.fill(3, "n3/e2d")?;
    cluster.write_bulk(80)?;
    cluster.tells("o space left on device")?;
    cluster.serves("beside a full disk")?;
    fs_err::remove_file(filler)?;
    ensure!(cluster.is_whole("with room again")? == members, "the members have changed");
    cluster.lost_nothing("by a full disk")?;
    let on_it = "it lies on the full disk";
    let gate = gate()
        .allow("failed to write the decision log", on_it)
        .allow("EtcdCrashLoop", "etcd crash-loops on the full disk")
        .allow("failed to update etcd process state file", "so does it, and the process is found without it");
    cluster.passed(&gate)
}

/// S3 S13 S21: a new disk is first too small for the database, and then too small for the restore tool's output. The
/// status reports the shortage, and the restore proceeds automatically once there is enough space.
#[test]
fn restore_waits_for_disk_space() -> Result<()> {
    let mut cluster = Setup::new("no_room", 1).build()?;
    cluster.start(1)?;
    let before = cluster.is_whole("at birth")?;
    cluster.write_bulk(10)?;
    cluster.serves("with more than fits")?;
    cluster.archived()?;
    cluster.power_off(1)?;
    cluster.wipe(1)?;
    cluster.mount_small(1, "n1", "8m", &[])?;
    cluster.start(1)?;
    cluster.tells("not enough disk space for")?;
    cluster.resize(1, "n1", "30m")?;
    cluster.tells("no space left on device")?;
    cluster.resize(1, "n1", "400m")?;
    cluster.is_whole_without(&before, "with room")?;
    cluster.lost_nothing("that was archived")?;
    cluster.passed(&gate())
}

/// S3 S22: e2d refuses a read-only data directory, names it in the error, and leaves its contents unchanged.
#[test]
fn read_only_data_directory_is_refused() -> Result<()> {
    let mut cluster = Setup::new("read_only", 3).build()?;
    cluster.start_all()?;
    let members = cluster.is_whole("at birth")?;
    cluster.power_off(3)?;
    cluster.mount_read_only(3)?;
    cluster.start(3)?;
    let status = cluster.ends(3)?;
    ensure!(status.code() == Some(75), "it ended with {status}");
    let log = cluster.log(3)?;
    ensure!(log.contains("Read-only file system") && log.contains("n3"), "it does not say why");
    cluster.serves("beside a disk that may only be read")?;
    cluster.wrap(3, &[]);
    cluster.start(3)?;
    ensure!(cluster.is_whole("with a disk that may be written")? == members, "the members have changed");
    cluster.passed(&gate())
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
    let members = cluster.is_whole("at birth")?;
    let (id, _) = cluster.header()?;
    for n in cluster.all() {
        cluster.power_off(n)?;
        cluster.wrap(n, &[]);
    }
    cluster.start_all()?;
    for n in cluster.all() {
        cluster.waits(n, "MemberLossUnconfirmed")?;
    }
    cluster.lasts(Duration::from_secs(15));
    for n in cluster.all() {
        cluster.waits(n, "MemberLossUnconfirmed")?;
        cluster.unplug(n)?;
        cluster.mount_disk(n)?;
    }
    cluster.start_all()?;
    ensure!(cluster.is_whole("with its disks")? == members, "the members have changed");
    ensure!(cluster.header()?.0 == id, "it is another cluster");
    cluster.lost_nothing("by a disk that was not mounted")?;
    cluster.passed(&gate())
}

/// S3 S6 S21: while the path in `--data-disk` does not exist, e2d starts, creates and discards nothing, and logs why.
/// The member resumes with the same ID once the path appears.
#[test]
fn startup_waits_for_the_configured_data_disk() -> Result<()> {
    let mut cluster = Setup::new("named_disk", 3).build()?;
    let (disk, mark) = (cluster.disk(3).to_owned(), cluster.folder().join("mark"));
    fs_err::write(&mark, "")?;
    cluster.flags(3, &["--data-disk", mark.as_str()]);
    cluster.start_all()?;
    let members = cluster.is_whole("at birth")?;
    cluster.power_off(3)?;
    let unplugged = disk.with_extension("unplugged");
    fs_err::rename(&disk, &unplugged)?;
    fs_err::remove_file(&mark)?;
    cluster.start(3)?;
    wait_for(PATIENCE, "n3 to say what it waits for", || -> Result<()> {
        ensure!(cluster.log(3)?.contains("DataDiskMissing"), "it says nothing of it");
        Ok(())
    })?;
    cluster.lasts(Duration::from_secs(5));
    cluster.serves("beside a missing disk")?;
    ensure!(!disk.exists(), "something was made where the disk is not mounted");
    fs_err::rename(&unplugged, &disk)?;
    fs_err::write(&mark, "")?;
    ensure!(cluster.is_whole("with its disk")? == members, "the members have changed");
    cluster.lost_nothing("by a disk that came late")?;
    cluster.passed(&gate().allow("DataDiskMissing", "it is not there"))
}

/// S3 S21: `--data-disk` names a device, but `/dev` has no block devices, as under the systemd unit. e2d waits until
/// that device is mounted, and does not accept another one.
#[test]
fn data_disk_is_identified_without_its_device_node() -> Result<()> {
    let mut cluster = Setup::new("device", 1).build()?;
    let (disk, other) = (cluster.device("disk")?, cluster.device("other")?);
    let waiting = "DataDiskMissing";
    cluster.flags(1, &["--data-disk", disk.node().as_str()]);
    for there in [None, Some(&other)] {
        cluster.hide_devices(1, there)?;
        cluster.start(1)?;
        wait_for(PATIENCE, "n1 to say what it waits for", || -> Result<()> {
            let log = cluster.log(1)?;
            let last = log.lines().last().unwrap_or_default();
            let lies = there.map_or(" is on ".to_owned(), |other| format!(" is on {}", other.node()));
            ensure!(last.contains(waiting) && last.contains(&lies), "{last}");
            Ok(())
        })?;
        cluster.unplug(1)?;
    }
    cluster.hide_devices(1, Some(&disk))?;
    cluster.start(1)?;
    cluster.is_whole("on its disk")?;
    ensure!(cluster.disk(1).read_dir_utf8()?.next().is_none(), "something lies below the mount point");
    cluster.passed(&gate().allow(waiting, "it is not there"))
}

/// S3 S4 S12: each e2d's wall clock in turn jumps a day ahead, and then a day behind. No member is removed, and backups
/// continue.
#[test]
fn a_clock_that_jumps_by_a_day_changes_nothing() -> Result<()> {
    let mut cluster = Setup::new("clock", 3).build()?;
    cluster.clocks()?;
    cluster.start_all()?;
    let members = cluster.is_whole("at birth")?;
    cluster.start_writing();
    for day in [86_400, -86_400, 0] {
        for n in cluster.all() {
            cluster.set_clock(n, day)?;
            cluster.serves("with a wrong clock")?;
        }
        cluster.archived()?;
    }
    ensure!(cluster.is_whole("after all clocks jumped")? == members, "the members have changed");
    cluster.lost_nothing("by clocks")?;
    for n in cluster.all() {
        let log = cluster.log(n)?;
        ensure!(!log.contains("\"act\":\"remove"), "n{n} has removed somebody");
    }
    cluster.passed(&gate())
}
