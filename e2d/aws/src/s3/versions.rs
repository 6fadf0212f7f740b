//! Lists and reads the [versions](https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListObjectVersions.html) of objects.

use super::error::{LIST_VERSIONS, read_error};
use super::{S3Store, download, lifecycle};
use crate::retry::status;
use aws_sdk_s3::Client;
use aws_sdk_s3::operation::list_object_versions::ListObjectVersionsOutput;
use aws_sdk_s3::primitives::DateTime;
use e2d_backup::store::{BoxFuture, Download, Key, Prefix, Span, StoreError};
use e2d_versions::{Content, ListedVersion, Start, VersionPage, Versions};
use jiff::Timestamp;

/// The ID of an object that was written without versioning. Some servers leave it out.
const NO_VERSION: &str = "null";

impl Versions for S3Store {
    fn store_url(&self) -> String {
        self.url("")
    }

    fn list_versions<'a>(
        &'a self,
        prefix: &'a Prefix,
        start: &'a Start,
    ) -> BoxFuture<'a, Result<VersionPage, StoreError>> {
        Box::pin(async move {
            let (key_marker, version_marker) = match start {
                Start::First => (None, None),
                Start::After(key) => (Some(self.full_key(key.as_str())), None),
                Start::Token(markers) => (markers.first().cloned(), markers.get(1).cloned()),
            };
            let list = |s3: Client| {
                s3.list_object_versions()
                    .bucket(&self.bucket.name)
                    .prefix(self.full_key(prefix.as_str()))
                    .set_key_marker(key_marker.clone())
                    .set_version_id_marker(version_marker.clone())
                    .send()
            };

            let object = self.url(prefix.as_str());
            let malformed = |why: &str| StoreError::Malformed { object: object.clone(), source: why.into() };
            match self.send(list).await {
                Ok(response) => self.version_page(response).map_err(malformed),
                // A server without versioning may answer with a plain listing, however often it is asked.
                Err(error) if status(&error) == Some(200) => Err(malformed("the response is not a list of versions")),
                Err(error) => Err(read_error(LIST_VERSIONS, object, error)),
            }
        })
    }

    fn lists_newest_first(&self) -> bool {
        true
    }

    fn get_version<'a>(
        &'a self,
        key: &'a Key,
        id: &'a str,
        span: Span,
    ) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        Box::pin(download::start(self, key, Some(id), span))
    }

    fn expiry_days(&self) -> BoxFuture<'_, Option<u32>> {
        Box::pin(lifecycle::noncurrent_days(self))
    }
}

impl S3Store {
    fn version_page(&self, response: ListObjectVersionsOutput) -> Result<VersionPage, &'static str> {
        let objects = response.versions.into_iter().flatten().map(|version| {
            let id = version.version_id.filter(|id| !id.is_empty()).unwrap_or_else(|| NO_VERSION.to_owned());
            let content = Content { id, size_bytes: version.size.unwrap_or_default().unsigned_abs() };
            (version.key, version.last_modified, version.is_latest, Some(content))
        });
        let markers = response.delete_markers.into_iter().flatten();
        let markers = markers.map(|marker| (marker.key, marker.last_modified, marker.is_latest, None));

        let mut versions = Vec::new();
        for (name, modified, is_latest, content) in objects.chain(markers) {
            let key = name.and_then(|name| Key::new(name.strip_prefix(&self.bucket.prefix)?).ok());
            let Some(key) = key else { continue };

            let created_at = modified.and_then(timestamp).ok_or("a version has no time")?;
            let is_current = is_latest.unwrap_or_default();
            versions.push(ListedVersion { key, created_at, content, is_current, ended_at: None });
        }
        // The sort is stable, so each key's versions stay in the server's order.
        versions.sort_by(|one, other| one.key.cmp(&other.key));

        if !response.is_truncated.unwrap_or_default() {
            return Ok(VersionPage { versions, next: None });
        }
        let key_marker = response.next_key_marker.ok_or("a truncated list of versions has no marker")?;
        let version_marker = response.next_version_id_marker.filter(|marker| !marker.is_empty());
        Ok(VersionPage { versions, next: Some([key_marker].into_iter().chain(version_marker).collect()) })
    }
}

fn timestamp(time: DateTime) -> Option<Timestamp> {
    Timestamp::from_nanosecond(time.as_nanos()).ok()
}
