//! Stops the node groups for a pause, and decides which sizes to restore afterwards.

use super::capacity;
use crate::deploy::maintenance::step::{Action, Removal, Step};
use crate::deploy::maintenance::world::{Node, Problem, World};
use crate::deploy::operation::{Pause, Phase};
use control_plane_aws::{Group, Size};
use std::collections::BTreeMap;

/// Returns the recorded sizes of the groups that still have the limits that `pause` set. Any other group has been
/// restored, or resized by its owner.
pub(crate) fn sizes_to_restore(world: &World, pause: &Pause) -> BTreeMap<String, Size> {
    let pending = |group: &Group| {
        let recorded = *pause.agents.get(&group.name)?;
        let is_pinned = pause.phase != Phase::Paused && group.size == pinned(recorded);
        (group.size != recorded && (group.size == Size::ZERO || is_pinned)).then(|| (group.name.clone(), recorded))
    };
    world.agents.iter().filter_map(pending).collect()
}

/// Returns the sizes that the groups would have without a pause.
pub(super) fn original_sizes(world: &World, pause: &Pause) -> BTreeMap<String, Size> {
    let running = world.agents.iter().filter(|group| group.size != Size::ZERO);
    running.map(|group| (group.name.clone(), group.size)).chain(sizes_to_restore(world, pause)).collect()
}

/// The limits during a drain, whose pending Pods would otherwise make the cluster autoscaler add instances.
fn pinned(size: Size) -> Size {
    Size { min: size.desired, max: size.desired, desired: size.desired }
}

/// Pins, drains and empties the groups. Returns `None` once their instances and Nodes are gone.
pub(super) fn stop(world: &World, applied: &[Action]) -> Result<Option<Step>, Problem> {
    let resize = |size_of: fn(Size) -> Size| {
        let group = world.agents.iter().find(|group| group.size != size_of(group.size))?;
        Some(Step::Apply(Action::Resize { group: group.name.clone(), size: size_of(group.size) }))
    };
    let step = resize(pinned)
        .or_else(|| drain(world, applied))
        .or_else(|| world.agents.iter().find_map(capacity::unprotect))
        .or_else(|| resize(|_| Size::ZERO))
        .or_else(|| {
            let mut own = world.agents.iter().filter(|group| world.is_node_group(group));
            own.find_map(|group| capacity::complete_hooks(group, applied, |_| true)).map(Step::Apply)
        });
    if step.is_some() {
        return Ok(step);
    }
    // The termination handler needs the API to complete the other agents' lifecycle hooks.
    world.agents.iter().try_for_each(capacity::require_empty)?;
    let gone = world.nodes().filter(|node| node.is_drained && !node.is_controller);
    let nodes: Vec<String> = gone.map(|node| node.name.clone()).collect();
    Ok((!nodes.is_empty()).then_some(Step::Apply(Action::DeleteNodes(nodes))))
}

fn drain(world: &World, applied: &[Action]) -> Option<Step> {
    let instances = || world.agents.iter().filter(|group| group.size != Size::ZERO).flat_map(|group| &group.instances);
    let is_agent = |node: &Node| {
        instances().any(|instance| node.instance.as_ref() == Some(&instance.id) || node.name.ends_with(&instance.id))
    };
    let pending = world.nodes().filter(|node| node.is_ready && is_agent(node) && !was_drained(node, applied));
    let nodes: Vec<String> = pending.map(|node| node.name.clone()).collect();
    // No disruption budget can be met when every worker stops.
    (!nodes.is_empty()).then_some(Step::Apply(Action::Drain { nodes, removal: Removal::Delete }))
}

fn was_drained(node: &Node, applied: &[Action]) -> bool {
    applied.iter().any(|action| matches!(action, Action::Drain { nodes, .. } if nodes.contains(&node.name)))
}
