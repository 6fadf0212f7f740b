//! Parses and validates the configuration.
//!
//! [`parse`] validates the [`RawConfig`] input, and [`DraftConfig::resolve_host`] adds this host's address.

pub use e2d_runtime::config::{
    BackupKeys, ClientAccess, Cluster, Config, ConfigError, ConfigFile, DraftConfig, Encryption, Etcd, EtcdAuth,
    GossipKeys, Health, InvalidConfigError, KeyKind, KeyPair, Keys, Log, MAX_SIZE_BYTES, MetricsTransport, Network,
    Origin, RawConfig, RouteError, Security, Site, Snapshots, ValueError, Warning, client_access,
    default_route_address, parse, site,
};

#[doc(hidden)]
pub use e2d_runtime::config::{
    BackupKeys as ArchiveKeys, ClientAccess as Reach, ConfigError as Problem, DraftConfig as Draft,
    InvalidConfigError as Refused, RawConfig as Given, ValueError as Fault, client_access as reach,
};

/// Hosts, listen addresses and seeds.
pub mod address {
    pub use e2d_runtime::config::address::{Listen, Seed, SeedHost, host, listen, seed};
}

/// Byte sizes.
pub mod bytes {
    pub use e2d_runtime::config::bytes::within;
}

/// Peer discovery and lifecycle hooks in EC2.
pub mod discovery {
    pub use e2d_runtime::config::discovery::{Discovery, Hooks, hooks, parse};
}

/// Durations.
pub mod duration {
    pub use e2d_runtime::config::duration::{MAX_DURATION, at_least, parse};
}

/// The IAM policy of a configuration.
pub mod iam {
    pub use e2d_runtime::config::iam::policy;
}

/// The declaration of a configuration key.
pub mod key {
    pub use e2d_runtime::config::key::{Decl, Default, Key, Section, Shape, Sources, Support};

    #[doc(hidden)]
    pub use e2d_runtime::config::key::{Sources as Places, Support as Effect};
}

/// The configuration keys.
pub mod keys {
    pub use e2d_runtime::config::keys::{
        ADMIN_ADDR, ADVERTISE_HOST, AWS_ACCESS_KEY, AWS_ROLE_SESSION_NAME, AWS_SECRET_KEY, BOOTSTRAP_ADDRS, CA_CERT,
        CA_KEY, CLIENT_ADDR, CLOUD_PROGRAM, CONFIG, DATA_DIR, DATA_DISK, DELTA_INTERVAL, DELTA_SIZE, DISCOVERY,
        DO_ACCESS_TOKEN, DO_SPACES_KEY, DO_SPACES_SECRET, DRAIN_WAIT_FILE, DRILL_INTERVAL, ETCD_ARG, ETCD_BIN_DIR,
        ETCD_CERT_AUTH, ETCD_COMPACTION, ETCD_DEFRAG, ETCD_ELECTION_MS, ETCD_HEARTBEAT_MS, ETCD_PASSWORD_FILE,
        ETCD_QUOTA_BYTES, ETCD_USER, ETCD_VERSIONS_DIR, GOSSIP_ADDR, GOSSIP_KEY_FILE, GOSSIP_POOL, GOSSIP_PORT,
        HEALTH_CHECK_INTERVAL, HEALTH_CHECK_TIMEOUT, HOST, IMPORT, INSECURE, LIFECYCLE_HOOKS, LINEAGE, LOG_FORMAT,
        LOG_LEVEL, METRICS_ADDR, NAME, PEER_ADDR, PEER_CERT, PEER_DISCOVERY, PEER_KEY, PROBE_ADDR, QUORUM_LOSS_POLICY,
        REQUIRED_CLUSTER_SIZE, RESTORE_ALLOW_AUTH_ROLLBACK, RESTORE_AT, RESTORE_FROM, RESTORE_FROM_KEY_FILE,
        RESTORE_FROM_KMS_KEY, RESTORE_FROM_PASSPHRASE_FILE, RESTORE_FROM_PROFILE, RESTORE_REVISION, RESUME,
        SERVER_CERT, SERVER_KEY, SNAPSHOT_COMPRESSION, SNAPSHOT_ENCRYPTION, SNAPSHOT_INTERVAL, SNAPSHOT_KEEP,
        SNAPSHOT_KEY_FILE, SNAPSHOT_KMS_KEY, SNAPSHOT_LIFECYCLE, SNAPSHOT_PASSPHRASE_FILE, SNAPSHOT_REPLICA_INTERVAL,
        SNAPSHOT_REPLICA_KEEP, SNAPSHOT_REPLICA_KEY_FILE, SNAPSHOT_REPLICA_KMS_KEY, SNAPSHOT_REPLICA_PASSPHRASE_FILE,
        SNAPSHOT_REPLICA_PROFILE, SNAPSHOT_REPLICA_SSE, SNAPSHOT_REPLICA_URL, SNAPSHOT_RETENTION_TIME, SNAPSHOT_SSE,
        SNAPSHOT_UPLOAD_LIMIT, SNAPSHOT_URL, UNSUPPORTED, VERBOSE, all,
    };
}

/// The generated reference and default file.
pub mod reference {
    pub use e2d_runtime::config::reference::{default_file, page};
}

/// Backup store URLs.
pub mod store {
    pub use e2d_runtime::config::store::{StoreUrl, parse};
}

/// Parsers of single values.
pub mod value {
    pub use e2d_runtime::config::value::{
        Label, LogFormat, LogLevel, Size, boolean, integer, label, log_format, log_level, path, size, user,
    };

    #[doc(hidden)]
    pub use e2d_runtime::config::value::{boolean as switch, integer as whole};
}

#[doc(hidden)]
pub mod span {
    pub use super::duration::MAX_DURATION as LONGEST;
    pub use super::duration::*;
}
