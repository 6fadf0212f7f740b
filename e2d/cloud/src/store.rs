//! Implements the store's contract with the requests of either cloud.
//!
//! Idempotent requests are retried here. A conditional write is repeated only if it was throttled.

use crate::connection::Connection;
use crate::failure::{Effect, Failure, Kind};
use crate::http::{self, PARTS_ON_A_THIN_LINK, retry};
use crate::probe::Support;
use crate::service::{ListQuery, Listed, ObjectRef};
use crate::url::CloudUrl;
use crate::variables::Variables;
use backon::ConstantBuilder;
use bytes::Bytes;
use e2d_backup::store::{
    BoxFuture, Condition, Download, Entry, Key, LIST_LIMIT, Object, Page, Prefix, Span, Stamp, Store, StoreError,
    Version, with_backoff,
};
use e2d_backup::transfer::{Link, Parts, RangeResponse, RemoteObject, first_range};
use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;
use tokio::io::AsyncRead;

/// GCS allows one write a second to an object. With jitter, the attempts take about nine seconds, in which the members
/// of a cluster all get their turn.
const THROTTLED_DELAY: Duration = Duration::from_millis(300);
const THROTTLED_RETRIES: usize = 20;
/// The largest part of either cloud, for a database of up to 64 GB.
const PART_BYTES: u64 = 8 << 20;

/// The backup store for an `az://` or `gs://` URL. Constructing it reads no file and sends no request.
pub struct CloudStore {
    pub(crate) connection: Arc<Connection>,
    pub(crate) support: Support,
}

impl fmt::Debug for CloudStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "CloudStore({})", self.connection.url)
    }
}

impl CloudStore {
    #[must_use]
    pub fn new(url: CloudUrl, variables: Variables, link: Link) -> Self {
        Self { connection: Arc::new(Connection::new(url, variables, link)), support: Support::default() }
    }

    pub(crate) fn error(&self, failure: Failure, key: &str, effect: Effect) -> StoreError {
        failure.into_store_error(&self.connection.url, key, effect)
    }

    fn object(&self, key: &str) -> CloudObject {
        CloudObject { connection: self.connection.clone(), key: key.to_owned(), version: None }
    }

    pub(crate) async fn get_object(&self, key: &str, limit_bytes: usize) -> Result<Option<Object>, StoreError> {
        let (object, limit_bytes) = (self.object(key), limit_bytes as u64);
        let read = || async {
            let RangeResponse { version, content_length, body, .. } = object.request(None).await?;
            if content_length > limit_bytes {
                return Ok(Err(content_length));
            }

            let version = Version(version.ok_or_else(|| Failure::invalid("the response has no version"))?);
            Ok(Ok(Object { bytes: http::read_up_to(body, limit_bytes).await?, version }))
        };

        match retry(read).await {
            Ok(Ok(object)) => Ok(Some(object)),
            Ok(Err(size_bytes)) => Err(StoreError::TooLarge { object: object.url(), size_bytes, limit_bytes }),
            Err(failure) if failure.is(Kind::MissingObject) => Ok(None),
            Err(failure) => Err(self.error(failure, key, Effect::None)),
        }
    }

    pub(crate) async fn put_once(&self, key: &str, bytes: &[u8], condition: &Condition) -> Result<Version, Failure> {
        let (name, bytes) = (self.connection.name(key), Bytes::copy_from_slice(bytes));
        self.connection.call(|service| Box::pin(async move { service.put(&name, bytes, condition).await })).await
    }

    pub(crate) async fn put_unthrottled(
        &self,
        key: &str,
        bytes: &[u8],
        condition: &Condition,
    ) -> Result<Version, Failure> {
        let delays = ConstantBuilder::new().with_delay(THROTTLED_DELAY).with_jitter().with_max_times(THROTTLED_RETRIES);
        let is_throttled = |failure: &Failure| failure.is(Kind::Throttled);
        let is_retry = AtomicBool::new(false);

        let attempt = || async {
            // Reads are not throttled, and a write that is bound to fail could take another writer's turn.
            if is_retry.swap(true, Relaxed) && self.has_changed(key, condition).await {
                return Err(Failure::ConditionFailed);
            }
            self.put_once(key, bytes, condition).await
        };
        with_backoff(delays, is_throttled, attempt).await
    }

    /// Returns `false` if that is unknown.
    async fn has_changed(&self, key: &str, condition: &Condition) -> bool {
        let Ok(RangeResponse { version: Some(current), .. }) = self.object(key).request(Some(0..1)).await else {
            return false;
        };
        *condition != Condition::Matches(Version(current))
    }

    /// Without `version`, deletes the current one.
    pub(crate) async fn delete_object(&self, key: &str, version: Option<&str>) -> Result<(), Failure> {
        let object = ObjectRef { name: &self.connection.name(key), version };

        match retry(|| self.connection.call(|service| Box::pin(async move { service.delete(object).await }))).await {
            Err(failure) if failure.is(Kind::MissingObject) => Ok(()),
            other => other,
        }
    }

