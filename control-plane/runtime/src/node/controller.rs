//! The desired state of a controller: certificates, files and components, as a pure function of the cluster file and
//! the machine.
//!
//! Each component has a submodule. [`Controller::services`] and [`Controller::files`] combine them.

pub(crate) mod admin_ca;
mod api_server;
mod authenticator;
mod aws;
pub mod check;
pub(crate) mod containerd;
mod controller_manager;
mod dns;
mod e2d;
mod extras;
pub(crate) mod host;
pub mod kubelet;
mod node_controller;
mod route_target;
mod scheduler;
mod secrets;
mod watchdog;

pub use crate::node::tree::CONFIG_DIR;
pub use aws::AwsResources;
pub(crate) use aws::SERVING_FILE;
pub use route_target::RouteTarget;
pub use secrets::{SecretReadError, SharedSecrets, add_pool_key, secret, set_parameter_path};

use crate::cluster::Cluster;
use crate::cluster::machine::Machine;
use crate::node::service::{Flags, Service};
use crate::node::tree::{File, Private};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_pki::Host;
use e2d_pki::cluster as certificates;
use e2d_pki::cluster::{ClusterCa, DesiredCertificate};
use e2d_pki::kubeconfig::{CaBundle, Credential, Kubeconfig};
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use zeroize::Zeroizing;

/// The allowed TLS 1.2 cipher suites, all with forward secrecy. TLS 1.3 has no weak suites.
const CIPHER_SUITES: [&str; 6] = [
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
    "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
];

/// The API server's serving certificate and key, without their extensions.
const API_SERVER_STEM: &str = "pki/apiserver";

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
    /// Returns the leaf certificates that this controller needs.
    #[must_use]
    pub fn leaves(&self) -> Vec<DesiredCertificate> {
        let endpoint = self.endpoint.iter().flat_map(|name| [name.clone(), format!("{}.{name}", self.machine.zone)]);
        let mut leaves = certificates::Controller {
            node: self.machine.node.clone(),
            zone: self.machine.zone.clone(),
            hosts: BTreeSet::from([Host::Ip(self.machine.address)]),
            endpoints: endpoint.map(|name| Host::Dns(name.to_ascii_lowercase())).collect(),
            service_address: self.cluster.api_address().unwrap_or(IpAddr::V4(Ipv4Addr::LOCALHOST)),
            cluster_domain: self.domain.clone(),
            key_type: self.cluster.key_type.into(),
        }
        .leaves();
        for desired in leaves.iter_mut().filter(|desired| desired.leaf.stem == API_SERVER_STEM) {
            desired.leaf.hosts.extend(self.cluster.api_sans.iter().filter_map(|name| name.parse().ok()));
        }
        leaves
    }

    /// Returns the controller's components in start order.
    #[must_use]
    pub fn services(&self) -> Vec<Service> {
        let first = [self.e2d()].into_iter().chain(self.authenticator());
        let rest = [
            self.api_server(),
            self.controller_manager(),
            self.scheduler(),
            containerd::service(&self.cluster, &self.root),
            self.kubelet(),
        ];
        first.chain(rest).chain(self.daemons()).collect()
    }

    /// The services that `control-plane` itself provides on this machine.
    fn daemons(&self) -> impl Iterator<Item = Service> {
        let optional = [self.drain(), self.route_failover(), self.host_dns(), self.etcd_metrics(), self.admin_ca()];
        [self.watchdog(), self.node_controller(), self.dns()].into_iter().chain(optional.into_iter().flatten())
    }

    /// Returns the generated files, except private keys and their certificates.
    #[must_use]
    pub fn files(&self) -> Vec<File> {
        let services = self.services();
        let mut files: Vec<File> = services.iter().map(Service::arguments_file).collect();
        files.extend(services.into_iter().flat_map(|service| service.configuration));
        files.push(self.monitoring_kubeconfig());
        files.extend(self.host_files());
        files.sort_by(|one, other| one.path.cmp(&other.path));
        files.dedup_by(|one, other| one.path == other.path);
        files
    }

    /// The kubeconfig for a metrics agent. `boot` does not run that agent.
    fn monitoring_kubeconfig(&self) -> File {
        File {
            path: format!("{CONFIG_DIR}/controller-monitoring.yaml").into(),
            text: self.kubeconfig("controller-monitoring", "pki/controller-monitoring"),
            private: Private::ToRoot,
        }
    }

    /// Returns the loopback URL at which this machine's components reach its API server.
    #[must_use]
    pub fn local_api_url(&self) -> String {
        format!("https://{}", SocketAddr::new(Ipv4Addr::LOCALHOST.into(), self.cluster.api_port))
    }

    /// Returns the path of a file in the configuration directory, as generated flags and files refer to it.
    fn path(&self, relative: &str) -> Utf8PathBuf {
        self.root.join(CONFIG_DIR).join(relative)
    }

    fn ca_path(&self, trust: ClusterCa) -> Utf8PathBuf {
        self.path(&format!("{}.crt", trust.stem()))
    }

    /// Returns a component's kubeconfig for the local API server. It refers to the certificate and key by path, so the
    /// component reloads them when they change.
    fn kubeconfig(&self, user: &str, stem: &str) -> Zeroizing<String> {
        let [certificate, key] = ["crt", "key"].map(|extension| self.path(&format!("{stem}.{extension}")));
        let ca = self.ca_path(ClusterCa::Kubernetes);
        let credential = Credential::Files { certificate: &certificate, key: &key };
        Kubeconfig {
            cluster: &self.name,
            server: &self.local_api_url(),
            authority: CaBundle::File(&ca),
            user,
            credential,
        }
        .to_yaml()
    }

    /// Adds the flags that the scheduler and the controller manager share. They serve health and metrics on loopback,
    /// and delegate authentication and authorization to the API server.
    fn with_local_serving_flags(&self, flags: Flags, stem: &str, kubeconfig: &Utf8Path) -> Flags {
        flags
            .set("bind-address", Ipv4Addr::LOCALHOST)
            .set("kubeconfig", kubeconfig)
            .set("authentication-kubeconfig", kubeconfig)
            .set("authorization-kubeconfig", kubeconfig)
            .set("leader-elect", true)
            .set("profiling", false)
            .set("tls-cert-file", self.path(&format!("{stem}.crt")))
            .set("tls-private-key-file", self.path(&format!("{stem}.key")))
            .set("tls-cipher-suites", CIPHER_SUITES.join(","))
            .set("tls-min-version", "VersionTLS12")
    }
}

/// Serializes a configuration file as YAML.
fn yaml(document: &serde_json::Value) -> String {
    // Strings, numbers, lists and maps always serialize.
    serde_saphyr::to_string(document).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::support::input::yaml::Node;
    use serde_json::json;

    /// Kubernetes reads YAML 1.1, in which many plain words are booleans or numbers.
    #[test]
    fn text_in_generated_yaml_stays_text() {
        let words = ["y", "No", "off", "~", "", "007", "0x1f", "0o7", "0b1", "1e3", "1_000", "1.0", ".inf", "<<"];
        let long = "word ".repeat(40);
        for text in words.into_iter().chain(["oidc:", "a: b # c", "*", "!x", " a", "one\ntwo\n", &long]) {
            let document = json!({"value": text, "list": [text]});
            let read = Node::parse(&yaml(&document)).unwrap().to_json(&mut Vec::new()).unwrap();
            assert_eq!(read, document);
        }
    }
}
