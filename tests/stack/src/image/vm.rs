//! A stock machine with its own kernel, in qemu.
//!
//! It can reboot, but not stop and start. It has no EBS volumes, and security groups do not filter what it receives.

use anyhow::{Result, ensure};
use e2d_testkit::{Parts, repository_path};
use e2d_tests_cloud::Host;
use std::process::Command;

/// In an account with stock machines, the workers of a node group with this label are virtual machines.
pub const VM_LABEL: &str = "test-cloud/virtual-machine";

const SCRIPT: &str = "tests/stack/src/image/vm/qemu.sh";
/// Fixed files, by path.
const FILES: [(&str, &str); 3] = [
    ("etc/systemd/journald.conf", "[Journal]\nForwardToConsole=yes\nTTYPath=/dev/hvc0\n"),
    // An emulated CPU is too slow for the default timeouts, and for generating an RSA key.
    ("etc/systemd/system.conf.d/slow.conf", "[Manager]\nDefaultTimeoutStartSec=15min\nDefaultDeviceTimeoutSec=15min\n"),
    ("etc/cloud/cloud.cfg.d/91-slow.cfg", "ssh_genkeytypes: [ed25519]\n"),
];

pub(super) fn is_requested(host: &Host) -> bool {
    String::from_utf8_lossy(&host.user_data).contains(&format!("{VM_LABEL}="))
}

/// Writes the instance's own files, and returns the command that boots it.
pub(super) fn boot(host: &Host) -> Result<Command> {
    let root = Parts::locate()?.images()?.with_file_name("vm").join("root");
    ensure!(root.join("vmlinuz").exists(), "{root} has no kernel; build it: cargo xtask parts vm");

    super::stock::write_cloud_settings(host)?;
    FILES.iter().try_for_each(|(path, text)| super::write(host, path, text))?;

    let mut command = host.command("bash");
    command.arg(repository_path(SCRIPT)).arg(root).arg(host.disk.with_extension("journal.txt"));
    Ok(command)
}
