//! Applies the observations about branches and proofs, and the results of their steps, to the `World`.

use super::{PERSISTENT_FAILURES, is_live, live, live_in, own as own_branch, state, unconfirmed_revision};
use crate::base::id::Revision;
use crate::base::time::Moment;
use crate::observe::{BackupComparison, Branching, Failure, Finding, Proof, Seen, StoredBranches, World};
use crate::protocol::query::backup;
use crate::state::branches::{Branch, Origin};

impl World {
    /// Declares that the driver applies the steps of [`schedule`](crate::plan::schedule). Backups then wait for them.
    pub fn enable_branches(&mut self) {
        self.extension_mut().branching = Some(Branching::default());
    }

    pub(crate) fn branching_mut(&mut self) -> Option<&mut Branching> {
        self.extension_mut().branching.as_mut()
    }

    /// Learns the cluster's branch, and whether its backups are proved, from the peers. Call it before each plan.
    ///
    /// Returns whether the store should be polled now, because its last listing may be of another history.
    pub fn track_branch(&mut self) -> bool {
        let Some(own) = self.state.place.filter(|_| state(self).is_some()) else { return false };
        let is_same_cluster = |node| {
            let theirs = self.peers.get(&node).and_then(|peer| peer.word.as_ref()?.place);
            theirs.is_some_and(|theirs| theirs.claim == own.claim)
        };
        let peers = || self.live_peer_details().filter(|(node, _)| is_same_cluster(*node)).map(|(_, details)| details);
        let gossiped_branch = peers().filter_map(|details| details.branch).max();
        let writers_verdict = peers().filter_map(|details| details.are_backups_proved).min();

        let has_new_branch = gossiped_branch > own_branch(self);
        if has_new_branch && own_branch(self).is_some() {
            self.forget_backups();
        }

        let is_writer = backup::is_writer(self);
        let is_confirmed = unconfirmed_revision(self).is_none();
        let Some(state) = self.branching_mut() else { return false };
        if has_new_branch {
            state.own = gossiped_branch;
            state.comparison = None;
            state.diverged_at = None;
        }

        if !is_writer {
            state.is_proved = writers_verdict.or(state.is_proved);
            state.proof = None;
        } else if state.is_outvoted {
            state.is_proved = Some(false);
        } else if state.proof.is_some() && is_confirmed {
            state.is_proved = Some(true);
        }
        has_new_branch
    }

    /// Records a read of the branch record that started at `at`.
    pub fn observe_branches(&mut self, record: StoredBranches, at: Moment) {
        let is_outdated = state(self).and_then(|state| state.record.as_ref()).is_some_and(|known| known.at > at);
        if is_outdated {
            return;
        }

        let was_live = is_live(self);
        let previous = live(self).map(|live| live.id);
        let current = live_in(self, &record).map(|live| live.id);
        let Some(state) = self.branching_mut() else { return };
        let has_lost_own = current < state.own;
        let replaced = state.record.replace(Seen { value: record, at }).map(|seen| seen.value.branches);
        let intact = replaced.filter(|_| previous == state.own);
        state.lost_record = intact.or(state.lost_record.take()).filter(|_| has_lost_own);

        let is_foreign = current > state.own;
        if is_foreign && current != previous {
            state.comparison = None;
        }
        if is_foreign && was_live {
            state.refute();
        }
    }

    /// Records whether the latest poll found two histories of one epoch, but no record that says which one is live.
    pub fn observe_missing_branches(&mut self, are_missing: bool) {
        self.extension_mut().lacks_branch_record = are_missing;
    }

    /// Records the result of [`Step::CompareBackups`](crate::decision::step::Step), which started at `at`.
    pub fn on_backups_compared(&mut self, mut comparison: BackupComparison, at: Moment) {
        self.observe_branches(comparison.record.clone(), at);
        if self.is_ambiguous(&comparison) {
            comparison.finding = Finding::Ambiguous(comparison.finding.revision());
        }
        let is_outdated = live(self).map(|live| live.id) > live_in(self, &comparison.record).map(|live| live.id);

        // A follower that saw the backups of a discarded history shrink expects a snapshot beyond etcd's revision.
        self.record_begins = self.record_begins.min(Some(comparison.etcd));

        let (now, has_branch) = (self.now, is_live(self));
        let Some(state) = self.branching_mut().filter(|_| !is_outdated) else { return };
        if comparison.finding.is_contradiction() {
            state.refute();
        } else if comparison.finding == Finding::Empty {
            state.is_proved.get_or_insert(true);
        }

        // A branch that cannot be written must keep its backoff, because each attempt scans etcd again.
        if has_branch && !comparison.finding.is_contradiction() {
            state.failure = None;
        }
        state.comparison = Some(Seen { value: comparison, at: now });
    }