    /// The caller continues from the page's last key, so an empty page is returned only at the end of the listing.
    async fn list_page(&self, prefix: &Prefix, after: Option<&Key>, limit: usize) -> Result<Page, Failure> {
        let prefix = self.connection.name(prefix.as_str());
        let start = after.map(|key| self.connection.name(key.as_str()));
        let limit = limit.min(LIST_LIMIT);
        let mut page_token = None;

        loop {
            // The start is listed too, if it exists.
            let query = ListQuery {
                prefix: &prefix,
                start: start.as_deref(),
                limit: limit + 1,
                page_token: page_token.as_deref(),
                has_versions: false,
            };
            let list = || self.connection.call(|service| Box::pin(async move { service.list(query).await }));
            let listing = retry(list).await?;

            let entries = listing.objects.iter().filter_map(|object| self.entry(object));
            let mut entries: Vec<Entry> = entries.filter(|entry| Some(&entry.key) > after).collect();
            if !entries.is_sorted_by(|one, next| one.key < next.key) {
                return Err(Failure::invalid("the server does not list objects in the order of their names"));
            }

            let more = entries.len() > limit || listing.next_page_token.is_some();
            if !more || !entries.is_empty() {
                entries.truncate(limit);
                return Ok(Page { entries, more });
            }

            if listing.next_page_token == page_token {
                return Err(Failure::invalid("the listing does not advance"));
            }
            page_token = listing.next_page_token;
        }
    }

    /// Returns `None` if the name is not that of a valid key.
    fn entry(&self, object: &Listed) -> Option<Entry> {
        let key = Key::new(object.name.strip_prefix(&self.connection.url.prefix)?).ok()?;
        let stamp = if object.is_archived { Stamp::ARCHIVED } else { Stamp::of(object.version.as_bytes()) };
        Some(Entry { key, size_bytes: object.size_bytes, stamp })
    }

    async fn upload(
        &self,
        key: &Key,
        source: &mut (dyn AsyncRead + Send + Unpin),
        expected_bytes: u64,
    ) -> Result<u64, StoreError> {
        let service = self.connection.service().map_err(|failure| self.error(failure, key.as_str(), Effect::None))?;
        let object = self.object(key.as_str());

        let mut parts = Parts::new(source, expected_bytes, object.url());
        if let Some(part_bytes) = service.part_bytes() {
            parts = parts.with_part_bytes(part_bytes);
        }

        let first = parts.read().await?;
        if first.len() < parts.part_bytes() {
            self.put(key, &first, Condition::Absent).await?;
            return Ok(first.len() as u64);
        }

        self.check_conditional_writes().await?;
        let name = self.connection.name(key.as_str());
        service.upload(&name, first, parts, Arc::new(move |failure, effect| object.error(failure, effect))).await
    }

    /// Without `version`, reads the current one.
    pub(crate) async fn download(
        &self,
        key: &Key,
        version: Option<&str>,
        span: Span,
    ) -> Result<Option<Download>, StoreError> {
        let object = CloudObject { version: version.map(str::to_owned), ..self.object(key.as_str()) };

        let failure = match retry(|| object.request(Some(first_range(span)))).await {
            Ok(first) => {
                let url = object.url();
                return first.into_download(object, span, url, &self.connection.link).map(Some);
            }
            Err(failure) if failure.is(Kind::BeyondEnd) && version.is_none() => {
                match retry(|| object.size_bytes()).await {
                    Ok(size_bytes) => return Ok(Some(Download { size_bytes, body: Box::new(tokio::io::empty()) })),
                    Err(failure) => failure,
                }
            }
            Err(failure) => failure,
        };

        if failure.is(Kind::MissingObject) { Ok(None) } else { Err(object.error(failure, Effect::None)) }
    }
}

struct CloudObject {
    connection: Arc<Connection>,
    key: String,
    version: Option<String>,
}

impl CloudObject {
    fn url(&self) -> String {
        format!("{}{}", self.connection.url, self.key)
    }

    fn error(&self, failure: Failure, effect: Effect) -> StoreError {
        failure.into_store_error(&self.connection.url, &self.key, effect)
    }

    async fn request(&self, range: Option<Range<u64>>) -> Result<RangeResponse, Failure> {
        let object = ObjectRef { name: &self.connection.name(&self.key), version: self.version.as_deref() };
        self.connection.call(|service| Box::pin(async move { service.get(object, range).await })).await
    }

    async fn size_bytes(&self) -> Result<u64, Failure> {
        let name = self.connection.name(&self.key);
        self.connection.call(|service| Box::pin(async move { service.size_bytes(&name).await })).await
    }
}

impl RemoteObject for CloudObject {
    fn get(&self, range: Range<u64>) -> BoxFuture<'_, Result<RangeResponse, StoreError>> {
        Box::pin(async move { self.request(Some(range)).await.map_err(|failure| self.error(failure, Effect::None)) })
    }
}

impl Store for CloudStore {
    fn describe(&self) -> String {
        self.connection.url.to_string()
    }

    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>> {
        Box::pin(self.connection.link.prioritize(self.get_object(key.as_str(), limit_bytes)))
    }

    fn put<'a>(
        &'a self,
        key: &'a Key,
        bytes: &'a [u8],
        condition: Condition,
    ) -> BoxFuture<'a, Result<Version, StoreError>> {
        Box::pin(self.connection.link.prioritize(async move {
            self.check_conditional_writes().await?;

            let written = self.put_unthrottled(key.as_str(), bytes, &condition).await;
            written.map_err(|failure| self.error(failure, key.as_str(), Effect::Write))
        }))
    }

    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>> {
        Box::pin(async move {
            let page = self.list_page(prefix, after, limit).await;
            page.map_err(|failure| self.error(failure, prefix.as_str(), Effect::None))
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
        Box::pin(self.upload(key, source, expected_bytes))
    }

    fn patience(&self, bytes: u64) -> Duration {
        http::upload_timeout(PARTS_ON_A_THIN_LINK * PART_BYTES + bytes)
    }

    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        Box::pin(self.download(key, None, span))
    }

    fn delete<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<(), StoreError>> {
        Box::pin(async move {
            self.delete_object(key.as_str(), None)
                .await
                .map_err(|failure| self.error(failure, key.as_str(), Effect::Write))
        })
    }
}
