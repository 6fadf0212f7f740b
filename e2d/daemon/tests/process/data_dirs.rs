//! Data directories that contain foreign files or the backup store.

use crate::fixture::{Cluster, base_log_gate};
use anyhow::{Result, ensure};
use camino::Utf8Path;
use e2d_testkit::{EtcdVersion, set_mode};
use std::os::unix::fs::{MetadataExt as _, chown};

/// Returns a directory's mode, ctime and entries, to detect any change to it.
fn dir_state(dir: &Utf8Path) -> Result<(u32, i64, i64, Vec<String>)> {
    let meta = fs_err::metadata(dir)?;
    let names = dir.read_dir_utf8()?.map(|entry| Ok(entry?.file_name().to_owned())).collect::<Result<_>>()?;
    Ok((meta.mode(), meta.ctime(), meta.ctime_nsec(), names))
}

/// S6 S22: if `--data-dir` mistakenly names a directory with foreign files or another owner, e2d exits with code 78 and
/// changes neither its permissions nor its contents.
#[test]
fn foreign_directory_is_refused_and_untouched() -> Result<()> {
    let mut cluster = Cluster::new("foreign", EtcdVersion::V3_6, 1)?;
    let dir = cluster.data_dir(0);
    fs_err::create_dir(&dir)?;
    set_mode(&dir, 0o755)?;
    fs_err::write(dir.join("passwd"), "")?;
    assert_refused(&mut cluster, "not etcd's: passwd")?;
    fs_err::remove_file(dir.join("passwd"))?;
    if rustix::process::geteuid().is_root() {
        chown(&dir, Some(4242), None)?;
        assert_refused(&mut cluster, "owned by uid 4242")?;
        chown(&dir, Some(0), None)?;
    }
    cluster.start_all()?;
    cluster.finish(&base_log_gate())
}

#[test]
fn a_directory_above_or_below_etcds_data_names_the_right_one() -> Result<()> {
    let mut cluster = Cluster::new("nearby", EtcdVersion::V3_6, 1)?;
    let (given, etcd) = (cluster.data_dir(0), cluster.data_dir(0).join("etcd"));
    fs_err::create_dir_all(etcd.join("member/wal"))?;
    fs_err::write(etcd.join("member/wal/0000000000000000-0000000000000000.wal"), "log")?;
    assert_refused(&mut cluster, &format!("etcd's data is in {etcd},"))?;

    let moved = cluster.path("moved");
    fs_err::rename(&etcd, &moved)?;
    fs_err::remove_dir(&given)?;
    std::os::unix::fs::symlink(moved.join("member"), &given)?;
    assert_refused(&mut cluster, &format!("etcd's data is in {moved},"))
}

fn assert_refused(cluster: &mut Cluster, why: &str) -> Result<()> {
    let before = dir_state(&cluster.data_dir(0))?;
    let (code, log) = cluster.run_until_exit(&[])?;
    ensure!(code == Some(78) && log.contains(why) && log.contains("nothing was changed"), "{code:?}: {log}");
    ensure!(!log.contains("hint: nothing was changed\n"), "the hint has no next step: {log}");
    ensure!(log.contains("error: DataDirWrongOwner: "), "{log}");
    ensure!(dir_state(&cluster.data_dir(0))? == before, "{why}: the directory was changed");
    Ok(())
}

/// S14: the backup store may be inside the data directory, except at reserved paths. It does not make the directory
/// foreign, either before the first start or after the etcd data is lost, and the data is restored from it.
#[test]
fn backup_store_inside_the_data_directory_is_accepted() -> Result<()> {
    let mut cluster = Cluster::new("inner-store", EtcdVersion::V3_6, 1)?;
    let dir = cluster.data_dir(0);
    for reserved in ["", "member/backups/", "e2d/", "e2d/quarantine/"] {
        cluster.set_store_url(&format!("file://{dir}/{reserved}"));
        let (code, log) = cluster.run_until_exit(&[])?;
        ensure!(code == Some(78) && log.contains("error: StorePathInvalid: "), "{reserved}: {code:?}: {log}");
        ensure!(!dir.exists(), "{reserved}: the data directory was created");
    }
    cluster.set_store_url(&format!("file://{dir}/backups/"));
    fs_err::create_dir_all(dir.join("backups"))?;
    cluster.serve_with(&["--snapshot-interval", "1s"])?;
    cluster.etcdctl(0, &["put", "kept", "yes"])?;
    let revision = |status: &serde_json::Value| status["store"]["newest_revision"].as_i64();
    cluster.wait_status(0, "a backup of the key", |status| revision(status) >= Some(2))?;
    cluster.stop(0)?;
    for lost in ["member", "e2d"] {
        fs_err::remove_dir_all(dir.join(lost))?;
    }
    cluster.start_all()?;
    ensure!(cluster.value(0, "kept")? == "yes");
    cluster.finish(&base_log_gate().allow("ConfigWarning", "the store is inside the data directory"))
}
