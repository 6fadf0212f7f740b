//! Reads and scales Auto Scaling groups.

use crate::client::Aws;
use crate::error::{Action as _, AwsError, optional};
use aws_sdk_autoscaling::operation::describe_auto_scaling_groups::builders::DescribeAutoScalingGroupsFluentBuilder;
use aws_sdk_autoscaling::types::{self, Filter, ScalingActivityStatusCode};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// The most instances that one `SetInstanceProtection` request accepts.
const PROTECTION_BATCH_SIZE: usize = 50;

/// The capacity settings of a group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Size {
    pub min: i32,
    pub max: i32,
    pub desired: i32,
}

impl Size {
    /// An empty group that no autoscaler can grow.
    pub const ZERO: Self = Self { min: 0, max: 0, desired: 0 };
}

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} (min {}, max {})", self.desired, self.min, self.max)
    }
}

/// An Auto Scaling group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Group {
    pub name: String,
    pub size: Size,
    /// Launch template version for new instances.
    pub template_version: Option<String>,
    /// Suspended processes, such as `Launch`.
    pub suspended: Vec<String>,
    /// Instances, including terminating ones.
    pub instances: Vec<GroupInstance>,
}

/// An instance in a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupInstance {
    pub id: String,
    /// Lifecycle state, such as `InService` or `Terminating:Wait`.
    pub lifecycle: String,
    /// Launch template version that the instance was launched from.
    pub template_version: Option<String>,
    /// Whether the instance is protected from scale-in.
    pub protected: bool,
}

impl GroupInstance {
    /// Returns whether the instance is leaving its group.
    #[must_use]
    pub fn is_terminating(&self) -> bool {
        self.lifecycle.starts_with("Terminating")
    }

    /// Returns whether a lifecycle hook delays the instance's termination.
    #[must_use]
    pub fn awaits_termination_hook(&self) -> bool {
        self.lifecycle == "Terminating:Wait"
    }
}

impl Group {
    /// Returns the first instance that is not terminating.
    #[must_use]
    pub fn active(&self) -> Option<&GroupInstance> {
        self.instances.iter().find(|instance| !instance.is_terminating())
    }

    /// Returns whether an instance that is not terminating was launched from another launch template version.
    #[must_use]
    pub fn is_outdated(&self) -> bool {
        self.instances.iter().any(|one| !one.is_terminating() && one.template_version != self.template_version)
    }

    fn from_sdk(group: types::AutoScalingGroup) -> Self {
        let instances = group.instances.into_iter().flatten().map(|instance| GroupInstance {
            id: instance.instance_id.unwrap_or_default(),
            lifecycle: instance.lifecycle_state.map_or_default(|state| state.as_str().to_owned()),
            template_version: instance.launch_template.and_then(|template| template.version),
            protected: instance.protected_from_scale_in.unwrap_or_default(),
        });
        let [min, max, desired] =
            [group.min_size, group.max_size, group.desired_capacity].map(Option::unwrap_or_default);
        let mixed =
            group.mixed_instances_policy.and_then(|policy| policy.launch_template?.launch_template_specification);
        Self {
            name: group.auto_scaling_group_name.unwrap_or_default(),
            size: Size { min, max, desired },
            template_version: group.launch_template.or(mixed).and_then(|template| template.version),
            suspended: group.suspended_processes.into_iter().flatten().filter_map(|one| one.process_name).collect(),
            instances: instances.filter(|instance| instance.lifecycle != "Terminated").collect(),
        }
    }
}

impl Aws {
    /// Describes the named groups. Missing ones are omitted.
    pub async fn groups(&self, names: &[String]) -> Result<Vec<Group>, AwsError> {
        if names.is_empty() {
            return Ok(Vec::new());
        }
        let request = self.autoscaling().describe_auto_scaling_groups();
        let groups = describe(request.set_auto_scaling_group_names(Some(names.to_vec()))).await?;
        Ok(groups.into_iter().map(Group::from_sdk).collect())
    }

    /// Describes the groups that have all of `tags`, except those being deleted.
    pub async fn groups_tagged(&self, tags: &BTreeMap<String, String>) -> Result<Vec<Group>, AwsError> {
        let filters =
            tags.iter().map(|(key, value)| Filter::builder().name(format!("tag:{key}")).values(value).build());
        let groups = describe(self.autoscaling().describe_auto_scaling_groups().set_filters(Some(filters.collect())));
        // Callers scale these groups to zero, so require an exact match whatever the filter's semantics.
        let matches = |group: &types::AutoScalingGroup| {
            let has = |key: &str, value: &str| {
                group.tags().iter().any(|tag| tag.key().zip(tag.value()) == Some((key, value)))
            };
            group.status.is_none() && tags.iter().all(|(key, value)| has(key, value))
        };
        Ok(groups.await?.into_iter().filter(matches).map(Group::from_sdk).collect())
    }

    /// Sets a group's desired capacity.
    pub async fn set_capacity(&self, group: &str, desired: i32) -> Result<(), AwsError> {
        let request = self.autoscaling().set_desired_capacity().auto_scaling_group_name(group);
        request.desired_capacity(desired).send().await.action("autoscaling:SetDesiredCapacity").map(drop)
    }

