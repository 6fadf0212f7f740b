//! Downloads objects of any size. Large ones are read in concurrent ranges.

use super::S3Store;
use super::error::{GET, GET_VERSION, is_missing, read_error};
use crate::retry::status;
use aws_sdk_s3::Client;
use aws_sdk_s3::config::{Config, ResponseChecksumValidation};
use aws_sdk_s3::error::SdkError;
use aws_sdk_s3::operation::get_object::{GetObjectError, GetObjectOutput};
use e2d_backup::store::{BoxFuture, Download, Key, Span, StoreError};
use e2d_backup::transfer::{RangeResponse, RemoteObject, first_range, range_header};
use std::ops::Range;

/// Starts to download a span of an object, or returns `None` if the object does not exist. Without `version`, reads the
/// current one.
pub(super) async fn start(
    store: &S3Store,
    key: &Key,
    version: Option<&str>,
    span: Span,
) -> Result<Option<Download>, StoreError> {
    let url = store.url(key.as_str());
    let address = Address {
        bucket: store.bucket.name.clone(),
        key: store.full_key(key.as_str()),
        version: version.map(str::to_owned),
    };

    let first = match store.send(|s3| get(&s3, &address, &first_range(span))).await {
        Ok(output) => response(output),
        Err(error) if is_missing(&error) => return Ok(None),
        // The range starts at or after the end of the object.
        Err(error) if status(&error) == Some(416) && version.is_none() => {
            let size = store.size_bytes(key).await?;
            return Ok(size.map(|size_bytes| Download { size_bytes, body: Box::new(tokio::io::empty()) }));
        }
        Err(error) => return Err(read_error(address.action(), url, error)),
    };

    let object = S3Object { client: store.client().await, address, url: url.clone() };
    first.into_download(object, span, url, &store.link).map(Some)
}

struct Address {
    bucket: String,
    key: String,
    version: Option<String>,
}

impl Address {
    fn action(&self) -> &'static str {
        if self.version.is_some() { GET_VERSION } else { GET }
    }
}

struct S3Object {
    client: Client,
    address: Address,
    url: String,
}

impl RemoteObject for S3Object {
    fn get(&self, range: Range<u64>) -> BoxFuture<'_, Result<RangeResponse, StoreError>> {
        Box::pin(async move {
            let output = get(&self.client, &self.address, &range).await;
            output.map(response).map_err(|error| read_error(self.address.action(), self.url.clone(), error))
        })
    }
}

fn get(
    s3: &Client,
    Address { bucket, key, version }: &Address,
    range: &Range<u64>,
) -> impl Future<Output = Result<GetObjectOutput, SdkError<GetObjectError>>> + use<> {
    let request = s3.get_object().bucket(bucket).key(key).set_version_id(version.clone()).range(range_header(range));

    // Streamed objects carry e2d's own digests. The SDK cannot validate the checksum of a range, and would log that.
    let unchecked = Config::builder().response_checksum_validation(ResponseChecksumValidation::WhenRequired);
    Box::pin(request.customize().config_override(unchecked).send())
}

fn response(output: GetObjectOutput) -> RangeResponse {
    RangeResponse {
        version: output.e_tag,
        content_range: output.content_range,
        content_length: output.content_length.unwrap_or_default().unsigned_abs(),
        body: Box::new(output.body.into_async_read()),
    }
}
