//! The lock that makes compare-and-swap atomic across processes.
//!
//! It is advisory, is released when its holder exits, and is held only to read one small object and rename one file.
//! If the holder is suspended, other writers time out with an error.

use super::location::{DirectoryError, StateDir};
use rustix::fs::{AtFlags, Mode, OFlags};
use rustix::io::Errno;
use std::fs::{File, TryLockError};
use std::os::fd::OwnedFd;
use std::time::{Duration, Instant};

const NAME: &str = "lock";
/// How long to wait for the store lock. This is exceeded only if the lock's holder is suspended.
pub(super) const LOCK_TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_INTERVAL: Duration = Duration::from_millis(2);

/// Holds the lock until it is dropped.
#[derive(Debug)]
pub(super) struct LockGuard(File);

pub(super) fn acquire(state: &StateDir, timeout: Duration) -> Result<LockGuard, DirectoryError> {
    let deadline = Instant::now() + timeout;
    loop {
        let held = LockGuard(open(state)?.into());
        match held.0.try_lock() {
            Ok(()) if held.is_current(&state.dir)? => return Ok(held),
            Ok(()) | Err(TryLockError::WouldBlock) => {}
            Err(TryLockError::Error(error)) => return Err(error.into()),
        }
        if Instant::now() >= deadline {
            return Err(DirectoryError::Unreachable(format!(
                "timed out after {timeout:?} waiting for another process to release the store lock"
            )));
        }
        std::thread::sleep(RETRY_INTERVAL);
    }
}

/// Opens the lock file, creating it if necessary.
fn open(state: &StateDir) -> Result<OwnedFd, Errno> {
    let flags = OFlags::RDWR | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    let new = OFlags::CREATE | OFlags::EXCL;
    loop {
        match rustix::fs::openat(&state.dir, NAME, flags, Mode::empty()) {
            Err(Errno::NOENT) => {}
            opened => return opened,
        }
        match rustix::fs::openat(&state.dir, NAME, flags | new, Mode::RUSR | Mode::WUSR) {
            Ok(made) => return state.owner.chown(&made).map(|()| made),
            // Another process created it concurrently.
            Err(Errno::EXIST) => {}
            Err(errno) => return Err(errno),
        }
    }
}

impl LockGuard {
    /// Returns whether the path still refers to the locked file. If someone deletes the state directory, two processes
    /// could otherwise each lock a different file.
    fn is_current(&self, dir: &OwnedFd) -> Result<bool, DirectoryError> {
        let locked = rustix::fs::fstat(&self.0)?;
        match rustix::fs::statat(dir, NAME, AtFlags::SYMLINK_NOFOLLOW) {
            Ok(named) => Ok((named.st_dev, named.st_ino) == (locked.st_dev, locked.st_ino)),
            Err(Errno::NOENT) => Ok(false),
            Err(errno) => Err(errno.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::owner::Owner;
    use super::*;

    fn state(dir: &tempfile::TempDir) -> StateDir {
        let dir = OwnedFd::from(File::open(dir.path()).unwrap());
        StateDir { owner: Owner::of(&dir).unwrap(), dir }
    }

    #[test]
    fn second_acquire_times_out_while_the_lock_is_held() {
        let dir = tempfile::tempdir().unwrap();
        let state = state(&dir);
        let held = acquire(&state, LOCK_TIMEOUT).unwrap();
        let Err(DirectoryError::Unreachable(why)) = acquire(&state, Duration::ZERO) else {
            panic!("the lock was acquired twice")
        };
        assert_eq!(why, "timed out after 0ns waiting for another process to release the store lock");
        drop(held);
        acquire(&state, Duration::ZERO).unwrap();
    }

    #[test]
    fn lock_on_a_deleted_file_is_not_current() {
        let dir = tempfile::tempdir().unwrap();
        let state = state(&dir);
        let held = acquire(&state, LOCK_TIMEOUT).unwrap();
        std::fs::remove_file(dir.path().join(NAME)).unwrap();
        assert!(!held.is_current(&state.dir).unwrap());
        let _other = acquire(&state, Duration::ZERO).unwrap();
        assert!(!held.is_current(&state.dir).unwrap());
    }
}
