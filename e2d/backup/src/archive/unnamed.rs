//! Temporary files that get a name only when complete.
//!
//! A local database is unencrypted, so a crash must not leave one behind (S19). Files are created with `O_TMPFILE`
//! and named with `link` if needed. File systems without that support get a hidden file, which [`clear_hidden`]
//! removes after a crash.

use crate::rename::rename_new;
use crate::room::Space;
use camino::Utf8Path;
use rustix::fs::{AtFlags, CWD, Mode, OFlags};
use rustix::io::Errno;
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd as _, OwnedFd};

const FILE: OFlags = OFlags::RDWR.union(OFlags::CLOEXEC);
const FILE_MODE: Mode = Mode::RUSR.union(Mode::WUSR);
/// The file name prefix used where `O_TMPFILE` is unsupported.
const HIDDEN: &str = ".e2d-unnamed-";

/// Removes temporary files left by crashed processes (S19). No other process may be using the directory.
pub fn clear_hidden(folder: &Utf8Path) -> io::Result<()> {
    for entry in folder.read_dir_utf8()? {
        let entry = entry?;
        if entry.file_name().starts_with(HIDDEN) {
            std::fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

/// Whether a published file must survive a power failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lasts {
    /// The file is fsynced before it gets its name.
    Yes,
    /// The file may be torn after a power failure.
    No,
}

/// A temporary file, mode 0600, that is deleted on drop.
#[derive(Debug)]
pub(crate) struct Unnamed {
    folder: OwnedFd,
    file: File,
    hidden: Option<String>,
}

impl Unnamed {
    /// Creates a temporary file on the directory's file system.
    pub(crate) fn new(folder: &Utf8Path) -> io::Result<Self> {
        let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
        let folder = rustix::fs::openat(CWD, folder.as_str(), flags, Mode::empty())?;
        match rustix::fs::openat(&folder, ".", FILE | OFlags::TMPFILE, FILE_MODE) {
            Ok(file) => Ok(Self { folder, file: file.into(), hidden: None }),
            Err(Errno::OPNOTSUPP | Errno::ISDIR | Errno::INVAL) => Self::hidden(folder),
            Err(errno) => Err(errno.into()),
        }
    }

    fn hidden(folder: OwnedFd) -> io::Result<Self> {
        let mut random = [0; 16];
        aws_lc_rs::rand::fill(&mut random).map_err(|_| io::Error::other("random number generator failed"))?;
        let name = format!("{HIDDEN}{:032x}", u128::from_ne_bytes(random));
        let flags = FILE | OFlags::CREATE | OFlags::EXCL | OFlags::NOFOLLOW;
        let file = rustix::fs::openat(&folder, &*name, flags, FILE_MODE)?;
        Ok(Self { folder, file: file.into(), hidden: Some(name) })
    }

    pub(crate) fn file(&mut self) -> &mut File {
        &mut self.file
    }

    /// Returns the size and free space of the file's file system.
    pub(super) fn space(&self) -> io::Result<Space> {
        Ok(Space::of(&self.file)?)
    }

    /// Gives the file a name in its directory. Fails if the name exists.
    pub(super) fn publish(mut self, name: &str, lasts: Lasts) -> io::Result<()> {
        if lasts == Lasts::Yes {
            rustix::fs::fsync(&self.file)?;
        }
        match &self.hidden {
            None => {
                let own = format!("/proc/self/fd/{}", self.file.as_raw_fd());
                rustix::fs::linkat(CWD, &*own, &self.folder, name, AtFlags::SYMLINK_FOLLOW)?;
            }
            Some(hidden) => {
                rename_new(&self.folder, hidden, &self.folder, name)?;
                self.hidden = None;
            }
        }
        if lasts == Lasts::Yes {
            rustix::fs::fsync(&self.folder)?;
        }
        Ok(())
    }
}

impl Drop for Unnamed {
    fn drop(&mut self) {
        if let Some(hidden) = &self.hidden {
            let _ = rustix::fs::unlinkat(&self.folder, &**hidden, AtFlags::empty());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write as _;
    use std::os::unix::fs::MetadataExt as _;

    fn open(folder: &Utf8Path) -> OwnedFd {
        File::open(folder).unwrap().into()
    }

    /// S19: the file is invisible until it is published, and then complete and private. The hidden fallback file is
    /// removed on drop.
    #[test]
    fn temp_file_is_published_atomically_or_removed() {
        type Maker = fn(&Utf8Path) -> Unnamed;
        let makers: [(Maker, usize); 2] =
            [(|folder| Unnamed::new(folder).unwrap(), 0), (|folder| Unnamed::hidden(open(folder)).unwrap(), 1)];
        for (make, before) in makers {
            let temp = tempfile::tempdir().unwrap();
            let folder = Utf8Path::from_path(temp.path()).unwrap();
            let names = || std::fs::read_dir(folder).unwrap().count();
            let mut unnamed = make(folder);
            unnamed.file().write_all(b"database").unwrap();
            assert_eq!(names(), before);
            drop(unnamed);
            assert_eq!(names(), 0);
            // Simulate a crash, which runs no destructors.
            std::mem::forget(make(folder));
            clear_hidden(folder).unwrap();
            assert_eq!(names(), 0);
            let mut unnamed = make(folder);
            unnamed.file().write_all(b"database").unwrap();
            unnamed.publish("snap.db", Lasts::Yes).unwrap();
            let path = folder.join("snap.db");
            assert_eq!(std::fs::read(&path).unwrap(), b"database");
            assert_eq!(std::fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
            let error = make(folder).publish("snap.db", Lasts::No).unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::AlreadyExists);
            assert_eq!(names(), 1);
        }
    }
}
