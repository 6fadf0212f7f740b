//! Decides what `down` deletes. Pure.

use crate::code::Code;
use crate::deploy::cloudformation::{Layer, StackState};
use crate::deploy::operation::{Phase, Record};
use crate::error::Coded;
use control_plane_aws::{
    AwsError, Group, GroupMember, GroupReference, ServiceResource, ServiceResourceKind, Size, Stack,
};
use e2d_terminal::exit::Exit;
use std::collections::BTreeSet;

/// What happens to the cluster's data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    Snapshot,
    SkipSnapshot,
    DeleteBackups,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Observed {
    pub(super) region: String,
    pub(super) stacks: [Option<Stack>; 3],
    pub(super) issuer: Option<Stack>,
    /// The bucket name that the cluster file selects.
    pub(super) bucket: String,
    /// Whether that bucket exists and belongs to the backups stack.
    pub(super) has_bucket: bool,
    pub(super) has_artifacts: bool,
    /// Names of the output parameters to delete.
    pub(super) published: Vec<String>,
    /// Names of the parameters with the checksums of Kubernetes releases.
    pub(super) releases: Vec<String>,
    /// The controllers' groups.
    pub(super) groups: Vec<Group>,
    pub(super) node_groups: Vec<Group>,
    /// Interfaces in the stack's security groups that the stack did not create.
    pub(super) interfaces: Vec<GroupMember>,
    /// The rules of other security groups that name the stack's.
    pub(super) references: Vec<GroupReference>,
    pub(super) references_denied: Option<AwsError>,
    /// Whether a load balancer controller runs, which may still add to `service_resources`.
    pub(super) has_balancer_controller: bool,
    pub(super) service_resources: Vec<ServiceResource>,
    /// The load balancers among them that have deletion protection.
    pub(super) protected_balancers: Vec<ServiceResource>,
    pub(super) record: Record,
}

/// One idempotent change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    FinalSnapshot,
    MarkStopping,
    StopWorkers,
    StopControllers,
    RemoveRoutes,
    DeletePodInterfaces,
    /// Deletes the load balancers and target groups of Services.
    DeleteServiceBalancers,
    DeleteStack(Layer),
    /// Comes after the stack, whose security groups have rules that name one of these.
    DeleteServiceSecurityGroups,
    ResetRecord,
    UnpublishOutputs,
    DeleteArtifacts,
    EmptyIssuerBucket,
    DeleteReleases,
    DeleteBackups,
    DeleteSecrets,
    DeleteKey,
    /// Deletes the operation record, and then the bucket and its stack if no other cluster uses them.
    ReleaseBucket,
}

impl Action {
    /// Returns those of the resources that this action deletes.
    pub(super) fn select(self, resources: &[ServiceResource]) -> Vec<ServiceResource> {
        let selected = resources.iter().filter(|resource| match resource.kind {
            ServiceResourceKind::SecurityGroup => self == Self::DeleteServiceSecurityGroups,
            _ => self == Self::DeleteServiceBalancers,
        });
        selected.cloned().collect()
    }
}

impl Observed {
    pub(super) fn stack(&self, layer: Layer) -> Option<&Stack> {
        if layer == Layer::Issuer { self.issuer.as_ref() } else { self.stacks[layer as usize].as_ref() }
    }

    pub(super) fn output(&self, layer: Layer, key: &str) -> Option<&String> {
        self.stack(layer)?.outputs.get(key)
    }

    /// Returns for how long the bucket locks each new object. `None` without Object Lock.
    pub(super) fn lock_days(&self) -> Option<u32> {
        self.output(Layer::Backups, "LockDays")?.parse().ok()
    }
}

/// Returns whether the VPC CNI created an interface.
pub(super) fn is_pod_interface(interface: &GroupMember) -> bool {
    interface.description.starts_with("aws-K8S-")
}

