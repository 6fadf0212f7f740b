//! Installs the external tools and servers ("parts") that builds and tests need.
//!
//! Parts are shared by all checkouts and detected by probing. They come only from package managers (apt, Go modules,
//! cargo, pip, conda-forge), pinned where the version matters. No service is started, and etcd stays in the cache
//! directory.

mod base_layer;
mod cert_manager;
mod conda;
mod debian;
mod etcd;
mod glibc;
mod golang;
mod images;
mod kubernetes;
mod language;
mod lock;
mod machine;
mod npm;
mod packaging;
mod postgresql;
mod prebuilt;
mod prometheus;
mod python;
mod released;
mod stores;
mod tools;
mod vm;

use crate::out;
use crate::program;
use crate::workspace::Workspace;
use anyhow::{Context, Result};
use clap::ValueEnum;
use std::process::{Command, ExitCode};

pub(crate) use base_layer::base_layer;
pub(crate) use etcd::{bundled_etcd, bundled_etcd_module};
pub(crate) use golang::{has_go, static_go_env};
pub(crate) use kubernetes::{MINORS, install_conformance_for};
pub(crate) use lock::Lock;
pub(crate) use packaging::cached_output;
pub(crate) use tools::{deny, nextest};

/// A program, or a few that belong together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Part {
    Protoc,
    Iproute2,
    Nftables,
    Openssl,
    Systemd,
    Zstd,
    Gpg,
    Dig,
    Dnsmasq,
    Dnsperf,
    Nbdkit,
    Time,
    Shellcheck,
    Actionlint,
    Ruff,
    Mypy,
    Mdbook,
    MdbookMermaid,
    Lychee,
    Gh,
    Skopeo,
    #[value(name = "etcd-3.4")]
    Etcd34,
    #[value(name = "etcd-3.5")]
    Etcd35,
    #[value(name = "etcd-3.6")]
    Etcd36,
    #[value(name = "etcd-3.7")]
    Etcd37,
    #[value(name = "e2d-2bf9cee")]
    ReleasedE2d,
    #[value(name = "packages-8f091764")]
    ReleasedPackages,
    #[value(name = "release-4c4a6602")]
    LastRelease,
    #[value(alias = "kubernetes-1.37")]
    Kubernetes,
    KubernetesPrebuilt,
    #[value(name = "kubernetes-1.36")]
    Kubernetes136,
    #[value(name = "kubernetes-1.35")]
    Kubernetes135,
    #[value(name = "kubernetes-1.34")]
    Kubernetes134,
    Kubeadm,
    Conformance,
    Machine,
    Vm,
    #[value(name = "glibc-2.34")]
    OldGlibc,
    Images,
    AwsIamAuthenticator,
    AwsLoadBalancerController,
    Helm,
    Kwok,
    CertManager,
    SealedSecrets,
    KubeProxy,
    Coredns,
    MetricsServer,
    Traefik,
    PodIdentityWebhook,
    Prometheus,
    DatadogChecksBase,
    Patroni,
    Postgresql,
    Chromium,
    Versitygw,
    Minio,
    #[value(name = "weed", alias = "seaweedfs")]
    SeaweedFs,
    #[value(name = "radosgw", alias = "ceph")]
    Ceph,
    Garage,
    Azurite,
    FakeGcsServer,
    Moto,
    IamSimulate,
    CargoNextest,
    CargoDeny,
    CargoAbout,
    CargoZigbuild,
    #[value(alias = "cargo-deb")]
    DpkgDeb,
    Rpm,
    Umoci,
    Syft,
    QemuUser,
}

/// A minor version of etcd that e2d supports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum EtcdVersion {
    #[value(name = "3.4")]
    V3_4,
    #[value(name = "3.5")]
    V3_5,
    #[value(name = "3.6")]
    V3_6,
    #[value(name = "3.7")]
    V3_7,
}

impl EtcdVersion {
    /// All versions, oldest first.
    pub(crate) const ALL: [Self; 4] = [Self::V3_4, Self::V3_5, Self::V3_6, Self::V3_7];
    /// The version that current Kubernetes releases ship with.
    pub(crate) const DEFAULT: Self = Self::V3_6;

    /// Returns the version as text, such as `3.6`.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::V3_4 => "3.4",
            Self::V3_5 => "3.5",
            Self::V3_6 => "3.6",
            Self::V3_7 => "3.7",
        }
    }

    /// Returns the part that installs this version.
    pub(crate) fn part(self) -> Part {
        match self {
            Self::V3_4 => Part::Etcd34,
            Self::V3_5 => Part::Etcd35,
            Self::V3_6 => Part::Etcd36,
            Self::V3_7 => Part::Etcd37,
        }
    }
}

