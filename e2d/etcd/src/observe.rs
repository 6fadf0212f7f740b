//! Polls the local etcd and returns plain data.
//!
//! [`Observer::poll`] is meant to run every 200 to 500 ms. It requests the status, which is cheap, and more only on
//! demand. It never fails: missing results carry the reason.
//!
//! [`PeerTraffic`] is the second failure detector that S12 requires: whether the leader receives bytes from a member.
//! etcd's `active_peers` and connection state cannot be used. Since 3.5 its read timeout never fires, so a frozen or
//! blackholed peer stays active until the connection closes.

use crate::child::{Child, Exit};
use crate::client::{CallError, Client, Consistency, Member, Status};
use crate::launch::Gate;
use crate::scrape::{self, Metrics, ScrapeError};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::id::MemberId;
use e2d_core::base::time::Moment;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::Notify;

#[doc(hidden)]
pub use crate::compat::observe::*;

/// The timeout for the local etcd's status and metrics.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);
/// The timeout for calls that need a quorum.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(2);
/// How long to wait for the status once the metrics have arrived. The status is the cheaper request, so it should not
/// take much longer.
const STATUS_GRACE_PERIOD: Duration = Duration::from_millis(250);
/// A longer gap between two metrics scrapes restarts the measurement of peer silence.
const MAX_SCRAPE_GAP: Duration = Duration::from_secs(5);

/// What a poll requests in addition to the status.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PollOptions {
    /// A linearizable member list, which costs one round of heartbeats.
    pub members: bool,
    /// The metrics, which cost etcd a few milliseconds of CPU time.
    pub metrics: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Process {
    /// e2d knows of no etcd process.
    Absent,
    /// The process is running or frozen.
    Running {
        pid: i32,
        /// Whether the client port is open.
        gate: Gate,
    },
    Ended(Exit),
}

#[derive(Debug)]
pub struct Observation {
    /// When the poll started.
    pub at: Moment,
    pub process: Process,
    /// etcd's status, which needs no quorum. `None` if etcd is not running, or if its metrics arrived but the status
    /// did not follow soon, which means that it does not serve clients yet.
    pub status: Option<Result<Status, CallError>>,
    /// The linearizable member list, if requested. Success proves that this member can reach a quorum.
    pub members: Option<Result<Vec<Member>, CallError>>,
    pub metrics: Option<Result<Metrics, ScrapeError>>,
    /// The start of the current period in which this etcd has been the leader and been scraped without a gap. If
    /// `None`, a lack of traffic from a peer is no evidence of failure.
    pub listening_since: Option<Moment>,
    /// When this etcd was last seen to receive traffic from each peer.
    pub heard: BTreeMap<MemberId, Moment>,
}

/// Polls one etcd, and tracks its peer traffic between polls.
#[derive(Debug)]
pub struct Observer {
    client: Client,
    data_dir: Utf8PathBuf,
    traffic: PeerTraffic,
}

impl Observer {
    /// Creates an observer of the etcd on `data_dir`. `client` must use that etcd's Unix socket.
    #[must_use]
    pub fn new(client: Client, data_dir: Utf8PathBuf) -> Self {
        Self { client, data_dir, traffic: PeerTraffic::default() }
    }

    /// Polls etcd once. Takes at most 2 s.
    pub async fn poll(&mut self, child: Option<&Child>, now: Moment, options: PollOptions) -> Observation {
        let process = match child {
            None => Process::Absent,
            Some(child) if child.has_exited() => Process::Ended(child.wait_for_exit().await.clone()),
            Some(child) => Process::Running { pid: child.pid(), gate: child.gate() },
        };
        let runs = matches!(process, Process::Running { .. });
        let Responses { status, members, metrics } =
            if runs { query_etcd(&self.client, &self.data_dir, options).await } else { Responses::default() };
        if let Some(Ok(metrics)) = &metrics {
            self.traffic.update(now, metrics);
        }
        let listening_since = if runs { self.traffic.listening_since(now) } else { None };
        Observation {
            at: now,
            process,
            status,
            members,
            metrics,
            listening_since,
            heard: self.traffic.last_received.clone(),
        }
    }
}

