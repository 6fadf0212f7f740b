//! Requests the ranges of one version of an object over HTTP.

use super::download::{self, Body, RANGE_BYTES, Ranges};
use super::link::Link;
use crate::store::{BoxFuture, Download, Span, StoreError};
use std::ops::Range;
use tokio::io::AsyncReadExt as _;

/// Larger than any object. The limit of S3 and GCS is 5 TiB.
const UNBOUNDED_BYTES: u64 = 1 << 50;

/// A successful response to a request for a range.
pub struct RangeResponse {
    /// Identifies the object's content, as an `ETag` does.
    pub version: Option<String>,
    pub content_range: Option<String>,
    pub content_length: u64,
    pub body: Body,
}

pub trait RemoteObject: Send + Sync + 'static {
    /// Makes one attempt.
    fn get(&self, range: Range<u64>) -> BoxFuture<'_, Result<RangeResponse, StoreError>>;
}

/// Returns the range with which the download of a span begins.
#[must_use]
pub fn first_range(span: Span) -> Range<u64> {
    let start = span.start_bytes.min(UNBOUNDED_BYTES);

    // An HTTP range cannot be empty. For length 0, one byte is requested and not read.
    start..start + span.length_bytes.unwrap_or(RANGE_BYTES).clamp(1, RANGE_BYTES)
}

/// Returns the value of the `Range` header.
#[must_use]
pub fn range_header(range: &Range<u64>) -> String {
    format!("bytes={}-{}", range.start, range.end - 1)
}

impl RangeResponse {
    /// Continues the download of a span, whose [`first_range`] this response has. `url` is for errors.
    pub fn into_download(
        self,
        object: impl RemoteObject,
        span: Span,
        url: String,
        link: &Link,
    ) -> Result<Download, StoreError> {
        let start = first_range(span).start;
        let length = span.length_bytes.unwrap_or(UNBOUNDED_BYTES);
        let size_bytes = self.object_size(start, &url)?;
        let end = size_bytes.min(start.saturating_add(length));

        let first = Box::new(self.body.take(length));
        let has_whole_span = start + self.content_length >= end;
        if has_whole_span {
            return Ok(Download { size_bytes, body: first });
        }

        let pinned = Pinned { object, url, version: self.version, size_bytes };
        Ok(Download { size_bytes, body: download::download(pinned, start..end, first, link) })
    }

    /// Returns the size of the whole object. Fails if the response does not begin at the requested offset.
    pub fn object_size(&self, start: u64, url: &str) -> Result<u64, StoreError> {
        let extent = match &self.content_range {
            Some(range) => parse_content_range(range),
            // The server has sent the whole object.
            None => Some((0, self.content_length)),
        };

        match extent {
            Some((offset, size_bytes)) if offset == start => Ok(size_bytes),
            _ => Err(StoreError::Malformed { object: url.into(), source: "the server returned another range".into() }),
        }
    }
}

/// The version of an object that the first range came from.
struct Pinned<O> {
    object: O,
    url: String,
    version: Option<String>,
    size_bytes: u64,
}

impl<O: RemoteObject> Ranges for Pinned<O> {
    fn open(&self, range: Range<u64>) -> BoxFuture<'_, Result<Body, StoreError>> {
        Box::pin(async move {
            let start = range.start;
            let response = self.object.get(range).await?;

            // Servers differ in how they read `If-Match`, so the response is checked instead.
            let size_bytes = response.object_size(start, &self.url)?;
            if response.version != self.version || size_bytes != self.size_bytes {
                let source = "the object was replaced during its download".into();
                return Err(StoreError::Malformed { object: self.url.clone(), source });
            }
            Ok(response.body)
        })
    }
}

/// Returns the offset and the object's size in a value such as `bytes 0-9/SIZE`.
fn parse_content_range(value: &str) -> Option<(u64, u64)> {
    let (range, size) = value.strip_prefix("bytes ")?.split_once('/')?;
    Some((range.split_once('-')?.0.parse().ok()?, size.parse().ok()?))
}
