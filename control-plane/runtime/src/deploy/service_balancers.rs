//! The load balancers of Services, as the operator's commands see them.

use crate::code::Code;
use crate::deploy::deployed::{Deployed, Target};
use crate::support::target_bindings;
use anyhow::Result;
use control_plane_aws::{Aws, AwsError, ServiceResource, ServiceResourceKind};
use control_plane_stack::Outputs;
use e2d_terminal::exit::Exit;
use kube::Client;
use std::collections::BTreeMap;

pub(crate) const LOGS: &str = "kubectl logs -n kube-system -l k8s-app=aws-load-balancer-controller";

/// The target group of one port of a Service.
#[derive(Clone, Debug, Default)]
pub(crate) struct ServiceTargets {
    /// `NAMESPACE/NAME`.
    pub(crate) service: String,
    /// The state of each target, by instance ID or Pod address.
    pub(crate) states: BTreeMap<String, String>,
    /// Whether only the Nodes with certain labels are targets.
    pub(crate) has_node_selector: bool,
}

impl ServiceTargets {
    pub(crate) fn healthy(&self) -> impl Iterator<Item = &String> {
        self.states.iter().filter(|(_, state)| *state == "healthy").map(|(target, _)| target)
    }
}

/// Returns whether the stack was deployed with `load_balancer_services`.
pub(crate) fn is_deployed(outputs: &Outputs) -> bool {
    outputs.addon_role_arns.contains_key("aws-load-balancer-controller")
}

pub(crate) async fn resources(target: &Target) -> Result<Vec<ServiceResource>, AwsError> {
    Box::pin(target.aws.service_resources(&target.names.stack())).await
}

/// Reads the target groups of all Services, or of those in `namespace`. One that no longer exists has no targets.
pub(crate) async fn targets(aws: &Aws, client: &Client, namespace: Option<&str>) -> Result<Vec<ServiceTargets>> {
    let mut bindings = Box::pin(target_bindings::list(client)).await?;
    bindings.retain(|binding| namespace.is_none_or(|namespace| binding.namespace == namespace));

    let mut groups = Vec::new();
    for binding in bindings {
        let states = match Box::pin(aws.target_health(&binding.target_group_arn)).await {
            Err(error) if error.is("TargetGroupNotFound") => BTreeMap::new(),
            states => states?,
        };
        let service = format!("{}/{}", binding.namespace, binding.service);
        groups.push(ServiceTargets { service, states, has_node_selector: binding.has_node_selector });
    }
    Ok(groups)
}

/// Refuses to turn `load_balancer_services` off while there are load balancers, whose targets nothing would update.
pub(crate) async fn check_removal(Deployed { target, outputs, .. }: &Deployed) -> Result<()> {
    let is_turned_off = is_deployed(outputs) && !target.cluster.load_balancer_services;
    if !is_turned_off {
        return Ok(());
    }

    let remaining = resources(target).await?;
    if remaining.is_empty() {
        return Ok(());
    }

    let message = format!("cannot turn off `load_balancer_services` while these exist:{}", list(&remaining));
    let hint = "delete those Services or change their type, with deletion protection off; if they are gone, \
                `control-plane doctor` has the commands that delete the rest";
    Err(Code::ChangeRefused.error(message).hint(hint).exit(Exit::BadConfiguration).into())
}

/// Says what a paused cluster still pays for.
pub async fn cost_note(Deployed { target, outputs, .. }: &Deployed) -> Option<String> {
    const NOTE: &str = "the load balancers of Services keep their addresses during a pause, and AWS charges for them";
    if !is_deployed(outputs) {
        return None;
    }

    let mut balancers = match resources(target).await {
        Ok(resources) => resources,
        Err(error) => return Some(format!("{NOTE}; cannot list them: {error}")),
    };
    balancers.retain(|resource| resource.kind == ServiceResourceKind::LoadBalancer);
    (!balancers.is_empty()).then(|| format!("{NOTE}:{}", list(&balancers)))
}

/// Puts each resource on a new, indented line.
pub(crate) fn list(resources: &[ServiceResource]) -> String {
    let lines: Vec<String> = resources.iter().map(|resource| format!("\n  {resource}")).collect();
    lines.concat()
}
