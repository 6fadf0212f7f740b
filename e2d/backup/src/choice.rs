//! Selects the snapshot to restore, as a pure function of the catalogue.
//!
//! Only the node that claims a restore selects. The others use [`Contents::find`] to look up the digest in the claim
//! (S7).
//!
//! Every newer snapshot that was skipped is returned with the reason, so the caller's policy can verify it first,
//! wait for an operator or continue (S15).

use crate::catalogue::{Contents, ListedSnapshot};
use crate::snapshot::SnapshotName;
use e2d_core::base::id::{Epoch, LineageId, Revision, SnapshotId};
use e2d_core::state::branches::BranchId;
use e2d_core::state::lineage::{Lineage, is_fenced};
use std::fmt;

#[doc(hidden)]
pub use crate::compat::choice::*;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SelectionCriteria {
    pub lineage: LineageId,
    /// The epoch that the restore ends. Its snapshots are preferred to those of older epochs.
    pub epoch: Epoch,
    /// The revisions at which earlier epochs were restored ([`e2d_core::state::lineage::Lineage::bounds`]). A snapshot of an
    /// older epoch beyond its bound is not part of this cluster's history (S16).
    pub bounds: Vec<(Epoch, Revision)>,
    /// The snapshots that the lineage object references ([`e2d_core::state::lineage::Lineage::referenced_snapshots`]), if that object exists.
    /// A snapshot of a sealed disk is eligible only if it is among them.
    pub named: Option<Vec<SnapshotId>>,
    /// Whether an unverified snapshot may be selected as a last resort.
    pub trust: Trust,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trust {
    /// Selects only a snapshot that passed its latest verification.
    Verified,
    /// Falls back to an unverified snapshot if no verified one is eligible.
    PreferVerified,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choice<'a> {
    pub chosen: Option<&'a ListedSnapshot>,
    /// Skipped snapshots that are newer than the selected one, newest first. Lists every snapshot if none was selected.
    pub passed_over: Vec<SkippedSnapshot>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SkippedSnapshot {
    pub name: SnapshotName,
    /// `None` for a damaged, unreadable or incomplete snapshot.
    pub id: Option<SnapshotId>,
    pub why: SkipReason,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SkipReason {
    OtherLineage(LineageId),
    /// The snapshot was taken in a later epoch than the one that the restore ends.
    LaterEpoch,
    /// The snapshot was taken in an earlier epoch, after the revision at which that epoch was restored.
    Fenced,
    /// The snapshot was made from a sealed disk, and the epoch then resumed without that disk's last Raft entries.
    Outlived,
    Unverified,
    /// The snapshot's verification result cannot be read. Verifying the snapshot again may fix that.
    Unread(String),
    /// The snapshot's latest restore drill failed. A successful drill makes the snapshot eligible again.
    Failed(String),
    Damaged(String),
    /// This e2d version or this user cannot read the snapshot, which may be intact.
    Unreadable(String),
    /// The snapshot has a data object, but no manifest.
    Incomplete,
}

impl fmt::Display for SkipReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OtherLineage(lineage) => write!(f, "belongs to lineage {lineage}"),
            Self::LaterEpoch => f.write_str("taken in a later epoch"),
            Self::Fenced => f.write_str("taken in a fenced epoch"),
            Self::Outlived => f.write_str("taken for a pause that has since ended"),
            Self::Unverified => f.write_str("not verified"),
            Self::Unread(reason) => write!(f, "cannot read the verification result: {reason}"),
            Self::Failed(reason) => write!(f, "restore drill failed: {reason}"),
            Self::Damaged(reason) => write!(f, "corrupt: {reason}"),
            Self::Unreadable(reason) => write!(f, "unreadable: {reason}"),
            Self::Incomplete => f.write_str("upload is incomplete"),
        }
    }
}

/// The sort key of a snapshot: its epoch, its best known revision, and its name.
type Rank = (Epoch, Revision, SnapshotName);

impl ListedSnapshot {
    /// Returns the exact revision if the snapshot is verified, and otherwise the manifest's lower bound.
    #[must_use]
    pub fn revision(&self) -> Revision {
        use crate::snapshot::Outcome;
        match self.verified.as_ref().map(|check| &check.outcome) {
            Some(Outcome::Sound(found)) => found.revision,
            _ => self.archive.manifest.revision,
        }
    }

