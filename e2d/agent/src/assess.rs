//! Decides whether an agent may call the backups restorable and current (S25, S32).
//!
//! A standby neither audits nor lists the deltas. It repeats what the writer reports with its lease, as far as its own
//! etcd confirms that.

use crate::continuity::Verdict;
use crate::state::{Agent, Connection};
use crate::{Code, HashRound, Problem, Report, Rival, Source};
use e2d_core::base::id::Revision;
use e2d_core::observe::Seen;
use e2d_core::protocol::{audit, branches};
use std::time::Duration;

/// How long a write may stay out of the backups, in addition to the delta interval. With the default interval, and a
/// status that is a second old, that makes 30 s.
const MAX_LAG: Duration = Duration::from_secs(28);
/// A snapshot is overdue after this long, or after one snapshot interval if that is longer.
const SNAPSHOT_PATIENCE: Duration = Duration::from_mins(15);
/// The intervals between audits. After a longer outage, the store may have lost objects unnoticed.
const MAX_AUDIT_AGE: Duration = Duration::from_secs(10);
const MAX_METERED_AUDIT_AGE: Duration = Duration::from_mins(1);
const MAX_CANCELLATIONS: u32 = 2;
/// The writer vouches for its etcd only if its last poll started less than this many intervals ago.
pub(crate) const LIVE_POLLS: u32 = 3;

impl Agent {
    /// Lists the problems that only an agent has. Without a connection, the driver knows the only one.
    #[must_use]
    pub fn problems(&self) -> Vec<Problem> {
        let Some(connection) = &self.connection else { return Vec::new() };

        let lease = self.election.error().map(|error| Problem::new(Code::WriterLeaseFailed, error));
        let role = match (self.blocking_rival(), self.election.term()) {
            (Some(rival), _) => Some(self.rival_problem(rival)),
            (None, Some(_)) => self.writer_problem().or_else(|| self.auth_problem()),
            (None, None) => self.standby_problem(connection),
        };

        // A standby measures no lag while it cannot confirm the writer's report.
        let is_writer = self.election.term().is_some();
        let lag =
            self.lag_problem(connection).filter(|lag| role.is_none() || (is_writer && lag.is(Code::BackupsBehind)));
        [lease, role, lag, self.snapshot_problem()].into_iter().flatten().collect()
    }

    /// Returns whether the backups are restorable and current. The status reports each reason why they are not.
    #[must_use]
    pub fn is_healthy(&self) -> bool {
        let world = &self.world;
        let has_common_problem = world.trouble.is_some() || world.etcd.accord.alarm || audit::loss(world).is_some();
        self.connection.is_some() && self.stop.is_none() && !has_common_problem && self.problems().is_empty()
    }

    /// Returns how far the backups are known to have the history of this agent's etcd.
    pub(crate) fn confirmed_revision(&self) -> Option<Revision> {
        if self.writes() {
            return self.backed_up().min(self.written_revision());
        }

        let (report, reported) = self.current_report().zip(self.backed_up())?;
        let Verdict::Proved(proved) = self.verdict_on(self.epoch()).filter(|_| !self.has_rival())? else {
            return None;
        };

        // The writer of an older release reports no checksums, so its later backups cannot be compared.
        Some(if report.checkpoint.is_some() { reported.min(proved.revision) } else { reported })
    }

    /// Returns the revision at which this writer last proved the backups, and when that audit started.
    #[must_use]
    pub fn proof(&self) -> Option<Seen<Revision>> {
        let has_asked_quorum = self.connection.as_ref()?.hashes != HashRound::Pending;
        branches::proof(&self.world).filter(|_| self.writes() && has_asked_quorum)
    }

    /// Returns the last restorable revision that this session has written or compared. A listing can show others'.
    fn written_revision(&self) -> Option<Revision> {
        let session = self.session.as_ref()?;
        let snapshot = self.world.archived.filter(|taken| taken.at >= session.started_at).map(|taken| taken.value);
        let compared = Some(session.compared).filter(|revision| *revision > Revision(0));
        [snapshot, compared, self.restorable_deltas()].into_iter().flatten().max()
    }

    fn rival_problem(&self, Rival { name, epoch }: &Rival) -> Problem {
        let message = format!(
            "agent {name} has backed up a different etcd to this store while this one was running; if this etcd is a \
             copy, set another --snapshot-url; if it replaces that one, stop the other agents, and restart this one with \
             `--replace-epoch {}`",
            self.epoch().max(*epoch)
        );
        Problem::new(Code::StoreOfOtherHistory, message)
    }

    fn writer_problem(&self) -> Option<Problem> {
        if let Some(failure) = &self.open_failure {
            return Some(failure.problem.clone());
        }
        if !self.writes() {
            return Some(pending("checking that etcd continues the backups"));
        }
        if self.backed_up().is_none() {
            return Some(pending("this epoch has no verified snapshot yet"));
        }

        // Another agent may have begun a new epoch by now.
        if self.election.valid_until() <= Some(self.world.now) {
            return Some(pending("waiting for the backup store to renew the writer's lease"));
        }
        if self.is_audit_overdue() {
            return Some(pending("checking that the store still has the backups"));
        }
        self.proof().is_none().then(|| pending("the backups are not proved to have etcd's data yet"))
    }

