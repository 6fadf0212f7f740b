//! The replies to a startup check. [`crate::protocol::startup_check`] evaluates them.

use crate::base::id::NodeId;
use crate::base::time::Moment;
use crate::state::local_state::PeerPosition;
use crate::state::node_state::LineageSummary;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// One peer's reply to a startup check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartupReply {
    /// The start counter of the request. Replies to earlier requests are ignored.
    pub start: u64,
    /// The latest version of the lineage object that the peer knows.
    pub known: Option<LineageSummary>,
    /// Whether the peer has quorum and its member list lacks the requester.
    pub removed: bool,
    /// Whether the peer has quorum without the requester, which could therefore resync.
    pub serves: bool,
    /// The requester's start counter and raft position as the peer last saw them.
    pub heard: Option<PeerPosition>,
    /// Whether the peer's own disk is at an unexpected address. The disk may be a stale copy, so its reply can block
    /// the start but does not count towards the majority.
    #[serde(default)]
    pub away: bool,
    /// The peer's last raft index, if it is in the requester's cluster.
    #[serde(default)]
    pub index: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StartupCheck {
    /// The requester's start counter, which replies must match.
    pub start: u64,
    pub since: Moment,
    /// When the set of answering peers last grew, or the check began.
    pub grown: Moment,
    pub answers: BTreeMap<NodeId, StartupReply>,
    /// When each peer last answered; the request is repeated.
    pub heard: BTreeMap<NodeId, Moment>,
}