/// An installed part, as one row of the table that `cargo xtask parts` prints.
pub(crate) struct Installed {
    pub(crate) name: String,
    pub(crate) version: String,
    pub(crate) path: String,
    /// What uses the part, or the command to use it with.
    pub(crate) usage: &'static str,
}

/// The parts of the default test tier that are slow to install and do not use apt.
pub(crate) const COMPILED: [Part; 5] =
    [Part::CargoNextest, Part::KubernetesPrebuilt, Part::Etcd36, Part::Versitygw, Part::Helm];

/// Installs the missing `parts` in order, and stops at the first failure.
pub(crate) fn ensure(workspace: &Workspace, parts: &[Part]) -> Result<Vec<Installed>> {
    parts.iter().map(|part| install(workspace, *part)).collect()
}

/// Installs one part if it is missing.
pub(crate) fn install(workspace: &Workspace, part: Part) -> Result<Installed> {
    let built = |name, package, usage| install_go_program(workspace, name, package, usage);
    match part {
        Part::Protoc => {
            debian::install("protoc", has_well_known_types, &["protobuf-compiler", "libprotobuf-dev"])?;
            on_path("protoc", &["--version"], "called by the build of the etcd client")
        }
        Part::Iproute2 => packaged("ip", "iproute2", "-V", "called by tests, to create network namespaces"),
        Part::Nftables => packaged("nft", "nftables", "--version", "called by tests, to partition networks"),
        Part::Openssl => packaged("openssl", "openssl", "version", "called by tests, to cross-check certificates"),
        Part::Systemd => {
            packaged("systemd-analyze", "systemd", "--version", "called by cargo xtask check, on the unit")
        }
        Part::Gpg => {
            debian::install("gpg-agent", || true, &["gpg", "gpg-agent"])?;
            on_path("gpg", &["--version"], "called by tests, to sign an APT repository")
        }
        Part::Zstd => packaged("zstd", "zstd", "--version", "called by benchmarks, for the manual baseline"),
        Part::Dig => packaged("dig", "bind9-dnsutils", "-v", "called by DNS tests and benchmarks"),
        Part::Dnsmasq => packaged("dnsmasq", "dnsmasq-base", "--version", "called by tests, as the VPC's DHCP server"),
        Part::Dnsperf => packaged("dnsperf", "dnsperf", "-h", "called by the DNS benchmark"),
        Part::Nbdkit => {
            debian::install("nbdfuse", || true, &["nbdkit", "libnbd-bin", "fuse3", "e2fsprogs"])?;
            on_path("nbdkit", &["--version"], "called by a benchmark, as a slow disk")
        }
        Part::Time => packaged("time", "time", "--version", "called by benchmarks, to measure commands"),
        Part::Chromium => packaged("chromium", "chromium", "--version", "called by tests, on the status page"),
        Part::Shellcheck => packaged("shellcheck", "shellcheck", "--version", "cargo xtask check"),
        Part::Actionlint => prebuilt::install(workspace, &prebuilt::ACTIONLINT),
        Part::Ruff => python::install(workspace, "ruff", "ruff", "cargo xtask check"),
        Part::Mypy => python::install(workspace, "mypy", "mypy", "cargo xtask check"),
        Part::Mdbook => tools::install(workspace, &tools::MDBOOK),
        Part::MdbookMermaid => tools::install(workspace, &tools::MDBOOK_MERMAID),
        Part::Lychee => tools::install(workspace, &tools::LYCHEE),
        Part::Gh => packaged("gh", "gh", "--version", "cargo xtask release"),
        Part::Skopeo => packaged("skopeo", "skopeo", "--version", "cargo xtask release"),
        Part::Etcd34 => etcd::install_packaged(workspace, EtcdVersion::V3_4),
        Part::Etcd35 => etcd::install_built(workspace, EtcdVersion::V3_5),
        Part::Etcd36 => etcd::install_built(workspace, EtcdVersion::V3_6),
        Part::Etcd37 => etcd::install_built(workspace, EtcdVersion::V3_7),
        Part::Kubernetes => kubernetes::install(workspace, "kubernetes"),
        Part::KubernetesPrebuilt => kubernetes::install_prebuilt(workspace),
        Part::Kubeadm => kubernetes::install_tool(workspace, "kubeadm", "called by tests, in systemd-nspawn"),
        Part::Kubernetes136 => kubernetes::install(workspace, "kubernetes-1.36"),
        Part::Kubernetes135 => kubernetes::install(workspace, "kubernetes-1.35"),
        Part::Kubernetes134 => kubernetes::install(workspace, "kubernetes-1.34"),
        Part::Helm => prebuilt::install(workspace, &prebuilt::HELM),
        Part::Traefik => prebuilt::install(workspace, &prebuilt::TRAEFIK),
        Part::KubeProxy => kubernetes::install_tool(workspace, "kube-proxy", "called by tests, in a Pod"),
        Part::PodIdentityWebhook => {
            built("pod-identity-webhook", "github.com/aws/amazon-eks-pod-identity-webhook", "called by tests, in a Pod")
        }
        Part::CertManager => cert_manager::install(workspace),
        Part::Kwok => built("kwok", "sigs.k8s.io/kwok/cmd/kwok", "called by tests, as kubelets"),
        Part::AwsLoadBalancerController => {
            let package = "sigs.k8s.io/aws-load-balancer-controller/v3";
            built("aws-load-balancer-controller", package, "called by tests, in a Pod")
        }
        Part::Coredns => built("coredns", "github.com/coredns/coredns", "called by tests, in a Pod"),
        Part::MetricsServer => {
            built("metrics-server", "sigs.k8s.io/metrics-server/cmd/metrics-server", "called by tests, in a Pod")
        }
        Part::ReleasedE2d => install(workspace, Part::Protoc).and_then(|_| released::install(workspace)),
        Part::ReleasedPackages => install(workspace, Part::Protoc).and_then(|_| released::install_packages(workspace)),
        Part::LastRelease => released::install_last(workspace),
        Part::Conformance => kubernetes::install_conformance(workspace),
        Part::Machine => machine::install(workspace),
        Part::Vm => vm::install(workspace),
        Part::OldGlibc => glibc::install(workspace),
        Part::SealedSecrets => images::install_sealed_secrets(workspace),
        Part::Images => images::install(workspace),
        Part::Prometheus => prometheus::install(workspace),
        Part::DatadogChecksBase => python::install(workspace, "datadog-checks-base", "python", "called by tests"),
        Part::Patroni => python::install(workspace, "patroni", "patroni", "called by tests, as a client of etcd"),
        Part::Postgresql => postgresql::install(workspace),
        Part::AwsIamAuthenticator => {
            let package = "sigs.k8s.io/aws-iam-authenticator/cmd/aws-iam-authenticator";
            built("aws-iam-authenticator", package, "called by tests, in systemd containers")
        }
        Part::Versitygw => built("versitygw", "github.com/versity/versitygw/cmd/versitygw", "called by tests, as S3"),
        Part::Minio => stores::install(workspace, &stores::MINIO),
        Part::SeaweedFs => stores::install(workspace, &stores::SEAWEEDFS),
        Part::Ceph => stores::install_ceph(workspace),
        Part::Garage => stores::install(workspace, &stores::GARAGE),
        Part::Azurite => npm::install(workspace, "azurite", "azurite", "called by tests, as Azure Blob Storage"),
        Part::FakeGcsServer => built("fake-gcs-server", "github.com/fsouza/fake-gcs-server", "called by tests, as GCS"),
        Part::Moto => python::install(workspace, "moto", "moto_server", "called by tests, as AWS"),
        Part::IamSimulate => {
            npm::install(workspace, "iam-simulate", "@cloud-copilot/iam-simulate", "called by tests, on IAM policies")
        }
        Part::CargoNextest => tools::install(workspace, &tools::NEXTEST),
        Part::CargoDeny => tools::install(workspace, &tools::DENY),
        Part::CargoAbout => tools::install(workspace, &tools::ABOUT),
        Part::CargoZigbuild => python::install(workspace, "cargo-zigbuild", "cargo-zigbuild", packaging::USAGE),
        Part::DpkgDeb => packaged("dpkg-deb", "dpkg", "--version", packaging::USAGE),
        Part::Umoci => packaged("umoci", "umoci", "--version", packaging::USAGE),
        Part::Rpm => packaged("rpmbuild", "rpm", "--version", packaging::USAGE),
        Part::Syft => packaging::install_syft(workspace),
        Part::QemuUser => packaging::install_qemu_user(),
    }
}

