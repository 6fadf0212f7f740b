//! Prepares and finds the directory for temporary copies of the database, which are unencrypted (S19).

use super::restore::drill::{DrillDir, DrillError};
use crate::code::Code;
use crate::config::SiteConfig;
use crate::node::disk::scratch::{DRILL_DIR, SUBDIRECTORY, inherit, of_daemon};
use crate::status::degraded::Degraded;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_etcd::{datadir, durable};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::sync::Arc;
use std::time::Duration;

pub use crate::status::space::drill_bytes;

const REPAIR_INTERVAL: Duration = Duration::from_secs(5);

/// Returns the directory of the daemon on this machine, if one has created it.
#[must_use]
pub fn existing(site: &SiteConfig) -> Option<Utf8PathBuf> {
    let dir = of_daemon(&inherit(site), &datadir::state_dir(&site.data_dir));
    dir.is_dir().then_some(dir)
}

/// Creates the daemon's directory in `--scratch-dir`, and deletes what a killed process has left there.
///
/// `--scratch-dir` itself must exist, because a missing one is more likely an unmounted disk or a typing error.
pub(crate) fn prepare(configured: &Utf8Path) -> io::Result<()> {
    fs_err::read_dir(configured)?;
    let dir = configured.join(SUBDIRECTORY);

    // In a directory such as /tmp, another user may have created it.
    let user = rustix::process::geteuid().as_raw();
    if dir.symlink_metadata().is_ok_and(|found| !found.is_dir() || found.uid() != user) {
        return Err(io::Error::new(io::ErrorKind::PermissionDenied, format!("{dir} is not a directory of uid {user}")));
    }
    durable::private_dir(&dir)?;

    e2d_backup::snapshot::remove_stale_temp_files(&dir)?;
    remove_abandoned_drill(&dir)
}

/// Keeps the daemon's directory usable until the task is dropped, and degrades the daemon while it is not.
pub(crate) async fn watch(site: SiteConfig, degraded: Arc<Degraded>) {
    let site = Arc::new(site);
    loop {
        tokio::time::sleep(REPAIR_INTERVAL).await;

        let site = site.clone();
        if let Ok(repaired) = tokio::task::spawn_blocking(move || repair(&site)).await {
            let message = repaired.err().map(|error| format!("cannot use the scratch directory: {error}"));
            degraded.set(Code::ScratchDirUnusable, message);
        }
    }
}

/// Creates the directory again if a cleaner of temporary files has deleted it, and deletes the copy of a killed
/// `e2d snapshot verify --drill`.
fn repair(site: &SiteConfig) -> io::Result<()> {
    let dir = of_daemon(site, &datadir::state_dir(&site.data_dir));
    match &site.scratch_dir {
        Some(configured) if !dir.is_dir() => prepare(configured),
        _ if dir.join(DRILL_DIR).exists() => remove_abandoned_drill(&dir),
        _ => Ok(()),
    }
}

fn remove_abandoned_drill(dir: &Utf8Path) -> io::Result<()> {
    match DrillDir::new(dir) {
        Err(DrillError::Directory { source, .. }) => Err(source),
        // Dropping the directory deletes it. If it is busy, the drill of another process is using it.
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn temporary() -> (tempfile::TempDir, Utf8PathBuf) {
        let directory = tempfile::tempdir().unwrap();
        let path = Utf8Path::from_path(directory.path()).unwrap().to_owned();
        (directory, path)
    }

    /// S19
    #[test]
    fn leftovers_of_a_drill_are_deleted_and_other_files_are_kept() {
        let (_directory, path) = temporary();
        for file in ["e2d/drill/restore.db", "drill/not-ours"] {
            fs_err::create_dir_all(path.join(file).parent().unwrap()).unwrap();
            fs_err::write(path.join(file), "").unwrap();
        }

        prepare(&path).unwrap();

        assert!(!path.join("e2d/drill").exists());
        assert!(path.join("drill/not-ours").exists());
        assert_eq!(path.join("e2d").metadata().unwrap().mode() & 0o777, 0o700);
    }

    #[test]
    fn the_drill_of_another_process_is_left_alone() {
        let (_directory, path) = temporary();
        prepare(&path).unwrap();
        let _running = DrillDir::new(&path.join("e2d")).unwrap();

        prepare(&path).unwrap();

        assert!(path.join("e2d/drill").exists());
    }

    #[test]
    fn a_missing_directory_and_a_link_are_refused() {
        let (_directory, path) = temporary();
        std::os::unix::fs::symlink(".", path.join("e2d")).unwrap();

        assert_eq!(prepare(&path.join("unmounted")).unwrap_err().kind(), io::ErrorKind::NotFound);
        assert_eq!(prepare(&path).unwrap_err().kind(), io::ErrorKind::PermissionDenied);
    }
}
