//! Validates listen addresses against the TLS configuration (S18).
//!
//! A [`Network`] exists only if all addresses are loopback, TLS is configured, or `--insecure` is set. Certificate
//! files are not opened here.

use super::error::{ConfigError, Origin};
use super::key::Decl;
use super::keys;
use camino::Utf8PathBuf;
use e2d_pki::SecretSource;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// A certificate and its private key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyPair {
    /// A PEM file with the certificate chain, leaf first.
    pub cert: Utf8PathBuf,
    /// A PEM file with the private key.
    pub key: Utf8PathBuf,
}

/// The sources of the gossip encryption keys.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GossipKeys {
    /// The primary key, which encrypts outgoing packets and decrypts incoming ones.
    pub seal: SecretSource,
    /// A second key that only decrypts, for use during a key rotation.
    pub open: Option<SecretSource>,
}

/// The files for mutual TLS and gossip encryption.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Keys {
    /// The etcd CA bundle.
    pub ca_cert: Utf8PathBuf,
    /// The CA private key, with which this node renews its certificates.
    pub ca_key: Option<Utf8PathBuf>,
    /// The certificate for etcd's client port and the admin API.
    pub server: KeyPair,
    /// The certificate for etcd peer traffic.
    pub peer: KeyPair,
    pub gossip: GossipKeys,
}

/// How this node's listeners are protected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Security {
    /// No TLS, and every listener is on loopback.
    Loopback,
    /// No TLS, and `--insecure` allows listeners on any address.
    Insecure,
    /// Gossip is encrypted, and etcd and the admin API require mutual TLS.
    Keys(Box<Keys>),
}

impl Security {
    /// Returns the key files, if TLS is configured.
    #[must_use]
    pub fn keys(&self) -> Option<&Keys> {
        match self {
            Self::Keys(keys) => Some(keys),
            Self::Loopback | Self::Insecure => None,
        }
    }
}

/// The key files that are configured.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum KeyFiles {
    None,
    GossipOnly(GossipKeys),
    Tls(Box<Keys>),
}

/// What identifies this node and its cluster, besides an IP address.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Identification {
    /// `--advertise-host`.
    pub(super) name: Option<String>,
    /// `--gossip-pool`.
    pub(super) pool: Option<String>,
    /// Whether `--host` is unset.
    pub(super) is_host_detected: bool,
    /// `--ca-restart manual`.
    pub(super) is_ca_restart_manual: bool,
}

/// How metrics are served.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MetricsTransport {
    /// Plain HTTP.
    Plain,
    /// HTTPS with a required client certificate.
    MutualTls,
}

/// A listener's resolved address, and the setting to name in an error about it.
#[derive(Debug, Clone)]
pub(super) struct Listener {
    /// The listener's own key, such as `client-addr`.
    pub(super) service: &'static Decl,
    /// The key that set the IP address, which is the listener's own or `host`, and where it was set.
    pub(super) ip_source: (&'static Decl, Origin),
    pub(super) address: SocketAddr,
}

/// The keys of the five listeners, in the order of `Network::addresses`.
pub(super) const SERVICES: [&super::key::Key<super::address::Listen>; 5] =
    [&keys::CLIENT_ADDR, &keys::PEER_ADDR, &keys::GOSSIP_ADDR, &keys::ADMIN_ADDR, &keys::METRICS_ADDR];

/// This node's validated addresses and security settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Network {
    host: IpAddr,
    addresses: [SocketAddr; 5],
    probe: Option<SocketAddr>,
    client_ips: Vec<IpAddr>,
    metrics_transport: MetricsTransport,
    security: Security,
    gossip_keys: Option<GossipKeys>,
    identification: Identification,
}

impl Network {
    /// Builds the network settings from the client, peer, gossip, admin and metrics listeners, in that order.
    ///
    /// Fails with all problems if a listener is beyond loopback without TLS or `--insecure`, or two share an address.
    /// `probe` may be any address, because it reveals only whether the node is up and ready.
    pub(super) fn new(
        host: IpAddr,
        listeners: &[Listener; 5],
        probe: Option<SocketAddr>,
        key_files: KeyFiles,
        insecure: bool,
        identification: Identification,
    ) -> Result<Self, Vec<ConfigError>> {
        let (gossip_keys, keys) = match key_files {
            KeyFiles::None => (None, None),
            KeyFiles::GossipOnly(gossip) => (Some(gossip), None),
            KeyFiles::Tls(keys) => (Some(keys.gossip.clone()), Some(keys)),
        };

        let mut problems = Vec::new();
        if keys.is_none() && !insecure {
            problems.extend(beyond_loopback(listeners));
        }
        problems.extend(same_address(listeners, probe));
        if !problems.is_empty() {
            return Err(problems);
        }

        let addresses = listeners.each_ref().map(|listener| listener.address);
        let [.., metrics_address] = addresses;
        let is_plain = keys.is_none() || insecure || metrics_address.ip().is_loopback();
        let metrics_transport = if is_plain { MetricsTransport::Plain } else { MetricsTransport::MutualTls };

        let security = match keys {
            Some(keys) => Security::Keys(keys),
            None if insecure => Security::Insecure,
            None => Security::Loopback,
        };
        let client_ips = Vec::new();
        Ok(Self { host, addresses, probe, client_ips, metrics_transport, security, gossip_keys, identification })
    }

