//! Dispatches EC2 and Auto Scaling calls, and mirrors moto's instances after each change.

use crate::launch::Launch;
use crate::moto::Moto;
use crate::query::{ApiError, Query};
use crate::state::{REGION, Scope, State};
use crate::{Cloud, Element, Instance, InstanceState, Lifecycle, autoscaling, ec2, lock, refresh};
use anyhow::{Context as _, Result};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use std::sync::{Mutex, Weak};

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
        let moto = &mut *lock(&self.moto);
        ec2::admit(&lock(&self.state), query)?;
        match query.get("Action") {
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
            "DescribeVolumes" => moto.call(query).map(ec2::describe_volumes),
            "DescribeScalingActivities" => Ok(autoscaling::describe_activities(&lock(&self.state), query)),
            "DeleteNetworkInterface" if lock(&self.state).holder(query.get("NetworkInterfaceId")).is_some() => {
                Err(ApiError::new("ec2", 400, "InvalidNetworkInterface.InUse", "The interface is currently in use.")
                    .into())
            }
            "TerminateInstanceInAutoScalingGroup"
                if !lock(&self.state).instance(query.get("InstanceId")).is_ok_and(|instance| instance.is_active()) =>
            {
                Err(ApiError::validation("Instance Id not found - No managed instance found for instance ID").into())
            }
            "StartInstanceRefresh" => refresh::start(&mut lock(&self.state), query),
            "DescribeInstanceRefreshes" => Ok(refresh::describe(&lock(&self.state), query)),
            action if action.starts_with("Describe") => moto.call(query),
            action if query.service == "ec2" && !action.ends_with("Instances") => moto.call(query),
            _ => self.change(moto, query),
        }
    }

    /// Advances hook timeouts, instance refreshes and blocked launches.
    pub(crate) fn tick(&self) -> Result<()> {
        let moto = &mut *lock(&self.moto);
        let mut state = lock(&self.state);
        let State { instances, refreshes, .. } = &mut *state;
        instances.iter_mut().for_each(Instance::advance);
        let abandoned = instances.iter().filter(|instance| instance.abandoned && instance.is_active());
        let mut changes: Vec<Query> = abandoned.map(|instance| autoscaling::terminate(&instance.id, false)).collect();
        changes.extend(refreshes.iter_mut().flat_map(|refresh| refresh.step(instances)));
        let is_unblocked = state.blocked.values().any(|interface| state.holder(interface).is_none());
        drop(state);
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
        let instance = state.instance(&instance.id)?;
        (instance.lifecycle, instance.actions) = (Lifecycle::TerminatingWait, actions);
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
        let launch = Launch::for_group(group, &state.resources);
        if let Some(launch) = launch.as_ref().filter(|launch| state.holder(&launch.interface).is_some()) {
            state.blocked.insert(group.into(), launch.interface.clone());
            return Ok(());
        }
        let user_data = launch.as_ref().and_then(|launch| launch.data["UserData"].as_str());
        let user_data = BASE64_STANDARD.decode(user_data.unwrap_or(attribute.text("userData/value"))).ok();
        let Scope { account, region } = state.conditions.scope();
        // moto puts a whole batch in one random zone; AWS balances them.
        let peers = || state.instances.iter().filter(|peer| peer.group == group && peer.is_active());
        let zones = zones.iter().map(|zone| zone.replace(REGION, &region));
        let zone = zones.min_by_key(|zone| peers().filter(|peer| peer.zone == *zone).count());
        let mut instance = Instance {
            id: id.into(),
            group: group.into(),
            address: launch
                .as_ref()
                .map_or_else(|| Cloud::address(state.instances.len()), |launch| Ok(launch.address))?,
            zone: zone.unwrap_or_else(|| item.text("placement/availabilityZone").into()),
            state: InstanceState::Running,
            lifecycle: Lifecycle::PendingWait,
            hook_results: Vec::new(),
            booted: None,
            exit: None,
            account,
            region,
            launch_time: state.conditions.launch_time(),
            launch,
            kind: item.text("instanceType").into(),
            user_data: user_data.context("user data is not base64")?,
            listed: !state.conditions.launch_unlisted,
            abandoned: false,
            skip_os_shutdown: false,
            interruption: None,
            actions,
            host: Weak::new(),
        };
        instance.advance();
        state.instances.push(instance);
        Ok(())
    }
}
