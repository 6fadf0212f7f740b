//! Uploads large objects with [multipart uploads].
//!
//! Each part has its own retries. The object is invisible until the upload completes. A failed or cancelled upload is
//! aborted; parts left by a crashed process are left to the bucket's lifecycle rules.
//!
//! [multipart uploads]: https://docs.aws.amazon.com/AmazonS3/latest/userguide/mpuoverview.html

use super::conditions::unique_suffix;
use super::error::{GET, PUT, read_error, write_error};
use super::pacing::Pacing;
use super::{S3Store, Sse};
use crate::connect::{request_timeouts, response_timeout};
use crate::retry::{is_transient, retry_transient, status};
use aws_sdk_s3::Client;
use aws_sdk_s3::config::{Config, RequestChecksumCalculation, StalledStreamProtectionConfig};
use aws_sdk_s3::primitives::ByteStream;
use aws_sdk_s3::types::{ChecksumAlgorithm, CompletedMultipartUpload, CompletedPart};
use bytes::Bytes;
use e2d_backup::store::{Condition, Disposition, Key, Store as _, StoreError, with_retries};
use e2d_backup::transfer::{self, Link, Parts};
use e2d_support::code::Code;
use std::time::Duration;
use tokio::io::AsyncRead;

/// The size of the parts of all but the largest objects.
const PART_BYTES: usize = 5 * 1024 * 1024;
/// The number of parts in flight on a slow link.
pub(super) const USUAL_PARTS: usize = 3;
/// The lowest limit at which reading and uploading still overlap.
pub(super) const LOW_MEMORY_PARTS: usize = 2;
/// The checksum with which the server verifies each part. It must be the same for all parts, and declared when the
/// upload is created.
const CHECKSUM_ALGORITHM: ChecksumAlgorithm = ChecksumAlgorithm::Crc32;
/// The timeout for `CompleteMultipartUpload`. It is long because the server may copy all parts.
const COMPLETE_TIMEOUT: Duration = Duration::from_mins(3);
/// The metadata key for a unique token that identifies the upload that created an object. It is the only way to
/// recognize the object if the completion response is lost.
const UPLOAD_TOKEN_KEY: &str = "e2d-upload";
/// How long a failed upload waits for `AbortMultipartUpload`.
const ABORT_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns how long the upload may take to accept `bytes` more from its source. One of the parts in flight must
/// complete first, and because they share the bandwidth, they all complete at about the same time.
pub(super) fn progress_timeout(bytes: u64) -> Duration {
    response_timeout((USUAL_PARTS * PART_BYTES) as u64 + bytes)
}

/// Uploads a stream unless the object already exists. Returns its size.
pub(super) async fn upload(
    store: &S3Store,
    key: &Key,
    source: &mut (dyn AsyncRead + Send + Unpin),
    expected_bytes: u64,
) -> Result<u64, StoreError> {
    let object = store.url(key.as_str());
    let mut parts = Parts::new(source, expected_bytes, object.clone());
    let first = parts.read().await?;
    if first.len() < parts.part_bytes() {
        store.put(key, &first, Condition::Absent).await?;
        return Ok(first.len() as u64);
    }

    store.verify_conditional_writes().await?;
    let upload = Upload::begin(store, key, object).await?;
    let send = |number, bytes| upload.target.clone().upload_part(number, bytes);
    let done = match transfer::upload(first, parts, store.concurrent_parts, send).await {
        Ok((parts, size_bytes)) => upload.complete(parts).await.map(|()| size_bytes),
        Err(error) => Err(error),
    };
    upload.finish(done.is_ok()).await;
    done
}

/// Returns the checksum algorithm for parts, or `None` if `request_checksum_calculation` is `when_required`. Naming an
/// algorithm would override that setting.
fn checksum(client: &Client) -> Option<ChecksumAlgorithm> {
    let setting = client.config().request_checksum_calculation();
    (setting != Some(&RequestChecksumCalculation::WhenRequired)).then_some(CHECKSUM_ALGORITHM)
}

/// Starts a multipart upload and returns its ID.
pub(super) async fn create(store: &S3Store, key: &str, token: &str) -> Result<String, StoreError> {
    let create = |s3: Client| {
        let request = s3.create_multipart_upload().bucket(&store.bucket.name).key(store.full_key(key));
        let request = match store.sse.clone() {
            Some(Sse { algorithm, key }) => request.server_side_encryption(algorithm).set_ssekms_key_id(key),
            None => request,
        };
        request.set_checksum_algorithm(checksum(&s3)).metadata(UPLOAD_TOKEN_KEY, token).send()
    };
    let object = store.url(key);
    let id = store.send(create).await.map_err(|error| read_error(PUT, object.clone(), error))?.upload_id;
    id.ok_or_else(|| StoreError::Malformed { object, source: "CreateMultipartUpload response has no upload ID".into() })
}

/// Identifies a multipart upload in progress.
#[derive(Clone)]
struct Target {
    client: Client,
    bucket: String,
    key: String,
    id: String,
    /// The value stored under [`UPLOAD_TOKEN_KEY`].
    token: String,
    object: String,
    link: Link,
}

impl Target {
    /// Uploads one part, retrying transient failures.
    async fn upload_part(self, number: i32, bytes: Bytes) -> Result<CompletedPart, StoreError> {
        with_retries(StoreError::disposition, || self.try_part(number, bytes.clone())).await
    }

