//! Host configuration: the hostname, and DNS forwarding for cluster domains.

use super::Controller;
use crate::tree::File;

/// What reads [`Controller::resolver_files`] when it starts. Either may not be there.
pub(crate) const RESOLVERS: [&str; 2] = ["dnsmasq", "systemd-resolved"];

impl Controller {
    pub(super) fn host_files(&self) -> [File; 1] {
        [File::public("etc/hostname", format!("{}\n", self.machine.node))]
    }

    /// Has the machine ask the cluster's DNS server for names in the domains of clusters, and for no others: it may not run yet, and it asks the machine
    /// itself for the rest.
    #[must_use]
    pub fn resolver_files(&self) -> Vec<File> {
        let (Some(server), domain, siblings) = (self.cluster.dns_address(), &self.domain, &self.tag_namespace) else {
            return Vec::new();
        };
        let delegate = format!("[Delegate]\nDNS={server}\nDomains=~{domain} ~{siblings}\n");
        vec![
            File::public("etc/dnsmasq.d/cluster.conf", format!("server=/{domain}/{siblings}/{server}\n")),
            // Since systemd 258. A server for all of the machine would be asked for every name.
            File::public("etc/systemd/dns-delegate.d/cluster.dns-delegate", delegate),
        ]
    }
}
