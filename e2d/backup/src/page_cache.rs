//! Predicts whether the kernel will write a short-lived file to disk.

use camino::Utf8Path;

/// The smallest page size. With larger pages the threshold is underestimated, which only starts writeback sooner.
const PAGE_BYTES: u64 = 4096;

/// The files of one version of cgroups.
struct Hierarchy {
    /// The second field of its line in `/proc/self/cgroup`.
    controller: &'static str,
    mount_point: &'static str,
    limits: &'static [&'static str],
    /// The entry of `memory.stat` for the memory that cannot hold files.
    anonymous: &'static str,
}

const HIERARCHIES: [Hierarchy; 2] = [
    Hierarchy {
        controller: "",
        mount_point: "sys/fs/cgroup",
        limits: &["memory.max", "memory.high"],
        anonymous: "anon",
    },
    Hierarchy {
        controller: "memory",
        mount_point: "sys/fs/cgroup/memory",
        limits: &["memory.limit_in_bytes"],
        anonymous: "total_rss",
    },
];

/// Returns whether this much dirty data stays below the threshold for background writeback. `false` if unknown.
pub(crate) fn can_hold(bytes: u64) -> bool {
    threshold_bytes(Utf8Path::new("/")).is_some_and(|threshold| bytes < threshold)
}

/// A cgroup with a memory limit has its share of the machine's threshold (Linux `mm/page-writeback.c`).
fn threshold_bytes(root: &Utf8Path) -> Option<u64> {
    let threshold = read_entry(&root.join("proc/vmstat"), "nr_dirty_background_threshold")?.checked_mul(PAGE_BYTES)?;
    let Some(room_bytes) = HIERARCHIES.iter().filter_map(|hierarchy| hierarchy.room_bytes(root)).min() else {
        return Some(threshold);
    };

    let machine_bytes = read_entry(&root.join("proc/meminfo"), "MemTotal:")?.checked_mul(1024)?;
    let share = u128::from(threshold) * u128::from(room_bytes.min(machine_bytes));
    u64::try_from(share.checked_div(machine_bytes.into())?).ok()
}

impl Hierarchy {
    /// Returns how much memory the limits of this process's cgroup and its ancestors leave for files.
    fn room_bytes(&self, root: &Utf8Path) -> Option<u64> {
        let memberships = std::fs::read_to_string(root.join("proc/self/cgroup")).ok()?;
        let path = memberships.lines().find_map(|line| {
            let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
            controllers.split(',').any(|name| name == self.controller).then(|| path.trim_start_matches('/'))
        })?;

        // A container may see its own cgroup at the mount point, and nothing at its path.
        let cgroups = Utf8Path::new(path).ancestors().map(|path| root.join(self.mount_point).join(path));
        cgroups.filter_map(|cgroup| self.room_in(&cgroup)).min()
    }

    fn room_in(&self, cgroup: &Utf8Path) -> Option<u64> {
        let read_limit = |name: &&str| std::fs::read_to_string(cgroup.join(name)).ok()?.trim().parse::<u64>().ok();
        let limit = self.limits.iter().filter_map(read_limit).min()?;
        Some(limit.saturating_sub(read_entry(&cgroup.join("memory.stat"), self.anonymous).unwrap_or(0)))
    }
}

/// Reads the number after `name` in a file with one name on each line.
fn read_entry(path: &Utf8Path, name: &str) -> Option<u64> {
    let text = std::fs::read_to_string(path).ok()?;
    text.lines().find_map(|line| {
        let mut words = line.split_whitespace();
        (words.next()? == name).then(|| words.next()?.parse().ok())?
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const GIB: u64 = 1 << 30;

    /// Returns the threshold with these files, on a machine of 40 GiB whose own is 4 GiB.
    fn threshold_with(files: &[(&str, &str)]) -> Option<u64> {
        let directory = tempfile::tempdir().unwrap();
        let root = Utf8Path::from_path(directory.path()).unwrap();
        let machine = [
            ("proc/vmstat", "nr_dirty 7\nnr_dirty_background_threshold 1048576\n"),
            ("proc/meminfo", "MemTotal:       41943040 kB\n"),
        ];

        for (path, text) in machine.iter().chain(files) {
            std::fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
            std::fs::write(root.join(path), text).unwrap();
        }
        threshold_bytes(root)
    }

    #[test]
    fn writeback_threshold_is_between_a_page_and_a_petabyte() {
        assert!(can_hold(4096));
        assert!(!can_hold(1 << 50));
    }

    #[test]
    fn a_cgroup_without_a_limit_has_the_threshold_of_the_machine() {
        let files = [("proc/self/cgroup", "0::/e2d.service\n"), ("sys/fs/cgroup/e2d.service/memory.max", "max\n")];

        assert_eq!(threshold_with(&files), Some(4 * GIB));
    }

    #[test]
    fn the_tightest_limit_of_any_ancestor_scales_the_threshold() {
        let files = [
            ("proc/self/cgroup", "0::/pod/container\n"),
            ("sys/fs/cgroup/pod/container/memory.max", "8589934592\n"),
            ("sys/fs/cgroup/pod/memory.max", "3221225472\n"),
            ("sys/fs/cgroup/pod/memory.stat", "anon_thp 0\nanon 1073741824\n"),
        ];

        assert_eq!(threshold_with(&files), Some(2 * GIB / 10));
    }

    #[test]
    fn a_container_of_cgroup_v1_finds_its_limit_at_the_mount_point() {
        let files = [
            ("proc/self/cgroup", "5:cpu,cpuacct:/docker/1f\n4:memory:/docker/1f\n"),
            ("sys/fs/cgroup/memory/memory.limit_in_bytes", "2147483648\n"),
        ];

        assert_eq!(threshold_with(&files), Some(2 * GIB / 10));
    }
}
