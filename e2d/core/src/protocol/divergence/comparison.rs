//! Compares the voters' hashes and counts consecutive mismatches.

use super::report::HashReport;
use crate::base::id::{MemberId, NodeId, Revision};
use crate::base::quorum;
use crate::observe::HashAgreement;
use std::collections::{BTreeMap, BTreeSet};

/// How many consecutive mismatching rounds confirm that a member has diverged, or that no majority agrees.
const MISMATCH_THRESHOLD: u8 = 3;

/// The latest keyspace hash of each node, and the count of consecutive mismatches.
#[derive(Debug, Default)]
pub(super) struct Comparison {
    /// This node's latest hash.
    pub(super) mine: Option<HashReport>,
    peers: BTreeMap<NodeId, HashReport>,
    compared_in_round: BTreeMap<MemberId, u64>,
    mismatches: BTreeMap<MemberId, u8>,
    split_rounds: u8,
    last_split_round: u64,
}

impl Comparison {
    pub(super) fn receive(&mut self, node: NodeId, report: HashReport) {
        self.peers.insert(node, report);
    }

    pub(super) fn received(&self, node: NodeId) -> Option<&HashReport> {
        self.peers.get(&node)
    }

    /// Compares the voters' keyspace hashes with the majority's, and updates each member's count of consecutive
    /// mismatches. It may be called again as more hashes arrive, but counts each member only once per round.
    ///
    /// Returns `(peers that match, members that differ)` among those newly counted; only the second includes this node.
    /// Both are zero while no hash has a majority of all `voters`, including those without e2d.
    pub(super) fn compare(&mut self, own_member: MemberId, others: &[(MemberId, NodeId)], voters: usize) -> (u64, u64) {
        let Some(mine) = &self.mine else { return (0, 0) };
        let round = mine.round;

        let received = others.iter().filter_map(|(member, node)| Some((*member, self.peers.get(node)?)));
        let comparable =
            received.filter(|(_, report)| report.is_comparable(mine)).map(|(member, report)| (member, report.hash));
        let hashes: Vec<(MemberId, u32)> = std::iter::once((own_member, mine.hash)).chain(comparable).collect();

        let is_majority =
            |hash: u32| quorum::reached(hashes.iter().filter(|(_, other)| *other == hash).count(), voters);
        let Some(majority) = hashes.iter().map(|(_, hash)| *hash).find(|hash| is_majority(*hash)) else {
            // If every voter has reported and there is still no majority, count this round as split, once.
            let all_reported = hashes.len() == voters;
            if all_reported && self.last_split_round != round {
                self.split_rounds = self.split_rounds.saturating_add(1);
                self.last_split_round = round;
            }
            return (0, 0);
        };
        self.split_rounds = 0;

        // Forget the mismatches of members that have left.
        self.mismatches.retain(|member, _| *member == own_member || others.iter().any(|(listed, _)| listed == member));

        let mut equal = 0;
        let mut different = 0;
        for (member, hash) in &hashes {
            let previous_round = self.compared_in_round.insert(*member, round);
            if previous_round == Some(round) {
                continue;
            }

            if *hash == majority {
                if *member != own_member {
                    equal += 1;
                }
                self.mismatches.remove(member);
            } else {
                different += 1;
                let count = self.mismatches.entry(*member).or_default();
                *count = count.saturating_add(1);
            }
        }

        (equal, different)
    }

    /// Returns whether all `others` have reported a hash for the current round.
    pub(super) fn is_answered(&self, others: &[(MemberId, NodeId)]) -> bool {
        let answers =
            |mine: &HashReport, node| self.peers.get(node).is_some_and(|report| report.request() == mine.request());
        self.mine.as_ref().is_none_or(|mine| others.iter().all(|(_, node)| answers(mine, node)))
    }

    /// Returns the revision of the current round, if a member's hash was the majority's in it.
    pub(super) fn agreed_revision(&self, member: MemberId) -> Option<Revision> {
        let mine = self.mine.as_ref()?;
        let was_compared = self.compared_in_round.get(&member) == Some(&mine.round);
        (was_compared && !self.differs(member)).then_some(mine.revision)
    }

    /// Returns whether a member's hash differed from the majority's when it was last compared.
    pub(super) fn differs(&self, member: MemberId) -> bool {
        self.mismatches.contains_key(&member)
    }

    pub(super) fn has_mismatch(&self) -> bool {
        self.split_rounds > 0 || !self.mismatches.is_empty()
    }

    pub(super) fn agreement(
        &self,
        own: MemberId,
        others: &[(MemberId, NodeId)],
        voters: usize,
        alarm: bool,
    ) -> HashAgreement {
        let diverged =
            self.mismatches.iter().filter(|(_, count)| **count >= MISMATCH_THRESHOLD).map(|(member, _)| *member);
        let round = self.mine.as_ref().map(|mine| mine.round);
        let was_compared = |member: MemberId| round.is_some() && self.compared_in_round.get(&member).copied() == round;
        let all = std::iter::once(own).chain(others.iter().map(|(member, _)| *member)).all(was_compared);
        HashAgreement {
            revision: self.mine.as_ref().map_or(Revision(0), |mine| mine.revision),
            strays: diverged.collect::<BTreeSet<MemberId>>(),
            is_split: self.split_rounds >= MISMATCH_THRESHOLD,
            // A voter without e2d was not compared.
            is_whole: all && others.len() + 1 == voters && !self.has_mismatch(),
            alarm,
        }
    }

