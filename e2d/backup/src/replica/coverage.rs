//! The ranges of revisions that a set of deltas holds.

use crate::delta::DeltaName;
use e2d_core::base::id::Revision;

/// Ranges that neither overlap nor touch, each with the revision before its first, and its last.
#[derive(Clone, Debug, Default)]
pub(super) struct Coverage(Vec<(Revision, Revision)>);

impl Coverage {
    pub(super) fn add(&mut self, &DeltaName { mut follows, mut last, .. }: &DeltaName) {
        self.0.retain(|&(start, end)| {
            let is_apart = end < follows || start > last;
            if !is_apart {
                (follows, last) = (follows.min(start), last.max(end));
            }
            is_apart
        });
        self.0.push((follows, last));
    }

    /// Returns the last revision that can be reached from `from` without a gap.
    pub(super) fn reach(&self, from: Revision) -> Revision {
        self.0.iter().find(|(start, end)| (start..end).contains(&&from)).map_or(from, |(_, end)| *end)
    }

    pub(super) fn contains(&self, name: &DeltaName) -> bool {
        self.reach(name.follows) >= name.last
    }
}
