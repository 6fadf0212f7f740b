//! Reason codes of the warnings and errors that library crates log.
//!
//! `e2d/runtime/src/codes.toml` has the meaning of each code, and what to do about it.

use std::fmt;

/// A stable value of the `reason` log field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    DeltaSkipped,
    DataQuarantined,
    PartialUploadLeft,
    EtcdPidFileError,
    EtcdStopTimeout,
    GossipDuplicateNode,
    GossipRequestRejected,
    GossipAcceptFailed,
    ProxyUrlInvalid,
    AwsSettingInvalid,
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
