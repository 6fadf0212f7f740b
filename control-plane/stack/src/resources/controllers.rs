//! Per controller: a launch template and an Auto Scaling group of size 0 or 1.

use super::builder::Builder;
use super::interfaces::Interface;
use super::launch_template::{self, Machine, Volume, group_tags};
use crate::TERMINATION_HOOK;
use crate::template::Resource;
use serde_json::{Value, json};

/// e2d sends heartbeats while it drains. A hung instance holds its ENI, and so blocks its replacement, for this long.
const HOOK_TIMEOUT_SECONDS: u32 = 120;

pub(super) fn add_launch_template(
    stack: &mut Builder<'_>,
    interface: &Interface<'_>,
    profile: &Resource,
    user_data: &Value,
) -> Resource {
    let machine = Machine {
        image: &stack.facts.image,
        instance_type: &stack.config.instance_type,
        root_volume: Volume {
            size_gib: stack.config.root_volume_gib,
            iops: stack.features.rootfs_iops,
            throughput_mib: stack.features.rootfs_throughput_mib,
        },
        profile,
        interface: json!({"DeviceIndex": 0, "NetworkInterfaceId": interface.id()}),
        tags: stack.tags(&interface.subnet.zone),
        user_data,
    };
    launch_template::add(stack, &format!("LaunchTemplate{}", interface.suffix), machine)
}

/// Adds a controller's Auto Scaling group. It has no `DesiredCapacity`, which would start a paused cluster on every
/// update, and no `UpdatePolicy`, which could replace all controllers at once.
pub(super) fn add_group(
    stack: &mut Builder<'_>,
    interface: &Interface<'_>,
    launch_template: &Resource,
    peer_rule: &Resource,
) -> Resource {
    let zone = &interface.subnet.zone;
    let properties = json!({
        "AutoScalingGroupName": stack.names.group(zone),
        // A launch template with an existing ENI requires a zone instead of subnets.
        "AvailabilityZones": [zone],
        "MinSize": "0",
        "MaxSize": "1",
        "HealthCheckType": "EC2",
        "HealthCheckGracePeriod": 300,
        "LaunchTemplate": {
            "LaunchTemplateId": launch_template.reference(),
            "Version": launch_template.attribute("LatestVersionNumber"),
        },
        // Inline, because CloudFormation would delete a separate hook before the group's instance.
        "LifecycleHookSpecificationList": [{
            "LifecycleHookName": TERMINATION_HOOK,
            "LifecycleTransition": "autoscaling:EC2_INSTANCE_TERMINATING",
            "HeartbeatTimeout": HOOK_TIMEOUT_SECONDS,
            "DefaultResult": "CONTINUE",
        }],
        "Tags": group_tags(stack.tags(zone)),
    });

    let group =
        stack.template.add(&format!("Group{}", interface.suffix), "AWS::AutoScaling::AutoScalingGroup", properties);
    // W3010 warns about literal zones, but the zone must be the ENI's.
    stack.template.set(&group, "Metadata", json!({"cfn-lint": {"config": {"ignore_checks": ["W3010"]}}}));

    // While the stack is deleted, a draining controller must still reach its peers, and S3 through its Elastic IP.
    let dependencies: Vec<_> = interface.association.iter().chain([peer_rule]).collect();
    stack.template.set(&group, "DependsOn", json!(dependencies));

    stack.template.output(&format!("LaunchTemplate{}", interface.suffix), launch_template.reference());
    stack.template.output(&format!("Group{}", interface.suffix), group.reference());
    group
}
