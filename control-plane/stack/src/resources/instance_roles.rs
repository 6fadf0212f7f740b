//! The instance roles of controllers, workers and advertisers.

use super::builder::Builder;
use super::node_groups::id_suffix;
use crate::names::{CREATED_BY, SERVICE};
use crate::policy::{Statement, allow, allow_on_instances, deny};
use crate::template::Resource;
use crate::{Error, Names, NodeGroup, Subnet};
use serde_json::json;
use std::collections::BTreeMap;

const READ_PARAMETERS: &[&str] = &["ssm:GetParameter", "ssm:GetParameters"];
/// What the VPC CNI does to existing ENIs.
const CHANGE_INTERFACES: &[&str] = &[
    "ec2:AssignPrivateIpAddresses",
    "ec2:AttachNetworkInterface",
    "ec2:DeleteNetworkInterface",
    "ec2:DetachNetworkInterface",
    "ec2:ModifyNetworkInterfaceAttribute",
    "ec2:UnassignPrivateIpAddresses",
];
/// The VPC CNI sets this tag to the cluster's name on all ENIs of its node.
const CNI_CLUSTER_TAG: &str = "cluster.k8s.amazonaws.com/name";
/// What the SSM agent needs for sessions. The managed policy `AmazonSSMManagedInstanceCore` also reads every parameter.
const SESSION_MANAGER: &[&str] = &[
    "ssm:UpdateInstanceInformation",
    "ssmmessages:CreateControlChannel",
    "ssmmessages:CreateDataChannel",
    "ssmmessages:OpenControlChannel",
    "ssmmessages:OpenDataChannel",
];

/// Returns the role and its instance profile.
pub(super) fn add_controller(stack: &mut Builder<'_>, subnets: &[Subnet]) -> Result<(Resource, Resource), Error> {
    let datadog = datadog(stack, &["DD_API_KEY", "DD_APP_KEY"]);
    let cni = vpc_cni(stack, stack.names.controller_tags());
    let stores = [backups(stack.names, &stack.facts.account_id), other_stores(stack)].concat();
    let permissions = [node(stack), cni, secrets(stack), stores, lifecycle(stack, subnets), routes(stack), datadog];
    let mut permissions = permissions.concat();

    // The node controller deletes the bindings of target groups that no longer exist.
    if stack.features.load_balancer_services {
        permissions.push(allow(&["elasticloadbalancing:DescribeTargetGroups"]).on("*"));
    }
    add_profile(stack, "Controller", &permissions)
}

/// Returns the workers' instance profile.
pub(super) fn add_worker(stack: &mut Builder<'_>, bootstrap_role: &Resource) -> Result<Resource, Error> {
    let permissions = worker(stack, bootstrap_role);
    let (_, profile) = add_profile(stack, "Worker", &permissions)?;
    stack.template.output("WorkerInstanceProfileArn", profile.arn());
    Ok(profile)
}

/// Returns the instance profile of a node group that needs a role of its own.
pub(super) fn add_node_group(
    stack: &mut Builder<'_>,
    group: &NodeGroup,
    bootstrap_role: &Resource,
) -> Result<Option<Resource>, Error> {
    let has_policies = !group.iam_policies.is_empty();
    if !has_policies && !stack.features.groups_with_role.contains(&group.name) {
        return Ok(None);
    }

    // A broad policy, such as `AmazonS3FullAccess`, must not reveal the CA keys or change the backups.
    let mut permissions = worker(stack, bootstrap_role);
    let account = &stack.facts.account_id;
    for names in std::iter::once(stack.names).chain(&stack.features.replica) {
        let bucket = names.bucket_arn(account);
        let keys = deny(&["kms:*"]).on(names.arn("kms", account, "key/*"));
        permissions.push(keys.when("ForAnyValue:StringEquals", "kms:ResourceAliases", names.key_alias()));
        permissions.push(deny(&["s3:Delete*", "s3:Put*"]).on(format!("{bucket}/*")).on(bucket));
    }

    let (role, profile) = add_profile(stack, &group_role_prefix(group), &permissions)?;
    if has_policies {
        stack.template.set_property(&role, "ManagedPolicyArns", json!(group.iam_policies));
    }
    Ok(Some(profile))
}

/// Starts the logical IDs of a node group's own role and instance profile.
pub(crate) fn group_role_prefix(group: &NodeGroup) -> String {
    format!("Workers{}", id_suffix(&group.name))
}

