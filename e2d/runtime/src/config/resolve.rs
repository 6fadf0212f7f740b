//! Resolves raw input into a validated configuration.
//!
//! [`parse`] is pure. [`DraftConfig::with_host`] adds the host's own address. Each reports all errors that it finds together.

mod agent;
mod identity;
mod reader;
mod secondary;
mod sections;
mod stores;

pub use agent::parse_agent;

use super::address::{Listen, Seed, SeedHost};
use super::error::{ConfigError, InvalidConfigError, Origin, Warning};
use super::keys;
use super::network::{Identification, KeyFiles, Listener, Network, SERVICES};
use super::raw::RawConfig;
use super::route::RouteError;
use super::store::Location;
use super::value::{Label, Size};
use super::{ClientConfig, Cluster, Etcd, Health, Log, Replica, RunConfig, Schedule, SiteConfig};
use reader::{Read, Reader, Reported};
use std::net::{IpAddr, Ipv4Addr};

/// A parsed configuration that lacks only this host's address.
#[derive(Debug, Clone)]
pub struct DraftConfig {
    host: Option<(IpAddr, Origin)>,
    listen: [(Listen, Origin); 5],
    probe: Option<Listen>,
    keys: KeyFiles,
    identification: Identification,
    client_ips: Vec<(IpAddr, Origin)>,
    insecure: bool,
    pub(super) site: SiteConfig,
    label: Option<Label>,
    pub(super) cluster: Cluster,
    pub(super) health: Health,
    etcd: Etcd,
    pub(super) snapshots: Schedule,
    log: Log,
    warnings: Vec<Warning>,
}

/// Parses and validates every key, without I/O.
pub fn parse(raw: &RawConfig) -> Result<DraftConfig, InvalidConfigError> {
    let mut reader = Reader::new(raw)?;
    let draft = draft(&mut reader);
    for key in keys::UNSUPPORTED {
        // Only validate the key: any value that it accepts matches e2d's fixed behaviour.
        let _ = reader.optional(key);
    }
    let draft = reader.finish(draft)?;

    let mut warnings =
        [raw.unknown_variables(), raw.etcd_warnings.clone(), crate::config::suspicious_values(raw)].concat();
    warnings.extend(draft.loopback_warning(raw));
    warnings.extend(raw.unread_file());
    Ok(DraftConfig { warnings, ..draft })
}

/// Parses only the keys of [`SiteConfig`], for client commands. The other keys' values are not validated.
pub fn parse_site(raw: &RawConfig) -> Result<SiteConfig, InvalidConfigError> {
    let mut reader = Reader::new(raw)?;
    let site = reader.one(&keys::REQUIRED_CLUSTER_SIZE).and_then(|(size, _)| reader.site(size));
    reader.finish(site)
}

/// Parses only the keys of the replica of `site`'s backup store.
pub fn replica(raw: &RawConfig, site: &SiteConfig) -> Result<Option<Replica>, InvalidConfigError> {
    let mut reader = Reader::new(raw)?;
    let replica = reader.replica(site);
    reader.finish(replica)
}

/// Parses only the keys that a client needs to connect to this node's etcd, and those of [`SiteConfig`]. The other keys' values
/// are not validated.
pub fn parse_client(raw: &RawConfig) -> Result<ClientConfig, InvalidConfigError> {
    let mut reader = Reader::new(raw)?;
    let site = reader.one(&keys::REQUIRED_CLUSTER_SIZE).and_then(|(size, _)| reader.site(size));
    let access = reader.client_access(site);
    reader.finish(access)
}

