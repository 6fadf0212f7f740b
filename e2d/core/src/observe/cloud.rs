//! What EC2 last reported about the other instances. [`crate::protocol::cloud`] interprets it.

use crate::base::time::Moment;
use crate::state::lineage::LaunchInfo;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InstanceState {
    Running,
    /// `terminated`: the instance can never start again.
    Terminated,
    /// Any other state, by EC2's name for it.
    Other(String),
}

impl InstanceState {
    const UNKNOWN: &str = "in an unknown state";

    /// Returns the state of an instance that EC2 cannot describe, as during a zone outage.
    #[must_use]
    pub fn unknown(cause: &str) -> Self {
        Self::Other(format!("{} ({cause})", Self::UNKNOWN))
    }

    pub(crate) fn is_unknown(&self) -> bool {
        matches!(self, Self::Other(state) if state.starts_with(Self::UNKNOWN))
    }
}

/// Why an instance is not proved terminated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Unproved {
    Listed(InstanceState),
    Unlisted { since: Moment },
    NoLaunchInfo,
    Elsewhere { recorded: LaunchInfo, own: LaunchInfo },
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cloud {
    /// The availability zones of the discovered instances; `None` until discovery has succeeded.
    pub zones: Option<BTreeSet<String>>,
    pub(crate) unproved: BTreeMap<String, Unproved>,
    /// The unreachable members' instances that the last successful query listed as running. A failed query does not
    /// clear them.
    pub(crate) running: BTreeSet<String>,
    pub(crate) listed_at: Moment,
    pub(crate) error: Option<String>,
}

impl Cloud {
    /// Returns whether gossip fails to reach a member whose instance is running.
    pub(crate) fn has_unreachable_member(&self) -> bool {
        self.unproved.values().any(|why| *why == Unproved::Listed(InstanceState::Running))
    }
}

impl fmt::Display for InstanceState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Running => "running",
            Self::Terminated => "terminated",
            Self::Other(name) => name,
        })
    }
}
