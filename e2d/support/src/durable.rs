//! Crash-safe file operations.
//!
//! A write creates a temporary file next to the target, sets its owner and mode, fsyncs it, renames it and fsyncs the
//! directory. The temporary name is fixed, so crashes leave at most one per target, and callers must serialize writes
//! to a path, for example with [`lock`].
//!
//! All calls block. Async callers should run the slow ones, such as [`sync_tree`], on a blocking thread.

use camino::{Utf8Path, Utf8PathBuf};
use fs_err::os::unix::fs::OpenOptionsExt;
use rustix::fs::{Mode, OFlags};
use std::fs::{File, Permissions, TryLockError};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt, fchown};
use std::time::{Duration, Instant};

/// Any process that can read a directory can lock it, so the wait must be bounded.
const LOCK_TIMEOUT: Duration = Duration::from_mins(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Owner {
    pub uid: u32,
    pub gid: u32,
}

/// Takes an exclusive advisory lock on a directory until the returned file is dropped.
pub fn lock(dir: &Utf8Path) -> io::Result<File> {
    let (file, started) = (File::open(dir)?, Instant::now());
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::Error(error)) => return Err(error),
            Err(TryLockError::WouldBlock) if started.elapsed() < LOCK_TIMEOUT => {
                std::thread::sleep(Duration::from_millis(20));
            }
            Err(TryLockError::WouldBlock) => {
                return Err(io::Error::new(
                    io::ErrorKind::TimedOut,
                    "timed out waiting for the directory lock; run `lslocks` to find the process that holds it",
                ));
            }
        }
    }
}

/// Creates or replaces a file atomically: readers see the complete old or new content, even after a crash.
///
/// The directory must exist. The umask does not apply to `mode`.
pub fn write(path: &Utf8Path, bytes: &[u8], mode: u32, owner: Option<Owner>) -> io::Result<()> {
    rename(&write_temporary(path, bytes, mode, owner)?, path)
}

/// Like [`write()`], but fails with [`io::ErrorKind::AlreadyExists`] and changes nothing if `path` exists.
pub fn create(path: &Utf8Path, bytes: &[u8], mode: u32, owner: Option<Owner>) -> io::Result<()> {
    let temporary = write_temporary(path, bytes, mode, owner)?;
    let linked = fs_err::hard_link(&temporary, path);
    fs_err::remove_file(&temporary)?;
    linked?;
    sync_dir(parent_dir(path))
}

fn write_temporary(path: &Utf8Path, bytes: &[u8], mode: u32, owner: Option<Owner>) -> io::Result<Utf8PathBuf> {
    let name = path.file_name().ok_or(io::ErrorKind::InvalidInput)?;
    let temporary = path.with_file_name(format!(".{name}.tmp"));
    // Never reuse a leftover: it could be a symbolic link, or open in another process.
    match fs_err::remove_file(&temporary) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut file = fs_err::OpenOptions::new().write(true).create_new(true).mode(0o600).open(&temporary)?;
    if let Some(Owner { uid, gid }) = owner {
        fchown(file.file(), Some(uid), Some(gid))?;
    }
    // Public files must be readable under any umask.
    file.set_permissions(Permissions::from_mode(mode))?;
    file.write_all(bytes)?;
    file.sync_all()?;
    Ok(temporary)
}

/// Durably creates a directory and its missing parents with mode 0700. An existing directory is set to that mode.
pub fn private_dir(path: &Utf8Path) -> io::Result<()> {
    match std::fs::DirBuilder::new().mode(0o700).create(path) {
        Ok(()) => {}
        Err(e) if e.kind() == io::ErrorKind::AlreadyExists => {
            if !fs_err::metadata(path)?.is_dir() {
                return Err(io::Error::new(io::ErrorKind::NotADirectory, format!("`{path}` is not a directory")));
            }
            fs_err::set_permissions(path, Permissions::from_mode(0o700))?;
            return Ok(());
        }
        // Some file systems, such as /proc, return ENOENT from mkdir even though the parent exists.
        Err(e) if e.kind() == io::ErrorKind::NotFound && path.parent().is_some_and(|up| up != "" && !up.exists()) => {
            path.parent().map_or(Ok(()), private_dir)?;
            return private_dir(path);
        }
        Err(e) => return Err(io::Error::new(e.kind(), format!("failed to create directory `{path}`: {e}"))),
    }
    sync_dir(parent_dir(path))
}

/// Renames within one file system and fsyncs both directories.
pub fn rename(from: &Utf8Path, to: &Utf8Path) -> io::Result<()> {
    fs_err::rename(from, to)?;
    sync_dir(parent_dir(to))?;
    if from.parent() == to.parent() { Ok(()) } else { sync_dir(parent_dir(from)) }
}

