//! Draws the conclusions from a comparison of etcd with the backups, and from the start of an epoch.

use crate::continuity::{
    Compared, Comparison, Discontinuity, Finding, Knowledge, Method, Proof, StoredEpoch, Trail, Verdict,
};
use crate::state::{Agent, OpenFailure, Opening, Suspect, Task};
use crate::{Code, DeltaChecksum, Problem};
use e2d_core::base::id::{Nonce, Revision};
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
        let task = self.task.take().filter(|task| Some(task.connected_at) == self.connected_at())?;
        let comparison = task.comparison?;
        let term = task.term.filter(|_| comparison.until.is_none() && task.term == self.election.term());

        let Compared { stored, finding } = match result {
            Ok(compared) => compared,
            Err(problem) => {
                // A proof outlives an outage.
                if comparison.method == Method::AllKeys {
                    self.learn(None, Verdict::Undecided(problem.clone()));
                } else if let Some(trail) = self.trail() {
                    self.learn(None, Verdict::Unprovable(Trail { checksum: None, ..trail }));
                }
                self.schedule_comparison(task, delay_after_error);
                return term.map(|_| self.fail_to_open(problem));
            }
        };

        if let (Method::Checksum { .. }, Some(trail), Some(until)) = (comparison.method, self.trail(), comparison.until)
        {
            self.on_trail_compared(task, trail, until, &finding);
            return None;
        }

        match self.with_known_break(finding, stored.as_ref()) {
            Finding::Continues(revision) => self.on_continuous(task, comparison, stored, revision, term),
            Finding::ChangesUnavailable => {
                let matched = match self.verdict_on(self.epoch()) {
                    Some(Verdict::Proved(proof)) => self.matched_chain(proof.checksum),
                    _ => None,
                };
                self.learn(None, Verdict::Unprovable(Trail { checksum: None, matched }));
                self.postpone_comparison(task);
            }
            Finding::ChangesDiffer => self.connection.as_mut()?.knowledge = None,
            Finding::Outvoted => {
                let problem = self.suspect_member(true)?;
                return term.map(|_| self.fail_to_open(problem));
            }
            Finding::Broken(why) => {
                self.postpone_comparison(task);
                return self.on_broken(why, stored.as_ref(), term);
            }
        }
        None
    }

    fn on_trail_compared(&mut self, task: Task, trail: Trail, until: Revision, finding: &Finding) {
        let verdict = match finding {
            Finding::Continues(_) => {
                Verdict::Unprovable(Trail { checksum: task.checksum, matched: self.matched_chain(task.checksum) })
            }
            Finding::ChangesUnavailable => Verdict::Unprovable(Trail { checksum: None, ..trail }),
            _ => Verdict::Broken(Discontinuity::Diverged(until)),
        };
        self.learn(None, verdict);

        // An agent of this etcd has replaced the rival's epoch. In an emptied store, its number can be lower.
        let is_replaced = self.rival.as_ref().is_some_and(|rival| rival.epoch != self.epoch());
        let has_matched = matches!(finding, Finding::Continues(_)) && self.matched_chain(task.checksum).is_some();
        if has_matched && is_replaced && self.rival_evidence().is_none() {
            self.rival = None;
        }
    }

    /// Returns the chain of a checksum that etcd has matched, unless a copy would have matched it too.
    fn matched_chain(&self, checksum: Option<DeltaChecksum>) -> Option<Nonce> {
        checksum.filter(|checksum| Some(checksum.through) > self.first_revision()).map(|checksum| checksum.chain)
    }

    fn first_revision(&self) -> Option<Revision> {
        self.connection.as_ref()?.revisions.first()
    }

    fn with_known_break(&self, finding: Finding, stored: Option<&StoredEpoch>) -> Finding {
        match (&self.known_break, stored) {
            (Some((claim, why)), Some(stored)) if *claim == stored.lineage.claim.nonce => Finding::Broken(why.clone()),
            _ => finding,
        }
    }

    fn on_continuous(
        &mut self,
        task: Task,
        comparison: Comparison,
        stored: Option<StoredEpoch>,
        revision: Revision,
        term: Option<u64>,
    ) {
        let all_keys_at = match self.knowledge().map(|known| &known.verdict) {
            Some(Verdict::Proved(earlier)) if comparison.method != Method::AllKeys => earlier.all_keys_at,
            _ => Some(revision),
        };
        let checksum = task.checksum.filter(|checksum| checksum.through == revision);
        let proof = Proof { revision, all_keys_at, checksum };
        self.learn(stored.as_ref(), Verdict::Proved(proof));

        if let Some(connection) = &mut self.connection {
            // If etcd compacts to its latest revision, every proof is lost soon.
            if comparison.method != Method::AllKeys {
                connection.fruitless_comparisons = 0;
            }
            if comparison.method == Method::AllKeys
                && self.suspect.is_some_and(|known| known.member == connection.member)
            {
                self.suspect = None;
            }
        }

        // A restored copy has the same keys until either etcd is written to.
        let Some(stored) = stored else { return };
        let is_recent = Some(revision) >= self.first_revision();
        let is_later_epoch = self.rival.as_ref().is_some_and(|rival| rival.epoch < stored.lineage.epoch);
        if (is_recent || is_later_epoch) && self.may_follow(&stored) && self.rival_evidence().is_none() {
            self.rival = None;
        } else if self.rival.is_some() {
            self.postpone_comparison(task);
        }

        if let Some(term) = term {
            self.opening = Some((term, Opening::Session { lineage: stored.lineage, proof, began: None }));
        }
    }

    fn on_broken(&mut self, why: Discontinuity, stored: Option<&StoredEpoch>, term: Option<u64>) -> Option<Problem> {
        let is_gap = why.is_gap() && stored.is_some_and(|stored| self.may_follow(stored));
        let verdict = match why {
            Discontinuity::Compacted(_) if is_gap => Verdict::Unprovable(self.trail().unwrap_or_default()),
            _ if is_gap => Verdict::Undecided(Problem::new(Code::ContinuityUnknown, why.to_string())),
            _ => Verdict::Broken(why.clone()),
        };
        self.learn(stored, verdict);
        let term = term?;

        let attempts = self.open_failure.as_ref().map_or(0, |failure| failure.count);
        let is_outvoted = self.outvoted_member() == self.connection.as_ref().map(|connection| connection.member);
        if matches!(why, Discontinuity::Unconfirmed(_)) && (is_outvoted || attempts < CONFIRMATION_ATTEMPTS) {
            let problem = Problem::new(Code::ContinuityUnknown, format!("{why}; asking the other endpoints again"));
            return Some(self.fail_to_open(problem));
        }

        let continues_previous = is_gap && self.rival.is_none();
        self.opening = Some((term, Opening::NewEpoch { why, continues_previous }));
        None
    }

    /// Returns whether etcd can have come from the store's last position without a restore.
    fn may_follow(&self, stored: &StoredEpoch) -> bool {
        let cluster = self.connection.as_ref().map(|connection| connection.cluster);
        let is_plausible = stored.position.is_some_and(|earlier| stored.etcd.may_follow(earlier));
        cluster == Some(stored.lineage.cluster_id()) && is_plausible
    }

    /// Records a verdict on the `stored` epoch, or else on the one that was last known.
    pub(crate) fn learn(&mut self, stored: Option<&StoredEpoch>, verdict: Verdict) {
        let compared = stored.map(|stored| (stored.lineage.claim.nonce, stored.lineage.epoch));
        let listed = self.world.state.place.map(|membership| (membership.claim, membership.epoch));
        let known = self.knowledge().map(|known| (known.claim, known.epoch));
        let is_about_listed = matches!(verdict, Verdict::Undecided(_) | Verdict::Broken(_));

        let subject = compared.or(if is_about_listed { listed } else { known });
        if let Some(connection) = &mut self.connection {
            connection.knowledge = subject.map(|(claim, epoch)| Knowledge { claim, epoch, verdict });
        }
    }

    fn postpone_comparison(&mut self, task: Task) {
        self.schedule_comparison(task, Duration::max);
    }

    /// `choose_delay` gets the exponential backoff, and the idle time that the comparison's duration calls for.
    fn schedule_comparison(&mut self, task: Task, choose_delay: fn(Duration, Duration) -> Duration) {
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

    /// Records that most voters have other keys than the connected member. The next connection then shows whether the
    /// backups have the corrupt ones.
    pub fn on_member_outvoted(&mut self) {
        self.suspect_member(true);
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
        let Some(task) = self.task.take().filter(|task| Some(task.connected_at) == self.connected_at()) else { return };
        match (result, task.term) {
            (Ok(lineage), Some(term)) => {
                let began = lineage.claim.evidence.first().cloned();
                let proof = Proof { revision: Revision(0), all_keys_at: None, checksum: None };
                self.opening = Some((term, Opening::Session { lineage: Box::new(lineage), proof, began }));
            }
            (Ok(_), None) => {}
            (Err(problem), _) => drop(self.fail_to_open(problem)),
        }
    }
}

/// An error leaves a standby degraded, so it tries again sooner than after a comparison that only proved nothing.
fn delay_after_error(backoff: Duration, idle_time: Duration) -> Duration {
    backoff.min(idle_time.max(MAX_RETRY_DELAY))
}
