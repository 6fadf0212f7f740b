//! Draws the conclusions from a comparison of etcd with the backups, and from the start of an epoch or a branch.

use crate::continuity::{Compared, Comparison, Discontinuity, Finding, Knowledge, StoredEpoch, Verdict};
use crate::rival::MatchingBackup;
use crate::state::{Agent, OpenFailure, Opening, Start, Suspect, Task, Work};
use crate::{Checkpoint, Code, Problem};
use e2d_core::base::id::Revision;
use e2d_core::observe::{self, BackupComparison, StoredBranches};
use e2d_core::state::lineage::Lineage;
use std::time::Duration;

/// How often a writer asks again if only its own member has answered, and that differs from the backups.
const CONFIRMATION_ATTEMPTS: u32 = 3;
/// A standby's first and longest delay after a comparison that proved nothing.
const MIN_COMPARE_DELAY: Duration = Duration::from_secs(5);
const MAX_COMPARE_DELAY: Duration = Duration::from_hours(1);
/// The delay is also at least this multiple of the comparison's duration, because it loads etcd and the store.
const COMPARE_IDLE_FACTOR: u32 = 10;
/// The longest delay after a comparison that failed quickly.
const MAX_RETRY_DELAY: Duration = Duration::from_mins(5);

impl Agent {
    /// Records the result of [`Step::Compare`](crate::Step::Compare). Returns why a writer cannot start, if it cannot.
    pub fn on_compared(&mut self, result: Result<Compared, Problem>) -> Option<Problem> {
        let task = self.finish_task()?;
        let Work::Compare(comparison) = task.work else { return None };
        let term = task.term.filter(|_| task.term == self.election.term());

        let mut compared = match result {
            Ok(compared) => compared,
            Err(problem) => {
                // A proof outlives an outage.
                if !matches!(self.verdict_on(task.epoch), Some(Verdict::Proved(_))) {
                    self.learn(&task, None, Verdict::Undecided(problem.clone()));
                }
                self.schedule_comparison(&task, delay_after_error);
                return term.map(|_| self.fail_to_open(problem));
            }
        };
        if let Some(why) = self.known_break_of(compared.stored.as_ref()) {
            compared.finding = Finding::Broken(why);
        }

        match compared.finding.clone() {
            Finding::Continues(checkpoint) => {
                self.on_continuous(&task, &compared, checkpoint, term);
                None
            }
            Finding::Outvoted => {
                let problem = self.suspect_member(true)?;
                term.map(|_| self.fail_to_open(problem))
            }
            Finding::Broken(Discontinuity::Compacted(_)) if comparison != Comparison::LastBackup => {
                let message = "etcd has compacted the revision of the writer's last report; waiting for a later one";
                self.learn(&task, None, Verdict::Undecided(Problem::new(Code::ContinuityUnknown, message)));
                self.schedule_comparison(&task, delay_after_error);
                None
            }
            Finding::Broken(why) => {
                self.postpone_comparison(&task);
                self.on_broken(&task, &compared, why, term)
            }
        }
    }

    /// Returns the task that has ended, unless its connection has too.
    fn finish_task(&mut self) -> Option<Task> {
        self.task.take().filter(|task| Some(task.connected_at) == self.connected_at())
    }

    fn known_break_of(&self, stored: Option<&StoredEpoch>) -> Option<Discontinuity> {
        let (claim, why) = self.known_break.as_ref()?;
        (*claim == stored?.lineage.claim.nonce).then(|| why.clone())
    }

    fn on_continuous(&mut self, task: &Task, compared: &Compared, checkpoint: Checkpoint, term: Option<u64>) {
        self.learn(task, compared.stored.as_ref(), Verdict::Proved(checkpoint));
        let Some(connection) = &mut self.connection else { return };
        self.suspect.take_if(|suspect| suspect.member == connection.member);
        if self.rival_guard.rival().is_none() {
            connection.fruitless_comparisons = 0;
        }

        let Some(stored) = &compared.stored else { return };
        let is_recent = Some(checkpoint.revision) >= connection.revisions.first();
        let is_same_etcd = self.may_follow(stored) && self.witnessed_rival().is_none();
        self.rival_guard.on_matching_backup(MatchingBackup { epoch: stored.lineage.epoch, is_recent, is_same_etcd });
        if self.has_rival() {
            self.postpone_comparison(task);
        }

        let comparison = backup_comparison(compared, observe::Finding::Equal(checkpoint.revision));
        let start = Start { lineage: (*stored.lineage).clone(), comparison, checkpoint: Some(checkpoint) };
        self.opening = term.map(|term| (term, Opening::NewBranch(Box::new(start))));
    }

