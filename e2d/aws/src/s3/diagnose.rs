//! Checks for `e2d doctor`. None of them touches a backup.

use super::conditions::probe_key;
use super::error::{PUT, write_error};
use super::{S3Store, lifecycle, upload};
use e2d_backup::store::{Condition, Prefix, Store as _, StoreError};

const ABORT: &str = "s3:AbortMultipartUpload";

impl S3Store {
    /// Checks that the server enforces `If-None-Match` and `If-Match`.
    pub async fn check_conditional_writes(&self) -> Result<(), StoreError> {
        self.verify_conditional_writes().await.map(drop)
    }

    /// Tries each IAM action that backups need on a hidden object, and deletes that object.
    ///
    /// `s3:AbortMultipartUpload` also fails if no upload can be started.
    pub async fn check_permissions(&self) -> Vec<(&'static str, Result<(), StoreError>)> {
        let (key, content) = (probe_key(), b"probe");
        vec![
            ("s3:ListBucket", self.list(&Prefix::default(), None, 1).await.map(drop)),
            (PUT, self.put_once(&key, content, &Condition::Absent).await.map(drop)),
            ("s3:GetObject", self.get_once(&key, content.len()).await.map(drop)),
            ("s3:DeleteObject", self.delete_object(&key).await),
            (ABORT, self.check_abort(&key).await),
        ]
    }

    async fn check_abort(&self, key: &str) -> Result<(), StoreError> {
        let (bucket, id) = (&self.bucket.name, upload::create(self, key, "probe").await?);
        let aborted =
            self.send(|s3| s3.abort_multipart_upload().bucket(bucket).key(self.full_key(key)).upload_id(&id).send());
        aborted.await.map(drop).map_err(|error| write_error(ABORT, self.url(key), error))
    }

    /// Checks `s3:PutLifecycleConfiguration` without changing the rules. Fails if they cannot be read.
    pub async fn check_lifecycle_write(&self) -> Result<(), StoreError> {
        lifecycle::check_write(self).await
    }
}
