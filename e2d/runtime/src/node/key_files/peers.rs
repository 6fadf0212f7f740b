//! Detects that members reject each other's certificates.
//!
//! etcd requires a peer's certificate to have a SAN for the address that the connection comes from, which the kernel
//! chooses. Only the rejecting member logs that, so each node also checks its own routes.

use super::Certificates;
use crate::config::RunConfig;
use e2d_etcd::handshakes::{HandshakeError, HandshakeLog};
use e2d_pki::Host;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::{Duration, Instant};

/// How long an error must recur before it is reported. A certificate renewal can fail one handshake.
const MIN_ERROR_DURATION: Duration = Duration::from_secs(3);
/// How long an error is reported after it was last logged. etcd logs a failing probe every 5 seconds.
const ERROR_TTL: Duration = Duration::from_secs(12);
/// The most errors that are tracked: a few for each member.
const MAX_ERRORS: usize = 16;

/// The certificate errors that etcd keeps logging.
pub(crate) struct Rejections {
    log: HandshakeLog,
    /// When each error was first and last seen.
    seen: BTreeMap<HandshakeError, (Instant, Instant)>,
}

impl Rejections {
    pub(crate) fn new(log: HandshakeLog) -> Self {
        Self { log, seen: BTreeMap::new() }
    }

    /// Reads what etcd has logged since the last call, and describes the current errors.
    pub(crate) fn poll(&mut self) -> Vec<String> {
        let now = Instant::now();
        self.seen.retain(|_, (_, last)| now - *last < ERROR_TTL);
        // There is no log before etcd's first start.
        for error in self.log.read().unwrap_or_default() {
            if self.seen.len() < MAX_ERRORS || self.seen.contains_key(&error) {
                self.seen.entry(error).or_insert((now, now)).1 = now;
            }
        }
        let persistent = self.seen.iter().filter(|(_, (first, last))| *last - *first >= MIN_ERROR_DURATION);
        persistent.map(|(error, _)| describe(error)).collect()
    }
}

fn describe(error: &HandshakeError) -> String {
    match error {
        HandshakeError::SourceNotInSans { source, sans } => {
            format!("a peer connects from {source}, but its certificate has SANs only for {}", sans.join(", "))
        }
        HandshakeError::Untrusted { member, error } => {
            format!("the certificate of member {member} is rejected: {error}")
        }
        HandshakeError::Rejected { member, alert } => {
            format!("member {member} rejects this node's certificate: {alert}")
        }
    }
}

impl Certificates {
    /// Describes each source address that this node uses to reach `peers` and that is not a SAN of its peer
    /// certificate.
    pub(crate) fn missing_source_addresses(
        &self,
        config: &RunConfig,
        peers: impl IntoIterator<Item = SocketAddr>,
    ) -> Vec<String> {
        let [_, identity] = &self.pairs;
        let sans = &identity.certificate().hosts;
        // etcd also accepts a source address that a DNS SAN resolves to, and any source if there is no SAN.
        let has_dns_name = sans.iter().any(|san| matches!(san, Host::Dns(_)) && !Host::loopback().contains(san));
        if sans.is_empty() || has_dns_name || config.etcd.extra.skips_peer_san_check() {
            return Vec::new();
        }
        let sources: BTreeSet<IpAddr> = peers.into_iter().filter_map(source_address).collect();
        let missing = sources.into_iter().filter(|source| !sans.contains(&Host::Ip(*source)));
        let path = &self.keys.peer.cert;
        missing
            .map(|source| format!("this node connects to its peers from {source}, which is not a SAN of {path}"))
            .collect()
    }
}

/// Asks the kernel which address it would connect to `peer` from. Sends nothing.
fn source_address(peer: SocketAddr) -> Option<IpAddr> {
    let any: IpAddr = if peer.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0)).ok()?;
    socket.connect(peer).ok()?;
    Some(socket.local_addr().ok()?.ip())
}
