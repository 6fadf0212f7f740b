//! kube-controller-manager flags and kubeconfig.

use super::{Controller, FOLDER};
use crate::service::{Flags, Ready, Service};
use crate::tree::{File, Private};
use e2d_pki::cluster::{Program, Trust};

const KUBECONFIG: &str = "kube-controller-manager.yaml";
const STEM: &str = "pki/controller-manager";
const PORT: u16 = 10257;
/// The controller manager's own copies of the Kubernetes CA key and the service account signing key.
pub(crate) const KEYS: [&str; 2] = ["controller-manager/ca.key", "controller-manager/service_account.key"];
/// A file with only the signing CA's certificate. The controller manager exits if it finds several, as the bundle has
/// during a CA rotation.
const ISSUER: &str = "controller-manager/ca.crt";

impl Controller {
    pub(super) fn controller_manager(&self) -> Service {
        let authority = self.authority(Trust::Kubernetes);
        let [authority_key, service_account] = KEYS;
        let flags = self.serve_locally(Flags::default(), STEM, &self.path(KUBECONFIG));
        let flags = flags
            .set("secure-port", PORT)
            .set("client-ca-file", &authority)
            .set("cluster-name", &self.name)
            .set("cluster-signing-cert-file", self.path(ISSUER))
            .set("cluster-signing-key-file", self.path(authority_key))
            .set("cluster-signing-duration", "8760h")
            .set("controllers", "*,bootstrapsigner,tokencleaner")
            .set("root-ca-file", &authority)
            .set("service-account-private-key-file", self.path(service_account))
            .set("use-service-account-credentials", true);
        let text = self.kubeconfig("kube-controller-manager", STEM);
        let private = Private::To(Program::ControllerManager);
        let kubeconfig = File { path: format!("{FOLDER}/{KUBECONFIG}").into(), text, private };
        Service {
            name: "kube-controller-manager",
            binary: "kube-controller-manager",
            program: Program::ControllerManager,
            arguments: flags.into_arguments(),
            environment: [].into(),
            configuration: self
                .trusted(&[Trust::Kubernetes])
                .into_iter()
                .chain([self.issuer(), self.service_accounts(), kubeconfig])
                .collect(),
            ready: Ready::Https { port: PORT, path: "/healthz" },
        }
    }

    fn issuer(&self) -> File {
        // A CA certificate that does not match its key is reported when the leaf certificates are issued.
        let certificate = self.secrets.authority(Trust::Kubernetes).map(|authority| authority.certificate_pem());
        File::public(format!("{FOLDER}/{ISSUER}"), certificate.unwrap_or_default())
    }
}
