//! Auto Scaling calls that depend on lifecycle hooks, which moto stores but ignores.

use crate::instance::Action;
use crate::moto::Moto;
use crate::query::{ApiError, Query};
use crate::resource::{items, scalar};
use crate::state::{Scope, State};
use crate::{Element, HookResult, Instance, InstanceState, Lifecycle};
use anyhow::{Result, bail, ensure};
use serde_json::Value;
use std::time::{Duration, Instant};

pub(crate) const LAUNCHING: &str = "autoscaling:EC2_INSTANCE_LAUNCHING";
pub(crate) const TERMINATING: &str = "autoscaling:EC2_INSTANCE_TERMINATING";
pub(crate) const GROUP_NAME: &str = "AutoScalingGroupName";

pub(crate) fn terminate(id: &str, decrement: bool) -> Query {
    let params = [("InstanceId", id), ("ShouldDecrementDesiredCapacity", &decrement.to_string())];
    Query::new("autoscaling:TerminateInstanceInAutoScalingGroup", &params)
}

pub(crate) fn set_capacity(group: &str, capacity: usize) -> Query {
    Query::new("autoscaling:SetDesiredCapacity", &[(GROUP_NAME, group), ("DesiredCapacity", &capacity.to_string())])
}

/// Returns the lifecycle actions that a transition starts.
pub(crate) fn actions(moto: &mut Moto, group: &str, transition: &str) -> Result<Vec<Action>> {
    let response = moto.call(&Query::new("autoscaling:DescribeLifecycleHooks", &[(GROUP_NAME, group)]))?;
    let hooks = response.list("DescribeLifecycleHooksResult/LifecycleHooks").iter();
    let action = |hook: &Element| {
        Ok(Action {
            hook: hook.text("LifecycleHookName").into(),
            timeout: Duration::from_secs(hook.text("HeartbeatTimeout").parse()?),
            heartbeat: Instant::now(),
            abandons_on_timeout: hook.text("DefaultResult") == "ABANDON",
            is_published: false,
        })
    };
    hooks.filter(|hook| hook.text("LifecycleTransition") == transition).map(action).collect()
}

fn describe_group(moto: &mut Moto, name: &str) -> Result<Option<Element>> {
    let response = moto.call(&Query::new("autoscaling:DescribeAutoScalingGroups", &[]))?;
    let mut groups = response.list("DescribeAutoScalingGroupsResult/AutoScalingGroups").iter();
    Ok(groups.find(|group| group.text(GROUP_NAME) == name).cloned())
}

pub(crate) fn zones(moto: &mut Moto, name: &str) -> Result<Vec<String>> {
    let group = describe_group(moto, name)?.unwrap_or_default();
    Ok(group.list("AvailabilityZones").iter().map(|zone| zone.text.clone()).collect())
}

pub(crate) fn capacity(moto: &mut Moto, name: &str) -> Result<usize> {
    Ok(describe_group(moto, name)?.unwrap_or_default().text("DesiredCapacity").parse()?)
}

/// Rejects a request that would move the desired capacity of group `name` outside its limits, which moto accepts.
pub(crate) fn check_capacity(moto: &mut Moto, name: &str, query: &Query) -> Result<()> {
    let decrements = query.get("ShouldDecrementDesiredCapacity") == "true";
    if !decrements && !query.params.contains_key("DesiredCapacity") {
        return Ok(());
    }
    let Some(group) = describe_group(moto, name)? else { return Ok(()) };
    let number = |field: &str| query.params.get(field).map_or_else(|| group.text(field), String::as_str).parse::<i32>();
    let (min, max, desired) = (number("MinSize")?, number("MaxSize")?, number("DesiredCapacity")?);
    let desired = desired - i32::from(decrements);
    let message = format!("Desired capacity:{desired} must be between the specified min size:{min} and max size:{max}");
    ensure!((min..=max).contains(&desired), ApiError::validation(&message));
    Ok(())
}

fn member(instance: &Instance) -> Option<Element> {
    let fields = [
        ("InstanceId", &*instance.id),
        (GROUP_NAME, &instance.group),
        ("AvailabilityZone", &instance.zone),
        ("InstanceType", &instance.kind),
        ("LifecycleState", instance.lifecycle.name()),
        ("HealthStatus", "Healthy"),
        ("ProtectedFromScaleIn", "false"),
    ];
    let mut member = Element::new("member", &fields);
    if let Some(launch) = &instance.launch {
        member.set("LaunchTemplate/LaunchTemplateId", &launch.template);
        member.set("LaunchTemplate/Version", &launch.version);
    }
    (!instance.group.is_empty() && instance.state != InstanceState::Terminated).then_some(member)
}

