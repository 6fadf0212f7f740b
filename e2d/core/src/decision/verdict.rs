//! A decision's result: idle, blocked for a reason, or an action to apply.

use crate::decision::action::Action;
use crate::decision::reason::Reason;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The decision does not apply.
    Idle,
    /// The decision applies but is blocked.
    Wait(Reason),
    /// The decision requests this action.
    Act(Action),
}
