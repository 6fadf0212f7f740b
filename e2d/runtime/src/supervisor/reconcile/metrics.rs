//! Maintains metrics and degraded conditions, and publishes the node's status.

use super::Reconciler;
use crate::code::Code;
use crate::node::key_files::CertificatesInUse;
use crate::status::metrics::{PublishedState, Stats};
use crate::status::proof::Proof;
use crate::status::{full_disk, live, mismatches};
use e2d_core::base::code::Code as CoreCode;
use e2d_core::base::time::Moment;
use e2d_core::decision::action::{Action, Kind};
use e2d_core::decision::reason::Reason;
use e2d_core::decision::report::{Line, Report};
use e2d_core::decision::wait::Blocked;
use e2d_core::observe::{Failure, Gate, Policy, Process};
use e2d_core::plan::{Verdict, resync};
use e2d_gossip::{Rejection, State, View};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// A peer that goes down this soon after its last message left gracefully, so no failure was detected.
const GRACEFUL_LEAVE: Duration = Duration::from_millis(500);
/// How long a running etcd may fail to serve before the network is suspected.
const NETWORK_CHECK_AFTER: Duration = Duration::from_secs(10);

/// What the admin API and the metrics endpoint report, and the state needed to compute it.
pub(super) struct Metrics {
    published: watch::Sender<Arc<PublishedState>>,
    /// Counters and gauges, shared copy-on-write with the published status.
    pub(super) numbers: Arc<Stats>,
    /// The decisions that act or wait in the current plan.
    verdicts: Vec<(&'static str, &'static str)>,
    /// When the member that is being replaced was last heard from.
    vacant_since: Option<Moment>,
    /// When etcd was last serving.
    served_at: Option<Moment>,
}

impl Metrics {
    pub(super) fn new(policy: &Policy, published: watch::Sender<Arc<PublishedState>>) -> Self {
        let numbers = Arc::new(Stats {
            started: jiff::Timestamp::now(),
            wanted: policy.size,
            records_changes: policy.has_store && policy.records_changes,
            ..Stats::default()
        });
        Self { published, numbers, verdicts: Vec::new(), vacant_since: None, served_at: None }
    }
}

/// Returns whether etcd failed repeatedly and has not served since. Failures are kept for a while after a recovery.
fn is_crash_loop(failure: &Failure, served_at: Option<Moment>) -> bool {
    failure.count >= 3 && served_at.is_none_or(|at| at <= failure.at)
}

impl Reconciler {
    pub(super) fn numbers_mut(&mut self) -> &mut Stats {
        Arc::make_mut(&mut self.metrics.numbers)
    }

    /// Updates the gossip counters and the failure detection time.
    pub(super) fn count_gossip(&mut self, view: &View) {
        let now = self.world.now;
        let was_alive = |status: &&e2d_gossip::PeerStatus| {
            let known = self.world.peers.get(&status.peer.node);
            known.is_some_and(|known| known.alive && known.boot == status.peer.boot)
        };
        let newly_down = view.peers.iter().filter(|status| status.state == State::Down).filter(was_alive);
        let silences = newly_down.filter_map(|status| Some(now.since(status.last_heard?)));
        let detection = silences.filter(|silence| *silence > GRACEFUL_LEAVE).max();
        let stats = self.numbers_mut();
        stats.gossip = Some(view.counters.clone());
        stats.detection = detection.or(stats.detection);
    }

    /// Counts an action, and measures how long a member replacement took.
    pub(super) fn count_action(&mut self, action: &Action, succeeded: bool) {
        *self.numbers_mut().acts.entry((action.kind(), succeeded)).or_default() += 1;
        let now = self.world.now;
        match action {
            Action::Remove(evidence) if succeeded => {
                let heard = self.world.etcd.heard.get(&evidence.subject().member).copied();
                self.metrics.vacant_since = Some(heard.unwrap_or(now));
            }
            Action::Promote { .. } if succeeded => {
                if let Some(since) = self.metrics.vacant_since.take() {
                    self.numbers_mut().replacement = Some(now.since(since));
                }
            }
            _ => {}
        }
    }