    /// Sets a group's minimum size. Auto Scaling raises a desired capacity that is below it.
    pub async fn set_min_size(&self, group: &str, min: i32) -> Result<(), AwsError> {
        let request = self.autoscaling().update_auto_scaling_group().auto_scaling_group_name(group);
        request.min_size(min).send().await.action("autoscaling:UpdateAutoScalingGroup").map(drop)
    }

    /// Sets a group's limits and desired capacity in one request.
    pub async fn resize(&self, group: &str, size: Size) -> Result<(), AwsError> {
        let request = self.autoscaling().update_auto_scaling_group().auto_scaling_group_name(group);
        let request = request.min_size(size.min).max_size(size.max).desired_capacity(size.desired);
        request.send().await.action("autoscaling:UpdateAutoScalingGroup").map(drop)
    }

    /// Terminates an instance through its lifecycle hooks, without launching a replacement.
    pub async fn terminate_and_decrement(&self, instance: &str) -> Result<(), AwsError> {
        self.terminate(instance, true).await
    }

    /// Terminates an instance through its lifecycle hooks. Auto Scaling launches a replacement at once.
    pub async fn terminate_and_replace(&self, instance: &str) -> Result<(), AwsError> {
        self.terminate(instance, false).await
    }

    async fn terminate(&self, instance: &str, decrement: bool) -> Result<(), AwsError> {
        let request = self.autoscaling().terminate_instance_in_auto_scaling_group().instance_id(instance);
        let response = request.should_decrement_desired_capacity(decrement).send().await;
        response.action("autoscaling:TerminateInstanceInAutoScalingGroup").map(drop)
    }

    /// Lets an instance pass a lifecycle hook, unless it already has.
    pub async fn complete_lifecycle_hook(&self, group: &str, hook: &str, instance: &str) -> Result<(), AwsError> {
        let request = self.autoscaling().complete_lifecycle_action().auto_scaling_group_name(group);
        let request = request.lifecycle_hook_name(hook).instance_id(instance).lifecycle_action_result("CONTINUE");
        // "No active Lifecycle Action found" has no error code of its own.
        optional(request.send().await.action("autoscaling:CompleteLifecycleAction"), "ValidationError").map(drop)
    }

    /// Protects instances from scale-in. They can still be terminated by ID.
    pub async fn protect(&self, group: &str, instances: &[String]) -> Result<(), AwsError> {
        self.set_protection(group, instances, true).await
    }

    /// Removes the scale-in protection of instances.
    pub async fn unprotect(&self, group: &str, instances: &[String]) -> Result<(), AwsError> {
        self.set_protection(group, instances, false).await
    }

    async fn set_protection(&self, group: &str, instances: &[String], protected: bool) -> Result<(), AwsError> {
        for batch in instances.chunks(PROTECTION_BATCH_SIZE) {
            let request = self.autoscaling().set_instance_protection().auto_scaling_group_name(group);
            let request = request.set_instance_ids(Some(batch.to_vec())).protected_from_scale_in(protected);
            request.send().await.action("autoscaling:SetInstanceProtection")?;
        }
        Ok(())
    }

    /// Returns the error of the group's latest scaling activity, if it failed.
    pub async fn launch_failure(&self, group: &str) -> Result<Option<String>, AwsError> {
        let request = self.autoscaling().describe_scaling_activities().auto_scaling_group_name(group).max_records(1);
        let response = request.send().await.action("autoscaling:DescribeScalingActivities")?;
        let failed = response.activities().first().filter(|activity| {
            matches!(
                activity.status_code,
                Some(ScalingActivityStatusCode::Failed | ScalingActivityStatusCode::Cancelled)
            )
        });
        Ok(failed.and_then(|activity| activity.status_message.clone()))
    }

    /// Lists the names of a group's lifecycle hooks.
    pub async fn lifecycle_hooks(&self, group: &str) -> Result<Vec<String>, AwsError> {
        let request = self.autoscaling().describe_lifecycle_hooks().auto_scaling_group_name(group);
        let hooks = request.send().await.action("autoscaling:DescribeLifecycleHooks")?.lifecycle_hooks;
        Ok(hooks.into_iter().flatten().filter_map(|hook| hook.lifecycle_hook_name).collect())
    }
}

async fn describe(request: DescribeAutoScalingGroupsFluentBuilder) -> Result<Vec<types::AutoScalingGroup>, AwsError> {
    request.into_paginator().items().send().try_collect().await.action("autoscaling:DescribeAutoScalingGroups")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_with_mixed_instances_is_outdated_if_any_remaining_instance_is() {
        let template = |version: &str| types::LaunchTemplateSpecification::builder().version(version).build();
        let is_outdated = |second: &str| {
            let instance = |version, state: &str| {
                types::Instance::builder().launch_template(template(version)).lifecycle_state(state.into()).build()
            };
            let launch = types::LaunchTemplate::builder().launch_template_specification(template("2")).build();
            let group = types::AutoScalingGroup::builder()
                .mixed_instances_policy(types::MixedInstancesPolicy::builder().launch_template(launch).build())
                .instances(instance("2", "InService"))
                .instances(instance("1", second));
            Group::from_sdk(group.build()).is_outdated()
        };
        assert_eq!(["InService", "Terminating:Wait"].map(is_outdated), [true, false]);
    }
}
