//! Reason codes of an agent's status. `e2d/runtime/src/codes.toml` has the meaning of each.

use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    BackupPending,
    BackupWriterMissing,
    BackupsBehind,
    ContinuityUnknown,
    SnapshotOverdue,
    SourceMemberDiffers,
    StoreOfOtherHistory,
    WriterLeaseFailed,
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
