//! Temporary files that get a name only when complete.
//!
//! A local database is unencrypted, so a crash must not leave one behind (S19). Files are created with `O_TMPFILE`
//! and named with `link` if needed. File systems without that support get a hidden file, which [`remove_stale_temp_files`]
//! removes after a crash.

use crate::disk_reserve::DiskSpace;
use crate::rename::rename_no_replace;
use camino::Utf8Path;
use rustix::fs::{AtFlags, CWD, Mode, OFlags};
use rustix::io::Errno;
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd as _, OwnedFd};

const FILE: OFlags = OFlags::RDWR.union(OFlags::CLOEXEC);
const FILE_MODE: Mode = Mode::RUSR.union(Mode::WUSR);
/// The file name prefix used where `O_TMPFILE` is unsupported.
const HIDDEN_PREFIX: &str = ".e2d-unnamed-";

/// Removes temporary files left by crashed processes (S19). No other process may be using the directory.
pub fn remove_stale_temp_files(dir: &Utf8Path) -> io::Result<()> {
    for entry in dir.read_dir_utf8()? {
        let entry = entry?;
        if entry.file_name().starts_with(HIDDEN_PREFIX) {
            std::fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

/// Whether a published file must survive a power failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Durability {
    /// The file is fsynced before it gets its name.
    Synced,
    /// The file may be torn after a power failure.
    Unsynced,
}

/// A temporary file, mode 0600, that is deleted on drop.
#[derive(Debug)]
pub(crate) struct TempFile {
    dir: OwnedFd,
    file: File,
    hidden: Option<String>,
}

impl TempFile {
    /// Creates a temporary file on the directory's file system.
    pub(crate) fn new(dir: &Utf8Path) -> io::Result<Self> {
        let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
        let dir = rustix::fs::openat(CWD, dir.as_str(), flags, Mode::empty())?;
        match rustix::fs::openat(&dir, ".", FILE | OFlags::TMPFILE, FILE_MODE) {
            Ok(file) => Ok(Self { dir, file: file.into(), hidden: None }),
            Err(Errno::OPNOTSUPP | Errno::ISDIR | Errno::INVAL) => Self::hidden(dir),
            Err(errno) => Err(errno.into()),
        }
    }

    fn hidden(dir: OwnedFd) -> io::Result<Self> {
        let mut random = [0; 16];
        aws_lc_rs::rand::fill(&mut random).map_err(|_| io::Error::other("random number generator failed"))?;
        let name = format!("{HIDDEN_PREFIX}{:032x}", u128::from_ne_bytes(random));
        let flags = FILE | OFlags::CREATE | OFlags::EXCL | OFlags::NOFOLLOW;
        let file = rustix::fs::openat(&dir, &*name, flags, FILE_MODE)?;
        Ok(Self { dir, file: file.into(), hidden: Some(name) })
    }

    pub(crate) fn file(&mut self) -> &mut File {
        &mut self.file
    }

    pub(super) fn space(&self) -> io::Result<DiskSpace> {
        Ok(DiskSpace::of(&self.file)?)
    }

    /// Gives the file a name in its directory. Fails if the name exists.
    pub(super) fn publish(mut self, name: &str, durability: Durability) -> io::Result<()> {
        if durability == Durability::Synced {
            rustix::fs::fsync(&self.file)?;
        }
        match &self.hidden {
            None => {
                let own = format!("/proc/self/fd/{}", self.file.as_raw_fd());
                rustix::fs::linkat(CWD, &*own, &self.dir, name, AtFlags::SYMLINK_FOLLOW)?;
            }
            Some(hidden) => {
                rename_no_replace(&self.dir, hidden, &self.dir, name)?;
                self.hidden = None;
            }
        }
        if durability == Durability::Synced {
            rustix::fs::fsync(&self.dir)?;
        }
        Ok(())
    }
}

impl Drop for TempFile {
    fn drop(&mut self) {
        if let Some(hidden) = &self.hidden {
            let _ = rustix::fs::unlinkat(&self.dir, &**hidden, AtFlags::empty());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write as _;
    use std::os::unix::fs::MetadataExt as _;

    fn open(dir: &Utf8Path) -> OwnedFd {
        File::open(dir).unwrap().into()
    }

    /// S19: the file is invisible until it is published, and then complete and private. The hidden fallback file is
    /// removed on drop.
    #[test]
    fn temp_file_is_published_atomically_or_removed() {
        type Maker = fn(&Utf8Path) -> TempFile;
        let makers: [(Maker, usize); 2] =
            [(|dir| TempFile::new(dir).unwrap(), 0), (|dir| TempFile::hidden(open(dir)).unwrap(), 1)];
        for (make, before) in makers {
            let temp = tempfile::tempdir().unwrap();
            let dir = Utf8Path::from_path(temp.path()).unwrap();
            let names = || std::fs::read_dir(dir).unwrap().count();
            let mut temp_file = make(dir);
            temp_file.file().write_all(b"database").unwrap();
            assert_eq!(names(), before);
            drop(temp_file);
            assert_eq!(names(), 0);
            // Simulate a crash, which runs no destructors.
            std::mem::forget(make(dir));
            remove_stale_temp_files(dir).unwrap();
            assert_eq!(names(), 0);
            let mut temp_file = make(dir);
            temp_file.file().write_all(b"database").unwrap();
            temp_file.publish("snap.db", Durability::Synced).unwrap();
            let path = dir.join("snap.db");
            assert_eq!(std::fs::read(&path).unwrap(), b"database");
            assert_eq!(std::fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
            let error = make(dir).publish("snap.db", Durability::Unsynced).unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::AlreadyExists);
            assert_eq!(names(), 1);
        }
    }
}
