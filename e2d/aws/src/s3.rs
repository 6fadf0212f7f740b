//! A backup store on S3 or an S3-compatible server.
//!
//! S3 provides what [`e2d_backup::store`] requires: read-after-write consistency, and [conditional writes] with
//! `If-None-Match` and `If-Match`. A server that ignores the conditions would allow split brain, so each process
//! tests them on its first write; see [`conditions`].
//!
//! Idempotent requests are retried here; conditional writes are left to the callers. A bucket that does not exist is
//! an error and never an empty store (S2).
//!
//! [conditional writes]: https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-requests.html

mod batch;
mod bucket;
mod conditions;
mod diagnose;
mod download;
mod error;
mod lifecycle;
mod pacing;
mod probes;
mod request;
mod sse;
mod upload;
mod versions;

pub use bucket::{Bucket, InvalidBucket};
pub use error::remedy;
pub use sse::{InvalidSse, Sse};

use crate::AwsOptions;
use crate::connect::{Connection, ResolvedConfig, request_timeouts, response_timeout};
use aws_sdk_s3::Client;
use aws_sdk_s3::config::{Builder, Config};
use aws_sdk_s3::operation::put_object::builders::PutObjectFluentBuilder;
use aws_sdk_s3::primitives::ByteStream;
use aws_sdk_s3::types::ObjectStorageClass;
use e2d_aws_http::{S3Settings, for_service};
use e2d_backup::store::{
    BoxFuture, Condition, Disposition, Download, Entry, Key, LIST_LIMIT, Object, Page, Prefix, RuleMode, RuleReport,
    Span, Stamp, Store, StoreError, Version,
};
use e2d_backup::transfer::Link;
use error::{DELETE, GET, LIST, PUT, REPLACE, is_missing, read_error, write_error};
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt as _};

/// The backup store for an `s3://` URL. Constructing it sends no request.
pub struct S3Store {
    bucket: Bucket,
    connection: Connection<Client>,
    /// The client for the bucket's region, once S3 has redirected a request.
    redirected: Mutex<Option<Client>>,
    sse: Option<Sse>,
    concurrent_parts: usize,
    conditions: conditions::Support,
    link: Link,
}

impl fmt::Debug for S3Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "S3Store({})", self.bucket)
    }
}

impl S3Store {
    /// Creates a store in a bucket. The endpoint and credentials are resolved as by the AWS CLI: from variables such as
    /// `AWS_ENDPOINT_URL` and `AWS_REGION`, the shared configuration files and the instance role. That happens on the
    /// first request, so code that does not need the store never waits for it (S17).
    #[must_use]
    pub fn new(bucket: Bucket, options: AwsOptions) -> Self {
        let build = |resolved: &ResolvedConfig| {
            let S3Settings { path_style, dual_stack, accelerate } = S3Settings::of(&resolved.config);
            let config = Builder::from(&for_service(&resolved.config, "S3"));
            Client::from_conf(
                config.force_path_style(path_style).use_dual_stack(dual_stack).accelerate(accelerate).build(),
            )
        };
        let connection = Connection::new(options, Arc::new(build));
        Self {
            bucket,
            connection,
            redirected: Mutex::new(None),
            sse: None,
            concurrent_parts: upload::USUAL_PARTS,
            conditions: conditions::Support::default(),
            link: Link::default(),
        }
    }

    /// Requests server-side encryption on every upload. With `None`, the bucket's default applies.
    #[must_use]
    pub fn with_sse(self, sse: Option<Sse>) -> Self {
        Self { sse, ..self }
    }

    /// Starts a large upload with two concurrent parts instead of three. A fast link gets more in either case.
    #[must_use]
    pub fn with_low_memory(self) -> Self {
        Self { concurrent_parts: upload::LOW_MEMORY_PARTS, ..self }
    }

    /// Takes the credentials and the endpoint from this AWS profile instead of the environment.
    #[must_use]
    pub fn with_profile(mut self, profile: Option<String>) -> Self {
        self.connection.profile = profile;
        self
    }

    /// Shares the network with the other stores on this link.
    #[doc(hidden)]
    #[must_use]
    pub fn with_link(self, link: Link) -> Self {
        Self { link, ..self }
    }

    /// Returns an object's `s3://` URL, for messages.
    fn url(&self, key: &str) -> String {
        format!("{}{key}", self.bucket)
    }

