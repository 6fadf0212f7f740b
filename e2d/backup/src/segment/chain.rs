//! Computes how far a chain of deltas reaches, from their names.

use super::SegmentName;
use e2d_core::id::Revision;

/// Segments that lead on from a revision without a gap.
///
/// Two writers may have written at one time, when leadership went over, and one of them in portions that begin or end elsewhere. All of them
/// hold the same changes, so that any way through is as good as any other; this is the one with the fewest segments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chain {
    /// The segments, in order. Each begins at or before the end of the one before.
    pub segments: Vec<SegmentName>,
    /// The last revision that they lead to; where there are none, the one from which they should lead.
    pub reaches: Revision,
}

impl Chain {
    /// Finds the way from a revision, through segments in any order, to the one that is wanted or as far as it goes.
    #[must_use]
    pub fn find(mut names: Vec<SegmentName>, from: Revision, wanted: Revision) -> Self {
        names.sort_unstable_by_key(|name| name.follows);
        let mut chain = Self { segments: Vec::new(), reaches: from };
        let mut names = names.into_iter().peekable();
        while chain.reaches < wanted {
            // Of those that can go on from here, the one that leads furthest.
            let mut best: Option<SegmentName> = None;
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
    use crate::segment::Stream;
    use e2d_core::id::{ClusterId, Epoch, Nonce};
    use proptest::prelude::*;

    fn segment((follows, last): (i64, i64)) -> SegmentName {
        let stream = Stream { epoch: Epoch(1), cluster: ClusterId(1) };
        let (follows, last) = (Revision(follows), Revision(last));
        SegmentName { stream, last, follows, written_at: 0, writer: Nonce(1), encrypted: false }
    }

    fn reach(names: &[(i64, i64)], from: i64) -> i64 {
        Chain::find(names.iter().copied().map(segment).collect(), Revision(from), Revision(i64::MAX)).reaches.0
    }

    #[test]
    fn a_gap_ends_it() {
        assert_eq!(reach(&[(10, 12), (12, 15), (16, 20)], 10), 15);
        assert_eq!(reach(&[(10, 12), (12, 15), (13, 20)], 11), 20);
        assert_eq!(reach(&[(10, 12)], 9), 9);
        assert_eq!(reach(&[(10, 12)], 30), 30);
    }

    proptest! {
        /// Whatever lies there: each revision up to the end is in some segment of the way, and the next one in none that it could take.
        #[test]
        fn it_goes_as_far_as_there_is_no_gap(
            names in prop::collection::vec((0_i64..40, 1_i64..8).prop_map(|(follows, more)| (follows, follows + more)), 0..30),
            from in 0_i64..40,
        ) {
            let mut expected = from;
            while names.iter().any(|(follows, last)| (*follows..*last).contains(&expected)) {
                expected += 1;
            }
            prop_assert_eq!(reach(&names, from), expected);
            let chain = Chain::find(names.into_iter().map(segment).collect(), Revision(from), Revision(i64::MAX));
            let mut at = Revision(from);
            for name in chain.segments {
                prop_assert!(name.follows <= at && name.last > at);
                at = name.last;
            }
        }
    }
}
