//! The rules that prevent the deletion of a security group by naming it.

use crate::attachments::any_of;
use crate::client::Aws;
use crate::error::{Action as _, AwsError};
use crate::network::PAGE_SIZE;
use crate::stacks::text;
use aws_sdk_ec2::types::SecurityGroup;

/// A security group rule whose source or destination is another group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct GroupReference {
    pub rule_id: String,
    pub is_egress: bool,
    /// The group that has the rule.
    pub group_id: String,
    pub group_name: String,
    pub referenced_group_id: String,
}

impl Aws {
    /// Lists the rules of other security groups in the same VPC that name one of `groups`. A rule in a peered VPC does
    /// not prevent a deletion.
    pub async fn security_group_references(&self, groups: &[String]) -> Result<Vec<GroupReference>, AwsError> {
        let own = Box::pin(self.security_groups_with("group-id", groups)).await?;
        let mut others = Box::pin(self.security_groups_with("ip-permission.group-id", groups)).await?;
        others.extend(Box::pin(self.security_groups_with("egress.ip-permission.group-id", groups)).await?);
        others.retain(|other| !groups.contains(&text(other.group_id())));
        others.retain(|other| own.iter().any(|group| group.vpc_id == other.vpc_id));

        // Only this listing has the IDs of rules, but it cannot filter by the referenced group.
        let ids: Vec<String> = others.iter().map(|other| text(other.group_id())).collect();
        let Some(filter) = any_of("group-id", &ids) else { return Ok(Vec::new()) };
        let pages = self.ec2().describe_security_group_rules().filters(filter).into_paginator().page_size(PAGE_SIZE);
        let rules = pages.items().send().try_collect().await.action("ec2:DescribeSecurityGroupRules")?;

        let references = rules.into_iter().filter_map(|rule| {
            let owner = others.iter().find(|other| other.group_id == rule.group_id)?;
            Some(GroupReference {
                rule_id: text(rule.security_group_rule_id),
                is_egress: rule.is_egress == Some(true),
                group_id: text(rule.group_id),
                group_name: text(owner.group_name()),
                referenced_group_id: rule.referenced_group_info?.group_id?,
            })
        });
        Ok(references.filter(|rule| groups.contains(&rule.referenced_group_id)).collect())
    }

    pub(crate) async fn security_groups_with(
        &self,
        filter: &str,
        ids: &[String],
    ) -> Result<Vec<SecurityGroup>, AwsError> {
        let Some(filter) = any_of(filter, ids) else { return Ok(Vec::new()) };
        let pages = self.ec2().describe_security_groups().filters(filter).into_paginator().page_size(PAGE_SIZE);
        pages.items().send().try_collect().await.action("ec2:DescribeSecurityGroups")
    }
}
