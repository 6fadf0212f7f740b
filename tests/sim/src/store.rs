//! A model of the backup store: the lineage object under compare-and-swap, snapshots and deltas.
//!
//! Writes are strongly consistent and reads may be stale. The caller injects outages, denials, latency, lost replies
//! and late writes. Each snapshot also keeps its correct contents for the invariants.

use crate::raft::{Keys, Write};
use e2d_core::id::{ArchiveId, ClusterId, Digest, Epoch, Nonce, Revision};
use e2d_core::lineage::{Lineage, Source};
use e2d_core::liveness::LivenessRecord;
use e2d_core::observe::{ArchiveSeen, Others, StoreView, Trouble, Version};
use e2d_core::retention::{Kept, Recorded, Rules, is_over, superfluous};
use e2d_core::time::Moment;
use std::collections::BTreeMap;

/// How the store responds to one node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Access {
    /// Requests succeed.
    #[default]
    Open,
    /// Requests succeed after a delay of seconds.
    Slow,
    /// The store is unreachable.
    Down,
    /// Requests fail with HTTP 403.
    Denied,
}

impl Access {
    /// Returns whether requests succeed.
    #[must_use]
    pub fn answers(self) -> bool {
        matches!(self, Self::Open | Self::Slow)
    }
}

/// A snapshot in the simulated store.
#[derive(Clone, Debug)]
pub struct Archive {
    /// The metadata that a listing shows.
    pub seen: ArchiveSeen,
    /// The stored contents, which a mutant may leave incomplete.
    pub keys: Keys,
    /// The correct contents, as read from etcd.
    pub whole: Keys,
    /// The cluster that it was taken from.
    pub cluster: ClusterId,
    /// The claim for which the source disk's data was created.
    pub claim: Nonce,
    /// Whether it is corrupt and cannot be read.
    pub damaged: bool,
    /// When it was written.
    pub kept: Moment,
}

impl Archive {
    /// Returns whether a restore may use this snapshot. One from a sealed disk is usable only if the lineage object
    /// names it.
    pub(crate) fn counts(&self, lineage: &Lineage) -> bool {
        !self.seen.sealed || lineage.named().any(|named| named == self.seen.id)
    }
}

/// A delta in the simulated store.
#[derive(Clone, Debug)]
pub struct Segment {
    /// The revision that precedes its first write.
    pub follows: Revision,
    /// Its last revision.
    pub last: Revision,
    /// Its writes, each with its revision.
    pub writes: Vec<(Write, Revision)>,
    /// When it was written.
    pub kept: Moment,
}

/// The contents of one backup store.
#[derive(Clone, Debug, Default)]
pub struct Store {
    /// Every version of the lineage object with its write time, oldest first. `None` records a deletion.
    pub versions: Vec<(Moment, Option<Lineage>)>,
    /// The snapshots, oldest first.
    pub archives: Vec<Archive>,
    /// The latest verified snapshot that each cluster ever had. This is ground truth, against which pruning is checked.
    pub newest_verified: BTreeMap<ClusterId, ArchiveId>,
    /// The deltas of each cluster, ordered by last revision.
    pub segments: BTreeMap<ClusterId, Vec<Segment>>,
    /// The liveness record of each cluster.
    pub liveness: BTreeMap<ClusterId, LivenessRecord>,
    /// The latest Go e2d backup.
    pub old: Option<Keys>,
}

/// A conditional write failed because the object had changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Conflict;

impl Store {
    /// Returns the current lineage object.
    #[must_use]
    pub fn lineage(&self) -> Option<&Lineage> {
        self.versions.last().and_then(|(_, lineage)| lineage.as_ref())
    }

    /// Returns the lineage object as it was at `moment`.
    #[must_use]
    pub fn lineage_at(&self, moment: Moment) -> Option<&Lineage> {
        let count = self.versions.partition_point(|(at, _)| *at <= moment);
        self.versions[..count].last().and_then(|(_, lineage)| lineage.as_ref())
    }

