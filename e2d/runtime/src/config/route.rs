//! Detects the source address of the default route, for use when `--host` is not set.
//!
//! Connecting a UDP socket sends nothing, but makes the kernel select the source address. Go e2d used the first
//! interface address instead.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};

/// Pairs of a wildcard source and a documentation address (RFC 5737, RFC 3849). No interface has such an address, so
/// only the default route leads to it.
const PROBE_ADDRESSES: [(IpAddr, IpAddr); 2] = [
    (IpAddr::V4(Ipv4Addr::UNSPECIFIED), IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1))),
    (IpAddr::V6(Ipv6Addr::UNSPECIFIED), IpAddr::V6(Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1))),
];

/// Why this host's address cannot be detected. A retry may succeed once the network is up.
#[derive(Debug, thiserror::Error)]
pub enum RouteError {
    /// The kernel has no default route.
    #[error("no default route")]
    NoRoute(#[source] io::Error),
    /// The default route's source address is loopback or unspecified.
    #[error("the default route's source address {0} is not reachable from other hosts")]
    Unreachable(IpAddr),
}

/// Returns the source address of the default route, preferring IPv4 to IPv6.
pub fn default_route_address() -> Result<IpAddr, RouteError> {
    let [v4, v6] = PROBE_ADDRESSES;
    let ip = source_address(v4).or_else(|error| source_address(v6).map_err(|_| error)).map_err(RouteError::NoRoute)?;
    if ip.is_loopback() || ip.is_unspecified() { Err(RouteError::Unreachable(ip)) } else { Ok(ip) }
}

fn source_address((from, to): (IpAddr, IpAddr)) -> io::Result<IpAddr> {
    let socket = UdpSocket::bind(SocketAddr::new(from, 0))?;
    // The discard port; nothing is sent to it.
    socket.connect(SocketAddr::new(to, 9))?;
    Ok(socket.local_addr()?.ip())
}
