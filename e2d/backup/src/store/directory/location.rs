//! Opens the store directory and its entries, and classifies OS errors.

use super::super::{Key, StoreError};
use super::mount::{MountRecord, MountTables};
use super::owner::Owner;
use super::{RootPolicy, lock};
use crate::disk_reserve::DiskSpace;
use camino::{Utf8Path, Utf8PathBuf};
use rustix::fs::{AtFlags, CWD, FileType, Mode, OFlags};
use rustix::io::Errno;
use std::fs::File;
use std::io::{self, Read as _};
use std::os::fd::{AsFd, OwnedFd};
use std::sync::Arc;
use std::time::Duration;

/// The store's private directory, which holds the lock file and staged writes.
pub(super) const STATE_DIR: &str = ".e2d-store";
pub(super) const DIR_MODE: Mode = Mode::RWXU;

/// A store error that is not yet associated with an object key.
#[derive(Debug)]
pub(super) enum DirectoryError {
    Conflict,
    /// An OS error before anything was changed.
    Io(io::Error),
    /// An OS error after which the change may have taken effect.
    Ambiguous(io::Error),
    Unreachable(String),
    Malformed(&'static str),
    TooLarge {
        size_bytes: u64,
        limit_bytes: u64,
    },
    /// The write would use the disk reserve.
    ReserveReached {
        available_bytes: u64,
        reserved_bytes: u64,
    },
}

impl From<io::Error> for DirectoryError {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

impl From<Errno> for DirectoryError {
    fn from(errno: Errno) -> Self {
        Self::Io(errno.into())
    }
}

impl DirectoryError {
    /// Classifies an OS error from a rename or unlink. An error that would otherwise mean an unreachable store makes
    /// the write ambiguous.
    pub(super) fn while_changing(errno: Errno) -> Self {
        match Self::from(errno).for_object(String::new()) {
            StoreError::Unreachable { .. } => Self::Ambiguous(errno.into()),
            _ => Self::from(errno),
        }
    }

    /// Converts a file system failure into the error that all backup stores share. `object` is the URL for its message.
    pub(super) fn for_object(self, object: String) -> StoreError {
        match self {
            Self::Conflict => StoreError::Conflict { object },
            Self::Ambiguous(error) => StoreError::Ambiguous { object, source: error.into() },
            Self::Unreachable(what) => StoreError::Unreachable { object, source: what.into() },
            Self::Malformed(what) => StoreError::Malformed { object, source: what.into() },
            Self::TooLarge { size_bytes, limit_bytes } => StoreError::TooLarge { object, size_bytes, limit_bytes },
            Self::ReserveReached { available_bytes, reserved_bytes } => {
                let available = available_bytes >> 20;
                let reserved = reserved_bytes >> 20;
                let why = format!(
                    "the write would leave {available} MiB free, but {reserved} MiB are reserved for etcd and other processes; \
                     free disk space or store backups elsewhere (--snapshot-url)"
                );
                StoreError::Full { object, source: why.into() }
            }
            // Only the service sees this, so `e2d doctor` cannot give the advice.
            Self::Io(error) if Errno::from_io_error(&error) == Some(Errno::ROFS) => {
                let why = format!(
                    "{error}; under systemd, add the directory to `ReadWritePaths=` with `systemctl edit`, and restart"
                );
                StoreError::Denied { object, source: why.into() }
            }
            Self::Io(error) => {
                let errno = Errno::from_io_error(&error);
                let source = error.into();
                match errno {
                    Some(Errno::ACCESS | Errno::PERM) => StoreError::Denied { object, source },
                    Some(Errno::NOSPC | Errno::DQUOT | Errno::FBIG) => StoreError::Full { object, source },
                    Some(
                        Errno::NOTDIR
                        | Errno::ISDIR
                        | Errno::LOOP
                        | Errno::NAMETOOLONG
                        | Errno::NOLCK
                        | Errno::OPNOTSUPP
                        | Errno::NXIO,
                    ) => StoreError::Malformed { object, source },
                    // Busy, failing or hung devices, lost servers and exhausted file descriptors can all be transient.
                    _ => StoreError::Unreachable { object, source },
                }
            }
        }
    }
}

#[derive(Debug)]
pub(super) struct StateDir {
    pub(super) dir: OwnedFd,
    /// The owner for new files in the store.
    pub(super) owner: Owner,
}

#[derive(Clone, Debug)]
pub(super) struct Location {
    path: Utf8PathBuf,
    root_policy: RootPolicy,
    pub(super) mounts: MountTables,
    pub(super) mount_record: Option<Arc<MountRecord>>,
    pub(super) lock_timeout: Duration,
    /// Measures free disk space. Tests replace this function, and so does `to_the_last_byte` to bypass the disk
    /// reserve.
    pub(super) space: fn(&File) -> Result<DiskSpace, Errno>,
}

impl Location {
    pub(super) fn new(path: Utf8PathBuf, root_policy: RootPolicy) -> Self {
        Self {
            path,
            root_policy,
            mounts: MountTables::default(),
            mount_record: None,
            lock_timeout: lock::LOCK_TIMEOUT,
            space: DiskSpace::of,
        }
    }

    /// Returns an object's URL, for messages.
    pub(super) fn url(&self, object: &str) -> String {
        format!("file://{}/{object}", self.path.as_str().trim_end_matches('/'))
    }

