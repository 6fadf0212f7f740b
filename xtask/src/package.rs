//! `cargo xtask package`: builds the release artifacts for one architecture, or only those of one product.
//!
//! The packages' metadata and scripts are in `deploy/debian` and `deploy/rpm`.

mod artifacts;
mod compile;
mod elf;
mod formats;
mod image;
mod notices;
mod release;
mod sbom;
mod stage;

use crate::arch::Arch;
use crate::out;
use crate::parts::{self, EtcdVersion, Part};
use crate::phases::Phases;
use crate::workspace::Workspace;
use anyhow::{Context, Result};
use camino::{Utf8Path, Utf8PathBuf};
use elf::Elf;
use stage::{ETCD_PACKAGE, NOTICES, Staged, StagedEtcd};
use std::process::ExitCode;

pub(crate) use compile::{BINARIES, release as compile_release};

/// A release has an image of e2d for each, because a restore drill needs etcd of the cluster's minor version.
/// 3.4 has no etcdutl, and no Go module in `tests/parts`.
pub(crate) const IMAGE_MINORS: [EtcdVersion; 3] = [EtcdVersion::V3_5, EtcdVersion::V3_6, EtcdVersion::V3_7];

#[derive(clap::Args)]
pub(crate) struct Options {
    /// Builds only what you need to run this product, with the default etcd [default: every release artifact].
    #[arg(long = "for", value_name = "PRODUCT")]
    product: Option<Product>,
    /// The architecture to build for. Defaults to this machine's, or to that of --binaries.
    #[arg(long)]
    arch: Option<Arch>,
    /// Packages the existing binaries in DIR, such as target/debug, into DIR/packages.
    #[arg(long, value_name = "DIR")]
    binaries: Option<Utf8PathBuf>,
}

#[derive(Clone, Copy, clap::ValueEnum)]
enum Product {
    /// The packages of e2d and etcd, and one image.
    E2d,
    /// The same, and the packages and image of control-plane.
    ControlPlane,
}

/// What a run builds besides the packages of e2d and the default etcd, and their image.
struct Scope {
    has_control_plane: bool,
    /// These ship only in images.
    other_etcds: Vec<EtcdVersion>,
}

impl Options {
    fn scope(&self) -> Scope {
        // Tests package existing binaries often, so those get an image only with the default etcd.
        let is_release = self.product.is_none() && self.binaries.is_none();
        let other_etcds = IMAGE_MINORS.into_iter().filter(|minor| is_release && *minor != EtcdVersion::DEFAULT);

        Scope { has_control_plane: !matches!(self.product, Some(Product::E2d)), other_etcds: other_etcds.collect() }
    }
}

/// What the artifacts of one run are made from.
struct Job<'a> {
    workspace: &'a Workspace,
    arch: Arch,
    /// Collects the artifacts. They replace the previous ones only when all are written.
    output: Utf8PathBuf,
    scratch: Utf8PathBuf,
    /// Development binaries are large and packaged only for tests, so they get the fastest compression.
    is_debug: bool,
    e2d: Staged,
    control_plane: Option<Staged>,
    etcd: StagedEtcd,
    other_etcds: Vec<StagedEtcd>,
}

impl Job<'_> {
    fn products(&self) -> impl Iterator<Item = &Staged> {
        std::iter::once(&self.e2d).chain(&self.control_plane)
    }

    fn all_etcds(&self) -> impl Iterator<Item = &StagedEtcd> {
        std::iter::once(&self.etcd).chain(&self.other_etcds)
    }
}

/// Prints the path of each artifact, and how long each phase took.
pub(crate) fn run(workspace: &Workspace, options: &Options) -> Result<ExitCode> {
    let mut phases = Phases::default();
    for artifact in build(workspace, options, &mut phases)? {
        out::data(artifact.as_str());
    }

    out::note(&phases.summary());
    Ok(ExitCode::SUCCESS)
}

/// Packages the binaries in a directory into its subdirectory `packages`, and returns the artifacts.
pub(crate) fn assemble(workspace: &Workspace, binaries: &Utf8Path) -> Result<Vec<Utf8PathBuf>> {
    let options = Options { product: None, arch: None, binaries: Some(binaries.into()) };
    build(workspace, &options, &mut Phases::default())
}

fn build(workspace: &Workspace, options: &Options, phases: &mut Phases) -> Result<Vec<Utf8PathBuf>> {
    let scope = options.scope();

    if let Some(directory) = &options.binaries {
        let binaries = directory.canonicalize_utf8().with_context(|| format!("cannot open {directory}"))?;
        let found = Elf::read(&binaries.join("e2d"))?.arch;

        install_tools(workspace, found, &scope, phases)?;
        let arch = options.arch.unwrap_or(found);
        return package(workspace, arch, &scope, &binaries, &binaries.join("packages"), phases);
    }

    let arch = options.arch.unwrap_or(Arch::HOST);
    install_tools(workspace, arch, &scope, phases)?;

    let names: &[&str] = if scope.has_control_plane { &BINARIES } else { &["e2d"] };
    let binaries =
        phases.run(&format!("compile {}", names.join(" and ")), || compile::release(workspace, arch, names))?;
    package(workspace, arch, &scope, &binaries, &workspace.target.join("release/packages"), phases)
}

