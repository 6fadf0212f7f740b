//! The CAs of a Kubernetes control plane and the certificates of each component.
//!
//! Paths and subjects match the Pulumi module's, because operators and other stacks rely on them. Unlike there, each
//! certificate has one purpose and only the admin certificate has `system:masters`. Metrics scrapers get no
//! certificate from the etcd CA, since any such certificate grants full access; on the controller, e2d proxies etcd's
//! metrics without requiring one.

pub mod secrets;

use crate::ca::CaFiles;
use crate::host::Host;
use crate::key::KeyType;
use crate::leaf::{Leaf, Usage};
use crate::name::{Attribute, Name};
use aws_lc_rs::digest::{SHA256, digest};
use camino::Utf8Path;
use std::collections::BTreeSet;
use std::net::IpAddr;

#[doc(hidden)]
pub use crate::compat::cluster::*;

/// The administrator's group. The API server grants it full access regardless of RBAC.
pub const MASTERS_GROUP: &str = "system:masters";
/// The only common name that extension API servers accept as an authenticating proxy (`--requestheader-allowed-names`).
pub const AGGREGATOR_NAME: &str = "kube-apiserver-proxy";
/// The user that the API server authenticates as to kubelets.
pub const KUBELET_CLIENT: &str = "kube-apiserver-kubelet-client";
/// The paths of the service account signing key and its public key, relative to the cluster directory.
pub const SERVICE_ACCOUNT_KEY_FILES: [&str; 2] = ["pki/service_account.key", "pki/service_account.pem"];

/// One of a cluster's three CAs. Each is trusted only for its own purpose.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ClusterCa {
    /// Trusted by etcd and its clients.
    Etcd,
    /// Trusted by the API server and its clients.
    Kubernetes,
    /// The front-proxy CA, which extension API servers trust to authenticate the aggregator.
    Aggregation,
}

impl ClusterCa {
    pub const ALL: [Self; 3] = [Self::Etcd, Self::Kubernetes, Self::Aggregation];

    /// Returns the path of the CA's files without `.crt` or `.key`, relative to the cluster directory
    /// (`/etc/kubernetes`).
    #[must_use]
    pub fn stem(self) -> &'static str {
        match self {
            Self::Etcd => "etcd/pki/ca",
            Self::Kubernetes => "pki/ca",
            Self::Aggregation => "pki/proxy-ca",
        }
    }

    /// Returns the paths of the CA's files under the given cluster directory.
    #[must_use]
    pub fn files(self, dir: &Utf8Path) -> CaFiles {
        let file = |extension| dir.join(format!("{}.{extension}", self.stem()));
        CaFiles { certificate: file("crt"), key: file("key") }
    }

    /// Returns the CA's subject. `environment` identifies the cluster's AWS account and region.
    #[must_use]
    pub fn name(self, cluster: &str, environment: &str) -> Name {
        let (prefix, suffix) = match self {
            Self::Etcd => ("etcd Cluster ", " Root CA 1"),
            Self::Kubernetes => ("Kubernetes Cluster ", " Root CA 1"),
            Self::Aggregation => ("Kubernetes Cluster ", " Proxy Root CA 1"),
        };
        ca_name(prefix, cluster, suffix, environment)
    }
}

/// Returns the subject of a cluster's first admin CA; see [`secrets::ADMIN_CA_FILES`].
#[must_use]
pub fn admin_ca_name(cluster: &str, environment: &str) -> Name {
    ca_name("Kubernetes Cluster ", cluster, " Admin CA 1", environment)
}

fn ca_name(prefix: &str, cluster: &str, suffix: &str, environment: &str) -> Name {
    let cluster = shorten(cluster, crate::MAX_ATTRIBUTE_LENGTH - prefix.len() - suffix.len());
    subject(&format!("{prefix}{cluster}{suffix}"), "Thunder", environment)
}

/// Truncates a name to `limit` characters. A hash suffix keeps similar names distinct.
fn shorten(name: &str, limit: usize) -> String {
    if name.chars().count() <= limit {
        return name.to_owned();
    }
    let hash = hex::encode(&digest(&SHA256, name.as_bytes()).as_ref()[..4]);
    // One character stays free for a two-digit CA generation.
    format!("{name:.kept$}-{hash}", kept = limit - hash.len() - 2)
}

fn subject(common_name: &str, organization: &str, environment: &str) -> Name {
    Name::new(common_name)
        .with(Attribute::Country, "US")
        .with(Attribute::Organization, organization)
        .with(Attribute::OrganizationalUnit, environment)
}

/// Returns the specification of the admin client certificate for a kubeconfig. It lasts a year and is renewed, with a
/// new key, in the last quarter of that.
#[must_use]
pub fn administrator(environment: &str, key_type: KeyType) -> Leaf {
    let name = subject("kubernetes-admin", MASTERS_GROUP, environment);
    Leaf { key_type, renew_in_last: 4, keeps_key: false, ..Leaf::new("admin", name, Usage::Client) }
}

/// A component that runs on a controller. Each can read only its own private keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Component {
    /// e2d and its etcd.
    E2d,
    ApiServer,
    ControllerManager,
    Scheduler,
    /// aws-iam-authenticator.
    Authenticator,
    Kubelet,
    /// The agent that scrapes this controller's metrics.
    Monitoring,
    /// The node controller, which approves kubelet CSRs and deletes the Nodes of terminated instances.
    Lifecycle,
    /// The DNS server for Nodes and advertised services.
    Dns,
}

/// A certificate that a controller needs, with its issuing CA and the component that uses it. `leaf.stem` is relative
/// to the cluster directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DesiredCertificate {
    pub issuer: ClusterCa,
    /// The component that uses the certificate.
    pub program: Component,
    pub leaf: Leaf,
}

