//! Where `history`, `browse` and `undo` find a cluster's backups, etcd, API server and encryption keys.

mod controller;
mod encryption;
mod standalone;

pub use controller::is_controller;
pub use standalone::{Settings, Standalone};

use crate::code::Code;
use crate::deploy::backups::{AwsSite, E2dCli, LocalSite, Site as _};
use anyhow::Result;
use camino::Utf8PathBuf;
use control_plane_undo::{Disks, Keyring, PREFIX};
use e2d_pki::cluster::secrets::ENCRYPTION_KEYS;
use e2d_terminal::exit::Exit;
use futures_util::future::LocalBoxFuture;

const EBS_DRIVER: &str = "ebs.csi.aws.com";

pub trait Source: Disks {
    /// Returns an `e2d` that can read the backup store, even if no controller runs.
    fn e2d(&self) -> Result<E2dCli>;

    /// Returns an `e2d` that can also call a controller's admin API.
    async fn connect(&self) -> Result<E2dCli>;

    /// Returns a cluster-admin client of the Kubernetes API.
    async fn api(&self) -> Result<kube::Client>;

    async fn keyring(&self) -> Result<Keyring>;

    /// Returns the API server's prefix in etcd, which ends with a slash.
    fn etcd_prefix(&self) -> String;

    /// Fails if the cluster is known to be paused or in the middle of a roll.
    async fn check_running(&self) -> Result<()>;

    /// Returns the directories on this machine that have the cluster's binaries.
    fn bin_dirs(&self) -> Result<Vec<Utf8PathBuf>>;

    /// Returns whether the kubeconfig, etcd and backups have separate settings, which can name different clusters.
    fn is_standalone(&self) -> bool;
}

/// The only [`Source`], so that each command is compiled once.
pub enum AnySource<'a> {
    Aws(&'a AwsSite),
    Local(LocalSite<'a>),
    Standalone(&'a Standalone),
}

impl Source for AnySource<'_> {
    fn e2d(&self) -> Result<E2dCli> {
        match self {
            Self::Aws(site) => site.e2d(),
            Self::Local(site) => site.e2d(),
            Self::Standalone(cluster) => cluster.e2d(),
        }
    }

    async fn connect(&self) -> Result<E2dCli> {
        match self {
            Self::Aws(site) => Box::pin(site.connect()).await,
            Self::Local(site) => site.connect().await,
            Self::Standalone(cluster) => cluster.connect().await,
        }
    }

    async fn api(&self) -> Result<kube::Client> {
        match self {
            Self::Aws(site) => Box::pin(site.api()).await,
            Self::Local(site) => Box::pin(site.api()).await,
            Self::Standalone(cluster) => Box::pin(cluster.api()).await,
        }
    }

    async fn keyring(&self) -> Result<Keyring> {
        Ok(match self {
            Self::Aws(site) => Keyring::parse(&Box::pin(site.secrets()).await?.get(ENCRYPTION_KEYS)),
            Self::Local(site) => Keyring::parse(&site.secrets().await?.get(ENCRYPTION_KEYS)),
            Self::Standalone(cluster) => cluster.keyring.clone(),
        })
    }

    fn etcd_prefix(&self) -> String {
        match self {
            Self::Aws(_) | Self::Local(_) => PREFIX.into(),
            Self::Standalone(cluster) => cluster.settings.prefix().into(),
        }
    }

    async fn check_running(&self) -> Result<()> {
        match self {
            Self::Aws(site) => Box::pin(site.check_running()).await,
            Self::Local(site) => site.check_running().await,
            Self::Standalone(_) => Ok(()),
        }
    }

    fn bin_dirs(&self) -> Result<Vec<Utf8PathBuf>> {
        match self {
            Self::Aws(site) => site.bin_dirs(),
            Self::Local(site) => site.bin_dirs(),
            Self::Standalone(_) => Ok(Vec::new()),
        }
    }

    fn is_standalone(&self) -> bool {
        matches!(self, Self::Standalone(_))
    }
}

impl Disks for AnySource<'_> {
    fn exists<'a>(&'a self, driver: &'a str, handle: &'a str) -> LocalBoxFuture<'a, Result<Option<bool>>> {
        Box::pin(async move {
            match self {
                Self::Aws(site) if driver == EBS_DRIVER => site.has_ebs_volume(handle).await.map(Some),
                _ => Ok(None),
            }
        })
    }
}

fn invalid_settings(message: String, hint: &str) -> anyhow::Error {
    Code::InvalidClusterSettings.error(message).hint(hint).exit(Exit::BadConfiguration).into()
}
