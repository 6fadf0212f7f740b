//! Steps that take a controller out of the API's load balancer and put its successor in. Without a load balancer, there
//! are none.

use crate::code::Code;
use crate::deploy::maintenance::api_targets::{ApiTargets, TargetState};
use crate::deploy::maintenance::step::Action;
use crate::deploy::maintenance::world::{Controller, Problem, World};

/// Returns the next action in draining a controller's target, or `None` once the controller may stop.
pub(super) fn drain(world: &World, controller: &Controller) -> Result<Option<Action>, Problem> {
    let Some(targets) = ApiTargets::of(world)? else { return Ok(None) };

    match targets.state(controller.address) {
        TargetState::Unregistered => return Ok(None),
        // A failed controller has no connections to drain.
        TargetState::Initial | TargetState::Unhealthy if controller.api.is_err() => return Ok(None),
        TargetState::Draining => {
            let message = format!("waiting for the API load balancer to drain {controller}");
            let hint = "draining takes 5 minutes; run `control-plane roll` again";
            return Err(Problem::new(Code::ApiTargetDraining, message, hint));
        }
        // Keep the last healthy target until there is another.
        TargetState::Healthy if targets.healthy_count() == 1 => {
            world.controllers.iter().try_for_each(|other| targets.check(other))?;
        }
        _ => {}
    }

    let target_group = targets.target_group_arn.clone();
    Ok(Some(Action::DeregisterTarget { target_group, address: controller.address }))
}

/// Registers a controller's address, unless it is registered.
pub(super) fn register(world: &World, controller: &Controller) -> Result<Option<Action>, Problem> {
    let Some(targets) = ApiTargets::of(world)? else { return Ok(None) };
    if targets.state(controller.address).is_registered() {
        return Ok(None);
    }

    let target_group = targets.target_group_arn.clone();
    Ok(Some(Action::RegisterTarget { target_group, address: controller.address }))
}

pub(super) fn require_healthy(world: &World, controller: &Controller) -> Result<(), Problem> {
    ApiTargets::of(world)?.map_or(Ok(()), |targets| targets.check(controller))
}

/// Checks that the registered targets are healthy, if the caller may read them.
pub(super) fn require_resumed(world: &World) -> Result<(), Problem> {
    let Ok(Some(targets)) = ApiTargets::of(world) else { return Ok(()) };

    let mut registered = world.controllers.iter().filter(|one| targets.state(one.address).is_registered());
    registered.try_for_each(|controller| targets.check(controller))
}
