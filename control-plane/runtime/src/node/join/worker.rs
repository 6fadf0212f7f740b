//! The desired state of a worker: its files and services, as a pure function of the inputs.

use crate::cluster::machine::{Machine, is_controller_name, is_label_part};
use crate::cluster::{Cluster, is_domain};
use crate::node::controller::kubelet::{Kubelet, Role, Taint};
use crate::node::controller::{containerd, host};
use crate::node::host_dns;
use crate::node::service::Service;
use crate::node::token::Token;
use crate::node::tree::File;
use camino::{Utf8Path, Utf8PathBuf};
use k8s_openapi::ByteString;
use serde_json::json;
use zeroize::Zeroizing;

/// The CA bundle, under the root directory.
pub(super) const CA: &str = "etc/kubernetes/pki/ca.crt";

/// How the kubelet authenticates.
pub enum Credential {
    /// Exchange a bootstrap token for a client certificate.
    Token(Token),
    /// Assume this IAM role, with the Node name as the session name.
    Role(String),
}

/// One worker of one cluster.
pub struct Worker {
    pub cluster_name: String,
    pub cluster: Cluster,
    pub tag_namespace: String,
    pub machine: Machine,
    pub taints: Vec<Taint>,
    /// `None` keeps the kubelet's default.
    pub max_pods: Option<u16>,
    /// The API server's URL.
    pub server: String,
    /// The Kubernetes CA bundle in PEM.
    pub ca: String,
    pub credential: Credential,
}

impl Worker {
    /// Lists the settings that the kubelet, STS or the node controller would reject.
    pub fn problems(&self) -> Vec<String> {
        let Machine { node, address, zone, region, .. } = &self.machine;
        let mut problems = Vec::new();

        if !is_domain(node) || !(2..=63).contains(&node.len()) {
            problems.push(format!("node name {node:?} must be a lowercase DNS name of 2 to 63 characters"));
        }
        if is_controller_name(node) {
            problems.push(format!("node name {node:?} is reserved for controllers"));
        }

        if !is_label_part(zone) || !is_label_part(region) {
            problems.push(format!("zone {zone:?} and region {region:?} must be valid label values"));
        }
        if self.cluster.service_cidr.contains(address) {
            problems.push(format!("address {address} must not be in service_cidr {}", self.cluster.service_cidr));
        }

        let uses_iam_role = matches!(self.credential, Credential::Role(_));
        if uses_iam_role && !self.cluster.enable_iam_authenticator {
            problems.push("--role-arn requires enable_iam_authenticator".into());
        }

        // The API server would refuse to register the Node.
        for (index, Taint { key, effect, .. }) in self.taints.iter().enumerate() {
            let is_duplicate = self.taints[..index].iter().any(|other| other.key == *key && other.effect == *effect);
            if is_duplicate {
                problems.push(format!("--taint sets {key}:{effect} twice"));
            }
        }

        problems
    }

    /// The services in start order.
    pub(super) fn services(&self) -> Vec<Service> {
        let root = Utf8Path::new("/");
        let role = Role::Worker { issued_kubeconfig: self.issued_kubeconfig(), max_pods: self.max_pods };
        let kubelet = Kubelet { cluster: &self.cluster, machine: &self.machine, root, taints: &self.taints, role };
        let mut services = vec![
            containerd::service(&self.cluster, root),
            kubelet.service(vec![File::public(CA, self.ca.clone())], self.kubeconfig()),
        ];
        services.extend(host_dns::service(&self.cluster, &self.host_domains()));
        services
    }

    pub(super) fn files(&self) -> Vec<File> {
        let mut files = vec![host::hostname_file(&self.machine.node)];
        files.extend(self.resolver_files());
        for service in self.services() {
            files.push(service.arguments_file());
            files.extend(service.configuration);
        }
        files
    }

    pub(super) fn resolver_files(&self) -> Vec<File> {
        host::resolver_files(&self.cluster, &self.host_domains())
    }

    fn host_domains(&self) -> Vec<String> {
        let default = || format!("{}.{}", self.cluster_name, self.tag_namespace);
        let domain = self.cluster.cluster_domain.clone().unwrap_or_else(default);
        host_dns::domains(&self.cluster, &domain, &self.tag_namespace, Some(&self.server))
    }

    /// Where a kubelet with a token writes the kubeconfig for its client certificate.
    ///
    /// The kubelet never updates that file, so the name changes with the server and the CA.
    pub(crate) fn issued_kubeconfig(&self) -> Option<Utf8PathBuf> {
        let digest =
            aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, format!("{}{}", self.server, self.ca).as_bytes());
        let suffix = u32::from_be_bytes(*digest.as_ref().first_chunk()?);
        matches!(self.credential, Credential::Token(_))
            .then(|| format!("/var/lib/kubelet/kubeconfig-{suffix:08x}").into())
    }

    /// A self-contained kubeconfig with the join credential, so that it can be tested before anything is written.
    pub(super) fn kubeconfig(&self) -> Zeroizing<String> {
        let (name, node) = (&self.cluster_name, &self.machine.node);
        let user = match &self.credential {
            Credential::Token(token) => json!({"token": token.expose()}),
            Credential::Role(arn) => json!({"exec": {
                "apiVersion": "client.authentication.k8s.io/v1",
                "interactiveMode": "Never",
                "command": "aws-iam-authenticator",
                "args": ["token", "-i", name, "-r", arn, "-s", node],
                "env": [{"name": "AWS_REGION", "value": self.machine.region}],
            }}),
        };
        let ca = ByteString(self.ca.clone().into_bytes());
        let config = json!({
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": name, "cluster": {"server": self.server, "certificate-authority-data": ca}}],
            "users": [{"name": node, "user": user}],
            "contexts": [{"name": name, "context": {"cluster": name, "user": node}}],
            "current-context": name,
        });
        Zeroizing::new(format!("{config:#}\n"))
    }
}
