//! Finds the disk that backs a directory, using the mount table.
//!
//! The device node may be missing, because a hardened service has a private `/dev`. Devices are therefore compared by
//! major and minor number, resolved through `/sys` for kernel names and udev's database for symbolic links. For file
//! systems with synthetic numbers, such as btrfs, the mount source is used. A multi-device file system matches only
//! the device in the mount table.

use camino::{Utf8Path, Utf8PathBuf};
use e2d_support::mounts::{self, MOUNTINFO, device_numbers};
use rustix::fs::{AtFlags, CWD, StatxFlags};
use std::fmt;
use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt};

/// A device's major and minor number.
type Numbers = (u32, u32);

/// The block device or network share that backs a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Disk {
    source: String,
    numbers: Numbers,
}

impl fmt::Display for Disk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.source)
    }
}

impl Disk {
    /// Finds the disk of an existing directory.
    pub fn of(dir: &Utf8Path) -> io::Result<Self> {
        let table = std::fs::read(MOUNTINFO)?;
        let found = rustix::fs::statx(CWD, dir.as_std_path(), AtFlags::empty(), StatxFlags::MNT_ID)?;
        // Linux 5.8 and newer report the mount ID.
        let mount =
            StatxFlags::from_bits_retain(found.stx_mask).contains(StatxFlags::MNT_ID).then_some(found.stx_mnt_id);
        let found = find(&String::from_utf8_lossy(&table), mount, &dir.canonicalize_utf8()?);
        found.ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, format!("no mount found for `{dir}`")))
    }

    /// Returns whether `device` is a path to this disk's block device.
    #[must_use]
    pub fn is(&self, device: &Utf8Path) -> bool {
        self.is_by(&DeviceResolver::default(), device)
    }

    fn is_by(&self, resolver: &DeviceResolver, device: &Utf8Path) -> bool {
        let source = Utf8Path::new(&self.source);
        match resolver.numbers(device) {
            Some(wanted) => wanted == self.numbers || resolver.numbers(source) == Some(wanted),
            // The name cannot be resolved, so compare it with the mount source.
            None => device == source,
        }
    }
}

/// Finds a directory's mount by ID, or else by longest path prefix. Of stacked mounts, the last wins.
fn find(table: &str, mount: Option<u64>, dir: &Utf8Path) -> Option<Disk> {
    let mut mounts = mounts::parse(table);
    let found = match mount {
        Some(id) => mounts.find(|mount| mount.id == id),
        None => mounts.filter(|mount| dir.starts_with(&mount.point)).max_by_key(|mount| mount.point.as_str().len()),
    };
    found.map(|mount| Disk { source: mount.source, numbers: mount.device })
}

/// Resolves a block device's path to its major and minor number, through sysfs and udev's database.
struct DeviceResolver {
    /// sysfs: one directory per device, with its numbers in a file.
    kernel: Utf8PathBuf,
    /// udev: one file per device, named `bMAJOR:MINOR`, with a line for each link.
    links: Utf8PathBuf,
}

impl Default for DeviceResolver {
    fn default() -> Self {
        Self { kernel: "/sys/class/block".into(), links: "/run/udev/data".into() }
    }
}

impl DeviceResolver {
    /// Resolves a device's numbers, even if its device node is missing.
    fn numbers(&self, device: &Utf8Path) -> Option<Numbers> {
        if let Ok(node) = std::fs::metadata(device)
            && node.file_type().is_block_device()
        {
            return Some((rustix::fs::major(node.rdev()), rustix::fs::minor(node.rdev())));
        }
        let name = device.strip_prefix("/dev").ok()?;
        let known = std::fs::read_to_string(self.kernel.join(name.as_str().replace('/', "!")).join("dev"));
        known.ok().and_then(|text| device_numbers(&text)).or_else(|| self.linked(name))
    }

