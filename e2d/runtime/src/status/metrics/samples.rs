//! Converts the published state to metric samples.

use super::{MAX_AGE, PublishedState};
use crate::code::Code;
use crate::proto::conventions::DaemonStatus as _;
use crate::status::space::Need;
use crate::status::{degraded, findings};
use e2d_gossip::{Counters, Rejection};
use jiff::Timestamp;
use std::collections::BTreeSet;

/// One value of one metric.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Sample {
    pub(super) metric: &'static str,
    pub(super) labels: Vec<(&'static str, String)>,
    pub(super) value: f64,
}

#[derive(Default)]
struct Samples(Vec<Sample>);

impl Samples {
    fn put(&mut self, metric: &'static str, value: impl Number) {
        self.labelled(metric, vec![], value);
    }

    fn put_optional(&mut self, metric: &'static str, value: Option<impl Number>) {
        if let Some(value) = value {
            self.put(metric, value);
        }
    }

    fn labelled(&mut self, metric: &'static str, labels: Vec<(&'static str, String)>, value: impl Number) {
        self.0.push(Sample { metric, labels, value: value.number() });
    }

    /// Adds one sample per possible state: 1 for the current state, and 0 for the others.
    fn states(&mut self, metric: &'static str, label: &'static str, all: &[&str], current: &str) {
        for state in all {
            self.labelled(metric, vec![(label, (*state).to_owned())], u64::from(*state == current));
        }
    }
}

/// Converts a value to a Prometheus sample, which is a float. Integers above 2^53 are rounded.
trait Number {
    fn number(self) -> f64;
}

impl Number for u64 {
    #[expect(clippy::cast_precision_loss, reason = "a metric's value is a float")]
    fn number(self) -> f64 {
        self as f64
    }
}

impl Number for usize {
    fn number(self) -> f64 {
        (self as u64).number()
    }
}

impl Number for i64 {
    #[expect(clippy::cast_precision_loss, reason = "a metric's value is a float")]
    fn number(self) -> f64 {
        self as f64
    }
}

impl Number for f64 {
    fn number(self) -> f64 {
        self
    }
}

/// Returns all samples of the published state.
pub(super) fn collect(published: &PublishedState, now: Timestamp) -> Vec<Sample> {
    let mut samples = Samples::default();
    identity(&mut samples, published);
    if published.status.daemon().is_agent() {
        agent(&mut samples, published);
    } else {
        node(&mut samples, published);
        cluster(&mut samples, published);
    }

    plan(&mut samples, published);
    backups(&mut samples, published, now);
    for reason in degraded::reasons() {
        let is_active = published.status.degraded.iter().any(|condition| condition.reason == reason);
        samples.labelled("e2d_degraded", vec![("reason", reason)], u64::from(is_active));
    }
    let listed = findings::list(&published.aged_status(), now);
    for (reason, state) in listed.into_iter().map(|finding| (finding.reason, finding.state)).collect::<BTreeSet<_>>() {
        samples.labelled("e2d_finding", vec![("reason", reason), ("state", state)], 1u64);
    }
    for certificate in &published.status.certificates {
        let name = vec![("certificate", certificate.kind.clone())];
        samples.labelled("e2d_certificate_expiry_timestamp_seconds", name, certificate.not_after_seconds);
    }
    if let Some(counters) = &published.numbers.gossip {
        gossip(&mut samples, counters);
    }
    samples.0
}

pub(super) fn disks(needs: &[Need]) -> Vec<Sample> {
    let mut samples = Samples::default();
    for need in needs {
        let labels = || vec![("work", need.work.label().to_owned())];
        samples.labelled("e2d_disk_free_bytes", labels(), need.file_system.free_bytes);
        samples.labelled("e2d_disk_needed_bytes", labels(), need.needed_bytes);
    }
    samples.0
}

/// Returns whether clients can use this node's etcd. An agent must also see a verified snapshot of the current epoch.
pub(crate) fn is_ready(published: &PublishedState) -> bool {
    let status = &published.status;
    let epoch = status.lineage.as_ref().map(|lineage| lineage.epoch);
    let has_backup =
        status.store.as_ref().is_some_and(|store| store.trouble.is_empty() && Some(store.newest_epoch) == epoch);

    status.serves && status.etcd == "open" && (has_backup || !status.daemon().is_agent())
}

fn identity(samples: &mut Samples, published: &PublishedState) {
    let status = &published.status;
    let versions = vec![("version", status.version.clone()), ("etcd_version", status.etcd_version.clone())];
    samples.labelled("e2d_build_info", versions, 1u64);
    samples.put("process_start_time_seconds", published.numbers.started.as_second());

    if let Some(lineage) = &status.lineage {
        samples.labelled("e2d_lineage_info", vec![("lineage", lineage.id.clone())], 1u64);
    }
    samples.put_optional("e2d_epoch", status.lineage.as_ref().map(|lineage| lineage.epoch));
}