    fn rank(&self) -> Rank {
        let name = self.archive.name();
        (name.epoch, self.revision(), name)
    }
}

impl SelectionCriteria {
    /// Selects the snapshots that are part of the history of a lineage's current epoch.
    #[must_use]
    pub fn of(lineage: &Lineage, contents: &Contents, trust: Trust) -> Self {
        // Use the verified revision, as `choose` does.
        let bounds = lineage.bounds(|snapshot| contents.find(snapshot).map(ListedSnapshot::revision));
        let named = Some(lineage.referenced_snapshots().collect());
        Self { lineage: lineage.lineage, epoch: lineage.epoch, bounds, named, trust }
    }

    /// Returns the reason if a snapshot is not part of this cluster's history.
    fn exclusion_reason(&self, listed: &ListedSnapshot) -> Option<SkipReason> {
        let manifest = &listed.archive.manifest;
        if manifest.lineage != self.lineage {
            return Some(SkipReason::OtherLineage(manifest.lineage));
        }
        if manifest.epoch > self.epoch {
            return Some(SkipReason::LaterEpoch);
        }
        if manifest.sealed && self.named.as_ref().is_some_and(|named| !named.contains(&listed.archive.id)) {
            return Some(SkipReason::Outlived);
        }
        let fenced = || is_fenced(&self.bounds, manifest.epoch, listed.revision());
        (manifest.epoch < self.epoch && fenced()).then_some(SkipReason::Fenced)
    }
}

/// Selects the snapshot to restore: the newest verified one that belongs to this cluster's history. If there is none,
/// [`Trust::PreferVerified`] falls back to the newest unverified one.
///
/// The result also says why each newer snapshot was skipped, or why every snapshot was if none is chosen.
#[must_use]
pub fn choose<'a>(contents: &'a Contents, criteria: &SelectionCriteria) -> Choice<'a> {
    // Sort newest first. A `Rank` is (epoch, revision, name).
    let mut ranked: Vec<(Rank, &ListedSnapshot)> =
        contents.archives.iter().map(|listed| (listed.rank(), listed)).collect();
    // Snapshots of the same etcd revision can differ in their users and roles, so the Raft index breaks ties.
    // After that, the later branch wins, because an older release's snapshot has no checksum.
    ranked.sort_unstable_by_key(|&((epoch, revision, name), listed)| {
        std::cmp::Reverse((epoch, revision, listed.archive.manifest.raft_index, BranchId::of(name.nonce), name))
    });

    let eligible = || ranked.iter().filter(|(_, listed)| criteria.exclusion_reason(listed).is_none());
    let verified = eligible().find(|(_, listed)| listed.verified.is_some());
    let chosen = match criteria.trust {
        Trust::Verified => verified,
        Trust::PreferVerified => verified.or_else(|| eligible().next()),
    };

    // Give every other snapshot a reason. An eligible one that is newer can only have lost by being unverified.
    let not_chosen = ranked.iter().filter(|(_, listed)| chosen.is_none_or(|(_, chosen)| chosen != listed));
    let restorable = not_chosen.map(|(rank, listed)| {
        let why = criteria.exclusion_reason(listed).unwrap_or_else(|| why_unverified(listed));
        (*rank, SkippedSnapshot { name: rank.2, id: Some(listed.archive.id), why })
    });

    let by_name =
        |name: SnapshotName, why| ((name.epoch, name.revision, name), SkippedSnapshot { name, id: None, why });
    let damaged = contents.damaged.iter().map(|bad| by_name(bad.name, SkipReason::Damaged(bad.reason.clone())));
    let unreadable =
        contents.unreadable.iter().map(|bad| by_name(bad.name, SkipReason::Unreadable(bad.reason.clone())));
    let incomplete = contents.incomplete.iter().map(|name| by_name(*name, SkipReason::Incomplete));

    // Report only the snapshots that rank above the chosen one, newest first.
    let mut skipped: Vec<(Rank, SkippedSnapshot)> =
        restorable.chain(damaged).chain(unreadable).chain(incomplete).collect();
    skipped.retain(|(rank, _)| chosen.is_none_or(|(chosen, _)| rank > chosen));
    skipped.sort_unstable_by_key(|(rank, _)| std::cmp::Reverse(*rank));

    Choice {
        chosen: chosen.map(|(_, listed)| *listed),
        passed_over: skipped.into_iter().map(|(_, passed_over)| passed_over).collect(),
    }
}

