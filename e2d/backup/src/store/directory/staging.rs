//! Stages, commits and removes object files.
//!
//! A write creates a unique file in the state directory, fills and fsyncs it, names it atomically, and fsyncs the
//! target directory. The writer locks the file, so [`sweep`] can recognize files left by a crashed writer.

use super::super::{Key, Version};
use super::location::{self, DirectoryError, Location, StateDir};
use super::lock;
use super::reserve;
use crate::rename::rename_no_replace;
use e2d_support::code::Code;
use rustix::fs::{AtFlags, Dir, Mode, OFlags};
use rustix::io::Errno;
use std::fs::{File, TryLockError};
use std::io::{self, Read, Write as _};
use std::os::fd::OwnedFd;

const SUFFIX: &str = ".part";

/// A temporary file in the state directory. It is deleted on drop unless it was renamed into place.
struct StagedFile {
    state: OwnedFd,
    name: String,
    file: File,
    committed: bool,
}

impl StagedFile {
    fn new(state: StateDir) -> Result<Self, DirectoryError> {
        let StateDir { dir: state, owner } = state;
        loop {
            let mut random = [0; 16];
            aws_lc_rs::rand::fill(&mut random).map_err(|_| std::io::Error::other("random number generator failed"))?;
            let name = format!("{:032x}{SUFFIX}", u128::from_ne_bytes(random));
            let flags = OFlags::RDWR | OFlags::CREATE | OFlags::EXCL | OFlags::NOFOLLOW | OFlags::CLOEXEC;
            let file = File::from(rustix::fs::openat(&state, &*name, flags, Mode::RUSR | Mode::WUSR)?);
            match file.try_lock() {
                // A concurrent sweep removed the file between creation and locking, so retry.
                Ok(()) if rustix::fs::fstat(&file)?.st_nlink == 0 => {}
                Err(TryLockError::WouldBlock) => {}
                Ok(()) => {
                    let part = Self { state, name, file, committed: false };
                    return owner.chown(&part.file).map(|()| part).map_err(DirectoryError::from);
                }
                Err(TryLockError::Error(error)) => return Err(error.into()),
            }
        }
    }

    fn sync(&self) -> Result<(), DirectoryError> {
        Ok(rustix::fs::fsync(&self.file)?)
    }

    /// Renames the file into place. Fails with a conflict if the name exists.
    fn create(mut self, dir: &OwnedFd, name: &str) -> Result<(), DirectoryError> {
        match rename_no_replace(&self.state, &self.name, dir, name) {
            Ok(()) => self.committed = true,
            Err(Errno::EXIST) => return Err(DirectoryError::Conflict),
            Err(errno) => return Err(DirectoryError::while_changing(errno)),
        }
        rustix::fs::fsync(dir).map_err(|errno| DirectoryError::Ambiguous(errno.into()))
    }

    /// Renames the file over an existing one. The caller must hold the lock.
    fn replace(mut self, dir: &OwnedFd, name: &str) -> Result<(), DirectoryError> {
        rustix::fs::renameat(&self.state, &*self.name, dir, name).map_err(DirectoryError::while_changing)?;
        self.committed = true;
        rustix::fs::fsync(dir).map_err(|errno| DirectoryError::Ambiguous(errno.into()))
    }
}

impl Drop for StagedFile {
    fn drop(&mut self) {
        if !self.committed {
            let _ = rustix::fs::unlinkat(&self.state, &*self.name, AtFlags::empty());
        }
    }
}

/// Creates an object from a source, unless it exists. With `keeps_reserve`, fails rather than use the disk reserve.
pub(super) fn create(
    location: &Location,
    key: &Key,
    source: &mut impl Read,
    keeps_reserve: bool,
) -> Result<u64, DirectoryError> {
    let mut part = StagedFile::new(location.open_state()?)?;
    let size_bytes = if keeps_reserve {
        reserve::copy(source, &mut part.file, location.space)?
    } else {
        io::copy(source, &mut part.file)?
    };
    part.sync()?;
    part.create(&location.make_parent(key)?, key.split().1)?;
    Ok(size_bytes)
}

/// Replaces an object if it still has the version `seen`.
pub(super) fn replace(location: &Location, key: &Key, bytes: &[u8], seen: &Version) -> Result<(), DirectoryError> {
    let state = location.open_state()?;
    let Some(dir) = location.open_parent(key)? else { return Err(DirectoryError::Conflict) };
    let mut part = StagedFile::new(location.open_state()?)?;
    part.file.write_all(bytes)?;
    part.sync()?;
    let _held = lock::acquire(&state, location.lock_timeout)?;
    match location::open_file(&dir, key.split().1)? {
        Some(file) if Version::of(&location::read_at_most(&file, u64::MAX - 1)?) == *seen => {
            part.replace(&dir, key.split().1)
        }
        _ => Err(DirectoryError::Conflict),
    }
}

/// Deletes an object if it exists.
pub(super) fn delete(location: &Location, key: &Key) -> Result<(), DirectoryError> {
    let Some(dir) = location.open_parent(key)? else { return Ok(()) };
    // The lock keeps a delete from happening between another writer's version check and its rename.
    let _held = lock::acquire(&location.open_state()?, location.lock_timeout)?;
    match rustix::fs::unlinkat(&dir, key.split().1, AtFlags::empty()) {
        Ok(()) => rustix::fs::fsync(&dir).map_err(|errno| DirectoryError::Ambiguous(errno.into())),
        Err(Errno::NOENT) => Ok(()),
        Err(errno) => Err(DirectoryError::while_changing(errno)),
    }
}

/// Removes staged files left by crashed writers.
///
/// A failure to remove one does not block the write. It is retried before the next streaming upload.
pub(super) fn sweep(location: &Location) -> Result<(), DirectoryError> {
    let state = location.open_state()?.dir;
    for entry in Dir::read_from(&state)? {
        let entry = entry?;
        let name = entry.file_name();
        if !name.to_bytes().ends_with(SUFFIX.as_bytes()) {
            continue;
        }

        let flags = OFlags::RDWR | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let opened = rustix::fs::openat(&state, name, flags, Mode::empty()).map(File::from);
        let removed = opened.map_err(io::Error::from).and_then(|file| {
            // A live writer holds the lock on its file.
            file.try_lock()?;
            Ok(rustix::fs::unlinkat(&state, name, AtFlags::empty())?)
        });

        match removed {
            Ok(()) => tracing::info!(name = ?name, "removed partial object left by an interrupted write"),
            Err(error) if matches!(error.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::NotFound) => {}
            Err(error) => {
                tracing::warn!(
                    reason = %Code::PartialUploadLeft,
                    name = ?name,
                    %error,
                    "failed to remove partial object from the backup store"
                );
            }
        }
    }

    Ok(())
}
