//! Configures a test cluster.

use crate::cluster::Cluster;
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{EtcdVersion, ServerKind};
use std::collections::BTreeSet;

/// A command prefix that drops root's capabilities to bypass file permissions.
pub const ENFORCE_PERMISSIONS: [&str; 2] = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"];

/// Where nodes keep their backups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Store {
    /// One directory that all machines share.
    Shared,
    /// A bucket on an S3 server in the test network, with encrypted snapshots.
    Bucket,
    /// A bucket on another kind of server, whose objects a test cannot see as files. Snapshots are encrypted.
    Server(ServerKind),
    /// A separate directory for each machine, as if the shared one had not been mounted.
    Private,
    /// No backup store.
    None,
}

/// A builder for a test cluster.
#[derive(Clone, Debug)]
pub struct Setup {
    pub(crate) test_name: String,
    pub(crate) size: u8,
    pub(crate) size_flag: u8,
    pub(crate) version: EtcdVersion,
    pub(crate) store: Store,
    pub(crate) tls: bool,
    pub(crate) ca_key: Option<Utf8PathBuf>,
    pub(crate) uses_hostnames: bool,
    pub(crate) host: Host,
    pub(crate) health_check_timeout: String,
    pub(crate) snapshot_interval: String,
    pub(crate) spares: u8,
}

impl Setup {
    /// Configures `size` machines with the default etcd version, a shared store and no TLS.
    #[must_use]
    pub fn new(test_name: &str, size: u8) -> Self {
        Self {
            test_name: test_name.to_owned(),
            size,
            size_flag: size,
            version: EtcdVersion::DEFAULT,
            store: Store::Shared,
            tls: false,
            ca_key: None,
            uses_hostnames: false,
            host: Host::Flag,
            health_check_timeout: "10s".to_owned(),
            snapshot_interval: "2s".to_owned(),
            spares: 0,
        }
    }

    #[must_use]
    pub fn version(self, version: EtcdVersion) -> Self {
        Self { version, ..self }
    }

    /// Sets `--required-cluster-size`, which defaults to the number of machines.
    #[must_use]
    pub fn size_flag(self, size_flag: u8) -> Self {
        Self { size_flag, ..self }
    }

    #[must_use]
    pub fn store(self, store: Store) -> Self {
        Self { store, ..self }
    }

    /// Creates a CA and certificates for every machine, which also enables gossip encryption.
    #[must_use]
    pub fn with_tls(self) -> Self {
        Self { tls: true, ..self }
    }

    /// Enables TLS with a CA that uses the private key in this file.
    #[must_use]
    pub fn with_ca_key(self, ca_key: &Utf8Path) -> Self {
        Self { tls: true, ca_key: Some(ca_key.to_owned()), ..self }
    }

    /// Passes hostnames instead of IP addresses in `--bootstrap-addrs`.
    #[must_use]
    pub fn with_hostnames(self) -> Self {
        Self { uses_hostnames: true, ..self }
    }

    /// Leaves `--host` unset.
    #[must_use]
    pub fn with_detected_hosts(self) -> Self {
        Self { host: Host::Detected, ..self }
    }

    /// Adds machines that are not in `--bootstrap-addrs`, for use as untrusted nodes or clones.
    #[must_use]
    pub fn spares(self, spares: u8) -> Self {
        Self { spares, ..self }
    }

    /// Sets `--health-check-timeout`, after which an unreachable member is removed. The default here is 10 s.
    #[must_use]
    pub fn health_check_timeout(self, timeout: &str) -> Self {
        Self { health_check_timeout: timeout.to_owned(), ..self }
    }

    /// Sets `--snapshot-interval`. The default here is 2 s.
    #[must_use]
    pub fn snapshot_interval(self, interval: &str) -> Self {
        Self { snapshot_interval: interval.to_owned(), ..self }
    }

    /// Creates the cluster with all machines powered off.
    pub fn build(self) -> Result<Cluster> {
        Cluster::build(self)
    }

    /// Creates and starts the cluster, and waits until it is healthy. Also returns the members' IDs.
    pub fn bootstrap(self) -> Result<(Cluster, BTreeSet<u64>)> {
        let mut cluster = self.build()?;
        cluster.start_all()?;
        let members = cluster.wait_healthy("after bootstrap")?;
        Ok((cluster, members))
    }
}

/// How a node learns its address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Host {
    Flag,
    Detected,
}