/// Adds an agent's metrics. It has none about members or quorum, so those alerts ignore it.
fn agent(samples: &mut Samples, published: &PublishedState) {
    let status = &published.status;
    samples.put("e2d_agent_writer", u64::from(status.daemon().is_writer()));

    let has_no_problem = status.health.as_ref().is_some_and(|health| health.reason.is_empty());
    let is_fresh = published.at.elapsed() <= MAX_AGE;
    samples.put("e2d_agent_healthy", u64::from(has_no_problem && is_fresh));

    if status.serves {
        samples.put("e2d_revision", status.revision);
    }
}

/// Adds the metrics of this node and its etcd. Unknown values are omitted, not reported as zero.
fn node(samples: &mut Samples, published: &PublishedState) {
    let status = &published.status;
    samples.put("e2d_ready", u64::from(is_ready(published)));
    samples.states("e2d_etcd_state", "state", &["stopped", "gated", "open"], &status.etcd);
    samples.states("e2d_role", "role", &["none", "learner", "follower", "leader"], &status.role);
    let phases = ["empty", "founding", "joining", "member", "sealed", "abandoned"];
    samples.states("e2d_phase", "phase", &phases, &status.phase);
    samples.put("e2d_etcd_exits_total", published.numbers.etcd_exits);

    if status.role != "none" {
        samples.put("e2d_raft_term", status.term);
        samples.put("e2d_raft_index", status.index);
        samples.put("e2d_revision", status.revision);
    }

    if let Some(database) = &status.database {
        samples.put("e2d_database_bytes", database.bytes);
        samples.put("e2d_database_used_bytes", database.used_bytes);
        samples.put("e2d_database_quota_bytes", database.quota_bytes);
        samples.put_optional("e2d_database_full_seconds", database.full_in_seconds);
    }
    let defragmentation = published.numbers.defragmentation;
    samples.put_optional("e2d_defragmentation_seconds", defragmentation.map(|took| took.as_secs_f64()));
}

/// Adds the metrics of the cluster as this node sees it: its lineage, etcd members and gossip peers.
fn cluster(samples: &mut Samples, published: &PublishedState) {
    let status = &published.status;
    samples.put_optional("e2d_paused", status.lineage.as_ref().map(|_| u64::from(status.pause.is_some())));
    samples.put("e2d_members_wanted", published.numbers.wanted);

    // A member list that comes from disk rather than from etcd may be outdated, so it is not reported.
    let is_list_current = !status.members.iter().any(|member| member.remembered);
    if is_list_current {
        let voters = status.members.iter().filter(|member| member.started && !member.learner).count();
        let learners = status.members.iter().filter(|member| member.started && member.learner).count();
        let unstarted = status.members.iter().filter(|member| !member.started).count();
        for (kind, count) in [("voter", voters), ("learner", learners), ("new", unstarted)] {
            samples.labelled("e2d_members", vec![("kind", kind.to_owned())], count);
        }
    }
    // Only the leader observes Raft contact with the other members.
    if is_list_current && status.role == "leader" {
        samples.put("e2d_members_present", status.members.iter().filter(|member| member.present == Some(true)).count());
        samples.put("e2d_members_in_doubt", status.members.iter().filter(|member| member.in_doubt).count());
    }

    // The results of comparing the members' keyspace hashes.
    for (result, count) in [("equal", published.numbers.sums_equal), ("different", published.numbers.sums_different)] {
        samples.labelled("e2d_sums_total", vec![("result", result.to_owned())], count);
    }

    let alive = status.peers.iter().filter(|peer| peer.alive).count();
    for (state, count) in [("alive", alive), ("dead", status.peers.len() - alive)] {
        samples.labelled("e2d_peers", vec![("state", state.to_owned())], count);
    }

    samples.put_optional("e2d_detection_seconds", published.numbers.detection.map(|span| span.as_secs_f64()));
    samples.put_optional("e2d_replacement_seconds", published.numbers.replacement.map(|span| span.as_secs_f64()));
    samples.put("e2d_hold_seconds", status.hold.as_ref().map_or(0, |hold| hold.seconds));
}

fn plan(samples: &mut Samples, published: &PublishedState) {
    let labels =
        |decision: &str, verdict: &str| vec![("decision", decision.to_owned()), ("verdict", verdict.to_owned())];
    for (decision, verdict) in &published.verdicts {
        samples.labelled("e2d_plan", labels(decision, verdict), 1u64);
    }
    for ((decision, verdict), count) in &published.numbers.verdicts {
        samples.labelled("e2d_plan_verdicts_total", labels(decision, verdict), *count);
    }
    for ((kind, done), count) in &published.numbers.acts {
        let outcome = if *done { "done" } else { "failed" };
        let labels = vec![("act", format!("{kind:?}").to_lowercase()), ("outcome", outcome.to_owned())];
        samples.labelled("e2d_acts_total", labels, *count);
    }
}

