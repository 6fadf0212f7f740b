//! Waits until the node groups' instances are Ready Nodes, and the load balancer has a healthy target.

use crate::code::Code;
use crate::deploy::deployed::{Admin, Deployed, Target};
use crate::deploy::maintenance::health::activities;
use crate::deploy::poll::Poll;
use anyhow::Result;
use control_plane_aws::{Group, GroupInstance};
use control_plane_stack::NodeGroupOutputs;
use k8s_openapi::api::core::v1::Node;
use kube::api::{Api, ListParams};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

const MIN_INTERVAL: Duration = Duration::from_secs(1);

/// What a node group is waiting for.
#[derive(Debug, PartialEq, Eq)]
enum Wait<'a> {
    /// This many instances are missing from the minimum size.
    Launch(usize),
    Join(&'a str),
    Ready(&'a str),
}

/// Waits for each group's minimum size, for its instances that run the current launch template, and for one healthy
/// target. A scale-out beyond the minimum that EC2 cannot fulfil is left to the cluster autoscaler.
pub async fn wait_for_workers(deployed: &Deployed, admin: &Admin, timeout: Duration) -> Result<()> {
    if deployed.features.node_groups.is_empty() {
        return Ok(());
    }
    let started = Instant::now();
    let groups = Box::pin(wait_for_nodes(deployed, admin, timeout)).await?;
    match &deployed.features.load_balancer {
        Some(load_balancer) if runs_traefik(deployed, &groups)? => {
            let timeout = timeout.saturating_sub(started.elapsed());
            Box::pin(wait_for_target(&deployed.target, &load_balancer.target_group_arn, timeout)).await
        }
        _ => Ok(()),
    }
}

async fn wait_for_nodes(deployed: &Deployed, admin: &Admin, timeout: Duration) -> Result<Vec<Group>> {
    let mut poll = Poll::new(Code::WorkerNotReady, timeout).at_least(MIN_INTERVAL);
    loop {
        let groups = deployed.node_groups().await?;
        let pending = match readiness(admin).await {
            Ok(nodes) => describe_waits(deployed, &groups, &nodes).await?,
            Err(error) => vec![(format!("cannot list the Nodes: {error}"), "run `control-plane status`".into())],
        };
        let (details, hints): (Vec<String>, Vec<String>) = pending.into_iter().unzip();
        let Some(hint) = hints.first() else { return Ok(groups) };
        poll.wait_for_each("waiting for the workers", &details).await.map_err(|error| error.hint(hint))?;
    }
}

/// Returns whether each Node is Ready, by instance ID.
async fn readiness(admin: &Admin) -> Result<BTreeMap<String, bool>> {
    let nodes = Api::<Node>::all(admin.client().await?).list(&ListParams::default()).await?;
    let entries = nodes.into_iter().filter_map(|node| {
        let conditions = node.status?.conditions.unwrap_or_default();
        let is_ready = conditions.iter().any(|one| one.type_ == "Ready" && one.status == "True");
        Some((node.spec?.provider_id?.rsplit('/').next()?.to_owned(), is_ready))
    });
    Ok(entries.collect())
}

/// Lists what the node groups are still waiting for, each as a progress line and a hint to show on a timeout. The list
/// is empty once all are ready. `nodes` says whether each registered Node is Ready, by instance ID.
async fn describe_waits(
    deployed: &Deployed,
    groups: &[Group],
    nodes: &BTreeMap<String, bool>,
) -> Result<Vec<(String, String)>> {
    let mut pending = Vec::new();
    for (name, outputs) in &deployed.features.node_groups {
        let Some(group) = groups.iter().find(|group| group.name == outputs.group) else {
            pending.push((format!("Auto Scaling does not list node group {name}"), activities(&outputs.group)));
            continue;
        };

        for wait in waits(group, outputs, nodes) {
            let (status, hint) = match wait {
                Wait::Launch(count) => {
                    let cause = deployed.target.aws.launch_failure(&group.name).await?;
                    let cause = cause.map_or_default(|cause| format!(" ({cause})"));
                    let status = format!("node group {name} needs {count} more instances to reach `min_size`{cause}");
                    (status, activities(&group.name))
                }
                Wait::Join(id) => (
                    format!("{id} of node group {name} is booting"),
                    format!(
                        "the boot log is in `aws ec2 get-console-output --latest --output text --instance-id {id}`"
                    ),
                ),
                Wait::Ready(id) => (
                    format!("{id} of node group {name} has joined, but is not Ready"),
                    "see `kubectl describe nodes` and `control-plane addons status`".into(),
                ),
            };
            pending.push((status, hint));
        }
    }

    Ok(pending)
}

fn active(group: &Group) -> impl Iterator<Item = &GroupInstance> {
    group.instances.iter().filter(|instance| !instance.lifecycle.starts_with("Terminating"))
}

fn waits<'a>(group: &'a Group, outputs: &NodeGroupOutputs, nodes: &BTreeMap<String, bool>) -> Vec<Wait<'a>> {
    let missing = (group.size.min.unsigned_abs() as usize).saturating_sub(active(group).count());
    let current = active(group).filter(|one| one.template_version.as_ref() == Some(&outputs.template_version));
    let unready = current.filter_map(|GroupInstance { id, .. }| match nodes.get(id) {
        None => Some(Wait::Join(id)),
        Some(false) => Some(Wait::Ready(id)),
        Some(true) => None,
    });
    (missing > 0).then_some(Wait::Launch(missing)).into_iter().chain(unready).collect()
}

