//! Reads the security settings of buckets and volumes.

use crate::attachments::any_of;
use crate::client::Aws;
use crate::error::{Action as _, AwsError, optional};
use crate::network::PAGE_SIZE;
use aws_sdk_s3::types::BucketVersioningStatus;

impl Aws {
    /// Returns whether a bucket keeps overwritten and deleted objects.
    pub async fn is_versioned(&self, bucket: &str) -> Result<bool, AwsError> {
        let response =
            self.s3().get_bucket_versioning().bucket(bucket).send().await.action("s3:GetBucketVersioning")?;
        Ok(response.status == Some(BucketVersioningStatus::Enabled))
    }

    /// Returns whether all four Block Public Access settings of a bucket are on.
    pub async fn blocks_public_access(&self, bucket: &str) -> Result<bool, AwsError> {
        let response = self.s3().get_public_access_block().bucket(bucket).send().await;
        let found = optional(response.action("s3:GetBucketPublicAccessBlock"), "NoSuchPublicAccessBlockConfiguration")?;
        Ok(found.and_then(|found| found.public_access_block_configuration).is_some_and(|set| {
            [set.block_public_acls, set.block_public_policy, set.ignore_public_acls, set.restrict_public_buckets]
                == [Some(true); 4]
        }))
    }

    /// Returns a bucket's policy document.
    pub async fn bucket_policy(&self, bucket: &str) -> Result<Option<String>, AwsError> {
        let response = self.s3().get_bucket_policy().bucket(bucket).send().await.action("s3:GetBucketPolicy");
        Ok(optional(response, "NoSuchBucketPolicy")?.and_then(|found| found.policy))
    }

    /// Lists the unencrypted volumes that are attached to these instances.
    pub async fn unencrypted_volumes(&self, instances: &[String]) -> Result<Vec<String>, AwsError> {
        let Some(filter) = any_of("attachment.instance-id", instances) else { return Ok(Vec::new()) };
        let pages = self.ec2().describe_volumes().filters(filter).into_paginator().page_size(PAGE_SIZE);
        let volumes = pages.items().send().try_collect().await.action("ec2:DescribeVolumes")?;
        let unencrypted = volumes.into_iter().filter(|volume| volume.encrypted != Some(true));
        Ok(unencrypted.filter_map(|volume| volume.volume_id).collect())
    }
}
