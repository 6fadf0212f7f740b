//! The lock that makes compare-and-swap atomic across processes.
//!
//! It is advisory, is released when its holder exits, and is held only to read one small object and rename one file.
//! If the holder is suspended, other writers time out with an error.

use super::place::{State, Trouble};
use rustix::fs::{AtFlags, FlockOperation, Mode, OFlags};
use rustix::io::Errno;
use std::os::fd::OwnedFd;
use std::time::{Duration, Instant};

const NAME: &str = "lock";
/// Long enough unless the lock's holder is suspended.
pub(super) const PATIENCE: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_millis(2);

/// Holds the lock until it is dropped.
#[derive(Debug)]
pub(super) struct Held(OwnedFd);

/// Takes the lock, or fails after the timeout.
pub(super) fn acquire(state: &State, patience: Duration) -> Result<Held, Trouble> {
    let deadline = Instant::now() + patience;
    loop {
        let held = Held(open(state)?);
        match rustix::fs::flock(&held.0, FlockOperation::NonBlockingLockExclusive) {
            Ok(()) if held.is_current(&state.folder)? => return Ok(held),
            Ok(()) | Err(Errno::WOULDBLOCK) => {}
            Err(errno) => return Err(errno.into()),
        }
        if Instant::now() >= deadline {
            return Err(Trouble::Absent(format!(
                "timed out after {patience:?} waiting for another process to release the store lock"
            )));
        }
        std::thread::sleep(PAUSE);
    }
}

/// Opens the lock file, creating it if necessary.
fn open(state: &State) -> Result<OwnedFd, Errno> {
    let flags = OFlags::RDWR | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    let new = OFlags::CREATE | OFlags::EXCL;
    loop {
        match rustix::fs::openat(&state.folder, NAME, flags, Mode::empty()) {
            Err(Errno::NOENT) => {}
            opened => return opened,
        }
        match rustix::fs::openat(&state.folder, NAME, flags | new, Mode::RUSR | Mode::WUSR) {
            Ok(made) => return state.owner.give(&made).map(|()| made),
            // Another process created it concurrently.
            Err(Errno::EXIST) => {}
            Err(errno) => return Err(errno),
        }
    }
}

impl Held {
    /// Returns whether the path still refers to the locked file. If someone deletes the state directory, two processes
    /// could otherwise each lock a different file.
    fn is_current(&self, folder: &OwnedFd) -> Result<bool, Trouble> {
        let locked = rustix::fs::fstat(&self.0)?;
        match rustix::fs::statat(folder, NAME, AtFlags::SYMLINK_NOFOLLOW) {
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

    fn state(folder: &tempfile::TempDir) -> State {
        let folder = OwnedFd::from(std::fs::File::open(folder.path()).unwrap());
        State { owner: Owner::of(&folder).unwrap(), folder }
    }

    #[test]
    fn second_acquire_times_out_while_the_lock_is_held() {
        let folder = tempfile::tempdir().unwrap();
        let state = state(&folder);
        let held = acquire(&state, PATIENCE).unwrap();
        let Err(Trouble::Absent(why)) = acquire(&state, Duration::ZERO) else { panic!("two holders") };
        assert_eq!(why, "timed out after 0ns waiting for another process to release the store lock");
        drop(held);
        acquire(&state, Duration::ZERO).unwrap();
    }

    #[test]
    fn lock_on_a_deleted_file_is_not_current() {
        let folder = tempfile::tempdir().unwrap();
        let state = state(&folder);
        let held = acquire(&state, PATIENCE).unwrap();
        std::fs::remove_file(folder.path().join(NAME)).unwrap();
        assert!(!held.is_current(&state.folder).unwrap());
        let _other = acquire(&state, Duration::ZERO).unwrap();
        assert!(!held.is_current(&state.folder).unwrap());
    }
}
