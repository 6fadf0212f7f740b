//! S3 uploads, listings and permanent deletion.

use crate::client::Aws;
use crate::error::{Action as _, AwsError, optional};
use aws_config::timeout::TimeoutConfig;
use aws_sdk_s3::primitives::ByteStream;
use aws_sdk_s3::types::{Delete, ObjectIdentifier, ServerSideEncryption};
use std::path::Path;
use std::time::Duration;

/// Allows for a slow uplink. The SDK detects a stalled upload much sooner.
const UPLOAD_TIMEOUT: Duration = Duration::from_mins(30);

impl Aws {
    /// Returns whether a bucket exists. A bucket of another account is reported as denied.
    pub async fn bucket_exists(&self, bucket: &str, account: &str) -> Result<bool, AwsError> {
        let request = self.s3().list_objects_v2().bucket(bucket).expected_bucket_owner(account).max_keys(1);
        Ok(optional(request.send().await.action("s3:ListBucket"), "NoSuchBucket")?.is_some())
    }

    /// Returns whether any object's key starts with `prefix`.
    pub async fn has_objects(&self, bucket: &str, prefix: &str) -> Result<bool, AwsError> {
        let mut pages = self.s3().list_objects_v2().bucket(bucket).prefix(prefix).into_paginator().send();
        // A page that covers only delete markers is empty.
        while let Some(page) = optional(pages.try_next().await.action("s3:ListBucket"), "NoSuchBucket")?.flatten() {
            if !page.contents().is_empty() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns whether a versioned bucket has any version of an object, current or not.
    pub async fn has_version(&self, bucket: &str, key: &str) -> Result<bool, AwsError> {
        let request = self.s3().list_object_versions().bucket(bucket).prefix(key);
        let page = request.send().await.action("s3:ListBucketVersions")?;
        Ok(page.versions().iter().any(|version| version.key() == Some(key)))
    }

    /// Deletes the objects below `prefix`, and leaves their versions to the lifecycle rules. Object Lock allows that.
    pub async fn delete_objects(&self, bucket: &str, prefix: &str) -> Result<(), AwsError> {
        let mut pages = self.s3().list_objects_v2().bucket(bucket).prefix(prefix).into_paginator().send();
        while let Some(page) = pages.try_next().await.action("s3:ListBucket")? {
            for object in page.contents.into_iter().flatten() {
                self.s3().delete_object().bucket(bucket).set_key(object.key).send().await.action("s3:DeleteObject")?;
            }
        }
        Ok(())
    }

    /// Uploads a text object.
    pub async fn upload_text(&self, bucket: &str, key: &str, text: &str) -> Result<(), AwsError> {
        self.upload(bucket, key, text.as_bytes().to_vec().into()).await
    }

    /// Uploads a small JSON document that will be served over HTTP.
    pub async fn upload_json(&self, bucket: &str, key: &str, json: &str) -> Result<(), AwsError> {
        let request = self.s3().put_object().bucket(bucket).key(key).content_type("application/json");
        request.body(json.as_bytes().to_vec().into()).send().await.action("s3:PutObject").map(drop)
    }

    /// Uploads an object that S3 encrypts with a KMS key, so that reading it also requires `kms:Decrypt`.
    pub async fn upload_encrypted(
        &self,
        bucket: &str,
        key: &str,
        content: Vec<u8>,
        kms_key: &str,
    ) -> Result<(), AwsError> {
        let request = self.s3().put_object().bucket(bucket).key(key).body(content.into());
        let request = request.server_side_encryption(ServerSideEncryption::AwsKms).ssekms_key_id(kms_key);
        request.send().await.action("s3:PutObject").map(drop)
    }

    /// Uploads a file in one request, so an interrupted upload leaves nothing behind.
    pub async fn upload_file(&self, bucket: &str, key: &str, path: &Path) -> Result<(), AwsError> {
        let body = ByteStream::from_path(path).await.map_err(|error| AwsError::other("s3:PutObject", error))?;
        self.upload(bucket, key, body).await
    }

    async fn upload(&self, bucket: &str, key: &str, body: ByteStream) -> Result<(), AwsError> {
        let timeouts = TimeoutConfig::builder().operation_attempt_timeout(UPLOAD_TIMEOUT).build();
        let config = aws_sdk_s3::Config::builder().timeout_config(timeouts);
        let request = self.s3().put_object().bucket(bucket).key(key).body(body).customize().config_override(config);
        request.send().await.action("s3:PutObject").map(drop)
    }

    /// Permanently deletes up to 1,000 object versions and delete markers below `prefix`, and returns their number.
    pub async fn delete_versions(&self, bucket: &str, prefix: &str) -> Result<usize, AwsError> {
        const ACTION: &str = "s3:DeleteObjectVersion";
        let request = self.s3().list_object_versions().bucket(bucket).prefix(prefix);
        let page = request.send().await.action("s3:ListBucketVersions")?;
        let versions = page.versions.into_iter().flatten().map(|one| (one.key, one.version_id));
        let markers = page.delete_markers.into_iter().flatten().map(|one| (one.key, one.version_id));
        let objects: Vec<_> = (versions.chain(markers))
            .filter_map(|(key, version)| ObjectIdentifier::builder().set_key(key).set_version_id(version).build().ok())
            .collect();
        let count = objects.len();
        if count == 0 {
            return Ok(0);
        }
        let batch = Delete::builder().set_objects(Some(objects)).quiet(true).build();
        let batch = batch.map_err(|error| AwsError::other(ACTION, error))?;
        let response = self.s3().delete_objects().bucket(bucket).delete(batch).send().await.action(ACTION)?;
        match response.errors().first() {
            Some(error) => Err(AwsError::response(ACTION, 200, error.code().unwrap_or_default(), error.message())),
            None => Ok(count),
        }
    }

    /// Deletes a bucket unless it has object versions, and returns whether it did.
    pub async fn delete_bucket_if_empty(&self, bucket: &str) -> Result<bool, AwsError> {
        let response = self.s3().delete_bucket().bucket(bucket).send().await.action("s3:DeleteBucket");
        Ok(optional(response, "BucketNotEmpty")?.is_some())
    }
}
