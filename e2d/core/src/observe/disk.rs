//! The contents of the data directory, inspected without starting etcd.

use crate::base::id::{ClusterId, MemberId};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DataDir {
    Empty,
    /// The data of one member.
    Member(DiskData),
    /// Data that etcd cannot or should not start on. The text describes the problem.
    Unreadable(String),
    /// A database without a WAL: etcd exited before writing any log entry. The text describes the files found.
    Unlogged(String),
    /// Data written by a newer etcd than the one that would be started. The text names both versions.
    NewerData(String),
    /// The directory could not be inspected, so it may hold anything. The text is the error.
    Unseen(String),
    /// The directory belongs to another user. The text names the path and both users.
    ForeignOwner(String),
}

/// The member's identity and raft position, as read from etcd's own files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiskData {
    pub cluster: ClusterId,
    pub member: MemberId,
    /// The raft term of the last entry or hard state in the WAL.
    pub term: u64,
    /// The raft index of the last entry in the WAL.
    pub index: u64,
    /// The raft term of that entry.
    pub last_term: u64,
    /// The voters after all membership changes in the WAL, including uncommitted ones.
    pub voters: Vec<MemberId>,
    /// The voters after only those membership changes that are known to be committed.
    pub electors: Vec<MemberId>,
}
