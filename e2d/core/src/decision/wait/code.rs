//! The reason codes of the waits that the released `Code` lacks.
//!
//! `e2d/runtime/src/codes.toml` has the meaning of each code, and what to do about it.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Code {
    BackupPending,
    BootstrapBlocked,
    BranchRecordMissing,
    CaRestart,
    CopyCheckPending,
    CopyFenced,
    NameUnconfirmed,
    OtherHistoryLive,
    PeerPortBlocked,
    StoreEmptied,
}
