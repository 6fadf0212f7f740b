//! Configuration of aws-iam-authenticator, the webhook that maps AWS IAM identities to Kubernetes users.

use super::{CONFIG_DIR, Controller, yaml};
use crate::node::service::{Flags, Ready, Service};
use crate::node::tree::{File, Private};
use camino::Utf8PathBuf;
use control_plane_stack::partition;
use e2d_pki::cluster::{ClusterCa, Component};
use serde_json::json;
use std::net::Ipv4Addr;

const KUBECONFIG: &str = "aws-iam-authenticator/kubeconfig.yaml";
pub(super) const WEBHOOK: &str = "aws-iam-authenticator/kubeconfig-webhook.yaml";
const PORT: u16 = 21362;
const HEALTH_PORT: u16 = 21363;

impl Controller {
    /// Describes the aws-iam-authenticator service, which the API server calls on loopback to verify IAM tokens.
    /// Returns `None` if IAM authentication is disabled.
    pub(super) fn authenticator(&self) -> Option<Service> {
        let flags = Flags::default()
            .set("address", Ipv4Addr::LOCALHOST)
            // If both backends map an identity, the first wins.
            .set("backend-mode", "EKSConfigMap,CRD")
            .set("cluster-id", &self.name)
            .set("kubeconfig", self.path(KUBECONFIG))
            .set("kubeconfig-pregenerated", true)
            // Determines which STS hosts the authenticator accepts in tokens.
            .set("partition", partition(&self.machine.region))
            .set("port", PORT)
            .set("state-dir", self.authenticator_state());

        let text = self.kubeconfig("aws-iam-authenticator", "pki/aws-iam-authenticator");
        let private = Private::To(Component::Authenticator);
        let kubeconfig = File { path: format!("{CONFIG_DIR}/{KUBECONFIG}").into(), text, private };

        self.cluster.enable_iam_authenticator.then(|| Service {
            name: "aws-iam-authenticator",
            binary: "aws-iam-authenticator",
            program: Component::Authenticator,
            arguments: ["server".into()].into_iter().chain(flags.into_arguments()).collect(),
            environment: [].into(),
            configuration: self.ca_files(&[ClusterCa::Kubernetes]).into_iter().chain([kubeconfig]).collect(),
            ready: Ready::Http { port: HEALTH_PORT, path: "/healthz" },
        })
    }

    /// Returns the state directory, where the authenticator stores the certificate that it generates on first start.
    fn authenticator_state(&self) -> Utf8PathBuf {
        self.root.join("var/lib/aws-iam-authenticator")
    }

    /// Returns the kubeconfig with which the API server calls the authenticator's webhook.
    pub(super) fn webhook(&self) -> Option<File> {
        let server = format!("https://{}:{PORT}/authenticate", Ipv4Addr::LOCALHOST);
        let certificate = self.authenticator_state().join("cert.pem");
        let text = yaml(&json!({
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "authenticator", "cluster": {"server": server, "certificate-authority": certificate}}],
            "users": [{"name": "kube-apiserver", "user": {}}],
            "contexts": [{"name": "webhook", "context": {"cluster": "authenticator", "user": "kube-apiserver"}}],
            "current-context": "webhook",
        }));
        self.cluster.enable_iam_authenticator.then(|| File::public(format!("{CONFIG_DIR}/{WEBHOOK}"), text))
    }
}
