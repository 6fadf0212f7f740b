//! The API server's client CAs, and the service that keeps the admin CA among them up to date.

use super::{CONFIG_DIR, Controller};
use crate::node::service::Service;
use crate::node::tree::File;
use crate::support::admin_ca;
use camino::Utf8PathBuf;
use e2d_pki::cluster::ClusterCa;

/// The Kubernetes CA and the admin CA in one file. The API server reloads it when it changes.
pub(crate) const CLIENT_CA: &str = "pki/client-ca.crt";

impl Controller {
    /// Returns the Parameter Store path of a controller that `up` has deployed.
    pub(super) fn followed_store(&self) -> Option<&str> {
        self.secrets.parameter_path.as_deref().filter(|_| !self.aws.auto_scaling_groups.is_empty())
    }

    pub(super) fn admin_ca(&self) -> Option<Service> {
        let path = format!("--parameter-path={}", self.followed_store()?);
        let region = format!("--region={}", self.machine.region);
        Some(Service::daemon("kube-admin-ca", vec!["follow-admin-ca".into(), path, region]))
    }

    /// Returns [`CLIENT_CA`], unless the cluster has no admin CA and cannot get one while this controller runs.
    pub(super) fn client_ca_file(&self) -> Option<File> {
        let admin_bundle = self.secrets.get(admin_ca::BUNDLE);
        if admin_bundle.is_empty() && self.followed_store().is_none() {
            return None;
        }

        let kubernetes_bundle = self.secrets.get(&format!("{}.crt", ClusterCa::Kubernetes.stem()));
        let text = admin_ca::client_bundle(&kubernetes_bundle, &admin_bundle);
        Some(File::public(format!("{CONFIG_DIR}/{CLIENT_CA}"), text))
    }

    pub(super) fn client_ca_path(&self) -> Utf8PathBuf {
        if self.client_ca_file().is_some() { self.path(CLIENT_CA) } else { self.ca_path(ClusterCa::Kubernetes) }
    }
}
