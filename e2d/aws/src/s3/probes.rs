//! Finds out what protects the bucket's objects. It touches no backup.

use super::conditions::probe_key;
use super::error::{DELETE, PUT, write_error};
use super::{S3Store, lifecycle};
use crate::retry::status;
use aws_sdk_s3::Client;
use aws_sdk_s3::primitives::ByteStream;
use e2d_backup::store::{BoxFuture, Condition, StoreError};
use e2d_versions::{Deletion, Probes};

const PURGE: &str = "s3:DeleteObjectVersion";

impl Probes for S3Store {
    fn try_replacement(&self) -> BoxFuture<'_, Result<Option<StoreError>, StoreError>> {
        Box::pin(async move {
            let key = probe_key();
            let version = self.put_once(&key, b"first", &Condition::Absent).await?;
            let replaced = self.put_once(&key, b"second", &Condition::Matches(version)).await;

            // A failure leaves only an unused object of six bytes.
            let _ = self.delete_object(&key).await;
            match replaced {
                // A server that wants bare ETags has checked the permission before the condition.
                Ok(_) | Err(StoreError::Conflict { .. }) => Ok(None),
                Err(refusal @ StoreError::Denied { .. }) => Ok(Some(refusal)),
                Err(error) => Err(error),
            }
        })
    }

    fn try_deletion(&self) -> BoxFuture<'_, Result<Deletion, StoreError>> {
        Box::pin(async move {
            let key = probe_key();
            let version = self.create_version(&key).await?;

            let delete = |s3: Client| s3.delete_object().bucket(&self.bucket.name).key(self.full_key(&key)).send();
            let marker = match self.send(delete).await {
                Ok(deleted) => deleted.version_id,
                Err(error) if status(&error) == Some(403) => return Ok(Deletion::Refused),
                Err(error) => return Err(write_error(DELETE, self.url(&key), error)),
            };
            let Some(version) = version else { return Ok(Deletion::Permanent) };

            // S3 rejects the bypass of a governance lock in a bucket without Object Lock.
            if self.purge(&key, &version, None).await? || self.purge(&key, &version, Some(true)).await? {
                if let Some(marker) = marker {
                    self.purge(&key, &marker, None).await?;
                }
                return Ok(Deletion::Purgeable);
            }

            let is_safe = !self.may_change_rules().await || self.has_object_lock().await;
            Ok(if is_safe { Deletion::Recoverable } else { Deletion::Expirable })
        })
    }

    fn region(&self) -> BoxFuture<'_, Option<String>> {
        Box::pin(async move {
            let head = self.send(|s3| s3.head_bucket().bucket(&self.bucket.name).send()).await;
            head.ok()?.bucket_region.filter(|region| !region.is_empty())
        })
    }
}

impl S3Store {
    /// Creates an object, and returns the ID of its version if the bucket has versioning.
    async fn create_version(&self, key: &str) -> Result<Option<String>, StoreError> {
        let put = |s3: Client| {
            let put = s3.put_object().bucket(&self.bucket.name).key(self.full_key(key)).if_none_match("*");
            self.encrypted(put).body(ByteStream::from_static(b"probe")).send()
        };
        let created = self.send_once(put).await.map_err(|error| write_error(PUT, self.url(key), error))?;
        Ok(created.version_id.filter(|id| !matches!(id.as_str(), "" | "null")))
    }

    /// Permanently deletes a version. Returns `false` if the server refuses.
    async fn purge(&self, key: &str, version: &str, bypasses_lock: Option<bool>) -> Result<bool, StoreError> {
        let delete = |s3: Client| {
            let delete = s3.delete_object().bucket(&self.bucket.name).key(self.full_key(key)).version_id(version);
            delete.set_bypass_governance_retention(bypasses_lock).send()
        };

        match self.send(delete).await {
            Ok(_) => Ok(true),
            // MinIO answers 400 for a locked version.
            Err(error) if matches!(status(&error), Some(400 | 403)) => Ok(false),
            Err(error) => Err(write_error(PURGE, self.url(key), error)),
        }
    }

    /// Returns `false` if the configuration cannot be read.
    async fn has_object_lock(&self) -> bool {
        let found = self.send(|s3| s3.get_object_lock_configuration().bucket(&self.bucket.name).send()).await;
        found.ok().and_then(|found| found.object_lock_configuration?.rule?.default_retention).is_some()
    }

    /// A lifecycle rule can delete old versions after one day.
    async fn may_change_rules(&self) -> bool {
        !matches!(lifecycle::check_write(self).await, Err(StoreError::Denied { .. }))
    }
}
