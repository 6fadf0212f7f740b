//! Stops etcd when it is this member's turn to load a changed CA file. The usual restart follows.

use crate::decision::reason::Reason;
use crate::decision::verdict::Outcome;
use crate::decision::wait::Wait;
use crate::observe::{Turn, World};
use crate::protocol::trust;

/// The stop itself is a step, because the released `StopReason` cannot grow.
pub(super) fn decide(world: &World) -> Outcome {
    match world.runs() {
        Some(_) if world.extension().restart_turn == Turn::Taken => Outcome::Wait(Wait::RestartingForCa),
        None if trust::awaits_peer_state(world) => Outcome::Wait(Reason::Settling.into()),
        _ => Outcome::Idle,
    }
}