/// Returns why a snapshot does not count as verified: a restore drill failed, its verification result cannot be read,
/// or it has none.
fn why_unverified(listed: &ListedSnapshot) -> SkipReason {
    if let Some(drill) = &listed.drill
        && let Some(reason) = drill.failure_reason()
    {
        return SkipReason::Failed(reason.to_owned());
    }

    match &listed.unread {
        Some(read_error) => SkipReason::Unread(read_error.clone()),
        None => SkipReason::Unverified,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::catalogue::{DamagedSnapshot, UnreadableSnapshot};
    use crate::snapshot::{Check, Compression, DatabaseSummary, Extent, FORMAT, Manifest, Outcome, StoredSnapshot};
    use e2d_core::base::id::{ClusterId, Digest, MemberId, NodeId, Nonce};
    use jiff::Timestamp;
    use proptest::prelude::*;

    const OURS: LineageId = LineageId(1);
    const WANTED: SelectionCriteria =
        SelectionCriteria { lineage: OURS, epoch: Epoch(2), bounds: vec![], named: None, trust: Trust::Verified };

    fn listed(epoch: u64, claimed: i64, found: Option<i64>) -> ListedSnapshot {
        let extent = Extent { size_bytes: 512, sha256: Digest([0; 32]) };
        let manifest = Manifest {
            format: FORMAT,
            lineage: OURS,
            epoch: Epoch(epoch),
            nonce: Nonce(claimed as u128),
            cluster_id: ClusterId(1),
            member_id: MemberId(1),
            node_id: NodeId(1),
            etcd_version: "3.6.16".to_owned(),
            revision: Revision(claimed),
            raft_term: 1,
            raft_index: 1,
            sealed: false,
            created_at: Timestamp::UNIX_EPOCH,
            plain: extent,
            stored: extent,
            compression: Compression::default(),
            encryption: None,
            parent: None,
        };
        let id = SnapshotId(Digest::of(&manifest.encode()));
        let verified = found.map(|revision| Check {
            format: 1,
            archive: id,
            epoch: Epoch(epoch),
            nonce: Nonce(2),
            checked_at: Timestamp::UNIX_EPOCH,
            by: NodeId(1),
            outcome: Outcome::Sound(DatabaseSummary {
                revision: Revision(revision),
                compact_revision: Revision(0),
                keys: 1,
                raft_index: 1,
                raft_term: None,
                auth: None,
                in_use_bytes: 512,
            }),
            drill: None,
        });
        ListedSnapshot { archive: StoredSnapshot { id, manifest }, verified, drill: None, unread: None }
    }

    fn contents(snapshots: Vec<ListedSnapshot>) -> Contents {
        Contents { archives: snapshots, ..Contents::default() }
    }

    type Summary = (Option<(u64, i64)>, Vec<(i64, SkipReason)>);

    fn summary(choice: &Choice<'_>) -> Summary {
        let chosen = choice.chosen.map(|listed| (listed.archive.manifest.epoch.0, listed.archive.manifest.revision.0));
        (chosen, choice.passed_over.iter().map(|over| (over.name.revision.0, over.why.clone())).collect())
    }

    #[test]
    fn newest_verified_snapshot_is_selected() {
        let all = contents(vec![listed(2, 10, Some(10)), listed(2, 30, Some(31)), listed(2, 20, Some(25))]);
        assert_eq!(summary(&choose(&all, &WANTED)), (Some((2, 30)), vec![]));
        // The revision found by verification takes precedence over the manifest's, which is too low if the member was
        // lagging.
        let all = contents(vec![listed(2, 20, Some(45)), listed(2, 30, Some(31))]);
        assert_eq!(summary(&choose(&all, &WANTED)).0, Some((2, 20)));
    }

    /// S15: a newer snapshot is never skipped silently.
    #[test]
    fn every_skipped_newer_snapshot_has_a_reason() {
        let name =
            |epoch, revision| SnapshotName { epoch: Epoch(epoch), revision: Revision(revision), nonce: Nonce(9) };
        let mut all = contents(vec![listed(2, 10, Some(10)), listed(2, 50, None), listed(3, 5, Some(5))]);
        all.damaged = vec![
            DamagedSnapshot { name: name(2, 60), archive: None, reason: "cut off".to_owned() },
            DamagedSnapshot { name: name(2, 1), archive: None, reason: "old and of no interest".to_owned() },
        ];
        all.unreadable = vec![UnreadableSnapshot { name: name(2, 70), lineage: None, reason: "format 2".to_owned() }];
        all.incomplete = vec![name(2, 80)];
        let expected = vec![
            (5, SkipReason::LaterEpoch),
            (80, SkipReason::Incomplete),
            (70, SkipReason::Unreadable("format 2".to_owned())),
            (60, SkipReason::Damaged("cut off".to_owned())),
            (50, SkipReason::Unverified),
        ];
        assert_eq!(summary(&choose(&all, &WANTED)), (Some((2, 10)), expected));
    }

    #[test]
    fn unverified_snapshot_is_only_an_opt_in_fallback() {
        let prefer = SelectionCriteria { trust: Trust::PreferVerified, ..WANTED };
        let none = contents(vec![listed(2, 10, None), listed(2, 20, None)]);
        assert_eq!(
            summary(&choose(&none, &WANTED)),
            (None, vec![(20, SkipReason::Unverified), (10, SkipReason::Unverified)])
        );
        assert_eq!(summary(&choose(&none, &prefer)), (Some((2, 20)), vec![]));
        let one = contents(vec![listed(2, 10, Some(10)), listed(2, 20, None)]);
        assert_eq!(summary(&choose(&one, &prefer)), (Some((2, 10)), vec![(20, SkipReason::Unverified)]));
    }

    /// S16: a stale writer of an ended epoch cannot affect a restore.
    #[test]
    fn fenced_snapshots_of_older_epochs_are_skipped() {
        let all = contents(vec![listed(1, 100, Some(100)), listed(1, 120, Some(120)), listed(2, 5, None)]);
        let wanted = SelectionCriteria { bounds: vec![(Epoch(1), Revision(100))], ..WANTED };
        let (chosen, passed_over) = summary(&choose(&all, &wanted));
        assert_eq!(
            (chosen, passed_over),
            (Some((1, 100)), vec![(5, SkipReason::Unverified), (120, SkipReason::Fenced)])
        );
        // Without a restore bound, all snapshots of older epochs are eligible.
        assert_eq!(summary(&choose(&all, &WANTED)).0, Some((1, 120)));
    }

    #[test]
    fn another_lineage_is_never_chosen() {
        let mut other = listed(2, 99, Some(99));
        other.archive.manifest.lineage = LineageId(7);
        let all = contents(vec![other, listed(2, 10, Some(10))]);
        let expected = (Some((2, 10)), vec![(99, SkipReason::OtherLineage(LineageId(7)))]);
        assert_eq!(summary(&choose(&all, &WANTED)), expected);
    }

    proptest! {
        /// S7: the selection does not depend on the listing order, and every newer snapshot is reported.
        #[test]
        fn selection_is_independent_of_listing_order(
            snapshots in prop::collection::vec((1_u64..4, 1_i64..50, prop::option::of(0_i64..5)), 0..12),
            seed in any::<prop::sample::Index>(),
            base in prop::option::of((1_u64..3, 1_i64..50)),
        ) {
            let snapshots: Vec<ListedSnapshot> =
                snapshots.into_iter().map(|(epoch, claimed, more)| listed(epoch, claimed, more.map(|more| claimed + more))).collect();
            let mut reordered = snapshots.clone();
            let by = if reordered.is_empty() { 0 } else { seed.index(reordered.len()) };
            reordered.rotate_left(by);
            reordered.reverse();
            let bounds = base.map(|(epoch, revision)| (Epoch(epoch), Revision(revision)));
            let wanted = SelectionCriteria { bounds: bounds.into_iter().collect(), ..WANTED };
            let (one, other) = (contents(snapshots), contents(reordered));
            let (one_choice, other_choice) = (choose(&one, &wanted), choose(&other, &wanted));
            let revision = |choice: &Choice<'_>| choice.chosen.map(|listed| (listed.archive.manifest.epoch, listed.revision()));
            prop_assert_eq!(revision(&one_choice), revision(&other_choice));
            if let Some(chosen) = one_choice.chosen {
                prop_assert!(chosen.verified.is_some() && chosen.archive.manifest.epoch <= WANTED.epoch);
                let newer = one.archives.iter().filter(|listed| listed.rank() > chosen.rank()).count();
                prop_assert_eq!(one_choice.passed_over.len(), newer);
            } else {
                prop_assert_eq!(one_choice.passed_over.len(), one.archives.len());
            }
        }
    }
}
