//! The desired state of a controller: certificates, files and components.

pub use control_plane_runtime::node::controller::{AwsResources, CONFIG_DIR, SecretReadError, SharedSecrets};

use crate::cluster::Cluster;
use crate::cluster::machine::Machine;
use crate::node::service::Service;
use crate::node::tree::File;
use camino::Utf8PathBuf;
use control_plane_runtime::node::controller as internal;
use e2d_pki::cluster::DesiredCertificate;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// One controller of one cluster.
#[derive(Clone, Debug)]
pub struct Controller {
    /// The cluster's name.
    pub name: String,
    /// The cluster's entry in the cluster file.
    pub cluster: Cluster,
    /// The cluster's DNS domain, in addition to `cluster.local`.
    pub domain: String,
    /// The parent of the clusters' default DNS domains. Cluster DNS also resolves the names of other clusters under it.
    pub tag_namespace: String,
    /// The DNS name of the API endpoint that all controllers share, if any.
    pub endpoint: Option<String>,
    pub machine: Machine,
    /// The addresses of all controllers, including this one.
    pub controllers: BTreeSet<IpAddr>,
    /// The CAs and keys that all controllers share.
    pub secrets: SharedSecrets,
    /// The backup store URL that is passed to e2d.
    pub backups: Option<String>,
    /// Backup retention in days. Backups that a restore needs are always kept. `None` selects e2d's own retention
    /// policy.
    pub retention_days: Option<u32>,
    /// The AWS resources that the controller uses, if any.
    pub aws: AwsResources,
    /// The prefix of the paths in generated flags and configuration files: `/` on a real machine.
    pub root: Utf8PathBuf,
}

impl Controller {
    /// Returns the configuration errors that would keep a component from running.
    #[must_use]
    pub fn problems(&self) -> Vec<String> {
        self.to_internal().problems()
    }

    /// Returns the leaf certificates that this controller needs.
    #[must_use]
    pub fn leaves(&self) -> Vec<DesiredCertificate> {
        self.to_internal().leaves()
    }

    /// Returns the controller's components in start order.
    #[must_use]
    pub fn services(&self) -> Vec<Service> {
        self.to_internal().services()
    }

    /// Returns the generated files, except private keys and their certificates.
    #[must_use]
    pub fn files(&self) -> Vec<File> {
        self.to_internal().files()
    }

    /// Returns the cluster's CAs and shared keys as files.
    #[must_use]
    pub fn secret_files(&self) -> Vec<File> {
        self.to_internal().secret_files()
    }

    /// The host's DNS forwarding rules for cluster domains.
    #[must_use]
    pub fn resolver_files(&self) -> Vec<File> {
        self.to_internal().resolver_files()
    }

    /// Returns the loopback URL at which this machine's components reach its API server.
    #[must_use]
    pub fn local_api_url(&self) -> String {
        self.to_internal().local_api_url()
    }

    pub(crate) fn to_internal(&self) -> internal::Controller {
        let Self {
            name,
            cluster,
            domain,
            tag_namespace,
            endpoint,
            machine,
            controllers,
            secrets,
            backups,
            retention_days,
            aws,
            root,
        } = self.clone();
        let cluster = cluster.to_internal();

        internal::Controller {
            name,
            cluster,
            domain,
            tag_namespace,
            endpoint,
            machine,
            controllers,
            secrets,
            backups,
            retention_days,
            aws,
            root,
        }
    }
}
