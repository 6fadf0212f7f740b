//! Ownership of new files in the store directory.
//!
//! The directory belongs to e2d's user, but operators run commands as root. The daemon could neither read nor lock
//! root's private files, so root chowns what it creates to the directory's owner. Other users cannot change
//! ownership. Existing files are not changed.

use rustix::fs::{Gid, Uid};
use rustix::io::Errno;
use std::os::fd::AsFd;

/// The owner for new files, or `None` to leave them owned by this process.
#[derive(Clone, Copy, Debug)]
pub(super) struct Owner(Option<(Uid, Gid)>);

impl Owner {
    /// Returns the directory's owner if this process runs as root.
    pub(super) fn of(dir: impl AsFd) -> Result<Self, Errno> {
        if !rustix::process::geteuid().is_root() {
            return Ok(Self(None));
        }
        let stat = rustix::fs::fstat(dir)?;
        Ok(Self(Some((Uid::from_raw(stat.st_uid), Gid::from_raw(stat.st_gid)))))
    }

    /// Changes the owner of a file. Call it only for a file that this process has just created, which no one else can
    /// have substituted.
    pub(super) fn chown(self, made: impl AsFd) -> Result<(), Errno> {
        let Some((uid, gid)) = self.0 else { return Ok(()) };
        match rustix::fs::fchown(made, Some(uid), Some(gid)) {
            // In a container or on a network share, root may not be allowed to chown. That should not fail the write.
            Err(Errno::PERM | Errno::INVAL) => Ok(()),
            given => given,
        }
    }
}