pub(super) fn plan(observed: &Observed, mode: Mode) -> Result<Vec<Action>, Coded> {
    let mut actions = stop(observed, mode);
    actions.extend(for_services(observed, Action::DeleteServiceBalancers));
    if let Some(stack) = observed.stack(Layer::Controllers) {
        actions.extend((!stack.outputs.is_empty()).then_some(Action::RemoveRoutes));
        actions.extend((StackState::of(Some(stack)) != StackState::Draft).then_some(Action::DeletePodInterfaces));
        actions.push(Action::DeleteStack(Layer::Controllers));
    }
    actions.extend(for_services(observed, Action::DeleteServiceSecurityGroups));

    let is_recorded = actions.contains(&Action::MarkStopping) || observed.record.started;
    actions.extend(is_recorded.then_some(Action::ResetRecord));
    actions.extend((!observed.published.is_empty()).then_some(Action::UnpublishOutputs));
    actions.extend(observed.has_artifacts.then_some(Action::DeleteArtifacts));
    if mode == Mode::DeleteBackups {
        actions.extend(purge(observed));
    }

    check_stacks(observed, mode)?;
    check_lock(observed, mode)?;
    check_balancers(observed)?;
    check_interfaces(observed)?;
    check_references(observed)?;
    Ok(actions)
}

fn for_services(observed: &Observed, action: Action) -> Option<Action> {
    let may_have_work = observed.has_balancer_controller || !action.select(&observed.service_resources).is_empty();
    may_have_work.then_some(action)
}

fn stop(Observed { groups, node_groups, record, has_bucket, .. }: &Observed, mode: Mode) -> Vec<Action> {
    let scaled_up = groups.iter().filter(|group| group.size.desired > 0).count();
    let has_instances = groups.iter().any(|group| !group.instances.is_empty());
    // An interrupted run that had begun to stop controllers is past the snapshot, and may have left no quorum for another.
    let is_stopping = scaled_up < groups.len() && record.pause.as_ref().is_some_and(|one| one.phase == Phase::Stopping);
    let mut actions = Vec::new();
    let has_capacity = node_groups.iter().any(|group| group.size != Size::ZERO);
    if (scaled_up > 0 || has_capacity) && !is_stopping {
        actions.extend((mode == Mode::Snapshot && scaled_up > 0 && has_instances).then_some(Action::FinalSnapshot));
        actions.extend(has_bucket.then_some(Action::MarkStopping));
    }
    let has_workers = node_groups.iter().any(|group| !group.instances.is_empty());
    actions.extend((has_capacity || has_workers).then_some(Action::StopWorkers));
    actions.extend((scaled_up > 0 || has_instances).then_some(Action::StopControllers));
    actions
}

/// Returns the actions of `--delete-backups`. Deletes the backups before the keys that decrypt them.
fn purge(observed: &Observed) -> Vec<Action> {
    let mut actions = Vec::new();
    if let Some(issuer) = &observed.issuer {
        actions.extend((StackState::of(Some(issuer)) != StackState::Draft).then_some(Action::EmptyIssuerBucket));
        actions.push(Action::DeleteStack(Layer::Issuer));
    }
    actions.extend((!observed.releases.is_empty()).then_some(Action::DeleteReleases));
    actions.extend(observed.has_bucket.then_some(Action::DeleteBackups));
    // If the key stack has no KMS key, secrets at the same path belong to another tool, such as the Pulumi module.
    if observed.output(Layer::Key, "KeyArn").is_some() {
        actions.extend([Action::DeleteSecrets, Action::DeleteKey]);
    }
    actions.extend(observed.stack(Layer::Key).map(|_| Action::DeleteStack(Layer::Key)));
    let last = if observed.has_bucket { Action::ReleaseBucket } else { Action::DeleteStack(Layer::Backups) };
    actions.extend(observed.stack(Layer::Backups).map(|_| last));
    actions
}

