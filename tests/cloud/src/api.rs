//! Dispatches EC2, Auto Scaling and load balancer calls, and mirrors moto's instances after each change.

use crate::autoscaling::GROUP_NAME;
use crate::launch::Launch;
use crate::moto::Moto;
use crate::query::{ApiError, Query};
use crate::state::{REGION, Scope, State};
use crate::{Cloud, Element, Instance, Lifecycle, autoscaling, ec2, elb, eni, events, fleet, lock, network, refresh};
use anyhow::{Context as _, Result};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use std::sync::Mutex;
use std::time::Instant;

const GROUP_TAG: &str = "aws:autoscaling:groupName";

/// Lock `moto` before `state`, and never hold `state` across a call to moto: IMDS and S3 requests need it.
pub(crate) struct Api {
    pub(crate) moto: Mutex<Moto>,
    pub(crate) state: Mutex<State>,
}

impl Api {
    /// Makes a call in the current account and region.
    pub(crate) fn send(&self, query: &Query) -> Result<Element> {
        let scope = lock(&self.state).conditions.scope();
        self.call(&scope, query)
    }

    pub(crate) fn call(&self, scope: &Scope, query: &Query) -> Result<Element> {
        if query.service == "elasticloadbalancing" {
            return elb::call(self, query);
        }

        let moto = &mut *lock(&self.moto);
        ec2::admit(&lock(&self.state), query)?;
        if let Some(response) = fleet::call(moto, &self.state, query)? {
            return Ok(response);
        }

        match query.get("Action") {
            "DeleteSecurityGroup" => ec2::delete_security_group(moto, query),
            "DescribeVpcs" | "DescribeSubnets" => {
                let default_vpc = lock(&self.state).conditions.default_vpc.clone();
                match default_vpc {
                    Some(vpc) => network::describe_with_default(moto, &vpc, query),
                    None => moto.call(query),
                }
            }
            "DescribeInstances" => {
                let response = moto.call(&ec2::in_any_state(query))?;
                ec2::describe_instances(&lock(&self.state), scope, query, response)
            }
            "DescribeAutoScalingGroups" => {
                let response = moto.call(&query.unpaged())?;
                Ok(autoscaling::describe_groups(&lock(&self.state), scope, query, response))
            }
            "DescribeAutoScalingInstances" => Ok(autoscaling::describe_instances(&lock(&self.state), scope, query)),
            "CompleteLifecycleAction" | "RecordLifecycleActionHeartbeat" => {
                autoscaling::update_action(&mut lock(&self.state), query)
            }
            "DescribeNetworkInterfaces" => {
                let response = moto.call(&query.unpaged())?;
                Ok(ec2::describe_interfaces(&lock(&self.state), query, response))
            }
            "DescribeRouteTables" => {
                let response = moto.call(query)?;
                Ok(ec2::describe_route_tables(&lock(&self.state), response))
            }
            "CreateNetworkInterface" if query.params.contains_key(eni::ADDRESS_COUNT) => {
                eni::create(moto, &self.state, query)
            }
            "AttachNetworkInterface"
            | "DetachNetworkInterface"
            | "AssignPrivateIpAddresses"
            | "UnassignPrivateIpAddresses" => eni::change(&mut lock(&self.state), query),
            "ModifyNetworkInterfaceAttribute" if query.params.contains_key("Attachment.AttachmentId") => {
                eni::change(&mut lock(&self.state), query)
            }
            "DescribeVolumes" => moto.call(query).map(ec2::describe_volumes),
            "DescribeScalingActivities" => Ok(autoscaling::describe_activities(&lock(&self.state), query)),
            "DeleteNetworkInterface" if lock(&self.state).is_in_use(query.get("NetworkInterfaceId")) => {
                Err(ApiError::new("ec2", 400, "InvalidNetworkInterface.InUse", "The interface is currently in use.")
                    .into())
            }
            "DeleteNetworkInterface" => {
                lock(&self.state).enis.remove(query.get("NetworkInterfaceId"));
                moto.call(query)
            }
            "TerminateInstanceInAutoScalingGroup"
                if !lock(&self.state).instance(query.get("InstanceId")).is_ok_and(|instance| instance.is_active()) =>
            {
                Err(ApiError::validation("Instance Id not found - No managed instance found for instance ID").into())
            }
            "SetDesiredCapacity" | "UpdateAutoScalingGroup" | "TerminateInstanceInAutoScalingGroup" => {
                let group = lock(&self.state).instance(query.get("InstanceId")).map(|instance| instance.group.clone());
                autoscaling::check_capacity(moto, group.as_deref().unwrap_or(query.get(GROUP_NAME)), query)?;
                self.change(moto, query)
            }
            "SetInstanceProtection" => {
                // moto does not resume a scale-in that the protection held up.
                let (response, group) = (moto.call(query)?, query.get(GROUP_NAME));
                let capacity = autoscaling::capacity(moto, group)?;
                self.change(moto, &autoscaling::set_capacity(group, capacity)).map(|_| response)
            }
            "StartInstanceRefresh" => refresh::start(&mut lock(&self.state), query),
            "DescribeInstanceRefreshes" => Ok(refresh::describe(&lock(&self.state), query)),
            action if action.starts_with("Describe") => moto.call(query),
            action if query.service == "ec2" && !action.ends_with("Instances") => moto.call(query),
            _ => self.change(moto, query),
        }
    }