/// Reports only a launch that is failing because its interface is in use.
pub(crate) fn describe_activities(state: &State, query: &Query) -> Element {
    let failure = state.blocked.get(query.get(GROUP_NAME)).map(|interface| {
        let message = format!("Interface: [{interface}] in use. Launching EC2 instance failed.");
        Element::member(&[(GROUP_NAME, query.get(GROUP_NAME)), ("StatusCode", "Failed"), ("StatusMessage", &message)])
    });
    let mut response = query.response(&[]);
    response.entry("DescribeScalingActivitiesResult/Activities").children.extend(failure);
    response
}

pub(crate) fn describe_groups(state: &State, scope: &Scope, query: &Query, mut response: Element) -> Element {
    let result = response.entry("DescribeAutoScalingGroupsResult");
    let groups = &mut result.entry("AutoScalingGroups").children;
    for group in &mut *groups {
        let instances = state.visible(scope).filter(|instance| instance.group == group.text(GROUP_NAME));
        let mut members: Vec<_> = instances.filter_map(member).collect();
        for known in group.list("Instances") {
            let found = members.iter_mut().filter(|one| one.text("InstanceId") == known.text("InstanceId"));
            found.for_each(|one| one.set("ProtectedFromScaleIn", known.text("ProtectedFromScaleIn")));
        }
        group.entry("Instances").children = members;
        if let Some(fleet) = state.fleets.get(group.text(GROUP_NAME)) {
            fleet.describe(group);
        }
        if let Some(properties) = state.groups.get(group.text(GROUP_NAME)) {
            add_stack_properties(group, properties);
        }
    }
    if let Some(token) = query.page(groups, state.conditions.page_size) {
        result.set("NextToken", &token);
    }
    response
}

/// Adds the properties of a stack's group that moto does not get.
fn add_stack_properties(group: &mut Element, properties: &Value) {
    for name in ["MixedInstancesPolicy", "TargetGroupARNs"].into_iter().filter(|name| !properties[name].is_null()) {
        group.remove(&[name]);
        group.children.push(Element::from_json(name, &properties[name]));
    }
    if properties["LaunchTemplate"].is_null() {
        group.remove(&["LaunchTemplate"]);
    }
    let subnets: Vec<_> = items(&properties["VPCZoneIdentifier"]).iter().map(scalar).collect();
    group.set("VPCZoneIdentifier", &subnets.join(","));
}

pub(crate) fn describe_instances(state: &State, scope: &Scope, query: &Query) -> Element {
    let ids = query.list("InstanceIds.member");
    let instances = state.visible(scope).filter(|instance| ids.is_empty() || ids.contains(&&*instance.id));
    let mut members = instances.filter_map(member).collect();
    let mut response = query.response(&[]);
    let result = response.entry("DescribeAutoScalingInstancesResult");
    if let Some(token) = query.page(&mut members, state.conditions.page_size) {
        result.set("NextToken", &token);
    }
    result.entry("AutoScalingInstances").children = members;
    response
}

/// Handles `CompleteLifecycleAction` and `RecordLifecycleActionHeartbeat`.
pub(crate) fn update_action(state: &mut State, query: &Query) -> Result<Element> {
    if let Some(message) = state.conditions.hook_rejection {
        bail!(ApiError::validation(message));
    }
    let id = query.get("InstanceId");
    let missing = || ApiError::validation(&format!("No active Lifecycle Action found with instance ID {id}"));
    let instance = state.instance(id).ok().filter(|instance| instance.group == query.get(GROUP_NAME));
    let instance = instance.filter(|instance| instance.lifecycle != Lifecycle::Terminating).ok_or_else(missing)?;
    let index = instance.actions.iter().position(|action| action.hook == query.get("LifecycleHookName"));
    let index = index.ok_or_else(missing)?;
    match (query.get("Action"), query.get("LifecycleActionResult")) {
        ("RecordLifecycleActionHeartbeat", _) => instance.actions[index].heartbeat = Instant::now(),
        (_, "CONTINUE") => instance.finish_action(index, HookResult::Continue),
        (_, "ABANDON") => instance.finish_action(index, HookResult::Abandon),
        _ => bail!(ApiError::validation("LifecycleActionResult must be CONTINUE or ABANDON")),
    }
    Ok(query.response(&[]))
}
