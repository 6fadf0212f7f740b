//! `control-plane installer`: writes the install script and its inputs, for an image build or a worker.

use super::cluster_file::{read_cluster_file, select_cluster, warn};
use camino::Utf8PathBuf;
use clap::Args;
use control_plane_aws::Aws;
use control_plane_runtime::cluster::{Cluster, ClusterFile};
use control_plane_runtime::code::Code;
use control_plane_runtime::deploy::package::Package;
use control_plane_runtime::deploy::releases;
use control_plane_stack::components::{self, Architecture, Download, INSTALL_SCRIPT, Role};
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::output;
use std::collections::BTreeMap;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;

const PACKAGE: &str = "package.tar";

/// Arguments of `installer`.
#[derive(Debug, Args)]
#[command(
    after_help = "Copy the directory to a Debian 12 or 13 machine and run its install.sh as root. It holds no secrets.\n\n\
    Examples:\n  control-plane installer ./image\n  control-plane installer ./worker --worker"
)]
pub struct InstallerArgs {
    /// Directory to write to
    #[arg(value_name = "DIR")]
    directory: Utf8PathBuf,
    /// Path to the cluster file
    #[arg(file_flag(), default_value = "clusters.yaml")]
    file: Utf8PathBuf,
    /// Cluster name; required if the file defines several
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// Install only what `control-plane join` needs
    #[arg(long)]
    worker: bool,
    /// Install on arm64 instead of amd64
    #[arg(long)]
    arm64: bool,
    /// Directory with the e2d and control-plane binaries to install [default: the installed ones]
    #[arg(long, value_name = "DIR")]
    package: Option<Utf8PathBuf>,
}

impl InstallerArgs {
    /// Writes a directory that installs a controller or a worker on another machine: `install.sh`, the package of
    /// binaries, the cluster's settings, and the list of components to download. Installs nothing here.
    pub(super) fn run(self) -> Result<(), Failure> {
        let file = read_cluster_file(&self.file)?;
        let (_, cluster) = select_cluster(&self.file, &file, self.cluster.as_deref())?;
        if cluster.kubernetes_version.is_none() {
            let warning = format!(
                "`kubernetes_version` is not set, so this installs Kubernetes {}, while a deployed cluster keeps its \
                 own version. A worker must not be newer than its cluster: set the version that \
                 `control-plane outputs` shows",
                cluster.kubernetes_version()
            );
            warn(&self.file, &[warning]);
        }

        let role = if self.worker { Role::Worker } else { Role::Controller };
        let architecture = if self.arm64 { Architecture::Arm64 } else { Architecture::Amd64 };
        let package = Package::assemble(self.package.as_deref(), architecture, "the installer")?;

        components::check_override_urls(&cluster.downloads, architecture, role).map_err(super::template::failure)?;
        let mut downloads = cluster.downloads.clone();
        downloads.extend(published_downloads(&file, cluster, architecture, role)?);
        let components =
            components::resolve(cluster.kubernetes_version(), architecture, role, &downloads).map_err(|error| {
                Failure::boxed(Exit::BadConfiguration, error.into(), None).reason(Code::InvalidClusterFile)
            })?;
        let download = Download { url: PACKAGE.into(), sha256: package.sha256.clone() };

        let directory = &self.directory;
        fs_err::create_dir_all(directory).map_err(Failure::failed)?;
        package.write(&directory.join(PACKAGE))?;
        // Not named clusters.yaml, which could overwrite the input.
        for (name, text, mode) in [
            ("node.yaml", file.for_boot(cluster), 0o644),
            ("components", components::manifest(&download, &components), 0o644),
            ("features", if cluster.has_datadog() { "datadog\n" } else { "" }.into(), 0o644),
            ("install.sh", INSTALL_SCRIPT.into(), 0o755),
        ] {
            let path = directory.join(name);
            fs_err::write(&path, text).map_err(Failure::failed)?;
            fs_err::set_permissions(path, Permissions::from_mode(mode)).map_err(Failure::failed)?;
        }

        output::note(&format!("wrote {directory}. Next: copy it to the machine, and run its install.sh as root"));
        Ok(())
    }
}

/// Reads the published checksums of the Kubernetes binaries that need a lookup, and returns them as overrides.
/// Does not contact AWS.
pub(super) fn published_downloads(
    file: &ClusterFile,
    cluster: &Cluster,
    architecture: Architecture,
    role: Role,
) -> Result<BTreeMap<String, Download>, Failure> {
    let version = cluster.kubernetes_version();
    let names = releases::to_look_up(version, architecture, role, &cluster.downloads);
    if names.is_empty() {
        return Ok(BTreeMap::new());
    }
    super::runtime()?.block_on(async {
        // Only the HTTP client is used. Any region keeps the SDK from asking IMDS for one.
        let aws = Aws::connect(Some(file.region.as_deref().unwrap_or("us-east-1"))).await;
        let published = releases::published(&aws, version, architecture, &names).await.map_err(super::failed)?;
        Ok(releases::as_overrides(architecture, &published))
    })
}