/// Adds the metrics of the backup store, its replica, the latest verified snapshot and the last restore drill. Those of
/// a part that does not exist are omitted, not reported as zero.
fn backups(samples: &mut Samples, published: &PublishedState, now: Timestamp) {
    samples.put("e2d_store_errors_total", published.numbers.store_errors);
    let Some(store) = &published.status.store else { return };

    if let Some(replica) = &store.replica {
        samples.put_optional("e2d_replica_lag_seconds", replica.lag_seconds);
        samples.put_optional("e2d_replica_revision", Some(replica.revision).filter(|revision| *revision > 0));
    }

    samples.put("e2d_store_usable", u64::from(store.trouble.is_empty()));
    let unverified = store.archives.saturating_sub(store.verified);
    for (verified, count) in [("yes", store.verified), ("no", unverified)] {
        samples.labelled("e2d_backup_archives", vec![("verified", verified.to_owned())], u64::from(count));
    }

    if store.verified == 0 {
        return;
    }
    samples.put("e2d_backup_verified_epoch", store.newest_epoch);
    samples.put("e2d_backup_verified_revision", store.newest_revision);
    samples.put("e2d_backup_reaches_revision", store.reaches_revision);
    samples.put_optional("e2d_backup_verified_age_seconds", snapshot_age(published, now));
    if let Some(lag) = lag(published, now) {
        samples.put("e2d_backup_lag_revisions", lag.revisions);
        samples.put_optional("e2d_backup_lag_seconds", lag.seconds);
    }

    let Some(drill) = &store.drill else { return };
    samples.put("e2d_drill_age_seconds", drill.age_seconds);
    samples.put("e2d_drill_passed", u64::from(drill.fault.is_empty()));
    let steps = [("fetch", drill.fetch_seconds), ("restore", drill.restore_seconds), ("start", drill.start_seconds)];
    for (step, seconds) in steps {
        if let Some(seconds) = seconds {
            samples.labelled("e2d_drill_seconds", vec![("step", step.to_owned())], seconds);
        }
    }
}

/// The backup lag: the writes that would be lost if all disks failed now.
pub(crate) struct Lag {
    /// The number of revisions that are not backed up.
    pub(crate) revisions: i64,
    /// The time since the backup store last had every write, if known.
    pub(crate) seconds: Option<f64>,
}

/// Returns how far the backup store is behind the cluster, or `None` if this node does not know.
pub(crate) fn lag(published: &PublishedState, now: Timestamp) -> Option<Lag> {
    let (status, numbers) = (&published.status, &published.numbers);
    let store = status.store.as_ref().filter(|store| store.verified > 0)?;
    let epoch = status.lineage.as_ref().map(|lineage| lineage.epoch);
    let has_revision = if status.daemon().is_agent() { status.serves } else { status.role != "none" };
    if !has_revision || epoch != Some(store.newest_epoch) {
        return None;
    }
    // With deltas enabled, only the node that writes them knows how far they reach.
    let (reaches, since) = match (numbers.records_changes, numbers.changes) {
        (false, _) => (store.newest_revision, snapshot_age(published, now)),
        (true, Some(changes)) => (changes.through.0, Some(changes.complete_at.elapsed().as_secs_f64())),
        (true, None) => return None,
    };

    // After a rollback, the revisions in the store belong to other writes.
    let is_degraded_by = |code: Code| status.degraded.iter().any(|condition| condition.reason == code.to_string());
    if is_degraded_by(Code::BackupsAhead) {
        return None;
    }

    // An audit may have found that a restore gets less than was uploaded.
    let reaches = if is_degraded_by(Code::BackupsIncomplete) { reaches.min(store.reaches_revision) } else { reaches };

    let revisions = (status.revision - reaches).max(0);
    Some(Lag { revisions, seconds: if revisions == 0 { Some(0.0) } else { since } })
}

/// Returns the age of the latest verified snapshot in seconds. Clamped to zero, because clock skew between nodes can
/// make it negative.
fn snapshot_age(published: &PublishedState, now: Timestamp) -> Option<f64> {
    published.numbers.verified_at.map(|at| now.duration_since(at).as_secs_f64().max(0.0))
}

fn gossip(samples: &mut Samples, counters: &Counters) {
    let direction = |way: &str| vec![("direction", way.to_owned())];
    samples.labelled("e2d_gossip_packets_total", direction("in"), counters.packets_in);
    samples.labelled("e2d_gossip_packets_total", direction("out"), counters.packets_out);
    samples.labelled("e2d_gossip_bytes_total", direction("in"), counters.bytes_in);
    samples.labelled("e2d_gossip_bytes_total", direction("out"), counters.bytes_out);
    for why in Rejection::ALL {
        samples.labelled("e2d_gossip_rejected_total", vec![("reason", why.label().to_owned())], counters.rejected(why));
    }
    samples.put("e2d_gossip_suspicions_total", counters.suspicions);
    samples.put("e2d_gossip_false_suspicions_total", counters.false_suspicions);
    samples.put("e2d_gossip_false_deaths_total", counters.false_deaths);
    samples.put("e2d_gossip_renewals_total", counters.renewals);
    samples.put("e2d_gossip_freezes_total", counters.freezes);
}
