//! Queries on what the planner decides for a world.

use e2d_core::base::id::MemberId;
use e2d_core::decision::action::{Action, Launch};
use e2d_core::decision::reason::Reason;
use e2d_core::observe::World;
use e2d_core::plan::{Verdict, plan};
use e2d_core::state::lineage::{Lineage, LineageState};
use e2d_core::state::local_state::Phase;

/// Returns the planned action, or the reason for waiting.
pub(crate) fn report(world: &World) -> String {
    plan(world).report.to_string()
}

#[track_caller]
pub(crate) fn assert_reports(world: &World, expected: &str) {
    let report = report(world);
    assert!(report.contains(expected), "expected {expected:?} in: {report}");
}

/// Returns the first reason for waiting.
pub(crate) fn waits(world: &World) -> Option<Reason> {
    let lines = plan(world).report.lines;
    lines.into_iter().find_map(|line| if let Verdict::Wait(reason) = line.verdict { Some(reason) } else { None })
}

/// Returns the lineage object that the node plans to write.
pub(crate) fn writes(world: &World) -> Option<Lineage> {
    match plan(world).node {
        Some(Action::WriteLineage { lineage, .. }) => Some(*lineage),
        _ => None,
    }
}

/// Returns the lineage object with which the node plans to claim the next epoch.
pub(crate) fn claim(world: &World) -> Option<Box<Lineage>> {
    writes(world).filter(|lineage| lineage.state == LineageState::Forming).map(Box::new)
}

pub(crate) fn claims(world: &World) -> bool {
    claim(world).is_some()
}

/// Returns the etcd start that the node plans.
pub(crate) fn launch(world: &World) -> Option<Launch> {
    match plan(world).node {
        Some(Action::Start(launch)) => Some(*launch),
        _ => None,
    }
}

/// Returns the member that the node plans to remove.
pub(crate) fn removal(world: &World) -> Option<MemberId> {
    match plan(world).members {
        Some(Action::Remove(evidence)) => Some(evidence.subject().member),
        _ => None,
    }
}

/// Returns whether the node plans to retire its ID.
pub(crate) fn retires_id(world: &World) -> bool {
    matches!(plan(world).node, Some(Action::Remember(state)) if state.phase == Phase::Abandoned)
}

/// Returns the world after the node has saved a newly learned lineage object, which it does before any membership
/// change.
pub(crate) fn after_saving_state(world: &World) -> World {
    let mut world = world.clone();
    if let Some(Action::Recall(saved)) = plan(&world).node {
        world.on_cluster_state_saved(*saved);
    }
    world
}
