//! Tracks the installed etcd binaries across package upgrades.

use super::{ETCD, FindError, Program, RestorePrograms, VERSION_CHECK_TIMEOUT, find_restore, locate, version_of};
use camino::{Utf8Path, Utf8PathBuf};
use std::ffi::OsStr;
use std::os::unix::fs::MetadataExt;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// The search paths for the etcd binaries, and the result of the last version check.
#[derive(Debug)]
pub struct Installed {
    /// The directories that are searched for `etcd`.
    dirs: Vec<Utf8PathBuf>,
    /// The `PATH` directories, which are searched for restore tools that are not next to `etcd`.
    on_path: Vec<Utf8PathBuf>,
    timeout: Duration,
    last: Mutex<(Program, Option<FileStamp>)>,
}

/// File metadata that changes whenever a file is replaced or modified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct FileStamp {
    file: (u64, u64),
    size_bytes: u64,
    modified: (i64, i64),
    changed: (i64, i64),
}

impl FileStamp {
    fn of(path: &Utf8Path) -> Option<Self> {
        let found = std::fs::metadata(path).ok()?;
        Some(Self {
            file: (found.dev(), found.ino()),
            size_bytes: found.size(),
            modified: (found.mtime(), found.mtime_nsec()),
            changed: (found.ctime(), found.ctime_nsec()),
        })
    }
}

impl Installed {
    /// Finds `etcd` in `bin_dir` if given, or else on `path`, the value of `PATH`. Relative directories in `path` are
    /// ignored.
    pub async fn find(bin_dir: Option<&Utf8Path>, path: &OsStr) -> Result<Self, FindError> {
        Self::find_with_timeout(VERSION_CHECK_TIMEOUT, bin_dir, path).await
    }

    pub(super) async fn find_with_timeout(
        timeout: Duration,
        bin_dir: Option<&Utf8Path>,
        path: &OsStr,
    ) -> Result<Self, FindError> {
        let on_path = std::env::split_paths(path).filter_map(|dir| Utf8PathBuf::from_path_buf(dir).ok());
        let on_path: Vec<Utf8PathBuf> = on_path.filter(|dir| dir.is_absolute()).collect();
        let given = bin_dir.map(|dir| camino::absolute_utf8(dir).unwrap_or_else(|_| dir.to_owned()));
        let dirs = given.map_or_else(|| on_path.clone(), |dir| vec![dir]);
        let last = check_etcd(&dirs, timeout).await?;
        Ok(Self { dirs, on_path, timeout, last: Mutex::new(last) })
    }

    /// Returns the etcd binary with the version from its last check, without running it.
    #[must_use]
    pub fn last_checked(&self) -> Program {
        self.last().0
    }

    /// Returns the etcd binary, checking its version again if the file has moved or changed.
    pub async fn etcd(&self) -> Result<Program, FindError> {
        let (known, stamp) = self.last();
        let path = locate(ETCD, &self.dirs)?;
        if path == known.path && stamp.is_some() && stamp == FileStamp::of(&path) {
            return Ok(known);
        }
        let (program, stamp) = check_etcd(&self.dirs, self.timeout).await?;
        if program != known {
            tracing::info!(version = %program.version, before = %known.version, path = %program.path, "etcd binary changed");
        }
        *self.last.lock().unwrap_or_else(PoisonError::into_inner) = (program.clone(), stamp);
        Ok(program)
    }

    /// Finds the restore tools for the current etcd binary.
    pub async fn restore(&self) -> Result<RestorePrograms, FindError> {
        let etcd = self.etcd().await?;
        let beside = etcd.path.parent().map(Utf8Path::to_owned);
        let dirs: Vec<Utf8PathBuf> = beside.into_iter().chain(self.on_path.iter().cloned()).collect();
        find_restore(etcd.version, &dirs, self.timeout).await
    }

    fn last(&self) -> (Program, Option<FileStamp>) {
        self.last.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

/// Locates `etcd`, and returns its version with the file metadata that detects a later replacement.
async fn check_etcd(dirs: &[Utf8PathBuf], timeout: Duration) -> Result<(Program, Option<FileStamp>), FindError> {
    let path = locate(ETCD, dirs)?;
    // Take the stamp first, so that a file replaced during the check is checked again next time.
    let stamp = FileStamp::of(&path);
    let version = version_of(ETCD, &path, timeout).await?;
    Ok((Program { path, version }, stamp))
}
