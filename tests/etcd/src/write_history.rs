//! Records each acknowledged write with its revision.

use std::collections::{BTreeMap, BTreeSet};

/// The etcd key prefix of all test writes.
pub(crate) const KEY_PREFIX: &str = "story/";

#[derive(Debug, Default)]
pub(crate) struct WriteHistory {
    next: u32,
    acked: BTreeMap<u32, i64>,
    latest_revision: i64,
    regression: Option<String>,
}

impl WriteHistory {
    /// Allocates the number of the next write. Numbers are never reused, even if the write is not acknowledged.
    pub(crate) fn next_write(&mut self) -> u32 {
        self.next += 1;
        self.next
    }

    pub(crate) fn key(write: u32) -> String {
        format!("{KEY_PREFIX}{write:06}")
    }

    /// Records an acknowledgement. Writes are sequential, so each must have a higher revision than all earlier ones
    /// (S9), whichever server handled it (S1).
    pub(crate) fn acknowledge(&mut self, write: u32, revision: i64) {
        if revision <= self.latest_revision && self.regression.is_none() {
            self.regression = Some(format!("write {write} has revision {revision}, after {}", self.latest_revision));
        }
        self.latest_revision = self.latest_revision.max(revision);
        self.acked.insert(write, revision);
    }

    /// Returns the highest acknowledged write number.
    pub(crate) fn last(&self) -> u32 {
        self.acked.last_key_value().map_or(0, |(write, _)| *write)
    }

    pub(crate) fn len(&self) -> usize {
        self.acked.len()
    }

    /// Returns the highest revision that a client has seen.
    pub(crate) fn latest_revision(&self) -> i64 {
        self.latest_revision
    }

    /// Describes the first write whose revision was not above all earlier ones.
    pub(crate) fn revision_regression(&self) -> Option<&str> {
        self.regression.as_deref()
    }

    /// Returns the acknowledged writes that must still exist.
    pub(crate) fn acknowledged(&self) -> BTreeSet<u32> {
        self.acked.keys().copied().collect()
    }

    /// Allows the loss of the writes acknowledged so far whose revision is above `revision`.
    pub(crate) fn allow_loss_above(&mut self, revision: i64) {
        self.acked.retain(|_, acked| *acked <= revision);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_revision_is_reported_as_a_regression() {
        let mut history = WriteHistory::default();
        for revision in [2, 3, 5] {
            let write = history.next_write();
            history.acknowledge(write, revision);
        }
        assert_eq!(history.revision_regression(), None);
        let write = history.next_write();
        history.acknowledge(write, 5);
        assert_eq!(history.revision_regression(), Some("write 4 has revision 5, after 5"));
    }

    #[test]
    fn only_writes_above_the_given_revision_may_be_lost() {
        let mut history = WriteHistory::default();
        for revision in [2, 3, 5] {
            let write = history.next_write();
            history.acknowledge(write, revision);
        }
        history.allow_loss_above(3);
        assert_eq!(history.acknowledged(), BTreeSet::from([1, 2]));
    }
}
