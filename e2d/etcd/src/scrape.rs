//! Reads the local etcd's health and metrics from a socket that responds from startup, even without quorum.
//!
//! Only the metrics that e2d's decisions and gauges use are kept.

use crate::socket;
use camino::Utf8Path;
use e2d_core::base::id::{MemberId, Revision};
use http_body_util::{BodyExt, Empty, Limited};
use hyper::body::Bytes;
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use std::collections::BTreeMap;
use std::time::Duration;

/// The response size limit. etcd's metrics are about 150 KB.
const MAX_RESPONSE_BYTES: usize = 4 << 20;
/// The maximum number of peers whose traffic counters are kept.
const MAX_PEERS: usize = 64;

/// The etcd metrics that e2d uses. A metric that this etcd version lacks is `None` or zero.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Metrics {
    pub has_leader: Option<bool>,
    pub is_leader: Option<bool>,
    pub is_learner: Option<bool>,
    pub applied: Option<u64>,
    pub committed: Option<u64>,
    pub revision: Option<Revision>,
    /// The revision of the auth store, which holds users and roles.
    pub auth_revision: Option<u64>,
    /// The number of leader changes seen since etcd started.
    pub leader_changes: u64,
    /// Bytes received from each peer since etcd started.
    ///
    /// On the leader, each live peer's counter rises with every heartbeat. On other members, only the leader's counter
    /// rises: followers send each other no raft messages, and connection keepalives are not attributed to a member.
    pub received_bytes: BTreeMap<MemberId, u64>,
    pub database_bytes: u64,
    /// The part of the database file that is in use.
    pub used_bytes: u64,
    /// The database size limit, or 0 if there is none.
    pub quota_bytes: u64,
    /// WAL fsync latency.
    pub log_sync: Latency,
}

/// The count and sum of a latency histogram, cumulative since etcd started.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Latency {
    pub count: u64,
    pub sum_seconds: f64,
}

impl Latency {
    /// Returns the mean latency since an earlier scrape, or `None` if there are no new samples.
    #[must_use]
    pub fn mean_since(self, earlier: Self) -> Option<Duration> {
        let count = self.count.checked_sub(earlier.count).filter(|&count| count > 0)?;
        Duration::try_from_secs_f64((self.sum_seconds - earlier.sum_seconds) / count as f64).ok()
    }
}

