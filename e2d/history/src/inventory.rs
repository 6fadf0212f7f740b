//! Decides from the names of the backups which of them hold a past state or a range of changes. Does no I/O.
//!
//! A snapshot holds etcd's own history since its last compaction, so it can stand in for missing deltas.

use super::HistoryError;
use super::clock::{self, Backup};
use e2d_backup::delta::{Chain, DeltaName, Stream};
use e2d_core::base::id::{Epoch, Revision, SnapshotId};
use e2d_core::state::lineage::Source;
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// A delta's time is rounded up, so a time that was just printed can be this far in the future.
const ROUNDING: SignedDuration = SignedDuration::from_secs(1);

#[derive(Clone, Copy, Debug)]
pub(super) struct Snapshot {
    pub(super) id: SnapshotId,
    pub(super) stream: Stream,
    pub(super) revision: Revision,
    /// The snapshot has every change after this revision.
    pub(super) compacted: Revision,
    pub(super) raft_index: u64,
    /// Whether it was taken from a stopped member, at the end of an epoch.
    pub(super) is_final: bool,
    pub(super) time: Timestamp,
}

/// The last revision of a backup, and the backup's time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Point {
    pub revision: Revision,
    pub time: Timestamp,
}

impl From<&Backup> for Point {
    fn from(backup: &Backup) -> Self {
        Self { revision: backup.revision, time: backup.time }
    }
}

/// Where the log finds the revisions after `after`, up to `until`.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Step {
    pub(super) after: Revision,
    pub(super) until: Revision,
    pub(super) origin: Origin,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Origin {
    /// Deltas, with their stored sizes.
    Deltas(Vec<(DeltaName, u64)>),
    /// The snapshot with this index.
    Snapshot(usize),
    /// A cluster restore skipped these revisions. `time` is that of the first backup after it.
    Restore {
        restored: Revision,
        time: Timestamp,
    },
    Gap,
}

#[derive(Debug, Default)]
pub(super) struct Inventory {
    /// Oldest first.
    pub(super) snapshots: Vec<Snapshot>,
    /// The deltas that have been listed, with their stored sizes.
    pub(super) deltas: BTreeMap<DeltaName, u64>,
    /// What each epoch was restored from.
    pub(super) sources: BTreeMap<Epoch, Source>,
    /// Retention has deleted no backup from this time on.
    pub(super) retained_since: Timestamp,
    /// A position that the cluster is known to have reached, even if no readable backup has it.
    pub(super) known_position: Option<(Epoch, Revision)>,
}

impl Inventory {
    pub(super) fn streams(&self) -> BTreeSet<Stream> {
        self.snapshots.iter().map(|snapshot| snapshot.stream).collect()
    }

    pub(super) fn latest(&self) -> Result<Point, HistoryError> {
        match self.backups().last() {
            Some(last) if self.is_contiguous(last, None) => Ok(last.into()),
            last => Err(self.not_covered("the latest state".into(), last.map_or(Revision(0), |last| last.revision))),
        }
    }

    /// Returns the last backup up to `time`, unless changes that are in no delta may have been made in between.
    pub(super) fn point_at(&self, time: Timestamp, now: Timestamp) -> Result<Point, HistoryError> {
        if time.duration_since(now) > ROUNDING {
            return Err(self.not_covered(format!("{time:.0}, which is in the future"), super::END));
        }
        let backups = self.backups();
        let written = clock::until(&backups, time, now).map_err(|ambiguity| HistoryError::Clock { time, ambiguity })?;
        match written.last() {
            Some(last) if last.time == time || self.is_contiguous(last, backups.get(written.len())) => Ok(last.into()),
            last => Err(self.not_covered(format!("{time:.0}"), last.map_or(Revision(0), |last| last.revision))),
        }
    }

    /// Returns the indexes of the snapshots from which the keys at a revision can be read, best first.
    pub(super) fn bases(&self, revision: Revision) -> Result<Vec<usize>, HistoryError> {
        let earlier = self.snapshots.iter().rposition(|snapshot| snapshot.revision <= revision);
        let earlier = earlier.filter(|index| {
            let snapshot = &self.snapshots[*index];
            self.chain(snapshot.stream, snapshot.revision, revision).reaches >= revision
        });
        let bases: Vec<usize> = earlier.into_iter().chain(self.snapshot_with_changes_after(revision)).collect();
        if bases.is_empty() { Err(self.not_covered(format!("revision {revision}"), revision)) } else { Ok(bases) }
    }

    /// Returns the start of the latest range of changes that has no gap.
    pub(super) fn log_start(&self) -> Revision {
        let first = self.deltas.keys().map(|name| name.follows).min();
        let first = first.or(self.snapshots.last().map(|snapshot| snapshot.revision)).unwrap_or_default();
        self.steps(first).iter().rfind(|step| step.origin == Origin::Gap).map_or(first, |gap| gap.until)
    }

