//! Data directories that contain foreign files or the backup store.

use crate::orders::calm;
use crate::rig::Cluster;
use anyhow::{Result, ensure};
use camino::Utf8Path;
use e2d_testkit::EtcdVersion;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown};

/// Returns a directory's mode, ctime and entries, to detect any change to it.
fn state(folder: &Utf8Path) -> Result<(u32, i64, i64, Vec<String>)> {
    let meta = fs_err::metadata(folder)?;
    let names = folder.read_dir_utf8()?.map(|entry| Ok(entry?.file_name().to_owned())).collect::<Result<_>>()?;
    Ok((meta.mode(), meta.ctime(), meta.ctime_nsec(), names))
}

/// S6 S22: if `--data-dir` mistakenly names a directory with foreign files or another owner, e2d exits with code 78 and
/// changes neither its permissions nor its contents.
#[test]
fn foreign_directory_is_refused_and_untouched() -> Result<()> {
    let mut cluster = Cluster::new("stranger", EtcdVersion::V3_6, 1)?;
    let folder = cluster.data_dir(0);
    fs_err::create_dir(&folder)?;
    fs_err::set_permissions(&folder, std::fs::Permissions::from_mode(0o755))?;
    fs_err::write(folder.join("passwd"), "")?;
    refused(&mut cluster, "not etcd's: passwd")?;
    fs_err::remove_file(folder.join("passwd"))?;
    if rustix::process::geteuid().is_root() {
        chown(&folder, Some(4242), None)?;
        refused(&mut cluster, "owned by uid 4242")?;
        chown(&folder, Some(0), None)?;
    }
    cluster.serve()?;
    cluster.passed(&calm())
}

fn refused(cluster: &mut Cluster, why: &str) -> Result<()> {
    let before = state(&cluster.data_dir(0))?;
    cluster.start(0)?;
    let (code, log) = (cluster.ended(0)?, cluster.log(0)?);
    ensure!(code == Some(78) && log.contains(why) && log.contains("nothing was changed"), "{code:?}: {log}");
    ensure!(log.contains("error: DataDirWrongOwner: "), "{log}");
    ensure!(state(&cluster.data_dir(0))? == before, "{why}: the folder was changed");
    Ok(())
}

/// S14: the backup store may be inside the data directory, except at reserved paths. It does not make the directory
/// foreign, either before the first start or after the etcd data is lost, and the data is restored from it.
#[test]
fn backup_store_inside_the_data_directory_is_accepted() -> Result<()> {
    let mut cluster = Cluster::new("beside", EtcdVersion::V3_6, 1)?;
    let folder = cluster.data_dir(0);
    for taken in ["", "member/backups/", "e2d/", "e2d/quarantine/"] {
        cluster.keep_backups_in(&format!("file://{folder}/{taken}"));
        cluster.start(0)?;
        let (code, log) = (cluster.ended(0)?, cluster.log(0)?);
        ensure!(code == Some(78) && log.contains("error: StorePathInvalid: "), "{taken}: {code:?}: {log}");
        ensure!(!folder.exists(), "{taken}: something was made");
    }
    cluster.keep_backups_in(&format!("file://{folder}/backups/"));
    fs_err::create_dir_all(folder.join("backups"))?;
    cluster.start_with(0, &["--snapshot-interval", "1s"])?;
    cluster.serves(0)?;
    cluster.etcdctl(0, &["put", "kept", "yes"])?;
    let revision = |status: &serde_json::Value| status["store"]["newest_revision"].as_i64();
    cluster.until(0, "a backup of the key", |status| revision(status) >= Some(2))?;
    cluster.stop(0)?;
    for lost in ["member", "e2d"] {
        fs_err::remove_dir_all(folder.join(lost))?;
    }
    cluster.serve()?;
    ensure!(cluster.etcdctl(0, &["get", "kept", "--print-value-only"])?.trim() == "yes");
    cluster.passed(&calm())
}