    /// Applies the retention rules to the backups that existed at `moment`, using a clock that is skewed by the given
    /// number of seconds.
    pub fn prune(&mut self, lineage: &Lineage, moment: Moment, wrong: i64, rules: &Rules) {
        let seconds = |moment: Moment| i64::try_from(moment.0 / 1_000_000).unwrap_or(i64::MAX);
        let there = self.archives.iter().filter(|archive| archive.kept <= moment);
        let kept = there.filter(|archive| archive.seen.lineage == lineage.lineage).map(|archive| Kept {
            id: archive.seen.id,
            epoch: archive.seen.epoch,
            revision: archive.seen.revision,
            taken_at: seconds(archive.kept),
            verified: archive.seen.verified && archive.counts(lineage),
            unusable: archive.damaged || !archive.counts(lineage),
        });
        let kept: Vec<Kept> = kept.collect();
        let now = seconds(moment).saturating_add(wrong);
        let gone = superfluous(&kept, lineage, now, rules);
        self.archives.retain(|archive| !gone.contains(&archive.seen.id));
        let epoch = lineage.epoch;
        self.segments.entry(lineage.cluster_id()).or_default().retain(|segment| {
            let Segment { follows, last, .. } = *segment;
            let changes = Recorded { epoch, follows, last, written_at: seconds(segment.kept) };
            !is_over(&changes, &kept, lineage, now, rules)
        });
    }

    /// Returns the result of polling the store as it was at `moment`.
    pub fn look(&self, access: Access, moment: Moment) -> Result<StoreView, Trouble> {
        match access {
            Access::Down => return Err(Trouble::Unreachable("no answer".into())),
            Access::Denied => return Err(Trouble::Denied("403".into())),
            Access::Open | Access::Slow => {}
        }
        let count = self.versions.partition_point(|(at, _)| *at <= moment);
        let last = count.checked_sub(1).and_then(|last| self.versions[last].1.clone());
        let lineage = last.map(|lineage| (lineage, version(count)));
        let kept = || self.archives.iter().filter(|archive| archive.kept <= moment);
        let readable = kept()
            .filter(|archive| !archive.damaged)
            .map(|archive| ArchiveSeen { reaches: self.reaches(archive, moment), ..archive.seen });
        let of = |archive: &Archive| if archive.seen.epoch > Epoch(0) { Others::Ours } else { Others::Old };
        let damaged = kept().filter(|archive| archive.damaged).map(of).max().unwrap_or_default();
        let others = damaged.max(if self.old.is_some() { Others::Old } else { Others::Nothing });
        Ok(StoreView { lineage, archives: readable.collect(), others, ..StoreView::default() })
    }

    /// Writes the lineage object if it still has the version `replaces`. Otherwise it writes nothing.
    pub fn swap(&mut self, replaces: Option<&Version>, lineage: &Lineage, now: Moment) -> Result<(), Conflict> {
        let current = self.lineage().map(|_| version(self.versions.len()));
        if current.as_ref() != replaces {
            return Err(Conflict);
        }
        self.put(lineage, now);
        Ok(())
    }

    /// Writes the lineage object unconditionally. Outside this module, only a mutant does that.
    pub fn put(&mut self, lineage: &Lineage, now: Moment) {
        self.versions.push((now, Some(lineage.clone())));
    }

    pub fn delete_lineage(&mut self, now: Moment) {
        self.versions.push((now, None));
    }

    /// Stores a snapshot under an ID that is derived from its contents.
    pub fn keep(
        &mut self,
        seen: ArchiveSeen,
        keys: Keys,
        (cluster, claim): (ClusterId, Nonce),
        now: Moment,
    ) -> ArchiveId {
        let id = ArchiveId(Digest::of(format!("{seen:?}{:?}{:?}", keys.revision, keys.writes).as_bytes()));
        if self.archive(id).is_none() {
            let whole = keys.clone();
            let seen = ArchiveSeen { id, ..seen };
            self.archives.push(Archive { seen, keys, whole, cluster, claim, damaged: false, kept: now });
        }
        id
    }

    /// Stores a delta with the writes between two states of a cluster's keyspace.
    pub fn record(&mut self, cluster: ClusterId, before: &Keys, after: &Keys, now: Moment) {
        let is_new = |(_, revision): &(Write, Revision)| *revision > before.revision;
        let writes = after.writes.clone().into_iter().filter(is_new).collect();
        let segment = Segment { follows: before.revision, last: after.revision, writes, kept: now };
        let segments = self.segments.entry(cluster).or_default();
        let place = segments.partition_point(|other| other.last <= segment.last);
        segments.insert(place, segment);
    }

    /// Returns the gapless chain of deltas from a snapshot up to revision `wanted`, using only those stored by
    /// `moment`.
    fn way(&self, archive: &Archive, wanted: Revision, moment: Moment) -> impl Iterator<Item = &Segment> {
        let segments = self.segments.get(&archive.cluster).map(Vec::as_slice).unwrap_or_default();
        let mut at = archive.whole.revision;
        let first = segments.partition_point(|segment| segment.last <= at);
        segments[first..].iter().filter(move |segment| {
            let leads_on =
                segment.follows <= at && segment.last > at && segment.last <= wanted && segment.kept <= moment;
            at = if leads_on { segment.last } else { at };
            leads_on
        })
    }

