//! EC2 calls: moto evaluates the filters, and the emulator supplies state, address and visibility.

use crate::moto::Moto;
use crate::query::{ApiError, Query};
use crate::state::{Scope, State};
use crate::{Element, Instance, InstanceState, fleet};
use anyhow::{Result, bail};

/// Parameter prefix of the values of the `instance-state-name` filter.
fn state_filter(query: &Query) -> Option<String> {
    let (name, _) = query.params.iter().find(|(_, value)| *value == "instance-state-name")?;
    Some(format!("{}.Value", name.strip_suffix(".Name")?))
}

/// Rejects the requests that, according to its API reference, EC2 fails during a zone outage or in a large account.
pub(crate) fn admit(state: &State, query: &Query) -> Result<(), ApiError> {
    const INDEXED_FILTERS: [&str; 7] = [
        "attachment.instance-id",
        "group-id",
        "mac-address",
        "private-dns-name",
        "private-ip-address",
        "subnet-id",
        "vpc-id",
    ];
    let is_paginated = query.params.contains_key("MaxResults");
    match query.get("Action") {
        "DescribeInstances" => {
            let ids = query.list("InstanceId");
            if is_paginated && !ids.is_empty() {
                let message = "The parameter instancesSet cannot be used with the parameter maxResults";
                return Err(ApiError::new("ec2", 400, "InvalidParameterCombination", message));
            }
            let Some(zone) = &state.conditions.impaired_zone else { return Ok(()) };
            let is_affected = |instance: &Instance| instance.zone == *zone && ids.contains(&instance.id.as_str());
            if ids.is_empty() || state.instances.iter().any(is_affected) {
                return Err(ApiError::new("ec2", 503, "Unavailable", "The service is unavailable."));
            }
        }
        "DescribeNetworkInterfaces" if state.conditions.many_interfaces && !is_paginated => {
            let is_indexed = query.params.values().any(|value| INDEXED_FILTERS.contains(&value.as_str()));
            if !is_indexed {
                return Err(ApiError::new("ec2", 400, "OperationNotPermitted", "Use pagination or a filter."));
            }
        }
        _ => {}
    }
    Ok(())
}

/// Rewrites a query so that moto returns instances in every state, because moto changes an instance's state before its
/// processes have stopped.
pub(crate) fn in_any_state(query: &Query) -> Query {
    let mut query = query.unpaged();
    if let Some(prefix) = state_filter(&query) {
        for (n, state) in (1..).zip(["running", "stopped", "terminated"]) {
            query.params.insert(format!("{prefix}.{n}"), state.into());
        }
    }
    query
}

pub(crate) fn describe_instances(
    state: &State,
    scope: &Scope,
    query: &Query,
    mut response: Element,
) -> Result<Element> {
    let find = |id: &str| state.visible(scope).find(|instance| instance.id == id);
    if let Some(id) = query.list("InstanceId").into_iter().find(|id| find(id).is_none()) {
        bail!(ApiError::new(
            "ec2",
            400,
            "InvalidInstanceID.NotFound",
            &format!("The instance ID '{id}' does not exist")
        ));
    }
    let states = state_filter(query).map(|prefix| query.list(&prefix));
    let mut reservations = Vec::new();
    for reservation in response.list("reservationSet").iter().chain([&fleet::reservation(state, query)]) {
        for item in reservation.list("instancesSet") {
            let Some(instance) = find(item.text("instanceId")) else { continue };
            if states.as_ref().is_none_or(|states| states.contains(&instance.state.name())) {
                let fields = [("reservationId", reservation.text("reservationId")), ("ownerId", &instance.account)];
                let mut single = Element::new("item", &fields);
                single.entry("instancesSet").children.push(patch(item.clone(), state, instance));
                reservations.push(single);
            }
        }
    }
    if let Some(token) = query.page(&mut reservations, state.conditions.page_size) {
        response.set("nextToken", &token);
    }
    response.entry("reservationSet").children = reservations;
    Ok(response)
}

