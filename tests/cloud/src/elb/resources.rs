//! Creates, describes and deletes load balancers, target groups and listeners through their own API.
//!
//! They are resources without a stack. A request's parameters have the names of CloudFormation's properties.

use crate::api::Api;
use crate::cloudformation::load_balancer;
use crate::query::{ApiError, Query};
use crate::resource::{LISTENER, LOAD_BALANCER, Resource, TARGET_GROUP, entries, items, scalar};
use crate::state::State;
use crate::{Element, lock};
use anyhow::{Result, bail};
use serde_json::{Value, json};

/// Smaller than on AWS, so that clients have to follow `NextMarker`.
const PAGE_SIZE: usize = 2;

pub(super) fn call(api: &Api, query: &Query) -> Result<Element> {
    let action = query.get("Action");
    let result = match action {
        "CreateLoadBalancer" => create(api, LOAD_BALANCER, query)?,
        "CreateTargetGroup" => create(api, TARGET_GROUP, query)?,
        "CreateListener" => create(api, LISTENER, query)?,
        "DeleteLoadBalancer" | "DeleteTargetGroup" | "DeleteListener" => delete(api, subject(query))?,
        "DescribeLoadBalancers" => list(&lock(&api.state), LOAD_BALANCER, query)?,
        "DescribeTargetGroups" => list(&lock(&api.state), TARGET_GROUP, query)?,
        "DescribeListeners" => list(&lock(&api.state), LISTENER, query)?,
        "DescribeListenerCertificates" | "DescribeRules" => json!({}),
        "DescribeTags" => tags(&lock(&api.state), query)?,
        "ModifyListener" | "ModifyTargetGroup" => modify(&mut lock(&api.state), query)?,
        _ if action.ends_with("Attributes") => attributes(&mut lock(&api.state), query)?,
        _ => bail!(ApiError::validation(&format!("the test cloud does not support {action}"))),
    };
    Ok(Element::from_json(&format!("{action}Response"), &json!({format!("{action}Result"): result})))
}

/// Returns the ARN of the resource that a request is about, or the empty string.
pub(crate) fn subject(query: &Query) -> &str {
    let mut arns = ["ListenerArn", "TargetGroupArn", "LoadBalancerArn"].map(|name| query.get(name)).into_iter();
    arns.find(|arn| !arn.is_empty()).unwrap_or_default()
}

pub(super) fn find<'a>(state: &'a State, arn: &str) -> Result<&'a Resource, ApiError> {
    state.resource(arn).ok_or_else(|| not_found(arn))
}

fn find_mut<'a>(state: &'a mut State, arn: &str) -> Result<&'a mut Resource, ApiError> {
    state.resources.iter_mut().find(|resource| resource.id == arn).ok_or_else(|| not_found(arn))
}

fn not_found(arn: &str) -> ApiError {
    let mut nouns = [LOAD_BALANCER, LISTENER].map(noun).into_iter();
    let noun = nouns.find(|noun| arn.contains(&format!(":{}/", noun.to_lowercase()))).unwrap_or("TargetGroup");
    error(&format!("{noun}NotFound"), &format!("'{arn}' not found"))
}

fn error(code: &str, message: &str) -> ApiError {
    ApiError::new("elasticloadbalancing", 400, code, message)
}

/// Returns the API's name for a resource type, such as `TargetGroup`.
fn noun(kind: &str) -> &str {
    kind.rsplit("::").next().unwrap_or(kind)
}

/// Also fills in the short forms, as AWS does.
fn properties(query: &Query) -> Value {
    let mut properties = query.to_json();
    if let Some(mappings) = properties["SubnetMappings"].as_array() {
        properties["Subnets"] = mappings.iter().map(|mapping| mapping["SubnetId"].clone()).collect();
    }
    if let Some(arn) = properties.pointer("/DefaultActions/0/ForwardConfig/TargetGroups/0/TargetGroupArn").cloned() {
        properties["DefaultActions"][0]["TargetGroupArn"] = arn;
    }
    properties
}

