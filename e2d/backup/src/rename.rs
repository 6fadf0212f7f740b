//! Renames a file without overwriting the target.

use rustix::fs::{AtFlags, RenameFlags};
use rustix::io::Errno;
use std::os::fd::OwnedFd;

/// Renames a file. If the target exists, leaves it unchanged and fails with [`Errno::EXIST`].
pub(crate) fn rename_no_replace(from: &OwnedFd, old: &str, to: &OwnedFd, new: &str) -> rustix::io::Result<()> {
    match rustix::fs::renameat_with(from, old, to, new, RenameFlags::NOREPLACE) {
        // Some file systems, including NFS, do not support this flag.
        Err(Errno::INVAL | Errno::NOSYS | Errno::OPNOTSUPP) => link_and_unlink(from, old, to, new),
        renamed => renamed,
    }
}

/// Emulates the rename with `link` and `unlink`. A crash in between leaves both names.
fn link_and_unlink(from: &OwnedFd, old: &str, to: &OwnedFd, new: &str) -> rustix::io::Result<()> {
    let file = |dir, name| rustix::fs::statat(dir, name, AtFlags::SYMLINK_NOFOLLOW);
    let file = |dir, name| file(dir, name).map(|stat| (stat.st_dev, stat.st_ino));
    match rustix::fs::linkat(from, old, to, new, AtFlags::empty()) {
        // A network file system may have created the link, lost the reply and retried.
        Err(Errno::EXIST) if file(from, old).is_ok_and(|ours| file(to, new) == Ok(ours)) => {}
        linked => linked?,
    }
    let _ = rustix::fs::unlinkat(from, old, AtFlags::empty());
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs::{self, File};

    /// Covers the `link` fallback too. A network file system's retry after a lost reply must not look like a conflict.
    #[test]
    fn rename_never_overwrites_and_tolerates_a_retry() {
        type Rename = fn(&OwnedFd, &str, &OwnedFd, &str) -> rustix::io::Result<()>;
        let both: [Rename; 2] = [rename_no_replace, link_and_unlink];
        for rename in both {
            let dir = tempfile::tempdir().unwrap();
            let (open, path) = (|| OwnedFd::from(File::open(dir.path()).unwrap()), |name| dir.path().join(name));
            fs::write(path("first"), "first").unwrap();
            fs::write(path("second"), "second").unwrap();
            rename(&open(), "first", &open(), "object").unwrap();
            assert_eq!(rename(&open(), "second", &open(), "object"), Err(Errno::EXIST));
            fs::hard_link(path("object"), path("first")).unwrap();
            link_and_unlink(&open(), "first", &open(), "object").unwrap();
            assert_eq!(fs::read(path("object")).unwrap(), b"first");
            assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 2, "the rename left its source file behind");
        }
    }
}
