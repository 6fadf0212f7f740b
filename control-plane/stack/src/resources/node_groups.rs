//! Per node group: a launch template and an Auto Scaling group of workers.

use super::builder::Builder;
use super::launch_template::{self, Machine, Volume, group_tags};
use super::{first_boot, instance_roles, platform};
use crate::error::{at_most, require};
use crate::template::{Resource, tag_list};
use crate::{Error, NodeGroup, Subnet, WORKER_TERMINATION_HOOK};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Starts the logical ID of each group, which is also the key of its output.
const ID_PREFIX: &str = "NodeGroup";
/// The time that the node termination handler has to drain a worker.
const HOOK_TIMEOUT_SECONDS: u32 = 300;
/// Tags from which the cluster autoscaler learns what a Node of an empty group would look like.
const NODE_TEMPLATE: &str = "k8s.io/cluster-autoscaler/node-template";
const MAX_TAGS: usize = 50;
const MAX_TAG_KEY: usize = 128;
/// The path from a group to its launch template ID and version.
const SPECIFICATION: &str = "/Properties/MixedInstancesPolicy/LaunchTemplate/LaunchTemplateSpecification";

/// What all node groups use.
pub(super) struct Shared {
    pub(super) subnets: Vec<Subnet>,
    pub(super) profile: Resource,
    pub(super) security_group: Resource,
    pub(super) bootstrap_role: Resource,
    pub(super) target_group: Option<Resource>,
    pub(super) dependencies: Vec<Resource>,
}

/// Returns whether a logical ID of the cluster stack is that of a node group's Auto Scaling group.
#[must_use]
pub fn is_node_group(logical_id: &str) -> bool {
    logical_id.starts_with(ID_PREFIX)
}

/// Converts a node group's name to the end of its logical IDs: `gpu-large` becomes `GpuLarge`.
pub(crate) fn id_suffix(name: &str) -> String {
    let capitalize = |word: &str| word.split_at_checked(1).map(|(first, rest)| first.to_uppercase() + rest);
    name.split('-').filter_map(capitalize).collect()
}

/// Adds a node group's launch template, Auto Scaling group and output. The group has no `DesiredCapacity`, so that an
/// update keeps the size that the cluster autoscaler chose, and no `UpdatePolicy`, because `roll` replaces the workers.
pub(super) fn add(stack: &mut Builder<'_>, group: &NodeGroup, shared: &Shared) -> Result<(), Error> {
    let launch_template = add_launch_template(stack, group, shared)?;
    // During an upgrade, the group stays on its old version until the controllers have been replaced.
    let version = match stack.features.held_versions.get(&group.name) {
        Some(pinned) => json!(pinned),
        None => launch_template.attribute("LatestVersionNumber"),
    };
    let distribution = if group.spot {
        json!({"OnDemandPercentageAboveBaseCapacity": 0, "SpotAllocationStrategy": "price-capacity-optimized"})
    } else {
        json!({"OnDemandPercentageAboveBaseCapacity": 100})
    };

    // During a pause, the group's sizes are 0, and those of the cluster file go into its metadata.
    // A group that the pause has not stopped yet keeps its sizes.
    let sizes = [group.min_size, group.max_size].map(|size| size.to_string());
    let is_paused = stack.features.is_paused && !stack.features.running_groups.contains(&group.name);
    let [min, max] = if is_paused { ["0".into(), "0".into()] } else { sizes.clone() };

    let subnets = group.subnets(stack.names, &shared.subnets)?;
    let mut properties = json!({
        "AutoScalingGroupName": stack.names.node_group(&group.name),
        "VPCZoneIdentifier": subnets.iter().map(|subnet| &subnet.id).collect::<Vec<_>>(),
        "MinSize": min,
        "MaxSize": max,
        "HealthCheckType": "EC2",
        "HealthCheckGracePeriod": 300,
        // Launches a replacement before a Spot instance is interrupted, and then runs the termination hook.
        "CapacityRebalance": group.spot,
        "MixedInstancesPolicy": {
            "InstancesDistribution": distribution,
            "LaunchTemplate": {
                "LaunchTemplateSpecification": {"LaunchTemplateId": launch_template.reference(), "Version": version},
                "Overrides": group.instance_types.iter().map(|kind| json!({"InstanceType": kind})).collect::<Value>(),
            },
        },
        "LifecycleHookSpecificationList": [{
            "LifecycleHookName": WORKER_TERMINATION_HOOK,
            "LifecycleTransition": "autoscaling:EC2_INSTANCE_TERMINATING",
            "HeartbeatTimeout": HOOK_TIMEOUT_SECONDS,
            "DefaultResult": "CONTINUE",
        }],
        "Tags": group_tags(tag_list(autoscaler_tags(stack, group)?)),
    });
    if let Some(target_group) = &shared.target_group {
        properties["TargetGroupARNs"] = json!([target_group.reference()]);
    }

    let id = format!("{ID_PREFIX}{}", id_suffix(&group.name));
    let resource = stack.template.add(&id, "AWS::AutoScaling::AutoScalingGroup", properties);
    stack.template.set(&resource, "DependsOn", json!(shared.dependencies));
    if is_paused {
        stack.template.set(&resource, "Metadata", json!({"MinSize": sizes[0], "MaxSize": sizes[1]}));
    }

    // `FeatureOutputs::parse` splits this at the spaces.
    stack.template.output(&id, json!({"Fn::Join": [" ", [group.name, resource.reference(), version]]}));
    Ok(())
}

