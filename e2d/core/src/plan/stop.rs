//! Stops etcd gracefully when e2d shuts down.

use crate::decision::action::{Action, StopReason};
use crate::decision::verdict::Verdict;
use crate::observe::World;

/// Stops etcd if e2d is shutting down, and then blocks all later decisions.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    match (world.stopping, world.runs()) {
        (true, Some(_)) => Verdict::Act(Action::Stop { why: StopReason::Shutdown }),
        (true, None) => Verdict::Wait(crate::decision::reason::Reason::Stopping),
        (false, _) => Verdict::Idle,
    }
}