/// Returns whether Traefik is enabled and has a worker to run on.
fn runs_traefik(Deployed { target, .. }: &Deployed, groups: &[Group]) -> Result<bool> {
    let has_worker = groups.iter().any(|group| group.active().is_some());
    let settings = target.file.addons(&target.cluster, addons::Facts::default()).settings;
    Ok(has_worker && addons::catalog(&settings)?.iter().any(|addon| addon.name == "traefik" && addon.enabled))
}

async fn wait_for_target(target: &Target, target_group: &str, timeout: Duration) -> Result<()> {
    let mut poll = Poll::new(Code::TargetUnhealthy, timeout).at_least(MIN_INTERVAL);
    let hint = format!(
        "check Traefik with `control-plane addons status`, and see \
         `aws elbv2 describe-target-health --target-group-arn {target_group}`"
    );
    loop {
        let health = target.aws.target_health(target_group).await?;
        if health.values().any(|state| state == "healthy") {
            return Ok(());
        }
        let details: Vec<String> = health.iter().map(|(id, state)| format!("{id} is {state}")).collect();
        let status = "waiting for a healthy target of the load balancer";
        poll.wait_for_each(status, &details).await.map_err(|error| error.hint(&hint))?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use control_plane_aws::Size;

    #[test]
    fn only_the_minimum_size_and_current_instances_are_awaited() {
        let instances = [
            ("ready", "InService", "2"),
            ("unready", "InService", "2"),
            ("new", "Pending", "2"),
            ("outdated", "InService", "1"),
            ("leaving", "Terminating:Wait", "2"),
        ];
        let instances = instances.map(|(id, lifecycle, version)| GroupInstance {
            id: id.into(),
            lifecycle: lifecycle.into(),
            template_version: Some(version.into()),
            protected: false,
        });
        let mut group =
            Group { size: Size { min: 4, max: 9, desired: 9 }, instances: instances.into(), ..Group::default() };
        let outputs = NodeGroupOutputs { group: String::new(), template_version: "2".into() };
        let nodes = [("ready".into(), true), ("unready".into(), false)].into();
        assert_eq!(waits(&group, &outputs, &nodes), [Wait::Ready("unready"), Wait::Join("new")]);
        group.size.min = 6;
        assert_eq!(waits(&group, &outputs, &nodes)[0], Wait::Launch(2));
    }
}