fn add_launch_template(stack: &mut Builder<'_>, group: &NodeGroup, shared: &Shared) -> Result<Resource, Error> {
    let platform = platform::select(stack, group)?;
    let user_data = first_boot::worker(stack, group, &platform.package, &shared.bootstrap_role)?;

    let mut tags = stack.names.worker_tags(&group.name);
    // A change of this tag makes a new template version, so that `roll` sees the running workers as outdated.
    tags.insert(stack.names.tag("market"), if group.spot { "spot" } else { "on-demand" }.into());
    let is_public = shared.subnets.iter().any(|subnet| subnet.public);
    let own_profile = instance_roles::add_node_group(stack, group, &shared.bootstrap_role)?;

    let machine = Machine {
        image: &platform.image,
        instance_type: group.instance_types.first().map_or("", String::as_str),
        root_volume: Volume { size_gib: group.rootfs_size_gb, ..Volume::default() },
        profile: own_profile.as_ref().unwrap_or(&shared.profile),
        interface: json!({
            "DeviceIndex": 0,
            "AssociatePublicIpAddress": is_public,
            "DeleteOnTermination": true,
            "Groups": [shared.security_group.reference()],
        }),
        tags: tag_list(tags),
        user_data: &user_data,
    };
    Ok(launch_template::add(stack, &format!("WorkerTemplate{}", id_suffix(&group.name)), machine))
}

fn autoscaler_tags(stack: &Builder<'_>, group: &NodeGroup) -> Result<BTreeMap<String, String>, Error> {
    let mut tags = stack.names.worker_tags(&group.name);
    let labels = group.node_labels().into_iter().map(|(key, value)| ("label", key, value));
    let taints = group.taints.iter().filter_map(|taint| {
        let (pair, effect) = taint.split_once(':')?;
        let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
        Some(("taint", key.to_owned(), format!("{value}:{effect}")))
    });
    let storage = ("resources", "ephemeral-storage".to_owned(), format!("{}G", group.rootfs_size_gb));
    for (kind, key, value) in labels.chain(taints).chain([storage]) {
        let (prefix, field) = (format!("{NODE_TEMPLATE}/{kind}/"), format!("node_groups[{}]: {kind} key", group.name));
        let limit = MAX_TAG_KEY - prefix.len();
        require(key.len() <= limit, &field, &key, &format!("at most {limit} characters, to fit into an AWS tag"))?;
        tags.insert(prefix + &key, value);
    }
    at_most(
        &format!(
            "the number of tags for the labels and taints of node_groups[{}], with the cluster's `tags`,",
            group.name
        ),
        tags.len() + stack.features.tags.len(),
        MAX_TAGS,
    )?;
    Ok(tags)
}

/// Returns a template that was deployed during a pause with its node groups' own limits, or `None` if it has those.
#[must_use]
pub fn restore_node_group_limits(template: &str) -> Option<String> {
    let (mut template, mut is_changed) = (serde_json::from_str::<Value>(template).ok()?, false);
    for (_, group) in template["Resources"].as_object_mut()?.iter_mut().filter(|(id, _)| is_node_group(id)) {
        if let Some(Value::Object(sizes)) = group.as_object_mut()?.remove("Metadata") {
            group["Properties"].as_object_mut()?.extend(sizes);
            is_changed = true;
        }
    }
    is_changed.then(|| template.to_string())
}

/// Returns a deployed template as it renders without [`held_versions`](crate::Features::held_versions) and outside a
/// pause, or `None` if it has no held version.
#[must_use]
pub fn release_node_groups(template: &str) -> Option<String> {
    let mut template: Value =
        serde_json::from_str(restore_node_group_limits(template).as_deref().unwrap_or(template)).ok()?;
    let groups = template["Resources"].as_object_mut()?.iter_mut().filter(|(id, _)| is_node_group(id));
    let mut released = Vec::new();
    for (id, group) in groups {
        let specification = group.pointer_mut(SPECIFICATION)?;
        if specification["Version"].is_string() {
            let latest = json!({"Fn::GetAtt": [specification["LaunchTemplateId"]["Ref"], "LatestVersionNumber"]});
            specification["Version"] = latest.clone();
            released.push((id.clone(), latest));
        }
    }
    for (id, latest) in &released {
        *template["Outputs"][id].pointer_mut("/Value/Fn::Join/1/2")? = latest.clone();
    }
    (!released.is_empty()).then(|| template.to_string())
}
