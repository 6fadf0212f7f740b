//! Identifiers, time, versions, quorum arithmetic and reason codes.

pub mod code;
pub mod id;
pub(crate) mod kind;
pub mod quorum;
pub mod raft_id;
pub mod time;
pub mod version;
