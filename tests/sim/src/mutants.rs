//! Deliberate bugs, each of which an invariant must catch.
//!
//! A mutant falsifies a node's observations ([`lies`]), alters its actions ([`bends`]), or changes the store or etcd
//! model.

pub mod bends;
pub mod lies;

use crate::faults::stories::Story;
use crate::setup::Setup;
use e2d_core::action::{Action, Kind};
use std::time::Duration;

pub use lies::Memo;

/// An injected bug. The variant names are the values of `--mutant`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutant {
    /// The lineage object is written without compare-and-swap.
    UnconditionalWrite,
    /// An unreachable member counts as lost, so a restore needs no other evidence.
    RestoreOnSilence,
    /// All epochs use the same `--initial-cluster-token`.
    ConstantToken,
    /// A restored etcd is open to clients before its epoch is live.
    NoGate,
    /// Members are replaced no matter how outdated the stored member list is.
    NoRecordLimit,
    /// A node at a member's address runs as that member, even with an empty disk.
    AddressIsIdentity,
    /// A sealed member restarts etcd when it cannot read the store.
    UnsealAnyTime,
    /// A store error is treated as having no store.
    EmptyOnStoreError,
    /// A conditional write that timed out is treated as successful.
    TimeoutIsSuccess,
    /// Each initial member restores the latest snapshot that it sees, instead of the claimed one.
    NewestArchiveEach,
    /// A bootstrap vote is accepted even if its round does not increase.
    VowsFall,
    /// A bootstrap vote is accepted even if it shares no majority with earlier votes.
    VowsPart,
    /// A failed restore starts an empty etcd.
    FailedRestoreStartsEmpty,
    /// A failed restore starts etcd on the node's previous data.
    FailedRestoreStartsOld,
    /// When all members restart, they restore the last snapshot instead of using their disks.
    RestartRestores,
    /// A member that cannot start within 3 s discards its data.
    SelfDestruct,
    /// Data is quarantined before the node retires its ID.
    DataFirst,
    /// A snapshot is listed as verified before it is completely written.
    PointerFirst,
    /// Snapshots are trusted without verification.
    NothingVerified,
    /// Any member writes snapshots, and stores them under the latest epoch.
    UnfencedWriter,
    /// The restore marker is written directly into each member's database, bypassing Raft.
    EditsBypassRaft,
    /// A restore does not bump the revision.
    NoBump,
    /// Every visible empty node becomes an initial member.
    AllVisibleFound,
    /// An older gossiped node state overrides a newer one.
    StaleWords,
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
    LoneVote,
    /// A sealed disk's final snapshot has only the entries that it knows to be committed, as with etcd's
    /// `--force-new-cluster`.
    CommittedAlone,
    /// A sealed disk's final snapshot is treated as a regular one, although its epoch resumed without its last entries.
    OutlivedCounts,
    /// Snapshots are pruned by age alone.
    AgeAlone,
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
}

impl Mutant {
    /// Every mutant, with the scenario that exposes it.
    pub const ALL: [(Self, Story); 51] = [
        (Self::UnconditionalWrite, Story::TwoHalves),
        (Self::RestoreOnSilence, Story::PartedSpares),
        (Self::ConstantToken, Story::Straggler),
        (Self::NoGate, Story::PartedRestore),
        (Self::NoRecordLimit, Story::LaggingRecord),
        (Self::AddressIsIdentity, Story::Replacements),
        (Self::UnsealAnyTime, Story::Unseen),
        (Self::EmptyOnStoreError, Story::LostInTheDark),
        (Self::TimeoutIsSuccess, Story::PartedBirth),
        (Self::NewestArchiveEach, Story::AllLost),
        (Self::VowsFall, Story::PartedVows),
        (Self::VowsPart, Story::PartedVows),
        (Self::FailedRestoreStartsEmpty, Story::AllLost),
        (Self::FailedRestoreStartsOld, Story::AllLost),
        (Self::RestartRestores, Story::Outages),
        (Self::SelfDestruct, Story::Outages),
        (Self::DataFirst, Story::Outages),
        (Self::PointerFirst, Story::AllLost),
        (Self::NothingVerified, Story::LostInTheDark),
        (Self::UnfencedWriter, Story::LaggingRecord),
        (Self::EditsBypassRaft, Story::AllLost),
        (Self::NoBump, Story::AllLost),
        (Self::AllVisibleFound, Story::AllLost),
        (Self::StaleWords, Story::Replacements),
        (Self::LateEviction, Story::Replacements),
        (Self::JoinAsVoter, Story::Replacements),
        (Self::RemovedStaysDown, Story::Replacements),
        (Self::StatusSticks, Story::Replacements),
        (Self::EveryMemberNeeded, Story::Gone),
        (Self::SuspectsForgotten, Story::Gone),
        (Self::GossipIsHealth, Story::Replacements),
        (Self::EtcdIsHealth, Story::Replacements),
        (Self::TornRestoreStarts, Story::AllLost),
        (Self::ManyChanges, Story::Replacements),
        (Self::LoneVote, Story::Endings),
        (Self::CommittedAlone, Story::Endings),
        (Self::OutlivedCounts, Story::Outlived),
        (Self::AgeAlone, Story::Endings),
        (Self::AbsenceIsDeath, Story::Ec2),
        (Self::StoppedIsDeath, Story::Ec2),
        (Self::LeaderHashWins, Story::Divergence),
        (Self::DivergenceIgnored, Story::Divergence),
        (Self::RestoreForgetsSize, Story::Resize),
        (Self::DrainedRejoins, Story::Resize),
        (Self::UpgradeSkipsSnapshot, Story::Upgrade),
        (Self::HigherRevisionWins, Story::Survivor),
        (Self::AddressIsProof, Story::Rehearsal),
        (Self::MembersNeverAnswer, Story::Rehearsal),
        (Self::FencingDiscardsWrites, Story::Rehearsal),
        (Self::StoreIgnoredAfterStart, Story::OldImage),
        (Self::TerminationSkipsTurns, Story::Terminations),
    ];

    /// Looks up a mutant by its variant name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().map(|(mutant, _)| mutant).find(|mutant| format!("{mutant:?}") == name)
    }

    /// Adjusts a setup to the scenario that exposes this mutant.
    #[must_use]
    pub fn stage(self, setup: Setup) -> Setup {
        let story = Self::ALL.into_iter().find(|(mutant, _)| *mutant == self).map_or(Story::Any, |(_, story)| story);
        story.stage(setup)
    }

    /// Returns the delay before an action takes effect under this mutant.
    #[must_use]
    pub fn delay(self, action: &Action, delay: Duration) -> Duration {
        if self == Self::LateEviction && action.kind() == Kind::Remove { delay * 1000 } else { delay }
    }

    /// Returns the delay between an action's effect and its completion under this mutant.
    #[must_use]
    pub fn aftermath(self, action: &Action, delay: Duration) -> Duration {
        if self == Self::PointerFirst && action.kind() == Kind::Archive { delay * 500 } else { delay }
    }
}
