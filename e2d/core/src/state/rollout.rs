//! The cluster's etcd version and the progress of an upgrade, as stored in the lineage object.

use crate::base::code::Code;
use crate::base::id::NodeId;
use crate::base::version::Release;
use crate::state::source::Source;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The etcd version that the cluster runs or is moving to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Target {
    pub version: Release,
    /// The verified snapshot from before the last upgrade. It is exempt from pruning.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<Source>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollout: Option<Rollout>,
}

/// A rolling upgrade or downgrade.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Rollout {
    /// The version being replaced.
    pub from: Release,
    /// The raft index at the time of the request.
    pub start_index: u64,
    /// The raft index by which every member ran the target version.
    pub end_index: Option<u64>,
    /// The nodes that start the target version.
    pub switched: Vec<NodeId>,
    /// The only node that may stop a healthy etcd.
    pub turn: Option<NodeId>,
    /// Whether the last member has been allowed to restart, after which the data may be in the new format.
    pub committed: bool,
    /// Whether this undoes an aborted rollout. Every start then uses the target version.
    pub reverting: bool,
    /// The failure that stopped the rollout until an operator resumes or aborts it.
    pub halted: Option<String>,
}

impl Target {
    /// Returns the version that `node` should start.
    pub(crate) fn version_for(&self, node: Option<NodeId>) -> Release {
        let is_pending =
            |rollout: &&Rollout| !rollout.reverting && node.is_none_or(|node| !rollout.switched.contains(&node));
        self.rollout.as_ref().filter(is_pending).map_or(self.version, |rollout| rollout.from)
    }

    /// Returns the target for a restore, which ends any rollout on a version that can read the latest snapshot.
    #[must_use]
    pub fn for_restore(&self) -> Self {
        let version = match &self.rollout {
            Some(rollout) if rollout.committed => self.version.max(rollout.from),
            _ => self.version_for(None),
        };
        Self { version, snapshot: self.snapshot, rollout: None }
    }

    pub(crate) fn with(&self, rollout: Rollout) -> Self {
        Self { rollout: Some(rollout), ..self.clone() }
    }

    /// Returns the target that undoes `rollout`.
    pub(crate) fn reversed(&self, rollout: &Rollout) -> Self {
        let reverse =
            Rollout { from: self.version, committed: rollout.committed, reverting: true, ..Rollout::default() };
        Self { version: rollout.from, ..self.with(reverse) }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(rollout) = &self.rollout else { return write!(f, "etcd version {}", self.version) };
        write!(f, "moving from etcd {} to {}", rollout.from, self.version)?;
        match (&rollout.halted, rollout.turn) {
            (Some(failure), _) => write!(f, ", halted: {failure}"),
            (None, Some(node)) => write!(f, ", restarting node {node}"),
            (None, None) => Ok(()),
        }
    }
}

/// A request to etcd that prepares a version change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Lower the cluster version to this minor version.
    EnableDowngrade(u16),
    /// Leave downgrade mode, in which no member can join.
    EndDowngrade,
    /// Commit this many raft entries that change nothing.
    AdvanceLog(u64),
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::EnableDowngrade(minor) => write!(f, "lower etcd's cluster version to 3.{minor}"),
            Self::EndDowngrade => f.write_str("disable etcd's downgrade mode"),
            Self::AdvanceLog(entries) => write!(f, "commit {entries} no-op entries to force a raft snapshot"),
        }
    }
}

/// Why a version change waits or is refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    pub code: Code,
    /// The cause and the next step, without a countdown, so that the text stays the same during a wait.
    pub message: String,
}

impl Condition {
    pub(crate) fn new(code: Code, message: impl Into<String>) -> Self {
        Self { code, message: message.into() }
    }
}
