//! Serializes installations of a part across checkouts.

use anyhow::{Context, Result};
use camino::Utf8Path;
use std::fs::{File, TryLockError};

/// An exclusive lock on a directory. It is released on drop or when the process exits.
pub(crate) struct Lock {
    _file: File,
}

impl Lock {
    /// Creates the directory and locks it. If another process holds the lock, prints a note and waits.
    pub(crate) fn acquire(dir: &Utf8Path) -> Result<Self> {
        Self::of_file(&dir.join(".lock"))
    }

    /// Like [`Self::acquire`], with a lock file that `flock` can take too.
    pub(crate) fn of_file(path: &Utf8Path) -> Result<Self> {
        fs_err::create_dir_all(path.with_file_name(""))?;
        let file = fs_err::OpenOptions::new().create(true).append(true).open(path)?.into_parts().0;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                crate::out::note(&format!("another process holds {path}; waiting for it"));
                file.lock().with_context(|| format!("cannot lock {path}"))?;
            }
            Err(TryLockError::Error(error)) => return Err(error).with_context(|| format!("cannot lock {path}")),
        }
        Ok(Self { _file: file })
    }
}
