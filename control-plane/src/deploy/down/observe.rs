//! Reads what exists of a cluster. Uses stack resources instead of outputs, which a failed stack lacks.

use super::plan::Observed;
use crate::deploy::cloudformation::{GROUP, INTERFACE, Layer, SECURITY_GROUP, StackClient, StackState, physical_ids};
use crate::deploy::deployed::Target;
use crate::deploy::outputs;
use anyhow::Result;
use control_plane_aws::{Aws, GroupMember, StackResource};
use std::time::Duration;

/// Waits for stack operations in progress, then reads the account.
pub(super) async fn observe(target: &Target, timeout: Duration) -> Result<Observed> {
    let Target { aws, names, account, .. } = target;
    let mut observed = Observed { bucket: target.bucket(), ..Observed::default() };
    for layer in Layer::ALL {
        observed.stacks[layer as usize] = StackClient::new(target, layer, timeout).wait_until_settled().await?;
    }
    observed.has_bucket = observed.output(Layer::Backups, "Bucket") == Some(&observed.bucket)
        && aws.bucket_exists(&observed.bucket, account).await?;
    if observed.has_bucket {
        observed.has_artifacts = aws.has_objects(&observed.bucket, &names.artifact_prefix()).await?;
        observed.record = target.operations().read().await?.record;
    }
    observed.published = outputs::disposable(target).await?;
    if !matches!(StackState::of(observed.stack(Layer::Controllers)), StackState::Absent | StackState::Draft) {
        let resources = aws.stack_resources(&names.stack()).await?;
        observed.groups = aws.groups(&physical_ids(&resources, GROUP)).await?;
        observed.interfaces = unmanaged_interfaces(aws, &resources).await?;
    }
    Ok(observed)
}

/// Lists the interfaces in a stack's security groups that the stack did not create.
pub(super) async fn unmanaged_interfaces(aws: &Aws, resources: &[StackResource]) -> Result<Vec<GroupMember>> {
    let (managed, mut interfaces) = (physical_ids(resources, INTERFACE), Vec::new());
    for group in physical_ids(resources, SECURITY_GROUP) {
        interfaces.extend(aws.security_group_members(&group).await?);
    }
    interfaces.retain(|interface| !managed.contains(&interface.id));
    Ok(interfaces)
}
