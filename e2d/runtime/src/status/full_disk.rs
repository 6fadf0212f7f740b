//! Recognizes an outage that a full data disk causes. Pure.
//!
//! A full disk has no reason code of its own: it shows as a crash loop, or as a failed start or state write.

use crate::code::Code as Run;
use crate::proto::StatusReply;
use camino::Utf8Path;
use e2d_core::base::code::Code as Core;

/// The text that describes an etcd exit caused by a full disk.
pub(crate) const DISK_FULL: &str = "the disk is full";
/// The texts of `ENOSPC` and `EDQUOT`, in lowercase.
const OS_ERRORS: [&str; 2] = ["no space left on device", "disk quota exceeded"];

pub(super) const FIX: &str = "free space on the data disk, or enlarge it; e2d then restarts etcd on its data";
pub(super) const NEXT: &str = "df -h  # and df -i, for the data disk";

/// Returns whether etcd is down because the data disk is full.
pub(crate) fn is_cause(reply: &StatusReply) -> bool {
    let crash_loop = reply.degraded.iter().filter(|condition| condition.reason == Run::EtcdCrashLoop.to_string());
    let local = [Core::EtcdStartFailed, Core::StateWriteFailed].map(|code| code.to_string());
    let failures = reply.failures.iter().filter(|failure| failure.retrying && local.contains(&failure.reason));
    let mut messages = crash_loop.map(|condition| &condition.message).chain(failures.map(|failure| &failure.message));
    let is_full = |message: &String| {
        message.contains(DISK_FULL) || OS_ERRORS.iter().any(|error| message.to_lowercase().contains(error))
    };
    !reply.serves && messages.any(is_full)
}

/// Returns advice on freeing disk space without losing data.
pub(super) fn advice(data_dir: &Utf8Path) -> String {
    format!(
        "free at least 256 MiB on the file system of {data_dir}, or enlarge it; e2d then restarts etcd on its data. \
         Never delete files in member/; e2d/etcd.log.1 is safe to delete, and e2d/quarantine/ holds only discarded data"
    )
}
