//! Models etcd as an agent sees it. A restore or a copy starts a branch in a tree of histories.

use e2d_agent::Checkpoint;
use e2d_core::base::id::{ClusterId, MemberId, Revision};
use e2d_core::base::time::Moment;
use e2d_core::state::checksum::Checksum;
use e2d_core::state::epoch_log::Position;
use std::collections::VecDeque;
use std::time::Duration;

/// A restore with the same flags keeps the IDs, and so does a copy.
pub(super) const CLUSTER_ID: ClusterId = ClusterId(0xc1);
pub(super) const MEMBERS: usize = 3;

const BUMP: i64 = 1_000_000_000;
/// How far back the times of writes are known.
const MEMORY: Duration = Duration::from_mins(10);

/// The state of etcd's keys.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Keys {
    history: usize,
    pub(super) revision: Revision,
}

/// The state that each history branched from; `None` for one that began empty.
#[derive(Default)]
pub(super) struct Histories(Vec<Option<Keys>>);

impl Histories {
    fn branch(&mut self, from: Option<Keys>) -> Keys {
        self.0.push(from);
        Keys { history: self.0.len() - 1, revision: from.map_or(Revision(1), |keys| keys.revision) }
    }

    /// Returns the state that `keys` had at an earlier revision. Equal results are the same keys.
    pub(super) fn at(&self, keys: Keys, revision: Revision) -> Keys {
        match self.0[keys.history] {
            Some(parent) if revision <= parent.revision => self.at(parent, revision),
            _ => Keys { revision, ..keys },
        }
    }

    /// Returns whether `later` has every write of `earlier`.
    pub(super) fn contains(&self, later: Keys, earlier: Keys) -> bool {
        later.revision >= earlier.revision && self.at(later, earlier.revision) == self.at(earlier, earlier.revision)
    }

    /// Returns the checksum that a member has for a state.
    pub(super) fn checkpoint(&self, keys: Keys, is_corrupt: bool) -> Checkpoint {
        let Keys { history, revision } = self.at(keys, keys.revision);
        Checkpoint { revision, checksum: Checksum((history as u64) << 1 | u64::from(is_corrupt)) }
    }
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Member {
    /// It has no quorum, and its watches stall without an error.
    pub(super) is_partitioned: bool,
    /// An old value has rotted. Its snapshots and reads show that, but its watches don't.
    pub(super) is_corrupt: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Cluster {
    pub(super) is_running: bool,
    pub(super) is_idle: bool,
    /// When the cluster last stopped, which ends all connections.
    pub(super) stopped_at: Moment,
    pub(super) members: [Member; MEMBERS],
    pub(super) keys: Keys,
    pub(super) compacted: Revision,
    index: u64,
    /// When each recent revision was reached.
    writes: VecDeque<(Moment, Revision)>,
}

pub(super) fn member_id(member: usize) -> MemberId {
    MemberId(member as u64 + 1)
}

impl Cluster {
    pub(super) fn new(histories: &mut Histories, now: Moment) -> Self {
        let mut cluster = Self { is_running: true, ..Self::default() };
        cluster.restore(histories, None, false, now);
        // The cluster is older than its agents.
        (cluster.keys.revision, cluster.index) = (Revision(50_000), 60_000);
        cluster
    }

    pub(super) fn position(&self) -> Position {
        Position::new(self.keys.revision, self.index)
    }

    pub(super) fn serves(&self, member: usize) -> bool {
        self.is_running && !self.members[member].is_partitioned
    }

    /// Adds revisions, and compacts those that are older than `compaction_age`.
    pub(super) fn write(&mut self, count: u16, compaction_age: Duration, now: Moment) {
        if !self.is_running || self.is_idle {
            return;
        }
        self.keys.revision.0 += i64::from(count);
        self.index += u64::from(count);
        self.writes.push_back((now, self.keys.revision));

        while self.writes.get(1).is_some_and(|(at, _)| now.since(*at) > MEMORY) {
            self.writes.pop_front();
        }
        self.compacted = self.compacted.max(self.keys_at(now - compaction_age).revision);
    }

    pub(super) fn keys_at(&self, time: Moment) -> Keys {
        let written = self.writes.partition_point(|(at, _)| *at <= time);
        let revision = self.writes.get(written.saturating_sub(1)).map_or(Revision(1), |(_, revision)| *revision);
        Keys { revision, ..self.keys }
    }

    pub(super) fn stop(&mut self, now: Moment) {
        (self.is_running, self.stopped_at) = (false, now);
    }

    /// Replaces the data, as `etcdutl snapshot restore` does. `None` empties the cluster.
    pub(super) fn restore(&mut self, histories: &mut Histories, from: Option<Keys>, has_bump: bool, now: Moment) {
        self.keys = histories.branch(from);
        self.writes = VecDeque::from([(Moment::default(), self.keys.revision)]);
        self.compacted = self.compacted.min(self.keys.revision);
        self.index = 10;

        if has_bump {
            self.keys.revision.0 += BUMP;
            self.compacted = self.keys.revision;
            self.writes.push_back((now, self.keys.revision));
        }
    }

    /// Returns a cluster that runs on a copy of this one's disks.
    pub(super) fn clone_disks(&self, histories: &mut Histories) -> Self {
        let keys = histories.branch(Some(self.keys));
        Self { keys, is_running: true, members: Default::default(), ..self.clone() }
    }
}
