//! Bootstrap votes, for clusters without a backup store.
//!
//! A proposal is a round number and exactly N nodes, made by the lowest of them. An empty node votes durably, in
//! increasing rounds, never after starting etcd, and only for sets that include a majority of each set it voted for
//! before. It starts once every node in the set has voted. With fewer than 2N nodes, two sets therefore cannot both
//! reach quorum (ADR 0004). The tests show that weaker rules fail.

use crate::base::id::{Digest, LineageId, NodeId, Nonce};
use crate::base::quorum::majority;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// A durable vote to bootstrap a cluster with exactly these nodes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BootstrapVote {
    /// Starts at 1 and increases with each proposal.
    pub round: u64,
    /// The initial members, in ascending order.
    pub founders: BTreeSet<NodeId>,
}

impl BootstrapVote {
    /// Returns whether a node that has cast the `earlier` votes may cast this one.
    #[must_use]
    pub fn may_follow(&self, earlier: &[Self]) -> bool {
        let shares_majority = |set: &BTreeSet<NodeId>| set.intersection(&self.founders).count() >= majority(set.len());
        earlier.iter().all(|vote| vote.round < self.round && shares_majority(&vote.founders))
    }

    /// Returns the lineage ID and claim nonce of the cluster that this proposal bootstraps once all its nodes have
    /// voted. Two proposals never share either.
    #[must_use]
    pub fn bootstrap_ids(&self) -> (LineageId, Nonce) {
        let mut bytes = b"e2d vow 1".to_vec();
        bytes.extend(self.round.to_be_bytes());
        self.founders.iter().for_each(|node| bytes.extend(node.0.to_be_bytes()));
        let digest = Digest::of(&bytes).0;
        let half = |range: std::ops::Range<usize>| digest[range].iter().fold(0u128, |n, &b| n << 8 | u128::from(b));
        (LineageId(half(0..16)), Nonce(half(16..32)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(nodes: &[u64]) -> BTreeSet<NodeId> {
        nodes.iter().copied().map(NodeId).collect()
    }

    /// For each node: the proposals that it voted for, oldest first, and whether it started etcd for the last one.
    type Nodes = [(Vec<usize>, bool); 5];

    /// Explores every order in which five nodes can vote and start etcd, and returns whether two proposals can both get
    /// a majority of started nodes. `allowed(next, earlier)` decides whether one vote may follow another.
    fn can_split(proposals: &[BootstrapVote], allowed: impl Fn(&BootstrapVote, &BootstrapVote) -> bool) -> bool {
        let members: Vec<Vec<usize>> =
            proposals.iter().map(|vote| vote.founders.iter().map(|node| node.0 as usize - 1).collect()).collect();
        let mut seen: BTreeSet<Nodes> = BTreeSet::new();
        let mut todo: Vec<Nodes> = vec![Nodes::default()];
        while let Some(world) = todo.pop() {
            if !seen.insert(world.clone()) {
                continue;
            }
            let started =
                |p: usize| members[p].iter().filter(|&&d| world[d].1 && world[d].0.last() == Some(&p)).count();
            if (0..proposals.len()).filter(|&p| started(p) >= majority(3)).count() > 1 {
                return true;
            }
            for (p, vote) in proposals.iter().enumerate() {
                let complete = members[p].iter().all(|&disk| world[disk].0.contains(&p));
                for &disk in members[p].iter().filter(|&&disk| !world[disk].1) {
                    let votes = &world[disk].0;
                    let may = !votes.contains(&p) && votes.iter().all(|&earlier| allowed(vote, &proposals[earlier]));
                    let mut next = world.clone();
                    if votes.last() == Some(&p) {
                        next[disk].1 = complete;
                    } else if may {
                        next[disk].0.push(p);
                    }
                    todo.push(next);
                }
            }
        }
        false
    }

    fn proposals(sets: [&[u64]; 3]) -> Vec<BootstrapVote> {
        (1..=2).flat_map(|round| sets.map(|nodes| BootstrapVote { round, founders: set(nodes) })).collect()
    }

    /// S1: without a backup store and with fewer than 2N nodes, at most one proposal reaches quorum.
    #[test]
    fn no_two_proposals_can_both_reach_quorum() {
        let shared_pair = proposals([&[1, 2, 3], &[1, 2, 4], &[1, 2, 5]]);
        let chain = proposals([&[1, 2, 3], &[2, 3, 4], &[3, 4, 5]]);
        let rule = |next: &BootstrapVote, earlier: &BootstrapVote| next.may_follow(std::slice::from_ref(earlier));
        assert!(!can_split(&shared_pair, rule));
        assert!(!can_split(&chain, rule));
    }

    /// Both conditions of the voting rule are needed: with only one, the same search finds a split brain.
    #[test]
    fn either_voting_condition_alone_allows_split_brain() {
        let chain = proposals([&[1, 2, 3], &[2, 3, 4], &[3, 4, 5]]);
        assert!(can_split(&chain, |next, earlier| earlier.round < next.round));
        let shared_pair = proposals([&[1, 2, 3], &[1, 2, 4], &[1, 2, 5]]);
        assert!(can_split(&shared_pair, |next, earlier| next.founders.intersection(&earlier.founders).count() >= 2));
    }

    #[test]
    fn each_proposal_gets_distinct_ids() {
        let a = BootstrapVote { round: 1, founders: set(&[1, 2, 3]) };
        let b = BootstrapVote { round: 2, founders: set(&[1, 2, 3]) };
        let c = BootstrapVote { round: 1, founders: set(&[1, 2, 4]) };
        assert_ne!(a.bootstrap_ids(), b.bootstrap_ids());
        assert_ne!(a.bootstrap_ids().0, c.bootstrap_ids().0);
    }
}
