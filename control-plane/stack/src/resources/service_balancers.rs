//! What the AWS Load Balancer Controller may do.
//!
//! Its own policy covers the resources of every cluster in the account. This one covers only this cluster's, and no
//! Application Load Balancer.

use super::builder::Builder;
use crate::Names;
use crate::policy::{Statement, allow};

/// The controller sets this tag to its `--cluster-name`, which is the stack's name.
const OWNER_TAG: &str = "elbv2.k8s.aws/cluster";

/// Marks the security groups of workers and Pods, which the controller opens for its load balancers.
pub(crate) fn target_tag(names: &Names) -> (String, String) {
    (format!("kubernetes.io/cluster/{}", names.stack()), "owned".into())
}

pub(super) fn permissions(stack: &Builder<'_>) -> Vec<Statement> {
    let read = allow(&[
        "acm:DescribeCertificate",
        "ec2:DescribeAccountAttributes",
        "ec2:DescribeAddresses",
        "ec2:DescribeAvailabilityZones",
        "ec2:DescribeInstances",
        "ec2:DescribeInternetGateways",
        "ec2:DescribeNetworkInterfaces",
        "ec2:DescribeSecurityGroups",
        "ec2:DescribeSubnets",
        "ec2:DescribeVpcs",
        "ec2:GetSecurityGroupsForVpc",
        "elasticloadbalancing:Describe*",
    ]);
    // An account's first load balancer creates this role.
    let service_role = allow(&["iam:CreateServiceLinkedRole"]).on("*");
    let service_role = service_role.when("StringEquals", "iam:AWSServiceName", "elasticloadbalancing.amazonaws.com");

    [vec![read.on("*"), service_role], load_balancers(stack), security_groups(stack)].concat()
}

fn load_balancers(stack: &Builder<'_>) -> Vec<Statement> {
    let owner = stack.names.stack();

    let create = allow(&["elasticloadbalancing:CreateLoadBalancer", "elasticloadbalancing:CreateTargetGroup"]);
    let creations = ["CreateListener", "CreateLoadBalancer", "CreateTargetGroup"];
    let tag_new =
        allow(&["elasticloadbalancing:AddTags"]).when("StringEquals", "elasticloadbalancing:CreateAction", creations);
    let retag = allow(&["elasticloadbalancing:AddTags", "elasticloadbalancing:RemoveTags"]);
    let change = allow(&[
        "elasticloadbalancing:AddListenerCertificates",
        "elasticloadbalancing:CreateListener",
        "elasticloadbalancing:DeleteListener",
        "elasticloadbalancing:DeleteLoadBalancer",
        "elasticloadbalancing:DeleteTargetGroup",
        "elasticloadbalancing:DeregisterTargets",
        "elasticloadbalancing:ModifyListener",
        "elasticloadbalancing:ModifyListenerAttributes",
        "elasticloadbalancing:ModifyLoadBalancerAttributes",
        "elasticloadbalancing:ModifyTargetGroup",
        "elasticloadbalancing:ModifyTargetGroupAttributes",
        "elasticloadbalancing:RegisterTargets",
        "elasticloadbalancing:RemoveListenerCertificates",
        "elasticloadbalancing:SetIpAddressType",
        "elasticloadbalancing:SetSecurityGroups",
        "elasticloadbalancing:SetSubnets",
    ]);

    let statements = [
        create.setting_tag(OWNER_TAG, &owner),
        tag_new.setting_tag(OWNER_TAG, &owner),
        owned(stack, keeping_owner(retag)),
        owned(stack, change),
    ];
    let arns =
        ["loadbalancer/net/*", "listener/net/*", "targetgroup/*"].map(|path| stack.arn("elasticloadbalancing", path));
    statements.map(|statement| arns.iter().cloned().fold(statement, Statement::on)).into()
}

fn security_groups(stack: &Builder<'_>) -> Vec<Statement> {
    let owner = stack.names.stack();
    let group_arns = stack.arn("ec2", "security-group/*");
    let groups = group_arns.as_str();
    // A shared VPC belongs to another account.
    let vpc = stack.names.arn("ec2", "*", &format!("vpc/{}", stack.facts.vpc_id));

    let edit_rules = allow(&["ec2:AuthorizeSecurityGroupIngress", "ec2:RevokeSecurityGroupIngress"]).on(groups);
    vec![
        allow(&["ec2:CreateSecurityGroup"]).on(vpc),
        allow(&["ec2:CreateSecurityGroup"]).on(groups).setting_tag(OWNER_TAG, &owner),
        allow(&["ec2:CreateTags"]).on(groups).when("StringEquals", "ec2:CreateAction", "CreateSecurityGroup"),
        owned(stack, keeping_owner(allow(&["ec2:CreateTags", "ec2:DeleteTags"]).on(groups))),
        owned(stack, allow(&["ec2:DeleteSecurityGroup"]).on(groups)),
        owned(stack, edit_rules.clone()),
        edit_rules.tagged([target_tag(stack.names)]),
    ]
}

fn owned(stack: &Builder<'_>, statement: Statement) -> Statement {
    statement.tagged([(OWNER_TAG.into(), stack.names.stack())])
}

/// `down` finds the resources by the owner tag. A request without keys could delete all tags.
fn keeping_owner(retag: Statement) -> Statement {
    retag.when("Null", "aws:TagKeys", "false").when("ForAllValues:StringNotEquals", "aws:TagKeys", [OWNER_TAG])
}