    /// Returns the revision that a snapshot and its deltas reach. As in the real catalog, deltas are not followed from
    /// a snapshot that is older than a verified one.
    fn reaches(&self, archive: &Archive, moment: Moment) -> Revision {
        let own = archive.seen.revision;
        let supersedes = |other: &Archive| {
            let is_newer = other.seen.revision > own && other.cluster == archive.cluster;
            is_newer && other.seen.verified && !other.damaged && !other.seen.sealed
        };
        if archive.seen.sealed {
            return own;
        }
        // Search from the end, where the latest snapshots are.
        if self.archives.iter().rev().any(supersedes) {
            return own;
        }
        self.way(archive, Revision(i64::MAX), moment).last().map_or(own, |segment| segment.last)
    }

    /// Applies a snapshot's deltas to `keys`, up to revision `wanted`.
    #[must_use]
    pub fn replay(&self, archive: &Archive, mut keys: Keys, wanted: Revision, moment: Moment) -> Keys {
        for segment in self.way(archive, wanted, moment) {
            keys.writes.extend(segment.writes.iter().copied());
            keys.revision = segment.last;
        }
        keys
    }

    /// Returns the keyspace that a correct restore of `source` produces.
    #[must_use]
    pub fn source(&self, source: &Source) -> Option<Keys> {
        let archive = self.archive(source.archive)?;
        Some(self.replay(archive, archive.whole.clone(), source.revision, Moment(u64::MAX)))
    }

    /// Returns whether a delta or a readable snapshot of a cluster's committed data has this write.
    #[must_use]
    pub fn holds(&self, cluster: ClusterId, write: Write) -> bool {
        let is_usable = |archive: &&Archive| archive.cluster == cluster && !archive.damaged && !archive.seen.sealed;
        let deltas = self.segments.get(&cluster).into_iter().flatten();
        self.archives.iter().filter(is_usable).any(|archive| archive.whole.writes.contains_key(&write))
            || deltas.flat_map(|delta| &delta.writes).any(|(stored, _)| *stored == write)
    }

    /// Returns the first revision after `after` at which a snapshot and a delta differ, and the last revision in a delta.
    #[must_use]
    pub fn compare(&self, snapshot: &Archive, after: Revision) -> (Option<Revision>, Revision) {
        let deltas = || self.segments.get(&snapshot.cluster).into_iter().flatten();
        let differs = |(write, revision): &&(Write, Revision)| {
            *revision > after
                && *revision <= snapshot.keys.revision
                && snapshot.keys.writes.get(write) != Some(revision)
        };
        let conflict = deltas().flat_map(|delta| &delta.writes).filter(differs).map(|(_, revision)| *revision).min();
        (conflict, deltas().map(|delta| delta.last).fold(after, Revision::max))
    }

    /// Returns the latest keyspace of a cluster that verified snapshots and deltas could restore at `moment`.
    #[must_use]
    pub fn recorded(&self, cluster: ClusterId, moment: Moment) -> Option<Keys> {
        let counts = |archive: &&Archive| {
            archive.seen.verified && !archive.damaged && !archive.seen.sealed && archive.kept <= moment
        };
        let ours = self.archives.iter().filter(|archive| archive.cluster == cluster).filter(counts);
        let newest = ours.max_by_key(|archive| archive.seen.revision)?;
        Some(self.replay(newest, newest.whole.clone(), Revision(i64::MAX), moment))
    }

    #[must_use]
    pub fn archive(&self, id: ArchiveId) -> Option<&Archive> {
        self.archives.iter().find(|archive| archive.seen.id == id)
    }

    /// Marks a snapshot as verified after it was read back.
    pub fn verified(&mut self, id: ArchiveId) {
        let Some(archive) = self.archives.iter_mut().find(|archive| archive.seen.id == id) else { return };
        archive.seen.verified = true;
        if archive.seen.sealed {
            return;
        }
        let (cluster, revision) = (archive.cluster, archive.seen.revision);
        let before = self.newest_verified.get(&cluster).and_then(|id| self.archive(*id));
        if before.is_none_or(|before| before.seen.revision <= revision) {
            self.newest_verified.insert(cluster, id);
        }
    }
}

fn version(count: usize) -> Version {
    Version(count.to_string())
}