    /// Adds `--client-ips`. Fails if one is beyond loopback without TLS or `--insecure`.
    pub(super) fn with_client_ips(self, ips: Vec<(IpAddr, Origin)>) -> Result<Self, ConfigError> {
        let exposed = ips.iter().find(|(ip, _)| !ip.is_loopback()).filter(|_| self.security == Security::Loopback);
        if let Some((ip, origin)) = exposed {
            let key = &keys::CLIENT_IPS.decl;
            return Err(ConfigError::BeyondLoopback { key, origin: origin.clone(), address: ip.to_string() });
        }
        Ok(Self { client_ips: ips.into_iter().map(|(ip, _)| ip).collect(), ..self })
    }

    /// Returns the DNS name in this member's URLs, if it has one.
    pub(crate) fn name(&self) -> Option<&str> {
        self.identification.name.as_deref()
    }

    /// Returns whether a restart at another address continues as the same member.
    pub(crate) fn follows_address(&self) -> bool {
        self.name().is_some() && self.identification.is_host_detected
    }

    pub(crate) fn is_ca_restart_manual(&self) -> bool {
        self.identification.is_ca_restart_manual
    }

    pub(crate) fn gossip_pool(&self) -> Option<&str> {
        self.identification.pool.as_deref()
    }

    /// Returns the gossip keys, which a node can also have without TLS.
    pub(crate) fn gossip_keys(&self) -> Option<&GossipKeys> {
        self.gossip_keys.as_ref()
    }

    /// Returns the host under which others reach a listener.
    pub(crate) fn advertised_host(&self, listener: SocketAddr) -> String {
        self.name().map_or_else(|| listener.ip().to_string(), str::to_owned)
    }

    /// Returns the host and port of a listener's URL.
    pub(crate) fn advertised(&self, listener: SocketAddr) -> String {
        self.name().map_or_else(|| listener.to_string(), |name| format!("{name}:{}", listener.port()))
    }

    /// Returns the IP address that this node advertises to other nodes.
    #[must_use]
    pub fn host(&self) -> IpAddr {
        self.host
    }

    /// Returns etcd's advertised client address.
    #[must_use]
    pub fn client(&self) -> SocketAddr {
        self.addresses[0]
    }

    /// Returns etcd's client listen addresses: [`Self::client`], 127.0.0.1 if that is not loopback, and `--client-ips`.
    #[must_use]
    pub fn client_listen(&self) -> Vec<SocketAddr> {
        let mut addresses = client_listen(self.client());
        for address in self.client_ips.iter().map(|ip| SocketAddr::new(*ip, self.client().port())) {
            if !addresses.contains(&address) {
                addresses.push(address);
            }
        }
        addresses
    }

    /// Returns etcd's peer address.
    #[must_use]
    pub fn peer(&self) -> SocketAddr {
        self.addresses[1]
    }

    /// Returns the gossip listen address, for both UDP and TCP.
    #[must_use]
    pub fn gossip(&self) -> SocketAddr {
        self.addresses[2]
    }

    /// Returns the admin API's TCP listen address.
    #[must_use]
    pub fn admin(&self) -> SocketAddr {
        self.addresses[3]
    }

    /// Returns the metrics listen address.
    #[must_use]
    pub fn metrics(&self) -> SocketAddr {
        self.addresses[4]
    }

    /// Returns the address that serves only `/healthz` and `/readyz`, if there is one.
    pub(crate) fn probe(&self) -> Option<SocketAddr> {
        self.probe
    }

    #[must_use]
    pub fn metrics_transport(&self) -> MetricsTransport {
        self.metrics_transport
    }

    /// Returns how the listeners other than metrics are protected.
    #[must_use]
    pub fn security(&self) -> &Security {
        &self.security
    }
}

fn client_listen(client: SocketAddr) -> Vec<SocketAddr> {
    let local = SocketAddr::new(Ipv4Addr::LOCALHOST.into(), client.port());
    if client.ip().is_loopback() { vec![client] } else { vec![client, local] }
}

/// Returns one error for each key that sets a non-loopback address, however many listeners use that address.
fn beyond_loopback(listeners: &[Listener]) -> Vec<ConfigError> {
    let mut reported: Vec<&'static str> = Vec::new();
    let mut problems = Vec::new();
    for listener in listeners.iter().filter(|listener| !listener.address.ip().is_loopback()) {
        let (key, origin) = &listener.ip_source;
        if !reported.contains(&key.name) {
            reported.push(key.name);
            let own = key.name == listener.service.name;
            let address = if own { listener.address.to_string() } else { listener.address.ip().to_string() };
            problems.push(ConfigError::BeyondLoopback { key, origin: origin.clone(), address });
        }
    }
    problems
}

fn same_address(listeners: &[Listener; 5], probe: Option<SocketAddr>) -> Vec<ConfigError> {
    let [client, others @ ..] = listeners;
    let mut taken: Vec<_> =
        client_listen(client.address).into_iter().map(|address| (address, client.service)).collect();
    let others = others.iter().map(|listener| (listener.address, listener.service));
    let probe = probe.map(|address| (address, &keys::PROBE_ADDR.decl));

    let mut problems = Vec::new();
    for (wanted, service) in others.chain(probe) {
        match taken.iter().find(|(address, _)| *address == wanted) {
            Some((_, first)) => {
                problems.push(ConfigError::SameAddress { first, second: service, address: wanted.to_string() });
            }
            None => taken.push((wanted, service)),
        }
    }
    problems
}
