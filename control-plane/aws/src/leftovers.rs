//! EC2 resources that a cluster creates outside its stack: Pod network interfaces and persistent volumes.

use crate::client::Aws;
use crate::error::{Action as _, AwsError, optional};
use crate::network::{PAGE_SIZE, filter, filters};
use crate::stacks::text;
use aws_sdk_ec2::types::NetworkInterfaceStatus;

/// A network interface that uses a security group, and so prevents the group's deletion.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupMember {
    pub id: String,
    /// The description, which identifies the creator.
    pub description: String,
    /// The instance that it is attached to.
    pub instance: Option<String>,
    /// Whether it is detached.
    pub is_available: bool,
}

impl Aws {
    /// Lists the network interfaces in a security group.
    pub async fn security_group_members(&self, group: &str) -> Result<Vec<GroupMember>, AwsError> {
        let pages = self
            .ec2()
            .describe_network_interfaces()
            .filters(filter("group-id", group))
            .into_paginator()
            .page_size(PAGE_SIZE);
        let found = pages.items().send().try_collect().await.action("ec2:DescribeNetworkInterfaces")?;
        let members = found.into_iter().map(|interface| GroupMember {
            id: text(interface.network_interface_id),
            description: text(interface.description),
            instance: interface.attachment.and_then(|attachment| attachment.instance_id),
            is_available: interface.status == Some(NetworkInterfaceStatus::Available),
        });
        Ok(members.collect())
    }

    /// Deletes a detached network interface if it exists.
    pub async fn delete_interface(&self, id: &str) -> Result<(), AwsError> {
        let response = self.ec2().delete_network_interface().network_interface_id(id).send().await;
        optional(response.action("ec2:DeleteNetworkInterface"), "InvalidNetworkInterfaceID.NotFound").map(drop)
    }

    /// Lists the IDs of the EBS volumes that match all EC2 filters.
    pub async fn volume_ids(&self, matching: &[(&str, &str)]) -> Result<Vec<String>, AwsError> {
        let pages =
            self.ec2().describe_volumes().set_filters(Some(filters(matching))).into_paginator().page_size(PAGE_SIZE);
        let found = pages.items().send().try_collect().await.action("ec2:DescribeVolumes")?;
        Ok(found.into_iter().filter_map(|volume| volume.volume_id).collect())
    }
}
