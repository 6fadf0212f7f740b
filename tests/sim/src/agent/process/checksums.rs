//! Models the running checksum of the connected member, and the comparison of its hash with the other members'.

use super::Process;
use crate::agent::etcd::MEMBERS;
use crate::agent::store::RestorePoint;
use crate::agent::{Mutant, Sim};
use e2d_agent::continuity::Discontinuity;
use e2d_agent::{Checkpoint, HashRound};
use e2d_core::base::id::Revision;
use e2d_core::observe::Proof;
use std::time::Duration;

const HASH_INTERVAL: Duration = Duration::from_mins(5);
const HASH_RETRY_DELAY: Duration = Duration::from_secs(10);

/// The result of one scan of all keys, which a watch keeps current.
#[derive(Clone, Copy, Debug)]
pub(super) struct Index {
    since: Revision,
    /// Whether the member was corrupt at the time of the scan.
    pub(super) is_corrupt: bool,
}

impl Process {
    /// Returns the index if it has the checksum of a revision.
    pub(super) fn index_at(&self, revision: Revision) -> Option<Index> {
        self.connection?.index.filter(|index| index.since <= revision)
    }

    /// Returns the connected member's checksum at a revision, and scans its keys if the index lacks that.
    pub(super) fn checksum_at(&mut self, sim: &Sim, revision: Revision) -> Result<Checkpoint, Discontinuity> {
        self.check_revision(sim, revision)?;
        let cluster = &sim.clusters[self.cluster(sim)];

        let known = self.index_at(revision);
        let connection = self.connection.as_mut().ok_or(Discontinuity::Behind(revision))?;
        let scanned = Index { since: revision, is_corrupt: cluster.members[connection.member].is_corrupt };
        let index = connection.index.insert(known.unwrap_or(scanned));
        Ok(sim.histories.checkpoint(sim.histories.at(cluster.keys, revision), index.is_corrupt))
    }

    /// Fails unless the index or etcd has a revision.
    pub(super) fn check_revision(&self, sim: &Sim, revision: Revision) -> Result<(), Discontinuity> {
        let cluster = &sim.clusters[self.cluster(sim)];
        if revision > cluster.keys.revision {
            return Err(Discontinuity::Behind(revision));
        }
        if revision < cluster.compacted && self.index_at(revision).is_none() {
            return Err(Discontinuity::Compacted(revision));
        }
        Ok(())
    }

    /// Holds the checksums of a restore point against each other, and the last one against etcd's.
    pub(super) fn prove(&self, sim: &Sim, point: &RestorePoint) -> Proof {
        let revision = point.keys.revision;
        let is_unchecked = sim.is(Mutant::SnapshotsAreNotProved);
        if point.is_mixed || (point.has_mixed_sources && !is_unchecked) {
            return Proof::Fails(revision);
        }

        // The process cannot read an etcd that it has lost.
        let etcd = sim.clusters[self.cluster(sim)].keys;
        let is_own_snapshot = self.agent.world.archived.is_some_and(|taken| taken.value == revision);
        match self.index_at(revision) {
            _ if self.serving_member(sim).is_none() => Proof::Inconclusive,
            _ if revision > etcd.revision => Proof::NeedsComparison(revision),
            Some(index) if index.is_corrupt != point.base.is_corrupt && !is_unchecked => Proof::Fails(revision),
            Some(_) if !sim.histories.contains(etcd, point.keys) => Proof::Fails(revision),
            Some(_) => Proof::Holds(revision),
            None if is_own_snapshot => Proof::Holds(revision),
            None => Proof::Inconclusive,
        }
    }

    pub(super) fn request_hashes(&mut self, sim: &Sim) {
        if let Some(connection) = self.connection.as_mut().filter(|_| sim.setup.has_all_endpoints) {
            (connection.hashes, connection.hashes_due_at) = (HashRound::Pending, sim.now() + 2 * sim.scan_time());
        }
    }

    pub(super) fn compare_hashes(&mut self, sim: &Sim) {
        let (now, cluster) = (sim.now(), &sim.clusters[self.cluster(sim)]);
        let is_due = |due_at| sim.setup.has_all_endpoints && now >= due_at;
        let Some(connection) = self.connection.as_mut().filter(|connection| is_due(connection.hashes_due_at)) else {
            return;
        };

        let asks_others = !sim.is(Mutant::HashesAreNotCompared) && !sim.is(Mutant::OneMemberDecides);
        let can_compare = asks_others && (0..MEMBERS).all(|member| cluster.serves(member));
        let (hashes, delay) = match cluster.members[connection.member].is_corrupt {
            _ if !can_compare => (HashRound::Undecided, HASH_RETRY_DELAY),
            true => (HashRound::Outvoted, HASH_INTERVAL),
            false => (HashRound::Confirmed(cluster.keys.revision), HASH_INTERVAL),
        };
        (connection.hashes, connection.hashes_due_at) = (hashes, now + delay);
    }
}
