//! Keeps a pool member's seeds resolved, and logs why it cannot join.

use crate::code::Code;
use control_plane_services::{Pool, Seed};
use futures_util::future::join_all;
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

const LOG_TARGET: &str = "control_plane::daemons::pool_monitor";

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How often seeds are resolved while one of them is a member; otherwise, at every poll.
const RESOLVE_INTERVAL: Duration = Duration::from_secs(15);
/// How many consecutive polls must find a problem. A seed that has just started looks like one with another key.
const CONFIRMATIONS: u32 = 4;
/// How often a lasting problem is logged.
const REPEAT_INTERVAL: Duration = Duration::from_mins(1);

type Problem = (Code, String);

/// A seed with its last known addresses, which outlast a DNS outage.
struct Resolved {
    seed: Seed,
    addresses: Vec<SocketAddr>,
    error: Option<String>,
}

impl Resolved {
    async fn refresh(&mut self) {
        match self.seed.resolve().await {
            Ok(addresses) => (self.addresses, self.error) = (addresses, None),
            Err(error) => self.error = Some(format!("cannot resolve seed {}: {error}", self.seed)),
        }
    }
}

/// Follows the seeds to their current addresses. Never returns.
pub async fn follow_seeds(pool: Pool, seeds: Vec<Seed>) {
    let mut seeds: Vec<_> =
        seeds.into_iter().map(|seed| Resolved { seed, addresses: Vec::new(), error: None }).collect();
    let (mut log, mut was_joined) = (ProblemLog::default(), false);
    loop {
        join_all(seeds.iter_mut().map(Resolved::refresh)).await;
        let known = seeds.iter().flat_map(|seed| seed.addresses.iter().copied());
        let addresses: Vec<_> = known.filter(|address| *address != pool.address()).collect();
        pool.set_seeds(addresses.clone()).await;
        let resolved_at = Instant::now();
        sleep(POLL_INTERVAL).await;

        let is_joined = pool.has_any(&addresses);
        if is_joined && !was_joined {
            tracing::info!(target: LOG_TARGET, address = %pool.address(), "joined the service pool");
            log = ProblemLog::default();
        } else if !is_joined && let Some(problem) = diagnose(&pool, &seeds, &addresses).await {
            log.report(problem);
        }
        was_joined = is_joined;
        while pool.has_any(&addresses) && resolved_at.elapsed() < RESOLVE_INTERVAL {
            sleep(POLL_INTERVAL).await;
        }
    }
}

/// Explains why no seed is a pool member. A member accepts any TCP connection but ignores gossip with the wrong key, so
/// a successful connection suggests a key mismatch.
async fn diagnose(pool: &Pool, seeds: &[Resolved], addresses: &[SocketAddr]) -> Option<Problem> {
    let connections =
        join_all(addresses.iter().map(|address| timeout(POLL_INTERVAL, TcpStream::connect(*address)))).await;
    let mut causes: Vec<String> = seeds.iter().filter_map(|seed| seed.error.clone()).collect();
    for (address, connection) in addresses.iter().zip(connections) {
        match connection {
            Ok(Ok(_)) => {
                let message = format!(
                    "seed {address} accepts connections but ignores gossip; check that this machine has the cluster's \
                     pool key, and that UDP is allowed between {} and the seed",
                    pool.address()
                );
                return Some((Code::PoolKeyMismatch, message));
            }
            Ok(Err(error)) => causes.push(format!("{address}: {error}")),
            Err(_) => causes.push(format!("{address}: timed out")),
        }
    }
    let hint = "check the seeds, the firewall, and that `control-plane dns` runs on the controllers";
    (!causes.is_empty())
        .then(|| (Code::PoolUnreachable, format!("no seed is reachable ({}); {hint}", causes.join("; "))))
}

#[derive(Default)]
struct ProblemLog {
    code: Option<Code>,
    polls: u32,
    logged_at: Option<Instant>,
}

impl ProblemLog {
    fn report(&mut self, (code, message): Problem) {
        if self.code != Some(code) {
            *self = Self { code: Some(code), ..Self::default() };
        }
        self.polls = self.polls.saturating_add(1);
        if self.polls >= CONFIRMATIONS && self.logged_at.is_none_or(|at| at.elapsed() >= REPEAT_INTERVAL) {
            tracing::warn!(target: LOG_TARGET, reason = %code, "{code}: {message}");
            self.logged_at = Some(Instant::now());
        }
    }
}

/// Logs packets from machines with another key. Never returns.
pub async fn report_wrong_keys(pool: Pool) {
    let mut reported = 0;
    loop {
        let dropped = pool.wrong_key_packets() - reported;
        if dropped > 0 {
            let reason = Code::PoolKeyMismatch;
            tracing::warn!(
                target: LOG_TARGET,
                %reason,
                "{reason}: dropped {dropped} gossip packets with an unknown key; the sender logs the same reason code"
            );
            reported += dropped;
        }
        sleep(if dropped > 0 { REPEAT_INTERVAL } else { POLL_INTERVAL }).await;
    }
}
