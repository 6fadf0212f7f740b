//! The roles that add-ons assume through kube2iam. These add-ons run on controllers, so workers are not trusted.

use super::builder::Builder;
use crate::Error;
use crate::policy::{Statement, allow};
use crate::template::Resource;
use serde_json::json;

/// The EBS CSI driver sets this tag to `true` on the volumes and snapshots that it creates.
const EBS_CSI_TAG: &str = "ebs.csi.aws.com/cluster";

pub(crate) struct AddonRole {
    pub(crate) addon: &'static str,
    pub(crate) id: &'static str,
    /// Builds the role's policy. The second argument is the termination queue.
    permissions: fn(&Builder<'_>, &Resource) -> Vec<Statement>,
}

pub(crate) const ADDON_ROLES: [AddonRole; 3] = [
    AddonRole { addon: "cluster-autoscaler", id: "AutoscalerRole", permissions: |stack, _| autoscaler(stack) },
    AddonRole { addon: "ebs-csi", id: "EbsCsiRole", permissions: |stack, _| ebs_csi(stack) },
    AddonRole { addon: "node-termination-handler", id: "TerminationHandlerRole", permissions: termination_handler },
];

pub(super) fn add(stack: &mut Builder<'_>, queue: &Resource, controller_role: &Resource) -> Result<(), Error> {
    let trust = [allow(&["sts:AssumeRole"]).principal(json!({"AWS": controller_role.arn()}))];
    for role in ADDON_ROLES {
        let permissions = (role.permissions)(stack, queue);
        stack.role(role.id, "/services/", &trust, &permissions)?;
    }
    Ok(())
}

fn on_worker_groups(stack: &Builder<'_>, actions: &[&'static str]) -> Statement {
    let groups = stack.arn("autoscaling", "autoScalingGroup:*:autoScalingGroupName/*");
    allow(actions).on(groups).tagged(stack.names.agent_tags())
}

fn autoscaler(stack: &Builder<'_>) -> Vec<Statement> {
    let describe = allow(&[
        "autoscaling:DescribeAutoScalingGroups",
        "autoscaling:DescribeAutoScalingInstances",
        "autoscaling:DescribeLaunchConfigurations",
        "autoscaling:DescribeScalingActivities",
        "autoscaling:DescribeTags",
        "ec2:DescribeImages",
        "ec2:DescribeInstanceTypes",
        "ec2:DescribeLaunchTemplateVersions",
        "ec2:GetInstanceTypesFromInstanceRequirements",
    ]);
    let scale = ["autoscaling:SetDesiredCapacity", "autoscaling:TerminateInstanceInAutoScalingGroup"];
    vec![describe.on("*"), on_worker_groups(stack, &scale)]
}

fn termination_handler(stack: &Builder<'_>, queue: &Resource) -> Vec<Statement> {
    vec![
        allow(&["autoscaling:DescribeAutoScalingInstances", "autoscaling:DescribeTags", "ec2:DescribeInstances"])
            .on("*"),
        on_worker_groups(stack, &["autoscaling:CompleteLifecycleAction"]),
        allow(&["sqs:DeleteMessage", "sqs:ReceiveMessage"]).on(queue.arn()),
    ]
}

/// Limited to the driver's own volumes, because a snapshot of a controller's root volume contains the CA keys.
fn ebs_csi(stack: &Builder<'_>) -> Vec<Statement> {
    let (volumes, snapshots) = (stack.arn("ec2", "volume/*"), stack.names.arn("ec2", "", "snapshot/*"));
    let (volumes, snapshots) = (volumes.as_str(), snapshots.as_str());
    let existing = |actions: &[&'static str]| allow(actions).tagged([(EBS_CSI_TAG.into(), "true".into())]);
    let new = |action| allow(&[action]).when("StringEquals", &format!("aws:RequestTag/{EBS_CSI_TAG}"), "true");
    let creations = ["CreateSnapshot", "CreateVolume"];
    vec![
        allow(&[
            "ec2:DescribeAvailabilityZones",
            "ec2:DescribeInstanceTypes",
            "ec2:DescribeInstances",
            "ec2:DescribeSnapshots",
            "ec2:DescribeTags",
            "ec2:DescribeVolumeStatus",
            "ec2:DescribeVolumes",
            "ec2:DescribeVolumesModifications",
        ])
        .on("*"),
        new("ec2:CreateVolume").on(volumes),
        new("ec2:CreateSnapshot").on(snapshots),
        allow(&["ec2:CreateTags"]).on(volumes).on(snapshots).when("StringEquals", "ec2:CreateAction", creations),
        allow(&["ec2:AttachVolume", "ec2:DetachVolume"]).on(stack.arn("ec2", "instance/*")),
        existing(&[
            "ec2:AttachVolume",
            "ec2:CreateSnapshot",
            "ec2:DeleteVolume",
            "ec2:DetachVolume",
            "ec2:ModifyVolume",
        ])
        .on(volumes),
        existing(&["ec2:CreateVolume", "ec2:DeleteSnapshot"]).on(snapshots),
        existing(&["ec2:CreateTags", "ec2:DeleteTags"]).on(volumes).on(snapshots),
    ]
}