/// Durably removes a file if it exists.
pub fn remove(path: &Utf8Path) -> io::Result<()> {
    match fs_err::remove_file(path) {
        Ok(()) => sync_dir(parent_dir(path)),
        Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(e) => Err(e),
    }
}

/// Removes a directory tree if it exists.
pub fn remove_tree(path: &Utf8Path) -> io::Result<()> {
    match fs_err::remove_dir_all(path) {
        Err(e) if e.kind() != io::ErrorKind::NotFound => Err(e),
        _ => Ok(()),
    }
}

/// Syncs every file and directory below `path`, and `path` itself, deepest first. Symbolic links are not followed.
pub fn sync_tree(path: &Utf8Path) -> io::Result<()> {
    for entry in path.read_dir_utf8().map_err(|e| with_path(&e, path))? {
        let entry = entry.map_err(|e| with_path(&e, path))?;
        let kind = entry.file_type().map_err(|e| with_path(&e, entry.path()))?;
        if kind.is_dir() {
            sync_tree(entry.path())?;
        } else if kind.is_file() {
            fs_err::File::open(entry.path())?.sync_all()?;
        }
    }
    sync_dir(path)
}

/// Syncs a directory's entries.
pub fn sync_dir(path: &Utf8Path) -> io::Result<()> {
    let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
    let dir = rustix::fs::open(path.as_std_path(), flags, Mode::empty()).map_err(|e| with_path(&e.into(), path))?;
    rustix::fs::fsync(&dir).map_err(|e| with_path(&e.into(), path))
}

/// Returns the directory that contains `path`, or `.` for a bare file name.
#[must_use]
pub fn parent_dir(path: &Utf8Path) -> &Utf8Path {
    path.parent().filter(|parent| !parent.as_str().is_empty()).unwrap_or(Utf8Path::new("."))
}

fn with_path(error: &io::Error, path: &Utf8Path) -> io::Error {
    io::Error::new(error.kind(), format!("`{path}`: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::MetadataExt;

    fn temp_dir() -> (tempfile::TempDir, Utf8PathBuf) {
        let dir = tempfile::tempdir().unwrap();
        let path = Utf8PathBuf::try_from(dir.path().to_path_buf()).unwrap();
        (dir, path)
    }

    #[test]
    fn write_replaces_content_and_mode_and_leaves_no_temporary_file() {
        let (_guard, dir) = temp_dir();
        let path = dir.join("server.key");
        write(&path, b"old", 0o644, None).unwrap();
        // A temporary file left by a crash, with a mode that would expose the key.
        write(&dir.join(".server.key.tmp"), b"torn", 0o666, None).unwrap();
        write(&path, b"new", 0o600, None).unwrap();
        assert_eq!(std::fs::read(&path).unwrap(), b"new");
        assert_eq!(std::fs::metadata(&path).unwrap().mode() & 0o7777, 0o600);
        assert_eq!(std::fs::read_dir(&dir).unwrap().count(), 1);
    }

    #[test]
    fn create_never_overwrites() {
        let (_guard, dir) = temp_dir();
        let path = dir.join("ca.key");
        create(&path, b"first", 0o600, None).unwrap();
        let error = create(&path, b"second", 0o600, None).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(std::fs::read(&path).unwrap(), b"first");
        assert_eq!(std::fs::read_dir(&dir).unwrap().count(), 1);
    }

    #[test]
    fn write_sets_the_requested_owner() {
        let (_guard, dir) = temp_dir();
        let own = std::fs::metadata(&dir).unwrap();
        // Only root can change the owner.
        let owner = if own.uid() == 0 { Owner { uid: 1, gid: 2 } } else { Owner { uid: own.uid(), gid: own.gid() } };
        let path = dir.join("server.key");
        write(&path, b"key", 0o600, Some(owner)).unwrap();
        let written = std::fs::metadata(&path).unwrap();
        assert_eq!(Owner { uid: written.uid(), gid: written.gid() }, owner);
    }

    /// mkdir in /proc always fails with ENOENT.
    #[test]
    fn private_dir_fails_if_mkdir_always_returns_enoent() {
        assert!(private_dir("/proc/e2d/data".into()).is_err());
    }

    #[test]
    fn private_dir_restricts_an_existing_directory_to_0700() {
        let dir = tempfile::tempdir().unwrap();
        let path = Utf8Path::from_path(dir.path()).unwrap().join("e2d");
        std::fs::create_dir(&path).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
        private_dir(&path).unwrap();
        assert_eq!(std::fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o700);
    }
}
