//! Resolves raw input into a validated configuration.
//!
//! [`parse`] is pure. [`Draft::settle`] adds the host's own address. Each reports all errors that it finds together.

mod parts;
mod reader;

use super::address::Listen;
use super::given::Given;
use super::keys;
use super::network::{Keys, Network, Place, SERVICES};
use super::problem::{Origin, Problem, Refused, Warning};
use super::route::RouteError;
use super::store::StoreUrl;
use super::value::{Label, Size};
use super::{Cluster, Config, Etcd, Health, Log, Reach, Site, Snapshots};
use reader::{Noted, Read, Reader};
use std::net::{IpAddr, Ipv4Addr};

/// A parsed configuration that lacks only this host's address.
#[derive(Debug, Clone)]
pub struct Draft {
    host: Option<(IpAddr, Origin)>,
    listen: [(Listen, Origin); 5],
    keys: Option<Keys>,
    insecure: bool,
    pub(super) site: Site,
    label: Option<Label>,
    pub(super) cluster: Cluster,
    pub(super) health: Health,
    etcd: Etcd,
    pub(super) snapshots: Snapshots,
    log: Log,
    warnings: Vec<Warning>,
}

/// Parses and validates every key, without I/O.
pub fn parse(given: &Given) -> Result<Draft, Refused> {
    let mut reader = Reader::new(given)?;
    let draft = draft(&mut reader);
    for key in keys::UNSUPPORTED {
        // Only validate the key: any value that it accepts matches e2d's fixed behaviour.
        let _ = reader.optional(key);
    }
    let draft = reader.finish(draft)?;
    Ok(Draft { warnings: [given.unknown_variables(), given.suspicious_values()].concat(), ..draft })
}

/// Parses only the keys of `Site`, for client commands. The other keys' values are not validated.
pub fn site(given: &Given) -> Result<Site, Refused> {
    let mut reader = Reader::new(given)?;
    let site = reader.one(&keys::REQUIRED_CLUSTER_SIZE).and_then(|(size, _)| reader.site(size));
    reader.finish(site)
}

/// Parses only the keys that a client needs to connect to this node's etcd, and those of `Site`. The other keys' values
/// are not validated.
pub fn reach(given: &Given) -> Result<Reach, Refused> {
    let mut reader = Reader::new(given)?;
    let site = reader.one(&keys::REQUIRED_CLUSTER_SIZE).and_then(|(size, _)| reader.site(size));
    let reach = reader.reach(site);
    reader.finish(reach)
}

fn draft(reader: &mut Reader<'_>) -> Read<Draft> {
    // Read every key before returning on an error, so that all errors are reported.
    let host = reader.optional(&keys::HOST);
    let listen = SERVICES.map(|key| reader.one(key));
    let keys = reader.keys();
    let insecure = reader.one(&keys::INSECURE);
    let cluster = reader.cluster();
    let site = reader.site(cluster.as_ref().map_or(Size::One, Cluster::size));
    let label = reader.optional(&keys::NAME);
    let discovers = cluster.as_ref().is_ok_and(|cluster| cluster.discovery().is_some());
    let health = reader.health(discovers && site.as_ref().is_ok_and(|site| site.store != StoreUrl::None));
    let etcd = reader.etcd();
    let snapshots = reader.snapshots();
    let log = reader.log();
    let [Ok(client), Ok(peer), Ok(gossip), Ok(admin), Ok(metrics)] = listen else {
        return Err(Noted);
    };
    Ok(Draft {
        host: host?,
        listen: [client, peer, gossip, admin, metrics],
        keys: keys?,
        insecure: insecure?.0,
        site: site?,
        label: label?.map(|(label, _)| label),
        cluster: cluster?,
        health: health?,
        etcd: etcd?,
        snapshots: snapshots?,
        log: log?,
        warnings: Vec::new(),
    })
}

impl Draft {
    /// Returns the logging settings, which are needed before anything can be logged.
    #[must_use]
    pub fn log(&self) -> Log {
        self.log
    }

    /// Returns the warnings about unknown variables and suspicious values.
    #[must_use]
    pub fn warnings(&self) -> &[Warning] {
        &self.warnings
    }

    /// Resolves this host's address, and checks that no listener is exposed without TLS or `--insecure` (S18).
    ///
    /// Calls `default_route` only if `--host` is not set, and either TLS is configured or other instances must reach
    /// this one through EC2 discovery.
    pub fn settle(self, default_route: impl FnOnce() -> Result<IpAddr, RouteError>) -> Result<Config, Refused> {
        let is_discovered = self.cluster.discovery().is_some() && (self.insecure || self.cluster.size() != Size::One);
        let (host, host_origin) = match (self.host, &self.keys) {
            (Some(said), _) => said,
            (None, None) if !is_discovered => (IpAddr::V4(Ipv4Addr::LOCALHOST), Origin::Default),
            (None, _) => (default_route().map_err(Problem::NoHost)?, Origin::Default),
        };
        let places = std::array::from_fn(|i| {
            let (service, (listen, origin)) = (&SERVICES[i].decl, &self.listen[i]);
            let blame = match listen.ip {
                Some(_) => (service, origin.clone()),
                None => (&keys::HOST.decl, host_origin.clone()),
            };
            Place { service, blame, address: listen.on(host) }
        });
        let network = Network::new(host, &places, self.keys, self.insecure).map_err(|problems| Refused { problems })?;
        Ok(Config {
            site: self.site,
            label: self.label,
            cluster: self.cluster,
            network,
            health: self.health,
            etcd: self.etcd,
            snapshots: self.snapshots,
            log: self.log,
        })
    }
}
