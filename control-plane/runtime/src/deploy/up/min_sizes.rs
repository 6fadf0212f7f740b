//! Keeps the launches of workers out of stack operations. Pure.
//!
//! CloudFormation waits for a group's `MinSize`, and rolls the stack back if the launches fail, as they can on a new
//! service-linked role or without capacity. Auto Scaling itself keeps trying. So a minimum that needs a launch is
//! deferred: the template has it only in the group's metadata, and `up` sets it afterwards. The first stack update after
//! the launch has it as a property.

use control_plane_aws::Group;
use control_plane_stack::is_node_group;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Minimum sizes by Auto Scaling group.
pub(super) type MinSizes = BTreeMap<String, i32>;

/// The minimum sizes that `up` sets itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Plan {
    /// Set before the stack operation. CloudFormation would not lower a minimum that it has not set.
    pub(super) lowered: MinSizes,
    /// The template to deploy instead of the desired one.
    pub(super) template: Option<String>,
    /// Set after the stack operation.
    pub(super) raised: MinSizes,
}

/// Plans the creation of the cluster's stack, for which `deployed` and `groups` are empty, or its update.
pub(super) fn for_change(deployed: &str, desired: &str, groups: &[Group]) -> Plan {
    let deferred = deferred(deployed);
    let mut template: Value = serde_json::from_str(desired).unwrap_or_default();
    let mut plan = Plan::default();

    for (name, resource) in node_groups(&mut template) {
        let Some(wanted) = min_size(&resource["Properties"]) else { continue };
        let group = groups.iter().find(|group| group.name == name);

        let is_too_high = group.is_some_and(|group| group.size.min > wanted);
        if is_too_high && deferred.contains_key(&name) {
            plan.lowered.insert(name.clone(), wanted);
        }

        let launched = group.map_or(0, in_service);
        if launched < wanted {
            resource["Properties"]["MinSize"] = launched.to_string().into();
            resource["Metadata"] = json!({"MinSize": wanted.to_string()});
            plan.raised.insert(name, wanted);
        }
    }

    if !plan.raised.is_empty() {
        plan.template = Some(template.to_string());
    }
    plan
}

/// Plans what an interrupted run or a rollback has left to do for a stack that is up to date.
pub(super) fn for_current(deployed: &str, groups: &[Group]) -> Plan {
    let mut raised = deferred(deployed);
    raised.retain(|name, wanted| groups.iter().any(|group| group.name == *name && group.size.min < *wanted));
    Plan { raised, ..Plan::default() }
}

/// Returns a deployed template as it was before its minimum sizes were deferred.
pub(super) fn as_rendered(deployed: String) -> String {
    if deferred(&deployed).is_empty() {
        return deployed;
    }
    control_plane_stack::restore_node_group_limits(&deployed).unwrap_or(deployed)
}

fn deferred(template: &str) -> MinSizes {
    let mut template: Value = serde_json::from_str(template).unwrap_or_default();

    // A template that was deployed during a pause has both limits in the metadata.
    let unpaused = node_groups(&mut template).filter(|(_, resource)| resource["Metadata"]["MaxSize"].is_null());
    unpaused.filter_map(|(name, resource)| Some((name, min_size(&resource["Metadata"])?))).collect()
}

/// Returns the resources of the node groups, each with the name of its Auto Scaling group.
fn node_groups(template: &mut Value) -> impl Iterator<Item = (String, &mut Value)> {
    let resources = template.get_mut("Resources").and_then(Value::as_object_mut).into_iter().flatten();
    resources.filter(|(id, _)| is_node_group(id)).filter_map(|(_, resource)| {
        let name = resource["Properties"]["AutoScalingGroupName"].as_str()?.to_owned();
        Some((name, resource))
    })
}

fn min_size(section: &Value) -> Option<i32> {
    section["MinSize"].as_str()?.parse().ok()
}

fn in_service(group: &Group) -> i32 {
    group.instances.iter().map(|instance| i32::from(instance.lifecycle == "InService")).sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use control_plane_aws::{GroupInstance, Size};

    fn template(min: i32) -> String {
        let properties = json!({"AutoScalingGroupName": "web", "MinSize": min.to_string()});
        json!({"Resources": {"NodeGroupWeb": {"Properties": properties}}}).to_string()
    }

    fn groups(min: i32, launched: usize) -> [Group; 1] {
        let instances = vec![GroupInstance { lifecycle: "InService".into(), ..GroupInstance::default() }; launched];
        [Group { name: "web".into(), size: Size { min, max: 9, desired: min }, instances, ..Group::default() }]
    }

    fn sizes(min: i32) -> MinSizes {
        [("web".into(), min)].into()
    }

    #[test]
    fn the_stack_gets_only_a_minimum_that_is_already_met() {
        let creation = for_change("", &template(2), &[]);
        let increase = for_change(&template(1), &template(2), &groups(1, 1));

        for (plan, expected) in [(creation, 0), (increase, 1)] {
            let deployed = plan.template.unwrap();
            let parsed: Value = serde_json::from_str(&deployed).unwrap();
            assert_eq!(min_size(&parsed["Resources"]["NodeGroupWeb"]["Properties"]), Some(expected));
            assert_eq!(plan.raised, sizes(2));

            assert_eq!(for_change(&deployed, &template(2), &groups(2, 2)), Plan::default());
            assert_eq!(as_rendered(deployed), template(2));
        }
    }

    #[test]
    fn a_deferred_minimum_is_set_once_and_can_be_taken_back() {
        let deployed = for_change("", &template(2), &[]).template.unwrap();

        assert_eq!(for_current(&deployed, &groups(0, 0)).raised, sizes(2));
        assert_eq!(for_current(&deployed, &groups(2, 0)), Plan::default());
        assert_eq!(for_change(&deployed, &template(0), &groups(2, 0)).lowered, sizes(0));
    }

    #[test]
    fn the_limits_of_a_pause_are_not_deferred() {
        let paused = template(0).replace(r#""Properties""#, r#""Metadata":{"MinSize":"2","MaxSize":"3"},"Properties""#);

        assert_eq!(for_current(&paused, &groups(0, 0)), Plan::default());
        assert_eq!(as_rendered(paused.clone()), paused);
    }
}
