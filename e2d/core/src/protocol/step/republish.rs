//! Restarts a new learner that missed the acknowledgement of its own publish request.
//!
//! etcd serves clients only after it has applied that request (`publishV3` in its `server.go`). When the entry arrives
//! inside a raft snapshot, etcd retries after 7 s. With a small database, a restart is quicker.

use crate::decision::action::{Action, StopReason};
use crate::decision::verdict::Verdict;
use crate::observe::{Process, World};
use crate::state::local_state::Phase;
use std::time::Duration;

/// The period after etcd's start in which a restart is quicker than etcd's own retry.
const RESTART_WINDOW: Duration = Duration::from_secs(5);
/// How long a learner with data may take to publish before it is restarted.
const PUBLISH_TIMEOUT: Duration = Duration::from_millis(300);
/// The largest database for which a restart is worthwhile. A larger one takes too long to load again.
const MAX_DATABASE_BYTES: u64 = 256 << 20;

/// Returns whether an unpublished learner would be restarted. It must then withhold its progress, so that it is not
/// promoted first (S4).
#[must_use]
pub fn applies(world: &World) -> bool {
    let is_young =
        matches!(world.etcd.process, Process::Running { since, .. } if world.now.since(since) < RESTART_WINDOW);
    let is_first_start = world.state.phase == Phase::Joining && world.launched.is_some() && world.etcd.status.is_none();
    is_young && is_first_start && world.space().is_none_or(|space| space.file_bytes <= MAX_DATABASE_BYTES)
}

pub(crate) fn consider(world: &World) -> Option<Verdict> {
    let seen = world.etcd.unpublished.filter(|_| applies(world))?;
    (seen.at.since(seen.value) >= PUBLISH_TIMEOUT).then_some(Verdict::Act(Action::Stop { why: StopReason::Republish }))
}
