//! Keeps an agent that has lost the writer's lease from changing a store.
//!
//! A request that has passed the check can still land late. That is harmless: backups are immutable and named after
//! their epoch and writer, other objects change by compare-and-swap, and an expired backup stays expired.

use super::Election;
use e2d_backup::store::{
    BoxFuture, Condition, Download, Key, Object, Page, Prefix, RuleMode, RuleReport, Span, Store, StoreError, Version,
};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncRead;

#[derive(Debug)]
pub(super) struct FencedStore {
    pub(super) store: Arc<dyn Store>,
    pub(super) election: Arc<Election>,
}

impl FencedStore {
    async fn check(&self) -> Result<(), StoreError> {
        let confirmed = self.election.confirm().await;
        confirmed.map_err(|why| StoreError::Unreachable { object: self.describe(), source: why.into() })
    }
}

impl Store for FencedStore {
    fn describe(&self) -> String {
        self.store.describe()
    }

    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>> {
        self.store.get(key, limit_bytes)
    }

    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        self.store.get_stream(key, span)
    }

    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>> {
        self.store.list(prefix, after, limit)
    }

    fn put<'a>(
        &'a self,
        key: &'a Key,
        bytes: &'a [u8],
        condition: Condition,
    ) -> BoxFuture<'a, Result<Version, StoreError>> {
        Box::pin(async move {
            self.check().await?;
            self.store.put(key, bytes, condition).await
        })
    }

    fn put_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        Box::pin(async move {
            self.check().await?;
            self.store.put_stream(key, source).await
        })
    }

    fn delete<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<(), StoreError>> {
        Box::pin(async move {
            self.check().await?;
            self.store.delete(key).await
        })
    }

    fn delete_batch<'a>(&'a self, keys: &'a [Key]) -> BoxFuture<'a, Result<bool, StoreError>> {
        Box::pin(async move {
            self.check().await?;
            self.store.delete_batch(keys).await
        })
    }

    fn to_the_last_byte(&self) -> Option<Arc<dyn Store>> {
        self.store.to_the_last_byte().map(|store| self.election.fence(store))
    }

    fn patience(&self, bytes: u64) -> Duration {
        self.store.patience(bytes)
    }

    fn lifecycle_rules(&self, mode: RuleMode) -> BoxFuture<'_, RuleReport> {
        self.store.lifecycle_rules(mode)
    }
}
