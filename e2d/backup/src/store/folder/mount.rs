//! Detects a store directory whose disk or share is not mounted.
//!
//! A bare mount point would look like an empty store (S2), so any `/etc/fstab` entry at or above the directory must
//! be mounted. Shares mounted by other means cannot be detected. For those, use a directory *below* the mount point,
//! which disappears with the share.

use camino::Utf8Path;
use e2d_support::mounts::{self, MOUNTINFO, Mount};
use std::path::{Path, PathBuf};

/// Paths of the configured and the actual mount table.
#[derive(Clone, Debug)]
pub(super) struct MountTables {
    /// See fstab(5).
    pub(super) wanted: PathBuf,
    /// See `proc_pid_mountinfo(5)`.
    pub(super) present: PathBuf,
}

impl Default for MountTables {
    fn default() -> Self {
        Self { wanted: "/etc/fstab".into(), present: MOUNTINFO.into() }
    }
}

impl MountTables {
    /// Returns an fstab mount point at or above `dir` that is not mounted.
    pub(super) fn unmounted_above(&self, dir: &Utf8Path) -> Option<String> {
        let wanted = std::fs::read_to_string(&self.wanted).ok()?;
        let present = std::fs::read_to_string(&self.present).ok()?;
        let real = dir.canonicalize_utf8().unwrap_or_else(|_| dir.to_owned());
        missing(&wanted, &present, &[dir, &real])
    }
}

fn missing(wanted: &str, present: &str, dirs: &[&Utf8Path]) -> Option<String> {
    let mounted: Vec<Mount> = mounts::parse(present).collect();
    wanted
        .lines()
        .filter(|line| !line.trim_start().starts_with('#'))
        .filter_map(|line| line.split_ascii_whitespace().nth(1).map(mounts::unescape))
        .filter(|point| point.starts_with('/') && point != "/")
        .find(|point| dirs.iter().any(|dir| dir.starts_with(point)) && !is_mounted(point, &mounted))
}

fn is_mounted(point: &str, mounted: &[Mount]) -> bool {
    let plain = Path::new(point);
    let real = plain.canonicalize();
    mounted
        .iter()
        .any(|at| at.point.as_std_path() == plain || real.as_ref().is_ok_and(|real| at.point.as_std_path() == real))
}

#[cfg(test)]
mod tests {
    use super::*;

    const WANTED: &str = "# <file system> <mount point>\n/dev/vda / ext4 rw 0 1\nUUID=1 none swap sw 0 0\n\
        nas:/b /mnt/backup nfs4 rw 0 0\nnas:/c /mnt/my\\040share nfs4 rw,noauto 0 0\n";

    fn ask(present: &str, dir: &str) -> Option<String> {
        missing(WANTED, present, &[Utf8Path::new(dir)])
    }

    /// S2: an unmounted share is not an empty store.
    #[test]
    fn unmounted_fstab_entry_is_detected() {
        let root = "22 1 254:0 / / rw - ext4 /dev/vda rw\n";
        assert_eq!(ask(root, "/mnt/backup").as_deref(), Some("/mnt/backup"));
        assert_eq!(ask(root, "/mnt/backup/deep/er").as_deref(), Some("/mnt/backup"));
        assert_eq!(ask(root, "/mnt/my share/x").as_deref(), Some("/mnt/my share"));
        assert_eq!(ask(root, "/mnt/backup2"), None);
        assert_eq!(ask(root, "/var/lib"), None);
    }

    #[test]
    fn mounted_fstab_entry_is_accepted() {
        let both = "22 1 254:0 / / rw - ext4 /dev/vda rw\n40 22 0:5 / /mnt/backup rw - nfs4 nas:/b rw\n\
            41 22 0:6 / /mnt/my\\040share rw - nfs4 nas:/c rw\n";
        assert_eq!((ask(both, "/mnt/backup/x"), ask(both, "/mnt/my share")), (None, None));
    }
}