    /// Returns an object's key including the store's prefix.
    fn full_key(&self, key: &str) -> String {
        format!("{}{key}", self.bucket.prefix)
    }

    /// Reads a small object, body included, without retries.
    async fn get_once(&self, key: &str, limit_bytes: usize) -> Result<Option<Object>, StoreError> {
        let url = || self.url(key);
        let get = |s3: Client| s3.get_object().bucket(&self.bucket.name).key(self.full_key(key)).send();
        let found = match self.send_once(get).await {
            Ok(found) => found,
            Err(error) if is_missing(&error) => return Ok(None),
            Err(error) => return Err(read_error(GET, url(), error)),
        };
        let size_bytes = found.content_length.unwrap_or_default().unsigned_abs();
        let too_large =
            |size_bytes| StoreError::TooLarge { object: url(), size_bytes, limit_bytes: limit_bytes as u64 };
        if size_bytes > limit_bytes as u64 {
            return Err(too_large(size_bytes));
        }
        let version = found.e_tag.map(Version).ok_or_else(|| missing_etag(url()))?;
        let mut bytes = Vec::with_capacity(usize::try_from(size_bytes).unwrap_or_default());
        let mut body = found.body.into_async_read().take(limit_bytes as u64 + 1);
        let read = body.read_to_end(&mut bytes).await;
        read.map_err(|source| StoreError::Unreachable { object: url(), source: source.into() })?;
        if bytes.len() > limit_bytes {
            return Err(too_large(bytes.len() as u64));
        }
        Ok(Some(Object { bytes, version }))
    }

    /// Probes the server's support for conditional writes, unless that is known. Call it before relying on a condition.
    async fn verify_conditional_writes(&self) -> Result<conditions::Dialect, StoreError> {
        self.conditions.dialect(self).await
    }

    /// Writes a small object with a condition, without retries and without first probing that the server enforces
    /// conditions.
    async fn put_once(&self, key: &str, bytes: &[u8], condition: &Condition) -> Result<Version, StoreError> {
        let url = || self.url(key);
        let put = |s3: Client| {
            let put = self.encrypted(s3.put_object().bucket(&self.bucket.name).key(self.full_key(key)));
            let put = match condition {
                Condition::Absent => put.if_none_match("*"),
                Condition::Matches(version) => put.if_match(&version.0),
            };
            let overrides = Config::builder().timeout_config(request_timeouts(response_timeout(bytes.len() as u64)));
            put.body(ByteStream::from(bytes.to_vec())).customize().config_override(overrides).send()
        };
        let action = if *condition == Condition::Absent { PUT } else { REPLACE };
        let put = self.send_once(put).await.map_err(|error| write_error(action, url(), error))?;
        put.e_tag.map(Version).ok_or_else(|| missing_etag(url()))
    }

    /// Adds the configured server-side encryption to a request.
    fn encrypted(&self, put: PutObjectFluentBuilder) -> PutObjectFluentBuilder {
        match self.sse.clone() {
            Some(Sse { algorithm, key }) => put.server_side_encryption(algorithm).set_ssekms_key_id(key),
            None => put,
        }
    }

    async fn delete_object(&self, key: &str) -> Result<(), StoreError> {
        match self.send(|s3| s3.delete_object().bucket(&self.bucket.name).key(self.full_key(key)).send()).await {
            Err(error) if !is_missing(&error) => Err(write_error(DELETE, self.url(key), error)),
            _ => Ok(()),
        }
    }

    /// Returns an object's size, or `None` if it does not exist.
    async fn size_bytes(&self, key: &Key) -> Result<Option<u64>, StoreError> {
        match self.send(|s3| s3.head_object().bucket(&self.bucket.name).key(self.full_key(key.as_str())).send()).await {
            Ok(head) => Ok(Some(head.content_length.unwrap_or_default().unsigned_abs())),
            // A 404 means that the object is missing and not the bucket, because the caller has just had a response
            // from the bucket.
            Err(error) if error.raw_response().is_some_and(|raw| raw.status().as_u16() == 404) => Ok(None),
            Err(error) => Err(read_error(GET, self.url(key.as_str()), error)),
        }
    }
}

fn missing_etag(object: String) -> StoreError {
    StoreError::Malformed { object, source: "S3 response has no ETag".into() }
}

