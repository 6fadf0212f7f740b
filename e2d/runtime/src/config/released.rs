//! The configuration types of the Rust API, and their conversions.
//!
//! They are closed, so they cannot have a setting that was added later. The binary uses private types, and the functions
//! here refuse a configuration that these cannot express.

use super::key::Decl;
use super::store::{Location, StoreUrl};
use super::value::Label;
use super::{
    BackupKeys, ClientConfig, Cluster, ConfigError, DraftConfig, Etcd, EtcdAuth, Health, InvalidConfigError, KeyPair,
    Log, Network, Origin, RawConfig, RouteError, RunConfig, SOCKET, Schedule, SiteConfig, ValueError, keys,
};
use camino::Utf8PathBuf;
use e2d_aws::{AwsOptions, Sse};
use e2d_backup::store::RuleMode;
use e2d_core::protocol::retention::Rules;
use std::net::IpAddr;
use std::num::NonZeroU64;
use std::time::Duration;

/// The default of `delta-backlog-limit`, which is the only value that these types can express.
const BACKLOG_LIMIT_BYTES: Option<NonZeroU64> = NonZeroU64::new(128 << 20);

/// The validated configuration of `e2d run`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// The local paths, the backup store and their credentials.
    pub site: Site,
    /// The human-readable node name; `None` means the hostname.
    pub label: Option<Label>,
    /// The cluster size, and how to find the other nodes.
    pub cluster: Cluster,
    /// Listen addresses, TLS files and gossip keys.
    pub network: Network,
    /// Failure detection and recovery settings.
    pub health: Health,
    /// Settings for the etcd process.
    pub etcd: Etcd,
    /// The backup schedule.
    pub snapshots: Snapshots,
    pub log: Log,
}

/// The settings that the daemon shares with client commands: the data directory, the backup store, the etcd binaries
/// and their credentials.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Site {
    /// The directory that contains etcd's `member/` and e2d's `e2d/`. It may be a relative path.
    pub data_dir: Utf8PathBuf,
    /// The block device that must hold `data_dir`, or a marker file that exists only while that disk is mounted.
    pub data_disk: Option<Utf8PathBuf>,
    /// The backup store.
    pub store: StoreUrl,
    /// The AWS credentials for the backup store.
    pub aws: AwsOptions,
    /// The server-side encryption to request from S3; `None` uses the bucket's default.
    pub sse: Option<Sse>,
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

/// The address and TLS files with which a client connects to this node's etcd, according to the configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientAccess {
    /// The local paths, the backup store and their credentials.
    pub site: Site,
    /// The advertised client IP address; `None` if it is not configured, and so is auto-detected or loopback.
    pub host: Option<IpAddr>,
    pub client_port: u16,
    /// The CA certificate file; `None` without TLS.
    pub authority: Option<Utf8PathBuf>,
    /// etcd's server certificate and key, which also allow client authentication.
    pub server: Option<KeyPair>,
}

/// The schedule of snapshots, deltas and restore drills.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Snapshots {
    /// The interval between snapshots, at least 1 s.
    pub interval: Duration,
    /// The interval between restore drills, at least 1 s. Zero disables them.
    pub drill_interval: Duration,
    /// How long changes are buffered before they are written as a delta, at least 100 ms. Zero disables deltas.
    pub delta_interval: Duration,
    /// The size of buffered changes that triggers a delta before `delta_interval` ends, 4 KiB to 64 MiB.
    pub delta_bytes: usize,
    /// Whether the bucket's lifecycle rules are managed or only checked.
    pub lifecycle: RuleMode,
}

/// Parses only the keys of [`Site`], for client commands. The other keys' values are not validated.
pub fn site(raw: &RawConfig) -> Result<Site, InvalidConfigError> {
    super::parse_site(raw)?.into_released()
}

/// Parses only the keys that a client needs to connect to this node's etcd, and those of [`Site`].
pub fn client_access(raw: &RawConfig) -> Result<ClientAccess, InvalidConfigError> {
    let ClientConfig { site, host, client_port, authority, server } = super::parse_client(raw)?;
    Ok(ClientAccess { site: site.into_released()?, host, client_port, authority, server })
}

impl Site {
    /// Returns the path of the daemon's admin socket.
    #[must_use]
    pub fn socket(&self) -> Utf8PathBuf {
        self.data_dir.join(SOCKET)
    }
}

