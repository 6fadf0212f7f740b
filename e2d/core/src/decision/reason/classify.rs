//! The code and subject of a wait, which identify it independently of its message.

use super::Reason;
use crate::base::code::Code;
use crate::observe::StorePollError;
use crate::state::auth::AuthVeto;

/// The message prefix of each store failure. [`Reason::StoreTrouble`] is public API and holds only text, so its code
/// is read back from the prefix.
const STORE_FAILURES: [(Code, &str); 4] = [
    (Code::StoreUnreachable, "the backup store is unreachable: "),
    (Code::StoreAccessDenied, "access to the backup store was denied: "),
    (Code::StoreInvalid, "the backup store is unusable: "),
    (Code::StoreOwnerMismatch, "the backup store belongs to another cluster: "),
];

impl From<&StorePollError> for Reason {
    fn from(error: &StorePollError) -> Self {
        let prefix = STORE_FAILURES.iter().find(|(code, _)| *code == error.code()).map_or("", |(_, prefix)| prefix);
        Self::StoreTrouble(format!("{prefix}{error}"))
    }
}

fn store_code(message: &str) -> Code {
    STORE_FAILURES.iter().find(|(_, prefix)| message.starts_with(prefix)).map_or(Code::StoreInvalid, |(code, _)| *code)
}

impl Reason {
    #[must_use]
    pub fn code(&self) -> Code {
        match self {
            Self::LineageStands { state, .. } => state.code(),
            Self::Upgrade(condition) => condition.code,
            Self::DataNotSeen => Code::DataDirPending,
            Self::DataUnseen(_) => Code::DataDirInaccessible,
            Self::DataUnreadable(_) => Code::DataCorrupt,
            Self::UnexpectedData => Code::UnexpectedData,
            Self::OtherClusterKnown { .. } => Code::ClusterIdMismatch,
            Self::DiskWentBack { .. } | Self::ArchiveIsAhead { .. } => Code::DiskRolledBack,
            Self::Cloned(_) => Code::DiskCloned,
            Self::Elsewhere(_) => Code::DiskMoved,
            Self::StoreNotSeen => Code::StorePending,
            Self::StoreTrouble(message) => store_code(message),
            Self::StoreNotShared { .. } | Self::StoreNotSharedBy { .. } => Code::StoreNotShared,
            Self::StoreLags { .. } | Self::ClaimNotInStore => Code::StoreStale,
            Self::OtherLineageStored { .. } => Code::LineageMismatch,
            Self::LineageVanished => Code::LineageMissing,
            Self::NothingToFollow(_) => Code::LineageNotFound,
            Self::BackupsWithoutLineage => Code::OrphanedBackups,
            Self::OldBackups => Code::ImportRequired,
            Self::NoArchive => Code::NoSnapshot,
            Self::ArchiveMissing(_) => Code::SnapshotNotFound,
            Self::ArchiveClosed(_) => Code::SnapshotUnreadable,
            Self::SnapshotDamaged { .. } => Code::SnapshotDamaged,
            Self::NodesMissing { .. } => Code::NotEnoughNodes,
            Self::ZonesPending { .. } => Code::ZonesPending,
            Self::WordsMissing(_) => Code::PeerStatePending,
            Self::SomebodyHasData(_) | Self::EpochHasData(_) => Code::PeerHasData,
            Self::AnothersTurn(_) | Self::StopsFirst(_) | Self::OthersReopen => Code::WaitingForPeer,
            Self::FoundersMissing(_) => Code::BootstrapPending,
            Self::VowsConflict | Self::VowedToOthers => Code::BootstrapConflict,
            Self::ClaimUnderWay { .. } | Self::NewerEpochForms(_) => Code::EpochForming,
            Self::NewerEpochKnown { .. } => Code::EpochSuperseded,
            Self::ClaimsConflict(_) => Code::EpochConflict,
            Self::GatedMissing { .. } => Code::RestorePending,
            Self::HashesDiffer => Code::RestoreHashMismatch,
            Self::NotProvedGone(_) => Code::MemberLossUnconfirmed,
            Self::MajorityLost { .. } => Code::RecoveryScheduled,
            Self::LostMayLive { .. } | Self::MayBeRewritten { .. } => Code::FencingDelay,
            Self::Keeps(_) => Code::Pausing,
            Self::Paused { .. } => Code::Paused,
            Self::Settling => Code::EtcdStarting,
            Self::SnapshotAuth(_, AuthVeto::Rollback) => Code::AuthRollback,
            Self::SnapshotAuth(_, AuthVeto::NoCredentials) => Code::AuthCredentialsMissing,
            Self::EtcdLocked => Code::EtcdAuthEnabled,
            Self::Stopping => Code::ShuttingDown,
            Self::NoQuorum => Code::QuorumLost,
            Self::AnswersMissing { .. } => Code::QuorumPending,
            Self::QuorumAtRisk { .. } => Code::QuorumAtRisk,
            Self::LeaderUnattended { .. } => Code::LeaderUnsupervised,
            Self::DeathNotProved { .. } => Code::MemberUnreachable,
            Self::AnotherUnhealthy(_) => Code::MemberUnhealthy,
            Self::Alive(_) => Code::MemberAlive,
            Self::RemovedAndAlone(_) => Code::MemberRemoved,
            Self::RecordLags { .. } | Self::ListTooOld => Code::MemberListStale,
            Self::NoInvitation => Code::JoinPending,
            Self::NoSeat { .. } => Code::ClusterFull,
            Self::LearnerNotStarted { .. } => Code::LearnerNotStarted,
            Self::CatchingUp { .. } | Self::ProgressUnknown(_) | Self::StillLearner => Code::LearnerCatchingUp,
            Self::MembersDiffer => Code::DataDiverged,
            Self::AlarmRaised => Code::CorruptAlarm,
            Self::SpaceIsFreed => Code::ReclaimingSpace,
            Self::QuotaUsedUp { .. } => Code::QuotaExceeded,
            Self::NotDefragmented { .. } => Code::DefragBlocked,
            Self::DefragWasSlow { .. } => Code::DefragSlow,
            Self::NoDrillWithout(_) => Code::DrillPostponed,
            Self::NoRoomToRestore { .. } => Code::InsufficientDiskSpace,
            Self::ChallengePending { .. } => Code::ChallengePending,
            Self::ClusterAlive { .. } => Code::ClusterAlive,
            Self::FencedWithWrites { .. } => Code::FencedWithWrites,
            Self::BackupsConflict { .. } => Code::BackupsConflict,
            Self::Drained => Code::NodeDrained,
            Self::Resizing(_) => Code::ResizeInProgress,
            Self::Held(_) => Code::HoldActive,
            Self::Backoff { .. } => Code::RetryBackoff,
        }
    }

