//! Parses and validates the configuration.
//!
//! Precedence is flags, then `E2D_*` environment variables, then `--config FILE`, then defaults. [`keys`] declares
//! every key. [`parse`] validates the [`Given`] input, and [`Draft::settle`] adds this host's address. Each [`Problem`]
//! names the key, its source and its value, and has a hint (S22). Unsupported settings are rejected, never ignored.
//! This module opens no ports, and no file but the configuration file.

pub mod address;
pub mod bytes;
pub mod discovery;
mod etcd_arg;
mod file;
mod given;
pub mod iam;
pub mod key;
pub mod keys;
mod network;
mod problem;
pub mod reference;
mod resolve;
mod route;
pub mod span;
pub mod store;
mod suspicious;
pub mod value;

pub use file::{ConfigFile, MAX_SIZE_BYTES};
pub use given::Given;
pub use network::{GossipKeys, KeyPair, Keys, MetricsTransport, Network, Security};
pub use problem::{Fault, Origin, Problem, Refused, Warning};
pub use resolve::{Draft, parse, reach, site};
pub use route::{RouteError, default_route_address};

use address::Seed;
use camino::Utf8PathBuf;
use discovery::{Discovery, Hooks};
use e2d_aws::{KmsArn, Login, Sse};
use e2d_backup::store::RuleMode;
use e2d_core::id::LineageId;
use e2d_core::retention::Rules;
use e2d_etcd::launch::{Compaction, Extra};
use std::net::IpAddr;
use std::time::Duration;
use store::StoreUrl;
use value::{Label, LogFormat, LogLevel, Size};

/// Everything that `e2d run` was told.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// Where this node's data, store and programs are.
    pub site: Site,
    /// What people call this node; `None` means the host's name.
    pub label: Option<Label>,
    /// How many nodes, and where the others are.
    pub cluster: Cluster,
    /// Addresses and keys.
    pub network: Network,
    /// When a voter counts as dead.
    pub health: Health,
    /// What etcd is told.
    pub etcd: Etcd,
    /// How backups are taken.
    pub snapshots: Snapshots,
    /// How e2d logs.
    pub log: Log,
}

/// Where this node's data, store and programs are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Site {
    /// The folder with etcd's `member` and our `e2d` in it; possibly relative.
    pub data_dir: Utf8PathBuf,
    /// A device that the folder must lie on, or a file that is there only while its disk is mounted.
    pub data_disk: Option<Utf8PathBuf>,
    /// Where backups go.
    pub store: StoreUrl,
    /// How to get into AWS.
    pub aws: Login,
    /// The server-side encryption to request from S3; `None` uses the bucket's default.
    pub sse: Option<Sse>,
    /// What backups are encrypted with.
    pub archive_keys: ArchiveKeys,
    /// The authority's private key, which the program before made the key of its backups from.
    pub ca_key: Option<Utf8PathBuf>,
    /// Which backups are kept.
    pub keep: Rules,
    /// The folder of etcd and etcdutl; `None` means `PATH`.
    pub etcd_bin_dir: Option<Utf8PathBuf>,
    /// The credentials for etcd.
    pub etcd_auth: EtcdAuth,
    /// The directory of further etcd versions.
    pub etcd_versions_dir: Utf8PathBuf,
}

impl Site {
    /// The socket that the daemon listens on for the command line.
    #[must_use]
    pub fn socket(&self) -> Utf8PathBuf {
        self.data_dir.join("e2d/e2d.sock")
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

/// What backups are encrypted with. Without files there is no key, and nothing is encrypted.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ArchiveKeys {
    /// Files of random bytes. Of each kind the first may encrypt, and all decrypt.
    pub files: Vec<Utf8PathBuf>,
    /// Files with a passphrase each.
    pub passphrases: Vec<Utf8PathBuf>,
    /// Keys in AWS KMS.
    pub kms: Vec<KmsArn>,
    /// Of which kind the one is that encrypts; `None`: of the first of these that there is.
    pub by: Option<KeyKind>,
    /// Whether new backups are encrypted, and others not taken.
    pub encrypts: bool,
}

impl ArchiveKeys {
    /// Returns whether the first KMS key encrypts new backups.
    pub(crate) fn encrypts_with_kms(&self) -> bool {
        let is_first = self.files.is_empty() && self.passphrases.is_empty();
        self.encrypts && self.by.map_or(is_first, |kind| kind == KeyKind::Kms)
    }
}

/// What a master key of backups is.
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
    /// Not even where there is a key.
    Off,
    /// By the first key that there is.
    On,
    /// By the first key of this kind.
    By(KeyKind),
}