impl DraftConfig {
    /// Resolves this host's address, and checks that no listener is exposed without TLS or `--insecure` (S18).
    ///
    /// Calls `default_route` only if `--host` is not set, and TLS or a name is configured, or other instances must
    /// reach this one through EC2 discovery.
    pub fn resolve_host(
        self,
        default_route: impl FnOnce() -> Result<IpAddr, RouteError>,
    ) -> Result<Config, InvalidConfigError> {
        let RunConfig { site, label, cluster, network, health, etcd, snapshots, log } =
            self.with_host(default_route)?;

        let Schedule { interval, drill_interval, delta_interval, delta_bytes, backlog_limit_bytes, lifecycle } =
            snapshots;
        if backlog_limit_bytes != BACKLOG_LIMIT_BYTES {
            let limit = backlog_limit_bytes.map_or(0, NonZeroU64::get);
            return Err(inexpressible(&keys::DELTA_BACKLOG_LIMIT.decl, &limit.to_string()));
        }
        let lifecycle = lifecycle.ok_or_else(|| inexpressible(&keys::SNAPSHOT_LIFECYCLE.decl, "off"))?;
        let snapshots = Snapshots { interval, drill_interval, delta_interval, delta_bytes, lifecycle };

        Ok(Config { site: site.into_released()?, label, cluster, network, health, etcd, snapshots, log })
    }
}

impl Config {
    pub(crate) fn into_current(self) -> RunConfig {
        let Self { site, label, cluster, network, health, etcd, snapshots, log } = self;

        let Snapshots { interval, drill_interval, delta_interval, delta_bytes, lifecycle } = snapshots;
        let snapshots = Schedule {
            interval,
            drill_interval,
            delta_interval,
            delta_bytes,
            backlog_limit_bytes: BACKLOG_LIMIT_BYTES,
            lifecycle: Some(lifecycle),
        };

        let site = SiteConfig {
            data_dir: site.data_dir,
            data_disk: site.data_disk,
            scratch_dir: None,
            store: Location::of_released(site.store),
            as_of: None,
            aws: site.aws,
            sse: site.sse,
            upload_limit: None,
            archive_keys: site.archive_keys,
            ca_key: site.ca_key,
            keep: site.keep,
            etcd_bin_dir: site.etcd_bin_dir,
            etcd_auth: site.etcd_auth,
            etcd_versions_dir: site.etcd_versions_dir,
        };
        RunConfig { site, label, cluster, network, health, etcd, snapshots, log }
    }
}

impl SiteConfig {
    pub fn into_released(self) -> Result<Site, InvalidConfigError> {
        if let Some(limit) = self.upload_limit {
            return Err(inexpressible(&keys::SNAPSHOT_UPLOAD_LIMIT.decl, &limit.to_string()));
        }
        if let Some(dir) = &self.scratch_dir {
            return Err(inexpressible(&keys::SCRATCH_DIR.decl, dir.as_str()));
        }
        let url = self.store.to_string();

        Ok(Site {
            data_dir: self.data_dir,
            data_disk: self.data_disk,
            store: self.store.into_released().ok_or_else(|| inexpressible(&keys::SNAPSHOT_URL.decl, &url))?,
            aws: self.aws,
            sse: self.sse,
            archive_keys: self.archive_keys,
            ca_key: self.ca_key,
            keep: self.keep,
            etcd_bin_dir: self.etcd_bin_dir,
            etcd_auth: self.etcd_auth,
            etcd_versions_dir: self.etcd_versions_dir,
        })
    }
}

fn inexpressible(key: &'static Decl, value: &str) -> InvalidConfigError {
    let error = ValueError::with_hint("this Rust API cannot express it", "run the command with `e2d::cli::execute`");
    ConfigError::of(key, Origin::Default, value, error).into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::parse;

    fn draft(flags: &[(&str, &str)]) -> DraftConfig {
        let flags = flags.iter().map(|&(name, value)| (name.into(), value.into()));
        parse(&RawConfig::new(flags, [])).unwrap()
    }

    const HOST: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(10, 0, 0, 1));

    #[test]
    fn a_released_configuration_converts_without_loss() {
        let flags = [("snapshot-url", "s3://bucket/a/"), ("snapshot-sse", "AES256"), ("snapshot-lifecycle", "check")];

        let released = draft(&flags).resolve_host(|| Ok(HOST)).unwrap();

        assert_eq!(released.into_current(), draft(&flags).with_host(|| Ok(HOST)).unwrap());
    }

    #[test]
    fn later_settings_are_refused_and_not_dropped() {
        let later = [
            ("snapshot-url", "az://backups/"),
            ("snapshot-lifecycle", "off"),
            ("snapshot-upload-limit", "1MB"),
            ("scratch-dir", "/mnt"),
            ("delta-backlog-limit", "0"),
        ];
        for flag in later {
            let store = [("snapshot-url", "s3://bucket/")].into_iter().filter(|(name, _)| *name != flag.0);
            let flags: Vec<_> = store.chain([flag]).collect();

            let message = draft(&flags).resolve_host(|| Ok(HOST)).unwrap_err().problems[0].to_string();

            assert!(message.starts_with(flag.0), "{message}");
        }
    }
}
