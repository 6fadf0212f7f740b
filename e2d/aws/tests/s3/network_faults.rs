//! Runs the conformance suite over a connection that fails every few requests, retrying as the store's errors direct.

use crate::fixture::Fixture;
use anyhow::{Context as _, Result, ensure};
use e2d_backup::contract::{Handles, PROPERTIES};
use e2d_backup::store::{
    BoxFuture, Condition, Disposition, Download, Entry, Key, Object, Page, Prefix, Span, Store, StoreError, Version,
};
use e2d_testkit::ProxyAction;
use std::io::Cursor;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt as _};

/// Conformance properties that cannot be tested through the retrying wrapper. The wrapper cannot recognize its own
/// increment if another one overwrites it before the read-back. It also buffers the source, so the store under test
/// never sees a source fail or stall.
const SKIPPED: [&str; 4] = [
    "no_increment_is_lost",
    "a_deleted_object_is_not_replaced",
    "failed_source_leaves_no_object",
    "cancelled_upload_leaves_no_object",
];
/// The length of a unique token appended to each object, by which a write recognizes its own result, as with the
/// lineage object's nonce.
const TOKEN_BYTES: usize = 8;
/// A read limit above anything that a property writes.
const READ_LIMIT_BYTES: usize = 64 << 20;

/// A store wrapper that retries until it gets a definitive result.
#[derive(Debug)]
struct RetryingStore(Arc<dyn Store>);

impl RetryingStore {
    fn next_token() -> [u8; TOKEN_BYTES] {
        static NEXT: AtomicU64 = AtomicU64::new(1);
        NEXT.fetch_add(1, Ordering::Relaxed).to_be_bytes()
    }

    /// Writes an object, and reads it back after each non-fatal error to learn whether the write took effect.
    async fn write<'a, T>(
        &'a self,
        key: &'a Key,
        bytes: &[u8],
        condition: &Condition,
        mut write: impl FnMut() -> BoxFuture<'a, Result<T, StoreError>>,
        on_applied: impl FnOnce(Version) -> T,
    ) -> Result<T, StoreError> {
        loop {
            match write().await {
                Err(error) if error.disposition() != Disposition::Fatal => {}
                outcome => return outcome,
            }
            match (retry_until_definitive(|| self.0.get(key, READ_LIMIT_BYTES)).await?, condition) {
                (Some(found), _) if found.bytes == bytes => return Ok(on_applied(found.version)),
                // The write did not take effect and its condition still holds, so retry.
                (None, Condition::Absent) => {}
                (Some(found), Condition::Matches(version)) if found.version == *version => {}
                _ => return Err(StoreError::Conflict { object: key.to_string() }),
            }
        }
    }
}

/// Retries a request until it succeeds or fails with a fatal error.
async fn retry_until_definitive<'a, T>(
    mut request: impl FnMut() -> BoxFuture<'a, Result<T, StoreError>>,
) -> Result<T, StoreError> {
    loop {
        match request().await {
            Err(error) if error.disposition() != Disposition::Fatal => {}
            outcome => return outcome,
        }
    }
}

fn size_without_token(size_bytes: u64) -> u64 {
    size_bytes - TOKEN_BYTES as u64
}

impl Store for RetryingStore {
    fn describe(&self) -> String {
        self.0.describe()
    }

    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>> {
        Box::pin(async move {
            let found = retry_until_definitive(|| self.0.get(key, limit_bytes + TOKEN_BYTES)).await;
            match found {
                Err(StoreError::TooLarge { object, size_bytes, limit_bytes }) => {
                    let (size_bytes, limit_bytes) = (size_without_token(size_bytes), size_without_token(limit_bytes));
                    Err(StoreError::TooLarge { object, size_bytes, limit_bytes })
                }
                found => Ok(found?.map(|mut found| {
                    found.bytes.truncate(found.bytes.len() - TOKEN_BYTES);
                    found
                })),
            }
        })
    }