    /// Plans how to read every change after a revision.
    pub(super) fn steps(&self, mut after: Revision) -> Vec<Step> {
        let (backups, mut steps) = (self.backups(), Vec::new());
        let mut previous: Option<&Backup> = None;
        for stream in self.streams() {
            let mut own = backups.iter().filter(|backup| backup.epoch == stream.epoch);
            let (Some(first), Some(last)) = (own.clone().next(), own.next_back()) else { continue };
            if let Some(source) = self.sources.get(&stream.epoch) {
                let until = Revision(source.revision.0.saturating_add_unsigned(source.bump));
                if after < until {
                    let is_complete = previous.is_some_and(|previous| self.is_contiguous(previous, Some(first)));
                    let restore = Origin::Restore { restored: source.revision, time: first.time };
                    steps.push(Step { after, until, origin: if is_complete { restore } else { Origin::Gap } });
                    after = until;
                }
            }
            while after < last.revision {
                let (until, origin) = self.next_step(stream, after, last.revision);
                steps.push(Step { after, until, origin });
                after = until;
            }
            previous = Some(last);
        }
        steps
    }

    fn next_step(&self, stream: Stream, after: Revision, end: Revision) -> (Revision, Origin) {
        let Chain { segments: deltas, reaches } = self.chain(stream, after, end);
        if reaches > after {
            return (reaches, Origin::Deltas(deltas.into_iter().map(|name| (name, self.deltas[&name])).collect()));
        }
        let resumes = self.deltas_after(stream, after).map(|name| name.follows).min().unwrap_or(end);
        match self.snapshot_with_changes_after(after) {
            Some(index) => (resumes.min(self.snapshots[index].revision), Origin::Snapshot(index)),
            None => (resumes, Origin::Gap),
        }
    }

    /// Returns whether the backups show that nothing changed from one backup until shortly before the next.
    fn is_contiguous(&self, backup: &Backup, next: Option<&Backup>) -> bool {
        let Some(next) = next else { return Some(backup.position()) >= self.known_position };
        let mut deltas = self.deltas.keys().filter(|name| name.stream.epoch == backup.epoch);
        if next.epoch == backup.epoch {
            return next.revision == backup.revision
                || deltas.any(|name| (name.follows..name.last).contains(&backup.revision));
        }
        // Deltas expire oldest first, except those that a restore replayed. If another one remains, so do all later ones.
        if backup.time >= self.retained_since || deltas.any(|name| !self.was_replayed(name)) {
            return true;
        }
        // The final snapshot of a pause is known to be the end of its epoch.
        let is_final = self.snapshots.iter().any(|snapshot| snapshot.is_final && snapshot.revision == backup.revision);
        let marker =
            self.sources.get(&next.epoch).map(|source| source.revision.0.saturating_add_unsigned(source.bump) + 1);
        is_final
            && next.epoch == backup.epoch.next()
            && (next.time >= self.retained_since || Some(next.revision.0) <= marker)
    }

    fn was_replayed(&self, delta: &DeltaName) -> bool {
        self.sources.values().any(|source| {
            let base = self.snapshots.iter().find(|snapshot| snapshot.id == source.archive);
            source.epoch == delta.stream.epoch
                && delta.follows < source.revision
                && base.is_none_or(|base| delta.last > base.revision)
        })
    }

    /// Builds the error for a point at or just after `revision`, with the nearest readable point on each side.
    pub(super) fn not_covered(&self, wanted: String, revision: Revision) -> HistoryError {
        let of_snapshot = |snapshot: &Snapshot| Point { revision: snapshot.revision, time: snapshot.time };
        let before = self.snapshots.iter().rfind(|snapshot| snapshot.revision <= revision).map(|base| {
            let last = self.chain(base.stream, base.revision, revision).segments.pop();
            last.map_or(of_snapshot(base), |name| Point { revision: name.last, time: name.timestamp() })
        });
        let after = self.snapshots.iter().find(|snapshot| snapshot.revision > revision).map(of_snapshot);
        HistoryError::NotCovered { wanted, nearest: before.into_iter().chain(after).collect() }
    }

    fn snapshot_with_changes_after(&self, revision: Revision) -> Option<usize> {
        self.snapshots.iter().position(|snapshot| (snapshot.compacted..snapshot.revision).contains(&revision))
    }

    fn deltas_after(&self, stream: Stream, revision: Revision) -> impl Iterator<Item = DeltaName> {
        self.deltas.keys().copied().filter(move |name| name.stream == stream && name.last > revision)
    }

    fn chain(&self, stream: Stream, from: Revision, to: Revision) -> Chain {
        Chain::find(self.deltas_after(stream, from).filter(|name| name.follows < to).collect(), from, to)
    }

