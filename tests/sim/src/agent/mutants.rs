//! Deliberate bugs in the model of the daemon. An invariant must catch each.

use super::Scenario;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutant {
    /// A restart forgets that another etcd's agent writes to the store.
    RivalForgottenOnRestart,
    /// A renewal of more than 4 s ends the session.
    SlowRenewalCancelsSnapshot,
    /// An epoch has no deltas until its first snapshot is verified.
    DeltasAwaitSnapshot,
    /// A new writer continues from the latest snapshot, although the deltas end before it.
    DeltasResumeAtSnapshot,
    /// A gap in the backups counts as a restore, so the epoch before it never expires.
    EveryGapIsKept,
    /// Nobody prunes a store that is too full for the lease.
    PruningNeedsLease,
    /// A writer is healthy as long as its uploads succeed.
    UploadsMeanHealth,
    /// A member whose keys differ ends the epoch, although the others agree with the backups.
    OneMemberDecides,
    /// The replica's lag compares the revisions of different epochs.
    RevisionsRiseAcrossEpochs,
    /// An emptied store gets a new lineage, which the replica refuses.
    EmptiedStoreStartsLineage,
    /// A restart forgets the store's lineage.
    EpochForgottenOnRestart,
    /// An emptied store continues after the last epoch that one agent knows, although the replica may have later ones.
    UnreachableReplicaIsEmpty,
    /// A time selects an epoch by the snapshots that are left.
    EpochStartsUnknown,
    /// A copy's agent does not notice that the writer's etcd is behind its own, as an idle original is.
    WriterMayBeBehind,
    /// A former writer's late delta joins the backups of its successor.
    BranchesAreIgnored,
    /// The backups are proved against the connected member alone.
    HashesAreNotCompared,
    /// A snapshot's checksum is not held against the running one.
    SnapshotsAreNotProved,
}

impl Mutant {
    /// Every mutant, with the scenario that exposes it.
    pub const ALL: [(Self, Scenario); 17] = [
        (Self::RivalForgottenOnRestart, Scenario::Rehearsal),
        (Self::SlowRenewalCancelsSnapshot, Scenario::ThinUplink),
        (Self::DeltasAwaitSnapshot, Scenario::FastCompaction),
        (Self::DeltasResumeAtSnapshot, Scenario::Random),
        (Self::EveryGapIsKept, Scenario::FastCompaction),
        (Self::PruningNeedsLease, Scenario::FullStore),
        (Self::UploadsMeanHealth, Scenario::CatchUp),
        (Self::OneMemberDecides, Scenario::CorruptMember),
        (Self::RevisionsRiseAcrossEpochs, Scenario::Restores),
        (Self::EmptiedStoreStartsLineage, Scenario::EmptiedStore),
        (Self::EpochForgottenOnRestart, Scenario::EmptiedStore),
        (Self::UnreachableReplicaIsEmpty, Scenario::EmptiedStore),
        (Self::EpochStartsUnknown, Scenario::Restores),
        (Self::WriterMayBeBehind, Scenario::IdleOriginal),
        (Self::BranchesAreIgnored, Scenario::LateDelta),
        (Self::HashesAreNotCompared, Scenario::CorruptMember),
        (Self::SnapshotsAreNotProved, Scenario::CorruptMember),
    ];

    #[must_use]
    pub fn scenario(self) -> Scenario {
        Self::ALL.into_iter().find(|(mutant, _)| *mutant == self).map_or(Scenario::Random, |(_, scenario)| scenario)
    }
}