/// The responses of a running etcd. `None` means that the request was not sent, or was abandoned.
#[derive(Debug, Default)]
struct Responses {
    status: Option<Result<Status, CallError>>,
    members: Option<Result<Vec<Member>, CallError>>,
    metrics: Option<Result<Metrics, ScrapeError>>,
}

/// Requests the local etcd's status and, if `options` ask for them, its metrics and member list. A response is `None`
/// if its request was skipped or abandoned.
///
/// An etcd that does not serve clients yet serves metrics, but leaves other requests hanging. So the status request
/// runs alongside the scrape, and is abandoned soon after the scrape ends.
async fn query_etcd(client: &Client, data_dir: &Utf8Path, options: PollOptions) -> Responses {
    let status_client = client.with_timeout(STATUS_TIMEOUT);
    let quorum_client = client.with_timeout(QUORUM_TIMEOUT);

    let scraped = Notify::new();
    let metrics = async {
        let metrics = when(options.metrics, scrape::metrics(data_dir, STATUS_TIMEOUT)).await;
        if metrics.is_some() {
            scraped.notify_one();
        }
        metrics
    };
    let grace_period_over = async {
        scraped.notified().await;
        tokio::time::sleep(STATUS_GRACE_PERIOD).await;
    };

    let status_and_members = async {
        let status = tokio::select! {
            status = status_client.status() => Some(status),
            () = grace_period_over => None,
        };

        // An etcd that does not return its status will not return the member list either.
        let has_status = status.as_ref().is_some_and(Result::is_ok);
        let members = when(has_status && options.members, quorum_client.members(Consistency::Linearizable)).await;
        (status, members)
    };

    // Boxed: together they would make every future that awaits this one larger than 32 KB.
    let (metrics, (status, members)) = tokio::join!(Box::pin(metrics), Box::pin(status_and_members));
    Responses { status, members, metrics }
}

async fn when<T>(enabled: bool, request: impl Future<Output = T>) -> Option<T> {
    if enabled { Some(request.await) } else { None }
}

/// Tracks which peers the local etcd receives traffic from, by comparing successive metrics scrapes. Does no IO.
#[derive(Clone, Debug, Default)]
pub struct PeerTraffic {
    leading_since: Option<Moment>,
    scraped_at: Option<Moment>,
    leader_changes: u64,
    received: BTreeMap<MemberId, u64>,
    last_received: BTreeMap<MemberId, Moment>,
}

impl PeerTraffic {
    /// Updates the leadership period and each peer's last-received time from one metrics scrape.
    pub fn update(&mut self, now: Moment, metrics: &Metrics) {
        let leads = metrics.is_leader == Some(true);
        let before = self.listening_since(now).filter(|_| self.leader_changes == metrics.leader_changes);
        self.leading_since = leads.then(|| before.unwrap_or(now));
        for (member, bytes) in &metrics.received_bytes {
            // The first value of a counter may be old traffic. A lower value means that etcd restarted, so any nonzero
            // count is new traffic.
            let rose = self.received.get(member).is_some_and(|before| bytes > before || (bytes < before && *bytes > 0));
            if rose {
                self.last_received.insert(*member, now);
            }
        }
        self.received.clone_from(&metrics.received_bytes);
        self.scraped_at = Some(now);
        self.leader_changes = metrics.leader_changes;
    }

    /// Returns the start of the current period in which this etcd has been the leader and been scraped without a long
    /// gap. Peer silence is meaningful only within that period.
    #[must_use]
    pub fn listening_since(&self, now: Moment) -> Option<Moment> {
        self.leading_since.filter(|_| self.scraped_at.is_some_and(|before| now.since(before) <= MAX_SCRAPE_GAP))
    }

