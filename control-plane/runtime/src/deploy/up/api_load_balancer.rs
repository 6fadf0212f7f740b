//! Registers the missing targets of the API's load balancer, and [activates](crate::deploy::api_address) it.

use crate::code::Code;
use crate::deploy::api_address;
use crate::deploy::deployed::{Admin, Deployed};
use crate::deploy::maintenance::api_targets::{self, ApiTargets, TargetState};
use crate::deploy::poll::Poll;
use crate::support::progress;
use anyhow::Result;
use control_plane_aws::Group;
use control_plane_stack::{ApiLoadBalancerOutputs, Controller};
use futures_util::future::join_all;
use std::time::Duration;

#[derive(Default)]
pub struct Outcome {
    pub changes: usize,
    /// A line for the report of `up`.
    pub report: Option<String>,
}

/// Runs after the stack has been deployed. `groups` are the controllers'. `wait` limits the wait for healthy targets,
/// and is `None` if the API is not known to be ready.
pub async fn converge(deployed: &Deployed, admin: &Admin, groups: &[Group], wait: Option<Duration>) -> Result<Outcome> {
    let Some(balancer) = &deployed.features.api_load_balancer else { return Ok(Outcome::default()) };
    let mut changes = Box::pin(register_missing(deployed, balancer)).await?;

    if api_address::active_load_balancer(deployed).await?.is_none() {
        let zones = zones_without_name(deployed, admin, groups, &balancer.dns_name).await;
        if !zones.is_empty() {
            let report = format!(
                "The kubeconfigs will use the API load balancer once its name is in the certificates in {}. Next: \
                 `control-plane roll`, then `control-plane up` again",
                zones.join(", ")
            );
            return Ok(Outcome { changes, report: Some(report) });
        }

        progress::line("==> use the API load balancer in kubeconfigs");
        api_address::activate(&deployed.target, balancer).await?;
        changes += 1;
    }

    if let Some(timeout) = wait {
        Box::pin(wait_for_targets(deployed, balancer, groups, timeout)).await?;
    }
    Ok(Outcome { changes, report: Some(format!("The API load balancer is at {}", balancer.url)) })
}

/// Registers the targets that an interrupted roll has drained, which CloudFormation does not notice. Returns how many.
async fn register_missing(deployed: &Deployed, balancer: &ApiLoadBalancerOutputs) -> Result<usize> {
    let aws = &deployed.target.aws;
    let targets = ApiTargets::read(aws, balancer).await?;

    let mut count = 0;
    for Controller { address, .. } in &deployed.outputs.controllers {
        if targets.state(*address).is_registered() {
            continue;
        }

        progress::line(&format!("==> register {address} with the API load balancer"));
        let result = aws.register_target(&balancer.target_group_arn, *address).await;
        count += usize::from(api_targets::was_allowed(result)?);
    }
    Ok(count)
}

async fn zones_without_name(deployed: &Deployed, admin: &Admin, groups: &[Group], name: &str) -> Vec<String> {
    let controllers = &deployed.outputs.controllers;
    let served = join_all(controllers.iter().map(|controller| admin.serves_name(controller.address, name))).await;

    let mut zones = Vec::new();
    for (controller, serves_name) in controllers.iter().zip(served) {
        if !has_name(controller, serves_name, groups) {
            zones.push(controller.zone.clone());
        }
    }
    zones
}

/// The served certificate decides. A controller that serves none yet gets the name from the current launch template.
fn has_name(controller: &Controller, serves_name: Option<bool>, groups: &[Group]) -> bool {
    serves_name.unwrap_or_else(|| is_up_to_date(controller, groups))
}

fn is_up_to_date(controller: &Controller, groups: &[Group]) -> bool {
    groups.iter().any(|group| group.name == controller.group && !group.is_outdated())
}

/// Waits until at least one target is healthy, as are all that a roll would not replace anyway.
async fn wait_for_targets(
    deployed: &Deployed,
    balancer: &ApiLoadBalancerOutputs,
    groups: &[Group],
    timeout: Duration,
) -> Result<()> {
    let mut poll = Poll::new(Code::ApiTargetUnhealthy, timeout).at_least(Duration::from_secs(1));
    loop {
        let targets = ApiTargets::read(&deployed.target.aws, balancer).await?;
        let controllers = deployed.outputs.controllers.iter();
        let waiting: Vec<_> = controllers.filter(|one| targets.state(one.address) != TargetState::Healthy).collect();

        let is_awaited = |one: &&Controller| is_up_to_date(one, groups) && targets.state(one.address).is_registered();
        if targets.healthy_count() > 0 && !waiting.iter().any(is_awaited) {
            return Ok(());
        }

        let details: Vec<String> =
            waiting.iter().map(|one| format!("{} is {}", one.zone, targets.state(one.address))).collect();
        let status = "waiting for the targets of the API load balancer";
        poll.wait_for_each(status, &details).await.map_err(|error| error.hint(targets.hint()))?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::deploy::kubeconfig::tests::controller;
    use control_plane_aws::GroupInstance;

    #[test]
    fn the_launch_template_counts_only_if_no_certificate_is_served() {
        let running = |version: &str| {
            let instance = GroupInstance {
                id: "i-1".into(),
                lifecycle: "InService".into(),
                template_version: Some(version.into()),
                protected: false,
            };
            [Group { template_version: Some("new".into()), instances: vec![instance], ..Group::default() }]
        };
        let controller = &controller(true);

        assert!(has_name(controller, Some(true), &running("old")));
        assert!(!has_name(controller, Some(false), &running("new")));
        assert!(has_name(controller, None, &running("new")));
        assert!(!has_name(controller, None, &running("old")));
        assert!(!has_name(controller, None, &[]));
    }
}
