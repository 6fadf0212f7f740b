//! Reads what exists of a cluster. Uses stack resources instead of outputs, which a failed stack lacks.

use super::plan::{Action, Observed};
use crate::deploy::cloudformation::{GROUP, INTERFACE, Layer, SECURITY_GROUP, StackClient, StackState, physical_ids};
use crate::deploy::deployed::Target;
use crate::deploy::{outputs, service_balancers};
use anyhow::Result;
use control_plane_aws::{Aws, ErrorKind, GroupMember, ServiceResourceKind, StackResource};
use control_plane_stack::{Outputs, is_node_group};
use std::time::Duration;

const LOAD_BALANCER: &str = "AWS::ElasticLoadBalancingV2::LoadBalancer";

/// Reads what exists of the cluster, so that `down` can plan its deletion. Waits up to `timeout` for each stack that
/// has an operation in progress.
pub(super) async fn observe(target: &Target, timeout: Duration) -> Result<Observed> {
    let Target { aws, names, account, .. } = target;
    let mut observed = Observed { bucket: target.bucket(), region: names.region.clone(), ..Observed::default() };

    for layer in Layer::ALL {
        observed.stacks[layer as usize] = StackClient::new(target, layer, timeout).wait_until_settled().await?;
    }
    observed.issuer = StackClient::new(target, Layer::Issuer, timeout).wait_until_settled().await?;

    // A bucket of that name is left alone unless it belongs to the backups stack.
    let stack_has_bucket = observed.output(Layer::Backups, "Bucket") == Some(&observed.bucket);
    observed.has_bucket = stack_has_bucket && aws.bucket_exists(&observed.bucket, account).await?;
    if observed.has_bucket {
        observed.has_artifacts = aws.has_objects(&observed.bucket, &names.artifact_prefix()).await?;
        observed.record = target.operations().read().await?.record;
    }

    // The Parameter Store entries: stack outputs, and checksums of Kubernetes releases.
    observed.published = outputs::disposable(target).await?;
    observed.releases = aws.parameters(&format!("{}/releases", names.secrets_path())).await?.into_keys().collect();

    Box::pin(read_service_resources(target, &mut observed)).await?;

    // A draft is a stack whose first change set was never executed.
    let has_resources =
        !matches!(StackState::of(observed.stack(Layer::Controllers)), StackState::Absent | StackState::Draft);
    if has_resources {
        let resources = aws.stack_resources(&names.stack()).await?;
        let (workers, others): (Vec<_>, Vec<_>) =
            resources.iter().cloned().partition(|one| is_node_group(&one.logical_id));
        // The Auto Scaling groups that are not node groups are the controllers'.
        observed.groups = aws.groups(&physical_ids(&others, GROUP)).await?;
        observed.node_groups = aws.groups(&physical_ids(&workers, GROUP)).await?;
        observed.interfaces = unmanaged_interfaces(aws, &resources).await?;

        let of_services = Action::DeleteServiceSecurityGroups.select(&observed.service_resources);
        let mut security_groups = physical_ids(&resources, SECURITY_GROUP);
        security_groups.extend(of_services.into_iter().map(|group| group.id));
        match Box::pin(aws.security_group_references(&security_groups)).await {
            Err(error) if error.kind == ErrorKind::Denied => observed.references_denied = Some(error),
            references => observed.references = references?,
        }
    }

    Ok(observed)
}

/// Reads nothing for a cluster without `load_balancer_services`, whose operator may lack the permissions.
async fn read_service_resources(target: &Target, observed: &mut Observed) -> Result<()> {
    let outputs = observed.stack(Layer::Controllers).and_then(|stack| Outputs::parse(&stack.outputs).ok());
    observed.has_balancer_controller = outputs.as_ref().is_some_and(service_balancers::is_deployed);
    if !observed.has_balancer_controller && !target.cluster.load_balancer_services {
        return Ok(());
    }

    observed.service_resources = service_balancers::resources(target).await?;
    for resource in &observed.service_resources {
        let is_balancer = resource.kind == ServiceResourceKind::LoadBalancer;
        if is_balancer && target.aws.is_load_balancer_protected(&resource.id).await? {
            observed.protected_balancers.push(resource.clone());
        }
    }
    Ok(())
}

/// Lists the interfaces in a stack's security groups that neither the stack nor its load balancer created.
pub(super) async fn unmanaged_interfaces(aws: &Aws, resources: &[StackResource]) -> Result<Vec<GroupMember>> {
    let (managed, mut interfaces) = (physical_ids(resources, INTERFACE), Vec::new());
    for group in physical_ids(resources, SECURITY_GROUP) {
        interfaces.extend(aws.security_group_members(&group).await?);
    }
    interfaces
        .retain(|interface| !managed.contains(&interface.id) && !is_load_balancer_interface(interface, resources));
    Ok(interfaces)
}

/// Also matches a deleted load balancer, whose interfaces remain for a few minutes.
fn is_load_balancer_interface(interface: &GroupMember, resources: &[StackResource]) -> bool {
    // The description is `ELB app/NAME/ID`, and the ARN ends with `:loadbalancer/app/NAME/ID`.
    let Some(path) = interface.description.strip_prefix("ELB ") else { return false };
    resources.iter().any(|one| one.kind == LOAD_BALANCER && one.physical_id.ends_with(&format!(":loadbalancer/{path}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_interfaces_of_the_stacks_load_balancer_are_its_own() {
        let physical_id = "arn:aws:elasticloadbalancing:us-east-1:123456789012:loadbalancer/app/own/1".into();
        let resources = [StackResource { kind: LOAD_BALANCER.into(), physical_id, ..StackResource::default() }];
        let is_own = ["ELB app/own/1", "ELB app/other/1", ""].map(|description| {
            is_load_balancer_interface(
                &GroupMember { description: description.into(), ..GroupMember::default() },
                &resources,
            )
        });
        assert_eq!(is_own, [true, false, false]);
    }
}
