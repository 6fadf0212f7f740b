//! kube-scheduler flags and kubeconfig.

use super::{Controller, FOLDER};
use crate::service::{Flags, Ready, Service};
use crate::tree::{File, Private};
use e2d_pki::cluster::{Program, Trust};

const KUBECONFIG: &str = "kube-scheduler.yaml";
const STEM: &str = "pki/scheduler";
const PORT: u16 = 10259;

impl Controller {
    pub(super) fn scheduler(&self) -> Service {
        let flags = self.serve_locally(Flags::default(), STEM, &self.path(KUBECONFIG)).set("secure-port", PORT);
        let text = self.kubeconfig("kube-scheduler", STEM);
        let kubeconfig =
            File { path: format!("{FOLDER}/{KUBECONFIG}").into(), text, private: Private::To(Program::Scheduler) };
        Service {
            name: "kube-scheduler",
            binary: "kube-scheduler",
            program: Program::Scheduler,
            arguments: flags.into_arguments(),
            environment: [].into(),
            configuration: self.trusted(&[Trust::Kubernetes]).into_iter().chain([kubeconfig]).collect(),
            ready: Ready::Https { port: PORT, path: "/healthz" },
        }
    }
}