/// How clients reach this node's etcd, as far as the configuration tells.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reach {
    /// Where the node's data, store and programs are.
    pub site: Site,
    /// The address that its clients are told; `None` if it follows from the machine or is loopback.
    pub host: Option<IpAddr>,
    /// The port of its clients.
    pub client_port: u16,
    /// The authority of its certificates; `None` without keys.
    pub authority: Option<Utf8PathBuf>,
    /// What etcd shows its clients, which may also be shown to etcd.
    pub server: Option<KeyPair>,
}

/// How many voters there are to be, and where to look for them. More than one needs a seed or discovery.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cluster {
    size: Size,
    seeds: Vec<Seed>,
    discovery: Option<Discovery>,
}

impl Cluster {
    /// `None` if several nodes could not find each other.
    #[must_use]
    pub fn new(size: Size, seeds: Vec<Seed>) -> Option<Self> {
        (size == Size::One || !seeds.is_empty()).then_some(Self { size, seeds, discovery: None })
    }

    /// Returns how peers are discovered in EC2, in addition to the seeds.
    #[must_use]
    pub fn discovery(&self) -> Option<&Discovery> {
        self.discovery.as_ref()
    }

    /// How many voters.
    #[must_use]
    pub fn size(&self) -> Size {
        self.size
    }

    /// Where to ask for other nodes; this node's own address may be among them.
    #[must_use]
    pub fn seeds(&self) -> &[Seed] {
        &self.seeds
    }
}

/// When a voter counts as dead, and what nobody has to order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Health {
    /// How often slow checks run, at least 1 s.
    pub check_interval: Duration,
    /// Silence in gossip and in etcd after which a voter is replaced, at least 1 s.
    pub replace_after: Duration,
    /// Whether a majority that is proved lost is given up.
    pub recovers: bool,
    /// The program that tells which machines the cloud has ended.
    pub cloud_program: Option<Utf8PathBuf>,
    /// The Auto Scaling lifecycle hooks that e2d completes.
    pub hooks: Hooks,
    /// A path whose existence delays the drain before an Auto Scaling termination.
    pub drain_wait_file: Option<Utf8PathBuf>,
    /// Whether a paused cluster goes on when this node starts.
    pub resumes: bool,
    /// Whether a new cluster begins with what the program before backed up.
    pub imports: bool,
    /// The lineage that this cluster goes on with although its record, or the key that marked it, is lost.
    pub follows: Option<LineageId>,
}

/// What etcd is told.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Etcd {
    /// Size of the database at which it takes no more writes, 16 MiB to 1 TiB.
    pub quota_bytes: u64,
    /// Between heartbeats; `None` means etcd's own 100 ms.
    pub heartbeat: Option<Duration>,
    /// Before an election, at least five heartbeats; `None` means etcd's own 1 s.
    pub election: Option<Duration>,
    /// What it forgets by itself.
    pub compaction: Compaction,
    /// What a defragmentation must gain, 1 MiB to 1 TiB; zero: none is done by itself.
    pub defrag_gain_bytes: u64,
    /// Further flags, none of which e2d sets itself.
    pub extra: Extra,
}

/// How backups are taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Snapshots {
    /// Between full backups, at least 1 s.
    pub interval: Duration,
    /// Between drills, at least 1 s; zero: none.
    pub drill_interval: Duration,
    /// How long changes are gathered before they are stored, at least 100 ms; zero: they are not recorded.
    pub delta_interval: Duration,
    /// How many bytes of changes are stored before that, 4 KiB to 64 MiB.
    pub delta_bytes: usize,
    /// Whether the bucket's lifecycle rules are managed or only checked.
    pub lifecycle: RuleMode,
}

/// How e2d logs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Log {
    /// How lines look; `None` means text on a terminal, JSON else.
    pub format: Option<LogFormat>,
    /// The least important lines that are written.
    pub level: LogLevel,
}

#[cfg(test)]
mod tests;
