//! Resyncs a member whose etcd keeps crashing or hanging on its own data (S4, S6, S12).
//!
//! A damaged database can fail in any way, so the panic text is not consulted. The member quarantines its data and
//! rejoins as a learner, but only while every other voter is healthy. A fault that the resync does not cure therefore
//! cannot spread, and the attempt is recorded on disk so that it is not repeated.

use crate::decision::action::{Action, StopReason};
use crate::decision::verdict::Verdict;
use crate::observe::World;
use crate::protocol::query::health;
use crate::protocol::step::{retire, startup};
use crate::state::local_state::SavedClusterState;
use crate::state::node_state::Departure;
use std::time::Duration;

/// How long etcd may be stalled before its first restart. Each further hang doubles it.
const STALL_TIMEOUT: Duration = Duration::from_secs(20);

/// Returns what prevents a resync of this member, if anything does.
#[must_use]
pub fn obstacle(world: &World) -> Option<&'static str> {
    let was_tried = world.recall.resync.is_some_and(|node| Some(node) != world.node()) || world.crashes.on_probation;
    if was_tried {
        Some("a resync did not fix it, so the data is probably not the cause")
    } else if crate::protocol::upgrade::is_unproven(world) {
        Some("the etcd version has changed, so the data is kept; reinstall the previous one, or abort the upgrade")
    } else if world.hold.is_some() {
        Some("a hold prevents the resync")
    } else if !others_are_healthy(world) {
        Some("a resync needs all other voters to be healthy")
    } else {
        None
    }
}

fn others_are_healthy(world: &World) -> bool {
    let healthy = health::other_voters(world, |state| !state.crashing && state.departure != Departure::Stopping);
    healthy > 0 && healthy + 1 >= health::expected_voters(world)
}

/// Decides whether a crash-looping member resyncs instead of starting etcd again.
pub(crate) fn before_start(world: &World) -> Option<Verdict> {
    if !world.crashes.is_looping() || obstacle(world).is_some() {
        return None;
    }
    let source = startup::resync_source(world).ok()??;
    if world.recall.resync != world.node() {
        return Some(record(world, world.node()));
    }
    Some(retire(world, format!("{}; resyncing from node {source}", world.crashes)))
}

/// Stops a hung etcd if the other voters are healthy, and clears the record of a resync once etcd serves again.
pub(crate) fn while_running(world: &World) -> Option<Verdict> {
    if world.serves() {
        return world.recall.resync.map(|_| record(world, None));
    }
    let is_hung = world.etcd.stalled >= STALL_TIMEOUT * (1 << world.crashes.hangs.min(6));
    (is_hung && others_are_healthy(world)).then_some(Verdict::Act(Action::Stop { why: StopReason::Hung }))
}

fn record(world: &World, resync: Option<crate::base::id::NodeId>) -> Verdict {
    Verdict::Act(Action::Recall(Box::new(SavedClusterState { resync, ..world.recall.clone() })))
}
