//! Builds etcd's command line.
//!
//! [`Launch`] is a version-independent configuration, and [`Launch::args`] is a pure function that turns it into one
//! version's arguments. It never emits an unknown flag, on which etcd exits with code 2. Extra arguments cannot
//! disable the settings that e2d's guarantees need: pre-vote, strict reconfiguration, corruption checks, the sockets
//! and the log. The data directory is not checked here.
//!
//! Sources: etcd's `server/embed/config.go` (3.5 to 3.7) and `etcdmain/help.go` (3.4).

pub(crate) mod extra;
mod url;

pub use extra::{Extra, ExtraError};
pub use url::{Url, UrlError};

use crate::socket;
use crate::version::{EtcdVersion, Minor};
use camino::{Utf8Path, Utf8PathBuf};
use std::time::Duration;

/// The configuration of one etcd process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Launch {
    /// The member name, which is only a label. Must not contain `=` or `,`.
    pub name: String,
    /// The absolute path of the directory that contains `member/`.
    pub data_dir: Utf8PathBuf,
    /// The absolute path of the WAL directory, if it is not `member/wal`.
    pub wal_dir: Option<Utf8PathBuf>,
    pub peer: Urls,
    /// The client URLs. etcd listens on them only with [`Gate::Open`], but always advertises them.
    pub client: Urls,
    /// Whether the client port is open.
    pub gate: Gate,
    /// Enables etcd's initial corruption check, which compares its data with its peers' before it serves. Each
    /// unresponsive peer adds 7 s, and a starting member does not respond (etcd's `corrupt.go`), so enable this only
    /// when the other members are serving.
    pub compares: bool,
    pub start: Start,
    /// Required for `https` client URLs.
    pub client_tls: Option<Tls>,
    /// Whether etcd also listens on [`socket::CLIENT_TLS`]. Requires `client_tls`.
    pub tls_socket: bool,
    /// Required for `https` peer URLs.
    pub peer_tls: Option<Tls>,
    /// Additional URLs for `/metrics` and `/health`, besides e2d's socket. Plain `http` needs no certificate.
    pub metrics: Vec<Url>,
    pub tuning: Tuning,
    /// Extra etcd arguments from the operator.
    pub extra: Extra,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Urls {
    /// Each host must be an IP address.
    pub listen: Vec<Url>,
    pub advertise: Vec<Url>,
}

/// Whether etcd's client port is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Gate {
    /// Closed to clients. Only e2d can connect, through its Unix socket.
    Gated,
    /// Open to clients.
    Open,
}

/// How etcd determines its cluster membership on startup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Start {
    /// Bootstrap a new cluster on an empty data directory. Do not use this to restart a member: if its data were lost,
    /// etcd would bootstrap again.
    Found {
        /// The name and advertised peer URLs of each initial member, including this one.
        founders: Vec<(String, Vec<Url>)>,
        /// The value of `--initial-cluster-token`.
        token: String,
    },
    /// Join a running cluster with an empty data directory.
    Join {
        /// The name and peer URLs of each current member, including this one. etcd refuses to start if the count or a
        /// URL differs from the cluster's member list.
        members: Vec<(String, Vec<Url>)>,
    },
    /// Restart on existing data. If there is none, etcd exits rather than bootstrapping a cluster by accident.
    Resume,
}

/// Absolute paths of the mutual TLS files for one port. etcd reloads the certificate and key on each handshake, but
/// reads the CA only on startup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tls {
    /// Certificate chain, PEM.
    pub certificate: Utf8PathBuf,
    /// Private key, PEM.
    pub key: Utf8PathBuf,
    /// CA that must have signed the other side's certificate, PEM.
    pub authority: Utf8PathBuf,
}

/// etcd's auto-compaction policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compaction {
    /// Disabled. A client compacts instead, as the Kubernetes API server does.
    Off,
    /// Compact revisions older than this, in whole seconds.
    Periodic(Duration),
    /// Keep this many revisions, compacting every five minutes.
    Revisions(u64),
}