fn install_go_program(workspace: &Workspace, name: &str, package: &str, usage: &'static str) -> Result<Installed> {
    let path = golang::build(workspace, name, &[(name, package)])?.join(name);
    let version = parse_version(&read_go_build_info(&path)?);
    Ok(Installed { name: name.into(), version, path: path.into(), usage })
}

fn packaged(binary: &str, package: &str, version_flag: &str, usage: &'static str) -> Result<Installed> {
    debian::install(binary, || true, &[package])?;
    on_path(binary, &[version_flag], usage)
}

/// Whether `protoc` finds Protobuf's well-known types, which Debian ships in a separate package.
fn has_well_known_types() -> bool {
    let compiles = || -> Result<()> {
        let dir = tempfile::tempdir()?;
        let file = dir.path().join("probe.proto");
        fs_err::write(&file, "syntax = \"proto3\";\nimport \"google/protobuf/descriptor.proto\";\n")?;
        let mut protoc = Command::new("protoc");
        protoc.arg("--proto_path").arg(dir.path()).arg("--descriptor_set_out").arg(dir.path().join("probe"));
        program::read(protoc.arg(&file)).map(drop)
    };
    compiles().is_ok()
}

/// Returns the main module's line from a Go binary's build information. A binary that was built from a module does not
/// report its own version.
fn read_go_build_info(path: &camino::Utf8Path) -> Result<String> {
    let text = program::read(Command::new("go").args(["version", "-m", path.as_str()]))?;
    let module = text.lines().find(|line| line.trim_start().starts_with("mod"));
    Ok(module.unwrap_or_default().to_owned())
}