    /// Returns all backups in the order in which they were written.
    fn backups(&self) -> Vec<Backup> {
        let of_snapshot = |&Snapshot { id, stream, revision, raft_index, time, .. }: &Snapshot| Backup {
            epoch: stream.epoch,
            revision,
            snapshot: Some((id, raft_index)),
            time,
        };
        let mut backups: Vec<Backup> =
            self.snapshots.iter().map(of_snapshot).chain(self.deltas.keys().map(Backup::from)).collect();
        clock::sort(&mut backups);
        backups
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_core::base::id::{ClusterId, Digest, Nonce};

    const ID: SnapshotId = SnapshotId(Digest([0; 32]));

    fn second(number: i64) -> Timestamp {
        Timestamp::from_second(number).unwrap()
    }

    /// Takes each backup's revision range. Revision N is written at second N, and epoch 2 restores revision 25 as 1025.
    fn inventory(snapshots: &[(i64, i64)], deltas: &[(i64, i64)]) -> Inventory {
        let stream = |revision: i64| Stream { epoch: Epoch(1 + revision as u64 / 1000), cluster: ClusterId(1) };
        let snapshot = |&(compacted, last): &(i64, i64)| Snapshot {
            id: ID,
            stream: stream(last),
            revision: Revision(last),
            compacted: Revision(compacted),
            raft_index: 0,
            is_final: false,
            time: second(last),
        };
        let delta = |&(follows, last): &(i64, i64)| DeltaName {
            stream: stream(last),
            last: Revision(last),
            follows: Revision(follows),
            written_at: last,
            writer: Nonce(1),
            encrypted: false,
        };
        Inventory {
            snapshots: snapshots.iter().map(snapshot).collect(),
            deltas: deltas.iter().map(|range| (delta(range), 1)).collect(),
            sources: [(Epoch(2), Source { archive: ID, epoch: Epoch(1), revision: Revision(25), bump: 1000 })].into(),
            known_position: None,
            retained_since: second(1900),
        }
    }

    fn nearest(error: HistoryError) -> Vec<i64> {
        let HistoryError::NotCovered { nearest, .. } = error else { panic!("{error}") };
        nearest.iter().map(|point| point.revision.0).collect()
    }

    fn at(inventory: &Inventory, time: i64) -> Result<i64, Vec<i64>> {
        inventory.point_at(second(time), second(2000)).map(|point| point.revision.0).map_err(nearest)
    }

    fn steps(inventory: &Inventory, after: i64) -> Vec<(&'static str, i64)> {
        let name = |origin: &Origin| match origin {
            Origin::Deltas(_) => "deltas",
            Origin::Snapshot(_) => "snapshot",
            Origin::Restore { .. } => "restore",
            Origin::Gap => "gap",
        };
        inventory.steps(Revision(after)).iter().map(|step| (name(&step.origin), step.until.0)).collect()
    }

    #[test]
    fn an_uncovered_time_is_refused_with_the_nearest_points() {
        let inventory = inventory(&[(10, 10), (50, 50)], &[(10, 20), (30, 50), (50, 60)]);
        assert_eq!([15, 20, 55, 1999].map(|time| at(&inventory, time)), [Ok(10), Ok(20), Ok(50), Ok(60)]);
        assert_eq!([9, 25, 2002].map(|time| at(&inventory, time)), [Err(vec![10]), Err(vec![20, 50]), Err(vec![60])]);
        assert_eq!(inventory.bases(Revision(40)).map_err(nearest), Err(vec![20, 50]));
        assert_eq!(inventory.log_start(), Revision(30));
    }

    #[test]
    fn a_newer_unreadable_backup_makes_the_latest_state_unknown() {
        let known_position = Some((Epoch(1), Revision(30)));
        let inventory = Inventory { known_position, ..inventory(&[(10, 10)], &[(10, 20)]) };
        assert_eq!(inventory.latest().map_err(nearest), Err(vec![20]));
        assert_eq!(at(&inventory, 25), Err(vec![20]));
    }

    #[test]
    fn an_uncompacted_snapshot_stands_in_for_missing_deltas() {
        let inventory = inventory(&[(10, 10), (15, 50)], &[(10, 20), (30, 60)]);
        assert_eq!(inventory.bases(Revision(25)).unwrap(), [1]);
        assert_eq!(steps(&inventory, 12), [("deltas", 20), ("snapshot", 30), ("deltas", 60)]);
    }

    #[test]
    fn the_log_crosses_a_restore_only_while_the_old_deltas_exist() {
        let snapshots = [(10, 10), (1025, 1030)];
        let recent = inventory(&snapshots, &[(10, 25), (25, 40), (1028, 1040)]);
        assert_eq!(steps(&recent, 10), [("deltas", 40), ("restore", 1025), ("snapshot", 1028), ("deltas", 1040)]);
        assert_eq!(at(&recent, 500), Ok(40));
        // Retention keeps the deltas that the restore replayed.
        let expired = inventory(&snapshots, &[(10, 25), (1028, 1040)]);
        assert_eq!(steps(&expired, 10)[1], ("gap", 1025));
        assert_eq!(at(&expired, 500), Err(vec![25, 1030]));
        assert_eq!(at(&Inventory { retained_since: second(0), ..expired }, 500), Ok(25));
    }
}
