//! Deliberate bugs, each of which an invariant must catch.
//!
//! A mutant falsifies a node's observations ([`observations`]), alters its actions ([`effects`]), or changes the store or etcd
//! model.

pub mod effects;
pub mod observations;

use crate::faults::scenarios::Scenario;
use crate::setup::Setup;
use e2d_core::decision::action::{Action, Kind};
use std::time::Duration;

pub use observations::MutantState;

/// An injected bug. The variant names are the values of `--mutant`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutant {
    /// The lineage object is written without compare-and-swap.
    UnconditionalWrite,
    /// An unreachable member counts as lost, so a restore needs no other evidence.
    RestoreWhenUnreachable,
    /// All epochs use the same `--initial-cluster-token`.
    ConstantToken,
    /// A restored etcd is open to clients before its epoch is live.
    NoGate,
    /// Members are replaced no matter how outdated the stored member list is.
    OutdatedMemberListIgnored,
    /// A node at a member's address runs as that member, even with an empty disk.
    AddressIsIdentity,
    /// A sealed member restarts etcd when it cannot read the store.
    UnsealAnyTime,
    /// A store error is treated as having no store.
    EmptyOnStoreError,
    /// A conditional write that timed out is treated as successful.
    TimeoutIsSuccess,
    /// Each initial member restores the latest snapshot that it sees, instead of the claimed one.
    EachRestoresLatestSnapshot,
    /// A bootstrap vote is accepted even if its round does not increase.
    BootstrapVoteRoundIgnored,
    /// A bootstrap vote is accepted even if it shares no majority with earlier votes.
    DisjointBootstrapVotes,
    /// A failed restore starts an empty etcd.
    FailedRestoreStartsEmpty,
    /// A failed restore starts etcd on the node's previous data.
    FailedRestoreStartsOld,
    /// When all members restart, they restore the last snapshot instead of using their disks.
    RestartRestores,
    /// A member that cannot start within 3 s discards its data.
    SelfDestruct,
    /// Data is quarantined before the node retires its ID.
    QuarantineBeforeRetiring,
    /// A snapshot is listed as verified before it is completely written.
    ListedBeforeWritten,
    /// Snapshots are trusted without verification.
    NothingVerified,
    /// Any member writes snapshots, and stores them under the latest epoch.
    UnfencedWriter,
    /// The restore marker is written directly into each member's database, bypassing Raft.
    EditsBypassRaft,
    /// A restore does not bump the revision.
    NoBump,
    /// Every visible empty node becomes an initial member.
    AllVisibleNodesBootstrap,
    /// An older gossiped node state overrides a newer one.
    StaleNodeState,
    /// Every member issues removals, after a long delay, and they hit whichever member has the target's peer URL by
    /// then.
    LateEviction,
    /// A joining member is added as a voter instead of a learner.
    JoinAsVoter,
    /// The e2d of a removed member exits permanently.
    RemovedStaysDown,
    /// A node that is no longer a member keeps gossiping that it is one.
    StatusSticks,
    /// After a full outage, etcd starts only once every member is back.
    EveryMemberNeeded,
    /// A member that is already down when another peer flaps is never declared dead.
    SuspectsForgotten,
    /// A member that gossip cannot reach counts as dead, even if etcd reaches it.
    GossipIsHealth,
    /// A member that etcd cannot reach counts as dead, even if gossip reaches it.
    EtcdIsHealth,
    /// An interrupted restore leaves partial data, on which etcd then starts.
    TornRestoreStarts,
    /// A member is added without waiting for the previous membership change to finish.
    ManyChanges,
    /// A single sealed disk counts as a majority.
    OneDiskIsMajority,
    /// A sealed disk's final snapshot has only the entries that it knows to be committed, as with etcd's
    /// `--force-new-cluster`.
    CommittedEntriesOnly,
    /// A sealed disk's final snapshot is treated as a regular one, although its epoch resumed without its last entries.
    SupersededSnapshotUsed,
    /// Snapshots are pruned by age alone.
    PruneByAgeOnly,
    /// Any instance that EC2 does not list counts as terminated.
    AbsenceIsDeath,
    /// A stopped instance counts as terminated.
    StoppedIsDeath,
    /// A diverged leader trusts its own hash over the majority's.
    LeaderHashWins,
    /// Hash mismatches are never acted on.
    DivergenceIgnored,
    /// A restore uses the size flag instead of the stored size.
    RestoreForgetsSize,
    /// A drained node is not recognized under its new ID.
    DrainedRejoins,
    /// An upgrade starts without a snapshot.
    UpgradeSkipsSnapshot,
    /// A survivor's final snapshot wins over the deltas if it has a higher revision.
    HigherRevisionWins,
    /// A new disk at a member's address is enough for a restore, without a challenge.
    AddressIsProof,
    /// Members do not answer challenges, so only new deltas block a restore.
    MembersNeverAnswer,
    /// A fenced member quarantines its data whatever the newer epoch lacks.
    FencingDiscardsWrites,
    /// A member that started without the store never reads it.
    StoreIgnoredAfterStart,
    /// Terminating members neither announce their notice nor take turns.
    TerminationSkipsTurns,
    /// Backups that were proved once are never audited again.
    BackupsNeverAudited,
    /// A restore ends at a gap in the deltas without asking.
    RestoreIgnoresGap,
    /// A shutdown uploads at most a delta.
    StopWithoutSnapshot,
    /// A member's machine ID at its address is enough for a restore, without a challenge.
    MachineIdIsProof,
    /// A member that is uploading its last snapshot does not extend a challenge.
    ShutdownIgnoresChallenge,
    /// A peer holds whatever name it advertises.
    NameIsProof,
    /// A member starts although its peers see another process with its name or node ID.
    UnconfirmedMemberStarts,
    /// A learner starts whatever the members' names resolve to.
    JoinIgnoresNames,
    /// A Pod that has lost its name no longer answers challenges.
    DeletedPodNeverAnswers,
    /// Of two copies with the member's name, each takes itself for the original.
    NameIdentifiesOriginal,
    /// A member keeps waiting for a copy that is gone.
    CloneNeverExpires,
    /// A retired node ID is enough for a restore, although a copy can announce it.
    RetiredIdSkipsChallenge,
    /// A copy does not register in the store, so its original cannot fence it.
    CopyNeverRegisters,
    /// Backups are judged by their revisions, and not by their content.
    OnlyRevisionsCompared,
    /// A writer whose branch has ended uploads its deltas to the live one.
    LateDeltaJoinsLiveBranch,
    /// A copy's snapshot is listed with the original's.
    SnapshotJoinsLiveBranch,
    /// A stopping member adds its last writes to the live branch without a comparison.
    FinalDeltaJoinsLiveBranch,
    /// The answer of a force-deleted Pod still counts after gossip has reached that Pod.
    ChallengeNeverWithdrawn,
}

