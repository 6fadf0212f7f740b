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
    pub const ALL: [(Self, Scenario); 51] = [
        (Self::UnconditionalWrite, Scenario::TwoHalves),
        (Self::RestoreOnSilence, Scenario::PartedSpares),
        (Self::ConstantToken, Scenario::Straggler),
        (Self::NoGate, Scenario::PartedRestore),
        (Self::NoRecordLimit, Scenario::LaggingRecord),
        (Self::AddressIsIdentity, Scenario::Replacements),
        (Self::UnsealAnyTime, Scenario::Unseen),
        (Self::EmptyOnStoreError, Scenario::LostInTheDark),
        (Self::TimeoutIsSuccess, Scenario::PartedBirth),
        (Self::NewestArchiveEach, Scenario::AllLost),
        (Self::VowsFall, Scenario::PartedVows),
        (Self::VowsPart, Scenario::PartedVows),
        (Self::FailedRestoreStartsEmpty, Scenario::AllLost),
        (Self::FailedRestoreStartsOld, Scenario::AllLost),
        (Self::RestartRestores, Scenario::Outages),
        (Self::SelfDestruct, Scenario::Outages),
        (Self::DataFirst, Scenario::Outages),
        (Self::PointerFirst, Scenario::AllLost),
        (Self::NothingVerified, Scenario::LostInTheDark),
        (Self::UnfencedWriter, Scenario::LaggingRecord),
        (Self::EditsBypassRaft, Scenario::AllLost),
        (Self::NoBump, Scenario::AllLost),
        (Self::AllVisibleFound, Scenario::AllLost),
        (Self::StaleWords, Scenario::Replacements),
        (Self::LateEviction, Scenario::Replacements),
        (Self::JoinAsVoter, Scenario::Replacements),
        (Self::RemovedStaysDown, Scenario::Replacements),
        (Self::StatusSticks, Scenario::Replacements),
        (Self::EveryMemberNeeded, Scenario::Gone),
        (Self::SuspectsForgotten, Scenario::Gone),
        (Self::GossipIsHealth, Scenario::Replacements),
        (Self::EtcdIsHealth, Scenario::Replacements),
        (Self::TornRestoreStarts, Scenario::AllLost),
        (Self::ManyChanges, Scenario::Replacements),
        (Self::LoneVote, Scenario::Endings),
        (Self::CommittedAlone, Scenario::Endings),
        (Self::OutlivedCounts, Scenario::Outlived),
        (Self::AgeAlone, Scenario::Endings),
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
    ];

    /// Looks up a mutant by its variant name.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().map(|(mutant, _)| mutant).find(|mutant| format!("{mutant:?}") == name)
    }

    /// Adjusts a setup to the scenario that exposes this mutant.
    #[must_use]
    pub fn configure(self, setup: Setup) -> Setup {
        let story = Self::ALL.into_iter().find(|(mutant, _)| *mutant == self).map_or(Scenario::Any, |(_, story)| story);
        story.configure(setup)
    }

    /// Returns the delay before an action takes effect under this mutant.
    #[must_use]
    pub fn delay(self, action: &Action, delay: Duration) -> Duration {
        if self == Self::LateEviction && action.kind() == Kind::Remove { delay * 1000 } else { delay }
    }

    /// Returns the delay between an action's effect and its completion under this mutant.
    #[must_use]
    pub fn completion_delay(self, action: &Action, delay: Duration) -> Duration {
        if self == Self::PointerFirst && action.kind() == Kind::Archive { delay * 500 } else { delay }
    }
}
