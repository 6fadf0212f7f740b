//! File operations on the data directory: private durable writes, disk usage and error classification.
//!
//! The crash-safety guarantees are those of [`e2d_support::durable`]. All calls block.

pub use e2d_support::durable::{private_dir, remove, remove_tree, rename, sync_dir, sync_tree};

use camino::Utf8Path;
use rustix::io::Errno;
use std::io;

#[doc(hidden)]
pub use crate::compat::durable::*;

/// Whether an error may be transient. A missing file, a denied permission or a wrong file type needs an operator.
#[must_use]
pub fn is_transient(error: &io::Error) -> bool {
    use io::ErrorKind::{InvalidFilename, InvalidInput, IsADirectory, NotADirectory, NotFound, PermissionDenied};
    let permanent = [NotFound, PermissionDenied, NotADirectory, IsADirectory, InvalidFilename, InvalidInput];
    // An invalid binary, or one for another platform, has no `ErrorKind`.
    let bad_binary = [Errno::NOEXEC, Errno::LIBBAD].map(|errno| Some(errno.raw_os_error()));
    !permanent.contains(&error.kind()) && !bad_binary.contains(&error.raw_os_error())
}

/// Atomically creates or replaces a file with mode 0600. Callers must serialize writes to a path.
pub fn write(path: &Utf8Path, bytes: &[u8]) -> io::Result<()> {
    e2d_support::durable::write(path, bytes, 0o600, None)
}

/// Returns the total size of the files under a directory. Unreadable entries count as zero.
#[must_use]
pub fn size_bytes(path: &Utf8Path) -> u64 {
    let entries = path.read_dir_utf8().into_iter().flatten().flatten();
    let size = |entry: camino::Utf8DirEntry| match entry.metadata() {
        Ok(found) if found.is_dir() => size_bytes(entry.path()),
        Ok(found) => found.len(),
        Err(_) => 0,
    };
    entries.map(size).fold(0, u64::saturating_add)
}

/// Returns the space available on a directory's file system.
pub fn free_bytes(dir: &Utf8Path) -> io::Result<u64> {
    let disk = rustix::fs::statvfs(dir.as_std_path())?;
    Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn write_is_private_and_leaves_no_temporary_file() {
        let dir = tempfile::tempdir().unwrap();
        let home = Utf8Path::from_path(dir.path()).unwrap().join("data/e2d");
        private_dir(&home).unwrap();
        write(&home.join("child"), b"1").unwrap();
        write(&home.join("child"), b"22").unwrap();
        assert_eq!(std::fs::read(home.join("child")).unwrap(), b"22");
        let mode = |path: &Utf8Path| std::fs::metadata(path).unwrap().permissions().mode() & 0o777;
        assert_eq!((mode(&home), mode(&home.join("child"))), (0o700, 0o600));
        assert_eq!(home.read_dir_utf8().unwrap().count(), 1);
        remove(&home.join("child")).unwrap();
        remove(&home.join("child")).unwrap();
        assert_eq!(home.read_dir_utf8().unwrap().count(), 0);
    }
}