fn worker(stack: &Builder<'_>, bootstrap_role: &Resource) -> Vec<Statement> {
    let mut permissions = [node(stack), vpc_cni(stack, stack.names.agent_tags())].concat();
    permissions.extend([
        allow(READ_PARAMETERS).on(secret_arn(stack, "pki/ca.crt")),
        allow(&["sts:AssumeRole"]).on(bootstrap_role.arn()),
        // A worker must not take over a controller's address. The CNI overwrites the ENI's other identifying tags.
        deny(&[CHANGE_INTERFACES, &["ec2:CreateTags"]].concat())
            .on(stack.arn("ec2", "network-interface/*"))
            .tagged([(stack.names.tag("createdby"), CREATED_BY.into())]),
        // Members of the controllers' security group reach all their ports.
        deny(&["ec2:CreateNetworkInterface", "ec2:ModifyNetworkInterfaceAttribute"])
            .on(stack.arn("ec2", "security-group/*"))
            .tagged([(stack.names.tag("service"), SERVICE.into()), (stack.names.tag("role"), "controller".into())]),
    ]);
    permissions.extend(datadog(stack, &["DD_API_KEY"]));
    permissions
}

/// Adds the advertiser role. The cluster's KMS key also protects the other secrets and the backups, so decryption is
/// limited to one parameter.
pub(super) fn add_advertiser(stack: &mut Builder<'_>) -> Result<(), Error> {
    let pool_key = secret_arn(stack, "services/gossip.key");
    let decrypt = allow(&["kms:Decrypt"])
        .on(stack.arn("kms", "key/*"))
        .when("ForAnyValue:StringEquals", "kms:ResourceAliases", stack.names.key_alias())
        .when("StringEquals", "kms:EncryptionContext:PARAMETER_ARN", pool_key.as_str());
    let (_, profile) = add_profile(stack, "Advertiser", &[allow(READ_PARAMETERS).on(pool_key), decrypt])?;
    stack.template.output("AdvertiserInstanceProfileArn", profile.arn());
    Ok(())
}

fn add_profile(stack: &mut Builder<'_>, name: &str, permissions: &[Statement]) -> Result<(Resource, Resource), Error> {
    let trust = allow(&["sts:AssumeRole"]).principal(json!({"Service": "ec2.amazonaws.com"}));
    let role = stack.role(&format!("{name}Role"), "/", &[trust], permissions)?;
    let properties = json!({"Roles": [role.reference()]});
    Ok((role, stack.template.add(&format!("{name}InstanceProfile"), "AWS::IAM::InstanceProfile", properties)))
}

/// Permissions that every node needs: the e2d package, image pulls from ECR, kube2iam, and Session Manager if enabled.
fn node(stack: &Builder<'_>) -> Vec<Statement> {
    let bucket = stack.names.bucket_arn(&stack.facts.account_id);
    let mut permissions = vec![
        allow(&["s3:GetObject"]).on(format!("{bucket}/{}*", stack.names.artifact_prefix())),
        allow(&[
            "ec2:DescribeInstanceTypes",
            "ec2:DescribeInstances",
            "ec2:DescribeNetworkInterfaces",
            "ec2:DescribeRegions",
            "ec2:DescribeSecurityGroups",
            "ec2:DescribeSubnets",
            "ec2:DescribeTags",
            "ecr:BatchCheckLayerAvailability",
            "ecr:BatchGetImage",
            "ecr:GetAuthorizationToken",
            "ecr:GetDownloadUrlForLayer",
        ])
        .on("*"),
        allow(&["sts:AssumeRole"]).on(stack.arn("iam", "role/services/*")),
    ];
    permissions.extend(stack.features.session_manager.then(|| allow(SESSION_MANAGER).on("*")));
    permissions
}