/// etcd's limits and timing. The defaults are etcd's own, except for the quota, compaction and raft snapshots.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tuning {
    /// The database size above which etcd rejects writes. Defaults to 8 GiB, etcd's suggested maximum.
    pub quota_bytes: u64,
    /// The raft heartbeat interval, in whole milliseconds. etcd's default is 100 ms.
    pub heartbeat: Option<Duration>,
    /// The election timeout: at least five heartbeat intervals and at most 50 s. etcd's default is 1 s.
    pub election: Option<Duration>,
    /// Defaults to periodic compaction with one hour of retention.
    pub compaction: Compaction,
    /// The number of entries between raft snapshots. Defaults to 10 000, which etcd 3.6 chose to save memory. The
    /// default of 3.4 and 3.5 is ten times that.
    pub snapshot_entries: u64,
    /// Disables fsync. Only for disposable data in tests. Ignored on etcd 3.4, which lacks the flag.
    pub skip_fsync: bool,
}

impl Default for Tuning {
    fn default() -> Self {
        Self {
            quota_bytes: 8 << 30,
            heartbeat: None,
            election: None,
            compaction: Compaction::Periodic(Duration::from_hours(1)),
            snapshot_entries: 10_000,
            skip_fsync: false,
        }
    }
}

/// An invalid etcd configuration. Nothing was started.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LaunchError {
    #[error("invalid member name {name:?}: must not be empty or contain `=` or `,`")]
    Name { name: String },
    /// Paths must be absolute, because etcd has a different working directory than e2d.
    #[error("path {path:?} is not absolute")]
    Relative { path: Utf8PathBuf },
    #[error("no {what} configured")]
    NoUrl { what: &'static str },
    /// A listen URL has a host name. etcd binds only to IP addresses.
    #[error("cannot listen on {url}: host must be an IP address")]
    NotAnAddress { url: Url },
    #[error("{url} requires a certificate, key and CA, but none are configured")]
    NoCertificate { url: Url },
    #[error("member {name:?} and its peer URLs are not in the initial cluster")]
    NotListed { name: String },
    #[error(
        "election timeout {election:?} must be at least 5 times the heartbeat interval ({heartbeat:?}) and at most 50s"
    )]
    Election { heartbeat: Duration, election: Duration },
    #[error("etcd {version} does not support --{flag}: {hint}")]
    Unknown {
        /// The flag, without dashes.
        flag: String,
        version: EtcdVersion,
        hint: &'static str,
    },
}

impl Launch {
    /// Returns the arguments for this etcd version in a fixed order, without the binary's name.
    pub fn args(&self, version: EtcdVersion) -> Result<Vec<String>, LaunchError> {
        self.check()?;

        let mut args = Args::default();
        args.put("name", &self.name);
        args.put("data-dir", &self.data_dir);
        if let Some(wal_dir) = &self.wal_dir {
            args.put("wal-dir", wal_dir);
        }

        args.put("listen-peer-urls", join(&self.peer.listen));
        args.put("initial-advertise-peer-urls", join(&self.peer.advertise));
        args.put("listen-client-urls", self.client_listeners());
        args.put("advertise-client-urls", join(&self.client.advertise));
        let metrics: Vec<String> = std::iter::once(format!("unix://{}", socket::METRICS))
            .chain(self.metrics.iter().map(Url::to_string))
            .collect();
        args.put("listen-metrics-urls", metrics.join(","));

        self.membership(&mut args);
        if let Some(tls) = &self.client_tls {
            args.tls("", tls);
        }
        if let Some(tls) = &self.peer_tls {
            args.tls("peer-", tls);
        }

        self.consensus(&mut args);
        self.storage(version, &mut args);
        self.watch_progress(version, &mut args);

        args.put("logger", "zap");
        args.put("log-outputs", "stderr");
        args.put("log-level", "info");

        self.extra.append(version, &mut args.0)?;
        Ok(args.0)
    }

