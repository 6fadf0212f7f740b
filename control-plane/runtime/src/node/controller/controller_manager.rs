//! kube-controller-manager flags and kubeconfig.

use super::{CONFIG_DIR, Controller};
use crate::cluster::components::metrics;
use crate::node::service::{Flags, Ready, Service};
use crate::node::tree::{File, Private};
use e2d_pki::cluster::{ClusterCa, Component};

const KUBECONFIG: &str = "kube-controller-manager.yaml";
const STEM: &str = "pki/controller-manager";
const PORT: u16 = metrics::CONTROLLER_MANAGER.port;
/// The controller manager's own copies of the Kubernetes CA key and the service account signing key.
pub(crate) const KEYS: [&str; 2] = ["controller-manager/ca.key", "controller-manager/service_account.key"];
/// A file with only the signing CA's certificate. The controller manager exits if it finds several, as the bundle has
/// during a CA rotation.
const ISSUER: &str = "controller-manager/ca.crt";

impl Controller {
    /// Describes the kube-controller-manager service: its arguments, its readiness probe, and the files whose change
    /// requires a restart. Includes the cluster file's extra flags and files. Writes nothing.
    pub(super) fn controller_manager(&self) -> Service {
        let ca = self.ca_path(ClusterCa::Kubernetes);
        let [ca_key, service_account] = KEYS;
        let flags = self.with_local_serving_flags(Flags::default(), STEM, &self.path(KUBECONFIG));
        let flags = flags
            .set("secure-port", PORT)
            .set("client-ca-file", &ca)
            .set("cluster-name", &self.name)
            .set("cluster-signing-cert-file", self.path(ISSUER))
            .set("cluster-signing-key-file", self.path(ca_key))
            .set("cluster-signing-duration", "8760h")
            .set("controllers", "*,bootstrapsigner,tokencleaner")
            .set("root-ca-file", &ca)
            .set("service-account-private-key-file", self.path(service_account))
            .set("use-service-account-credentials", true);

        let text = self.kubeconfig("kube-controller-manager", STEM);
        let private = Private::To(Component::ControllerManager);
        let kubeconfig = File { path: format!("{CONFIG_DIR}/{KUBECONFIG}").into(), text, private };

        let extras = self.cluster.components.controller_manager();
        let mut configuration = self.ca_files(&[ClusterCa::Kubernetes]);
        configuration.extend([self.issuer(), self.service_account_public_key(), kubeconfig]);
        configuration.extend(extras.to_files(private));

        Service {
            name: "kube-controller-manager",
            binary: "kube-controller-manager",
            program: Component::ControllerManager,
            arguments: extras.arguments(flags, &self.root),
            environment: [].into(),
            configuration,
            ready: Ready::Https { port: PORT, path: "/healthz" },
        }
    }

    fn issuer(&self) -> File {
        // A CA certificate that does not match its key is reported when the leaf certificates are issued.
        let certificate = self.secrets.ca(ClusterCa::Kubernetes).map(|ca| ca.certificate_pem());
        File::public(format!("{CONFIG_DIR}/{ISSUER}"), certificate.unwrap_or_default())
    }
}