fn patch(mut item: Element, state: &State, instance: &Instance) -> Element {
    // moto's random addresses must not reach a client.
    item.remove(&["networkInterfaceSet", "privateIpAddress", "privateDnsName", "ipAddress", "dnsName"]);
    // EC2 returns an empty name for a terminated instance. The termination handler crashes if the element is missing.
    item.set("privateDnsName", "");
    item.set("instanceState/code", &(instance.state as u8).to_string());
    item.set("instanceState/name", instance.state.name());
    item.set("launchTime", &format!("{:.0}", instance.launch_time));
    item.set("placement/availabilityZone", &instance.zone);
    if instance.state != InstanceState::Terminated {
        item.set("privateIpAddress", &instance.address.to_string());
        item.set("privateDnsName", &instance.dns_name());
        if let Some(address) = instance.public_address() {
            item.set("ipAddress", &address.to_string());
        }
        if let Some((launch, primary)) = instance.launch.as_ref().zip(instance.primary.as_ref()) {
            if launch.is_spot() {
                item.set("instanceLifecycle", "spot");
            }
            item.set("instanceType", &instance.kind);
            item.set("subnetId", &primary.subnet);
            let enis = state.enis_of(instance).into_iter();
            item.entry("networkInterfaceSet").children.extend(enis.map(|eni| eni.describe(Element::new("item", &[]))));
            item.set(
                "metadataOptions/httpTokens",
                launch.data["MetadataOptions"]["HttpTokens"].as_str().unwrap_or("optional"),
            );
        }
    }
    item
}

/// Adds attachment details, because moto reports the interfaces of a stack as always available.
pub(crate) fn describe_interfaces(state: &State, query: &Query, mut response: Element) -> Element {
    let interfaces = &mut response.entry("networkInterfaceSet").children;
    for interface in &mut *interfaces {
        if state.is_in_use(interface.text("networkInterfaceId")) {
            interface.set("status", "in-use");
        }
        if let Some(instance) = state.holder(interface.text("networkInterfaceId")) {
            let id = interface.text("networkInterfaceId");
            if let Some(eni) = state.enis_of(instance).iter().find(|eni| eni.interface.id == id) {
                *interface = eni.describe(interface.clone());
            }
        }
    }
    if query.params.values().any(|value| value == "available") {
        interfaces.retain(|interface| interface.text("status") == "available");
    }
    if query.params.contains_key("MaxResults")
        && let Some(token) = query.page(interfaces, state.conditions.page_size)
    {
        response.set("nextToken", &token);
    }
    response
}

/// Hides the volume that moto attaches at `/dev/sda1`, whatever the image's root device.
pub(crate) fn describe_volumes(mut response: Element) -> Element {
    response.entry("volumeSet").children.retain(|volume| volume.text("attachmentSet/item/device") != "/dev/sda1");
    response
}

/// Marks routes to a detached interface as `blackhole`.
pub(crate) fn describe_route_tables(state: &State, mut response: Element) -> Element {
    let tables = response.entry("routeTableSet").children.iter_mut();
    for route in tables.flat_map(|table| &mut table.entry("routeSet").children) {
        let interface = route.text("networkInterfaceId");
        if !interface.is_empty() && state.holder(interface).is_none() {
            route.set("state", "blackhole");
        }
    }
    response
}

/// Applies a start, stop, reboot or terminate call that moto has accepted. These bypass lifecycle hooks.
pub(crate) fn change_power(state: &mut State, query: &Query) -> Result<()> {
    let now = state.conditions.launch_time();
    for id in query.list("InstanceId") {
        let instance = state.instance(id)?;
        match (query.get("Action"), instance.state) {
            ("TerminateInstances", _) => instance.shut_down(),
            ("StopInstances", InstanceState::Running) => instance.state = InstanceState::Stopping,
            ("RebootInstances", InstanceState::Running) => instance.is_rebooting = true,
            ("StartInstances", InstanceState::Stopped) => {
                (instance.state, instance.launch_time) = (InstanceState::Running, now);
            }
            _ => continue,
        }
        instance.skip_os_shutdown = query.get("SkipOsShutdown") == "true";
    }
    Ok(())
}

/// moto deletes a security group even if an interface uses it, or a rule names it.
pub(crate) fn delete_security_group(moto: &mut Moto, query: &Query) -> Result<Element> {
    let id = query.get("GroupId");
    for (operation, filter, list) in [
        ("ec2:DescribeNetworkInterfaces", "group-id", "networkInterfaceSet"),
        ("ec2:DescribeSecurityGroups", "ip-permission.group-id", "securityGroupInfo"),
    ] {
        let users = moto.call(&Query::new(operation, &[("Filter.1.Name", filter), ("Filter.1.Value.1", id)]))?;
        if users.list(list).iter().any(|user| user.text("groupId") != id) {
            bail!(ApiError::new("ec2", 400, "DependencyViolation", &format!("resource {id} has a dependent object")));
        }
    }
    moto.call(query)
}
