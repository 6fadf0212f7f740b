//! Validates a controller's configuration before boot writes anything.

use super::Controller;
use crate::cluster::machine::is_label_part;
use crate::cluster::{Cluster, is_domain};
use e2d_pki::MAX_ATTRIBUTE_LENGTH;

/// The allowed numbers of controllers. etcd needs an odd number of members, and gains nothing from more than five.
const SIZES: [usize; 3] = [1, 3, 5];
/// The ports of etcd, e2d, DNS, the kubelet, the controller manager, the scheduler and the authenticator.
const RESERVED_PORTS: [u16; 14] =
    [2379, 2380, 7980, 7981, 7982, 7983, 7984, 7985, 10248, 10250, 10257, 10259, 21362, 21363];
/// The prefix of the Node name in a kubelet certificate's common name.
const NODE_PREFIX: &str = "system:node:";

impl Controller {
    /// Returns the configuration errors that would keep a component from running.
    #[must_use]
    pub fn problems(&self) -> Vec<String> {
        let Self { machine, cluster, controllers, .. } = self;
        let mut messages: Vec<String> = self.route_problems().collect();

        if !SIZES.contains(&controllers.len()) {
            messages.push(format!("--controllers must list 1, 3 or 5 addresses, got {}", controllers.len()));
        }
        if !controllers.contains(&machine.address) {
            messages.push(format!("this machine's address {} is not in --controllers", machine.address));
        }

        let max_length = MAX_ATTRIBUTE_LENGTH - NODE_PREFIX.len();
        if !is_domain(&machine.node) || machine.node.len() > max_length {
            messages.push(format!(
                "node name {:?} must be a lowercase DNS name of at most {max_length} characters",
                machine.node
            ));
        }
        for (field, value) in [("zone", &machine.zone), ("region", &machine.region)] {
            if !is_label_part(value) {
                messages.push(format!("{field} {value:?} must be a label value: 1-63 letters, digits, '-', '_' or '.', alphanumeric at both ends"));
            }
        }

        messages.extend(api_port_problem(cluster));

        let is_same_family = cluster.service_cidr.addr().is_ipv4() == machine.address.is_ipv4();
        if !is_same_family {
            messages.push(format!(
                "service_cidr {} and this machine's address {} must use the same IP family",
                cluster.service_cidr, machine.address
            ));
        }
        if let Some(address) = controllers.iter().find(|address| cluster.service_cidr.contains(*address)) {
            messages
                .push(format!("service_cidr {} must not contain controller address {address}", cluster.service_cidr));
        }

        messages
    }
}

pub fn api_port_problem(cluster: &Cluster) -> Option<String> {
    let port = cluster.api_port;
    let is_reserved = port == 0 || RESERVED_PORTS.contains(&port);
    is_reserved.then(|| format!("api_port {port} is reserved; choose another port"))
}
