//! Reason codes are a public interface: their names are pinned here.

use e2d_core::base::code::Code;
use e2d_core::base::id::MemberId;
use e2d_core::decision::reason::Reason;
use e2d_core::observe::StorePollError;

/// Fails to compile when a code is added, renamed or removed.
macro_rules! pin {
    ($($name:ident)*) => {
        let pinned = |code| match code { $(Code::$name => stringify!($name),)* };
        for code in [$(Code::$name),*] {
            assert_eq!(code.to_string(), pinned(code));
        }
    };
}

#[test]
fn code_names_are_stable() {
    pin! {
        NodeDrained ResizeInProgress ResizeInvalid ResizeBlocked ResizeNeedsSpares DrainTransferFailed
        DataDirPending DataDirInaccessible DataDirWrongOwner DataCorrupt DataTooNew DataMismatch UnexpectedData
        ClusterIdMismatch DiskRolledBack DiskCloned DiskMoved StorePending StoreUnreachable StoreAccessDenied
        StoreInvalid StoreOwnerMismatch StoreNotShared StoreNotConfigured StoreStale LineageMismatch LineageMissing
        LineageNotFound OrphanedBackups ImportRequired NoSnapshot SnapshotNotFound SnapshotUnreadable SnapshotDamaged
        NotEnoughNodes ZonesPending PeerStatePending PeerHasData WaitingForPeer BootstrapPending BootstrapConflict
        EpochForming EpochLive EpochSuperseded EpochConflict RestorePending RestoreHashMismatch MemberLossUnconfirmed
        RecoveryScheduled RecoveryNotNeeded FencingDelay Pausing Paused EtcdStarting EtcdAuthEnabled ShuttingDown
        AuthRollback AuthCredentialsMissing
        QuorumLost QuorumPending QuorumAtRisk NoLeader NotLeader NoTransferTarget LeaderUnsupervised MemberUnreachable
        MemberUnhealthy MemberAlive MemberNotFound MemberRemoved MemberListStale JoinPending ClusterFull
        LearnerNotStarted LearnerCatchingUp DataDiverged CorruptAlarm ReclaimingSpace QuotaExceeded DefragBlocked
        DefragSlow DrillPostponed InsufficientDiskSpace HoldActive RetryBackoff InstanceLookupFailed
        InstanceUnreachable InstanceStopped InstanceStatePending InstanceUnverifiable VolumeReattachPending
        FirstSnapshotPending TerminationQueued ReplacementPending StateWriteFailed StartupCheckFailed
        LineageWriteFailed RestoreFailed EtcdStartFailed EtcdStopFailed QuarantineFailed MemberAddFailed
        MemberPromoteFailed MemberRemoveFailed AlarmDisarmFailed ImportFailed CompactionFailed DefragFailed
        UpgradeInProgress UpgradeBlocked UpgradeHalted UpgradeUnsupported UpgradeStepFailed EtcdVersionMissing
        EtcdVersionIncompatible
        SnapshotFailed SnapshotVerifyFailed PruneFailed DrillFailed StartupRefused
        ChallengePending ClusterAlive FencedWithWrites BackupsConflict EpochUnconfirmed
    }
}

#[test]
fn store_error_and_its_wait_reason_share_a_code() {
    for kind in
        [StorePollError::Unreachable, StorePollError::Denied, StorePollError::Malformed, StorePollError::ForeignOwner]
    {
        let error = kind("error".to_owned());
        assert_eq!(Reason::from(&error).code(), error.code());
    }
}

#[test]
fn reason_subject_changes_with_the_member_but_not_its_progress() {
    let subject = |member, behind| Reason::CatchingUp { member: MemberId(member), behind }.subject();
    assert_eq!(subject(1, 900), subject(1, 600));
    assert_ne!(subject(1, 900), subject(2, 900));
}
