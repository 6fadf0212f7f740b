//! Checks that an account on the Free plan may launch the instance types. Pure.

use super::Finding;
use super::world::{AccountPlan, Fleet, World};
use crate::code::Code;
use crate::deploy::discovery::supported_architecture;

const UPGRADE: &str = "upgrade the account to the Paid plan in the Billing console";

/// Returns at most one finding, which names every field to change.
pub(super) fn check(world: &World) -> Vec<Finding> {
    let eligible = match &world.account_plan {
        AccountPlan::Unrestricted => return Vec::new(),
        AccountPlan::Unknown(cause) => return vec![unchecked(cause)],
        AccountPlan::Free(eligible) => eligible,
    };

    let mut refused = Vec::new();
    let mut is_new = false;
    for name in world.controllers.types.iter().filter(|name| !eligible.contains_key(*name)) {
        refused.push(format!("{}: {name}", world.controllers.type_field));
        is_new |= world.has_new_controller_type();
    }
    for group in &world.node_groups {
        for name in group.types.iter().filter(|name| !eligible.contains_key(*name)) {
            refused.push(format!("{}: {name}", group.type_field));
            is_new |= !world.current.worker_types.contains(name);
        }
    }

    let is_refused = |fleet: &&Fleet| fleet.types.iter().any(|name| !eligible.contains_key(name));
    let Some(first) = world.fleets().find(is_refused) else { return Vec::new() };
    let hint = hint(world, first).unwrap_or_default();

    let message = format!("{} cannot be launched, because the account is on the Free plan", refused.join(" and "));
    vec![Finding::warning(Code::InstanceTypeUnavailable, message, hint).fatal_if(is_new)]
}

/// On the Free plan, recommends the eligible type that has the fleet's architecture and the most memory.
pub(super) fn hint(world: &World, fleet: &Fleet) -> Option<String> {
    let AccountPlan::Free(eligible) = &world.account_plan else { return None };

    let compatible = eligible.iter().filter(|(_, size)| supported_architecture(size) == Some(fleet.architecture()));
    match compatible.max_by_key(|(_, size)| size.memory_mib) {
        Some((name, _)) => Some(format!("use {name}, the Free plan's largest type, or {UPGRADE}")),
        None => Some(UPGRADE.into()),
    }
}

fn unchecked(cause: &str) -> Finding {
    let message = format!("cannot check whether the account is on the Free plan: {cause}");
    let hint = "if it is, use only types from `aws ec2 describe-instance-types --filters \
                Name=free-tier-eligible,Values=true`, such as m7i-flex.large";
    Finding::warning(Code::AwsRequestFailed, message, hint)
}
