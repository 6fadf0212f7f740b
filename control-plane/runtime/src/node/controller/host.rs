//! Host configuration: the hostname, and DNS forwarding for cluster domains.

use super::Controller;
use crate::cluster::Cluster;
use crate::node::tree::File;

/// The resolver units that read [`Controller::resolver_files`] at startup. Either may be missing.
pub(crate) const RESOLVERS: [&str; 2] = ["dnsmasq", "systemd-resolved"];

impl Controller {
    pub(super) fn host_files(&self) -> [File; 1] {
        [hostname_file(&self.machine.node)]
    }

    /// The host's DNS forwarding rules for cluster domains.
    #[must_use]
    pub fn resolver_files(&self) -> Vec<File> {
        resolver_files(&self.cluster, &self.host_domains())
    }
}

pub(crate) fn hostname_file(node: &str) -> File {
    File::public("etc/hostname", format!("{node}\n"))
}

/// Forwards only cluster domains to cluster DNS, which may not be running and which forwards other names to the host.
pub(crate) fn resolver_files(cluster: &Cluster, domains: &[String]) -> Vec<File> {
    let Some(server) = cluster.dns_address() else { return Vec::new() };
    let delegate = format!("[Delegate]\nDNS={server}\nDomains=~{}\n", domains.join(" ~"));
    vec![
        File::public("etc/dnsmasq.d/cluster.conf", format!("server=/{}/{server}\n", domains.join("/"))),
        // Requires systemd 258. A global DNS server would instead receive the queries for every name.
        File::public("etc/systemd/dns-delegate.d/cluster.dns-delegate", delegate),
    ]
}
