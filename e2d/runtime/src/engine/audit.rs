//! Audits the backup store while this node writes the backups, as [`e2d_core::protocol::audit`] decides.

use super::Engine;
use super::branch::stream_of;
use e2d_backup::catalogue::Reader;
use e2d_backup::restorable::{Audit, Auditor, Depth, Links};
use e2d_core::base::time::Moment;
use e2d_core::observe::Proof;
use e2d_core::protocol::audit::Duty;
use e2d_core::state::local_state::Membership;
use e2d_support::error::chain;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, timeout, timeout_at};

/// The interval on S3, where each listing is charged.
const MAX_INTERVAL: Duration = Duration::from_mins(1);
/// The interval on a directory, and after a failed audit.
const MIN_INTERVAL: Duration = Duration::from_secs(10);
/// On a slow directory, the interval is this multiple of an audit's duration.
const IDLE_FACTOR: u32 = 100;
/// An audit that times out keeps its progress for the next.
const TIMEOUT: Duration = Duration::from_mins(1);
/// How many of the newest snapshots are searched for the one that a restore would use.
const RECENT_SNAPSHOTS: usize = 32;
/// How long, and in which steps, an audit waits for the watch to reach a backup that another node has just written.
const WATCH_DELAY: Duration = Duration::from_secs(2);
const WATCH_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// An audit that started at `at`.
#[derive(Debug)]
pub(crate) struct Audited {
    pub(crate) duty: Box<Duty>,
    pub(super) at: Moment,
    pub(crate) result: Result<Audit, String>,
    pub(crate) proof: Proof,
}

/// Runs audits until the driver exits.
pub(crate) async fn run(
    engine: Arc<Engine>,
    events: mpsc::Sender<impl From<Audited>>,
    mut duties: watch::Receiver<Option<Duty>>,
) {
    let mut store = AuditedStore::open(&engine);

    while let Some(duty) = duties.wait_for(Option::is_some).await.ok().and_then(|duty| *duty) {
        let at = engine.now();
        let started = Instant::now();
        let result = store.audit(&duty.membership, Depth::Full, TIMEOUT).await;
        let proof = prove(&engine, result.as_ref().ok().and_then(|audit| audit.links)).await;

        let awaits_proof = duty.compared_at.is_some() && proof == Proof::Inconclusive;
        let interval = match result {
            Err(_) => MIN_INTERVAL,
            Ok(_) if awaits_proof => MIN_INTERVAL,
            Ok(_) if engine.is_billed_per_request() => MAX_INTERVAL,
            Ok(_) => (started.elapsed() * IDLE_FACTOR).clamp(MIN_INTERVAL, MAX_INTERVAL),
        };
        if events.send(Audited { duty: Box::new(duty), at, result, proof }.into()).await.is_err() {
            return;
        }

        let triggers = |duty: Duty| (duty.snapshot_at, duty.compared_at);
        let is_urgent = |next: &Option<Duty>| next.is_none_or(|next| triggers(next) != triggers(duty));
        let _ = timeout_at(started + interval, duties.wait_for(is_urgent)).await;
    }
}

/// Holds the checksum at the end of the restore point against etcd's.
async fn prove(engine: &Engine, links: Option<Links>) -> Proof {
    let (revision, checksum) = match links {
        Some(Links::Whole { revision, checksum }) => (revision, checksum),
        Some(Links::Broken { revision }) => return Proof::Fails(revision),
        Some(_) => return Proof::LacksChecksums,
        None => return Proof::Inconclusive,
    };

    let deadline = Instant::now() + WATCH_DELAY;
    loop {
        let proof = engine.checksums.prove(revision, checksum);
        if !matches!(proof, Proof::NeedsComparison(_)) || Instant::now() >= deadline {
            return proof;
        }
        tokio::time::sleep(WATCH_POLL_INTERVAL).await;
    }
}

/// The primary store, with a cache of its newest snapshots.
pub(crate) struct AuditedStore {
    snapshots: Reader,
    auditor: Arc<Auditor>,
}

impl AuditedStore {
    pub(crate) fn open(engine: &Engine) -> Self {
        let snapshots = Reader::new(engine.store.clone(), engine.keys.clone(), RECENT_SNAPSHOTS);
        Self { snapshots, auditor: engine.auditor.clone() }
    }

    /// Finds what a restore of a member's epoch would get.
    pub(crate) async fn audit(
        &mut self,
        membership: &Membership,
        depth: Depth,
        limit: Duration,
    ) -> Result<Audit, String> {
        let stream = stream_of(membership);
        let audit = async {
            let snapshots = self.snapshots.snapshots().await.map_err(|error| chain(&error))?;
            let record = &self.snapshots.branches().branches;

            let audit = self.auditor.audit_with_record(&snapshots, record, membership.lineage, stream, depth);
            audit.await.map_err(|error| chain(&error))
        };
        let timed_out = |_| Err(format!("reading the backup store timed out after {} s", limit.as_secs()));
        timeout(limit, Box::pin(audit)).await.unwrap_or_else(timed_out)
    }
}
