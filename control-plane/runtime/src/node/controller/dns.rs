//! Flags, kubeconfig and pool key of the DNS server for Nodes and advertised services.

use super::{CONFIG_DIR, Controller};
use crate::node::host_dns;
use crate::node::service::{Flags, Service};
use crate::node::tree::{File, Private};
use crate::support::pool_key;
use e2d_pki::cluster::{ClusterCa, Component};
use std::net::{IpAddr, SocketAddr};

const KUBECONFIG: &str = "dns.yaml";

impl Controller {
    pub(super) fn dns(&self) -> Service {
        let gossip = |address: &IpAddr| SocketAddr::new(*address, control_plane_services::PORT).to_string();
        let flags = Flags::default()
            .set("listen", SocketAddr::new(self.machine.address, control_plane_dns::PORT))
            .set("domain", format!("{},cluster.local", self.domain))
            .set("kubeconfig", self.path(KUBECONFIG))
            .set("gossip-address", gossip(&self.machine.address))
            .set("key-file", self.path(pool_key::NAME))
            .set("seeds", self.controllers.iter().map(gossip).collect::<Vec<_>>().join(","));
        let files = [(KUBECONFIG, self.kubeconfig("dns", "pki/dns")), (pool_key::NAME, self.secrets.pool_key())].map(
            |(name, text)| File {
                path: format!("{CONFIG_DIR}/{name}").into(),
                text,
                private: Private::To(Component::Dns),
            },
        );
        let arguments = ["dns".into()].into_iter().chain(flags.into_arguments()).collect();
        Service {
            program: Component::Dns,
            configuration: self.ca_files(&[ClusterCa::Kubernetes]).into_iter().chain(files).collect(),
            ..Service::daemon("kube-controller-dns", arguments)
        }
    }

    pub(super) fn host_dns(&self) -> Option<Service> {
        host_dns::service(&self.cluster, &self.host_domains())
    }

    pub(super) fn host_domains(&self) -> Vec<String> {
        host_dns::domains(&self.cluster, &self.domain, &self.tag_namespace, self.endpoint.as_deref())
    }
}
