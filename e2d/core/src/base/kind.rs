//! Action kinds, by which retry backoff and metrics are keyed.

use crate::base::code::Code;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    Identify,
    Remember,
    Recall,
    Interview,
    WriteLineage,
    Restore,
    Start,
    Stop,
    Quarantine,
    MarkRestored,
    AddLearner,
    Promote,
    Remove,
    Disarm,
    Import,
    Compact,
    Defragment,
    LiftAlarm,
    Archive,
    Conserve,
    ReadBack,
    Prune,
    Drill,
    Refuse,
    Upgrade,
    TransferLeadership,
    CompareDeltas,
    OpenGate,
}

impl Kind {
    #[must_use]
    pub fn code(self) -> Code {
        match self {
            Self::Identify | Self::Remember | Self::Recall => Code::StateWriteFailed,
            Self::Interview => Code::StartupCheckFailed,
            Self::WriteLineage => Code::LineageWriteFailed,
            Self::Restore | Self::MarkRestored => Code::RestoreFailed,
            Self::Start | Self::OpenGate => Code::EtcdStartFailed,
            Self::Stop => Code::EtcdStopFailed,
            Self::Quarantine => Code::QuarantineFailed,
            Self::AddLearner => Code::MemberAddFailed,
            Self::Promote => Code::MemberPromoteFailed,
            Self::Remove => Code::MemberRemoveFailed,
            Self::Disarm | Self::LiftAlarm => Code::AlarmDisarmFailed,
            Self::TransferLeadership => Code::DrainTransferFailed,
            Self::Import => Code::ImportFailed,
            Self::Compact => Code::CompactionFailed,
            Self::Defragment => Code::DefragFailed,
            Self::Archive | Self::Conserve => Code::SnapshotFailed,
            Self::ReadBack | Self::CompareDeltas => Code::SnapshotVerifyFailed,
            Self::Prune => Code::PruneFailed,
            Self::Drill => Code::DrillFailed,
            Self::Upgrade => Code::UpgradeStepFailed,
            Self::Refuse => Code::StartupRefused,
        }
    }
}