/// Describes a system binary. `version` holds the arguments that make it print its version.
fn on_path(program: &str, version: &[&str], usage: &'static str) -> Result<Installed> {
    let path = program::find(program).with_context(|| format!("{program} is not in PATH"))?;
    let text = program::read(Command::new(&path).args(version))?;
    Ok(Installed { name: program.into(), version: parse_version(&text), path: path.into(), usage })
}

/// Returns the first word of `text` that looks like a version.
fn parse_version(text: &str) -> String {
    let words = text.split(|c: char| c.is_whitespace() || matches!(c, ',' | '(' | ')' | '-' | '~'));
    let plain = words.map(|word| word.strip_prefix('v').unwrap_or(word));
    let mut versions = plain.filter(|word| word.starts_with(|c: char| c.is_ascii_digit()) && word.contains('.'));
    versions.next().unwrap_or("unknown").to_owned()
}

/// Runs `cargo xtask parts`: installs the parts and prints a table. A part that fails is reported, and the others are
/// still installed.
pub(crate) fn run(workspace: &Workspace, names: &[Part]) -> ExitCode {
    // Skip the oldest Kubernetes minors by default: each takes ten minutes to build, and no suite uses them.
    // The old glibc needs micromamba, which is optional.
    let is_old = |part: &Part| *part == Part::OldGlibc || MINORS.iter().skip(2).any(|(minor, _)| minor == part);
    let all: Vec<Part> = Part::value_variants().iter().copied().filter(|part| !is_old(part)).collect();
    let parts = if names.is_empty() { &all } else { names };
    let outcomes = parts.iter().map(|part| {
        install(workspace, *part).with_context(|| {
            let name = part.to_possible_value().map_or_else(String::new, |value| value.get_name().to_owned());
            format!("{name} is not installed")
        })
    });
    let (rows, errors): (Vec<_>, Vec<_>) = outcomes.partition(Result::is_ok);
    let rows: Vec<Installed> = rows.into_iter().filter_map(Result::ok).collect();
    for line in table(&rows) {
        out::data(&line);
    }
    for error in errors.iter().filter_map(|outcome| outcome.as_ref().err()) {
        out::note(&format!("error: {error:#}"));
    }
    if errors.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn table(rows: &[Installed]) -> Vec<String> {
    let width = |cell: fn(&Installed) -> &str, title: &str| {
        rows.iter().map(|row| cell(row).len()).max().unwrap_or_default().max(title.len())
    };
    let name = width(|row| &row.name, "NAME");
    let version = width(|row| &row.version, "VERSION");
    let path = width(|row| &row.path, "PATH");
    let line = |a: &str, b: &str, c: &str, d: &str| format!("{a:name$}  {b:version$}  {c:path$}  {d}");
    let head = line("NAME", "VERSION", "PATH", "USAGE");
    let body = rows.iter().map(|row| line(&row.name, &row.version, &row.path, row.usage));
    std::iter::once(head).chain(body).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_parsed_from_version_output() {
        let printed = [
            ("libprotoc 3.21.12", "3.21.12"),
            ("ip utility, iproute2-6.1.0, libbpf 1.1.2", "6.1.0"),
            ("nftables v1.0.6 (Lester Gooch #5)", "1.0.6"),
            ("etcd Version: 3.6.16\nGit SHA: Not provided\nGo Version: go1.26.8", "3.6.16"),
            ("cargo-nextest 0.9.151", "0.9.151"),
            ("no version here", "unknown"),
        ];
        for (text, version) in printed {
            assert_eq!(parse_version(text), version, "{text}");
        }
    }

    #[test]
    fn table_columns_are_aligned() {
        let row = |name: &str, version: &str| Installed {
            name: name.into(),
            version: version.into(),
            path: "/p".into(),
            usage: "by hand",
        };
        let lines = table(&[row("etcd-3.6", "3.6.16"), row("nft", "1")]);
        assert_eq!(lines[0], "NAME      VERSION  PATH  USAGE");
        assert_eq!(lines[2], "nft       1        /p    by hand");
    }
}
