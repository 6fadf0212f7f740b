//! Lays out each package's files as an installation prefix (`bin`, `lib`, `share`), from which every format is made.

use super::elf::Elf;
use super::notices::{self, Crates};
use super::release::Release;
use crate::arch::Arch;
use crate::out;
use crate::parts::{self, EtcdVersion};
use crate::program::read;
use crate::workspace::Workspace;
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;

pub(super) const NOTICES: &str = "THIRD-PARTY-NOTICES";
pub(super) const ETCD_PACKAGE: &str = "e2d-etcd";
pub(super) const ETCD_BINARIES: [&str; 3] = ["etcd", "etcdctl", "etcdutl"];
/// e2d searches this directory of `/usr`. `bin` belongs to the distribution's etcd packages.
pub(super) const ETCD_DIRECTORY: &str = "lib/e2d/etcd";

/// A Cargo package with a binary of the same name.
pub(super) struct Product {
    name: &'static str,
    /// Units and drop-ins in `deploy/systemd`.
    units: &'static [&'static str],
    /// Other files in `deploy/systemd`, and their paths in the prefix.
    files: &'static [(&'static str, &'static str)],
    /// Files in `deploy/notices`.
    notices: &'static [&'static str],
}

pub(super) const E2D: Product = Product {
    name: "e2d",
    units: &["e2d.service", "e2d-agent.service"],
    files: &[("e2d.sysusers", "lib/sysusers.d/e2d.conf")],
    notices: &["runtime.txt"],
};

pub(super) const CONTROL_PLANE: Product = Product {
    name: "control-plane",
    units: &[
        "aws-iam-authenticator.service",
        "aws-iam-authenticator.service.d/hardening.conf",
        "containerd.service.d/control-plane.conf",
        "configure-datadog.service",
        "configure-datadog.timer",
        "control-plane-advertise.service",
        "control-plane-boot.service",
        "control-plane-join.service",
        "e2d-renew.service",
        "e2d-renew.timer",
        "kube-.service.d/hardening.conf",
        "kube-admin-ca.service",
        "kube-apiserver.service.d/log-rotation.conf",
        "kube-apiserver.service",
        "kube-controller-dns.service",
        "kube-controller-manager.service",
        "kube-drain.service",
        "kube-etcd-metrics.service",
        "kube-host-dns.service",
        "kube-node-controller.service",
        "kube-route-failover.service",
        "kube-scheduler.service",
        "kube-watchdog.service",
        "kubelet.service",
    ],
    files: &[
        ("controllers.sysusers", "lib/sysusers.d/controllers.conf"),
        ("controllers.sysctl", "lib/sysctl.d/50-controllers.conf"),
        ("containers.sysctl", "lib/sysctl.d/50-containers.conf"),
    ],
    notices: &["runtime.txt", "manifests.txt"],
};

pub(super) struct Staged {
    pub(super) name: &'static str,
    pub(super) release: Release,
    pub(super) prefix: Utf8PathBuf,
    pub(super) elf: Elf,
    pub(super) crates: Crates,
}

impl Staged {
    pub(super) fn file_stem(&self, arch: Arch) -> String {
        format!("{}-{}-{}-linux-{}", self.name, self.release.version, self.release.commit, arch.cpu())
    }
}

pub(super) struct StagedEtcd {
    pub(super) version: String,
    /// Such as `go1.25.5`. A rebuild with a newer Go has its security fixes, so apt must treat it as an upgrade.
    pub(super) compiler: String,
    pub(super) prefix: Utf8PathBuf,
}

