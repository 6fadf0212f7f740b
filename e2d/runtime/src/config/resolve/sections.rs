//! Builds each section of the configuration from its keys.

use super::reader::{Read, Reader};
use crate::config::error::{ConfigError, Origin, ValueError};
use crate::config::key::Key;
use crate::config::network::{GossipKeys, KeyFiles, KeyPair, Keys};
use crate::config::store::Location;
use crate::config::value::{LogLevel, Size};
use crate::config::{
    BackupKeys, ClientConfig, Cluster, Encryption, Etcd, EtcdAuth, Health, Log, Schedule, SiteConfig, keys,
};
use camino::Utf8PathBuf;
use e2d_aws::AwsOptions;
use e2d_etcd::launch::Extra;
use e2d_pki::SecretSource;
use std::num::NonZeroU64;
use std::time::Duration;

/// etcd's default heartbeat interval and election timeout.
const ETCD_HEARTBEAT: Duration = Duration::from_millis(100);
const ETCD_ELECTION: Duration = Duration::from_secs(1);

/// The keys that mutual TLS requires. A gossip key is required too.
const TLS_FILES: [&Key<Utf8PathBuf>; 5] =
    [&keys::CA_CERT, &keys::SERVER_CERT, &keys::SERVER_KEY, &keys::PEER_CERT, &keys::PEER_KEY];