    /// Validates the member name, paths, URLs, raft timing and initial cluster, and returns the first problem.
    fn check(&self) -> Result<(), LaunchError> {
        // These characters are the separators in `--initial-cluster`.
        if self.name.is_empty() || self.name.contains(['=', ',']) {
            return Err(LaunchError::Name { name: self.name.clone() });
        }

        // etcd runs in another working directory than e2d, so paths must be absolute.
        let tls_settings = [&self.client_tls, &self.peer_tls].into_iter().flatten();
        let tls_files = tls_settings.flat_map(|tls| [&tls.certificate, &tls.key, &tls.authority]);
        let mut paths = tls_files.chain(&self.wal_dir).chain([&self.data_dir]);
        if let Some(path) = paths.find(|path| !path.is_absolute()) {
            return Err(LaunchError::Relative { path: path.clone() });
        }

        let endpoints = [("peer URLs", &self.peer, &self.peer_tls), ("client URLs", &self.client, &self.client_tls)];
        for (what, urls, tls) in endpoints {
            if urls.listen.is_empty() || urls.advertise.is_empty() {
                return Err(LaunchError::NoUrl { what });
            }
            check_listeners(&urls.listen, tls.as_ref())?;
        }
        check_listeners(&self.metrics, self.client_tls.as_ref())?;

        // These are etcd's own defaults and limits.
        let heartbeat = self.tuning.heartbeat.unwrap_or(Duration::from_millis(100));
        let election = self.tuning.election.unwrap_or(Duration::from_secs(1));
        let is_valid_timing = !heartbeat.is_zero() && election >= heartbeat * 5 && election <= Duration::from_secs(50);
        if !is_valid_timing {
            return Err(LaunchError::Election { heartbeat, election });
        }

        // A member that bootstraps or joins a cluster must be in the initial cluster. A restart has none to check.
        let (Start::Found { founders: initial_cluster, .. } | Start::Join { members: initial_cluster }) = &self.start
        else {
            return Ok(());
        };
        let sorted = |urls: &[Url]| {
            let mut urls = urls.to_vec();
            urls.sort_unstable();
            urls
        };

        // A member that has never started has no name in etcd's member list, so the caller must fill in its own.
        let is_listed = initial_cluster
            .iter()
            .any(|(name, urls)| *name == self.name && sorted(urls) == sorted(&self.peer.advertise));
        if is_listed {
            return Ok(());
        }
        Err(LaunchError::NotListed { name: self.name.clone() })
    }

    fn client_listeners(&self) -> String {
        let mut urls = format!("unix://{}", socket::CLIENT);
        if self.tls_socket {
            urls.push_str(",unixs://");
            urls.push_str(socket::CLIENT_TLS);
        }
        if self.gate == Gate::Open {
            urls.push(',');
            urls.push_str(&join(&self.client.listen));
        }
        urls
    }

    fn membership(&self, args: &mut Args) {
        let listed = |members: &[(String, Vec<Url>)]| {
            let pairs = members.iter().flat_map(|(name, urls)| urls.iter().map(move |url| format!("{name}={url}")));
            pairs.collect::<Vec<_>>().join(",")
        };
        match &self.start {
            Start::Found { founders, token } => {
                args.put("initial-cluster", listed(founders));
                args.put("initial-cluster-state", "new");
                args.put("initial-cluster-token", token);
            }
            Start::Join { members } => {
                args.put("initial-cluster", listed(members));
                args.put("initial-cluster-state", "existing");
            }
            Start::Resume => {
                args.put("initial-cluster", listed(&[(self.name.clone(), self.peer.advertise.clone())]));
                args.put("initial-cluster-state", "existing");
            }
        }
    }

