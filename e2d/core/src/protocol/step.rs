//! Procedures that decisions share. They build on `query` and return actions or waits.

pub(crate) mod maintenance;
pub(crate) mod next_epoch;
pub mod republish;
pub mod resync;
pub(crate) mod startup;
pub(crate) mod survivor;

use crate::decision::action::Action;
use crate::decision::verdict::Verdict;
use crate::observe::World;
use crate::state::local_state::{Phase, State};
use std::time::Duration;

/// Returns how long the node at `position` among its peers waits before it acts, so that usually only the first node
/// acts. Safety does not depend on this delay.
pub(crate) fn stagger(position: usize) -> Duration {
    Duration::from_millis(500) * u32::try_from(position).unwrap_or(u32::MAX)
}

/// Durably retires this node's ID, which must precede a quarantine. `because` is stored as the explanation.
pub(crate) fn retire(world: &World, because: String) -> Verdict {
    let state = State { phase: Phase::Abandoned, because: Some(because), ..world.state.clone() };
    Verdict::Act(Action::Remember(Box::new(state)))
}
