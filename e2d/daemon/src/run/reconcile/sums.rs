//! Digests of the keyspace: when ours is taken, and what the others' say.

use super::Reconciler;
use crate::run::agree::{Agreement, Sum};
use crate::run::describe::chain;
use crate::run::event::Event;
use e2d_core::id::{MemberId, NodeId, Nonce, Revision};
use e2d_core::observe::{Accord, Gate};
use e2d_core::time::Moment;
use std::time::{Duration, Instant};

/// How many of the health check's intervals lie between two sums of the leader: a sum reads the whole keyspace.
const INTERVALS: u32 = 10;
/// How much of the time may be spent on sums: one part in so many.
const SPARING: u32 = 200;
/// The same while a difference is to be made sure of, which must not wait.
const HURRIED: u32 = 2;
/// And how long lies between two sums then.
const SOON: Duration = Duration::from_secs(2);
/// How long after a failure the next is tried: until then the revision may be compacted, and another told.
const RETRY_AFTER: Duration = Duration::from_secs(30);
/// How long one may take.
const SUM_WITHIN: Duration = Duration::from_mins(5);

/// When the next sum is due, and what is known.
#[derive(Debug, Default)]
pub(super) struct Sums {
    pub(super) agreement: Agreement,
    due: Moment,
    retry: Moment,
    busy: bool,
    disarmed_at: Moment,
    summed_at: Moment,
}

impl Reconciler {
    /// Takes a sum when it is due: the leader's node by its own clock, the others in the leader's round.
    pub(super) fn compare_sums(&mut self) {
        let (Some(place), Some(status)) = (self.world.state.place, self.world.status().copied()) else { return };
        if !self.world.serves() || self.world.runs() != Some(Gate::Open) || status.learner {
            return;
        }
        let known = self.sums.agreement.mine.as_ref().filter(|sum| sum.claim == place.claim);
        let known = known.map(|sum| (sum.question(), sum.revision));
        let question = if self.world.leads() {
            self.judge_sums(place.member);
            if self.sums.due == Moment::default() {
                self.sums.due = self.world.now + self.sum_every(Duration::ZERO);
            }
            // A sum of a revision that was summed already would say the same, unless there is a reason to ask again; and who is
            // slow to answer is asked nothing else meanwhile.
            let is_answered = self.sums.agreement.is_answered(&self.voters(place.member).0);
            let may_ask = is_answered || self.world.now.since(self.sums.summed_at) >= SUM_WITHIN;
            let in_doubt = self.is_in_doubt();
            let is_new = if in_doubt { may_ask } else { known.is_none_or(|(_, revision)| revision != status.revision) };
            let is_due = self.world.now >= self.sums.due;
            if is_due && !is_new && !in_doubt {
                self.sums.due = self.world.now + self.sum_every(Duration::ZERO);
            }
            (is_due && is_new).then(|| (rand::random(), status.revision))
        } else {
            self.sums.agreement.forget();
            self.shelve_accord();
            let told = self.leaders_node().and_then(|node| self.sums.agreement.told(node));
            let told = told.filter(|sum| sum.claim == place.claim && sum.revision <= status.revision);
            told.filter(|sum| known.is_none_or(|(answered, _)| answered != sum.question()))
                .map(|sum| (sum.round, sum.revision))
        };
        if let Some((round, revision)) = question.filter(|_| !self.sums.busy && self.world.now >= self.sums.retry) {
            self.take_sum(place.claim, round, revision);
        }
    }

    /// Whether a difference was seen, by us or by etcd itself, and all do not agree again yet.
    fn is_in_doubt(&self) -> bool {
        let accord = &self.world.etcd.accord;
        self.sums.agreement.is_suspicious() || (accord.alarm && !accord.is_whole)
    }

    /// How long after a sum that `took` so long the next is due.
    fn sum_every(&self, took: Duration) -> Duration {
        if self.is_in_doubt() {
            return SOON.max(took * HURRIED);
        }
        (self.context.config.health.check_interval * INTERVALS).max(took * SPARING)
    }

