//! Polls the local etcd for its status, members, alarms and metrics.

use super::{Activity, auth};
use crate::code::Code;
use crate::status::space::{self, Work};
use crate::supervisor::apply::Executor;
use crate::supervisor::context::Context;
use crate::supervisor::event::{EtcdPoll, Event};
use e2d_core::base::id::Revision;
use e2d_core::observe::{Member, Status};
use e2d_core::state::node_state::{DatabaseSize, KvHash};
use e2d_etcd::child::Child;
use e2d_etcd::client::{Alarm, AlarmKind, Client};
use e2d_etcd::durable;
use e2d_etcd::launch::Gate;
use e2d_etcd::observe::{Observation, Observer, PollOptions};
use e2d_etcd::scrape::Metrics;
use e2d_etcd::stall::Stall;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio_util::task::AbortOnDropHandle;

/// The polling interval until etcd serves, which bounds the delay in noticing that it does.
const STARTING_INTERVAL: Duration = Duration::from_millis(50);
const ACTIVE_INTERVAL: Duration = Duration::from_millis(400);
const JOINING_INTERVAL: Duration = Duration::from_millis(100);
/// Must stay below `e2d_core::safety::PRESENCE_TIMEOUT`, and below the longest gap that counts as continuous polling.
const IDLE_INTERVAL: Duration = Duration::from_secs(2);
/// How often etcd's log file is trimmed.
const TRIM_INTERVAL: Duration = Duration::from_mins(1);
/// The timeout for hashing the keyspace.
const HASH_TIMEOUT: Duration = Duration::from_mins(5);

/// The keyspace hash of an etcd that is closed to clients. Hashing reads all data, so it runs in the background.
#[derive(Default)]
struct BackgroundHash {
    /// The etcd process that is hashed.
    pid: Option<i32>,
    newest: Option<KvHash>,
    task: Option<AbortOnDropHandle<Option<KvHash>>>,
}

impl BackgroundHash {
    /// Discards the hash if the etcd process has changed. A failed poll keeps it, because hashing a large index can
    /// block reads.
    fn follow(&mut self, pid: Option<i32>) {
        if self.pid != pid {
            *self = Self { pid, ..Self::default() };
        }
    }

    /// Returns the latest hash, and starts a new one if the revision has changed.
    async fn poll(&mut self, client: &Client, revision: Option<Revision>) -> Option<KvHash> {
        if let Some(done) = self.task.take_if(|task| task.is_finished()) {
            self.newest = done.await.ok().flatten();
        }
        if self.newest.map(|hash| hash.revision) != revision {
            let client = client.with_timeout(HASH_TIMEOUT);
            self.task.get_or_insert_with(|| {
                AbortOnDropHandle::new(tokio::spawn(async move {
                    let hash = client.hash_kv(Revision(0)).await.ok()?;
                    Some(KvHash { revision: hash.revision, compacted: hash.compacted, hash: hash.hash })
                }))
            });
        }
        self.newest
    }

    /// Waits for the running hash, or forever if there is none or it fails.
    async fn completed(&mut self) {
        if let Some(task) = &mut self.task {
            self.newest = task.await.ok().flatten();
            self.task = None;
            if self.newest.is_some() {
                return;
            }
        }
        std::future::pending::<()>().await;
    }
}

/// Returns whether the restore marker is from the restore that created this member. Writing the marker changes the
/// keyspace, so an earlier hash is useless.
fn is_own_marker(marker: &str, child: &Child) -> bool {
    let token = child.flag("initial-cluster-token");
    token.is_none_or(|token| token.rsplit('-').next().is_some_and(|claim| marker.contains(claim)))
}