    fn on_broken(
        &mut self,
        task: &Task,
        compared: &Compared,
        why: Discontinuity,
        term: Option<u64>,
    ) -> Option<Problem> {
        let stored = compared.stored.as_ref();
        let is_gap = why.is_gap() && stored.is_some_and(|stored| self.may_follow(stored));
        let verdict = if is_gap {
            Verdict::Undecided(Problem::new(Code::ContinuityUnknown, why.to_string()))
        } else {
            Verdict::Broken(why.clone())
        };
        self.learn(task, stored, verdict);
        let term = term?;

        let attempts = self.open_failure.as_ref().map_or(0, |failure| failure.count);
        let is_outvoted = self.outvoted_member() == self.connection.as_ref().map(|connection| connection.member);
        if matches!(why, Discontinuity::Unconfirmed(_)) && (is_outvoted || attempts < CONFIRMATION_ATTEMPTS) {
            let problem = Problem::new(Code::ContinuityUnknown, format!("{why}; asking the other endpoints again"));
            return Some(self.fail_to_open(problem));
        }

        let continues_previous = is_gap && !self.has_rival();
        let comparison = Box::new(backup_comparison(compared, observe::Finding::Empty));
        self.opening = Some((term, Opening::NewEpoch { why, continues_previous, comparison }));
        None
    }

    /// Returns whether etcd can have come from the store's last position without a restore.
    fn may_follow(&self, stored: &StoredEpoch) -> bool {
        let cluster = self.connection.as_ref().map(|connection| connection.cluster);
        let is_plausible = stored.position.is_some_and(|earlier| stored.etcd.may_follow(earlier));
        cluster == Some(stored.lineage.cluster_id()) && is_plausible
    }

    /// Records a verdict on the `stored` epoch, or else on the one that was current when the task started.
    fn learn(&mut self, task: &Task, stored: Option<&StoredEpoch>, verdict: Verdict) {
        let epoch = stored.map_or(task.epoch, |stored| stored.lineage.epoch);
        if let Some(connection) = &mut self.connection {
            connection.knowledge = Some(Knowledge { epoch, verdict });
        }
    }

    fn postpone_comparison(&mut self, task: &Task) {
        self.schedule_comparison(task, Duration::max);
    }

    /// `choose_delay` gets the exponential backoff, and the idle time that the comparison's duration calls for.
    fn schedule_comparison(&mut self, task: &Task, choose_delay: fn(Duration, Duration) -> Duration) {
        let (now, epoch) = (self.world.now, task.epoch);
        let Some(connection) = &mut self.connection else { return };
        if connection.compare_at.0 != epoch {
            connection.fruitless_comparisons = 0;
        }

        let backoff = MIN_COMPARE_DELAY.saturating_mul(2_u32.saturating_pow(connection.fruitless_comparisons));
        let idle_time = now.since(task.started_at) * COMPARE_IDLE_FACTOR;
        let delay = choose_delay(backoff, idle_time).min(MAX_COMPARE_DELAY);
        connection.fruitless_comparisons = connection.fruitless_comparisons.saturating_add(1);
        connection.compare_at = (epoch, now + delay);
    }

    /// Leaves the connected member for another one.
    pub(super) fn suspect_member(&mut self, is_outvoted: bool) -> Option<Problem> {
        let connection = self.connection.as_mut()?;
        connection.must_end = true;

        let member = connection.member;
        self.suspect = Some(Suspect { member, is_outvoted });
        Some(Problem::new(Code::SourceMemberDiffers, format!("the keys of member {member} differ from the backups")))
    }

    fn fail_to_open(&mut self, problem: Problem) -> Problem {
        let count = self.open_failure.as_ref().map_or(1, |failure| failure.count.saturating_add(1));
        self.open_failure = Some(OpenFailure { count, at: self.world.now, problem: problem.clone() });
        problem
    }

    /// Records the result of [`Step::BeginEpoch`](crate::Step::BeginEpoch).
    pub fn on_epoch_begun(&mut self, result: Result<Lineage, Problem>) {
        let Some(Task { work: Work::BeginEpoch(comparison), term: Some(term), .. }) = self.finish_task() else {
            return;
        };
        match result {
            Ok(lineage) => {
                let start = Start { lineage, comparison: *comparison, checkpoint: None };
                self.opening = Some((term, Opening::NewBranch(Box::new(start))));
            }
            Err(problem) => drop(self.fail_to_open(problem)),
        }
    }

    /// Records the result of [`Step::BeginBranch`](crate::Step::BeginBranch).
    pub fn on_branch_begun(&mut self, result: Result<StoredBranches, Problem>) {
        let Some(Task { work: Work::BeginBranch(start, branch), term: Some(term), .. }) = self.finish_task() else {
            return;
        };
        match result {
            Ok(record) => self.opening = Some((term, Opening::Session { start, branch, record })),
            Err(problem) => drop(self.fail_to_open(problem)),
        }
    }
}

/// Describes a comparison as the core's rules for branches need it.
fn backup_comparison(compared: &Compared, finding: observe::Finding) -> BackupComparison {
    let etcd = compared.stored.as_ref().map_or(Revision(0), |stored| stored.etcd.revision);
    BackupComparison::new(compared.record.clone(), finding, etcd, compared.highest_branch)
}

/// An error leaves a standby degraded, so it tries again sooner than after a comparison that only proved nothing.
fn delay_after_error(backoff: Duration, idle_time: Duration) -> Duration {
    backoff.min(idle_time.max(MAX_RETRY_DELAY))
}
