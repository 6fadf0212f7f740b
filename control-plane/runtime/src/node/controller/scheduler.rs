//! kube-scheduler flags and kubeconfig.

use super::{CONFIG_DIR, Controller};
use crate::cluster::components::metrics;
use crate::node::service::{Flags, Ready, Service};
use crate::node::tree::{File, Private};
use e2d_pki::cluster::{ClusterCa, Component};

const KUBECONFIG: &str = "kube-scheduler.yaml";
const STEM: &str = "pki/scheduler";
const PORT: u16 = metrics::SCHEDULER.port;

impl Controller {
    pub(super) fn scheduler(&self) -> Service {
        let flags =
            self.with_local_serving_flags(Flags::default(), STEM, &self.path(KUBECONFIG)).set("secure-port", PORT);
        let text = self.kubeconfig("kube-scheduler", STEM);
        let kubeconfig = File {
            path: format!("{CONFIG_DIR}/{KUBECONFIG}").into(),
            text,
            private: Private::To(Component::Scheduler),
        };
        let extras = self.cluster.components.scheduler();
        let files = [kubeconfig].into_iter().chain(extras.to_files(Private::To(Component::Scheduler)));
        Service {
            name: "kube-scheduler",
            binary: "kube-scheduler",
            program: Component::Scheduler,
            arguments: extras.arguments(flags, &self.root),
            environment: [].into(),
            configuration: self.ca_files(&[ClusterCa::Kubernetes]).into_iter().chain(files).collect(),
            ready: Ready::Https { port: PORT, path: "/healthz" },
        }
    }
}