/// Parses and validates the daemon's settings. The result is a draft because the host's address is not resolved yet.
///
/// Errors accumulate in `reader`. `Reported` only signals that it has at least one.
fn draft(reader: &mut Reader<'_>) -> Read<DraftConfig> {
    // Read every key before returning on an error, so that all errors are reported.
    let host = reader.optional(&keys::HOST);
    let listen = SERVICES.map(|key| reader.one(key));
    let probe = reader.optional(&keys::PROBE_ADDR);
    let keys = reader.keys();
    let identification = reader.identification();
    let client_ips = reader.many(&keys::CLIENT_IPS);
    let insecure = reader.one(&keys::INSECURE);

    let cluster = reader.cluster();
    let site = reader.site(cluster.as_ref().map_or(Size::One, Cluster::size));
    let label = reader.optional(&keys::NAME);

    // Recovery from quorum loss is automatic by default only with both peer discovery and a backup store.
    let discovers = cluster.as_ref().is_ok_and(|cluster| cluster.discovery().is_some());
    let has_store = site.as_ref().is_ok_and(|site| site.store != Location::None);
    let health = reader.health(discovers && has_store);
    let etcd = reader.etcd();
    let snapshots = reader.snapshots();
    let log = reader.log();

    // The secondary stores are validated against the primary one, so they cannot be read without it.
    let site = site?;
    let replica = reader.replica(&site);
    let restore_from = reader.restore_from(&site, replica.as_ref().ok().and_then(Option::as_ref));
    if let Ok(replica) = &replica {
        reader.check_store_settings(&site, replica.as_ref())?;
    }

    let [Ok(client), Ok(peer), Ok(gossip), Ok(admin), Ok(metrics)] = listen else {
        return Err(Reported);
    };
    Ok(DraftConfig {
        host: host?,
        listen: [client, peer, gossip, admin, metrics],
        probe: probe?.map(|(listen, _)| listen),
        keys: keys?,
        identification: identification?,
        client_ips: client_ips?,
        insecure: insecure?.0,
        site,
        label: label?.map(|(label, _)| label),
        cluster: Cluster { replica: replica?, restore_from: restore_from?, ..cluster? },
        health: health?,
        etcd: etcd?,
        snapshots: snapshots?,
        log: log?,
        warnings: Vec::new(),
    })
}

impl DraftConfig {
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

    fn must_be_reachable(&self) -> bool {
        let is_discovered = self.cluster.discovery().is_some() && (self.insecure || self.cluster.size() != Size::One);
        is_discovered || self.identification.name.is_some() || matches!(self.keys, KeyFiles::Tls(_))
    }

    /// Warns if `--host` defaults to loopback, although another setting shows that other machines are involved.
    fn loopback_warning(&self, raw: &RawConfig) -> Option<Warning> {
        if self.host.is_some() || self.must_be_reachable() {
            return None;
        }

        let is_remote = |seed: &Seed| match &seed.host {
            SeedHost::Ip(ip) => !ip.is_loopback(),
            SeedHost::Name(name) => name != "localhost",
        };
        if self.cluster.seeds().iter().any(is_remote) {
            return Some(Warning {
                message: "the nodes in bootstrap-addrs cannot reach this one at 127.0.0.1, because host is not set"
                    .into(),
                hint: "set --host to this machine's address, with TLS or --insecure".into(),
            });
        }

        // To etcd, 0.0.0.0 means every address. Here it means `--host`.
        let (entries, _) = raw.entries().ok()?;
        let (text, origin) = raw.raw_values(&keys::CLIENT_ADDR.decl, &entries).ok()??.pop()?;
        let is_wildcard = text.starts_with("0.0.0.0") && origin != Origin::Default;

        is_wildcard.then(|| Warning {
            message: format!("client-addr ({origin}) listens only on 127.0.0.1, because host is not set"),
            hint: "to serve other machines, set --host to this machine's address, with TLS or --insecure".into(),
        })
    }

    /// Like [`Self::resolve_host`], for any configuration.
    pub(crate) fn with_host(
        self,
        default_route: impl FnOnce() -> Result<IpAddr, RouteError>,
    ) -> Result<RunConfig, InvalidConfigError> {
        let must_be_reachable = self.must_be_reachable();
        let identification = Identification { is_host_detected: self.host.is_none(), ..self.identification };
        let (host, host_origin) = match self.host {
            Some(configured) => configured,
            None if !must_be_reachable => (IpAddr::V4(Ipv4Addr::LOCALHOST), Origin::Default),
            None => (default_route().map_err(ConfigError::NoHost)?, Origin::Default),
        };

        let listeners = std::array::from_fn(|i| {
            let service = &SERVICES[i].decl;
            let (listen, origin) = &self.listen[i];
            // Track which setting supplied the IP address, so that an error can name it.
            let ip_source = match listen.ip {
                Some(_) => (service, origin.clone()),
                None => (&keys::HOST.decl, host_origin.clone()),
            };
            Listener { service, ip_source, address: listen.resolve(host) }
        });
        let probe = self.probe.map(|listen| listen.resolve(host));
        let network = Network::new(host, &listeners, probe, self.keys, self.insecure, identification)
            .map_err(|problems| InvalidConfigError { problems })?
            .with_client_ips(self.client_ips)?;

        Ok(RunConfig {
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
