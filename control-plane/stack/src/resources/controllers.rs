//! Per controller: a launch template and an Auto Scaling group of size 0 or 1.

use super::builder::Builder;
use super::interfaces::Interface;
use crate::TERMINATION_HOOK;
use crate::check::is_word;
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
    let (config, image, tags) = (stack.config, &stack.facts.image, stack.tags(&interface.subnet.zone));
    // With tags in the metadata, EC2 refuses to launch an instance whose tag keys have other characters.
    let metadata_tags = if is_word(&stack.names.tag_prefix, "+-=._:@") { "enabled" } else { "disabled" };
    let volume = json!({"VolumeType": "gp3", "VolumeSize": config.root_volume_gib, "Encrypted": true, "DeleteOnTermination": true});
    let mut data = json!({
        "ImageId": image.id,
        "InstanceType": config.instance_type,
        "IamInstanceProfile": {"Arn": profile.arn()},
        "NetworkInterfaces": [{"DeviceIndex": 0, "NetworkInterfaceId": interface.id()}],
        "BlockDeviceMappings": [{"DeviceName": image.root_device, "Ebs": volume}],
        "MetadataOptions": {
            "HttpEndpoint": "enabled",
            "HttpTokens": "required",
            // Keeps Pods from the instance role, which can read the CA keys.
            "HttpPutResponseHopLimit": 1,
            "InstanceMetadataTags": metadata_tags,
        },
        "TagSpecifications": [{"ResourceType": "instance", "Tags": tags}, {"ResourceType": "volume", "Tags": tags}],
        "UserData": user_data,
    });
    if let Some(key_pair) = &config.key_pair {
        data["KeyName"] = json!(key_pair);
    }
    let properties = json!({
        "LaunchTemplateData": data,
        "TagSpecifications": [{"ResourceType": "launch-template", "Tags": tags}],
    });
    stack.template.add(&format!("LaunchTemplate{}", interface.suffix), "AWS::EC2::LaunchTemplate", properties)
}

/// Adds a controller's Auto Scaling group. It has no `DesiredCapacity`, which would start a paused cluster on every
/// update, and no `UpdatePolicy`, which could replace all controllers at once.
pub(super) fn add_group(
    stack: &mut Builder<'_>,
    interface: &Interface<'_>,
    launch_template: &Resource,
    peer_rule: &Resource,
) {
    let zone = &interface.subnet.zone;
    let mut tags = stack.tags(zone);
    for tag in &mut tags {
        tag["PropagateAtLaunch"] = false.into();
    }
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
        "Tags": tags,
    });
    let group =
        stack.template.add(&format!("Group{}", interface.suffix), "AWS::AutoScaling::AutoScalingGroup", properties);
    // W3010 warns about literal zones, but the zone must be the ENI's.
    stack.template.set(&group, "Metadata", json!({"cfn-lint": {"config": {"ignore_checks": ["W3010"]}}}));
    // While the stack is deleted, a draining controller must still reach its peers and S3.
    let dependencies: Vec<_> = interface.association.iter().chain([peer_rule]).collect();
    stack.template.set(&group, "DependsOn", json!(dependencies));
    stack.template.output(&format!("LaunchTemplate{}", interface.suffix), launch_template.reference());
    stack.template.output(&format!("Group{}", interface.suffix), group.reference());
}