impl Product {
    /// Stages the product in `scratch/NAME/usr`.
    pub(super) fn stage(
        &self,
        workspace: &Workspace,
        arch: Arch,
        binaries: &Utf8Path,
        scratch: &Utf8Path,
    ) -> Result<Staged> {
        let name = self.name;
        let binary = binaries.join(name);
        let elf = Elf::read(&binary)?;
        ensure!(elf.arch == arch, "{binary} is built for {}, not for {}", elf.arch.name(), arch.name());
        if let Err(error) = elf.check_portable(name) {
            out::note(&format!("warning: {error}; for portable packages, run: cargo xtask package"));
        }
        let release = Release::of(&binary, arch, &workspace.root)?;

        let prefix = scratch.join(name).join("usr");
        read(Command::new(arch.strip()).arg(&binary).arg("-o").arg(destination(&prefix, &format!("bin/{name}"))?))?;
        self.stage_help(arch, &binary, &prefix)?;

        let systemd = workspace.root.join("deploy/systemd");
        for unit in self.units {
            fs_err::copy(systemd.join(unit), destination(&prefix, &format!("lib/systemd/system/{unit}"))?)?;
        }
        for (file, path) in self.files {
            fs_err::copy(systemd.join(file), destination(&prefix, path)?)?;
        }

        let crates = Crates::of(workspace, name, arch)?;
        stage_notices(&prefix, name, "The e2d authors", &crates.notices(workspace, name, self.notices)?)?;
        for file in ["LICENSE", "CHANGELOG.md"] {
            fs_err::copy(workspace.root.join(file), destination(&prefix, &format!("share/doc/{name}/{file}"))?)?;
        }

        normalize_modes(&prefix)?;
        Ok(Staged { name, release, prefix, elf, crates })
    }

    /// Has the binary write its man pages and shell completions.
    fn stage_help(&self, arch: Arch, binary: &Utf8Path, prefix: &Utf8Path) -> Result<()> {
        let manuals = prefix.join("share/man/man1");
        read(arch.command(binary).args(["generate", "man", "--dir"]).arg(&manuals))?;
        read(Command::new("gzip").args(["--best", "--no-name", "--recursive"]).arg(&manuals))?;

        let name = self.name;
        for (shell, path) in [
            ("bash", format!("share/bash-completion/completions/{name}")),
            ("fish", format!("share/fish/vendor_completions.d/{name}.fish")),
            ("zsh", format!("share/zsh/vendor-completions/_{name}")),
        ] {
            fs_err::write(destination(prefix, &path)?, read(arch.command(binary).args(["completions", shell]))?)?;
        }
        Ok(())
    }
}

/// Stages the tested etcd in `scratch/e2d-etcd-MINOR/usr`.
pub(super) fn etcd(workspace: &Workspace, arch: Arch, minor: EtcdVersion, scratch: &Utf8Path) -> Result<StagedEtcd> {
    let built = parts::bundled_etcd(workspace, arch, minor)?;
    let prefix = scratch.join(format!("{ETCD_PACKAGE}-{}", minor.name())).join("usr");
    for name in ETCD_BINARIES {
        fs_err::copy(Utf8Path::new(&built.path).join(name), destination(&prefix.join(ETCD_DIRECTORY), name)?)?;
    }

    stage_notices(&prefix, ETCD_PACKAGE, "The etcd Authors", &notices::of_etcd(workspace, arch, minor)?)?;
    normalize_modes(&prefix)?;

    let report = read(Command::new("go").args(["version", "etcd"]).current_dir(&built.path))?;
    let compiler = report.split_whitespace().nth(1).context("go reports no version for etcd")?.to_owned();
    Ok(StagedEtcd { version: built.version, compiler, prefix })
}

fn stage_notices(prefix: &Utf8Path, package: &str, authors: &str, notices: &str) -> Result<()> {
    let directory = prefix.join("share/doc").join(package);
    fs_err::write(destination(&directory, NOTICES)?, notices)?;

    let copyright = format!("Copyright: {authors}\nLicense: Apache-2.0\nComment: See also {NOTICES}.\n");
    Ok(fs_err::write(directory.join("copyright"), copyright)?)
}

/// Makes the modes below `directory` independent of the builder's umask.
pub(super) fn normalize_modes(directory: &Utf8Path) -> Result<()> {
    read(Command::new("chmod").args(["--recursive", "u=rwX,go=rX,g-s"]).arg(directory)).map(drop)
}

/// Joins the paths, and creates the parent directory of the result.
fn destination(directory: &Utf8Path, path: &str) -> Result<Utf8PathBuf> {
    let path = directory.join(path);
    fs_err::create_dir_all(path.parent().unwrap_or(directory))?;
    Ok(path)
}