    /// Returns how long this etcd has received nothing from a member, counting from `listening_since` at the earliest.
    /// Returns `None` if this etcd is not the leader or was not scraped recently.
    #[must_use]
    pub fn silence(&self, member: MemberId, now: Moment) -> Option<Duration> {
        let since = self.listening_since(now)?;
        Some(now.since(self.last_received.get(&member).map_or(since, |&heard| heard.max(since))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::MemberAddress;
    use crate::socket;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::UnixListener;

    const PEER: MemberId = MemberId(7);

    fn metrics(is_leader: bool, received: u64) -> Metrics {
        let received_bytes = BTreeMap::from([(PEER, received)]);
        Metrics { is_leader: Some(is_leader), received_bytes, ..Metrics::default() }
    }

    fn at(seconds: u64) -> Moment {
        Moment(seconds * 1_000_000)
    }

    /// A learner that does not serve clients yet is observed through its metrics, without waiting for its status.
    #[tokio::test]
    async fn poll_does_not_wait_for_an_etcd_that_is_not_serving_yet() {
        let dir = tempfile::tempdir().unwrap();
        let data_dir = Utf8Path::from_path(dir.path()).unwrap();
        let home = crate::datadir::state_dir(data_dir);
        std::fs::create_dir(&home).unwrap();
        let clients = UnixListener::bind(home.join(socket::CLIENT)).unwrap();
        let scrapes = UnixListener::bind(home.join(socket::METRICS)).unwrap();
        let server = tokio::spawn(async move {
            let mut held = Vec::new();
            loop {
                tokio::select! {
                    client = clients.accept() => held.push(client),
                    scrape = scrapes.accept() => {
                        let text = "etcd_server_is_learner 1\netcd_server_proposals_applied_total 900\n";
                        let answer = format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{text}", text.len());
                        let mut stream = scrape.unwrap().0;
                        let mut request = Vec::new();
                        while !request.ends_with(b"\r\n\r\n") {
                            request.push(stream.read_u8().await.unwrap());
                        }
                        stream.write_all(answer.as_bytes()).await.unwrap();
                        held.push(Ok((stream, clients.local_addr().unwrap())));
                    }
                }
            }
        });
        let client = Client::new(MemberAddress::Unix(home.join(socket::CLIENT)), None, None).await.unwrap();
        let answers = query_etcd(&client, data_dir, PollOptions { members: true, metrics: true }).await;
        let metrics = answers.metrics.unwrap().unwrap();
        assert_eq!((metrics.is_learner, metrics.applied), (Some(true), Some(900)));
        assert!(answers.status.is_none() && answers.members.is_none());
        server.abort();
    }

    /// Simulates a leader that receives peer traffic until second 10 and is scraped every second until second 20.
    fn leader() -> PeerTraffic {
        let mut traffic = PeerTraffic::default();
        for second in 0..=20 {
            traffic.update(at(second), &metrics(true, second.min(10)));
        }
        traffic
    }

    #[test]
    fn leader_measures_how_long_each_peer_is_silent() {
        assert_eq!(leader().silence(PEER, at(20)), Some(Duration::from_secs(10)));
        assert_eq!(
            leader().silence(MemberId(8), at(20)),
            Some(Duration::from_secs(20)),
            "a peer that never sent traffic is silent for the whole period"
        );
    }

    #[test]
    fn follower_cannot_measure_peer_silence() {
        let mut traffic = leader();
        traffic.update(at(21), &metrics(false, 10));
        assert_eq!(traffic.silence(PEER, at(21)), None);
        traffic.update(at(22), &metrics(true, 10));
        assert_eq!(
            traffic.silence(PEER, at(22)),
            Some(Duration::ZERO),
            "the measurement restarts when leadership is regained"
        );
    }

    #[test]
    fn first_counter_value_is_not_recent_traffic() {
        let mut traffic = PeerTraffic::default();
        traffic.update(at(100), &metrics(true, 12_345));
        assert_eq!(traffic.last_received.get(&PEER), None);
    }

    #[test]
    fn nonzero_counter_after_a_restart_is_recent_traffic() {
        let mut traffic = leader();
        traffic.update(at(21), &metrics(true, 3));
        assert_eq!(traffic.last_received.get(&PEER), Some(&at(21)));
    }

    #[test]
    fn scrape_gap_or_leader_change_resets_peer_silence() {
        // A gap between scrapes, as when e2d or etcd is frozen.
        let mut traffic = leader();
        assert_eq!(traffic.silence(PEER, at(30)), None);
        traffic.update(at(30), &metrics(true, 10));
        assert_eq!(traffic.silence(PEER, at(30)), Some(Duration::ZERO));
        // Leadership was lost and regained between two scrapes.
        let mut traffic = leader();
        traffic.update(at(21), &Metrics { leader_changes: 2, ..metrics(true, 10) });
        assert_eq!(traffic.silence(PEER, at(21)), Some(Duration::ZERO));
    }
}
