//! The cluster size and drained nodes that operators have requested. They are part of the lineage object, so they
//! outlive every disk and epoch.

use crate::base::id::{MemberId, NodeId};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The supported numbers of voting members.
pub const SIZES: [usize; 3] = [1, 3, 5];

/// The result of all `e2d resize` and `e2d drain` requests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Layout {
    /// The number of voting members. It overrides `--required-cluster-size`.
    pub size: Option<usize>,
    /// The nodes that must not be members, by the ID that each had when it was drained, oldest first.
    pub drained: Vec<NodeId>,
    /// The request that the leader is still executing.
    pub pending: Option<Pending>,
}

/// An unfinished resize or drain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pending {
    /// The name of whoever made the request.
    pub by: String,
    /// The size before a resize; `None` for a drain.
    pub from: Option<usize>,
    /// The number of voters once the request completes. Healthy members are never removed below this number.
    pub voters: usize,
    /// The members that the preview named for removal. A later leader removes the same ones.
    pub leaving: Vec<MemberId>,
}

impl Layout {
    /// Returns whether no resize or drain is in effect.
    #[must_use]
    pub fn is_unset(&self) -> bool {
        *self == Self::default()
    }

    /// Returns the ID under which a node was drained. A removed member takes a new ID, so its `former` ones count.
    #[must_use]
    pub fn drained_as(&self, node: NodeId, former: &[NodeId]) -> Option<NodeId> {
        self.drained.iter().copied().find(|id| *id == node || former.contains(id))
    }

    pub(crate) fn is_valid(&self) -> bool {
        self.size.is_none_or(|size| SIZES.contains(&size))
            && self.pending.as_ref().is_none_or(|pending| pending.voters > 0)
    }
}

impl fmt::Display for Pending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.from, self.leaving.first()) {
            (Some(from), _) => write!(f, "resize from {from} to {}", self.voters)?,
            (None, Some(member)) => write!(f, "drain of member {member}")?,
            (None, None) => f.write_str("drain")?,
        }
        write!(f, ", requested by {}", self.by)
    }
}