    /// Counts each decision that starts to act or wait.
    pub(super) fn count_verdicts(&mut self, report: &Report) {
        let verdicts = report.lines.iter().filter_map(|line| match line.verdict {
            Verdict::Idle => None,
            Verdict::Wait(_) => Some((line.decision, "waits")),
            Verdict::Act(_) => Some((line.decision, "acts")),
        });
        let verdicts: Vec<_> = verdicts.collect();
        if verdicts == self.metrics.verdicts {
            return;
        }
        let before = std::mem::replace(&mut self.metrics.verdicts, verdicts.clone());
        for verdict in verdicts.into_iter().filter(|verdict| !before.contains(verdict)) {
            *self.numbers_mut().verdicts.entry(verdict).or_default() += 1;
        }
    }

    /// Sets or clears three of the degraded conditions in the node's status: etcd is crash-looping, the plan is blocked
    /// by a damaged snapshot, and members reject each other's certificates.
    pub(super) fn update_degraded(&mut self, report: &Report) {
        let world = &self.world;
        if world.serves() {
            self.metrics.served_at = Some(world.now);
        }

        let crash_loop = if world.crashes.is_looping() {
            // Tell the operator whether e2d will replace this member's data from its peers, or why not.
            let next = match resync::obstacle(world) {
                // With a new (unproven) etcd binary, use the next arm, which can advise reverting it.
                Some(_) if world.size() == 1 && !e2d_core::protocol::upgrade::is_unproven(world) => {
                    "there is no other member to resync from"
                }
                Some(obstacle) => obstacle,
                None => "the member is resynced at its next failure",
            };
            Some(format!("{}; {next}", world.crashes))
        } else {
            let failure =
                world.failures.get(&Kind::Start).filter(|failure| is_crash_loop(failure, self.metrics.served_at));
            failure.map(|failure| format!("etcd is crash-looping; last failure: {}", failure.message))
        };
        let crash_loop = crash_loop.map(|message| format!("{message}. See {}/etcd.log", self.context.state_dir));
        self.context.degraded.set(Code::EtcdCrashLoop, crash_loop);

        let damaged = report.lines.iter().filter_map(|line| match &line.verdict {
            Verdict::Wait(reason @ Reason::SnapshotDamaged { .. }) => Some(reason.to_string()),
            _ => None,
        });
        self.context.degraded.set(CoreCode::SnapshotDamaged, damaged);

        self.context.degraded.set(Code::PeerCertificateRejected, self.certificate_rejections());
    }

    /// Describes why members reject each other's certificates.
    fn certificate_rejections(&self) -> Vec<String> {
        let (Some(certificates), world) = (&self.context.certificates, &self.world) else { return Vec::new() };
        // NAT can hide a wrong source address, so report one only while etcd fails to serve.
        let is_failing = match world.etcd.process {
            Process::Running { .. } => self.runs_without_serving(),
            _ => world.failures.get(&Kind::Start).is_some_and(|failure| is_crash_loop(failure, self.metrics.served_at)),
        };
        let mut messages = Vec::new();
        if is_failing {
            let peers = world.live_peers().map(|(_, peer)| peer.addr);
            messages = certificates.configured().missing_source_addresses(&self.context.config, peers);
        }
        messages.extend(certificates.rejections());
        messages
    }

    /// Returns whether etcd runs, and has not served for longer than a start or an election takes.
    fn runs_without_serving(&self) -> bool {
        let Process::Running { since, .. } = self.world.etcd.process else { return false };
        self.world.now.since(self.metrics.served_at.unwrap_or(since).max(since)) >= NETWORK_CHECK_AFTER
    }

    /// Explains a lack of quorum among running members, unless their certificates or etcd's authentication do.
    fn unconnected_members(&self) -> Option<String> {
        let has_other_cause =
            self.world.etcd.locked || !self.context.degraded.messages(Code::PeerCertificateRejected).is_empty();
        if has_other_cause || self.world.runs() != Some(Gate::Open) || !self.runs_without_serving() {
            return None;
        }

        let members = self.world.lineage().into_iter().flat_map(|known| &known.members);
        let others = members.filter(|member| member.node != self.world.node());
        let other_urls: Vec<&str> = others.map(|member| member.peer_url.as_str()).collect();
        if let Some(advice) = mismatches::changed_scheme(&self.world.me.peer_url, &other_urls) {
            return Some(advice);
        }

        let peers: Vec<_> = self.world.peer_states().map(|(_, state)| state).collect();
        mismatches::unconnected_members(self.world.size(), &peers, self.context.config.network.peer().port())
    }

