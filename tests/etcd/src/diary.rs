//! Records each acknowledged write with its revision.

use std::collections::{BTreeMap, BTreeSet};

/// The etcd key prefix of all test writes.
pub(crate) const FOLDER: &str = "story/";

/// The acknowledged writes of a test.
#[derive(Debug, Default)]
pub(crate) struct Diary {
    next: u32,
    acked: BTreeMap<u32, i64>,
    newest: i64,
    went_back: Option<String>,
}

impl Diary {
    /// Allocates the number of the next write. Numbers are never reused, even if the write is not acknowledged.
    pub(crate) fn begin(&mut self) -> u32 {
        self.next += 1;
        self.next
    }

    pub(crate) fn key(write: u32) -> String {
        format!("{FOLDER}{write:06}")
    }

    /// Records an acknowledgement. Writes are sequential, so each must have a higher revision than all earlier ones
    /// (S9), whichever server handled it (S1).
    pub(crate) fn acknowledge(&mut self, write: u32, revision: i64) {
        if revision <= self.newest && self.went_back.is_none() {
            self.went_back = Some(format!("write {write} has revision {revision}, after {}", self.newest));
        }
        self.newest = self.newest.max(revision);
        self.acked.insert(write, revision);
    }

    /// Returns the highest acknowledged write number.
    pub(crate) fn last(&self) -> u32 {
        self.acked.last_key_value().map_or(0, |(write, _)| *write)
    }

    /// Returns the number of acknowledged writes.
    pub(crate) fn len(&self) -> usize {
        self.acked.len()
    }

    /// Returns the highest revision that a client has seen.
    pub(crate) fn newest(&self) -> i64 {
        self.newest
    }

    /// Describes the first write whose revision was not above all earlier ones.
    pub(crate) fn went_back(&self) -> Option<&str> {
        self.went_back.as_deref()
    }

    /// Returns the acknowledged writes that must still exist.
    pub(crate) fn acknowledged(&self) -> BTreeSet<u32> {
        self.acked.keys().copied().collect()
    }

    /// Allows the loss of the writes acknowledged so far whose revision is above `revision`.
    pub(crate) fn forgive_above(&mut self, revision: i64) {
        self.acked.retain(|_, acked| *acked <= revision);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_revision_is_reported_as_a_regression() {
        let mut diary = Diary::default();
        for revision in [2, 3, 5] {
            let write = diary.begin();
            diary.acknowledge(write, revision);
        }
        assert_eq!(diary.went_back(), None);
        let write = diary.begin();
        diary.acknowledge(write, 5);
        assert_eq!(diary.went_back(), Some("write 4 has revision 5, after 5"));
    }

    #[test]
    fn only_writes_above_the_given_revision_may_be_lost() {
        let mut diary = Diary::default();
        for revision in [2, 3, 5] {
            let write = diary.begin();
            diary.acknowledge(write, revision);
        }
        diary.forgive_above(3);
        assert_eq!(diary.acknowledged(), BTreeSet::from([1, 2]));
    }
}
