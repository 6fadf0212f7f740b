//! What the AWS Load Balancer Controller creates for Services, outside the cluster's stack.

use crate::client::Aws;
use crate::error::{Action as _, AwsError, optional};
use crate::stacks::text;
use aws_sdk_elasticloadbalancingv2::types::TagDescription;
use std::fmt;

/// Has the controller's `--cluster-name`.
const OWNER_TAG: &str = "elbv2.k8s.aws/cluster";
/// Has the Service as `NAMESPACE/NAME`.
const SERVICE_TAG: &str = "service.k8s.aws/stack";
/// The most resources in one `DescribeTags` request.
const TAG_BATCH_SIZE: usize = 20;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum ServiceResourceKind {
    #[default]
    LoadBalancer,
    TargetGroup,
    SecurityGroup,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ServiceResource {
    pub kind: ServiceResourceKind,
    /// The ARN, or a security group's ID.
    pub id: String,
    /// `NAMESPACE/NAME`, or `None` for the security group that all of the load balancers share.
    pub service: Option<String>,
}

impl ServiceResource {
    /// Returns the AWS CLI command that deletes the resource.
    #[must_use]
    pub fn delete_command(&self, region: &str) -> String {
        let command = match self.kind {
            ServiceResourceKind::LoadBalancer => "elbv2 delete-load-balancer --load-balancer-arn",
            ServiceResourceKind::TargetGroup => "elbv2 delete-target-group --target-group-arn",
            ServiceResourceKind::SecurityGroup => "ec2 delete-security-group --group-id",
        };
        format!("aws {command} {} --region {region}", self.id)
    }
}

impl fmt::Display for ServiceResource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = match self.kind {
            ServiceResourceKind::LoadBalancer => "load balancer",
            ServiceResourceKind::TargetGroup => "target group",
            ServiceResourceKind::SecurityGroup => "security group",
        };
        // An ARN ends with `/NAME/ID`.
        let name = self.id.rsplit('/').nth(1).unwrap_or(&self.id);

        match &self.service {
            Some(service) => write!(f, "{kind} {name} of Service {service}"),
            None => write!(f, "{kind} {name}"),
        }
    }
}

impl Aws {
    /// Lists the resources of the controller whose cluster name is `owner`, in the order in which they can be deleted.
    pub async fn service_resources(&self, owner: &str) -> Result<Vec<ServiceResource>, AwsError> {
        let mut resources = Vec::new();
        for (kind, arns) in [
            (ServiceResourceKind::LoadBalancer, Box::pin(self.load_balancer_arns()).await?),
            (ServiceResourceKind::TargetGroup, Box::pin(self.target_group_arns()).await?),
        ] {
            for found in Box::pin(self.tags_of_existing(&arns)).await? {
                if tag(&found, OWNER_TAG) == Some(owner) {
                    let service = tag(&found, SERVICE_TAG).map(String::from);
                    resources.push(ServiceResource { kind, id: text(found.resource_arn), service });
                }
            }
        }

        for group in Box::pin(self.security_groups_with(&format!("tag:{OWNER_TAG}"), &[owner.into()])).await? {
            let service = group.tags().iter().find(|tag| tag.key() == Some(SERVICE_TAG)).map(|tag| text(tag.value()));
            resources.push(ServiceResource {
                kind: ServiceResourceKind::SecurityGroup,
                id: text(group.group_id),
                service,
            });
        }
        Ok(resources)
    }

    /// Lists all target groups in the region.
    pub async fn target_group_arns(&self) -> Result<Vec<String>, AwsError> {
        let pages = self.elb().describe_target_groups().into_paginator();
        let found = pages.items().send().try_collect().await.action("elasticloadbalancing:DescribeTargetGroups")?;
        Ok(found.into_iter().filter_map(|group| group.target_group_arn).collect())
    }

    async fn load_balancer_arns(&self) -> Result<Vec<String>, AwsError> {
        let pages = self.elb().describe_load_balancers().into_paginator();
        let found = pages.items().send().try_collect().await.action("elasticloadbalancing:DescribeLoadBalancers")?;
        Ok(found.into_iter().filter_map(|balancer| balancer.load_balancer_arn).collect())
    }

    /// One resource that has just been deleted fails its whole batch, which is then read one by one.
    async fn tags_of_existing(&self, arns: &[String]) -> Result<Vec<TagDescription>, AwsError> {
        let mut batches: Vec<&[String]> = arns.chunks(TAG_BATCH_SIZE).collect();
        let mut found = Vec::new();
        while let Some(batch) = batches.pop() {
            let request = self.elb().describe_tags().set_resource_arns(Some(batch.to_vec()));
            match request.send().await.action("elasticloadbalancing:DescribeTags") {
                Ok(response) => found.extend(response.tag_descriptions.unwrap_or_default()),
                Err(error) if !is_gone(&error) => return Err(error),
                Err(_) if batch.len() > 1 => batches.extend(batch.chunks(1)),
                Err(_) => {}
            }
        }
        Ok(found)
    }

    /// Returns whether a load balancer exists and has deletion protection.
    pub async fn is_load_balancer_protected(&self, arn: &str) -> Result<bool, AwsError> {
        let response = self.elb().describe_load_balancer_attributes().load_balancer_arn(arn).send().await;
        let response = response.action("elasticloadbalancing:DescribeLoadBalancerAttributes");
        let Some(response) = optional(response, "LoadBalancerNotFound")? else { return Ok(false) };

        let mut attributes = response.attributes().iter();
        Ok(attributes.any(|one| one.key() == Some("deletion_protection.enabled") && one.value() == Some("true")))
    }

    /// Deletes a resource if it exists.
    pub async fn delete_service_resource(&self, resource: &ServiceResource) -> Result<(), AwsError> {
        let id = &resource.id;
        let result = match resource.kind {
            ServiceResourceKind::LoadBalancer => {
                let response = self.elb().delete_load_balancer().load_balancer_arn(id).send().await;
                response.action("elasticloadbalancing:DeleteLoadBalancer").map(drop)
            }
            ServiceResourceKind::TargetGroup => {
                let response = self.elb().delete_target_group().target_group_arn(id).send().await;
                response.action("elasticloadbalancing:DeleteTargetGroup").map(drop)
            }
            ServiceResourceKind::SecurityGroup => {
                let response = self.ec2().delete_security_group().group_id(id).send().await;
                response.action("ec2:DeleteSecurityGroup").map(drop)
            }
        };
        result.or_else(|error| if is_gone(&error) { Ok(()) } else { Err(error) })
    }
}

fn tag<'a>(resource: &'a TagDescription, key: &str) -> Option<&'a str> {
    resource.tags().iter().find(|tag| tag.key() == Some(key))?.value()
}

fn is_gone(error: &AwsError) -> bool {
    ["LoadBalancerNotFound", "TargetGroupNotFound", "InvalidGroup.NotFound"].iter().any(|code| error.is(code))
}
