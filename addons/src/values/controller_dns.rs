//! The Corefile's forwarding to `control-plane dns` on the controllers. Empty if their addresses are unknown.

use super::dns;
use crate::error::Result;
use crate::text::join;
use crate::{Error, Input, syntax};
use std::net::SocketAddr;

const PORT: u16 = 7983;
/// These two limits add up to the `forward` plugin's limit of 15 targets. `resolv.conf` also has at most three servers.
const MAX_CONTROLLERS: usize = 12;
const MAX_FALLBACKS: usize = 3;

/// The server block of the `node` and `service` zones. It has no cache, which would delay the removal of instances.
///
/// A controller answers SERVFAIL until it has synced, so each `forward` passes that on to one that starts with the
/// next controller. The `failover` option would instead resend in a tight loop for 5 s when all answer SERVFAIL.
pub(super) fn zones(input: &Input) -> Result<String> {
    let mut servers = servers(input)?;
    if servers.is_empty() {
        return Ok(String::new());
    }
    let zones: Vec<String> = dns::zones(input)?
        .split(' ')
        .flat_map(|domain| [format!("node.{domain}"), format!("service.{domain}")])
        .collect();
    for peer in &input.peers {
        syntax::require(!zones.contains(&peer.zone), "coredns_domains", &peer.zone, "the domain of another cluster")?;
    }
    let mut block = format!("\n{}:53 {{\n    errors\n    prometheus :9153", zones.join(":53 "));
    for _ in 0..servers.len() {
        block += &forward(".", &join(&servers, " "), "SERVFAIL");
        servers.rotate_left(1);
    }
    Ok(block + "\n}")
}

/// Forwards reverse lookups that match no Service to the controllers, which refuse any address that is not a Node's.
///
/// `next` does not apply to timeouts, so the upstream resolvers are also appended to the list of targets.
pub(super) fn reverse(input: &Input) -> Result<String> {
    let servers = servers(input)?;
    if servers.is_empty() {
        return Ok(String::new());
    }
    let upstreams = dns::upstreams(input)?;
    let fallbacks: Vec<&str> = upstreams.split(' ').take(MAX_FALLBACKS).collect();
    let targets = format!("{} {}", join(&servers, " "), fallbacks.join(" "));
    Ok(["in-addr.arpa", "ip6.arpa"].map(|zone| forward(zone, &targets, "REFUSED SERVFAIL")).concat())
}

fn forward(zone: &str, targets: &str, next: &str) -> String {
    format!(
        "\n    forward {zone} {targets} {{\n        policy sequential\n        max_fails 1\n        next {next}\n    }}"
    )
}

fn servers(input: &Input) -> Result<Vec<SocketAddr>> {
    let addresses = &input.facts.controller_addresses;
    if addresses.len() > MAX_CONTROLLERS {
        return Err(Error::invalid(format!(
            "found {} controllers, but CoreDNS can forward to at most {MAX_CONTROLLERS}; \
             delete stale Nodes or set `controller_addresses` in the facts",
            addresses.len()
        )));
    }
    Ok(addresses.iter().map(|address| SocketAddr::new(*address, PORT)).collect())
}
