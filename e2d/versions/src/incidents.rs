//! Finds when a store's backups were deleted or overwritten in a way that e2d never does. Pure, once they are listed.
//!
//! Names and times only suggest when the store was last whole. The caller checks each suggestion by content.

use super::{End, History, Scan, Versions};
use e2d_backup::delta::DeltaName;
use e2d_backup::snapshot::{Part, SnapshotName};
use e2d_backup::store::{Key, Prefix, StoreError};
use e2d_backup::{branches, lineage};
use e2d_core::base::id::Revision;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;

/// Changes that are closer together belong to one incident.
const MAX_PAUSE: SignedDuration = SignedDuration::from_secs(30);
/// Retention keeps the deltas that follow this many of the newest snapshots.
const KEPT_SNAPSHOTS: usize = 3;
/// How many earlier times are suggested. Each costs the caller an audit.
const MAX_EARLIER_TIMES: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Class {
    /// The lineage object or the branch record, which e2d replaces and never deletes.
    Record,
    Manifest,
    Data,
    Delta,
    /// The key of a writer's deltas.
    DeltaKey,
    /// Any other part of the backups.
    Other,
}

impl Class {
    /// Returns `None` for an object that no restore needs, such as a lease.
    fn of(key: &Key) -> Option<Self> {
        let text = key.as_str();
        Some(match SnapshotName::parse(key) {
            Some((_, Part::Manifest)) => Self::Manifest,
            Some((_, Part::Data | Part::EncryptedData)) => Self::Data,
            Some(_) => Self::Other,
            None if DeltaName::parse(key).is_some() => Self::Delta,
            None if [lineage::KEY, lineage::REPLICA_KEY, branches::KEY].contains(&text) => Self::Record,
            None if text.starts_with("keys/") => Self::DeltaKey,
            None if ["segments/", "secrets/", "auth/"].iter().any(|prefix| text.starts_with(prefix)) => Self::Other,
            None => return None,
        })
    }

    fn is_written_once(self) -> bool {
        matches!(self, Self::Manifest | Self::Data | Self::Delta)
    }
}

/// A version that is no longer current.
#[derive(Clone, Copy, Debug)]
struct Change {
    class: Class,
    created_at: Timestamp,
    end: End,
}

impl Change {
    fn is_deletion(&self) -> bool {
        matches!(self.end, End::Deleted(_))
    }
}

/// A run of deletions and overwrites that has hit what a restore needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Incident {
    /// The first and the last change. `None` for deletions in Azure, which does not record their time.
    pub period: Option<(Timestamp, Timestamp)>,
    pub deleted: usize,
    pub overwritten: usize,
    /// When the store was probably still whole, oldest first. A later time has more writes, but may lack old backups.
    pub likely_whole_at: Vec<Timestamp>,
    /// What to try otherwise, newest first: see [`Survey::changes_until`].
    pub earlier_times: Vec<Timestamp>,
}

/// The changes of all objects in a store.
#[derive(Debug, Default)]
pub struct Survey {
    changes: Vec<Change>,
    /// When each key of the backups was first written.
    creations: Vec<(Timestamp, Class)>,
    backups: Vec<Backup>,
}

/// A snapshot or a delta that the store has, or once had.
#[derive(Clone, Copy, Debug)]
struct Backup {
    is_snapshot: bool,
    revision: Revision,
    created_at: Timestamp,
    /// When it was deleted or overwritten. If not even its version is left, it is missing at all times.
    lost_at: Option<Timestamp>,
}

impl Backup {
    fn of(history: &History) -> Option<Self> {
        let delta = DeltaName::parse(&history.key);
        let manifest = SnapshotName::parse(&history.key).filter(|(_, part)| *part == Part::Manifest);
        let revision = delta.map(|name| name.last).or(manifest.map(|(name, _)| name.revision))?;

        let (created_at, lost_at) = match history.versions.first() {
            Some(first) => (first.created_at, first.end.time()),
            // A delta's name has its writer's time, rounded up.
            None => (delta?.timestamp().min(history.orphaned_deletion?), Some(Timestamp::MIN)),
        };
        Some(Self { is_snapshot: manifest.is_some(), revision, created_at, lost_at })
    }

    fn is_missing_at(&self, time: Timestamp) -> bool {
        self.lost_at.is_some_and(|lost_at| lost_at < time)
    }
}

impl Survey {
    /// Lists every version in the store.
    pub async fn of(versions: &dyn Versions) -> Result<Self, StoreError> {
        let mut survey = Self::default();
        let mut scan = Scan::new(versions, Prefix::default(), None);
        while !scan.has_ended() {
            for history in scan.next_page().await? {
                survey.add(&history);
            }
        }

        survey.changes.sort_by_key(|change| change.end.time());
        survey.creations.sort_by_key(|(time, _)| *time);
        Ok(survey)
    }

    fn add(&mut self, history: &History) {
        let Some(class) = Class::of(&history.key) else { return };
        self.backups.extend(Backup::of(history));
        self.creations.extend(history.versions.first().map(|first| (first.created_at, class)));

        let ended = history.versions.iter().filter(|version| version.end != End::Current);
        self.changes.extend(ended.map(|version| Change { class, created_at: version.created_at, end: version.end }));
    }

