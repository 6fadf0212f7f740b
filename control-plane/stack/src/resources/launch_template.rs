//! What the launch templates of controllers and workers have in common.

use super::builder::Builder;
use crate::Image;
use crate::check::is_word;
use crate::template::Resource;
use serde_json::{Value, json};

pub(super) struct Machine<'a> {
    pub(super) image: &'a Image,
    pub(super) instance_type: &'a str,
    pub(super) root_volume: Volume,
    pub(super) profile: &'a Resource,
    /// The specification of its primary ENI.
    pub(super) interface: Value,
    pub(super) tags: Vec<Value>,
    pub(super) user_data: &'a Value,
}

/// A gp3 volume. `None` leaves the baseline to EC2.
#[derive(Clone, Copy, Default)]
pub(super) struct Volume {
    pub(super) size_gib: u32,
    pub(super) iops: Option<u32>,
    pub(super) throughput_mib: Option<u32>,
}

impl Volume {
    fn properties(self) -> Value {
        let mut volume =
            json!({"VolumeType": "gp3", "VolumeSize": self.size_gib, "Encrypted": true, "DeleteOnTermination": true});
        for (name, value) in [("Iops", self.iops), ("Throughput", self.throughput_mib)] {
            if let Some(value) = value {
                volume[name] = value.into();
            }
        }
        volume
    }
}

/// Adds the launch template of a controller or node group under the logical ID `id`. Its instances have an encrypted
/// root volume, and need a session token for the metadata service.
pub(super) fn add(stack: &mut Builder<'_>, id: &str, machine: Machine<'_>) -> Resource {
    let Machine { image, instance_type, root_volume, profile, interface, tags, user_data } = machine;

    // With tags in the metadata, EC2 refuses to launch an instance whose tag keys have other characters.
    let keys_fit = is_word(&stack.names.tag_prefix, "+-=._:@") && stack.features.tag_outside_metadata().is_none();
    let metadata_tags = if keys_fit { "enabled" } else { "disabled" };

    let mut data = json!({
        "ImageId": image.id,
        "InstanceType": instance_type,
        "IamInstanceProfile": {"Arn": profile.arn()},
        "NetworkInterfaces": [interface],
        "BlockDeviceMappings": [{"DeviceName": image.root_device, "Ebs": root_volume.properties()}],
        "MetadataOptions": {
            "HttpEndpoint": "enabled",
            "HttpTokens": "required",
            // Keeps Pods from the instance role. A controller's can read the CA keys; a worker's can act as any worker.
            "HttpPutResponseHopLimit": 1,
            "InstanceMetadataTags": metadata_tags,
        },
        "TagSpecifications": [{"ResourceType": "instance", "Tags": tags}, {"ResourceType": "volume", "Tags": tags}],
        "UserData": user_data,
    });
    if let Some(key_pair) = &stack.config.key_pair {
        data["KeyName"] = json!(key_pair);
    }

    let properties = json!({
        "LaunchTemplateData": data,
        "TagSpecifications": [{"ResourceType": "launch-template", "Tags": tags}],
    });
    stack.template.add(id, "AWS::EC2::LaunchTemplate", properties)
}

/// Converts tags to those of an Auto Scaling group. Its instances get theirs from the launch template.
pub(crate) fn group_tags(mut tags: Vec<Value>) -> Vec<Value> {
    for tag in &mut tags {
        tag["PropagateAtLaunch"] = false.into();
    }
    tags
}