fn create(api: &Api, kind: &str, query: &Query) -> Result<Value> {
    let mut resource = Resource { kind: kind.into(), properties: properties(query), ..Resource::default() };
    match kind {
        LOAD_BALANCER => load_balancer::apply(api, &mut resource)?,
        LISTENER => load_balancer::apply_listener(api, &mut resource)?,
        _ => {
            load_balancer::apply_target_group(api, &mut resource)?;
            lock(&api.state).ip_targets.entry(resource.id.clone()).or_default();
        }
    }

    let mut state = lock(&api.state);
    let created = describe(&state, &resource);
    state.resources.push(resource);
    Ok(json!({format!("{}s", noun(kind)): [created]}))
}

fn modify(state: &mut State, query: &Query) -> Result<Value> {
    let resource = find_mut(state, subject(query))?;
    for (name, value) in entries(&properties(query)) {
        resource.properties[name] = value.clone();
    }
    Ok(json!({}))
}

/// A load balancer takes its listeners with it.
fn delete(api: &Api, arn: &str) -> Result<Value> {
    let mut state = lock(&api.state);
    if !balancers_of(&state, arn).is_empty() {
        bail!(error("ResourceInUse", "The target group is currently in use by a listener or a rule"));
    }

    let resource = find(&state, arn)?.clone();
    state.resources.retain(|other| other.id != arn && other.text("LoadBalancerArn") != arn);
    drop(state);

    load_balancer::delete(api, &resource)?;
    Ok(json!({}))
}

pub(crate) fn balancers_of<'a>(state: &'a State, target_group: &str) -> Vec<&'a str> {
    let listeners =
        state.resources.iter().filter(|one| one.properties["DefaultActions"][0]["TargetGroupArn"] == target_group);
    listeners.map(|listener| listener.text("LoadBalancerArn")).collect()
}

fn list(state: &State, kind: &str, query: &Query) -> Result<Value> {
    let arns = query.list(&format!("{}Arns.member", noun(kind)));
    let mut found = arns.iter().map(|arn| find(state, arn)).collect::<Result<Vec<_>, _>>()?;
    if arns.is_empty() {
        let parent = query.get("LoadBalancerArn");
        found.extend(state.resources.iter().filter(|one| one.kind == kind && one.text("LoadBalancerArn") == parent));
    }

    let start = query.get("Marker").parse().unwrap_or(0);
    let page: Value = found.iter().skip(start).take(PAGE_SIZE).map(|one| describe(state, one)).collect();
    let mut result = json!({format!("{}s", noun(kind)): page});
    if found.len() > start + PAGE_SIZE {
        result["NextMarker"] = json!(start + PAGE_SIZE);
    }
    Ok(result)
}

fn describe(state: &State, resource: &Resource) -> Value {
    let noun = noun(&resource.kind);
    let mut item = resource.properties.clone();
    item[format!("{noun}Arn")] = json!(resource.id);
    item[format!("{noun}Name")] = json!(resource.text("Name"));
    item["LoadBalancerArns"] = json!(balancers_of(state, &resource.id));

    if let Some(first) = resource.interfaces.first() {
        let zones = resource.interfaces.iter().map(|node| json!({"ZoneName": node.zone, "SubnetId": node.subnet}));
        item["AvailabilityZones"] = zones.collect();
        item["VpcId"] = json!(first.vpc);
        item["DNSName"] = json!(resource.attribute("DNSName"));
        item["State"] = json!({"Code": "active"});
    }
    item
}

fn tags(state: &State, query: &Query) -> Result<Value> {
    let mut descriptions = Vec::new();
    for arn in query.list("ResourceArns.member") {
        descriptions.push(json!({"ResourceArn": arn, "Tags": items(&find(state, arn)?.properties["Tags"])}));
    }
    Ok(json!({"TagDescriptions": descriptions}))
}

/// Sets the attributes that the request has, if any, and returns all.
fn attributes(state: &mut State, query: &Query) -> Result<Value> {
    let resource = find_mut(state, subject(query))?;
    let stored = &mut resource.properties[format!("{}Attributes", noun(&resource.kind))];

    let mut all = [items(&query.to_json()["Attributes"]), items(stored)].concat();
    all.sort_by_key(|attribute| scalar(&attribute["Key"]));
    all.dedup_by_key(|attribute| scalar(&attribute["Key"]));

    *stored = all.into();
    Ok(json!({"Attributes": stored}))
}
