//! Flags and kubeconfig of the node controller.

use super::{CONFIG_DIR, Controller};
use crate::node::service::{Flags, Service};
use crate::node::tree::{File, Private};
use e2d_pki::cluster::{ClusterCa, Component};

/// The certificate and its group keep the name of the component that the Pulumi module ran in this role.
pub(super) const IDENTITY: &str = "cloud-lifecycle-controller";

impl Controller {
    pub(super) fn node_controller(&self) -> Service {
        let controllers: Vec<String> = self.controllers.iter().map(ToString::to_string).collect();
        let domains: Vec<String> = self.endpoint.iter().cloned().chain([format!("svc.{}", self.domain)]).collect();
        let mut flags = Flags::default()
            .set("kubeconfig", self.path(&format!("{IDENTITY}.yaml")))
            .set("node", &self.machine.node)
            .set("controllers", controllers.join(","))
            .set("service-cidr", self.cluster.service_cidr)
            .set("reserved-domains", domains.join(","));
        if let Some(instance) = &self.machine.instance {
            flags = flags.set("instance-id", &instance.id).set("region", &self.machine.region);
        }
        let kubeconfig = File {
            path: format!("{CONFIG_DIR}/{IDENTITY}.yaml").into(),
            text: self.kubeconfig(IDENTITY, &format!("pki/{IDENTITY}")),
            private: Private::To(Component::Lifecycle),
        };
        let arguments = ["node-controller".into()].into_iter().chain(flags.into_arguments()).collect();
        Service {
            program: Component::Lifecycle,
            configuration: self.ca_files(&[ClusterCa::Kubernetes]).into_iter().chain([kubeconfig]).collect(),
            ..Service::daemon("kube-node-controller", arguments)
        }
    }
}
