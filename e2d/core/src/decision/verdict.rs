//! The result of one decision.

use crate::decision::action::Action;
use crate::decision::reason::Reason;

/// Whether a decision is idle, blocked or wants an action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The decision does not apply.
    Idle,
    /// The decision applies but is blocked.
    Wait(Reason),
    /// The decision requests this action.
    Act(Action),
}