    async fn try_part(&self, number: i32, bytes: Bytes) -> Result<CompletedPart, StoreError> {
        let timeout = response_timeout((USUAL_PARTS * bytes.len().max(PART_BYTES)) as u64);
        // On a thin link, a paced body would look stalled. The timeout covers a real stall.
        let overrides = Config::builder()
            .timeout_config(request_timeouts(timeout))
            .stalled_stream_protection(StalledStreamProtectionConfig::disabled());

        let part = self.client.upload_part().bucket(&self.bucket).key(&self.key).upload_id(&self.id);
        let algorithm = checksum(&self.client);
        let part = part.part_number(number).set_checksum_algorithm(algorithm.clone()).body(ByteStream::from(bytes));
        let sent = part.customize().config_override(overrides).interceptor(Pacing(self.link.clone())).send().await;
        let sent = sent.map_err(|error| read_error(PUT, self.object.clone(), error))?;

        let part = CompletedPart::builder().part_number(number).set_e_tag(sent.e_tag);
        Ok(part.set_checksum_crc32(algorithm.and(sent.checksum_crc32)).build())
    }

    async fn try_complete(&self, parts: CompletedMultipartUpload) -> Result<(), StoreError> {
        let overrides = Config::builder().timeout_config(request_timeouts(COMPLETE_TIMEOUT));
        let all = self.client.complete_multipart_upload().bucket(&self.bucket).key(&self.key).upload_id(&self.id);
        let all = all.multipart_upload(parts).if_none_match("*").customize().config_override(overrides);
        all.send().await.map(drop).map_err(|error| write_error(PUT, self.object.clone(), error))
    }

    /// Returns the upload token of the existing object, which is empty if it has none. Returns `None` if the object
    /// does not exist.
    async fn existing_token(&self) -> Result<Option<String>, StoreError> {
        match self.client.head_object().bucket(&self.bucket).key(&self.key).send().await {
            Ok(head) => Ok(Some(head.metadata.and_then(|mut all| all.remove(UPLOAD_TOKEN_KEY)).unwrap_or_default())),
            // A 404 means that the object is missing and not the bucket, which has just accepted all parts.
            Err(error) if error.raw_response().is_some_and(|raw| raw.status().as_u16() == 404) => Ok(None),
            Err(error) => Err(read_error(GET, self.object.clone(), error)),
        }
    }

    /// Aborts the upload, which deletes its parts.
    async fn abort(self) {
        let abort = self.client.abort_multipart_upload().bucket(&self.bucket).key(&self.key).upload_id(&self.id);
        let aborted = tokio::time::timeout(ABORT_TIMEOUT, retry_transient(is_transient, || abort.clone().send())).await;

        let has_no_parts = match aborted {
            Ok(Ok(_)) => true,
            // The upload was completed just as it was cancelled, or an earlier attempt has aborted it.
            Ok(Err(error)) => status(&error) == Some(404),
            Err(_) => false,
        };
        if !has_no_parts {
            let needs = "s3:AbortMultipartUpload";
            tracing::warn!(
                reason = %Code::PartialUploadLeft,
                object = self.object,
                needs,
                "failed to abort multipart upload; its parts remain in the bucket"
            );
        }
    }
}

/// A multipart upload in progress. Dropping it before it finishes aborts it.
struct Upload {
    target: Target,
    is_finished: bool,
}

impl Upload {
    async fn begin(store: &S3Store, key: &Key, object: String) -> Result<Self, StoreError> {
        let token = unique_suffix();
        let id = create(store, key.as_str(), &token).await?;
        let (client, bucket, key) = (store.client().await, store.bucket.name.clone(), store.full_key(key.as_str()));
        let target = Target { client, bucket, key, id, token, object, link: store.link.clone() };
        Ok(Self { target, is_finished: false })
    }

    /// Completes the upload unless the object already exists. After an ambiguous response or a conflict, the object's
    /// upload token shows whether this upload succeeded.
    async fn complete(&self, parts: Vec<CompletedPart>) -> Result<(), StoreError> {
        // Ceph 16 ignores the condition of a completion. This leaves it only a short race.
        if let Ok(Some(_)) = self.target.existing_token().await {
            return Err(StoreError::Conflict { object: self.target.object.clone() });
        }

        let parts = CompletedMultipartUpload::builder().set_parts(Some(parts)).build();
        with_retries(|_| Disposition::Retry, || self.complete_once(parts.clone())).await?
    }

    /// Returns the final result, or an outer error if the object is missing or unreadable and a retry is needed.
    async fn complete_once(&self, parts: CompletedMultipartUpload) -> Result<Result<(), StoreError>, StoreError> {
        match self.target.try_complete(parts).await {
            Err(error) if error.disposition() == Disposition::LookAgain => match self.target.existing_token().await {
                Ok(Some(token)) if token == self.target.token => Ok(Ok(())),
                Ok(Some(_)) => Ok(Err(StoreError::Conflict { object: self.target.object.clone() })),
                Ok(None) | Err(_) => Err(error),
            },
            done => Ok(done),
        }
    }

    /// Aborts the upload unless it succeeded, so that no parts remain.
    async fn finish(mut self, succeeded: bool) {
        self.is_finished = true;
        if !succeeded {
            self.target.clone().abort().await;
        }
    }
}

impl Drop for Upload {
    fn drop(&mut self) {
        if !self.is_finished
            && let Ok(runtime) = tokio::runtime::Handle::try_current()
        {
            runtime.spawn(self.target.clone().abort());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// S15: at the minimum bandwidth of 64 KiB/s, three concurrent 5 MiB parts take 240 s, and none completes much
    /// earlier.
    #[test]
    fn timeout_allows_concurrent_parts_on_a_slow_link() {
        assert!(progress_timeout(0) > Duration::from_mins(4));
    }
}
