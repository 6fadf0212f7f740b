//! Gives a machine a disk like a default gp3 volume, and a memory limit.
//!
//! The disk is a loop device on a file that nbdkit serves from memory at a limited rate, so that etcd's fsyncs queue
//! behind other writes as they do on a real device. A throttle of a cgroup would have no such queue.

use crate::machines::Machines;
use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{Process, run_command, wait_for};
use std::process::Command;
use std::time::Duration;

const DISK_SIZE: &str = "8G";
/// 125 MiB/s in bits a second, as nbdkit takes it.
const RATE: &str = "rate=1000M";
/// With a smaller readahead, etcd stalls past its request timeout when it remaps the growing database.
const QUEUE: [(&str, &str); 3] = [("max_sectors_kb", "256"), ("nr_requests", "64"), ("read_ahead_kb", "2560")];
const DEFAULT_READAHEAD_KB: &str = "128";
const TIMEOUT: Duration = Duration::from_secs(30);

/// Dropping it removes the disk and the cgroup. The machine's processes must have exited by then.
pub(super) struct Hardware {
    /// A tmpfs with the disk's image.
    dir: Utf8PathBuf,
    server: Option<Process>,
    device: Option<String>,
    cgroup: Option<Utf8PathBuf>,
}

impl Hardware {
    /// The disk holds the data directories of e2d and of a plain etcd.
    pub(super) fn attach(machines: &mut Machines<'_>, n: u8, memory_gib: u64) -> Result<Self> {
        let name = format!("e2d-bench-{}-{n}", std::process::id());
        let dir = Utf8PathBuf::try_from(std::env::temp_dir())?.join(&name);
        fs_err::create_dir(&dir)?;
        let mut hardware = Self { dir, server: None, device: None, cgroup: None };

        let disk = hardware.mount_disk()?;
        for (name, link) in [("e2d", machines.data_dir(n)), ("etcd", machines.plain_data_dir(n))] {
            fs_err::create_dir(disk.join(name))?;
            std::os::unix::fs::symlink(disk.join(name), link)?;
        }

        let (parent, limit_file) = memory_hierarchy()?;
        let cgroup = hardware.cgroup.insert(parent.join(name));
        fs_err::create_dir(&*cgroup)?;
        fs_err::write(cgroup.join(limit_file), (memory_gib << 30).to_string())?;
        machines.set_cgroup(n, cgroup.clone());
        Ok(hardware)
    }

    /// Gives the disk Linux's default readahead, once the database has its size.
    pub(super) fn use_default_readahead(&self) -> Result<()> {
        set_queue(self.device.as_ref().context("no disk")?, "read_ahead_kb", DEFAULT_READAHEAD_KB)
    }

    fn mount_disk(&mut self) -> Result<Utf8PathBuf> {
        let dir = self.dir.clone();
        run(&["mount", "-t", "tmpfs", "-o", &format!("size={DISK_SIZE}"), "none", dir.as_str()])?;
        let [image, fuse, disk] = ["image", "fuse", "disk"].map(|name| dir.join(name));
        fs_err::create_dir(&fuse)?;
        fs_err::create_dir(&disk)?;
        run(&["truncate", "--size", DISK_SIZE, image.as_str()])?;

        // Like EBS, the disk has no volatile cache to flush.
        let volume = fuse.join("volume");
        let mut server = Command::new("nbdfuse");
        server.args([
            volume.as_str(),
            "--command",
            "nbdkit",
            "-s",
            "--exit-with-parent",
            "--filter=rate",
            "--filter=fua",
        ]);
        server.args(["file", image.as_str(), RATE, "burstiness=0.05", "fuamode=discard"]);
        self.server = Some(Process::spawn("disk", &mut server, &dir.join("server.log"))?);
        wait_for(TIMEOUT, "nbdfuse to serve the disk", || fs_err::metadata(&volume))?;

        let device = run(&["losetup", "--find", "--show", "--direct-io=on", volume.as_str()])?;
        let device = self.device.insert(device.trim().to_owned());
        for (setting, value) in QUEUE {
            set_queue(device, setting, value)?;
        }

        run(&["mkfs.ext4", "-q", "-E", "nodiscard,lazy_itable_init=0", "-N", "8192", device])?;
        run(&["mount", device, disk.as_str()])?;
        Ok(disk)
    }
}

impl Drop for Hardware {
    fn drop(&mut self) {
        // Each step fails harmlessly if the setup did not get that far.
        let _ = run(&["umount", self.dir.join("disk").as_str()]);
        if let Some(device) = &self.device {
            let _ = run(&["losetup", "--detach", device]);
        }
        if self.server.is_some() {
            let _ = wait_for(TIMEOUT, "the loop device to close", || run(&["umount", self.dir.join("fuse").as_str()]));
        }

        drop(self.server.take());
        let _ = run(&["umount", "--lazy", self.dir.as_str()]);
        for dir in [Some(&self.dir), self.cgroup.as_ref()].into_iter().flatten() {
            let _ = fs_err::remove_dir(dir);
        }
    }
}

fn set_queue(device: &str, setting: &str, value: &str) -> Result<()> {
    Ok(fs_err::write(format!("/sys/block/{}/queue/{setting}", device.trim_start_matches("/dev/")), value)?)
}

/// Returns the cgroup in which to create one with a memory limit, and the name of that limit's file.
fn memory_hierarchy() -> Result<(Utf8PathBuf, &'static str)> {
    let root = Utf8Path::new("/sys/fs/cgroup");

    // In version 2, a cgroup that has processes cannot have children with limits.
    if let Ok(controllers) = fs_err::read_to_string(root.join("cgroup.subtree_control")) {
        ensure!(controllers.contains("memory"), "{root} does not delegate the memory controller");
        return Ok((root.to_owned(), "memory.max"));
    }

    let memberships = fs_err::read_to_string("/proc/self/cgroup")?;
    let own = memberships.lines().find_map(|line| line.split_once(":memory:/")).context("no memory cgroup")?.1;
    Ok((root.join("memory").join(own), "memory.limit_in_bytes"))
}

fn run(words: &[&str]) -> Result<String> {
    run_command(Command::new(words[0]).args(&words[1..]))
}