    pub(super) fn open(&self) -> Result<OwnedFd, DirectoryError> {
        if let Some(mount_point) = self.mounts.unmounted_above(&self.path) {
            return Err(DirectoryError::Unreachable(format!(
                "{mount_point} is listed in /etc/fstab but is not mounted"
            )));
        }
        if let Some(record) = &self.mount_record {
            record.check(&self.mounts, &self.path).map_err(DirectoryError::Unreachable)?;
        }

        let missing = || DirectoryError::Unreachable(format!("directory {} does not exist", self.path));
        match open_dir(CWD, self.path.as_str(), OFlags::empty()) {
            Err(Errno::NOENT) if self.root_policy == RootPolicy::MustExist => Err(missing()),
            Err(Errno::NOENT) => {
                // Create only the last path component. A missing parent may mean that a disk is not mounted.
                let parent = self.path.parent().filter(|parent| !parent.as_str().is_empty());
                let parent = open_dir(CWD, parent.map_or(".", Utf8Path::as_str), OFlags::empty());
                let parent = parent.map_err(|errno| if errno == Errno::NOENT { missing() } else { errno.into() })?;
                open_or_create_dir(&parent, self.path.file_name().ok_or_else(missing)?, Owner::of(&parent)?)
            }
            opened => Ok(opened?),
        }
    }

    /// Opens the state directory, creating it if necessary.
    pub(super) fn open_state(&self) -> Result<StateDir, DirectoryError> {
        let base = self.open()?;
        let owner = Owner::of(&base)?;
        Ok(StateDir { dir: open_or_create_dir(&base, STATE_DIR, owner)?, owner })
    }

    /// Opens the parent directory of an object. Returns `None` if it does not exist.
    pub(super) fn open_parent(&self, key: &Key) -> Result<Option<OwnedFd>, DirectoryError> {
        descend(self.open()?, key.split().0)
    }

    /// Opens the parent directory of an object, creating any missing directories.
    pub(super) fn make_parent(&self, key: &Key) -> Result<OwnedFd, DirectoryError> {
        let base = self.open()?;
        let owner = Owner::of(&base)?;
        key.split().0.try_fold(base, |dir, name| open_or_create_dir(&dir, name, owner))
    }

    /// Opens an object for reading. Returns `None` if it does not exist.
    pub(super) fn open_object(&self, key: &Key) -> Result<Option<File>, DirectoryError> {
        match self.open_parent(key)? {
            Some(dir) => open_file(&dir, key.split().1),
            None => Ok(None),
        }
    }
}

fn open_dir(at: impl AsFd, path: impl rustix::path::Arg, flags: OFlags) -> Result<OwnedFd, Errno> {
    rustix::fs::openat(at, path, OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC | flags, Mode::empty())
}

/// Opens nested directories without following symbolic links. Returns `None` if one is missing.
pub(super) fn descend<'a>(
    base: OwnedFd,
    names: impl Iterator<Item = &'a str>,
) -> Result<Option<OwnedFd>, DirectoryError> {
    let mut dir = base;
    for name in names {
        match descend_one(&dir, name)? {
            Some(below) => dir = below,
            None => return Ok(None),
        }
    }
    Ok(Some(dir))
}

/// Opens a subdirectory without following a symbolic link. Returns `None` if it is missing.
pub(super) fn descend_one(dir: &OwnedFd, name: &str) -> Result<Option<OwnedFd>, DirectoryError> {
    match open_dir(dir, name, OFlags::NOFOLLOW) {
        Err(Errno::NOENT) => Ok(None),
        opened => Ok(Some(opened?)),
    }
}

fn open_or_create_dir(parent: &OwnedFd, name: &str, owner: Owner) -> Result<OwnedFd, DirectoryError> {
    match open_dir(parent, name, OFlags::NOFOLLOW) {
        Err(Errno::NOENT) => {}
        opened => return Ok(opened?),
    }
    let is_ours = match rustix::fs::mkdirat(parent, name, DIR_MODE) {
        Ok(()) => true,
        // Another process created it concurrently.
        Err(Errno::EXIST) => false,
        Err(errno) => return Err(errno.into()),
    };
    let made = open_dir(parent, name, OFlags::NOFOLLOW)?;
    if is_ours {
        owner.chown(&made)?;
    }
    rustix::fs::fsync(parent)?;
    Ok(made)
}

/// Opens a regular file in a directory for reading. Returns `None` if it does not exist.
pub(super) fn open_file(dir: &OwnedFd, name: &str) -> Result<Option<File>, DirectoryError> {
    // `NONBLOCK` keeps the open from hanging on a FIFO or a terminal.
    let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::NOCTTY | OFlags::CLOEXEC;
    let file = match rustix::fs::openat(dir, name, flags, Mode::empty()) {
        Err(Errno::NOENT) => return Ok(None),
        opened => File::from(opened?),
    };
    match FileType::from_raw_mode(rustix::fs::fstat(&file)?.st_mode) {
        FileType::RegularFile => Ok(Some(file)),
        _ => Err(DirectoryError::Malformed("not a regular file")),
    }
}

/// Returns whether a name resolves to a directory, following symbolic links.
pub(super) fn resolves_to_dir(dir: &OwnedFd, name: &str) -> bool {
    rustix::fs::statat(dir, name, AtFlags::empty())
        .is_ok_and(|stat| FileType::from_raw_mode(stat.st_mode) == FileType::Directory)
}

/// Reads a whole file, or fails if it exceeds `limit_bytes`.
pub(super) fn read_at_most(mut file: &File, limit_bytes: u64) -> Result<Vec<u8>, DirectoryError> {
    let mut bytes = Vec::new();
    let size_bytes = file.metadata()?.len();
    if size_bytes <= limit_bytes {
        file.by_ref().take(limit_bytes.saturating_add(1)).read_to_end(&mut bytes)?;
    }
    let size_bytes = size_bytes.max(bytes.len() as u64);
    if size_bytes > limit_bytes { Err(DirectoryError::TooLarge { size_bytes, limit_bytes }) } else { Ok(bytes) }
}