    /// Returns the nodes, members, epochs or snapshots that the wait is about, or an empty string.
    ///
    /// Two waits with the same code and subject are the same wait. Countdowns, progress and error text are left out.
    #[must_use]
    pub fn subject(&self) -> String {
        match self {
            Self::SomebodyHasData(node)
            | Self::AnothersTurn(node)
            | Self::EpochHasData(node)
            | Self::StopsFirst(node)
            | Self::Keeps(node)
            | Self::StoreNotShared { node, .. }
            | Self::StoreNotSharedBy { node, .. }
            | Self::DiskWentBack { witness: node } => node.to_string(),
            Self::WordsMissing(nodes) | Self::FoundersMissing(nodes) => format!("{nodes:?}"),
            Self::AnswersMissing { silent, away, .. } => format!("{silent:?} {away:?}"),
            Self::LeaderUnattended { leader: member, .. }
            | Self::RemovedAndAlone(member)
            | Self::Alive(member)
            | Self::AnotherUnhealthy(member)
            | Self::ProgressUnknown(member)
            | Self::NoDrillWithout(member)
            | Self::RecordLags { member }
            | Self::DeathNotProved { member, .. }
            | Self::QuorumAtRisk { member, .. }
            | Self::CatchingUp { member, .. }
            | Self::LearnerNotStarted { member, .. }
            | Self::NotDefragmented { member, .. }
            | Self::DefragWasSlow { member, .. }
            | Self::QuotaUsedUp { member, .. } => member.to_string(),
            Self::Upgrade(condition) => condition.message.clone(),
            Self::NotProvedGone(members) => members.join(" "),
            Self::ClaimUnderWay { epoch, .. }
            | Self::Paused { epoch, .. }
            | Self::LineageStands { epoch, .. }
            | Self::NewerEpochKnown { epoch, .. }
            | Self::ChallengePending { epoch, .. }
            | Self::ClusterAlive { epoch, .. }
            | Self::FencedWithWrites { newer: epoch, .. }
            | Self::NewerEpochForms(epoch)
            | Self::ClaimsConflict(epoch) => epoch.to_string(),
            Self::ArchiveMissing(snapshot)
            | Self::ArchiveIsAhead { archive: snapshot, .. }
            | Self::BackupsConflict { snapshot, .. }
            | Self::SnapshotDamaged { snapshot, .. } => snapshot.to_string(),
            Self::ArchiveClosed(snapshot) => format!("{} {}", snapshot.epoch, snapshot.revision),
            Self::OtherLineageStored { theirs: lineage, .. } | Self::NothingToFollow(lineage) => lineage.to_string(),
            Self::OtherClusterKnown { known, .. } => known.to_string(),
            Self::Cloned(name) | Self::Elsewhere(name) | Self::Held(name) => name.clone(),
            _ => String::new(),
        }
    }
}