    fn leaders_node(&self) -> Option<NodeId> {
        let leader = self.world.status()?.leader?;
        self.world.members()?.iter().find(|member| member.id == leader)?.node()
    }

    fn take_sum(&mut self, claim: Nonce, round: u64, revision: Revision) {
        self.sums.busy = true;
        let (hands, facts) = (self.hands.clone(), self.hands.facts());
        tokio::spawn(async move {
            let began = Instant::now();
            let summed = async { hands.client().await?.within(SUM_WITHIN).sum(revision).await };
            let sum = match summed.await {
                Ok((etcd, sum)) => Some(Sum { claim, round, etcd, revision, compacted: sum.compacted, hash: sum.hash }),
                // The revision may be compacted by now: the next one will do.
                Err(error) => {
                    tracing::debug!(error = chain(&error), %revision, "the keyspace was not summed");
                    None
                }
            };
            let _ = facts.send(Event::Summed { sum, took: began.elapsed() }).await;
        });
    }

    /// Our keyspace was summed, or not.
    pub(super) fn summed(&mut self, sum: Option<Sum>, took: Duration) {
        self.sums.busy = false;
        self.sums.summed_at = self.world.now;
        match sum {
            Some(_) => self.sums.agreement.mine = sum,
            None => self.sums.retry = self.world.now + RETRY_AFTER,
        }
        self.sums.due = self.world.now + self.sum_every(took);
    }

    /// The voters besides ourselves that run under e2d, and how many there are in all.
    fn voters(&self, own: MemberId) -> (Vec<(MemberId, NodeId)>, usize) {
        let voters = || self.world.members().unwrap_or_default().iter().filter(|member| !member.learner);
        let others = voters().filter(|member| member.id != own);
        (others.filter_map(|member| Some((member.id, member.node()?))).collect(), voters().count())
    }

    fn judge_sums(&mut self, own: MemberId) {
        let (others, voters) = self.voters(own);
        let was_calm = !self.sums.agreement.is_suspicious();
        let (equal, different) = self.sums.agreement.judge(own, &others, voters);
        if equal > 0 {
            self.count().sums_equal += equal;
        }
        if different > 0 {
            self.count().sums_different += different;
        }
        if was_calm && self.sums.agreement.is_suspicious() {
            self.sums.due = self.world.now + SOON;
        }
        let accord = self.sums.agreement.accord(own, &others, voters, self.world.etcd.accord.alarm);
        let before = std::mem::replace(&mut self.world.etcd.accord, accord.clone());
        for member in accord.strays.difference(&before.strays) {
            tracing::warn!(%member, revision = %accord.revision, "a member holds something else than a majority, and will be filled again");
        }
        if accord.is_split && !before.is_split {
            tracing::error!(revision = %accord.revision, "the members hold different data, and no majority agrees");
        }
        if accord.strays != self.numbers.in_doubt {
            self.count().in_doubt = accord.strays;
        }
    }

    /// The alarm was taken back.
    pub(super) fn disarmed(&mut self) {
        self.world.etcd.accord.alarm = false;
        self.sums.disarmed_at = self.world.now;
    }

    /// etcd said, when it was asked `at` that moment, whether it has raised its alarm over members that differ.
    pub(super) fn note_alarm(&mut self, alarm: bool, at: Moment) {
        if at <= self.sums.disarmed_at {
            return;
        }
        let before = std::mem::replace(&mut self.world.etcd.accord.alarm, alarm);
        if alarm && !before {
            tracing::warn!("etcd has found that members differ, and takes no writes until it is known who");
            // What was compared before says nothing about now.
            self.sums.agreement = Agreement::default();
            self.world.etcd.accord = Accord { alarm, ..Accord::default() };
            self.sums.due = self.world.now;
        }
    }

    /// Who does not lead knows of no difference.
    fn shelve_accord(&mut self) {
        let alarm = self.world.etcd.accord.alarm;
        self.world.etcd.accord = Accord { alarm, ..Accord::default() };
        if !self.numbers.in_doubt.is_empty() {
            self.count().in_doubt.clear();
        }
    }
}