fn check_stacks(observed: &Observed, mode: Mode) -> Result<(), Coded> {
    if let Some(actual) = observed.output(Layer::Backups, "Bucket").filter(|actual| **actual != observed.bucket) {
        let message = format!("the backups are in bucket {actual}, but the cluster file selects {}", observed.bucket);
        let error = Code::BucketNotManaged.error(message).hint(format!("set `backups_bucket: {actual}`"));
        return Err(error.exit(Exit::BadConfiguration));
    }
    let layers = Layer::ALL.into_iter().chain([Layer::Issuer]);
    let affected = layers.filter(|layer| mode == Mode::DeleteBackups || *layer == Layer::Controllers);
    let Some(Stack { name, .. }) = affected.filter_map(|layer| observed.stack(layer)).find(|one| one.is_protected)
    else {
        return Ok(());
    };
    Err(Code::StackProtected.error(format!("stack {name} has termination protection")).hint(format!(
        "run `aws cloudformation update-termination-protection --no-enable-termination-protection --stack-name {name}`"
    )))
}

/// The deletion would fail only after the controllers are gone, and without a final snapshot.
fn check_lock(observed: &Observed, mode: Mode) -> Result<(), Coded> {
    let Some(days @ 1..) = observed.lock_days().filter(|_| mode == Mode::DeleteBackups) else { return Ok(()) };

    let message = format!("Object Lock keeps each backup in {} for {days} days", observed.bucket);
    Err(Code::BackupsLocked.error(message).hint(format!(
        "nothing was deleted; set `backup_lock.days` to 0, run `control-plane up` and `control-plane down`, and repeat \
         this command after {days} days"
    )))
}

fn check_balancers(Observed { protected_balancers, region, .. }: &Observed) -> Result<(), Coded> {
    let Some(balancer) = protected_balancers.first() else { return Ok(()) };

    Err(Code::StackProtected.error(format!("{balancer} has deletion protection")).hint(format!(
        "set deletion_protection.enabled=false in the Service's annotation \
         service.beta.kubernetes.io/aws-load-balancer-attributes; without the Service or a running cluster, run `aws \
         elbv2 modify-load-balancer-attributes --region {region} --load-balancer-arn {} --attributes \
         Key=deletion_protection.enabled,Value=false`",
        balancer.id
    )))
}

/// CloudFormation cannot delete a security group that is in use, and would find out only after the controllers are gone.
fn check_interfaces(Observed { groups, node_groups, interfaces, .. }: &Observed) -> Result<(), Coded> {
    let is_own =
        |id: &String| groups.iter().chain(node_groups).flat_map(|group| &group.instances).any(|one| one.id == *id);
    let users: BTreeSet<&str> = (interfaces.iter())
        .filter(|one| !one.instance.as_ref().map_or_else(|| is_pod_interface(one), is_own))
        .map(|one| one.instance.as_deref().unwrap_or(&one.id))
        .collect();
    if users.is_empty() {
        return Ok(());
    }
    let message = format!("the cluster's security groups are still used by {}", Vec::from_iter(users).join(", "));
    Err(Code::SecurityGroupInUse.error(message).hint(
        "remove these first; `control-plane pause` drains the node groups and scales them to 0. Nothing was deleted",
    ))
}

/// EC2 also refuses to delete a security group that a rule of another group names.
fn check_references(Observed { references, region, .. }: &Observed) -> Result<(), Coded> {
    if references.is_empty() {
        return Ok(());
    }

    let mut message = vec!["rules of other security groups prevent the deletion of the cluster's:".to_owned()];
    let mut hint = vec!["nothing was deleted. Remove these rules, then run `control-plane down` again:".to_owned()];
    for GroupReference { rule_id, is_egress, group_id, group_name, referenced_group_id, .. } in references {
        let direction = if *is_egress { "egress" } else { "ingress" };
        message.push(format!("{direction} rule {rule_id} of {group_id} ({group_name}) names {referenced_group_id}"));
        hint.push(format!(
            "aws ec2 revoke-security-group-{direction} --region {region} --group-id {group_id} \
             --security-group-rule-ids {rule_id}"
        ));
    }
    Err(Code::SecurityGroupInUse.error(message.join("\n  ")).hint(hint.join("\n  ")))
}

#[cfg(test)]
mod tests;
