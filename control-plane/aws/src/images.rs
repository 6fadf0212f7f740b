//! Machine images and instance types.

use crate::client::Aws;
use crate::error::{Action as _, AwsError, optional};
use crate::network::{PAGE_SIZE, filter, filters};
use crate::stacks::text;

/// An AMI.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Image {
    pub id: String,
    pub name: String,
    /// The creation time in ISO 8601, which sorts chronologically.
    pub created: String,
    /// The root device name, such as `/dev/xvda`.
    pub root_device: String,
}

impl Aws {
    /// Lists the launchable images that match all EC2 filters, including deprecated ones.
    pub async fn images(&self, owner: Option<&str>, matching: &[(&str, &str)]) -> Result<Vec<Image>, AwsError> {
        let request = (self.ec2().describe_images())
            .set_owners(owner.map(|owner| vec![owner.into()]))
            .set_filters(Some(filters(matching)))
            .filters(filter("state", "available"))
            .include_deprecated(true);
        let pages = request.into_paginator().page_size(PAGE_SIZE);
        let found = pages.items().send().try_collect().await.action("ec2:DescribeImages")?;
        let images = found.into_iter().map(|image| Image {
            id: text(image.image_id),
            name: text(image.name),
            created: text(image.creation_date),
            root_device: text(image.root_device_name),
        });
        Ok(images.collect())
    }

    /// Lists the CPU architectures of an instance type; none if the region does not have the type.
    pub async fn architectures(&self, instance_type: &str) -> Result<Vec<String>, AwsError> {
        let request = self.ec2().describe_instance_types().instance_types(instance_type.into());
        let found = optional(request.send().await.action("ec2:DescribeInstanceTypes"), "InvalidInstanceType")?;
        let supported = found.and_then(|found| found.instance_types?.pop()?.processor_info?.supported_architectures);
        Ok(supported.into_iter().flatten().map(|architecture| architecture.as_str().into()).collect())
    }
}