/// Polls the local etcd whenever it is running, and sends each result to the reconciler, until that exits. Also trims
/// etcd's log file.
///
/// Polling is fastest while etcd starts. After that, `activity` sets the interval, and any change to it triggers a
/// poll.
pub(super) async fn run(
    context: Arc<Context>,
    executor: Arc<Executor>,
    events: mpsc::Sender<Event>,
    mut activity: watch::Receiver<(Activity, u64)>,
) {
    let client = match executor.client().await {
        Ok(client) => client,
        Err(error) => {
            tracing::error!(%error, reason = %Code::InternalError, "failed to create the etcd client");
            return;
        }
    };

    let mut observer = Observer::new(client.clone(), context.data_dir.clone());
    let mut trimmed_at = context.now();
    let mut hash = BackgroundHash::default();
    let mut stall = Stall::default();
    let mut lockout = auth::Lockout::default();

    loop {
        // A change during this poll triggers the next one.
        activity.mark_unchanged();
        let child = executor.child();
        hash.follow(child.as_ref().map(|child| child.pid()));
        let now = context.now();

        let mut has_quorum = false;
        let mut is_auth_rejected = false;
        let mut awaits_marker = false;
        if let Some(child) = child {
            if now.since(trimmed_at) >= TRIM_INTERVAL {
                trimmed_at = now;
                if let Err(error) = tokio::task::block_in_place(|| child.rotate_log()) {
                    tracing::warn!(%error, reason = %Code::CleanupFailed, "failed to trim etcd's log file");
                }
            }

            let observation = observer.poll(Some(&child), now, PollOptions { members: true, metrics: true }).await;
            let mut poll = to_poll(&observation);
            measure_disks(&context, &mut poll);
            // The member list is available only with quorum.
            has_quorum = poll.members.is_some();
            is_auth_rejected = poll.locked;

            poll.auth = auth::state(&client, &observation).await;
            let rejection = if is_auth_rejected { auth::rejection(&observation) } else { None };
            lockout.update(&context, rejection, has_quorum);

            let metrics = observation.metrics.as_ref().and_then(|metrics| metrics.as_ref().ok());
            poll.stalled = stall.poll(child.pid(), &context.data_dir, now, has_quorum, metrics);

            // After a restore, members compare keyspace hashes before they open their client ports. Writing the restore
            // marker key changes the hash, so wait for that first.
            if child.gate() == Gate::Gated && has_quorum {
                let marker = client.marker().await.ok();
                poll.marker = marker.map(|value| String::from_utf8_lossy(&value.unwrap_or_default()).into_owned());
                awaits_marker = !poll.marker.as_ref().is_some_and(|marker| is_own_marker(marker, &child));
                if !awaits_marker {
                    let revision = poll.status.as_ref().map(|status| status.revision);
                    poll.hash = hash.poll(&client, revision).await;
                }
            }

            if events.send(Event::Etcd(Box::new(poll))).await.is_err() {
                return;
            }
        } else if events.is_closed() {
            return;
        }

        // An etcd that rejects e2d's credentials is up, so fast polling would not help.
        let has_started = (has_quorum && !awaits_marker) || is_auth_rejected;
        let delay = delay_after_poll(has_started, activity.borrow().0, context.now().since(now));

        // If the reconciler has exited, the event queue is closed too, and the next iteration returns.
        tokio::select! {
            Ok(()) = activity.changed() => {}
            () = hash.completed() => {}
            () = tokio::time::sleep(delay) => {}
        }
    }
}

fn measure_disks(context: &Context, poll: &mut EtcdPoll) {
    if let Some(engine) = &context.engine {
        poll.free_bytes = durable::free_bytes(&engine.scratch_dir).ok();
        poll.drill_bytes = space::drill_bytes(&engine.scratch_dir, poll.space);
    }

    let need = poll.space.and_then(|size| Work::Defragmentation.measure(&context.data_dir, size.into()));
    poll.can_defragment = need.map(|need| need.is_met());
}

fn delay_after_poll(has_started: bool, activity: Activity, poll_duration: Duration) -> Duration {
    match (has_started, activity) {
        (false, _) => STARTING_INTERVAL,
        (true, Activity::Joining) => JOINING_INTERVAL,
        (true, Activity::Active) => ACTIVE_INTERVAL,
        // Peer traffic is dated by the start of a poll. A full delay after a slow poll would make live peers look absent.
        (true, Activity::Idle) => IDLE_INTERVAL.saturating_sub(poll_duration).max(ACTIVE_INTERVAL),
    }
}

