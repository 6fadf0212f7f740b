//! A request to pause, resume, recover or restore the cluster.
//!
//! The request is stored in the lineage object, so any node can continue it and a later request sees it.
//! [`crate::plan::pause`] executes it.

use crate::base::id::MemberId;
use crate::state::source::Source;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The maximum length of a requester's name, in characters.
pub const MAX_REQUESTER_CHARS: usize = 200;

/// The step that follows once the epoch is paused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AfterPause {
    /// Stay paused until the next request.
    Rest,
    /// Resume the epoch in place if a majority of its disks is available. Otherwise start a new epoch from the latest
    /// surviving data.
    GoOn,
    /// Start a new epoch from this restore point.
    Restore(Source),
}

/// A pause, resume, recovery or restore request, as stored in the lineage object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EpochEndRequest {
    pub next: AfterPause,
    /// The members that the requester declared permanently lost. No node has proved their loss.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost: Vec<MemberId>,
    /// The requester's name, for display.
    pub by: String,
    /// Whether a setting such as `--resume` made the request, rather than an operator. A hold blocks automatic
    /// requests.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub automatic: bool,
}

impl fmt::Display for EpochEndRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.next {
            AfterPause::Rest => write!(f, "paused by {}", self.by),
            AfterPause::GoOn => write!(f, "{} requested a restart from the latest surviving data", self.by),
            AfterPause::Restore(source) => {
                write!(
                    f,
                    "{} requested a restore of snapshot {} at revision {}",
                    self.by, source.archive, source.revision
                )
            }
        }
    }
}