    /// Returns whether the compared backups may mix two histories, which neither the store nor this process can tell apart.
    fn is_ambiguous(&self, comparison: &BackupComparison) -> bool {
        let BackupComparison { record, finding, highest_branch, .. } = comparison;
        let has_branched_backups = *finding != Finding::Empty && highest_branch.is_some();
        let is_lost = self.lineage().is_some_and(|lineage| record.branches.is_missing_for(lineage, *highest_branch));
        let is_remembered = state(self).is_some_and(|state| state.lost_record.is_some());

        has_branched_backups && is_lost && !is_remembered
    }

    /// Records that this process has added a branch to the record. Discard the polls of the store that are in flight.
    pub fn on_branch_begun(&mut self, branch: &Branch, record: StoredBranches) {
        if self.state.place.is_none_or(|own| (own.epoch, own.cluster) != (branch.epoch, branch.cluster)) {
            return;
        }
        let diverged_at = (branch.origin == Origin::Diverged).then_some(branch.reached);

        let was_superseded = own_branch(self).is_some_and(|own| Some(own) != branch.parent);
        let has_rewritten_record = state(self).is_some_and(|state| state.lost_record.is_some());
        if has_rewritten_record {
            // Without the record, the listings may have shown another history.
            self.forget_comparison();
        }
        if branch.is_fork() || was_superseded || has_rewritten_record {
            self.forget_backups();
            self.record_begins = diverged_at;
        }

        let now = self.now;
        let Some(state) = self.branching_mut() else { return };
        if let Some(comparison) = &mut state.comparison {
            comparison.value.record = record.clone();
            if branch.is_fork() {
                comparison.value.finding = Finding::Unknown(branch.from);
            }
        }
        state.own = Some(branch.id);
        state.record = Some(Seen { value: record, at: now });
        state.lost_record = None;
        state.diverged_at = diverged_at;
        state.failure = None;
    }

    /// What this process knows of the backups is about a history that it has left, until the next poll of the store.
    fn forget_backups(&mut self) {
        self.archived = None;
        self.upkeep.recorded = None;
        self.extension_mut().backup_loss = None;

        if let Some(state) = self.branching_mut() {
            state.awaits_listing = true;
        }
    }

    /// Records the end of a step that has no result of its own, or the error of any step.
    pub fn on_step_done(&mut self, result: Result<(), String>) {
        let now = self.now;
        let Some(state) = self.branching_mut() else { return };

        let count = state.failure.as_ref().map_or(0, |failure| failure.count).saturating_add(1);
        state.failure = result.err().map(|message| Failure { count, at: now, message });

        // The previous writer's proof does not cover backups that have stopped.
        if state.failure.is_some() && count >= PERSISTENT_FAILURES {
            state.refute();
        }
    }

    /// Records that a new branch was not written. The record may have changed, so the comparison is repeated.
    pub fn on_branch_refused(&mut self, error: String) {
        self.on_step_done(Err(error));
        self.forget_comparison();
    }

    /// Applies what an audit that started at `at` has found out about the checksums, and about other histories.
    pub fn observe_proof(&mut self, proof: Proof, has_other_history: bool, at: Moment) {
        let (now, etcd) = (self.now, self.status().map(|status| status.revision));
        let is_live = is_live(self);
        let Some(state) = self.branching_mut().filter(|_| is_live) else { return };

        // An audit from before the comparison may be about another history.
        let Some(comparison) = state.comparison.as_mut().filter(|seen| at >= seen.at) else { return };
        if comparison.value.finding.is_contradiction() {
            return;
        }

        state.has_other_history |= has_other_history;
        match proof {
            Proof::Holds(revision) => {
                state.proof = Some(Seen { value: revision, at });
                state.lacked_checksums_at = None;
            }
            Proof::LacksChecksums => {
                state.lacked_checksums_at = Some(at);
                state.refute();
            }
            Proof::Fails(revision) => {
                comparison.at = now;
                comparison.value.finding = Finding::Differs(revision);
                comparison.value.etcd = comparison.value.etcd.max(etcd.unwrap_or_default());
                state.refute();
            }
            Proof::NeedsComparison(revision) if revision > comparison.value.finding.revision() => {
                state.comparison = None;
            }
            Proof::NeedsComparison(_) | Proof::Inconclusive => {}
        }
    }

    /// Records the local member's result in a round of keyspace hashes.
    pub(crate) fn observe_own_hash(&mut self, agreed: Option<Revision>, is_outvoted: bool) {
        if let Some(state) = self.branching_mut() {
            state.agreed = state.agreed.max(agreed);
            state.is_outvoted = is_outvoted;
        }
    }

    /// A comparison holds only for the etcd process that it has read.
    pub(crate) fn forget_comparison(&mut self) {
        if let Some(state) = self.branching_mut() {
            state.comparison = None;
            state.proof = None;
            state.is_proved.take_if(|is_proved| *is_proved);
        }
    }
}

impl Branching {
    fn refute(&mut self) {
        self.is_proved = Some(false);
        self.proof = None;
    }
}
