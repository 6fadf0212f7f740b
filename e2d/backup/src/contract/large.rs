//! Conformance tests for streamed objects.

use super::{Handles, Violation, create, ensure, expect_conflict, expect_ok, get, key, list_all, noise};
use crate::store::{Key, Span, Store, StoreError};
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncReadExt as _, ReadBuf};

/// Larger than two minimum-size S3 multipart parts, and deliberately unaligned.
const SIZE: usize = 12 * 1024 * 1024 + 13;

async fn read(store: &Arc<dyn Store>, key: &Key, span: Span) -> Result<(u64, Vec<u8>), Violation> {
    let found = expect_ok("get_stream", store.get_stream(key, span).await)?;
    let Some(mut download) = found else { return Err(Violation(format!("{key} does not exist"))) };
    let mut bytes = Vec::new();
    download.body.read_to_end(&mut bytes).await.map_err(|error| Violation(format!("reading {key}: {error}")))?;
    Ok((download.size_bytes, bytes))
}

/// Checks that a large object streamed through one handle of a store can be read in byte ranges through another. A
/// range is clamped to the object's end, and every read reports the size of the whole object.
pub(super) async fn large_object_supports_range_reads(stores: Handles) -> Result<(), Violation> {
    let key = key("archives/1/large")?;
    let bytes = noise(3, SIZE);
    let size_bytes = expect_ok("put_stream", stores[0].put_stream(&key, &mut bytes.as_slice()).await)?;
    ensure(size_bytes == SIZE as u64, || format!("{SIZE} bytes were stored as {size_bytes}"))?;

    let part = |start: usize, length: usize| Span { start_bytes: start as u64, length_bytes: Some(length as u64) };
    let spans = [
        (Span::ALL, 0..SIZE),
        (Span::from(1), 1..SIZE),
        (Span::from(SIZE as u64 - 1), SIZE - 1..SIZE),
        (Span::from(SIZE as u64), SIZE..SIZE),
        (Span::from(u64::MAX), SIZE..SIZE),
        (part(0, 1), 0..1),
        (part(5_000_000, 6_000_000), 5_000_000..11_000_000),
        (part(SIZE - 5, 100), SIZE - 5..SIZE),
        (part(7, 0), 7..7),
    ];
    for (span, expected) in spans {
        let (size, found) = read(&stores[1], &key, span).await?;
        ensure(size == SIZE as u64, || format!("{span:?}: wrong object size {size}"))?;
        ensure(found == bytes[expected], || format!("{span:?}: content mismatch ({} bytes)", found.len()))?;
    }

    let listed = list_all(&stores[1], "archives/").await?;
    ensure(listed.len() == 1 && listed[0].size_bytes == SIZE as u64, || format!("listed as {listed:?}"))
}

pub(super) async fn put_stream_does_not_overwrite(stores: Handles) -> Result<(), Violation> {
    let key = key("archives/1/large")?;
    create(&stores[0], &key, b"first").await?;
    let bytes = noise(4, SIZE);
    expect_conflict("streaming over an existing object", &stores[1].put_stream(&key, &mut bytes.as_slice()).await)?;
    let found = get(&stores[0], &key).await?;
    ensure(found.as_ref().is_some_and(|found| found.bytes == b"first"), || format!("object was modified: {found:?}"))
}

/// Requires that no object remains, under this key or any other.
async fn ensure_empty(store: &Arc<dyn Store>, key: &Key) -> Result<(), Violation> {
    let found = get(store, key).await?.map(|found| found.bytes.len());
    ensure(found.is_none(), || format!("partial object of {found:?} bytes remains"))?;
    let listed = list_all(store, "").await?;
    ensure(listed.is_empty(), || format!("leftover objects: {listed:?}"))
}

/// A source that yields some bytes, and then fails or stalls forever.
struct InterruptedSource {
    bytes: io::Cursor<Vec<u8>>,
    then: Interruption,
}

enum Interruption {
    Fail,
    Stall,
}

impl AsyncRead for InterruptedSource {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = buf.filled().len();
        match Pin::new(&mut self.bytes).poll_read(cx, buf) {
            Poll::Ready(Ok(())) if buf.filled().len() == before => match self.then {
                Interruption::Fail => Poll::Ready(Err(io::Error::other("the source failed"))),
                Interruption::Stall => Poll::Pending,
            },
            read => read,
        }
    }
}

pub(super) async fn failed_source_leaves_no_object(stores: Handles) -> Result<(), Violation> {
    for length in [0, 1, 6 * 1024 * 1024, SIZE] {
        let key = key("archives/1/large")?;
        let mut source = InterruptedSource { bytes: io::Cursor::new(noise(5, length)), then: Interruption::Fail };
        let result = stores[0].put_stream(&key, &mut source).await;
        let is_source_error = matches!(result, Err(StoreError::Source { .. }));
        ensure(is_source_error, || format!("a source that failed after {length} bytes gave {result:?}"))?;
        ensure_empty(&stores[1], &key).await?;
    }
    let key = key("archives/1/large")?;
    expect_ok("retry", stores[0].put_stream(&key, &mut b"whole".as_slice()).await).map(drop)
}

pub(super) async fn cancelled_upload_leaves_no_object(stores: Handles) -> Result<(), Violation> {
    let key = key("archives/1/large")?;
    let mut source = InterruptedSource { bytes: io::Cursor::new(noise(6, SIZE)), then: Interruption::Stall };
    {
        let mut stream = stores[0].put_stream(&key, &mut source);
        // Poll until the source stalls, and then drop the future.
        std::future::poll_fn(|cx| {
            if stream.as_mut().poll(cx).is_ready() {
                return Poll::Ready(Err(Violation("upload finished before its source did".to_owned())));
            }
            cx.waker().wake_by_ref();
            Poll::Ready(Ok(()))
        })
        .await?;
        for _ in 0..1000 {
            tokio::task::yield_now().await;
            let polled = std::future::poll_fn(|cx| Poll::Ready(stream.as_mut().poll(cx))).await;
            ensure(polled.is_pending(), || "upload finished before its source did".to_owned())?;
        }
    }
    ensure_empty(&stores[1], &key).await
}

pub(super) async fn empty_stream_creates_an_empty_object(stores: Handles) -> Result<(), Violation> {
    let key = key("archives/1/empty")?;
    let size_bytes = expect_ok("put_stream", stores[0].put_stream(&key, &mut b"".as_slice()).await)?;
    let (size, bytes) = read(&stores[1], &key, Span::ALL).await?;
    ensure((size_bytes, size, bytes.len()) == (0, 0, 0), || format!("{size_bytes} stored, {size} found"))
}
