//! Arguments of the watchdog, which restarts components after etcd outages and restores.

use super::Controller;
use crate::node::service::Service;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

impl Controller {
    pub(super) fn watchdog(&self) -> Service {
        let flag = |name: &str, ip: IpAddr| format!("--{name}={}", SocketAddr::new(ip, self.cluster.api_port));
        let mut arguments = vec!["watchdog".into(), "run".into(), flag("api-server", Ipv4Addr::LOCALHOST.into())];
        let peers = self.controllers.iter().filter(|address| **address != self.machine.address);
        arguments.extend(peers.map(|address| flag("peer", *address)));
        Service::daemon("kube-watchdog", arguments)
    }
}