    /// Explains a wait for other nodes, if some have sent gossip with another key or pool.
    fn unreadable_gossip(&self, report: &Report) -> Option<String> {
        if self.metrics.numbers.gossip.as_ref()?.rejected(Rejection::UnknownKey) == 0 {
            return None;
        }

        let advise = |line: &Line| match line.verdict {
            Verdict::Wait(Reason::AnswersMissing { .. }) if self.world.peers.is_empty() => Some(
                "other nodes gossip with another key or pool, so restart no further node; start this one with its \
                 previous settings, and then change them on all nodes with `systemctl reload e2d`, or while all are \
                 stopped",
            ),
            Verdict::Wait(Reason::NodesMissing { .. }) if !self.world.serves() => Some(
                "another node has sent gossip that this one cannot decrypt; give all nodes the same gossip key (or CA \
                 key, without one) and the same gossip pool, and restart those that differ; a node with --insecure in \
                 place of the TLS flags has no CA key",
            ),
            _ => None,
        };
        report.lines.iter().find_map(advise).map(str::to_owned)
    }

    /// Publishes the current status to the admin API and the metrics endpoint, with advice for the operator. Also
    /// records in the gossiped node details whether etcd is down because of a full disk.
    pub(super) fn publish(&mut self, report: &Report, blocked: &[Blocked]) {
        // `wanted` is the desired cluster size. The metrics are copy-on-write, so write only if it has changed.
        if self.metrics.numbers.wanted != self.world.size() {
            self.numbers_mut().wanted = self.world.size();
        }

        let context = &self.context;
        // `restore_unavailable` describes the default etcd binary at startup. It no longer applies if the binary
        // selected now (`last_checked`) is `usable`, which includes having its restore tools.
        let can_restore = self.world.binaries.usable.contains(&context.binaries.last_checked().version.into());
        let mut advice: Vec<String> = context.config_drift().into_iter().collect();
        if !can_restore {
            advice.extend(context.restore_unavailable.clone());
        }
        advice.extend(context.degraded.messages(Code::LifecycleRuleDangerous));
        advice.extend(self.ca_change.advice());
        advice.extend(self.gossip.pool_advice());
        advice.extend(self.unreadable_gossip(report));
        advice.extend(self.unconnected_members());
        // An unreadable replica blocks a bootstrap, so this error matters only until a cluster exists.
        if self.world.lineage().is_none() {
            advice.extend(self.backups.replica_error.clone());
            advice.extend(self.backups.emptied_advice.clone());
        }
        advice.extend(self.backups.unused_import.clone());
        advice.extend(self.backups.stores_below.clone());

        let lacks_backups = blocked.iter().any(|Blocked { wait, .. }| {
            matches!(
                wait.released(),
                Reason::SnapshotDamaged { .. } | Reason::NoArchive | Reason::BackupsWithoutLineage
            )
        });
        if lacks_backups && context.config.site.store.is_remote() {
            advice.push(
                "if backups were deleted from a versioned bucket, `e2d snapshot versions` shows how to recover them"
                    .into(),
            );
        }

        let daemon = live::Daemon {
            config: Some(&context.config),
            etcd_version: context.binaries.last_checked().version.to_string(),
            store_url: context.store.as_ref().map(|store| store.describe()),
            replica: context.replica.as_ref().map(|replica| replica.status()),
            degraded: context.degraded.conditions(),
            certificates: context.certificates.as_ref().map_or_default(CertificatesInUse::expiries),
            advice,
            blocked,
            waits: &self.steps.waits,
        };
        let status = live::collect(daemon, &self.world, report, &self.metrics.numbers);
        self.world.local_details_mut().is_disk_full = full_disk::is_cause(&status);
        self.log_stall(&status);

        self.context.proof.send_replace(Proof::of(&self.world));
        self.metrics.published.send_replace(Arc::new(PublishedState {
            at: Instant::now(),
            status,
            numbers: self.metrics.numbers.clone(),
            verdicts: self.metrics.verdicts.clone(),
        }));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn crash_loop_ends_once_etcd_has_served() {
        let failure = |count| Failure { count, at: Moment(100), message: String::new() };
        assert!(!is_crash_loop(&failure(2), None));
        assert!(is_crash_loop(&failure(3), None));
        assert!(is_crash_loop(&failure(3), Some(Moment(99))), "it crashed again after serving");
        assert!(!is_crash_loop(&failure(3), Some(Moment(101))), "it recovered, and may have been stopped since");
    }
}
