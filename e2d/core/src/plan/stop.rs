//! Stops etcd gracefully when e2d shuts down.

use crate::action::{Action, StopReason};
use crate::observe::World;
use crate::verdict::Verdict;

/// Considers a shutdown request.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    match (world.stopping, world.runs()) {
        (true, Some(_)) => Verdict::Act(Action::Stop { why: StopReason::Shutdown }),
        (true, None) => Verdict::Wait(crate::reason::Reason::Stopping),
        (false, _) => Verdict::Idle,
    }
}
