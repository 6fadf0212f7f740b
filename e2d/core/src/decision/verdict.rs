//! A decision's result: idle, blocked for a reason, or an action to apply.

use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::decision::wait::Wait;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The decision does not apply.
    Idle,
    /// The decision applies but is blocked.
    Wait(Reason),
    /// The decision requests this action.
    Act(Action),
}

/// A [`Verdict`] whose wait need not be a released reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Idle,
    Wait(Wait),
    Act(Action),
}

impl Outcome {
    pub(crate) fn released(self) -> Verdict {
        match self {
            Self::Idle => Verdict::Idle,
            Self::Wait(wait) => Verdict::Wait(wait.released()),
            Self::Act(action) => Verdict::Act(action),
        }
    }

    pub(crate) fn of(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Idle => Self::Idle,
            Verdict::Wait(reason) => Self::Wait(Wait::Reason(reason)),
            Verdict::Act(action) => Self::Act(action),
        }
    }
}
