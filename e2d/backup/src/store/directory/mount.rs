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
    pub(super) fstab: PathBuf,
    /// See `proc_pid_mountinfo(5)`.
    pub(super) mountinfo: PathBuf,
}

impl Default for MountTables {
    fn default() -> Self {
        Self { fstab: "/etc/fstab".into(), mountinfo: MOUNTINFO.into() }
    }
}

impl MountTables {
    /// Returns an fstab mount point at or above `dir` that is not mounted.
    pub(super) fn unmounted_above(&self, dir: &Utf8Path) -> Option<String> {
        let fstab = std::fs::read_to_string(&self.fstab).ok()?;
        let mountinfo = std::fs::read_to_string(&self.mountinfo).ok()?;
        let real = dir.canonicalize_utf8().unwrap_or_else(|_| dir.to_owned());
        find_unmounted(&fstab, &mountinfo, &[dir, &real])
    }
}

fn find_unmounted(fstab: &str, mountinfo: &str, dirs: &[&Utf8Path]) -> Option<String> {
    let mounted: Vec<Mount> = mounts::parse(mountinfo).collect();
    fstab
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

    const FSTAB: &str = "# <file system> <mount point>\n/dev/vda / ext4 rw 0 1\nUUID=1 none swap sw 0 0\n\
        nas:/b /mnt/backup nfs4 rw 0 0\nnas:/c /mnt/my\\040share nfs4 rw,noauto 0 0\n";

    fn unmounted(mountinfo: &str, dir: &str) -> Option<String> {
        find_unmounted(FSTAB, mountinfo, &[Utf8Path::new(dir)])
    }

    /// S2: an unmounted share is not an empty store.
    #[test]
    fn unmounted_fstab_entry_is_detected() {
        let root = "22 1 254:0 / / rw - ext4 /dev/vda rw\n";
        assert_eq!(unmounted(root, "/mnt/backup").as_deref(), Some("/mnt/backup"));
        assert_eq!(unmounted(root, "/mnt/backup/deep/er").as_deref(), Some("/mnt/backup"));
        assert_eq!(unmounted(root, "/mnt/my share/x").as_deref(), Some("/mnt/my share"));
        assert_eq!(unmounted(root, "/mnt/backup2"), None);
        assert_eq!(unmounted(root, "/var/lib"), None);
    }

    #[test]
    fn mounted_fstab_entry_is_accepted() {
        let both = "22 1 254:0 / / rw - ext4 /dev/vda rw\n40 22 0:5 / /mnt/backup rw - nfs4 nas:/b rw\n\
            41 22 0:6 / /mnt/my\\040share rw - nfs4 nas:/c rw\n";
        assert_eq!((unmounted(both, "/mnt/backup/x"), unmounted(both, "/mnt/my share")), (None, None));
    }
}
