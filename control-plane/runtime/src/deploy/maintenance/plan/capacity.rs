//! Steps that start a controller or empty a group.

use crate::code::Code;
use crate::deploy::maintenance::health;
use crate::deploy::maintenance::step::{Action, Plan, Step, first_and_count};
use crate::deploy::maintenance::world::{Controller, Problem};
use control_plane_aws::Group;

/// Scales a controller's group to 1 once its network interface is free. An earlier launch would fail.
pub(super) fn launch(controller: &Controller) -> Plan {
    let Controller { group, interface, .. } = controller;
    if !interface.available {
        health::ec2(controller)?;
        let instance = interface.instance.as_deref().unwrap_or("the old instance");
        let message = format!("waiting for {instance} to terminate and release {}", interface.id);
        return Err(Problem::new(Code::InterfaceInUse, message, health::activities(&group.name)));
    }
    Ok(Step::Apply(Action::SetCapacity { group: group.name.clone(), desired: 1 }))
}

/// Removes scale-in protection, which would keep instances running in a group of size 0.
pub(super) fn unprotect(group: &Group) -> Option<Step> {
    let protected = group.instances.iter().filter(|instance| instance.protected && instance.lifecycle == "InService");
    let instances: Vec<String> = protected.map(|instance| instance.id.clone()).collect();
    (!instances.is_empty()).then(|| Step::Apply(Action::Unprotect { group: group.name.clone(), instances }))
}

/// Completes the termination hooks of a node group's drained workers, in case the termination handler does not.
pub(super) fn complete_hooks(
    group: &Group,
    applied: &[Action],
    is_drained: impl Fn(&String) -> bool,
) -> Option<Action> {
    let is_completed = |id: &String| {
        applied.iter().any(|action| matches!(action, Action::CompleteHooks { instances, .. } if instances.contains(id)))
    };
    let waiting = group.instances.iter().filter(|one| one.awaits_termination_hook()).map(|one| &one.id);
    let instances: Vec<String> = waiting.filter(|id| is_drained(id) && !is_completed(id)).cloned().collect();
    (!instances.is_empty()).then(|| Action::CompleteHooks { group: group.name.clone(), instances })
}

pub(super) fn require_empty(group: &Group) -> Result<(), Problem> {
    let left: Vec<String> = group.instances.iter().map(|one| format!("{} ({})", one.id, one.lifecycle)).collect();
    if left.is_empty() {
        return Ok(());
    }
    let message = format!("waiting for {} to terminate {}", group.name, first_and_count(&left));
    Err(Problem::new(Code::GroupNotEmpty, message, health::activities(&group.name)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use control_plane_aws::GroupInstance;

    #[test]
    fn the_wait_for_a_large_group_names_one_instance() {
        let instances = (0..200).map(|index| GroupInstance {
            id: format!("i-{index}"),
            lifecycle: "Terminating".into(),
            template_version: None,
            protected: false,
        });
        let group = Group { name: "web".into(), instances: instances.collect(), ..Group::default() };

        let problem = require_empty(&group).unwrap_err();

        assert_eq!(problem.message, "waiting for web to terminate i-0 (Terminating) and 199 more");
    }
}