    /// Discards the mismatch counts when this node is not the leader.
    pub(super) fn reset(&mut self) {
        *self = Self { mine: self.mine.take(), peers: std::mem::take(&mut self.peers), ..Self::default() };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::id::Nonce;

    const ME: MemberId = MemberId(1);
    const OTHERS: [(MemberId, NodeId); 2] = [(MemberId(2), NodeId(20)), (MemberId(3), NodeId(30))];

    fn report(round: u64, compacted: i64, hash: u32) -> HashReport {
        let etcd = "3.6.16".to_owned();
        HashReport { claim: Nonce(1), round, etcd, revision: Revision(10), compacted: Revision(compacted), hash }
    }

    /// Runs one round in which the local member and its two peers report these hashes.
    fn round(comparison: &mut Comparison, round: u64, hashes: [u32; 3]) -> HashAgreement {
        comparison.mine = Some(report(round, 1, hashes[0]));
        comparison.receive(NodeId(20), report(round, 1, hashes[1]));
        comparison.receive(NodeId(30), report(round, 1, hashes[2]));
        comparison.compare(ME, &OTHERS, 3);
        assert_eq!(comparison.compare(ME, &OTHERS, 3), (0, 0), "each member is compared only once per round");
        comparison.agreement(ME, &OTHERS, 3, false)
    }

    /// S6: any member counts as diverged after three consecutive mismatches, and one match clears it.
    #[test]
    fn three_consecutive_mismatches_mark_a_member_diverged() {
        for (diverged, hashes) in [(1, [9, 7, 7]), (2, [7, 9, 7]), (3, [7, 7, 9])] {
            let mut comparison = Comparison::default();
            assert!(round(&mut comparison, 1, hashes).strays.is_empty());
            assert!(round(&mut comparison, 2, hashes).strays.is_empty(), "two mismatches are below the threshold");
            assert_eq!(round(&mut comparison, 3, hashes).strays, [MemberId(diverged)].into());
            let agreement = round(&mut comparison, 4, [7, 7, 7]);
            assert!(agreement.strays.is_empty() && agreement.is_whole);
            assert!(round(&mut comparison, 5, hashes).strays.is_empty(), "a match resets the mismatch count");
        }
    }

    /// S3: with three different hashes, no member counts as diverged, so none is removed.
    #[test]
    fn no_member_is_diverged_without_a_majority_hash() {
        let mut comparison = Comparison::default();
        assert!(!round(&mut comparison, 1, [7, 8, 9]).is_split);
        assert!(!round(&mut comparison, 2, [7, 8, 9]).is_split);
        let agreement = round(&mut comparison, 3, [7, 8, 9]);
        assert!(agreement.is_split && agreement.strays.is_empty() && !agreement.is_whole);
    }

    /// A voter without e2d sends no hash, but still counts in the size of the majority.
    #[test]
    fn majority_is_counted_over_all_voters() {
        let mut comparison = Comparison { mine: Some(report(1, 1, 7)), ..Comparison::default() };
        comparison.receive(NodeId(20), report(1, 1, 7));
        assert_eq!(comparison.compare(ME, &OTHERS[..1], 5), (0, 0));
        assert_eq!(comparison.compare(ME, &OTHERS[..1], 3), (1, 0));
        assert!(
            !comparison.agreement(ME, &OTHERS[..1], 3, true).is_whole,
            "the voter without a hash may have diverged"
        );
    }

    #[test]
    fn incomparable_hashes_are_ignored() {
        let mut comparison = Comparison { mine: Some(report(5, 5, 7)), ..Comparison::default() };
        let other_cluster = HashReport { claim: Nonce(2), ..report(5, 5, 9) };
        let upgraded = HashReport { etcd: "3.7.3".to_owned(), ..report(5, 5, 9) };
        for received in [report(4, 5, 9), report(5, 4, 9), other_cluster, upgraded] {
            comparison.receive(NodeId(20), received);
            assert_eq!(comparison.compare(ME, &OTHERS, 3), (0, 0));
            assert!(
                !comparison.agreement(ME, &OTHERS, 3, false).is_whole,
                "an incomparable hash does not count as compared"
            );
        }
        comparison.receive(NodeId(20), HashReport::decode(&report(5, 5, 7).encode()).unwrap());
        assert_eq!(comparison.compare(ME, &OTHERS, 3), (1, 0), "two of three are a majority");
    }

    #[test]
    fn removing_a_member_clears_its_mismatches() {
        let mut comparison = Comparison::default();
        for n in [1, 2, 3] {
            round(&mut comparison, n, [7, 9, 7]);
        }
        comparison.mine = Some(report(4, 1, 7));
        comparison.receive(NodeId(30), report(4, 1, 7));
        comparison.compare(ME, &OTHERS[1..], 2);
        let agreement = comparison.agreement(ME, &OTHERS[1..], 2, true);
        assert!(agreement.strays.is_empty() && agreement.is_whole && agreement.alarm);
    }
}