    /// Advances hook timeouts, instance refreshes and blocked launches, and deletes the interfaces of terminated
    /// instances.
    pub(crate) fn tick(&self) -> Result<()> {
        let moto = &mut *lock(&self.moto);
        let mut state = lock(&self.state);
        let State { instances, refreshes, .. } = &mut *state;
        instances.iter_mut().for_each(Instance::advance);
        let abandoned = instances.iter().filter(|instance| instance.abandoned && instance.is_active());
        let mut changes: Vec<Query> = abandoned.map(|instance| autoscaling::terminate(&instance.id, false)).collect();
        changes.extend(refreshes.iter_mut().flat_map(|refresh| refresh.step(instances)));
        let is_unblocked = state.blocked.values().any(|interface| state.holder(interface).is_none());
        let interfaces = std::mem::take(&mut state.transient_interfaces).into_iter();
        let (attached, detached): (Vec<_>, Vec<_>) = interfaces.partition(|id| state.holder(id).is_some());
        state.transient_interfaces = attached;
        state.enis.retain(|id, _| !detached.contains(id));
        let events = events::take_new(&mut state);
        drop(state);
        events.iter().try_for_each(|event| moto.call_json("events:PutEvents", event).map(drop))?;
        detached.iter().try_for_each(|id| network::delete_interface(moto, id))?;
        if is_unblocked {
            self.mirror(moto)?;
        }
        changes.iter().try_for_each(|query| self.change(moto, query).map(drop))
    }

    /// Records the failure of a background thread.
    pub(crate) fn report(&self, result: Result<()>) {
        if let Err(error) = result {
            lock(&self.state).failure.get_or_insert_with(|| format!("{error:#}"));
        }
    }

    fn change(&self, moto: &mut Moto, query: &Query) -> Result<Element> {
        let response = moto.call(query)?;
        ec2::change_power(&mut lock(&self.state), query)?;
        self.mirror(moto)?;
        Ok(response)
    }

    fn mirror(&self, moto: &mut Moto) -> Result<()> {
        lock(&self.state).blocked.clear();
        let all = moto.call(&Query::new("ec2:DescribeInstances", &[]))?;
        for item in all.list("reservationSet").iter().flat_map(|reservation| reservation.list("instancesSet")) {
            let known = lock(&self.state).instance(item.text("instanceId")).ok().cloned();
            match (known, item.text("instanceState/name")) {
                (None, "running") => self.launch(moto, item)?,
                (Some(instance), "terminated") if instance.is_active() => self.scale_in(moto, &instance)?,
                _ => {}
            }
        }
        Ok(())
    }

