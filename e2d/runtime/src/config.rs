//! Parses and validates the configuration.
//!
//! Precedence is flags, then `E2D_*` environment variables, then `--config FILE`, then defaults. [`keys`] declares
//! every key. [`parse`] validates the [`RawConfig`] input, and [`DraftConfig::resolve_host`] adds this host's address. Each [`ConfigError`]
//! names the key, its source and its value, and has a hint (S22). Unsupported settings are rejected, never ignored.
//! This module opens no ports, and no file but the configuration file and kubeadm's manifests.

pub mod address;
pub(crate) mod agent;
pub mod bytes;
pub mod discovery;
pub mod duration;
mod error;
mod etcd_arg;
pub mod etcd_path;
mod file;
pub mod iam;
pub mod key;
pub mod keys;
pub mod mounted;
mod network;
mod raw;
pub mod reference;
mod released;
mod resolve;
mod route;
mod secondary;
pub mod store;
mod suspicious;
pub mod value;

pub use agent::AgentConfig;
pub use error::hide_credentials;
pub use error::{ConfigError, InvalidConfigError, Origin, ValueError, Warning};
pub use file::{ConfigFile, MAX_SIZE_BYTES};
pub use network::{GossipKeys, KeyPair, Keys, MetricsTransport, Network, Security};
pub use raw::{RawConfig, check_unused, sets_any, suspicious_values};
pub use released::{ClientAccess, Config, Site, Snapshots, client_access, site};
pub use resolve::parse_agent;
pub use resolve::parse_client;
pub use resolve::parse_site;
pub use resolve::replica;
pub use resolve::{DraftConfig, parse};
pub use route::{RouteError, default_route_address};
pub use secondary::Replica;
pub(crate) use secondary::RestoreFrom;
pub(crate) use secondary::RestorePoint;
pub(crate) use secondary::StoreAccess;

use address::Seed;
use camino::Utf8PathBuf;
use discovery::{Discovery, Hooks};
use e2d_aws::{AwsOptions, KmsArn, Sse};
use e2d_backup::store::RuleMode;
use e2d_core::base::id::LineageId;
use e2d_core::protocol::retention::Rules;
use e2d_etcd::launch::{Compaction, Extra};
use std::net::IpAddr;
use std::num::NonZeroU64;
use std::time::Duration;
use store::Location;
use value::{Label, LogFormat, LogLevel, Size};

/// The admin socket, in the data directory.
const SOCKET: &str = "e2d/e2d.sock";

/// The validated configuration of `e2d run`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RunConfig {
    /// The local paths, the backup store and their credentials.
    pub site: SiteConfig,
    /// The human-readable node name; `None` means the hostname.
    pub(crate) label: Option<Label>,
    /// The cluster size, and how to find the other nodes.
    pub cluster: Cluster,
    /// Listen addresses, TLS files and gossip keys.
    pub(crate) network: Network,
    /// Failure detection and recovery settings.
    pub(crate) health: Health,
    /// Settings for the etcd process.
    pub(crate) etcd: Etcd,
    /// The backup schedule.
    pub snapshots: Schedule,
    pub(crate) log: Log,
}

impl RunConfig {
    /// Completes a draft with this machine's address.
    pub fn for_this_host(draft: DraftConfig) -> Result<Self, InvalidConfigError> {
        draft.with_host(default_route_address)
    }

    pub fn replica(&self) -> Option<&Replica> {
        self.cluster.replica.as_ref()
    }
}

