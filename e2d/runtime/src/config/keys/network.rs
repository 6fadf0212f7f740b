//! Configuration keys for listen and advertise addresses.

use super::cluster::GOSSIP_PORT;
use super::table;
use crate::config::address::{self, Listen};
use crate::config::error::ValueError;
use crate::config::key::{Decl, Key, Section, Shape};
use std::net::IpAddr;

const LISTEN: &str = "IP, :PORT or IP:PORT";
const MAX_POOL_LEN: usize = 255;

fn client(text: &str) -> Result<Listen, ValueError> {
    address::listen(text, 2379)
}

fn peer(text: &str) -> Result<Listen, ValueError> {
    address::listen(text, 2380)
}

fn gossip(text: &str) -> Result<Listen, ValueError> {
    address::listen(text, GOSSIP_PORT)
}

fn admin(text: &str) -> Result<Listen, ValueError> {
    address::listen(text, 7981)
}

fn metrics(text: &str) -> Result<Listen, ValueError> {
    address::listen(text, 7982)
}

fn probe(text: &str) -> Result<Listen, ValueError> {
    address::listen(text, 7979)
}

fn pool(text: &str) -> Result<String, ValueError> {
    if text.is_empty() || text.len() > MAX_POOL_LEN {
        return Err(ValueError::new(format!("the label must have 1 to {MAX_POOL_LEN} characters")));
    }

    match text.chars().find(|character| !character.is_ascii_graphic()) {
        Some(other) => Err(ValueError::new(format!("invalid character {other:?}"))),
        None => Ok(text.to_owned()),
    }
}

table! {
    HOST: IpAddr = Decl::new(Section::Network, "host", "IP", "IP address to advertise to other nodes")
        .derived_default("the default route's source address with TLS, `peer-discovery` or `advertise-host`, otherwise 127.0.0.1")
        .old_default("the first non-loopback IPv4 address")
        .detail("Listeners bind to this address unless they specify their own.")
        .allowed("a unicast IP address", "10.0.0.1")
        .parse_with(address::host);

    ADVERTISE_HOST: String = Decl::new(
        Section::Network,
        "advertise-host",
        "NAME",
        "DNS name for this member's URLs, if its IP address can change",
    )
        .detail(
            "The name must resolve to this node's `host` address alone, on every node. It requires `gossip-pool`, and \
             members then need DNS to start. With TLS, the certificates must have the name.",
        )
        .allowed("a DNS name", "etcd-0.etcd-headless.default.svc.cluster.local")
        .parse_with(address::advertised_name);

    GOSSIP_POOL: String = Decl::new(
        Section::Network,
        "gossip-pool",
        "LABEL",
        "Label that keeps this cluster's gossip apart from that of others",
    )
        .detail(
            "Only nodes with the same label see each other. It is not a secret. To set or change it, restart all nodes.",
        )
        .allowed("up to 255 printable ASCII characters, without spaces", "production/etcd")
        .parse_with(pool);

    CLIENT_ADDR: Listen = Decl::new(Section::Network, "client-addr", "ADDR", "Listen address for etcd client traffic")
        .default("0.0.0.0:2379")
        .old_default("0.0.0.0:2379")
        .detail("`0.0.0.0` means the `host` address. etcd also listens on 127.0.0.1, on the same port.")
        .allowed(LISTEN, "10.0.0.1:2379")
        .parse_with(client);

    CLIENT_IPS: IpAddr = Decl::new(Section::Network, "client-ips", "IP,...", "Further addresses at which etcd accepts clients")
        .shape(Shape::Commas)
        .detail(
            "They use the port of `client-addr`, and are not advertised. On a dual-stack host, list its address of \
             the other family.",
        )
        .allowed("IP addresses of this machine, separated by commas", "fd00::1")
        .parse_with(address::host);

    PEER_ADDR: Listen = Decl::new(Section::Network, "peer-addr", "ADDR", "Listen address for etcd peer traffic")
        .default("0.0.0.0:2380")
        .old_default("0.0.0.0:2380")
        .detail("`0.0.0.0` means the `host` address.")
        .allowed(LISTEN, "10.0.0.1:2380")
        .parse_with(peer);

    GOSSIP_ADDR: Listen = Decl::new(Section::Network, "gossip-addr", "ADDR", "Listen address for gossip (UDP and TCP)")
        .default("0.0.0.0:7980")
        .old_default("0.0.0.0:7980")
        .detail("`0.0.0.0` means the `host` address.")
        .allowed(LISTEN, "10.0.0.1:7980")
        .parse_with(gossip);

    ADMIN_ADDR: Listen = Decl::new(Section::Network, "admin-addr", "ADDR", "Listen address for the admin API")
        .default("0.0.0.0:7981")
        .detail(
            "`0.0.0.0` means the `host` address. The API requires mutual TLS; the organization (O) of the client \
             certificate sets the role, `e2d:read` or `e2d:operate`. The CLI uses the Unix socket in the data \
             directory instead.",
        )
        .allowed(LISTEN, "10.0.0.1:7981")
        .parse_with(admin);

    METRICS_ADDR: Listen = Decl::new(
        Section::Network,
        "metrics-addr",
        "ADDR",
        "Listen address for `/metrics`, `/metrics/etcd`, `/healthz` and `/readyz`",
    )
        .default("127.0.0.1:7982")
        .detail(
            "A loopback address serves plain HTTP. Any other address requires mutual TLS, unless `--insecure` is set. \
             `0.0.0.0` means the `host` address.",
        )
        .allowed(LISTEN, "127.0.0.1:7982")
        .parse_with(metrics);

    PROBE_ADDR: Listen = Decl::new(Section::Network, "probe-addr", "ADDR", "Listen address for `/healthz` and `/readyz` over plain HTTP")
        .detail(
            "For a kubelet or load balancer, which has no client certificate. It also serves `/peers-stable-seconds`, \
             the time since a peer appeared at a new address, and `/has-etcd-login`, whether the node has credentials \
             for etcd. It serves no metrics, and so needs neither TLS nor `--insecure`. `0.0.0.0` means the `host` address.",
        )
        .allowed(LISTEN, "0.0.0.0:7979")
        .parse_with(probe);
}
