//! Lets a replica in an immutable bucket change its few mutable objects, by creating others.
//!
//! If the store refuses to replace such an object, the new content goes to `updates/KEY/BASE/NUMBER`. `BASE` is a digest
//! of the content under the key itself, so the updates lapse if any release manages to replace that. The numbers count
//! down, so the first key of a listing is the latest. Creating the next number is a compare-and-swap.

use super::owner::PRIMARY_KEY;
use crate::store::{
    BoxFuture, Condition, Download, Key, Object, Page, Prefix, RuleMode, RuleReport, Span, Store, StoreError, Version,
};
use crate::{auth, branches, lineage, liveness};
use e2d_core::base::id::Digest;
use e2d_core::state::branches::BranchId;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncRead;

const PREFIX: &str = "updates/";
/// The largest mutable object is the branch record.
const MAX_BYTES: usize = 4 << 20;

/// Returns a handle of a store that may be a replica, whose reads follow the updates of an immutable one.
pub async fn follow_updates(store: Arc<dyn Store>) -> Result<Arc<dyn Store>, StoreError> {
    match store.list(&Prefix::trusted(PREFIX), None, 1).await {
        Ok(page) if page.entries.is_empty() => Ok(store),
        Ok(_) => Ok(with_updates(store)),
        // Credentials that are limited to the prefixes of a primary store need not allow this one.
        Err(error) if error.is_object_specific() => Ok(store),
        Err(error) => Err(error),
    }
}

pub(super) fn with_updates(store: Arc<dyn Store>) -> Arc<dyn Store> {
    Arc::new(Updatable(store))
}

fn is_mutable(key: &Key) -> bool {
    let key = key.as_str();
    [lineage::REPLICA_KEY, branches::KEY, PRIMARY_KEY].contains(&key)
        || [liveness::PREFIX, auth::PREFIX].iter().any(|prefix| key.starts_with(prefix))
}

/// One update of an object. Its key also serves as the object's version.
struct Update {
    directory: String,
    number: u32,
}

impl Update {
    fn first(key: &Key, base: &Object) -> Self {
        Self { directory: format!("{PREFIX}{key}/{}/", Digest::of(&base.bytes)), number: u32::MAX }
    }

    fn parse(text: &str) -> Option<Self> {
        let (directory, number) = text.strip_prefix(PREFIX)?.rsplit_once('/')?;
        Some(Self { directory: format!("{PREFIX}{directory}/"), number: number.parse().ok()? })
    }

    fn next(self) -> Self {
        Self { number: self.number.saturating_sub(1), ..self }
    }

    fn key(&self) -> Key {
        Key::trusted(format!("{}{:010}", self.directory, self.number))
    }
}

#[derive(Debug)]
struct Updatable(Arc<dyn Store>);

impl Updatable {
    async fn read(&self, key: &Key, limit_bytes: usize) -> Result<Option<Object>, StoreError> {
        let Some(base) = self.0.get(key, limit_bytes).await? else { return Ok(None) };

        let updates = self.0.list(&Prefix::trusted(Update::first(key, &base).directory), None, 1).await?;
        let Some(latest) = updates.entries.first() else { return Ok(Some(base)) };

        let update = self.0.get(&latest.key, limit_bytes).await?;
        Ok(Some(update.map_or(base, |update| Object { version: Version(latest.key.to_string()), ..update })))
    }

    async fn replace(&self, key: &Key, bytes: &[u8], version: Version) -> Result<Version, StoreError> {
        if let Some(latest) = Update::parse(&version.0) {
            return self.create(&latest.next(), bytes).await;
        }

        match self.0.put(key, bytes, Condition::Matches(version.clone())).await {
            Err(StoreError::Denied { .. }) => {}
            replaced => return replaced,
        }

        match self.0.get(key, MAX_BYTES).await?.filter(|base| base.version == version) {
            Some(base) => self.create(&Update::first(key, &base), bytes).await,
            None => Err(StoreError::Conflict { object: self.describe() + key.as_str() }),
        }
    }

    async fn create(&self, update: &Update, bytes: &[u8]) -> Result<Version, StoreError> {
        self.0.put(&update.key(), bytes, Condition::Absent).await?;
        Ok(Version(update.key().to_string()))
    }
}

impl Store for Updatable {
    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>> {
        if is_mutable(key) { Box::pin(self.read(key, limit_bytes)) } else { self.0.get(key, limit_bytes) }
    }

    fn put<'a>(
        &'a self,
        key: &'a Key,
        bytes: &'a [u8],
        condition: Condition,
    ) -> BoxFuture<'a, Result<Version, StoreError>> {
        match condition {
            Condition::Matches(version) if is_mutable(key) => Box::pin(self.replace(key, bytes, version)),
            condition => self.0.put(key, bytes, condition),
        }
    }

    fn describe(&self) -> String {
        self.0.describe()
    }

    fn selected_branch(&self) -> Option<BranchId> {
        self.0.selected_branch()
    }

    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>> {
        self.0.list(prefix, after, limit)
    }

    fn to_the_last_byte(&self) -> Option<Arc<dyn Store>> {
        self.0.to_the_last_byte().map(with_updates)
    }

    fn put_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        self.0.put_stream(key, source)
    }

    fn put_sized_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
        expected_bytes: u64,
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        self.0.put_sized_stream(key, source, expected_bytes)
    }

    fn patience(&self, bytes: u64) -> Duration {
        self.0.patience(bytes)
    }

    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        self.0.get_stream(key, span)
    }

    fn delete<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<(), StoreError>> {
        self.0.delete(key)
    }

    fn delete_batch<'a>(&'a self, keys: &'a [Key]) -> BoxFuture<'a, Result<bool, StoreError>> {
        self.0.delete_batch(keys)
    }

    fn lifecycle_rules(&self, mode: RuleMode) -> BoxFuture<'_, RuleReport> {
        self.0.lifecycle_rules(mode)
    }
}
