//! The roles that add-ons assume, by web identity or through kube2iam. These add-ons run on controllers, so workers are
//! not trusted.

use super::builder::Builder;
use super::service_balancers;
use crate::policy::{Statement, allow, allow_on_instances};
use crate::template::Resource;
use crate::{Error, Issuer};
use serde_json::json;

/// The `aud` claim of the tokens that Pods present to STS.
pub(super) const AUDIENCE: &str = "sts.amazonaws.com";
/// The EBS CSI driver sets this tag to `true` on the volumes and snapshots that it creates.
const EBS_CSI_TAG: &str = "ebs.csi.aws.com/cluster";
/// The driver of any cluster sets one of these tags on the volumes and snapshots that it creates.
const EBS_CSI_NAME_TAGS: [&str; 2] = ["CSIVolumeName", "CSIVolumeSnapshotName"];

pub(crate) struct AddonRole {
    pub(crate) addon: &'static str,
    pub(crate) id: &'static str,
    /// The add-on's service account in `kube-system`.
    service_account: &'static str,
    /// Builds the role's policy. The second argument is the termination queue.
    permissions: fn(&Builder<'_>, &Resource) -> Vec<Statement>,
}

pub(crate) const ADDON_ROLES: [AddonRole; 3] = [
    AddonRole {
        addon: "cluster-autoscaler",
        id: "AutoscalerRole",
        service_account: "cluster-autoscaler",
        permissions: |stack, _| autoscaler(stack),
    },
    AddonRole {
        addon: "ebs-csi",
        id: "EbsCsiRole",
        service_account: "ebs-csi-controller",
        permissions: |stack, _| [ebs_csi(stack), ebs_encryption(stack)].concat(),
    },
    AddonRole {
        addon: "node-termination-handler",
        id: "TerminationHandlerRole",
        service_account: "aws-node-termination-handler",
        permissions: termination_handler,
    },
];

/// Exists only with `load_balancer_services`.
pub(crate) const LOAD_BALANCER_ROLE: AddonRole = AddonRole {
    addon: "aws-load-balancer-controller",
    id: "LoadBalancerControllerRole",
    service_account: "aws-load-balancer-controller",
    permissions: |stack, _| service_balancers::permissions(stack),
};

/// Adds the roles. `provider` is the IAM OIDC provider of the cluster's issuer. kube2iam uses the controller role,
/// which is trusted until the add-ons have moved to that issuer.
pub(super) fn add(
    stack: &mut Builder<'_>,
    queue: &Resource,
    controller_role: &Resource,
    provider: Option<&Resource>,
) -> Result<(), Error> {
    let features = stack.features;
    let kube2iam = allow(&["sts:AssumeRole"]).principal(json!({"AWS": controller_role.arn()}));
    let optional_role = features.load_balancer_services.then_some(LOAD_BALANCER_ROLE);
    for role in ADDON_ROLES.into_iter().chain(optional_role) {
        let mut trust = Vec::new();
        if features.active_issuer().is_none() {
            trust.push(kube2iam.clone());
        }
        if let Some((provider, issuer)) = provider.zip(features.issuer.as_ref()) {
            trust.push(trust_service_account(provider, issuer, role.service_account));
        }
        let permissions = (role.permissions)(stack, queue);
        stack.role(role.id, "/services/", &trust, &permissions)?;
    }
    Ok(())
}

fn trust_service_account(provider: &Resource, Issuer { host, .. }: &Issuer, name: &str) -> Statement {
    allow(&["sts:AssumeRoleWithWebIdentity"])
        .principal(json!({"Federated": provider.reference()}))
        .when("StringEquals", &format!("{host}:aud"), AUDIENCE)
        .when("StringEquals", &format!("{host}:sub"), format!("system:serviceaccount:kube-system:{name}"))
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

/// The driver's cluster-scoped policy (`AmazonEBSCSIDriverEKSClusterScopedPolicy`), keyed on the tags that the add-on
/// passes as `--extra-tags`. Other volumes are off limits: a controller's root volume contains the CA keys.
fn ebs_csi(stack: &Builder<'_>) -> Vec<Statement> {
    let Builder { names, facts, .. } = stack;
    let volume_arns = stack.arn("ec2", "volume/*");
    let snapshot_arns = names.arn("ec2", "", "snapshot/*");
    let volumes = volume_arns.as_str();
    let snapshots = snapshot_arns.as_str();
    let cluster_tag = names.tag("group");
    let environment_tag = names.tag("sysenv");

    let create_tagged = |actions: &[&'static str]| {
        allow(actions).setting_tag(EBS_CSI_TAG, "true").setting_tag(&cluster_tag, &names.cluster)
    };
    let creations = ["CopyVolumes", "CreateSnapshot", "CreateVolume"];
    let mut permissions = vec![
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
        create_tagged(&["ec2:CopyVolumes", "ec2:CreateVolume"]).on(volumes),
        // The driver learns a zone's IOPS limit from a dry run with only this tag. If that is denied, it caps IOPS at
        // its built-in limits.
        allow(&["ec2:CreateVolume"]).setting_tag("CSIVolumeName", "IopsLimitDryRun").on(volumes),
        create_tagged(&["ec2:CreateSnapshot"]).on(snapshots),
        allow(&["ec2:CreateTags"]).on(volumes).on(snapshots).when("StringEquals", "ec2:CreateAction", creations),
    ];
    let nodes = [names.controller_tags(), names.agent_tags()];
    permissions.extend(allow_on_instances(&["ec2:AttachVolume", "ec2:DetachVolume"], names, &facts.account_id, &nodes));

    // These tags decide which cluster may use a volume, so the driver must not change them after its creation.
    let ownership_tags =
        [&[EBS_CSI_TAG, cluster_tag.as_str(), environment_tag.as_str()][..], &EBS_CSI_NAME_TAGS].concat();
    let changes = [
        allow(&[
            "ec2:AttachVolume",
            "ec2:CopyVolumes",
            "ec2:CreateSnapshot",
            "ec2:DeleteVolume",
            "ec2:DetachVolume",
            "ec2:ModifyVolume",
        ])
        .on(volumes),
        allow(&["ec2:CreateVolume", "ec2:DeleteSnapshot", "ec2:EnableFastSnapshotRestores", "ec2:LockSnapshot"])
            .on(snapshots),
        // DeleteTags without keys deletes all tags.
        allow(&["ec2:CreateTags", "ec2:DeleteTags"])
            .on(volumes)
            .on(snapshots)
            .when("Null", "aws:TagKeys", "false")
            .when("ForAllValues:StringNotEquals", "aws:TagKeys", ownership_tags),
    ];

    // Each change is allowed twice: on what this cluster created, and on what the operator imported.
    for change in changes {
        let change = change.tagged([(EBS_CSI_TAG.into(), "true".into())]);
        let created_here = change.clone().tagged([(cluster_tag.clone(), names.cluster.clone())]);
        // A statically provisioned volume has the driver's tag, which the operator adds, but no name tag.
        let imported = EBS_CSI_NAME_TAGS
            .iter()
            .fold(change, |change, tag| change.when("Null", &format!("aws:ResourceTag/{tag}"), "true"));
        permissions.extend([created_here.tagged_if_present(&environment_tag, &names.environment), imported]);
    }
    permissions
}

/// Lets EBS use a customer-managed key, which may be in another account, on the driver's behalf. The driver cannot call
/// KMS itself, so it cannot decrypt the cluster's secrets.
fn ebs_encryption(stack: &Builder<'_>) -> Vec<Statement> {
    // The wildcard covers the China regions' suffix.
    let ec2 = format!("ec2.{}.amazonaws.com*", stack.names.region);
    let through_ec2 = |actions: &[&'static str]| {
        allow(actions).on(stack.names.arn("kms", "*", "key/*")).when("StringLike", "kms:ViaService", &ec2)
    };
    vec![
        through_ec2(&["kms:Decrypt", "kms:DescribeKey", "kms:GenerateDataKeyWithoutPlaintext", "kms:ReEncrypt*"]),
        through_ec2(&["kms:CreateGrant"]).when("Bool", "kms:GrantIsForAWSResource", "true"),
    ]
}
