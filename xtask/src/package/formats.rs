//! Writes staged prefixes as tarballs, Debian packages and an RPM.

use super::stage::{ETCD_BINARIES, ETCD_DIRECTORY, ETCD_PACKAGE, NOTICES, normalize_modes};
use super::{Job, Staged};
use crate::program::read;
use anyhow::{Context, Result};
use camino::Utf8Path;
use std::process::Command;

pub(super) fn tarball(job: &Job<'_>, product: &Staged) -> Result<()> {
    let stem = product.file_stem(job.arch);
    let mut tar = tar(job, &format!("{stem}.tar.gz"));
    tar.arg(format!("--transform=s,^,{stem}/,")).args(["bin", "lib", "share"]);
    read(tar.current_dir(&product.prefix)).map(drop)
}

/// Writes e2d and etcd as one flat directory. The suffix is `.tgz`, so that `e2d-*.tar.gz` matches only the tarball.
pub(super) fn bundle(job: &Job<'_>) -> Result<()> {
    let release = &job.e2d.release;
    let cpu = job.arch.cpu();
    let stem = format!("e2d-bundle-{}-{}-etcd-{}-linux-{cpu}", release.version, release.commit, job.etcd.version);
    let directory = job.scratch.join(&stem);
    fs_err::create_dir(&directory)?;

    fs_err::hard_link(job.e2d.prefix.join("bin/e2d"), directory.join("e2d"))?;
    for name in ["LICENSE", "CHANGELOG.md", NOTICES] {
        fs_err::hard_link(job.e2d.prefix.join("share/doc/e2d").join(name), directory.join(name))?;
    }

    for name in ETCD_BINARIES {
        fs_err::hard_link(job.etcd.prefix.join(ETCD_DIRECTORY).join(name), directory.join(name))?;
    }
    // e2d recognizes a bundle by this file, and then prefers its etcd to one in PATH.
    let notices = job.etcd.prefix.join("share/doc").join(ETCD_PACKAGE).join(NOTICES);
    fs_err::hard_link(notices, directory.join(format!("etcd.{NOTICES}")))?;

    read(tar(job, &format!("{stem}.tgz")).arg(&stem).current_dir(&job.scratch)).map(drop)
}

fn tar(job: &Job<'_>, name: &str) -> Command {
    let mut tar = Command::new("tar");
    tar.args(["--create", "--sort=name", "--owner=0", "--group=0", "--mode=u=rwX,go=rX"]);
    tar.arg(format!("--use-compress-program=gzip -{}", gzip_level(job)));
    tar.arg("--file").arg(job.output.join(name));
    tar
}

fn gzip_level(job: &Job<'_>) -> u8 {
    if job.is_debug { 1 } else { 6 }
}

/// Packages `prefix` with the control file and scripts in `deploy/debian/NAME`. `libraries` join its dependencies.
pub(super) fn deb(job: &Job<'_>, name: &str, version: &str, prefix: &Utf8Path, libraries: &[String]) -> Result<()> {
    let root = prefix.parent().context("the prefix has no parent")?;
    let metadata = root.join("DEBIAN");
    let source = job.workspace.root.join("deploy/debian").join(name);
    read(Command::new("cp").arg("--recursive").arg(source).arg(&metadata))?;

    let usage = read(Command::new("du").args(["--summarize", "--apparent-size", "-k"]).arg(prefix))?;
    let kibibytes = usage.split_whitespace().next().context("du printed no size")?;
    let libraries: String = libraries.iter().flat_map(|library| [library.as_str(), ", "]).collect();
    let control = metadata.join("control");
    let text = fs_err::read_to_string(&control)?
        .replace("${version}", version)
        .replace("${architecture}", job.arch.name())
        .replace("${size}", kibibytes)
        .replace("${libraries}, ", &libraries);
    fs_err::write(&control, text)?;
    normalize_modes(root)?;

    // Name the compressor, because Ubuntu's default differs from Debian's.
    let compression = if job.is_debug { ["-Zgzip", "-z1"] } else { ["-Zxz", "-z6"] };
    let mut dpkg = Command::new("dpkg-deb");
    dpkg.arg("--root-owner-group").args(compression).arg("--build").arg(root).arg(&job.output);
    read(&mut dpkg).map(drop)
}

/// Packages e2d with `deploy/rpm/e2d.spec`. rpmbuild takes the library dependencies from the binary.
pub(super) fn rpm(job: &Job<'_>) -> Result<()> {
    let macros = [
        format!("e2d_version {}", job.e2d.release.package_version()),
        format!("e2d_prefix {}", job.e2d.prefix),
        format!("_topdir {}/rpm", job.scratch),
        format!("_dbpath {}/rpm/db", job.scratch),
        format!("_rpmdir {}", job.output),
        "_rpmfilename %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm".to_owned(),
        format!("_binary_payload w{}.gzdio", gzip_level(job)),
    ];

    let mut rpmbuild = Command::new("rpmbuild");
    rpmbuild.args(["-bb", "--target", &format!("{}-linux", job.arch.cpu())]);
    for definition in &macros {
        rpmbuild.args(["--define", definition]);
    }
    read(rpmbuild.arg(job.workspace.root.join("deploy/rpm/e2d.spec"))).map(drop)
}