/// Derives a learner's status from its metrics. If its own published name arrives inside a raft snapshot, etcd misses
/// it and serves no requests for seven seconds.
fn unpublished_learner_status(metrics: &Metrics) -> Option<Status> {
    let (true, Some(index)) = (metrics.is_learner == Some(true), metrics.applied) else { return None };
    let revision = metrics.revision.unwrap_or_default();
    Some(Status { leader: None, term: 0, index, revision, learner: true })
}

/// Converts etcd's raw responses into the reconciler's type. A request that failed or was skipped becomes `None`. The
/// caller fills in the fields that need further I/O.
fn to_poll(observation: &Observation) -> EtcdPoll {
    let status = observation.status.as_ref().and_then(|status| status.as_ref().ok());
    let alarms = status.map(e2d_etcd::client::Status::alarms);
    let corrupt = alarms.as_ref().map(|alarms| alarms.iter().any(|alarm| alarm.kind == AlarmKind::Corrupt));
    let nospace_member = |alarm: &Alarm| (alarm.kind == AlarmKind::NoSpace).then_some(alarm.member);
    let nospace = alarms.as_ref().map(|alarms| alarms.iter().filter_map(nospace_member).collect());

    let status = status.map(|status| Status {
        leader: status.leader,
        term: status.term,
        index: status.applied,
        revision: status.revision,
        learner: status.learner,
    });
    let is_auth_rejected = auth::rejection(observation).is_some();
    let metrics = observation.metrics.as_ref().and_then(|metrics| metrics.as_ref().ok());
    let learner_status_from_metrics = metrics.and_then(unpublished_learner_status);

    let members = observation.members.as_ref().and_then(|members| members.as_ref().ok());
    let to_member = |member: &e2d_etcd::client::Member| Member {
        id: member.id,
        name: member.name.clone(),
        peer_url: member.peer_urls.first().cloned().unwrap_or_default(),
        more_urls: member.peer_urls.iter().skip(1).cloned().collect(),
        learner: member.learner,
    };

    EtcdPoll {
        // A new learner responds only on its metrics endpoint until it has published its name to the cluster.
        unpublished: status.is_none() && !is_auth_rejected && learner_status_from_metrics.is_some(),
        status: status.or(learner_status_from_metrics),
        // Whether etcd's authentication locks e2d out. A learner accepts no password, so its rejection does not count.
        locked: is_auth_rejected && learner_status_from_metrics.is_none(),
        corrupt,
        nospace,
        space: metrics.map(|metrics| DatabaseSize {
            file_bytes: metrics.database_bytes,
            used_bytes: metrics.used_bytes,
            quota_bytes: metrics.quota_bytes,
        }),
        members: members.map(|members| members.iter().map(to_member).collect()),
        at: observation.at,
        listening_since: observation.listening_since,
        heard: observation.heard.clone(),
        ..EtcdPoll::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_core::decision::safety::PRESENCE_TIMEOUT;

    #[test]
    fn peers_stay_present_while_idle_polls_take_up_to_a_second() {
        for poll_duration in [0, 300, 600, 1_000].map(Duration::from_millis) {
            let delay = delay_after_poll(true, Activity::Idle, poll_duration);

            let age_at_next_result = poll_duration + delay + poll_duration;
            assert!(age_at_next_result <= PRESENCE_TIMEOUT, "{age_at_next_result:?} with polls of {poll_duration:?}");
        }
    }

    #[test]
    fn hash_is_discarded_when_the_etcd_process_changes() {
        let newest = Some(KvHash { revision: Revision(7), compacted: Revision(1), hash: 9 });
        for (pid, expected) in [(Some(1), newest), (Some(2), None), (None, None)] {
            let mut hash = BackgroundHash { pid: Some(1), newest, task: None };
            hash.follow(pid);
            assert_eq!(hash.newest, expected);
        }
    }
}
