//! Elastic Load Balancing: the targets of target groups, and their health.
//!
//! The targets of a group are the instances of the Auto Scaling groups that name it, or else its
//! [IP targets](crate::ip_targets).

pub(crate) mod resources;

use crate::api::Api;
use crate::query::Query;
use crate::resource::{LISTENER, Resource, items, scalar};
use crate::state::State;
use crate::{Element, Instance, InstanceState, Lifecycle, lock};
use anyhow::{Context as _, Result};
use std::time::Duration;

const DEFAULT_DEREGISTRATION_DELAY: Duration = Duration::from_mins(5);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TargetState {
    /// No listener forwards to the target group, or the load balancer has no subnet in the target's zone.
    Unused,
    Initial,
    Unhealthy,
    Healthy,
    Draining,
}

impl TargetState {
    /// `State`, `Reason` and `Description` in the API.
    fn fields(self) -> [&'static str; 3] {
        match self {
            Self::Unused => ["unused", "Target.NotInUse", "Target is not used by a load balancer"],
            Self::Initial => ["initial", "Elb.RegistrationInProgress", "Target registration is in progress"],
            Self::Unhealthy => ["unhealthy", "Target.FailedHealthChecks", "Health checks failed"],
            Self::Healthy => ["healthy", "", ""],
            Self::Draining => ["draining", "Target.DeregistrationInProgress", "Target deregistration is in progress"],
        }
    }
}

fn target_group_arns<'a>(state: &'a State, group: &str) -> &'a [serde_json::Value] {
    state.groups.get(group).map_or(&[], |properties| items(&properties["TargetGroupARNs"]))
}

/// Returns the registered targets of a target group.
pub(crate) fn targets<'a>(state: &'a State, arn: &str) -> Vec<(&'a Instance, TargetState)> {
    let forwards =
        |one: &&Resource| one.kind == LISTENER && one.properties["DefaultActions"][0]["TargetGroupArn"] == arn;
    let balancer = state.resources.iter().find(forwards).and_then(|one| state.resource(one.text("LoadBalancerArn")));
    let is_served = |zone: &str| balancer.is_some_and(|one| one.interfaces.iter().any(|node| node.zone == zone));
    let members = state.instances.iter().filter(|instance| {
        instance.state == InstanceState::Running && target_group_arns(state, &instance.group).iter().any(|id| id == arn)
    });
    let targets = members.filter_map(|instance| match instance.lifecycle {
        Lifecycle::Terminating => Some((instance, TargetState::Draining)),
        Lifecycle::InService if !is_served(&instance.zone) => Some((instance, TargetState::Unused)),
        Lifecycle::InService if instance.passes_health_check => Some((instance, TargetState::Healthy)),
        Lifecycle::InService => Some((instance, TargetState::Unhealthy)),
        _ => None,
    });
    targets.collect()
}

/// Returns how long Auto Scaling waits for an instance of `group` to drain, or `None` without a target group.
pub(crate) fn deregistration_delay(state: &State, group: &str) -> Option<Duration> {
    let target_groups = target_group_arns(state, group).iter().filter_map(|arn| state.resource(arn.as_str()?));
    target_groups.map(delay_of).max()
}

/// Returns the deregistration delay of a target group.
pub(crate) fn delay_of(target_group: &Resource) -> Duration {
    let seconds = attribute(target_group, "deregistration_delay.timeout_seconds").and_then(|delay| delay.parse().ok());
    seconds.map_or(DEFAULT_DEREGISTRATION_DELAY, Duration::from_secs)
}

/// For TCP, that is the default of instance targets only.
pub(crate) fn preserves_client_addresses(target_group: &Resource) -> bool {
    let by_default = target_group.text("TargetType") != "ip";
    attribute(target_group, "preserve_client_ip.enabled").map_or(by_default, |value| value == "true")
}

fn attribute(target_group: &Resource, key: &str) -> Option<String> {
    let mut attributes = items(&target_group.properties["TargetGroupAttributes"]).iter();
    attributes.find(|attribute| attribute["Key"] == key).map(|attribute| scalar(&attribute["Value"]))
}

pub(crate) fn call(api: &Api, query: &Query) -> Result<Element> {
    match query.get("Action") {
        "DescribeTargetHealth" => describe_target_health(&lock(&api.state), query),
        "RegisterTargets" | "DeregisterTargets" => change_targets(&mut lock(&api.state), query),
        _ => resources::call(api, query),
    }
}

fn change_targets(state: &mut State, query: &Query) -> Result<Element> {
    let arn = resources::find(state, query.get("TargetGroupArn"))?.id.clone();

    for target in items(&query.to_json()["Targets"]) {
        let id = scalar(&target["Id"]);
        let address = id.parse().or_else(|_| state.instance(&id).map(|instance| instance.address))?;

        let targets = state.ip_targets.get_mut(&arn).context("Auto Scaling registers this group's targets")?;
        if query.get("Action") == "RegisterTargets" {
            targets.register(&id, address);
        } else {
            targets.deregister(&id);
        }
    }
    Ok(query.response(&[]))
}

fn describe_target_health(state: &State, query: &Query) -> Result<Element> {
    let arn = query.get("TargetGroupArn");
    let target_group = resources::find(state, arn)?;

    let listed = match state.ip_targets.get(arn) {
        Some(targets) => targets.describe(target_group),
        None => targets(state, arn).into_iter().map(|(instance, health)| (instance.id.clone(), health)).collect(),
    };
    let members = listed.into_iter().map(|(id, target_state)| {
        let [name, reason, description] = target_state.fields();
        Element::member(&[
            ("Target/Id", &id),
            ("Target/Port", &scalar(&target_group.properties["Port"])),
            ("TargetHealth/State", name),
            ("TargetHealth/Reason", reason),
            ("TargetHealth/Description", description),
        ])
    });
    let mut response = query.response(&[]);
    response.entry("DescribeTargetHealthResult/TargetHealthDescriptions").children = members.collect();
    Ok(response)
}