impl Mutant {
    /// Every mutant, with the scenario that exposes it.
    pub const ALL: [(Self, Scenario); 69] = [
        (Self::UnconditionalWrite, Scenario::TwoHalves),
        (Self::RestoreWhenUnreachable, Scenario::PartitionedSpares),
        (Self::ConstantToken, Scenario::Straggler),
        (Self::NoGate, Scenario::PartitionedRestore),
        (Self::OutdatedMemberListIgnored, Scenario::OutdatedMemberList),
        (Self::AddressIsIdentity, Scenario::Replacements),
        (Self::UnsealAnyTime, Scenario::ResumeWithoutMembers),
        (Self::EmptyOnStoreError, Scenario::UnusableStore),
        (Self::TimeoutIsSuccess, Scenario::PartitionedBootstrap),
        (Self::EachRestoresLatestSnapshot, Scenario::AllDisksLost),
        (Self::BootstrapVoteRoundIgnored, Scenario::PartitionedBootstrapVote),
        (Self::DisjointBootstrapVotes, Scenario::PartitionedBootstrapVote),
        (Self::FailedRestoreStartsEmpty, Scenario::AllDisksLost),
        (Self::FailedRestoreStartsOld, Scenario::AllDisksLost),
        (Self::RestartRestores, Scenario::Outages),
        (Self::SelfDestruct, Scenario::Outages),
        (Self::QuarantineBeforeRetiring, Scenario::Outages),
        (Self::ListedBeforeWritten, Scenario::AllDisksLost),
        (Self::NothingVerified, Scenario::UnusableStore),
        (Self::UnfencedWriter, Scenario::OutdatedMemberList),
        (Self::EditsBypassRaft, Scenario::AllDisksLost),
        (Self::NoBump, Scenario::AllDisksLost),
        (Self::AllVisibleNodesBootstrap, Scenario::AllDisksLost),
        (Self::StaleNodeState, Scenario::Replacements),
        (Self::LateEviction, Scenario::Replacements),
        (Self::JoinAsVoter, Scenario::Replacements),
        (Self::RemovedStaysDown, Scenario::Replacements),
        (Self::StatusSticks, Scenario::Replacements),
        (Self::EveryMemberNeeded, Scenario::MemberLost),
        (Self::SuspectsForgotten, Scenario::MemberLost),
        (Self::GossipIsHealth, Scenario::Replacements),
        (Self::EtcdIsHealth, Scenario::Replacements),
        (Self::TornRestoreStarts, Scenario::AllDisksLost),
        (Self::ManyChanges, Scenario::Replacements),
        (Self::OneDiskIsMajority, Scenario::OperatorRequests),
        (Self::CommittedEntriesOnly, Scenario::OperatorRequests),
        (Self::SupersededSnapshotUsed, Scenario::DisksLostAfterResume),
        (Self::PruneByAgeOnly, Scenario::OperatorRequests),
        (Self::AbsenceIsDeath, Scenario::Ec2),
        (Self::StoppedIsDeath, Scenario::Ec2),
        (Self::LeaderHashWins, Scenario::Divergence),
        (Self::DivergenceIgnored, Scenario::Divergence),
        (Self::RestoreForgetsSize, Scenario::Resize),
        (Self::DrainedRejoins, Scenario::Resize),
        (Self::UpgradeSkipsSnapshot, Scenario::Upgrade),
        (Self::HigherRevisionWins, Scenario::Survivor),
        (Self::AddressIsProof, Scenario::Rehearsal),
        (Self::MembersNeverAnswer, Scenario::Rehearsal),
        (Self::FencingDiscardsWrites, Scenario::Rehearsal),
        (Self::StoreIgnoredAfterStart, Scenario::OldImage),
        (Self::TerminationSkipsTurns, Scenario::Terminations),
        (Self::BackupsNeverAudited, Scenario::LostObjects),
        (Self::RestoreIgnoresGap, Scenario::LostObjects),
        (Self::StopWithoutSnapshot, Scenario::LostObjects),
        (Self::MachineIdIsProof, Scenario::Rehearsal),
        (Self::ShutdownIgnoresChallenge, Scenario::SlowShutdown),
        (Self::NameIsProof, Scenario::DeletedPods),
        (Self::UnconfirmedMemberStarts, Scenario::ForceDeletedPods),
        (Self::JoinIgnoresNames, Scenario::DeletedPods),
        (Self::DeletedPodNeverAnswers, Scenario::ForceDeletedPods),
        (Self::NameIdentifiesOriginal, Scenario::ForceDeletedPods),
        (Self::CloneNeverExpires, Scenario::ForceDeletedPods),
        (Self::RetiredIdSkipsChallenge, Scenario::ForceDeletedPods),
        (Self::CopyNeverRegisters, Scenario::ClonedPods),
        (Self::OnlyRevisionsCompared, Scenario::Rollback),
        (Self::LateDeltaJoinsLiveBranch, Scenario::SiteFailover),
        (Self::SnapshotJoinsLiveBranch, Scenario::WritingCopy),
        (Self::FinalDeltaJoinsLiveBranch, Scenario::WritingCopy),
        (Self::ChallengeNeverWithdrawn, Scenario::ForceDeletedPods),
    ];

    /// Adjusts a setup to the scenario that exposes this mutant.
    #[must_use]
    pub fn configure(self, setup: Setup) -> Setup {
        let scenario = Self::ALL
            .into_iter()
            .find(|(mutant, _)| *mutant == self)
            .map_or(Scenario::Random, |(_, scenario)| scenario);
        scenario.configure(setup)
    }

    /// Returns the delay before an action takes effect under this mutant.
    #[must_use]
    pub fn delay(self, action: &Action, delay: Duration) -> Duration {
        if self == Self::LateEviction && action.kind() == Kind::Remove { delay * 1000 } else { delay }
    }

    /// Returns the delay between an action's effect and its completion under this mutant.
    #[must_use]
    pub fn completion_delay(self, action: &Action, delay: Duration) -> Duration {
        if self == Self::ListedBeforeWritten && action.kind() == Kind::Archive { delay * 500 } else { delay }
    }
}
