//! A request to pause, resume, recover or restore the cluster.
//!
//! The request is stored in the lineage object, so any node can continue it and a later request sees it.
//! [`crate::plan::ending`] carries it out.

use crate::id::MemberId;
use crate::source::Source;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The longest name of whoever gave an order, in characters.
pub const MAX_BY: usize = 200;

/// What follows when the epoch is paused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Next {
    /// Nothing, until somebody orders something else.
    Rest,
    /// The epoch goes on where a majority of its disks is there; else another one begins from the newest that is left.
    GoOn,
    /// Another epoch begins from this.
    Restore(Source),
}

/// An order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ending {
    /// What follows.
    pub next: Next,
    /// Members that are gone for good, by the word of whoever gave the order: no node proved it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost: Vec<MemberId>,
    /// Who gave it, for people.
    pub by: String,
    /// Whether that is a setting and no person: an operator's hold stops what follows from it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub automatic: bool,
}

impl fmt::Display for Ending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.next {
            Next::Rest => write!(f, "paused by {}", self.by),
            Next::GoOn => write!(f, "{} requested a restart from the latest surviving data", self.by),
            Next::Restore(source) => {
                write!(
                    f,
                    "{} requested a restore of snapshot {} at revision {}",
                    self.by, source.archive, source.revision
                )
            }
        }
    }
}
