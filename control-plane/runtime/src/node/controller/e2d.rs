//! Configuration of e2d, which runs the controller's etcd member.

use super::{CONFIG_DIR, Controller};
use crate::cluster::components::metrics;
use crate::node::service::{Ready, Service};
use crate::node::tree::{File, Private};
use e2d_pki::cluster::secrets::GOSSIP_KEY;
use e2d_pki::cluster::{ClusterCa, Component};
use std::collections::BTreeMap;
use std::net::SocketAddr;

const METRICS_PORT: u16 = 7982;
const SECONDARY_GOSSIP_KEY: &str = "etcd/gossip-secondary.key";

impl Controller {
    /// Describes the e2d service, which runs this controller's etcd member and is configured through its environment.
    pub(crate) fn e2d(&self) -> Service {
        let addresses: Vec<String> = self.controllers.iter().map(ToString::to_string).collect();
        let file = |relative: &str| self.path(relative).into_string();
        let mut environment = BTreeMap::from([
            ("E2D_NAME", self.machine.node.clone()),
            ("E2D_HOST", self.machine.address.to_string()),
            ("E2D_DATA_DIR", self.root.join("var/lib/etcd/data").into_string()),
            ("E2D_REQUIRED_CLUSTER_SIZE", addresses.len().to_string()),
            ("E2D_BOOTSTRAP_ADDRS", addresses.join(",")),
            ("E2D_CA_CERT", self.ca_path(ClusterCa::Etcd).into_string()),
            // The boot restarts e2d for a changed CA, in turn with the API servers.
            ("E2D_CA_RESTART", "manual".to_owned()),
            ("E2D_GOSSIP_KEY_FILE", file(GOSSIP_KEY)),
            ("E2D_SERVER_CERT", file("etcd/pki/server.crt")),
            ("E2D_SERVER_KEY", file("etcd/pki/server.key")),
            ("E2D_PEER_CERT", file("etcd/pki/peer.crt")),
            ("E2D_PEER_KEY", file("etcd/pki/peer.key")),
        ]);

        let mut configuration = self.ca_files(&[ClusterCa::Etcd]);
        if let Some(text) = self.secrets.secondary_gossip_key() {
            let path = format!("{CONFIG_DIR}/{SECONDARY_GOSSIP_KEY}").into();
            configuration.push(File { path, text, private: Private::To(Component::E2d) });
            environment.insert("E2D_GOSSIP_KEY_FILE", [GOSSIP_KEY, SECONDARY_GOSSIP_KEY].map(file).join(","));
        }

        environment.extend(self.e2d_on_aws());
        if let Some(backups) = &self.backups {
            environment.insert("E2D_SNAPSHOT_URL", backups.clone());
        }
        if let Some(days) = self.retention_days {
            environment.insert("E2D_SNAPSHOT_RETENTION_TIME", format!("{}h", 24 * days));
        }

        let environment = environment.into_iter().map(|(name, value)| (name.to_owned(), value));
        Service {
            name: "e2d",
            binary: "e2d",
            program: Component::E2d,
            arguments: vec!["run".into()],
            environment: environment.chain(self.cluster.components.e2d_environment()).collect(),
            configuration,
            ready: Ready::Http { port: METRICS_PORT, path: "/readyz" },
        }
    }

    pub(super) fn etcd_metrics(&self) -> Option<Service> {
        let is_exposed = self.cluster.components.metrics_ports().contains(&metrics::ETCD.port);
        let address = SocketAddr::new(self.machine.address, metrics::ETCD.port);
        let arguments = vec!["etcd-metrics".into(), format!("--listen={address}")];
        is_exposed.then(|| Service::daemon("kube-etcd-metrics", arguments))
    }
}
