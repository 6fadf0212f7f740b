//! Auto Scaling groups and their lifecycle hooks.

use crate::{Client, Error};
use aws_sdk_autoscaling::error::ProvideErrorMetadata;
use std::collections::BTreeMap;

const COMPLETE: &str = "autoscaling:CompleteLifecycleAction";
const HEARTBEAT: &str = "autoscaling:RecordLifecycleActionHeartbeat";

/// An instance's Auto Scaling group and lifecycle state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupMembership {
    /// The instance id.
    pub instance: String,
    /// The Auto Scaling group's name.
    pub group: String,
    /// The lifecycle state, such as `Pending:Wait` or `InService`.
    pub state: String,
}

/// The transition that a lifecycle hook delays.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transition {
    /// `autoscaling:EC2_INSTANCE_LAUNCHING`.
    Launch,
    /// `autoscaling:EC2_INSTANCE_TERMINATING`.
    Termination,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hook {
    pub name: String,
    pub transition: Transition,
}

impl Client {
    /// Finds the Auto Scaling group of an instance.
    pub async fn membership(&self, instance: &str) -> Result<Option<GroupMembership>, Error> {
        let request = self.autoscaling.describe_auto_scaling_instances().instance_ids(instance);
        let found = request.into_paginator().items().send().try_collect().await;
        let found = found.map_err(|error| Error::of("autoscaling:DescribeAutoScalingInstances", &error))?;
        Ok(found.into_iter().find(|found| found.instance_id() == Some(instance)).and_then(|found| {
            let (group, state) = (found.auto_scaling_group_name?, found.lifecycle_state?);
            Some(GroupMembership { instance: instance.to_owned(), group, state })
        }))
    }

    /// Lists the instance ids of the named groups. Unknown groups are omitted.
    pub async fn groups(&self, names: &[String]) -> Result<BTreeMap<String, Vec<String>>, Error> {
        let request =
            self.autoscaling.describe_auto_scaling_groups().set_auto_scaling_group_names(Some(names.to_vec()));
        let groups = request.into_paginator().items().send().try_collect().await;
        let groups = groups.map_err(|error| Error::of("autoscaling:DescribeAutoScalingGroups", &error))?;
        let groups = groups.into_iter().filter_map(|group| {
            let ids = group.instances.into_iter().flatten().filter_map(|instance| instance.instance_id);
            Some((group.auto_scaling_group_name?, ids.collect()))
        });
        Ok(groups.collect())
    }

    pub async fn hooks(&self, group: &str) -> Result<Vec<Hook>, Error> {
        let found = self.autoscaling.describe_lifecycle_hooks().auto_scaling_group_name(group).send().await;
        let found = found.map_err(|error| Error::of("autoscaling:DescribeLifecycleHooks", &error))?;
        let hooks = found.lifecycle_hooks().iter().filter_map(|hook| {
            let transition = match hook.lifecycle_transition()? {
                "autoscaling:EC2_INSTANCE_LAUNCHING" => Transition::Launch,
                "autoscaling:EC2_INSTANCE_TERMINATING" => Transition::Termination,
                _ => return None,
            };
            Some(Hook { name: hook.lifecycle_hook_name()?.to_owned(), transition })
        });
        Ok(hooks.collect())
    }

    /// Completes the lifecycle action with `CONTINUE`. Returns `false` if the hook is not holding this instance.
    pub async fn complete(&self, member: &GroupMembership, hook: &str) -> Result<bool, Error> {
        let request = self.autoscaling.complete_lifecycle_action().lifecycle_action_result("CONTINUE");
        let request = request.auto_scaling_group_name(&member.group).instance_id(&member.instance);
        was_active(COMPLETE, request.lifecycle_hook_name(hook).send().await.err().as_ref())
    }

    /// Restarts the hook's timeout. Returns `false` if the hook is not holding this instance.
    pub async fn heartbeat(&self, member: &GroupMembership, hook: &str) -> Result<bool, Error> {
        let request = self.autoscaling.record_lifecycle_action_heartbeat();
        let request = request.auto_scaling_group_name(&member.group).instance_id(&member.instance);
        was_active(HEARTBEAT, request.lifecycle_hook_name(hook).send().await.err().as_ref())
    }
}

fn was_active<E>(action: &'static str, error: Option<&E>) -> Result<bool, Error>
where
    E: ProvideErrorMetadata + std::error::Error + 'static,
{
    // "No active lifecycle action" has no error code of its own. Other validation errors, such as an unknown group, are
    // failures.
    let is_inactive = |message: &str| message.to_lowercase().contains("no active lifecycle action");
    match error {
        None => Ok(true),
        Some(error) if error.code() == Some("ValidationError") && error.message().is_some_and(is_inactive) => Ok(false),
        Some(error) => Err(Error::of(action, error)),
    }
}
