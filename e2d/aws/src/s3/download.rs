//! Downloads objects of any size. Large ones are read in concurrent ranges.

use super::S3Store;
use super::error::{GET, is_missing, read_error};
use crate::retry::status;
use aws_sdk_s3::Client;
use aws_sdk_s3::config::{Config, ResponseChecksumValidation};
use aws_sdk_s3::error::SdkError;
use aws_sdk_s3::operation::get_object::{GetObjectError, GetObjectOutput};
use e2d_backup::store::{BoxFuture, Download, Key, Span, StoreError};
use e2d_backup::transfer::{self, Body, RANGE_BYTES, Ranges};
use std::ops::Range;
use tokio::io::AsyncReadExt as _;

/// Larger than any S3 object, for which the limit is 5 TiB.
const UNBOUNDED_BYTES: u64 = 1 << 50;

/// Starts to download a span of an object, or returns `None` if the object does not exist.
pub(super) async fn start(store: &S3Store, key: &Key, span: Span) -> Result<Option<Download>, StoreError> {
    let (bucket, full_key, url) = (&store.bucket.name, store.full_key(key.as_str()), store.url(key.as_str()));
    let start = span.start_bytes.min(UNBOUNDED_BYTES);
    let length = span.length_bytes.unwrap_or(UNBOUNDED_BYTES);

    // An HTTP range cannot be empty. For length 0, request one byte and read none of it.
    let first_range = start..start + length.clamp(1, RANGE_BYTES);
    let first = match store.send(|s3| get(&s3, bucket, &full_key, first_range.clone())).await {
        Ok(response) => response,
        Err(error) if is_missing(&error) => return Ok(None),
        // The range starts at or after the end of the object.
        Err(error) if status(&error) == Some(416) => {
            let size = store.size_bytes(key).await?;
            return Ok(size.map(|size_bytes| Download { size_bytes, body: Box::new(tokio::io::empty()) }));
        }
        Err(error) => return Err(read_error(GET, url, error)),
    };

    let size_bytes = object_size(&first, start, &url)?;
    let end = size_bytes.min(start.saturating_add(length));
    let has_whole_span = start + first.content_length.unwrap_or_default().unsigned_abs() >= end;

    let first_body = Box::new(first.body.into_async_read().take(length));
    if has_whole_span {
        return Ok(Some(Download { size_bytes, body: first_body }));
    }

    let client = store.client().await;
    let version = ObjectVersion { client, bucket: bucket.clone(), key: full_key, url, e_tag: first.e_tag, size_bytes };
    Ok(Some(Download { size_bytes, body: transfer::download(version, start..end, first_body) }))
}

/// The version of an object that the first range came from.
struct ObjectVersion {
    client: Client,
    bucket: String,
    key: String,
    url: String,
    e_tag: Option<String>,
    size_bytes: u64,
}

impl Ranges for ObjectVersion {
    fn open(&self, range: Range<u64>) -> BoxFuture<'_, Result<Body, StoreError>> {
        Box::pin(async move {
            let start = range.start;
            let response = get(&self.client, &self.bucket, &self.key, range).await;
            let response = response.map_err(|error| read_error(GET, self.url.clone(), error))?;

            // Servers differ in how they read `If-Match`, so the response is checked instead.
            let size_bytes = object_size(&response, start, &self.url)?;
            if response.e_tag != self.e_tag || size_bytes != self.size_bytes {
                let source = "the object was replaced during its download".into();
                return Err(StoreError::Malformed { object: self.url.clone(), source });
            }
            Ok(Box::new(response.body.into_async_read()) as Body)
        })
    }
}

fn get(
    s3: &Client,
    bucket: &str,
    key: &str,
    range: Range<u64>,
) -> impl Future<Output = Result<GetObjectOutput, SdkError<GetObjectError>>> + use<> {
    let request = s3.get_object().bucket(bucket).key(key).range(format!("bytes={}-{}", range.start, range.end - 1));

    // Streamed objects carry e2d's own digests. The SDK cannot validate the checksum of a range, and would log that.
    let unchecked = Config::builder().response_checksum_validation(ResponseChecksumValidation::WhenRequired);
    Box::pin(request.customize().config_override(unchecked).send())
}

/// Returns the size of the whole object. Fails if the response does not begin at the requested offset.
fn object_size(response: &GetObjectOutput, start: u64, url: &str) -> Result<u64, StoreError> {
    let extent = match &response.content_range {
        Some(range) => parse_content_range(range),
        // The server has sent the whole object.
        None => Some((0, response.content_length.unwrap_or_default().unsigned_abs())),
    };

    match extent {
        Some((offset, size_bytes)) if offset == start => Ok(size_bytes),
        _ => Err(StoreError::Malformed { object: url.to_owned(), source: "S3 returned another range".into() }),
    }
}

/// Returns the offset and the object's size in a value such as `bytes 0-9/SIZE`.
fn parse_content_range(value: &str) -> Option<(u64, u64)> {
    let (range, size) = value.strip_prefix("bytes ")?.split_once('/')?;
    Some((range.split_once('-')?.0.parse().ok()?, size.parse().ok()?))
}