    fn linked(&self, name: &Utf8Path) -> Option<Numbers> {
        let link = format!("S:{name}");
        let has_link =
            |path: &Utf8Path| std::fs::read_to_string(path).is_ok_and(|text| text.lines().any(|line| line == link));
        let entries = self.links.read_dir_utf8().ok()?.filter_map(Result::ok);
        let mut devices = entries.filter(|entry| entry.file_name().starts_with('b'));
        let found = devices.find(|entry| has_link(entry.path()))?;
        device_numbers(found.file_name().strip_prefix('b')?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TABLE: &str = "\
27 1 254:0 / / rw,relatime - ext4 /dev/vda rw,discard
28 27 0:25 / /dev rw,nosuid shared:2 master:1 - tmpfs tmpfs rw,size=4k
40 27 259:3 / /var/lib/etcd rw,relatime shared:7 - xfs /dev/nvme1n1p3 rw
41 27 0:44 /@etcd /srv/a\\040b rw,relatime - btrfs /dev/nvme2n1 rw,subvol=/@etcd
42 40 253:1 / /var/lib/etcd/data rw,relatime - ext4 /dev/mapper/data-etcd rw
43 27 0:50 / /mnt rw - nfs 10.0.0.1:/backups rw
";

    fn disk(id: u64) -> Disk {
        find(TABLE, Some(id), "/".into()).unwrap()
    }

    #[test]
    fn directory_resolves_to_its_enclosing_mount() {
        for (dir, source) in [
            ("/srv", "/dev/vda"),
            ("/var/lib/etcd", "/dev/nvme1n1p3"),
            ("/var/lib/etcd-old", "/dev/vda"),
            ("/var/lib/etcd/data/member", "/dev/mapper/data-etcd"),
            ("/srv/a b/data", "/dev/nvme2n1"),
        ] {
            assert_eq!(find(TABLE, None, dir.into()).unwrap().to_string(), source, "{dir}");
        }
        assert_eq!(find(TABLE, Some(43), "/srv".into()).unwrap().to_string(), "10.0.0.1:/backups");
        assert_eq!(find(TABLE, Some(99), "/srv".into()), None);
        assert_eq!(find("", None, "/srv".into()), None);
        assert!(Disk::of("/proc/self".into()).unwrap().to_string().contains("proc"));
    }

    /// A device path is matched even if its node and symbolic links are missing from `/dev`.
    #[test]
    fn device_matches_by_number_kernel_name_or_udev_link() {
        let dir = tempfile::tempdir().unwrap();
        let root = Utf8Path::from_path(dir.path()).unwrap();
        let resolver = DeviceResolver { kernel: root.join("block"), links: root.join("data") };
        for (name, numbers) in
            [("nvme9n1p3", "259:3"), ("nvme9n2", "259:9"), ("dm-1", "253:1"), ("cciss!c0d0", "104:0")]
        {
            std::fs::create_dir_all(resolver.kernel.join(name)).unwrap();
            std::fs::write(resolver.kernel.join(name).join("dev"), format!("{numbers}\n")).unwrap();
        }
        std::fs::create_dir(&resolver.links).unwrap();
        std::fs::write(resolver.links.join("b253:1"), "S:mapper/none-etcd\nS:disk/by-uuid/none-7\nE:DM_NAME=x\n")
            .unwrap();
        std::fs::write(resolver.links.join("c1:3"), "S:disk/by-uuid/none-8\n").unwrap();
        let is = |disk: &Disk, device: &str| disk.is_by(&resolver, device.into());
        let on = |source: &str, numbers| Disk { source: source.to_owned(), numbers };

        assert!(is(&on("/dev/root", (259, 3)), "/dev/nvme9n1p3"), "matches by major and minor number");
        assert!(is(&on("/dev/root", (104, 0)), "/dev/cciss/c0d0"));
        assert!(!is(&on("/dev/nvme9n1p3", (259, 3)), "/dev/nvme9n2"));
        let mapped = on("/dev/mapper/none-etcd", (253, 1));
        for name in ["/dev/mapper/none-etcd", "/dev/dm-1", "/dev/disk/by-uuid/none-7"] {
            assert!(is(&mapped, name), "{name}");
        }
        let btrfs = on("/dev/nvme9n2", (0, 44));
        assert!(is(&btrfs, "/dev/nvme9n2") && !is(&btrfs, "/dev/nvme9n1p3"));
        assert!(is(&on("/dev/mapper/none-etcd", (0, 44)), "/dev/disk/by-uuid/none-7"), "matches by mount source");
        assert!(is(&on("/dev/none", (1, 1)), "/dev/none"), "an unresolvable device matches by path");
        for unknown in ["/dev/disk/by-uuid/none-8", "/dev/none-at-all", "/etc/passwd"] {
            assert!(!is(&mapped, unknown), "{unknown}");
        }
        assert!(!is(&disk(43), "/dev/nvme9n2") && !is(&disk(28), "/dev/nvme9n2"));
    }
}