    fn scale_in(&self, moto: &mut Moto, instance: &Instance) -> Result<()> {
        // moto drops the tag when it detaches an instance; on AWS it stays during the hook.
        let tag = [("ResourceId.1", &*instance.id), ("Tag.1.Key", GROUP_TAG), ("Tag.1.Value", &instance.group)];
        moto.call(&Query::new("ec2:CreateTags", &tag))?;
        let mut actions = autoscaling::actions(moto, &instance.group, autoscaling::TERMINATING)?;
        let mut state = lock(&self.state);
        for action in &mut actions {
            action.timeout = state.conditions.hook_timeout.unwrap_or(action.timeout);
        }
        let delay = elb::deregistration_delay(&state, &instance.group);
        let delay = delay.map(|delay| delay.min(state.conditions.hook_timeout.unwrap_or(delay)));
        let instance = state.instance(&instance.id)?;
        (instance.lifecycle, instance.actions) = (Lifecycle::Terminating, actions);
        instance.drained_at = delay.map(|delay| Instant::now() + delay);
        instance.advance();
        Ok(())
    }

    fn launch(&self, moto: &mut Moto, item: &Element) -> Result<()> {
        let id = item.text("instanceId");
        let tag = item.list("tagSet").iter().find(|tag| tag.text("key") == GROUP_TAG);
        let group = tag.map_or("", |tag| tag.text("value"));
        let actions = autoscaling::actions(moto, group, autoscaling::LAUNCHING)?;
        let zones = autoscaling::zones(moto, group)?;
        let attribute = Query::new("ec2:DescribeInstanceAttribute", &[("InstanceId", id), ("Attribute", "userData")]);
        let attribute = moto.call(&attribute)?;

        let mut state = lock(&self.state);
        let launch = Launch::for_group(group, &state);
        let fixed = launch.as_ref().and_then(Launch::fixed_interface);
        if let Some(interface) = fixed.filter(|interface| state.holder(interface).is_some()) {
            state.blocked.insert(group.into(), interface.into());
            return Ok(());
        }
        let user_data = launch.as_ref().and_then(|launch| launch.data["UserData"].as_str());
        let user_data = BASE64_STANDARD.decode(user_data.unwrap_or(attribute.text("userData/value"))).ok();
        let region = state.conditions.scope().region;
        // moto puts a whole batch in one random zone; AWS balances them.
        let peers = || state.instances.iter().filter(|peer| peer.group == group && peer.is_active());
        let zones = zones.iter().map(|zone| zone.replace(REGION, &region));
        let zone = zones.min_by_key(|zone| peers().filter(|peer| peer.zone == *zone).count());
        let zone = zone.unwrap_or_else(|| item.text("placement/availabilityZone").into());
        let (mut primary, serial) = (fixed.and_then(|id| state.interface(id)), state.instances.len());
        if let Some(launch) = launch.as_ref().filter(|_| fixed.is_none()) {
            drop(state);
            let interface = launch.create_interface(moto, &zone, serial)?;
            state = lock(&self.state);
            state.transient_interfaces.push(interface.id.clone());
            primary = Some(interface);
        }
        let address = primary.as_ref().map_or_else(|| Cloud::address(serial), |primary| Ok(primary.address))?;
        let mut instance = Instance {
            zone,
            kind: launch.as_ref().and_then(Launch::instance_type).unwrap_or(item.text("instanceType")).into(),
            launch: launch.map(Into::into),
            primary,
            user_data: user_data.context("user data is not base64")?,
            actions,
            ..Instance::new(id, group, address, &state.conditions)
        };
        instance.advance();
        state.instances.push(instance);
        Ok(())
    }
}
