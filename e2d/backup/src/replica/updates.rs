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
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::io::AsyncRead;
use tokio::time::Instant;

const PREFIX: &str = "updates/";
/// The largest mutable object is the branch record.
const MAX_BYTES: usize = 4 << 20;
/// How long a store without updates is taken to have none. Most never get one, and a listing costs as much as a write.
/// A writer that has missed one learns of it from its own conflict.
const RECHECK_INTERVAL: Duration = Duration::from_mins(15);

/// Returns a handle of a store that may be a replica, whose reads follow the updates of an immutable one. That is
/// `store` itself if it has none.
pub async fn follow_updates(store: Arc<dyn Store>) -> Result<Arc<dyn Store>, StoreError> {
    Ok(if any_update_in(&*store).await? { with_updates(store) } else { store })
}

async fn any_update_in(store: &dyn Store) -> Result<bool, StoreError> {
    match store.list(&Prefix::trusted(PREFIX), None, 1).await {
        Ok(page) => Ok(!page.entries.is_empty()),
        // Credentials that are limited to the prefixes of older releases do not allow this one.
        Err(error) if error.is_object_specific() => Ok(false),
        Err(error) => Err(error),
    }
}

pub(super) fn with_updates(store: Arc<dyn Store>) -> Arc<dyn Store> {
    Arc::new(Updatable { store, seen: Mutex::new(Seen::Nothing) })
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
struct Updatable {
    store: Arc<dyn Store>,
    seen: Mutex<Seen>,
}

#[derive(Clone, Copy, Debug)]
enum Seen {
    Nothing,
    NoUpdates(Instant),
    Updates,
}

impl Updatable {
    fn seen(&self) -> MutexGuard<'_, Seen> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn has_updates(&self) -> Result<bool, StoreError> {
        let seen = *self.seen();
        match seen {
            Seen::Updates => return Ok(true),
            Seen::NoUpdates(at) if at.elapsed() < RECHECK_INTERVAL => return Ok(false),
            Seen::NoUpdates(_) | Seen::Nothing => {}
        }

        let is_found = any_update_in(&*self.store).await?;
        let mut seen = self.seen();
        // Another task may have created the first update meanwhile.
        if !matches!(*seen, Seen::Updates) {
            *seen = if is_found { Seen::Updates } else { Seen::NoUpdates(Instant::now()) };
        }
        Ok(matches!(*seen, Seen::Updates))
    }

    async fn read(&self, key: &Key, limit_bytes: usize) -> Result<Option<Object>, StoreError> {
        let Some(base) = self.store.get(key, limit_bytes).await? else { return Ok(None) };
        if !self.has_updates().await? {
            return Ok(Some(base));
        }

        let updates = self.store.list(&Prefix::trusted(Update::first(key, &base).directory), None, 1).await?;
        let Some(latest) = updates.entries.first() else { return Ok(Some(base)) };

        let update = self.store.get(&latest.key, limit_bytes).await?;
        Ok(Some(update.map_or(base, |update| Object { version: Version(latest.key.to_string()), ..update })))
    }

    async fn replace(&self, key: &Key, bytes: &[u8], version: Version) -> Result<Version, StoreError> {
        if let Some(latest) = Update::parse(&version.0) {
            return self.create(&latest.next(), bytes).await;
        }

        match self.store.put(key, bytes, Condition::Matches(version.clone())).await {
            Err(StoreError::Denied { .. }) => {}
            replaced => return replaced,
        }

        match self.store.get(key, MAX_BYTES).await?.filter(|base| base.version == version) {
            Some(base) => self.create(&Update::first(key, &base), bytes).await,
            None => Err(StoreError::Conflict { object: self.describe() + key.as_str() }),
        }
    }

    async fn create(&self, update: &Update, bytes: &[u8]) -> Result<Version, StoreError> {
        *self.seen() = Seen::Updates;
        self.store.put(&update.key(), bytes, Condition::Absent).await?;
        Ok(Version(update.key().to_string()))
    }
}

impl Store for Updatable {
    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>> {
        if is_mutable(key) { Box::pin(self.read(key, limit_bytes)) } else { self.store.get(key, limit_bytes) }
    }

    fn put<'a>(
        &'a self,
        key: &'a Key,
        bytes: &'a [u8],
        condition: Condition,
    ) -> BoxFuture<'a, Result<Version, StoreError>> {
        match condition {
            Condition::Matches(version) if is_mutable(key) => Box::pin(self.replace(key, bytes, version)),
            condition => self.store.put(key, bytes, condition),
        }
    }

    fn describe(&self) -> String {
        self.store.describe()
    }

    fn selected_branch(&self) -> Option<BranchId> {
        self.store.selected_branch()
    }

    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>> {
        self.store.list(prefix, after, limit)
    }

    fn to_the_last_byte(&self) -> Option<Arc<dyn Store>> {
        self.store.to_the_last_byte().map(with_updates)
    }

    fn put_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        self.store.put_stream(key, source)
    }

    fn put_sized_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
        expected_bytes: u64,
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        self.store.put_sized_stream(key, source, expected_bytes)
    }

    fn patience(&self, bytes: u64) -> Duration {
        self.store.patience(bytes)
    }

    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        self.store.get_stream(key, span)
    }

    fn delete<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<(), StoreError>> {
        self.store.delete(key)
    }

    fn delete_batch<'a>(&'a self, keys: &'a [Key]) -> BoxFuture<'a, Result<bool, StoreError>> {
        self.store.delete_batch(keys)
    }

    fn lifecycle_rules(&self, mode: RuleMode) -> BoxFuture<'_, RuleReport> {
        self.store.lifecycle_rules(mode)
    }
}
