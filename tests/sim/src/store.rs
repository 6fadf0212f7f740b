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

/// How the store treats one node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Access {
    /// It answers.
    #[default]
    Open,
    /// It answers late.
    Slow,
    /// It does not answer.
    Down,
    /// It refuses.
    Denied,
}

impl Access {
    /// Whether requests get an answer of use.
    #[must_use]
    pub fn answers(self) -> bool {
        matches!(self, Self::Open | Self::Slow)
    }
}

/// One archive.
#[derive(Clone, Debug)]
pub struct Archive {
    /// What the catalogue shows.
    pub seen: ArchiveSeen,
    /// What it holds.
    pub keys: Keys,
    /// What was read from etcd for it.
    pub whole: Keys,
    /// The cluster that it was taken from.
    pub cluster: ClusterId,
    /// The claim that the taker's disk was made for.
    pub claim: Nonce,
    /// Whether it can be read.
    pub damaged: bool,
    /// When it was written.
    pub kept: Moment,
}

impl Archive {
    /// Whether nobody disagreed with what is in it, as far as the lineage object tells.
    pub(crate) fn counts(&self, lineage: &Lineage) -> bool {
        !self.seen.sealed || lineage.named().any(|named| named == self.seen.id)
    }
}

/// What a cluster changed in a while.
#[derive(Clone, Debug)]
pub struct Segment {
    /// The revision before.
    pub follows: Revision,
    /// The last revision.
    pub last: Revision,
    /// The writes since, each with its revision.
    pub writes: Vec<(Write, Revision)>,
    /// When it was there.
    pub kept: Moment,
}

/// The store.
#[derive(Clone, Debug, Default)]
pub struct Store {
    /// Every version of the lineage object, oldest first, and when it was written; none when somebody
    /// had deleted it.
    pub versions: Vec<(Moment, Option<Lineage>)>,
    /// The archives, oldest first.
    pub archives: Vec<Archive>,
    /// The newest verified archive of each cluster that there ever was: a truth that retention must keep to.
    pub newest_verified: BTreeMap<ClusterId, ArchiveId>,
    /// What was recorded of each cluster, in the order of last revisions.
    pub segments: BTreeMap<ClusterId, Vec<Segment>>,
    /// The liveness record of each cluster.
    pub liveness: BTreeMap<ClusterId, LivenessRecord>,
    /// The newest backup of another program.
    pub old: Option<Keys>,
}

/// Why a conditional write did not happen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Conflict;

impl Store {
    /// The lineage object.
    #[must_use]
    pub fn lineage(&self) -> Option<&Lineage> {
        self.versions.last().and_then(|(_, lineage)| lineage.as_ref())
    }

    /// The lineage object as it was at a moment.
    #[must_use]
    pub fn lineage_at(&self, moment: Moment) -> Option<&Lineage> {
        let count = self.versions.partition_point(|(at, _)| *at <= moment);
        self.versions[..count].last().and_then(|(_, lineage)| lineage.as_ref())
    }

    /// Deletes what no rule keeps of what was there at a moment, by a clock that is so many seconds wrong.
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

    /// One look, at the store as it was at `moment`.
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

    /// Writes the lineage object if it is still at the version named.
    ///
    /// # Errors
    /// [`Conflict`]: it is not, and nothing was written.
    pub fn swap(&mut self, replaces: Option<&Version>, lineage: &Lineage, now: Moment) -> Result<(), Conflict> {
        let current = self.lineage().map(|_| version(self.versions.len()));
        if current.as_ref() != replaces {
            return Err(Conflict);
        }
        self.put(lineage, now);
        Ok(())
    }

    /// Writes the lineage object whatever is there: what only a wrong store does.
    pub fn put(&mut self, lineage: &Lineage, now: Moment) {
        self.versions.push((now, Some(lineage.clone())));
    }

    /// Somebody deletes the lineage object.
    pub fn delete_lineage(&mut self, now: Moment) {
        self.versions.push((now, None));
    }

    /// Keeps an archive, named by its content.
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

    /// Keeps what a cluster has written between two moments.
    pub fn record(&mut self, cluster: ClusterId, before: &Keys, after: &Keys, now: Moment) {
        let is_new = |(_, revision): &(Write, Revision)| *revision > before.revision;
        let writes = after.writes.clone().into_iter().filter(is_new).collect();
        let segment = Segment { follows: before.revision, last: after.revision, writes, kept: now };
        let segments = self.segments.entry(cluster).or_default();
        let place = segments.partition_point(|other| other.last <= segment.last);
        segments.insert(place, segment);
    }

    /// The segments that lead on from an archive without a gap, up to a revision, as they were there at a moment.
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

    /// How far an archive leads. As in the catalogue, one that is older than a verified one is not followed.
    fn reaches(&self, archive: &Archive, moment: Moment) -> Revision {
        let own = archive.seen.revision;
        let supersedes = |other: &Archive| {
            let is_newer = other.seen.revision > own && other.cluster == archive.cluster;
            is_newer && other.seen.verified && !other.damaged && !other.seen.sealed
        };
        if archive.seen.sealed {
            return own;
        }
        // The newest are the last.
        if self.archives.iter().rev().any(supersedes) {
            return own;
        }
        self.way(archive, Revision(i64::MAX), moment).last().map_or(own, |segment| segment.last)
    }

    /// What an archive's content becomes with what was recorded up to a revision.
    #[must_use]
    pub fn replay(&self, archive: &Archive, mut keys: Keys, wanted: Revision, moment: Moment) -> Keys {
        for segment in self.way(archive, wanted, moment) {
            keys.writes.extend(segment.writes.iter().copied());
            keys.revision = segment.last;
        }
        keys
    }

    /// What is to be restored, in truth.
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

    /// Where the record of a cluster ended at a moment.
    #[must_use]
    pub fn recorded(&self, cluster: ClusterId, moment: Moment) -> Option<Keys> {
        let counts = |archive: &&Archive| {
            archive.seen.verified && !archive.damaged && !archive.seen.sealed && archive.kept <= moment
        };
        let ours = self.archives.iter().filter(|archive| archive.cluster == cluster).filter(counts);
        let newest = ours.max_by_key(|archive| archive.seen.revision)?;
        Some(self.replay(newest, newest.whole.clone(), Revision(i64::MAX), moment))
    }

    /// The archive of this name.
    #[must_use]
    pub fn archive(&self, id: ArchiveId) -> Option<&Archive> {
        self.archives.iter().find(|archive| archive.seen.id == id)
    }

    /// An archive was read back, and is what it says.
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
