//! Reads the settings for nodes whose IP addresses change, or are reused by other clusters.

use super::reader::{Read, Reader};
use crate::config::keys;
use crate::config::network::Identification;

impl Reader<'_> {
    pub(super) fn identification(&mut self) -> Read<Identification> {
        let name = self.optional(&keys::ADVERTISE_HOST);
        let pool = self.optional(&keys::GOSSIP_POOL);
        let ca_restart = self.one(&keys::CA_RESTART);
        let (name, pool) = (name?.map(|(name, _)| name), pool?.map(|(pool, _)| pool));

        if name.is_some() {
            self.check_name_settings(pool.is_some())?;
        }
        Ok(Identification { name, pool, is_host_detected: false, is_ca_restart_manual: ca_restart?.0 })
    }

    fn check_name_settings(&mut self, has_pool: bool) -> Read<()> {
        if !has_pool {
            let reason = "it requires gossip-pool, because another cluster's node can get a member's former address";
            let hint = "give all nodes of this cluster the same --gossip-pool, which no other cluster has";
            self.reject(&keys::ADVERTISE_HOST.decl, reason, hint)?;
        }

        let reason = "it cannot be combined with advertise-host, because an instance does not identify a named member";
        let hint = "remove this setting, and list the nodes' names in --bootstrap-addrs";
        if self.optional(&keys::DISCOVERY)?.is_some() {
            self.reject(&keys::PEER_DISCOVERY.decl, reason, hint)?;
        }
        self.reject(&keys::CLOUD_PROGRAM.decl, reason, hint)
    }
}

#[cfg(test)]
mod tests {
    use crate::config::{InvalidConfigError, RawConfig, RunConfig, parse};

    const NAMED: [(&str, &str); 3] = [("insecure", "true"), ("advertise-host", "Etcd-0.etcd."), ("gossip-pool", "a/b")];

    fn resolve(flags: &[(&str, &str)]) -> Result<RunConfig, InvalidConfigError> {
        let flags = flags.iter().map(|&(name, value)| (name.into(), value.into()));
        parse(&RawConfig::new(flags, []))?.with_host(|| Ok([10, 0, 0, 7].into()))
    }

    #[test]
    fn a_named_node_advertises_its_name_and_listens_on_the_default_route() {
        let network = resolve(&NAMED).unwrap().network;

        assert_eq!(network.advertised(network.peer()), "etcd-0.etcd:2380");
        assert_eq!(network.gossip().to_string(), "10.0.0.7:7980");
    }

    #[test]
    fn a_dual_stack_pod_accepts_clients_at_both_addresses() {
        let ips = ("client-ips", "10.0.0.7,fd00::7");

        let network = resolve(&[&NAMED[..], &[ips]].concat()).unwrap().network;

        let addresses: Vec<String> = network.client_listen().iter().map(ToString::to_string).collect();
        assert_eq!(addresses, ["10.0.0.7:2379", "127.0.0.1:2379", "[fd00::7]:2379"]);
        assert!(resolve(&[ips]).is_err(), "etcd is exposed without TLS or --insecure");
    }

    #[test]
    fn a_name_needs_a_pool_and_excludes_instance_ids() {
        let without_pool = NAMED[..2].to_vec();
        let with = |flag| [&NAMED[..], &[flag]].concat();

        for (flags, expected) in [
            (without_pool, "requires gossip-pool"),
            (with(("peer-discovery", "aws-autoscaling-group")), "cannot be combined with advertise-host"),
            (with(("cloud-program", "/bin/true")), "cannot be combined with advertise-host"),
        ] {
            let message = resolve(&flags).unwrap_err().problems[0].to_string();

            assert!(message.contains(expected), "{message}");
        }
    }

    #[test]
    fn a_gossip_key_works_without_tls_but_does_not_replace_it() {
        let keyed = [("gossip-key-file", "key"), ("host", "10.0.0.7"), ("insecure", "true")];

        let network = resolve(&keyed).unwrap().network;

        assert!(network.gossip_keys().is_some());
        assert!(network.security().keys().is_none());
        assert!(resolve(&keyed[..2]).is_err(), "etcd is exposed without TLS or --insecure");
    }
}
