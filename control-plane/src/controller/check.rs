//! Validates a controller's configuration before boot writes anything.

use super::Controller;
use crate::cluster::is_domain;
use crate::machine::is_part;
use e2d_pki::LONGEST_VALUE;

/// The allowed numbers of controllers. etcd needs an odd number of members, and gains nothing from more than five.
const SIZES: [usize; 3] = [1, 3, 5];
/// The ports of etcd, e2d, DNS, the kubelet, the controller manager, the scheduler and the authenticator.
const TAKEN: [u16; 14] = [2379, 2380, 7980, 7981, 7982, 7983, 7984, 7985, 10248, 10250, 10257, 10259, 21362, 21363];
/// The prefix of the Node name in a kubelet certificate's common name.
const NODE: &str = "system:node:";

impl Controller {
    /// Returns the configuration errors that would keep a component from running.
    #[must_use]
    pub fn problems(&self) -> Vec<String> {
        let Self { machine, cluster, controllers, .. } = self;
        let mut whats: Vec<String> = self.route_problems().collect();
        if !SIZES.contains(&controllers.len()) {
            whats.push(format!("--controllers must list 1, 3 or 5 addresses, got {}", controllers.len()));
        }
        if !controllers.contains(&machine.address) {
            whats.push(format!("this machine's address {} is not in --controllers", machine.address));
        }
        if !is_domain(&machine.node) || NODE.len() + machine.node.len() > LONGEST_VALUE {
            let most = LONGEST_VALUE - NODE.len();
            whats.push(format!(
                "node name {:?} must be a lowercase DNS name of at most {most} characters",
                machine.node
            ));
        }
        for (what, value) in [("zone", &machine.zone), ("region", &machine.region)] {
            if !is_part(value) {
                whats.push(format!("{what} {value:?} must be a label value: 1-63 letters, digits, '-', '_' or '.', alphanumeric at both ends"));
            }
        }
        if cluster.api_port == 0 || TAKEN.contains(&cluster.api_port) {
            whats.push(format!("api_port {} is reserved; choose another port", cluster.api_port));
        }
        if cluster.service_cidr.addr().is_ipv4() != machine.address.is_ipv4() {
            whats.push(format!(
                "service_cidr {} and this machine's address {} must use the same IP family",
                cluster.service_cidr, machine.address
            ));
        }
        if let Some(address) = controllers.iter().find(|address| cluster.service_cidr.contains(*address)) {
            whats.push(format!("service_cidr {} must not contain controller address {address}", cluster.service_cidr));
        }
        whats
    }
}
