//! The requests of `e2d resize` and `e2d drain`, their preview and their refusals.
//!
//! [`crate::operator::resize`] validates a request, and [`crate::plan::resize`] executes it.

use crate::base::code::Code;
use crate::base::id::{MemberId, NodeId};
use crate::state::layout::Pending;
use crate::state::lineage::Lineage;
use std::fmt;

/// Returns whether a resize or drain is unfinished.
#[must_use]
pub fn in_progress(lineage: &Lineage) -> bool {
    lineage.layout.pending.is_some()
}

/// A requested change. A node is given by its node ID, member ID, name, IP address or instance ID.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// Set the number of voting members.
    Size(usize),
    /// Remove a node's member, and keep the node from joining.
    Drain(String),
    /// Let a drained node join again.
    Undrain(String),
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Size(size) => write!(f, "set the cluster size to {size}"),
            Self::Drain(node) => write!(f, "drain node {node}"),
            Self::Undrain(node) => write!(f, "undo the drain of node {node}"),
        }
    }
}

/// The effect of a valid resize or drain request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Preview {
    /// The number of voters afterwards; 0 if the request itself changes no member.
    pub voters: usize,
    /// The spares that may join.
    pub spares: Vec<NodeId>,
    /// The nodes whose members are removed.
    pub leaving: Vec<NodeId>,
    /// The ID under which the node is drained.
    pub drained: Option<NodeId>,
}

/// Why a resize or drain request was refused. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ResizeError {
    #[error("the cluster size must be 1, 3 or 5, not {0}")]
    InvalidSize(usize),
    #[error(
        "{given:?} matches {matches} reachable nodes; pass a node ID, or use `e2d members remove` for a failed member"
    )]
    UnknownNode {
        /// The node ID, name or address that the operator gave.
        given: String,
        matches: usize,
    },
    /// The cluster is degraded.
    #[error("cannot change the membership now: {0}")]
    Blocked(String),
    #[error("an etcd upgrade is in progress; finish or abort it first")]
    Upgrading,
    #[error(
        "not enough spare nodes: {found} of {needed}; start e2d on empty nodes with this cluster's keys, etcd \
         version and shared --snapshot-url, or return a drained node with `e2d drain --undo`"
    )]
    TooFewSpares { found: usize, needed: usize },
    /// A node with an older e2d would ignore the request, and erase it if that node became the leader.
    #[error("node {0} runs an e2d that supports neither resize nor drain; upgrade e2d on that node first")]
    PeerTooOld(String),
    #[error("a {0}, is in progress; wait for it, or revert it with `{revert}`", revert = revert(.0))]
    InProgress(Pending),
    /// The only member has changed its address, which did not matter while it had no peers.
    #[error(
        "etcd lists its member at {listed}, where new members cannot reach it; run `etcdctl member update {member} \
         --peer-urls={actual}`"
    )]
    StalePeerUrl {
        member: MemberId,
        /// The member's peer URL in etcd's member list.
        listed: String,
        /// The peer URL that the member listens on.
        actual: String,
    },
}

fn revert(pending: &Pending) -> String {
    pending.from.map_or_else(|| "e2d drain NODE --undo --yes".to_owned(), |from| format!("e2d resize {from} --yes"))
}

impl ResizeError {
    /// Returns the stable reason code.
    #[must_use]
    pub fn code(&self) -> Code {
        match self {
            Self::InvalidSize(_) => Code::ResizeInvalid,
            Self::UnknownNode { .. } => Code::MemberNotFound,
            Self::Blocked(_) | Self::PeerTooOld(_) | Self::StalePeerUrl { .. } => Code::ResizeBlocked,
            Self::TooFewSpares { .. } => Code::ResizeNeedsSpares,
            Self::Upgrading => Code::UpgradeInProgress,
            Self::InProgress(_) => Code::ResizeInProgress,
        }
    }
}
