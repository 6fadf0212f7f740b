//! Builds the root file systems of test machines with `tests/parts/machine/make.sh`, and their container runtime.

use super::golang::{self, build_if_stale};
use super::lock::Lock;
use super::{Installed, debian};
use crate::out;
use crate::program::{read, run};
use crate::workspace::Workspace;
use anyhow::Result;
use std::process::Command;

/// Debian 12 and 13 with a container runtime, and Debian 13 with cloud-init.
const ROOTS: [&str; 3] = ["bookworm", "trixie", "stock"];

/// The container runtime, in the versions of `deploy/aws/pins.txt`.
const RUNTIME: [golang::Module<'_>; 3] = [
    (
        "containerd",
        &[
            ("containerd", "github.com/containerd/containerd/v2/cmd/containerd"),
            ("containerd-shim-runc-v2", "github.com/containerd/containerd/v2/cmd/containerd-shim-runc-v2"),
            ("ctr", "github.com/containerd/containerd/v2/cmd/ctr"),
        ],
    ),
    ("runc", &[("runc", "-tags=seccomp github.com/opencontainers/runc")]),
    (
        "cni-plugins",
        &[
            ("host-local", "github.com/containernetworking/plugins/plugins/ipam/host-local"),
            ("loopback", "github.com/containernetworking/plugins/plugins/main/loopback"),
            ("portmap", "github.com/containernetworking/plugins/plugins/meta/portmap"),
            ("ptp", "github.com/containernetworking/plugins/plugins/main/ptp"),
        ],
    ),
];

pub(super) fn install(workspace: &Workspace) -> Result<Installed> {
    debian::install("mmdebstrap", || true, &["mmdebstrap"])?;
    debian::install("systemd-nspawn", || true, &["systemd-container"])?;
    debian::install("pgrep", || true, &["procps"])?;
    debian::install("mkfs.ext4", || true, &["e2fsprogs"])?;
    let has_seccomp = || read(Command::new("pkg-config").arg("libseccomp")).is_ok();
    debian::install("pkg-config", has_seccomp, &["pkg-config", "libseccomp-dev"])?;
    let script = workspace.root.join("tests/parts/machine/make.sh");
    let inputs = [
        golang::build_all(workspace, &RUNTIME)?,
        fs_err::read_to_string(workspace.root.join("deploy/aws/host/containerd.service"))?,
        fs_err::read_to_string(&script)?,
    ];
    let dir = workspace.parts().join("machine");
    let _lock = Lock::acquire(&dir)?;
    build_if_stale(&dir, &inputs.concat(), || {
        out::note("building the test machine images (about four minutes)");
        ROOTS.iter().try_for_each(|root| run(Command::new("sh").args([&script, &workspace.parts()]).arg(root)))
    })?;
    let usage = "called by tests, in systemd-nspawn";
    Ok(Installed { name: "machine".into(), version: ROOTS.join(", "), path: dir.into(), usage })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_machines_run_the_pinned_runtime() {
        let root = "..";
        let pins = fs_err::read_to_string(format!("{root}/deploy/aws/pins.txt")).unwrap();
        for (name, binaries) in RUNTIME {
            let modules = fs_err::read_to_string(format!("{root}/tests/parts/{name}/go.mod")).unwrap();
            let package = binaries[0].1.rsplit(' ').next().unwrap();
            let mut required = modules.lines().filter_map(|line| line.trim().split_once(' '));
            let (_, version) = required.find(|(module, _)| package.starts_with(module)).unwrap();
            let release = format!("/download/{}/", version.trim_end_matches(" // indirect"));
            let pin = pins.lines().find(|line| line.starts_with(&format!("{name} "))).unwrap();
            assert!(pin.contains(&release), "tests/parts/{name} builds {version}, but the pin is {pin}");
        }
    }
}
