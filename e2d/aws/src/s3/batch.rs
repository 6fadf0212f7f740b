//! Deletes up to 1000 objects with one request.

use super::S3Store;
use super::error::{DELETE, write_error};
use crate::retry::status;
use aws_sdk_s3::types::{Delete, ObjectIdentifier};
use e2d_backup::store::{Key, StoreError};

/// Deletes the objects with one `DeleteObjects` request, and returns whether all are gone. If not, the caller deletes
/// them one by one, which retries or reports each failure.
pub(super) async fn delete(store: &S3Store, keys: &[Key]) -> Result<bool, StoreError> {
    let objects: Result<Vec<_>, _> =
        keys.iter().map(|key| ObjectIdentifier::builder().key(store.full_key(key.as_str())).build()).collect();
    let batch = objects.and_then(|objects| Delete::builder().set_objects(Some(objects)).quiet(true).build());
    let Ok(batch) = batch else { return Ok(false) };
    match store.send(|s3| s3.delete_objects().bucket(&store.bucket.name).delete(batch.clone()).send()).await {
        Ok(response) => Ok(response.errors().is_empty()),
        // Other servers may lack the operation, require `Content-MD5` for it, or authorize it per bucket.
        Err(error) if matches!(status(&error), Some(400 | 403 | 405 | 501)) => Ok(false),
        Err(error) => Err(write_error(DELETE, store.url(""), error)),
    }
}
