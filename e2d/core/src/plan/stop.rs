//! Stops etcd gracefully when e2d shuts down.
//!
//! A leader stops after the followers that are shutting down with it. Otherwise e2d or etcd would transfer leadership
//! to one of them, and wait for seconds until that transfer times out.

use crate::base::id::MemberId;
use crate::decision::action::{Action, StopReason};
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::World;
use crate::protocol::branches;
use crate::protocol::query::health;
use crate::state::node_state::EtcdState;
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a leader keeps serving, to learn from gossip which followers got the same signal.
const ANNOUNCE_DELAY: Duration = Duration::from_millis(400);
/// How long a leader waits for those followers to stop.
const FOLLOWER_TIMEOUT: Duration = Duration::from_secs(1);

/// Stops etcd if e2d is shutting down, and then blocks all later decisions.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    match (world.stopping, world.runs()) {
        (true, Some(_)) if awaits_followers(world) || branches::delays_stop(world) => Verdict::Wait(Reason::Settling),
        (true, Some(_)) => Verdict::Act(Action::Stop { why: StopReason::Shutdown }),
        (true, None) => Verdict::Wait(Reason::Stopping),
        (false, _) => Verdict::Idle,
    }
}

/// Returns the voters whose e2d is shutting down. A leadership transfer to one of them should be abandoned.
#[must_use]
pub fn leaving_voters(world: &World) -> BTreeSet<MemberId> {
    let leaving = health::voters(world).filter(|voter| voter.node.is_some_and(|node| health::is_leaving(world, node)));
    leaving.map(|voter| voter.member).collect()
}

fn awaits_followers(world: &World) -> bool {
    let Some(since) = world.extension().stopping_since else { return false };
    if !world.leads() {
        return false;
    }

    let waited = world.now.since(since);
    let mut running = world.peer_states().filter(|(_, state)| state.etcd != EtcdState::Stopped);
    running.any(|(node, _)| {
        let timeout = if health::is_leaving(world, node) { FOLLOWER_TIMEOUT } else { ANNOUNCE_DELAY };
        waited < timeout
    })
}