    /// Returns whether the store has any old version. One without versioning has none.
    #[must_use]
    pub fn has_old_versions(&self) -> bool {
        !self.changes.is_empty()
    }

    /// Returns the incidents, oldest first. Pruning is not one.
    #[must_use]
    pub fn incidents(&self) -> Vec<Incident> {
        self.runs().iter().filter_map(|run| self.dated_incident(run)).chain(self.undated_incident()).collect()
    }

    /// Returns the last times up to `time` at which a record was replaced or a run of changes began, newest first.
    #[must_use]
    pub fn changes_until(&self, time: Timestamp) -> Vec<Timestamp> {
        let of_records = self.changes.iter().filter(|change| change.class == Class::Record);
        let starts = self.runs().into_iter().filter_map(|run| Some(run.first()?.0));

        let times: BTreeSet<Timestamp> = of_records.filter_map(|change| change.end.time()).chain(starts).collect();
        times.range(..=time).rev().take(MAX_EARLIER_TIMES).copied().collect()
    }

    /// Returns the highest revision of the backups that were missing at a time, unless a later snapshot was there. An
    /// audit of that time cannot know of them, because the end of the backups leaves no gap.
    #[must_use]
    pub fn missing_revision(&self, time: Timestamp) -> Option<Revision> {
        let written = || self.backups.iter().filter(|backup| backup.created_at <= time);
        let snapshots = written().filter(|backup| backup.is_snapshot && !backup.is_missing_at(time));
        let last_snapshot_at = snapshots.map(|snapshot| snapshot.created_at).max();

        let missing =
            written().filter(|backup| backup.is_missing_at(time) && Some(backup.created_at) >= last_snapshot_at);
        missing.map(|backup| backup.revision).max()
    }

    /// Groups the deletions and overwrites, oldest first.
    fn runs(&self) -> Vec<Vec<(Timestamp, &Change)>> {
        // e2d itself replaces the records all the time.
        let counted = self.changes.iter().filter(|change| change.class != Class::Record || change.is_deletion());
        let dated: Vec<(Timestamp, &Change)> =
            counted.filter_map(|change| Some((change.end.time()?, change))).collect();

        dated.chunk_by(|(earlier, _), (later, _)| self.are_in_one_run(*earlier, *later)).map(<[_]>::to_vec).collect()
    }

    /// A new snapshot may have made the store whole again, so what follows it is judged by itself.
    fn are_in_one_run(&self, earlier: Timestamp, later: Timestamp) -> bool {
        let has_new_snapshot =
            || self.created_between(earlier, later).iter().any(|(_, class)| *class == Class::Manifest);
        later.duration_since(earlier) <= MAX_PAUSE && !has_new_snapshot()
    }

    fn dated_incident(&self, run: &[(Timestamp, &Change)]) -> Option<Incident> {
        let (&(began_at, _), &(ended_at, _)) = (run.first()?, run.last()?);
        let &(damaged_at, _) = run.iter().find(|(time, change)| self.is_damage(change, *time))?;

        // A running cluster keeps writing while the older backups are deleted.
        let last_write = self.created_between(Timestamp::MIN, damaged_at).last().map(|(time, _)| *time);
        let after_last_write = run.iter().map(|(time, _)| *time).find(|time| Some(*time) >= last_write);
        let mut likely_whole_at: Vec<Timestamp> = [began_at].into_iter().chain(after_last_write).collect();
        likely_whole_at.dedup();

        let deleted = run.iter().filter(|(_, change)| change.is_deletion()).count();
        Some(Incident {
            period: Some((began_at, ended_at)),
            deleted,
            overwritten: run.len() - deleted,
            likely_whole_at,
            earlier_times: self.changes_until(began_at).into_iter().filter(|time| *time < began_at).collect(),
        })
    }

    /// The view shows an object whose deletion has no time, so any time after the last such object was written will do.
    fn undated_incident(&self) -> Option<Incident> {
        let undated = || self.changes.iter().filter(|change| change.end == End::Deleted(None));
        undated().find(|change| self.is_damage(change, Timestamp::MAX))?;

        let last_write = undated().map(|change| change.created_at).max()?;
        Some(Incident {
            period: None,
            deleted: undated().count(),
            overwritten: 0,
            likely_whole_at: vec![last_write.checked_add(SignedDuration::from_millis(1)).ok()?],
            earlier_times: self.changes_until(last_write),
        })
    }

    /// Returns whether e2d would never have made this change at this time.
    fn is_damage(&self, change: &Change, time: Timestamp) -> bool {
        if !change.is_deletion() {
            return change.class.is_written_once();
        }

        let later = |class| self.created_between(change.created_at, time).iter().filter(move |(_, of)| *of == class);
        let is_newest = || later(change.class).next().is_none();
        match change.class {
            Class::Record => true,
            Class::Manifest | Class::Data => is_newest(),
            Class::Delta | Class::DeltaKey => is_newest() && later(Class::Manifest).nth(KEPT_SNAPSHOTS - 1).is_none(),
            Class::Other => false,
        }
    }

    /// Excludes `after`, and includes `until`.
    fn created_between(&self, after: Timestamp, until: Timestamp) -> &[(Timestamp, Class)] {
        let start = self.creations.partition_point(|(time, _)| *time <= after);
        let end = self.creations.partition_point(|(time, _)| *time <= until);
        self.creations.get(start..end).unwrap_or_default()
    }
}