impl Store for S3Store {
    fn describe(&self) -> String {
        self.url("")
    }

    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>> {
        let is_transient = |error: &StoreError| error.disposition() == Disposition::Retry;
        let get = self.connection.retry(is_transient, move || self.get_once(key.as_str(), limit_bytes));
        Box::pin(self.link.prioritize(get))
    }

    fn put<'a>(
        &'a self,
        key: &'a Key,
        bytes: &'a [u8],
        condition: Condition,
    ) -> BoxFuture<'a, Result<Version, StoreError>> {
        Box::pin(self.link.prioritize(async move {
            let dialect = self.verify_conditional_writes().await?;

            let must_exist = dialect.recreates_missing && condition != Condition::Absent;
            if must_exist && self.get_stream(key, Span { start_bytes: 0, length_bytes: Some(0) }).await?.is_none() {
                return Err(StoreError::Conflict { object: self.url(key.as_str()) });
            }

            self.put_once(key.as_str(), bytes, &dialect.translate(condition)).await
        }))
    }

    /// Returns one page of up to `limit` objects under `prefix` whose keys sort after `after`. Objects whose names are
    /// not valid backup store keys are omitted.
    ///
    /// The caller continues from the page's last key, so an empty page is returned only at the end of the listing.
    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>> {
        Box::pin(async move {
            let after = after.map(|key| self.full_key(key.as_str()));
            let mut continuation_token: Option<String> = None;
            // Asked for one key, MinIO ends the listing at an object whose name is the prefix.
            let max_keys = i32::try_from(limit.clamp(2, LIST_LIMIT)).unwrap_or(i32::MAX);

            loop {
                let list = |s3: Client| {
                    s3.list_objects_v2()
                        .bucket(&self.bucket.name)
                        .prefix(self.full_key(prefix.as_str()))
                        .set_start_after(after.clone())
                        .set_continuation_token(continuation_token.clone())
                        .max_keys(max_keys)
                        .send()
                };
                let response =
                    self.send(list).await.map_err(|error| read_error(LIST, self.url(prefix.as_str()), error))?;

                let to_entry = |object: &aws_sdk_s3::types::Object| {
                    // In a versioned bucket, SeaweedFS also lists the key that it should start after.
                    let key = object.key.as_ref().filter(|key| Some(*key) != after.as_ref())?;
                    let key = key.strip_prefix(&self.bucket.prefix)?;
                    let size_bytes = object.size.unwrap_or_default().unsigned_abs();
                    // The stamp lets callers detect a changed object without reading it.
                    let stamp = match object.storage_class {
                        Some(ObjectStorageClass::Glacier | ObjectStorageClass::DeepArchive) => Stamp::ARCHIVED,
                        _ => Stamp::of(format!("{size_bytes} {:?}", object.e_tag).as_bytes()),
                    };
                    Some(Entry { key: Key::new(key).ok()?, size_bytes, stamp })
                };
                let mut entries: Vec<Entry> = response.contents().iter().filter_map(to_entry).collect();
                let more = response.is_truncated.unwrap_or_default() || entries.len() > limit;
                if !more || !entries.is_empty() {
                    entries.truncate(limit);
                    return Ok(Page { entries, more });
                }

                // The page is empty or has no valid backup store keys, so fetch the next one.
                let next_token = response.next_continuation_token;
                let is_stuck = next_token.is_none() || next_token == continuation_token;
                if is_stuck {
                    let source = "truncated S3 listing has no new continuation token".into();
                    return Err(StoreError::Malformed { object: self.url(prefix.as_str()), source });
                }
                continuation_token = next_token;
            }
        })
    }

    fn put_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        self.put_sized_stream(key, source, 0)
    }

    fn put_sized_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
        expected_bytes: u64,
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        Box::pin(upload::upload(self, key, source, expected_bytes))
    }

    fn patience(&self, bytes: u64) -> Duration {
        upload::progress_timeout(bytes)
    }

    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        Box::pin(download::start(self, key, None, span))
    }

    fn delete<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<(), StoreError>> {
        Box::pin(self.delete_object(key.as_str()))
    }

    fn delete_batch<'a>(&'a self, keys: &'a [Key]) -> BoxFuture<'a, Result<bool, StoreError>> {
        Box::pin(batch::delete(self, keys))
    }

    fn lifecycle_rules(&self, mode: RuleMode) -> BoxFuture<'_, RuleReport> {
        Box::pin(lifecycle::check(self, mode))
    }
}