/// The VPC CNI's cluster-scoped policy (`docs/iam-policy.md` in amazon-vpc-cni-k8s), for instances with these tags.
fn vpc_cni(stack: &Builder<'_>, instance_tags: BTreeMap<String, String>) -> Vec<Statement> {
    let Builder { names, facts, .. } = stack;
    let [interfaces, groups, subnets] =
        ["network-interface/*", "security-group/*", "subnet/*"].map(|resource| stack.arn("ec2", resource));
    let vpc = stack.arn("ec2", &format!("vpc/{}", facts.vpc_id));

    let in_vpc = |actions: &[&'static str]| allow(actions).when("ArnEqualsIfExists", "ec2:Vpc", &vpc);
    // Environments that share a VPC may have clusters of the same name.
    let in_environment = |actions: &[&'static str]| {
        in_vpc(actions).on(interfaces.as_str()).tagged_if_present(&names.tag("sysenv"), &names.environment)
    };

    let mut permissions = vec![
        allow(&["ec2:CreateNetworkInterface"]).on(interfaces.as_str()).setting_tag(CNI_CLUSTER_TAG, &names.cluster),
        allow(&["ec2:CreateTags"]).on(interfaces.as_str()).when(
            "StringEquals",
            "ec2:CreateAction",
            "CreateNetworkInterface",
        ),
        in_vpc(&["ec2:CreateNetworkInterface", "ec2:ModifyNetworkInterfaceAttribute"]).on(groups).on(subnets),
        in_environment(CHANGE_INTERFACES).tagged([(CNI_CLUSTER_TAG.into(), names.cluster.clone())]),
        // The CNI exits unless it can tag its node's primary ENI, which IAM cannot tell from any other untagged ENI.
        in_environment(&["ec2:CreateTags"]).tagged_if_present(CNI_CLUSTER_TAG, &names.cluster),
    ];

    let attach = ["ec2:AttachNetworkInterface", "ec2:DetachNetworkInterface", "ec2:ModifyNetworkInterfaceAttribute"];
    permissions.extend(allow_on_instances(&attach, names, &facts.account_id, &[instance_tags]));
    permissions
}

fn secret_arn(stack: &Builder<'_>, name: &str) -> String {
    stack.arn("ssm", &format!("parameter{}/{name}", stack.names.secrets_path()))
}

fn secrets(stack: &Builder<'_>) -> Vec<Statement> {
    let keys = allow(&["kms:Decrypt", "kms:Encrypt"]).on(stack.arn("kms", "key/*"));
    vec![
        allow(READ_PARAMETERS).on(secret_arn(stack, "*")),
        keys.when("ForAnyValue:StringEquals", "kms:ResourceAliases", stack.names.key_alias()),
    ]
}

fn datadog(stack: &Builder<'_>, keys: &[&str]) -> Vec<Statement> {
    let Some(path) = &stack.config.datadog_path else { return vec![] };
    let arns = keys.iter().map(|key| stack.arn("ssm", &format!("parameter{path}/{key}")));
    vec![arns.fold(allow(&["ssm:GetParameter"]), Statement::on)]
}

/// Allows writing to the replica, and reading the source of a restore. Their secrets stay out of reach.
fn other_stores(stack: &Builder<'_>) -> Vec<Statement> {
    let account = &stack.facts.account_id;
    let key = |names: &Names, actions: &[&'static str]| {
        let keys = allow(actions).on(names.arn("kms", account, "key/*"));
        keys.when("ForAnyValue:StringEquals", "kms:ResourceAliases", names.key_alias())
    };
    let mut permissions = Vec::new();
    if let Some(replica) = &stack.features.replica {
        permissions.extend(backups(replica, account));
        permissions.push(key(replica, &["kms:Decrypt", "kms:Encrypt"]));
    }
    if let Some(source) = &stack.features.restore_source {
        let bucket = source.bucket_arn(account);
        let objects = format!("{bucket}/{}*", source.backup_prefix());
        permissions.extend([
            allow(&["s3:GetObject", "s3:GetObjectVersion", "s3:ListBucket", "s3:ListBucketVersions"])
                .on(objects)
                .on(bucket),
            key(source, &["kms:Decrypt"]),
        ]);
    }
    permissions
}

fn backups(names: &Names, account: &str) -> Vec<Statement> {
    let bucket = names.bucket_arn(account);
    vec![
        // Without unconditional ListBucket, S3 can report a missing object as access denied.
        allow(&["s3:GetLifecycleConfiguration", "s3:ListBucket", "s3:ListBucketVersions"]).on(bucket.as_str()),
        allow(&["s3:AbortMultipartUpload", "s3:DeleteObject", "s3:GetObject", "s3:GetObjectVersion", "s3:PutObject"])
            .on(format!("{bucket}/{}*", names.backup_prefix())),
        // Explicit, so that a policy attached later cannot make deletions permanent.
        deny(&["s3:DeleteObjectVersion"]).on(format!("{bucket}/*")),
        deny(&[
            "s3:DeleteBucketPolicy",
            "s3:PutBucketPolicy",
            "s3:PutBucketVersioning",
            "s3:PutLifecycleConfiguration",
        ])
        .on(bucket),
    ]
}

fn lifecycle(stack: &Builder<'_>, subnets: &[Subnet]) -> Vec<Statement> {
    let groups = subnets.iter().map(|subnet| stack.names.group(&subnet.zone));
    let arns =
        groups.map(|group| stack.arn("autoscaling", &format!("autoScalingGroup:*:autoScalingGroupName/{group}")));
    let hooks = allow(&["autoscaling:CompleteLifecycleAction", "autoscaling:RecordLifecycleActionHeartbeat"]);
    let describe = allow(&[
        "autoscaling:DescribeAutoScalingGroups",
        "autoscaling:DescribeAutoScalingInstances",
        "autoscaling:DescribeLifecycleHooks",
    ]);
    vec![describe.on("*"), arns.fold(hooks, Statement::on)]
}

fn routes(stack: &Builder<'_>) -> Vec<Statement> {
    if !stack.config.clusterip_routes {
        return vec![];
    }
    let tables = stack.route_tables().into_iter().map(|table| stack.arn("ec2", &format!("route-table/{table}")));
    let change = tables.fold(allow(&["ec2:CreateRoute", "ec2:ReplaceRoute"]), Statement::on);
    vec![allow(&["ec2:DescribeRouteTables"]).on("*"), change]
}