/// Installs what packaging needs, so that a missing tool is reported before the long build.
fn install_tools(workspace: &Workspace, arch: Arch, scope: &Scope, phases: &mut Phases) -> Result<()> {
    let mut tools = vec![Part::DpkgDeb, Part::Rpm, Part::Umoci, Part::CargoAbout, Part::Syft];
    if !arch.is_host() {
        tools.push(Part::QemuUser);
    }
    phases.run("install the packaging tools", || parts::ensure(workspace, &tools))?;

    for minor in [EtcdVersion::DEFAULT].iter().chain(&scope.other_etcds) {
        phases.run(&format!("build etcd {}", minor.name()), || parts::bundled_etcd(workspace, arch, *minor))?;
    }
    phases.run("build the base layer", || parts::base_layer(workspace, arch)).map(drop)
}

fn package(
    workspace: &Workspace,
    arch: Arch,
    scope: &Scope,
    binaries: &Utf8Path,
    output: &Utf8Path,
    phases: &mut Phases,
) -> Result<Vec<Utf8PathBuf>> {
    let temporary = tempfile::tempdir()?;
    let scratch = Utf8Path::from_path(temporary.path()).context("the temporary directory is not UTF-8")?;

    out::note(&format!("packaging {binaries} for {}", arch.name()));
    let job =
        phases.run("collect the files and license notices", || stage_all(workspace, arch, scope, binaries, scratch))?;

    fs_err::create_dir(&job.output)?;
    phases.run("write the SBOMs", || write_inventories(&job))?;
    phases.run("write the packages", || write_packages(&job))?;
    phases.run("write the images", || image::build(&job))?;
    artifacts::replace(&job.output, output, arch)
}

fn stage_all<'a>(
    workspace: &'a Workspace,
    arch: Arch,
    scope: &Scope,
    binaries: &Utf8Path,
    scratch: &Utf8Path,
) -> Result<Job<'a>> {
    let stage_product = |product: &stage::Product| product.stage(workspace, arch, binaries, scratch);
    let stage_etcd = |minor: &EtcdVersion| stage::etcd(workspace, arch, *minor, scratch);

    Ok(Job {
        workspace,
        arch,
        output: scratch.join("artifacts"),
        scratch: scratch.to_owned(),
        is_debug: binaries.ends_with("debug"),
        e2d: stage_product(&stage::E2D)?,
        control_plane: scope.has_control_plane.then(|| stage_product(&stage::CONTROL_PLANE)).transpose()?,
        etcd: stage_etcd(&EtcdVersion::DEFAULT)?,
        other_etcds: scope.other_etcds.iter().map(stage_etcd).collect::<Result<_>>()?,
    })
}

fn write_inventories(job: &Job<'_>) -> Result<()> {
    for product in job.products() {
        let sbom = sbom::of_product(job, product)?;
        write_inventory(job, product.name, &product.file_stem(job.arch), &product.prefix, &sbom)?;
    }

    for etcd in job.all_etcds() {
        let stem = format!("{ETCD_PACKAGE}-{}-linux-{}", etcd.version, job.arch.cpu());
        write_inventory(job, ETCD_PACKAGE, &stem, &etcd.prefix, &sbom::of_etcd(job, etcd)?)?;
    }
    Ok(())
}

fn write_packages(job: &Job<'_>) -> Result<()> {
    for product in job.products() {
        let Staged { name, release, prefix, elf, .. } = product;
        formats::tarball(job, product)?;
        formats::deb(job, name, &release.debian_version(), prefix, &elf.debian_dependencies())?;
    }

    let StagedEtcd { version, compiler, prefix } = &job.etcd;
    formats::deb(job, ETCD_PACKAGE, &format!("{version}-1+{compiler}"), prefix, &[])?;

    formats::bundle(job)?;
    formats::rpm(job)
}

/// Writes a package's SBOM, and a copy of its notices that can be read without unpacking it.
fn write_inventory(job: &Job<'_>, name: &str, stem: &str, prefix: &Utf8Path, sbom: &serde_json::Value) -> Result<()> {
    fs_err::write(job.output.join(format!("{stem}.cdx.json")), format!("{sbom:#}\n"))?;
    fs_err::copy(prefix.join("share/doc").join(name).join(NOTICES), job.output.join(format!("{stem}.notices.txt")))?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_full_release_builds_the_other_etcds_and_only_e2d_leaves_out_control_plane() {
        let cases = [
            (None, None, true, 2),
            (None, Some("target/debug"), true, 0),
            (Some(Product::ControlPlane), None, true, 0),
            (Some(Product::E2d), None, false, 0),
            (Some(Product::E2d), Some("target/debug"), false, 0),
        ];

        for (case, (product, binaries, has_control_plane, other_etcds)) in cases.into_iter().enumerate() {
            let scope = Options { product, arch: None, binaries: binaries.map(Into::into) }.scope();

            assert_eq!(scope.has_control_plane, has_control_plane, "case {case}");
            assert_eq!(scope.other_etcds.len(), other_etcds, "case {case}");
        }
    }
}
