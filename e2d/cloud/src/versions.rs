//! Lists and reads the old versions of Azure's blobs, and the old generations of GCS's objects.

use crate::failure::{Effect, Failure};
use crate::http::retry;
use crate::service::{Dated, ListQuery, Listed, Listing};
use crate::store::CloudStore;
use e2d_backup::store::{BoxFuture, Download, Key, LIST_LIMIT, Prefix, Span, Store as _, StoreError};
use e2d_versions::{Content, ListedVersion, Start, VersionPage, Versions};

/// Stands for the ID that a blob lacks if it was written without versioning.
const UNVERSIONED: &str = "current";

impl CloudStore {
    /// `start` is a key, and is included.
    pub(crate) async fn list_all_versions(
        &self,
        prefix: &str,
        start: Option<&str>,
        page_token: Option<&str>,
    ) -> Result<Listing, Failure> {
        let (prefix, start) = (self.connection.name(prefix), start.map(|key| self.connection.name(key)));
        let query =
            ListQuery { prefix: &prefix, start: start.as_deref(), limit: LIST_LIMIT, page_token, has_versions: true };

        retry(|| self.connection.call(|service| Box::pin(async move { service.list(query).await }))).await
    }

    async fn version_page(&self, prefix: &Prefix, start: &Start) -> Result<VersionPage, Failure> {
        // GCS wants the same start with each page.
        let (page_token, first) = match start {
            Start::First => (None, None),
            Start::After(key) => (None, Some(key.as_str())),
            Start::Token(token) => (token.first().map(String::as_str), token.get(1).map(String::as_str)),
        };
        let listing = self.list_all_versions(prefix.as_str(), first, page_token).await?;

        let mut versions = Vec::new();
        for Listed { name, size_bytes, dated, .. } in listing.objects {
            let key = name.strip_prefix(&self.connection.url.prefix).and_then(|key| Key::new(key).ok());
            let Some(key) = key else { continue };

            let Dated { id, created_at, is_current, ended_at } =
                dated.ok_or_else(|| Failure::invalid("a version has no time"))?;
            let content = Some(Content { id: id.unwrap_or_else(|| UNVERSIONED.to_owned()), size_bytes });
            versions.push(ListedVersion { key, created_at, content, is_current, ended_at });
        }

        let next = listing.next_page_token.map(|token| [token].into_iter().chain(first.map(str::to_owned)).collect());
        Ok(VersionPage { versions, next })
    }
}

impl Versions for CloudStore {
    fn store_url(&self) -> String {
        self.describe()
    }

    fn list_versions<'a>(
        &'a self,
        prefix: &'a Prefix,
        start: &'a Start,
    ) -> BoxFuture<'a, Result<VersionPage, StoreError>> {
        Box::pin(async move {
            let page = self.version_page(prefix, start).await;
            page.map_err(|failure| self.error(failure, prefix.as_str(), Effect::None))
        })
    }

    fn lists_newest_first(&self) -> bool {
        false
    }

    fn get_version<'a>(
        &'a self,
        key: &'a Key,
        id: &'a str,
        span: Span,
    ) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        Box::pin(self.download(key, Some(id).filter(|id| *id != UNVERSIONED), span))
    }
}