    fn consensus(&self, args: &mut Args) {
        args.put("pre-vote", "true");
        args.put("strict-reconfig-check", "true");
        if let Some(heartbeat) = self.tuning.heartbeat {
            args.put("heartbeat-interval", heartbeat.as_millis());
        }
        if let Some(election) = self.tuning.election {
            args.put("election-timeout", election.as_millis());
        }
    }

    /// Sets the watch progress notification interval to 5 s. With etcd's default of 10 minutes, a watcher of quiet keys
    /// falls behind compaction and cannot resume after a restart. Kubernetes trusts progress notifications only from
    /// 3.5.13: earlier ones could overtake events.
    fn watch_progress(&self, version: EtcdVersion, args: &mut Args) {
        let prefix = if version.prefixes_experimental() { "experimental-" } else { "" };
        let flag = format!("{prefix}watch-progress-notify-interval");
        if version >= EtcdVersion::new(Minor::V3_5, 13) && !self.extra.contains(&flag) {
            args.put(&flag, "5s");
        }
    }

    /// Adds etcd's flags for the quota, raft snapshots, compaction, corruption checks and fsync.
    fn storage(&self, version: EtcdVersion, args: &mut Args) {
        // Disable the quota while the client port is closed: only e2d writes, and a restored database may already
        // exceed it.
        match self.gate {
            Gate::Gated => args.put("quota-backend-bytes", -1),
            Gate::Open => args.put("quota-backend-bytes", self.tuning.quota_bytes),
        }
        args.put("snapshot-count", self.tuning.snapshot_entries);

        match self.tuning.compaction {
            // A retention of zero disables auto-compaction in either mode.
            Compaction::Off => args.put("auto-compaction-retention", 0),
            Compaction::Periodic(age) => {
                args.put("auto-compaction-mode", "periodic");
                args.put("auto-compaction-retention", format_args!("{}s", age.as_secs()));
            }
            Compaction::Revisions(kept) => {
                args.put("auto-compaction-mode", "revision");
                args.put("auto-compaction-retention", kept);
            }
        }

        // `compares` enables the check against the peers' data at startup. etcd 3.6 turned these flags into feature
        // gates.
        match version.minor {
            Minor::V3_4 | Minor::V3_5 => {
                args.put(extra::INITIAL_CORRUPT_CHECK, self.compares);
                if version.checks_compact_hashes() {
                    args.put("experimental-compact-hash-check-enabled", "true");
                } else {
                    // Without the cheap compaction hash check, use the full keyspace check at a long interval.
                    args.put("experimental-corrupt-check-time", "12h");
                }
            }
            Minor::V3_6 | Minor::V3_7 => args.put("feature-gates", self.extra.gates(self.compares)),
        }

        if self.tuning.skip_fsync && version.can_skip_fsync() {
            args.put("unsafe-no-fsync", "true");
        }
    }
}

fn check_listeners(urls: &[Url], tls: Option<&Tls>) -> Result<(), LaunchError> {
    for url in urls {
        if !url.has_ip_host() {
            return Err(LaunchError::NotAnAddress { url: url.clone() });
        }
        if url.is_tls() && tls.is_none() {
            return Err(LaunchError::NoCertificate { url: url.clone() });
        }
    }
    Ok(())
}

fn join(urls: &[Url]) -> String {
    urls.iter().map(Url::to_string).collect::<Vec<_>>().join(",")
}

#[derive(Default)]
struct Args(Vec<String>);

impl Args {
    fn put(&mut self, flag: &str, value: impl std::fmt::Display) {
        self.0.push(format!("--{flag}={value}"));
    }

    fn tls(&mut self, prefix: &str, tls: &Tls) {
        let mut put = |flag: &str, path: &Utf8Path| self.put(&format!("{prefix}{flag}"), path);
        put("cert-file", &tls.certificate);
        put("key-file", &tls.key);
        put("trusted-ca-file", &tls.authority);
        self.put(&format!("{prefix}client-cert-auth"), "true");
    }
}

#[cfg(test)]
mod tests;