/// The settings that the daemon shares with client commands: the data directory, the backup store, the etcd binaries
/// and their credentials.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SiteConfig {
    /// The directory that contains etcd's `member/` and e2d's `e2d/`. It may be a relative path.
    pub data_dir: Utf8PathBuf,
    /// The block device that must hold `data_dir`, or a marker file that exists only while that disk is mounted.
    pub data_disk: Option<Utf8PathBuf>,
    /// The directory for temporary copies of the database; `None` means the data directory.
    pub scratch_dir: Option<Utf8PathBuf>,
    /// The backup store.
    pub store: Location,
    /// The past time at which a command reads the backup store.
    pub as_of: Option<jiff::Timestamp>,
    /// The AWS credentials for the backup store.
    pub aws: AwsOptions,
    /// The server-side encryption to request from S3; `None` uses the bucket's default.
    pub sse: Option<Sse>,
    /// The bytes per second that large uploads to remote stores may use together.
    pub upload_limit: Option<NonZeroU64>,
    /// The master keys that encrypt and decrypt backups.
    pub archive_keys: BackupKeys,
    /// The CA private key, from which Go e2d derived its backup encryption key.
    pub ca_key: Option<Utf8PathBuf>,
    /// The backup retention policy.
    pub keep: Rules,
    /// The directory of the etcd and etcdutl binaries; `None` means `PATH`.
    pub etcd_bin_dir: Option<Utf8PathBuf>,
    /// The credentials for etcd.
    pub etcd_auth: EtcdAuth,
    /// The directory with one subdirectory per etcd release, for `e2d upgrade`.
    pub etcd_versions_dir: Utf8PathBuf,
}

impl SiteConfig {
    pub(crate) fn store_access(&self) -> StoreAccess {
        let Self { store: url, archive_keys: keys, aws, sse, upload_limit, .. } = self.clone();
        StoreAccess { url, keys, aws, profile: None, sse, upload_limit, is_primary: true }
    }

    /// Returns the path of the daemon's admin socket.
    pub fn socket(&self) -> Utf8PathBuf {
        self.data_dir.join(SOCKET)
    }
}

/// How e2d logs in to an etcd that has authentication enabled.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EtcdAuth {
    /// The user that the passwords belong to.
    pub user: String,
    /// The password files, in the order to try them.
    pub password_files: Vec<Utf8PathBuf>,
    /// Whether to log in with the peer certificate instead.
    pub certificate: bool,
}

impl EtcdAuth {
    /// Returns whether there are any credentials.
    #[must_use]
    pub fn is_configured(&self) -> bool {
        self.certificate || !self.password_files.is_empty()
    }
}

/// The configured backup master keys. Without any, backups are not encrypted.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct BackupKeys {
    /// Files of random key bytes. Of each kind of key, only the first can encrypt, and all decrypt.
    pub files: Vec<Utf8PathBuf>,
    /// Files that each contain a passphrase.
    pub passphrases: Vec<Utf8PathBuf>,
    /// Keys in AWS KMS.
    pub kms: Vec<KmsArn>,
    /// The kind of key that encrypts new backups. `None` means the first kind that is configured, in the order file,
    /// passphrase, KMS.
    pub by: Option<KeyKind>,
    /// Whether new backups are encrypted, and unencrypted ones are rejected.
    pub encrypts: bool,
}

impl BackupKeys {
    /// Returns whether the first KMS key encrypts new backups.
    pub(crate) fn encrypts_with_kms(&self) -> bool {
        let is_first = self.files.is_empty() && self.passphrases.is_empty();
        self.encrypts && self.by.map_or(is_first, |kind| kind == KeyKind::Kms)
    }
}

/// The kind of a backup master key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyKind {
    /// Random bytes in a file.
    File,
    /// A passphrase in a file.
    Passphrase,
    /// A key in AWS KMS.
    Kms,
}

/// Whether new backups are encrypted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encryption {
    /// Do not encrypt, even if a key is configured.
    Off,
    /// Encrypt with the first configured key.
    On,
    /// Encrypt with the first key of this kind.
    By(KeyKind),
}

/// The address and TLS files with which a client connects to this node's etcd, according to the configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientConfig {
    /// The local paths, the backup store and their credentials.
    pub site: SiteConfig,
    /// The advertised client IP address; `None` if it is not configured, and so is auto-detected or loopback.
    pub host: Option<IpAddr>,
    pub client_port: u16,
    /// The CA certificate file; `None` without TLS.
    pub authority: Option<Utf8PathBuf>,
    /// etcd's server certificate and key, which also allow client authentication.
    pub server: Option<KeyPair>,
}