impl Reader<'_> {
    /// Reads the settings that the daemon shares with client commands: the data directory, the backup store, the etcd
    /// binaries and their credentials. The cluster's `size` only selects the default backup store.
    pub(super) fn site(&mut self, size: Size) -> Read<SiteConfig> {
        // Read every key before returning on an error, so that all errors are reported.
        let data_dir = self.one(&keys::DATA_DIR);
        let data_disk = self.path(&keys::DATA_DISK);
        let scratch_dir = self.path(&keys::SCRATCH_DIR);
        let store = self.optional(&keys::STORE);
        let etcd_bin_dir = self.path(&keys::ETCD_BIN_DIR);
        let etcd_versions_dir = self.one(&keys::ETCD_VERSIONS_DIR);
        let aws = self.aws();
        let backup_keys = self.backup_keys();
        let ca_key = self.path(&keys::CA_KEY);
        let keep = self.one(&keys::SNAPSHOT_KEEP);
        let max_age = self.one(&keys::SNAPSHOT_RETENTION_TIME);
        let sse = self.optional(&keys::SNAPSHOT_SSE);
        let upload_limit = self.one(&keys::SNAPSHOT_UPLOAD_LIMIT);
        let etcd_auth = self.etcd_auth();

        let (data_dir, _) = data_dir?;
        // A single node defaults to a local directory. Several nodes could not share one, so they get no store.
        let store = match (store?, size) {
            (Some((store, _)), _) => store,
            (None, Size::One) => Location::Directory(data_dir.join("e2d/store")),
            (None, Size::Three | Size::Five) => Location::None,
        };

        Ok(SiteConfig {
            data_dir,
            data_disk: data_disk?,
            scratch_dir: scratch_dir?,
            store,
            as_of: None,
            aws: aws?,
            sse: sse?.map(|(sse, _)| sse),
            upload_limit: NonZeroU64::new(upload_limit?.0),
            archive_keys: backup_keys?,
            ca_key: ca_key?,
            // A maximum age of zero means no limit beyond the retention policy.
            keep: match max_age?.0 {
                Duration::ZERO => keep?.0,
                max_age => keep?.0.capped(max_age),
            },
            etcd_bin_dir: etcd_bin_dir?,
            etcd_auth: etcd_auth?,
            etcd_versions_dir: etcd_versions_dir?.0,
        })
    }

    fn etcd_auth(&mut self) -> Read<EtcdAuth> {
        let (user, files) = (self.one(&keys::ETCD_USER), self.many(&keys::ETCD_PASSWORD_FILE));
        let certificate = self.one(&keys::ETCD_CERT_AUTH);
        Ok(EtcdAuth { user: user?.0, password_files: values(files?), certificate: certificate?.0 })
    }

    fn backup_keys(&mut self) -> Read<BackupKeys> {
        let files = self.many(&keys::SNAPSHOT_KEY_FILE);
        let passphrases = self.many(&keys::SNAPSHOT_PASSPHRASE_FILE);
        let kms = self.many(&keys::SNAPSHOT_KMS_KEY);
        let encrypts = self.optional(&keys::SNAPSHOT_ENCRYPTION);
        let (files, passphrases, kms) = (values(files?), values(passphrases?), values(kms?));
        let has = [!files.is_empty(), !passphrases.is_empty(), !kms.is_empty()];
        let has_key = has.contains(&true);
        let (encrypts, by, lacks) = match encrypts?.unzip() {
            (None, _) => (has_key, None, None),
            (Some(Encryption::Off), _) => (false, None, None),
            (Some(Encryption::On), origin) => (true, None, origin.filter(|_| !has_key)),
            (Some(Encryption::By(kind)), origin) => (true, Some(kind), origin.filter(|_| !has[kind as usize])),
        };
        match lacks {
            Some(origin) => self.fail(ConfigError::NoArchiveKey { origin }),
            None => Ok(BackupKeys { files, passphrases, kms, by, encrypts }),
        }
    }

    fn aws(&mut self) -> Read<AwsOptions> {
        let (id, secret) = (self.optional(&keys::AWS_ACCESS_KEY), self.optional(&keys::AWS_SECRET_KEY));
        let session = self.optional(&keys::AWS_ROLE_SESSION_NAME)?.map(|(name, _)| name);
        let half =
            |given: &str, missing: &str| ConfigError::HalfKey { given: given.to_owned(), missing: missing.to_owned() };
        let key = match (id?, secret?) {
            (Some((id, _)), Some((secret, _))) => Some((id, secret)),
            (None, None) => None,
            (Some(_), None) => return self.fail(half("aws-access-key", "aws-secret-key")),
            (None, Some(_)) => return self.fail(half("aws-secret-key", "aws-access-key")),
        };
        Ok(AwsOptions { endpoint: None, key, session })
    }

    /// Reads how clients connect to etcd. The host is `None` unless it is configured.
    pub(super) fn client_access(&mut self, site: Read<SiteConfig>) -> Read<ClientConfig> {
        let host = self.optional(&keys::HOST);
        let client = self.one(&keys::CLIENT_ADDR);
        let ca_cert = self.path(&keys::CA_CERT);
        let (cert, key) = (self.path(&keys::SERVER_CERT), self.path(&keys::SERVER_KEY));
        let (host, (client, _)) = (host?.map(|(host, _)| host), client?);
        let server = cert?.zip(key?).map(|(cert, key)| KeyPair { cert, key });
        Ok(ClientConfig {
            site: site?,
            host: client.ip.or(host),
            client_port: client.port,
            authority: ca_cert?,
            server,
        })
    }

    pub(super) fn cluster(&mut self) -> Read<Cluster> {
        let size = self.one(&keys::REQUIRED_CLUSTER_SIZE);
        let seeds = self.many(&keys::BOOTSTRAP_ADDRS);
        let discovery = self.optional(&keys::DISCOVERY);
        let (size, origin) = size?;
        let seeds = seeds?.into_iter().map(|(seed, _)| seed).collect();
        if let Some((discovery, _)) = discovery? {
            return Ok(Cluster { size, seeds, discovery: Some(discovery), replica: None, restore_from: None });
        }
        match Cluster::new(size, seeds) {
            Some(cluster) => Ok(cluster),
            None => self.fail(ConfigError::NoPeers { size: size.voters(), origin }),
        }
    }

    /// Reads the paths of the TLS and gossip key files.
    ///
    /// TLS requires all five of its files, and a gossip key file or the CA key. The error lists what is missing.
    pub(super) fn keys(&mut self) -> Read<KeyFiles> {
        let files = TLS_FILES.map(|key| self.path(key));
        let ca_key = self.path(&keys::CA_KEY);
        let gossip_files = self.many(&keys::GOSSIP_KEY_FILE);

        let [ca_cert, server_cert, server_key, peer_cert, peer_key] = files;
        let files = [ca_cert?, server_cert?, server_key?, peer_cert?, peer_key?];
        let ca_key = ca_key?;
        let gossip = self.gossip_keys(gossip_files?, ca_key.as_ref())?;

        if files.iter().all(Option::is_none) && ca_key.is_none() {
            return Ok(gossip.map_or(KeyFiles::None, KeyFiles::GossipOnly));
        }

        let tls_settings = TLS_FILES.iter().map(|key| key.decl.name).zip(files.iter().map(Option::is_some));
        let gossip_settings = [("ca-key", ca_key.is_some()), ("gossip-key-file", gossip.is_some())];
        let settings = tls_settings.clone().chain(gossip_settings);
        let given: Vec<_> = settings.filter(|(_, is_set)| *is_set).map(|(name, _)| name).collect();

        let mut missing: Vec<_> = tls_settings.filter(|(_, is_set)| !is_set).map(|(name, _)| name).collect();
        // Without a gossip key file, the gossip encryption key is derived from the CA key.
        let from_ca_key =
            |path: &Utf8PathBuf| GossipKeys { seal: SecretSource::AuthorityKey(path.clone()), open: None };
        let gossip = gossip.or(ca_key.as_ref().map(from_ca_key));

        match (files, gossip) {
            ([Some(ca_cert), Some(server_cert), Some(server_key), Some(peer_cert), Some(peer_key)], Some(gossip)) => {
                let server = KeyPair { cert: server_cert, key: server_key };
                let peer = KeyPair { cert: peer_cert, key: peer_key };
                Ok(KeyFiles::Tls(Box::new(Keys { ca_cert, ca_key, server, peer, gossip })))
            }
            (_, gossip) => {
                if gossip.is_none() {
                    missing.push("ca-key or gossip-key-file");
                }
                self.fail(ConfigError::IncompleteKeys { given: given.join(", "), missing: missing.join(", ") })
            }
        }
    }

    /// Reads `--gossip-key-file`. The list may include the CA key, so that gossip can rotate away from the derived key
    /// and back.
    fn gossip_keys(
        &mut self,
        files: Vec<(Utf8PathBuf, Origin)>,
        ca_key: Option<&Utf8PathBuf>,
    ) -> Read<Option<GossipKeys>> {
        let mut sources: Vec<SecretSource> = Vec::new();
        for (path, origin) in files {
            let reason = match sources.as_slice() {
                [_, _, ..] => "at most two keys are allowed",
                [first] if first.path() == path => "duplicate key file",
                _ => {
                    let is_ca_key = ca_key == Some(&path);
                    let source = if is_ca_key { SecretSource::AuthorityKey(path) } else { SecretSource::KeyFile(path) };
                    sources.push(source);
                    continue;
                }
            };

            let error = ConfigError::of(&keys::GOSSIP_KEY_FILE.decl, origin, path.as_str(), ValueError::new(reason));
            return self.fail(error);
        }

        let mut sources = sources.into_iter();
        Ok(sources.next().map(|seal| GossipKeys { seal, open: sources.next() }))
    }

    pub(super) fn health(&mut self, recovers_by_default: bool) -> Read<Health> {
        let interval = self.one(&keys::HEALTH_CHECK_INTERVAL);
        let timeout = self.one(&keys::HEALTH_CHECK_TIMEOUT);
        let recovers = self.optional(&keys::QUORUM_LOSS_POLICY);
        let hooks = self.one(&keys::LIFECYCLE_HOOKS);
        let drain_wait_file = self.path(&keys::DRAIN_WAIT_FILE);
        let cloud_program = self.path(&keys::CLOUD_PROGRAM);
        let resumes = self.one(&keys::RESUME);
        let imports = self.one(&keys::IMPORT);
        let follows = self.optional(&keys::LINEAGE);
        Ok(Health {
            check_interval: interval?.0,
            replace_after: timeout?.0,
            recovers: recovers?.map_or(recovers_by_default, |(recovers, _)| recovers),
            hooks: hooks?.0,
            drain_wait_file: drain_wait_file?,
            cloud_program: cloud_program?,
            resumes: resumes?.0,
            imports: imports?.0,
            follows: follows?.map(|(lineage, _)| lineage),
        })
    }

    /// Reads etcd's tuning settings and extra flags. Fails if the election timeout is below five heartbeats, which etcd
    /// would refuse at startup. For that check, an unset value counts as etcd's default.
    pub(super) fn etcd(&mut self) -> Read<Etcd> {
        let quota = self.one(&keys::ETCD_QUOTA_BYTES);
        let heartbeat = self.optional(&keys::ETCD_HEARTBEAT_MS);
        let election = self.optional(&keys::ETCD_ELECTION_MS);
        let compaction = self.one(&keys::ETCD_COMPACTION);
        let defrag = self.one(&keys::ETCD_DEFRAG);
        let args = self.many(&keys::ETCD_ARG);

        let heartbeat = heartbeat?.map(|(time, _)| time);
        let election = election?.map(|(time, _)| time);
        let actual_heartbeat = heartbeat.unwrap_or(ETCD_HEARTBEAT);
        let actual_election = election.unwrap_or(ETCD_ELECTION);
        if actual_election < actual_heartbeat * 5 {
            return self.fail(ConfigError::ElectionTooShort {
                election_ms: actual_election.as_millis() as u64,
                heartbeat_ms: actual_heartbeat.as_millis() as u64,
            });
        }

        // Each flag was already validated on its own, so only a duplicate can fail here.
        match Extra::parse(args?.into_iter().map(|(arg, _)| arg)) {
            Ok(extra) => Ok(Etcd {
                quota_bytes: quota?.0,
                heartbeat,
                election,
                compaction: compaction?.0,
                defrag_gain_bytes: defrag?.0,
                extra,
            }),
            Err(source) => self.fail(ConfigError::EtcdArgs(source)),
        }
    }

    pub(super) fn snapshots(&mut self) -> Read<Schedule> {
        let interval = self.one(&keys::SNAPSHOT_INTERVAL);
        let drill_interval = self.one(&keys::DRILL_INTERVAL);
        let delta_interval = self.one(&keys::DELTA_INTERVAL);
        let delta_size = self.one(&keys::DELTA_SIZE);
        let backlog_limit = self.one(&keys::DELTA_BACKLOG_LIMIT);
        let lifecycle = self.one(&keys::LIFECYCLE_MODE);
        let delta_bytes = usize::try_from(delta_size?.0).unwrap_or(usize::MAX);
        Ok(Schedule {
            interval: interval?.0,
            drill_interval: drill_interval?.0,
            delta_interval: delta_interval?.0,
            delta_bytes,
            backlog_limit_bytes: NonZeroU64::new(backlog_limit?.0),
            lifecycle: lifecycle?.0,
        })
    }

    /// Reads the logging settings. `--verbose` counts as the flag `--log-level debug`, so it overrides the environment
    /// and the file.
    pub(super) fn log(&mut self) -> Read<Log> {
        let format = self.optional(&keys::LOG_FORMAT);
        let level = self.one(&keys::LOG_LEVEL);
        let verbose = self.one(&keys::VERBOSE);
        let format = format?.map(|(format, _)| format);
        let level = match (level?, verbose?) {
            ((level, first @ Origin::Flag(_)), (true, second)) if level != LogLevel::Debug => {
                return self.fail(ConfigError::Conflict { key: &keys::LOG_LEVEL.decl, first, second });
            }
            (_, (true, _)) => LogLevel::Debug,
            ((level, _), (false, _)) => level,
        };
        Ok(Log { format, level })
    }
}

pub(super) fn values<T>(pairs: Vec<(T, Origin)>) -> Vec<T> {
    pairs.into_iter().map(|(value, _)| value).collect()
}