/// A failed HTTP request to the local etcd. These requests have no side effects.
#[derive(Debug, thiserror::Error)]
pub enum ScrapeError {
    #[error("etcd request {path} timed out after {within:?}")]
    Timeout {
        path: &'static str,
        /// The timeout that expired.
        within: Duration,
    },
    #[error("cannot connect to etcd at {socket}")]
    Connect { socket: String, source: std::io::Error },
    /// The response was incomplete, too long or malformed.
    #[error("cannot read etcd's response to {path}: {what}")]
    Read { path: &'static str, what: String },
    #[error("etcd returned HTTP {status} for {path}")]
    Status { path: &'static str, status: u16 },
}

/// Scrapes etcd's metrics and parses those that e2d uses.
pub async fn metrics(data_dir: &Utf8Path, timeout: Duration) -> Result<Metrics, ScrapeError> {
    Ok(parse(&all_metrics(data_dir, timeout).await?))
}

/// Returns all of etcd's metrics in the Prometheus text format.
pub async fn all_metrics(data_dir: &Utf8Path, timeout: Duration) -> Result<String, ScrapeError> {
    const PATH: &str = "/metrics";
    match get(data_dir, socket::METRICS, PATH, timeout).await? {
        (StatusCode::OK, text) => Ok(text),
        (status, _) => Err(ScrapeError::Status { path: PATH, status: status.as_u16() }),
    }
}

/// Queries `/health`, which passes if etcd has a leader, can read through raft, and has no alarm.
///
/// The inner error is etcd's reason, which is empty before 3.5.
pub async fn health(data_dir: &Utf8Path, timeout: Duration) -> Result<Result<(), String>, ScrapeError> {
    #[derive(serde::Deserialize)]
    struct Health {
        health: String,
        #[serde(default)]
        reason: String,
    }
    const PATH: &str = "/health";
    let (_, text) = get(data_dir, socket::METRICS, PATH, timeout).await?;
    let read_error = |error: serde_json::Error| ScrapeError::Read { path: PATH, what: error.to_string() };
    let Health { health, reason } = serde_json::from_str(&text).map_err(read_error)?;
    Ok(if health == "true" { Ok(()) } else { Err(reason.chars().take(200).collect()) })
}

/// Returns the minor numbers of etcd's cluster version and storage version. Each is `None` until etcd has determined
/// it.
pub async fn versions(data_dir: &Utf8Path, timeout: Duration) -> Result<(Option<u16>, Option<u16>), ScrapeError> {
    const PATH: &str = "/version";
    let (_, text) = get(data_dir, socket::CLIENT, PATH, timeout).await?;
    let reply: serde_json::Value =
        serde_json::from_str(&text).map_err(|error| ScrapeError::Read { path: PATH, what: error.to_string() })?;
    let minor = |field: &str| {
        let version: crate::version::EtcdVersion = reply.get(field)?.as_str()?.parse().ok()?;
        Some(e2d_core::base::version::Release::from(version).minor)
    };
    Ok((minor("etcdcluster"), minor("storage")))
}

/// Returns the auth revision of the etcd at `socket`, without credentials.
pub(crate) async fn auth_revision(socket: &Utf8Path, timeout: Duration) -> Option<u64> {
    parse(&get_at(socket, "/metrics", timeout).await.ok()?.1).auth_revision
}

async fn get(
    data_dir: &Utf8Path,
    name: &str,
    path: &'static str,
    timeout: Duration,
) -> Result<(StatusCode, String), ScrapeError> {
    get_at(&crate::datadir::state_dir(data_dir).join(name), path, timeout).await
}

/// Sends an HTTP GET for `path` over etcd's Unix socket, and returns the status and body, even for an error status.
/// `within` is the timeout for the whole exchange.
async fn get_at(socket: &Utf8Path, path: &'static str, within: Duration) -> Result<(StatusCode, String), ScrapeError> {
    let exchange = async {
        let stream = socket::connect(socket).await;
        let stream = stream.map_err(|source| ScrapeError::Connect { socket: socket.to_string(), source })?;
        let read_error = |what: &dyn std::fmt::Display| ScrapeError::Read { path, what: what.to_string() };
        let (mut sender, connection) =
            hyper::client::conn::http1::handshake(TokioIo::new(stream)).await.map_err(|e| read_error(&e))?;

        let request =
            Request::get(path).header("host", "etcd").body(Empty::<Bytes>::new()).map_err(|e| read_error(&e))?;
        let response = async {
            let response = sender.send_request(request).await.map_err(|e| read_error(&e))?;
            let status = response.status();
            let body =
                Limited::new(response.into_body(), MAX_RESPONSE_BYTES).collect().await.map_err(|e| read_error(&e))?;
            Ok((status, String::from_utf8_lossy(&body.to_bytes()).into_owned()))
        };

        // Drive the connection only while waiting for the response. It finishes earlier only if it broke, and the
        // response future then returns the error.
        tokio::pin!(response, connection);
        tokio::select! {
            response = &mut response => response,
            _ = &mut connection => response.await,
        }
    };

    tokio::time::timeout(within, exchange).await.map_err(|_| ScrapeError::Timeout { path, within })?
}

/// Prefixes of the metrics that e2d uses. Nearly all of the thousand or so lines are irrelevant, and parsing them would
/// be a large part of a poll's cost.
const METRIC_PREFIXES: [&str; 6] = [
    "etcd_server_",
    "etcd_debugging_auth_revision",
    "etcd_mvcc_db_total_",
    "etcd_debugging_mvcc_current_revision",
    "etcd_disk_wal_fsync_duration_seconds_",
    "etcd_network_peer_received_",
];

/// Parses the metrics that e2d uses from the Prometheus text format. Malformed lines are skipped.
fn parse(text: &str) -> Metrics {
    let mut metrics = Metrics::default();
    let relevant = text.lines().filter(|line| METRIC_PREFIXES.iter().any(|name| line.starts_with(name)));

    for line in relevant {
        let Some((name, label, value)) = sample(line) else { continue };
        let is_set = Some(value > 0.5);
        let integer = value.max(0.0) as u64;

        match name {
            "etcd_server_has_leader" => metrics.has_leader = is_set,
            "etcd_debugging_auth_revision" => metrics.auth_revision = Some(integer),
            "etcd_server_is_leader" => metrics.is_leader = is_set,
            "etcd_server_is_learner" => metrics.is_learner = is_set,
            "etcd_server_proposals_committed_total" => metrics.committed = Some(integer),
            "etcd_server_proposals_applied_total" => metrics.applied = Some(integer),
            "etcd_debugging_mvcc_current_revision" => metrics.revision = Some(Revision(value.max(0.0) as i64)),
            "etcd_server_leader_changes_seen_total" => metrics.leader_changes = integer,
            "etcd_mvcc_db_total_size_in_bytes" => metrics.database_bytes = integer,
            "etcd_mvcc_db_total_size_in_use_in_bytes" => metrics.used_bytes = integer,
            "etcd_server_quota_backend_bytes" => metrics.quota_bytes = integer,
            "etcd_disk_wal_fsync_duration_seconds_count" => metrics.log_sync.count = integer,
            "etcd_disk_wal_fsync_duration_seconds_sum" => metrics.log_sync.sum_seconds = value,
            "etcd_network_peer_received_bytes_total" => {
                let from = label.and_then(|label| label.strip_prefix("From=\"")?.strip_suffix('"')?.parse().ok());
                // etcd counts connection keepalives under member ID 0.
                if let Some(MemberId(id @ 1..)) = from
                    && metrics.received_bytes.len() < MAX_PEERS
                {
                    metrics.received_bytes.insert(MemberId(id), integer);
                }
            }
            _ => {}
        }
    }

    metrics
}

/// Parses a line into its metric name, raw labels and value.
fn sample(line: &str) -> Option<(&str, Option<&str>, f64)> {
    if line.starts_with('#') {
        return None;
    }
    let (name, label, value) = if let Some((name, rest)) = line.split_once('{') {
        let (label, value) = rest.rsplit_once('}')?;
        (name, Some(label), value)
    } else {
        let (name, value) = line.split_once(' ')?;
        (name, None, value)
    };
    // A timestamp may follow the value.
    let value: f64 = value.split_whitespace().next()?.parse().ok()?;
    value.is_finite().then_some((name, label, value))
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "\
# HELP etcd_server_has_leader Whether or not a leader exists. 1 is existence, 0 is not.
# TYPE etcd_server_has_leader gauge
etcd_server_has_leader 1
etcd_server_is_leader 0
etcd_server_leader_changes_seen_total 3
etcd_mvcc_db_total_size_in_bytes 1.6801792e+07
etcd_mvcc_db_total_size_in_use_in_bytes 1.3225984e+07
etcd_server_quota_backend_bytes 8.589934592e+09
etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.001\"} 4
etcd_disk_wal_fsync_duration_seconds_sum 0.25
etcd_disk_wal_fsync_duration_seconds_count 5
etcd_network_peer_received_bytes_total{From=\"0\"} 180
etcd_network_peer_received_bytes_total{From=\"4358cf4e6b95908f\"} 138
etcd_network_peer_received_bytes_total{From=\"a759d8e1c4eeb940\"} 3332 1700000000000
etcd_network_peer_received_bytes_total{From=\"not an id\"} 1
go_gc_duration_seconds{quantile=\"0\"} NaN
grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"}{\"} 1
";

    #[test]
    fn relevant_metrics_are_parsed() {
        let metrics = parse(TEXT);
        assert_eq!((metrics.has_leader, metrics.is_leader, metrics.is_learner), (Some(true), Some(false), None));
        assert_eq!((metrics.leader_changes, metrics.database_bytes, metrics.quota_bytes), (3, 16_801_792, 8 << 30));
        assert_eq!(metrics.used_bytes, 13_225_984);
        let received = [(MemberId(0x4358_cf4e_6b95_908f), 138), (MemberId(0xa759_d8e1_c4ee_b940), 3332)];
        assert_eq!(metrics.received_bytes, BTreeMap::from(received), "member ID 0 is skipped");
        let earlier = Latency { count: 3, sum_seconds: 0.05 };
        assert_eq!(metrics.log_sync.mean_since(earlier), Some(Duration::from_millis(100)));
        assert_eq!(metrics.log_sync.mean_since(metrics.log_sync), None);
        assert_eq!(Latency::default().mean_since(earlier), None, "a restart resets the counters");
    }

    proptest::proptest! {
        #[test]
        fn arbitrary_metrics_text_never_causes_a_panic(text in ".*", line in "etcd_network_peer_received_bytes_total.{0,60}") {
            parse(&format!("{text}\n{line}"));
        }
    }
}