/// The number of voters, how to find the other nodes, and the stores that the cluster is restored from and replicated
/// to. A size above one requires a seed or EC2 discovery.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cluster {
    size: Size,
    seeds: Vec<Seed>,
    discovery: Option<Discovery>,
    pub(crate) replica: Option<Replica>,
    pub(crate) restore_from: Option<RestoreFrom>,
}

impl Cluster {
    /// Returns `None` if the size is above one and there are no seeds.
    #[must_use]
    pub fn new(size: Size, seeds: Vec<Seed>) -> Option<Self> {
        (size == Size::One || !seeds.is_empty()).then_some(Self {
            size,
            seeds,
            discovery: None,
            replica: None,
            restore_from: None,
        })
    }

    /// Returns how peers are discovered in EC2, in addition to the seeds.
    #[must_use]
    pub fn discovery(&self) -> Option<&Discovery> {
        self.discovery.as_ref()
    }

    /// Returns the required number of voters.
    #[must_use]
    pub fn size(&self) -> Size {
        self.size
    }

    /// Returns the gossip seed addresses, which may include this node's own.
    #[must_use]
    pub fn seeds(&self) -> &[Seed] {
        &self.seeds
    }
}

/// Settings for failure detection, automatic recovery and startup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Health {
    /// The interval between periodic health checks, at least 1 s.
    pub check_interval: Duration,
    /// How long a voter must be unreachable through both gossip and etcd before it is replaced, at least 1 s.
    pub replace_after: Duration,
    /// Whether to recover from quorum loss automatically once the missing members are proved gone
    /// (`--quorum-loss-policy auto`).
    pub recovers: bool,
    /// The executable that reports terminated instances.
    pub cloud_program: Option<Utf8PathBuf>,
    /// The Auto Scaling lifecycle hooks that e2d completes.
    pub hooks: Hooks,
    /// A path whose existence delays the drain before an Auto Scaling termination.
    pub drain_wait_file: Option<Utf8PathBuf>,
    /// Whether a paused cluster resumes when this node starts.
    pub resumes: bool,
    /// Whether a new cluster bootstraps from the latest Go e2d backup.
    pub imports: bool,
    /// The lineage to adopt when the lineage object, or the gossip key that signed it, is lost (`--lineage`).
    pub follows: Option<LineageId>,
}

/// Settings for the etcd process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Etcd {
    /// The database size at which etcd raises NOSPACE and rejects writes, 16 MiB to 1 TiB.
    pub quota_bytes: u64,
    /// The Raft heartbeat interval; `None` means etcd's default of 100 ms.
    pub heartbeat: Option<Duration>,
    /// The Raft election timeout, at least five heartbeats; `None` means etcd's default of 1 s.
    pub election: Option<Duration>,
    /// etcd's auto-compaction mode and retention.
    pub compaction: Compaction,
    /// The minimum reclaimable space for an automatic defragmentation, 1 MiB to 1 TiB. Zero disables it.
    pub defrag_gain_bytes: u64,
    /// Extra etcd flags from `--etcd-arg`. None of them is one that e2d manages.
    pub extra: Extra,
}

/// The schedule of snapshots, deltas and restore drills.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Schedule {
    /// The interval between snapshots, at least 1 s.
    pub(crate) interval: Duration,
    /// The interval between restore drills, at least 1 s. Zero disables them.
    pub(crate) drill_interval: Duration,
    /// How long changes are buffered before they are written as a delta, at least 100 ms. Zero disables deltas.
    pub(crate) delta_interval: Duration,
    /// The size of buffered changes that triggers a delta before `delta_interval` ends, 4 KiB to 64 MiB.
    pub(crate) delta_bytes: usize,
    /// How far the deltas may fall behind before a snapshot replaces them; `None` means no limit.
    pub(crate) backlog_limit_bytes: Option<NonZeroU64>,
    /// Whether the bucket's lifecycle rules are managed or only checked; `None` if they are not even read.
    pub lifecycle: Option<RuleMode>,
}

/// Logging settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Log {
    /// `None` means text on a terminal, and JSON otherwise.
    pub format: Option<LogFormat>,
    /// The minimum level that is logged.
    pub level: LogLevel,
}

#[cfg(test)]
mod tests;