    pub(crate) fn is_audit_overdue(&self) -> bool {
        let Some(session) = self.session.as_ref().filter(|session| session.has_audit_failed) else { return false };
        let audited_at = session.audited.map_or(session.started_at, |seen| seen.at);
        let max_age = if self.settings.is_metered { MAX_METERED_AUDIT_AGE } else { MAX_AUDIT_AGE };
        self.world.now.since(audited_at) > max_age
    }

    fn auth_problem(&self) -> Option<Problem> {
        let current = self.world.etcd.auth?;
        let membership = self.world.state.place?;
        let view = &self.world.store.as_ref()?.value;

        let states = view.verified_snapshots(&membership).filter_map(|snapshot| view.auth.snapshots.get(&snapshot.id));
        let saved = states.max().copied().unwrap_or_default();
        let is_unsaved = (current.enabled || saved.enabled) && current > saved;
        is_unsaved.then(|| pending("no snapshot has etcd's current users, roles and auth setting yet"))
    }

    fn standby_problem(&self, connection: &Connection) -> Option<Problem> {
        let Some(writer) = self.other_writer() else {
            let own_failure = self.open_failure.as_ref().map(|failure| failure.problem.clone());
            return own_failure.or(Some(Problem::new(Code::BackupWriterMissing, "no agent holds the writer's lease")));
        };

        let name = writer.name;
        let Some(report) = self.current_report() else {
            return Some(pending(format!("waiting for a report from the writer, {name}")));
        };
        if let Some(Problem { reason, message }) = &report.problem {
            return Some(Problem::new(reason, format!("on the writer, {name}: {message}")));
        }

        let is_ahead = connection
            .position
            .is_some_and(|own| Some(own.at) > writer.seen_at && Some(own.value.revision) < report.backed_up);
        if report.cluster != Some(connection.cluster) || is_ahead {
            let message = format!("the writer, {name}, reports the backups of another cluster or history");
            return Some(Problem::new(Code::BackupWriterMissing, message));
        }
        if self.backed_up().is_none() {
            return Some(pending("this agent has read no snapshot of the writer's epoch"));
        }

        match self.verdict_on(self.epoch()) {
            None => Some(pending("checking that etcd continues the backups")),
            Some(Verdict::Proved(_)) => None,
            Some(Verdict::Undecided(problem)) => Some(problem.clone()),
            Some(Verdict::Broken(why)) => {
                let message = format!("the backups of the writer, {name}, are not this etcd's: {why}");
                Some(Problem::new(Code::BackupWriterMissing, message))
            }
        }
    }

    /// Also reveals a watch that stalls without an error.
    fn lag_problem(&self, connection: &Connection) -> Option<Problem> {
        let complete_at = connection.backlog.complete_at();
        let lag = self.world.now.since(complete_at.unwrap_or(connection.at));
        if lag <= MAX_LAG + self.settings.delta_interval {
            let is_confirmed = complete_at.is_some() && connection.confirmed_epoch == Some(self.epoch());
            return (!is_confirmed).then(|| pending("catching up with etcd"));
        }

        let seconds = lag.as_secs();
        let message = match connection.backlog.oldest() {
            Some((revision, _)) => format!("revision {revision} is not backed up after {seconds} s"),
            None => format!("etcd's revision was last read {seconds} s ago"),
        };
        Some(Problem::new(Code::BackupsBehind, message))
    }

    fn snapshot_problem(&self) -> Option<Problem> {
        let snapshot = self.unfinished_snapshot?;
        let waited = self.world.now.since(snapshot.since);
        let is_late = waited > SNAPSHOT_PATIENCE.max(self.settings.policy.archive_interval);

        let (seconds, cancellations) = (waited.as_secs(), snapshot.cancellations);
        (is_late || cancellations >= MAX_CANCELLATIONS).then(|| {
            let message = format!("a snapshot has been due for {seconds} s, and was cancelled {cancellations} times");
            Problem::new(Code::SnapshotOverdue, message)
        })
    }

    /// Returns what the next write of the lease tells the standbys.
    pub(crate) fn report(&self) -> Report {
        let problem = match self.election.term() {
            Some(_) if self.is_healthy() => self.status_problem.clone(),
            Some(_) => {
                let own = || self.problems().into_iter().next().unwrap_or_else(|| pending("see the writer's status"));
                Some(self.status_problem.clone().unwrap_or_else(own))
            }
            // This is published if the agent wins the lease, which is before it has checked anything.
            None => self.writer_problem(),
        };

        let max_age = self.settings.poll_interval * LIVE_POLLS;
        let position = self.position().filter(|seen| self.writes() && self.world.now.since(seen.at) < max_age);
        let source = position.zip(self.connection.as_ref());
        Report {
            cluster: self.world.state.place.map(|membership| membership.cluster),
            epoch: self.epoch(),
            backed_up: self.backed_up(),
            snapshot_at: self.snapshot_at,
            problem,
            source: source.map(|(position, connection)| Source { member: connection.member, position: position.value }),
            checkpoint: self.session.as_ref().and_then(|session| session.checkpoint),
        }
    }
}

impl Problem {
    fn is(&self, code: Code) -> bool {
        self.reason == code.to_string()
    }
}

fn pending(message: impl Into<String>) -> Problem {
    Problem::new(Code::BackupPending, message)
}
