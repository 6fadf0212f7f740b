//! Configures a test cluster.

use crate::cluster::Cluster;
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::EtcdVersion;

/// A command prefix that drops root's capabilities to bypass file permissions.
pub const BOUND_BY_MODES: [&str; 2] = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"];

/// Where nodes keep their backups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Store {
    /// One directory that all machines share.
    Shared,
    /// A bucket on an S3 server in the test network, with encrypted snapshots.
    Bucket,
    /// A separate directory for each machine, as if the shared one had not been mounted.
    Private,
    /// No backup store.
    None,
}

/// A builder for a test cluster.
#[derive(Clone, Debug)]
pub struct Setup {
    pub(crate) story: String,
    pub(crate) size: u8,
    pub(crate) size_flag: u8,
    pub(crate) version: EtcdVersion,
    pub(crate) store: Store,
    pub(crate) keys: bool,
    pub(crate) authority: Option<Utf8PathBuf>,
    pub(crate) named: bool,
    pub(crate) silence: String,
    pub(crate) archives_every: String,
    pub(crate) spares: u8,
}

impl Setup {
    /// Configures `size` machines with the default etcd version, a shared store and no TLS.
    #[must_use]
    pub fn new(story: &str, size: u8) -> Self {
        Self {
            story: story.to_owned(),
            size,
            size_flag: size,
            version: EtcdVersion::DEFAULT,
            store: Store::Shared,
            keys: false,
            authority: None,
            named: false,
            silence: "10s".to_owned(),
            archives_every: "2s".to_owned(),
            spares: 0,
        }
    }

    /// Sets the etcd version.
    #[must_use]
    pub fn version(self, version: EtcdVersion) -> Self {
        Self { version, ..self }
    }

    /// Sets `--required-cluster-size`, which defaults to the number of machines.
    #[must_use]
    pub fn size_flag(self, size_flag: u8) -> Self {
        Self { size_flag, ..self }
    }

    /// Sets the kind of backup store.
    #[must_use]
    pub fn store(self, store: Store) -> Self {
        Self { store, ..self }
    }

    /// Creates a CA and certificates for every machine, which also enables gossip encryption.
    #[must_use]
    pub fn with_keys(self) -> Self {
        Self { keys: true, ..self }
    }

    /// Enables TLS with a CA that uses the private key in this file.
    #[must_use]
    pub fn with_keys_of(self, authority: &Utf8Path) -> Self {
        Self { keys: true, authority: Some(authority.to_owned()), ..self }
    }

    /// Passes hostnames instead of IP addresses in `--bootstrap-addrs`.
    #[must_use]
    pub fn named(self) -> Self {
        Self { named: true, ..self }
    }

    /// Adds machines that are not in `--bootstrap-addrs`, for use as untrusted nodes or clones.
    #[must_use]
    pub fn spares(self, spares: u8) -> Self {
        Self { spares, ..self }
    }

    /// Sets `--health-check-timeout`, after which an unreachable member is removed. The default here is 10 s.
    #[must_use]
    pub fn silence(self, bound: &str) -> Self {
        Self { silence: bound.to_owned(), ..self }
    }

    /// Sets `--snapshot-interval`. The default here is 2 s.
    #[must_use]
    pub fn archives_every(self, interval: &str) -> Self {
        Self { archives_every: interval.to_owned(), ..self }
    }

    /// Creates the cluster with all machines powered off.
    pub fn build(self) -> Result<Cluster> {
        Cluster::build(self)
    }
}
