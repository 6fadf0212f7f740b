//! Computes how far a chain of deltas reaches, from their names.

use super::DeltaName;
use e2d_core::base::id::Revision;

/// A gapless sequence of deltas that starts at a revision.
///
/// During a leadership change, two writers may upload overlapping deltas with different boundaries. They hold the same
/// changes, so any path through them is equivalent. A chain uses the fewest deltas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chain {
    /// The deltas, in order. Each starts at or before the end of the previous one.
    pub segments: Vec<DeltaName>,
    /// The last revision covered, or the starting revision if there are no deltas.
    pub reaches: Revision,
}

impl Chain {
    /// Finds a chain from `from` to `wanted`, or up to the first gap. `names` may be in any order.
    #[must_use]
    pub fn find(mut names: Vec<DeltaName>, from: Revision, wanted: Revision) -> Self {
        names.sort_unstable_by_key(|name| name.follows);
        let mut chain = Self { segments: Vec::new(), reaches: from };
        let mut names = names.into_iter().peekable();
        while chain.reaches < wanted {
            // Among the deltas that connect, pick the one that reaches furthest.
            let mut best: Option<DeltaName> = None;
            while let Some(name) = names.next_if(|name| name.follows <= chain.reaches) {
                best = best.filter(|best| best.last >= name.last).or(Some(name));
            }
            let Some(best) = best.filter(|best| best.last > chain.reaches) else { break };
            chain.reaches = best.last;
            chain.segments.push(best);
        }
        chain
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::delta::Stream;
    use e2d_core::base::id::{ClusterId, Epoch, Nonce};
    use proptest::prelude::*;

    fn delta((follows, last): (i64, i64)) -> DeltaName {
        let stream = Stream { epoch: Epoch(1), cluster: ClusterId(1) };
        let (follows, last) = (Revision(follows), Revision(last));
        DeltaName { stream, last, follows, written_at: 0, writer: Nonce(1), encrypted: false }
    }

    fn reach(names: &[(i64, i64)], from: i64) -> i64 {
        Chain::find(names.iter().copied().map(delta).collect(), Revision(from), Revision(i64::MAX)).reaches.0
    }

    #[test]
    fn chain_ends_at_a_gap() {
        assert_eq!(reach(&[(10, 12), (12, 15), (16, 20)], 10), 15);
        assert_eq!(reach(&[(10, 12), (12, 15), (13, 20)], 11), 20);
        assert_eq!(reach(&[(10, 12)], 9), 9);
        assert_eq!(reach(&[(10, 12)], 30), 30);
    }

    proptest! {
        /// For any set of deltas, the chain covers every revision up to the first one that no delta has.
        #[test]
        fn chain_extends_to_the_first_gap(
            names in prop::collection::vec((0_i64..40, 1_i64..8).prop_map(|(follows, more)| (follows, follows + more)), 0..30),
            from in 0_i64..40,
        ) {
            let mut expected = from;
            while names.iter().any(|(follows, last)| (*follows..*last).contains(&expected)) {
                expected += 1;
            }
            prop_assert_eq!(reach(&names, from), expected);
            let chain = Chain::find(names.into_iter().map(delta).collect(), Revision(from), Revision(i64::MAX));
            let mut at = Revision(from);
            for name in chain.segments {
                prop_assert!(name.follows <= at && name.last > at);
                at = name.last;
            }
        }
    }
}