    fn put<'a>(
        &'a self,
        key: &'a Key,
        bytes: &'a [u8],
        condition: Condition,
    ) -> BoxFuture<'a, Result<Version, StoreError>> {
        Box::pin(async move {
            let bytes = [bytes, &Self::next_token()].concat();
            self.write(key, &bytes, &condition, || self.0.put(key, &bytes, condition.clone()), |version| version).await
        })
    }

    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>> {
        Box::pin(async move {
            let page = retry_until_definitive(|| self.0.list(prefix, after, limit)).await?;
            let entries = page.entries.into_iter();
            let entries =
                entries.map(|entry| Entry { size_bytes: size_without_token(entry.size_bytes), ..entry }).collect();
            Ok(Page { entries, ..page })
        })
    }

    fn put_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        Box::pin(async move {
            let mut bytes = Vec::new();
            let read = source.read_to_end(&mut bytes).await;
            read.map_err(|source| StoreError::Source { object: key.to_string(), source })?;
            bytes.extend(Self::next_token());
            let size_bytes = bytes.len() as u64;
            let put =
                || -> BoxFuture<'_, _> { Box::pin(async { self.0.put_stream(key, &mut bytes.as_slice()).await }) };
            self.write(key, &bytes, &Condition::Absent, put, |_| size_bytes).await.map(size_without_token)
        })
    }

    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        Box::pin(async move {
            let mut bytes = Vec::new();
            loop {
                let from = span.start_bytes.saturating_add(bytes.len() as u64);
                let found = retry_until_definitive(|| self.0.get_stream(key, Span::from(from))).await?;
                let Some(mut found) = found else { return Ok(None) };
                // If the download breaks off, keep the bytes received and request the rest.
                if found.body.read_to_end(&mut bytes).await.is_ok() {
                    let size_bytes = size_without_token(found.size_bytes);
                    let left = size_bytes.saturating_sub(span.start_bytes).min(span.length_bytes.unwrap_or(u64::MAX));
                    bytes.truncate(left as usize);
                    return Ok(Some(Download { size_bytes, body: Box::new(Cursor::new(bytes)) }));
                }
            }
        })
    }

    fn delete<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<(), StoreError>> {
        Box::pin(retry_until_definitive(|| self.0.delete(key)))
    }
}

/// S15: if the `CompleteMultipartUpload` request or its response is lost, the parts are not uploaded again. An object
/// from another upload is not mistaken for this one's.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_completion_does_not_repeat_the_upload() -> Result<()> {
    let bucket = Fixture::versitygw("uploads")?;
    let store = bucket.store("uploads")?;
    let bytes = vec![7_u8; 20 << 20];
    for (n, action) in
        [ProxyAction::DropResponse, ProxyAction::DropRequest, ProxyAction::Reject(503)].into_iter().enumerate()
    {
        let (uploads_started, completions) = (Arc::new(AtomicUsize::new(0)), AtomicUsize::new(0));
        let counted = uploads_started.clone();
        bucket.proxy.set_handler(move |request| {
            let (is_post, query) = (request.method() == "POST", request.uri().query().unwrap_or_default());
            let is_completion = is_post && query.contains("uploadId");
            counted.fetch_add(usize::from(is_post && !is_completion), Ordering::Relaxed);
            if is_completion && completions.fetch_add(1, Ordering::Relaxed) == 0 {
                action.clone()
            } else {
                ProxyAction::Pass
            }
        });
        let key = Key::new(format!("archive-{n}"))?;
        ensure!(store.put_stream(&key, &mut bytes.as_slice()).await? == bytes.len() as u64);
        ensure!(store.get(&key, READ_LIMIT_BYTES).await?.is_some_and(|found| found.bytes == bytes));
        ensure!(uploads_started.load(Ordering::Relaxed) == 1, "the multipart upload was restarted");
        let second_upload = store.put_stream(&key, &mut bytes.as_slice()).await;
        ensure!(matches!(second_upload, Err(StoreError::Conflict { .. })), "{second_upload:?}");
    }
    bucket.passed()
}

mod slow {
    use super::*;

    /// S1, S2: a transient failure is never taken as a result. A third of the requests are dropped before, during or after
    /// execution, get a spurious error, or get a truncated response. No operation may wrongly report success, a missing
    /// object or an empty listing.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn versitygw_passes_the_conformance_suite_with_network_faults() -> Result<()> {
        let bucket = Fixture::versitygw("weather")?;
        let request_count = AtomicUsize::new(0);
        bucket.proxy.set_handler(move |_| {
            // Hash the counter so that the faults do not synchronize with the clients' request patterns.
            let request_count = request_count.fetch_add(1, Ordering::Relaxed).wrapping_mul(0x9e37_79b9) >> 8;
            let actions = [
                ProxyAction::DropRequest,
                ProxyAction::TruncateRequest,
                ProxyAction::DropResponse,
                ProxyAction::TruncateResponse(5),
                ProxyAction::Reject(500),
                ProxyAction::Reject(503),
                ProxyAction::Reject(403),
                ProxyAction::Reject(412),
                ProxyAction::Delay(Duration::from_millis(50)),
            ];
            if request_count.is_multiple_of(3) {
                actions[request_count / 3 % actions.len()].clone()
            } else {
                ProxyAction::Pass
            }
        });
        for property in PROPERTIES.iter().filter(|property| !SKIPPED.contains(&property.name)) {
            let handle = |_| Ok(Arc::new(RetryingStore(bucket.store(property.name)?)) as Arc<dyn Store>);
            let handles: Result<Handles> = (0..2).map(handle).collect();
            (property.check)(handles?).await.context(property.name)?;
        }
        ensure!(SKIPPED.iter().all(|name| PROPERTIES.iter().any(|property| property.name == *name)));
        bucket.passed()
    }
}