/// The properties of a controller that determine its certificates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Controller {
    /// The name of the controller's Kubernetes Node.
    pub node: String,
    /// The availability zone.
    pub zone: String,
    /// The controller's own IP addresses and DNS names, excluding loopback.
    pub hosts: BTreeSet<Host>,
    /// The names that clients use to reach the API server.
    pub endpoints: BTreeSet<Host>,
    /// The cluster IP of the `kubernetes` Service, which is the first address of the service CIDR.
    pub service_address: IpAddr,
    /// The cluster's DNS domain, used in addition to `cluster.local`.
    pub cluster_domain: String,
    /// The key type for new leaf certificates.
    pub key_type: KeyType,
}

impl Component {
    /// Returns the Unix user that runs the component and owns its keys.
    #[must_use]
    pub fn user(self) -> &'static str {
        match self {
            Self::E2d => "etcd",
            Self::ApiServer => "kube-apiserver",
            Self::ControllerManager => "kube-controller-manager",
            Self::Scheduler => "kube-scheduler",
            Self::Authenticator => "aws-iam-authenticator",
            Self::Lifecycle => "kube-node-controller",
            Self::Dns => "kube-controller-dns",
            Self::Kubelet | Self::Monitoring => "root",
        }
    }
}

impl Controller {
    /// Returns all leaf certificates that this controller needs.
    #[must_use]
    pub fn leaves(&self) -> Vec<DesiredCertificate> {
        use ClusterCa::{Aggregation, Etcd, Kubernetes};
        use Component::{ApiServer, Authenticator, ControllerManager, E2d, Kubelet, Lifecycle, Monitoring, Scheduler};

        let Self { node, zone, .. } = self;
        let hosts: BTreeSet<Host> = self.hosts.union(&self.endpoints).cloned().collect();
        let api_hosts: BTreeSet<Host> = hosts.iter().cloned().chain(self.service_names()).collect();
        let zone_group = format!("thunder:zone:{zone}");

        let desired = |issuer, component, leaf: Leaf| DesiredCertificate {
            issuer,
            program: component,
            leaf: leaf.with_key_type(self.key_type),
        };
        let client = |issuer, component, stem: &str, user: &str, group: &str| {
            let name = Name::new(user).with(Attribute::Organization, group);
            desired(issuer, component, Leaf::new(stem, name, Usage::Client))
        };
        let server = |issuer, component, stem: &str, name: Name, usage, hosts: &BTreeSet<Host>| {
            desired(issuer, component, Leaf::new(stem, name, usage).with_hosts(hosts))
        };
        let server_and_client = |component, stem: &str, user: &str| {
            let name = Name::new(user).with(Attribute::Organization, &zone_group);
            server(Kubernetes, component, stem, name, Usage::ServerAndClient, &BTreeSet::new())
        };

        let etcd = |name: &str| Name::new(name).with(Attribute::Organization, "etcd");
        let api_name = Name::new("kubernetes").with(Attribute::Organization, &format!("thunder:{zone}"));

        vec![
            // etcd's gRPC gateway uses the server certificate as a client certificate to dial etcd's own client port.
            server(Etcd, E2d, "etcd/pki/server", etcd("etcd server"), Usage::ServerAndClient, &hosts),
            server(Etcd, E2d, "etcd/pki/peer", etcd("etcd peer"), Usage::ServerAndClient, &hosts),
            client(Etcd, ApiServer, "pki/etcd-apiserver", "kube-apiserver", "masters"),
            server(Kubernetes, ApiServer, "pki/apiserver", api_name, Usage::Server, &api_hosts),
            client(Kubernetes, ApiServer, "pki/apiserver-kubelet-client", KUBELET_CLIENT, "kube-apiserver"),
            client(Aggregation, ApiServer, "pki/proxy", AGGREGATOR_NAME, "masters"),
            client(
                Kubernetes,
                Authenticator,
                "pki/aws-iam-authenticator",
                &format!("aws-iam-authenticator-{zone}"),
                "aws-iam-authenticator",
            ),
            // The controller manager and the scheduler also serve health and metrics endpoints on loopback.
            server_and_client(ControllerManager, "pki/controller-manager", "system:kube-controller-manager"),
            server_and_client(Scheduler, "pki/scheduler", "system:kube-scheduler"),
            client(
                Kubernetes,
                Lifecycle,
                "pki/cloud-lifecycle-controller",
                &format!("cloud-lifecycle-controller-{zone}"),
                "cloud-lifecycle-controller",
            ),
            client(Kubernetes, Kubelet, "pki/kubelet", &format!("system:node:{node}"), "system:nodes"),
            client(
                Kubernetes,
                Monitoring,
                "pki/controller-monitoring",
                "thunder:controller-monitoring",
                "thunder:controller-monitoring",
            ),
            client(Kubernetes, Component::Dns, "pki/dns", &format!("control-plane:dns-{zone}"), "control-plane:dns"),
        ]
    }

    /// Returns the names and the cluster IP that Pods use to reach the API server.
    fn service_names(&self) -> impl Iterator<Item = Host> {
        let service = "kubernetes.default.svc";
        let names = ["kubernetes", "kubernetes.default", service].map(str::to_owned);
        let domains = ["cluster", "cluster.local", &self.cluster_domain].map(|domain| format!("{service}.{domain}"));
        let names = names.into_iter().chain(domains).map(|name| Host::Dns(name.to_ascii_lowercase()));
        names.chain([Host::Ip(self.service_address)])
    }
}
