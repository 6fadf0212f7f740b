//! Reads the node groups that a cluster's stack declares, and releases them after an upgrade of the controllers.
//!
//! During a minor version upgrade, `up` holds each group on its old launch template version, so that no kubelet is
//! newer than an API server. Releasing a group moves it to the new version.

use super::world::NodeGroup;
use crate::deploy::cloudformation::{GROUP, Layer, StackClient};
use crate::deploy::deployed::{Deployed, Target};
use anyhow::Result;
use control_plane_stack::{FeatureOutputs, release_node_groups};
use serde_json::{Map, Value};
use std::time::Duration;

pub(super) async fn read(Deployed { target, stack, features, .. }: &Deployed) -> Result<Vec<NodeGroup>> {
    if features.node_groups.is_empty() {
        return Ok(Vec::new());
    }
    let template = target.aws.stack_template(&stack.name).await?;
    let released = release_node_groups(&template);
    let (deployed, released) = (&template, released.as_ref().unwrap_or(&template));
    let settings = target.file.addons(&target.cluster, addons::Facts::default()).settings;
    let runs_traefik = addons::catalog(&settings)?.iter().any(|addon| addon.name == "traefik" && addon.enabled);

    let mut groups =
        summarize(features, &serde_json::from_str(deployed)?, &serde_json::from_str(released)?, runs_traefik);
    for group in &mut groups {
        let configured = target.cluster.node_groups.iter().find(|configured| configured.name == group.name);
        group.max_surge = configured.and_then(|configured| configured.max_surge);
    }
    Ok(groups)
}

/// Moves the node groups to their latest launch template versions, which replaces no instance. Returns their new state.
pub(super) async fn release(target: &Target, timeout: Duration) -> Result<Vec<NodeGroup>> {
    let stack = StackClient::new(target, Layer::Controllers, timeout);
    // An earlier attempt may have started the update.
    stack.wait_until_settled().await?;
    if let Some(template) = release_node_groups(&target.aws.stack_template(&target.names.stack()).await?) {
        Box::pin(stack.update(&template)).await?;
    }
    read(&Deployed::load(target).await?).await
}

fn summarize(features: &FeatureOutputs, deployed: &Value, released: &Value, runs_traefik: bool) -> Vec<NodeGroup> {
    let groups = features.node_groups.iter().map(|(name, outputs)| {
        let [deployed, released] = [deployed, released].map(|template| resource(template, &outputs.group));
        let launches = |group: &Value| group["Properties"]["MixedInstancesPolicy"].clone();
        // CloudFormation accepts a number with or without quotes.
        let max_size = deployed["Properties"]["MaxSize"].to_string().trim_matches('"').parse().ok();
        NodeGroup {
            name: name.clone(),
            group: outputs.group.clone(),
            template_version: outputs.template_version.clone(),
            max_size,
            max_surge: None,
            runs_traefik,
            has_paused_limits: !deployed["Metadata"]["MaxSize"].is_null(),
            is_held: launches(deployed) != launches(released),
            launch_failure: None,
        }
    });
    groups.collect()
}

/// Returns the resource of an Auto Scaling group, or null.
fn resource<'a>(template: &'a Value, group: &str) -> &'a Value {
    let mut all = template["Resources"].as_object().into_iter().flat_map(Map::values);
    all.find(|one| one["Type"] == GROUP && one["Properties"]["AutoScalingGroupName"] == group).unwrap_or(&Value::Null)
}

#[cfg(test)]
mod tests {
    use super::*;
    use control_plane_stack::NodeGroupOutputs;
    use serde_json::json;

    #[test]
    fn only_the_groups_that_a_release_changes_are_held() {
        let template = |version: &str| {
            json!({"Resources": {
                "A": {"Type": GROUP, "Properties": {"AutoScalingGroupName": "batch", "MaxSize": 0}, "Metadata": {"MaxSize": "2"}},
                "B": {"Type": GROUP, "Properties": {"AutoScalingGroupName": "web", "MaxSize": "3", "MixedInstancesPolicy": version}},
            }})
        };
        let mut features = FeatureOutputs::default();
        for name in ["batch", "web"] {
            features
                .node_groups
                .insert(name.into(), NodeGroupOutputs { group: name.into(), ..NodeGroupOutputs::default() });
        }
        let groups = summarize(&features, &template("1"), &template("latest"), true);
        let found: Vec<_> = groups.iter().map(|one| (one.max_size, one.has_paused_limits, one.is_held)).collect();
        assert_eq!(found, [(Some(0), true, false), (Some(3), false, true)]);
    }
}
