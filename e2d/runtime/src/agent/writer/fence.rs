//! Keeps an agent that has lost the writer's lease from changing a store.
//!
//! A request that has passed the check can still land late. That is harmless: backups are immutable and named after
//! their epoch and writer, other objects change by compare-and-swap, and an expired backup stays expired.

use e2d_agent::lease::REQUEST_TIMEOUT;
use e2d_backup::store::{
    BoxFuture, Condition, Download, Key, Object, Page, Prefix, RuleMode, RuleReport, Span, Store, StoreError, Version,
};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncRead;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

/// This agent's hold on the lease.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Standing {
    pub(crate) term: Option<u64>,
    pub(crate) valid_until: Option<Instant>,
    /// Why the lease cannot be read or written.
    pub(crate) error: Option<String>,
}

impl Standing {
    fn holds_lease(&self) -> bool {
        self.valid_until > Some(Instant::now())
    }
}

/// Returns a handle that changes `store` only while this agent holds the lease.
pub(crate) fn fence(store: Arc<dyn Store>, standing: watch::Receiver<Standing>) -> Arc<dyn Store> {
    Arc::new(FencedStore { store, standing })
}

#[derive(Debug)]
struct FencedStore {
    store: Arc<dyn Store>,
    standing: watch::Receiver<Standing>,
}

impl FencedStore {
    /// Fails unless this agent holds the lease, or a late renewal succeeds within the same term.
    async fn check(&self) -> Result<(), StoreError> {
        let mut standings = self.standing.clone();
        let term = standings.borrow().term;
        let is_decided = |now: &Standing| term.is_none() || now.term != term || now.holds_lease();
        let _ = timeout(REQUEST_TIMEOUT, standings.wait_for(is_decided)).await;

        let standing = standings.borrow();
        if standing.term == term && standing.holds_lease() {
            return Ok(());
        }
        let why = standing.error.clone().unwrap_or_else(|| "this agent does not hold the writer's lease".to_owned());
        Err(StoreError::Unreachable { object: self.describe(), source: why.into() })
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
        self.put_sized_stream(key, source, 0)
    }

    fn put_sized_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
        expected_bytes: u64,
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        Box::pin(async move {
            self.check().await?;
            self.store.put_sized_stream(key, source, expected_bytes).await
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
        self.store.to_the_last_byte().map(|store| fence(store, self.standing.clone()))
    }

    fn patience(&self, bytes: u64) -> Duration {
        self.store.patience(bytes)
    }

    fn lifecycle_rules(&self, mode: RuleMode) -> BoxFuture<'_, RuleReport> {
        self.store.lifecycle_rules(mode)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::agent_store::key;
    use e2d_backup::store::MemoryStore;

    fn valid_for(term: u64, seconds: u64) -> Standing {
        Standing { term: Some(term), valid_until: Some(Instant::now() + Duration::from_secs(seconds)), error: None }
    }

    /// S29: the writes run before the driver has noticed that the lease has expired.
    #[tokio::test(start_paused = true)]
    async fn a_writer_that_wakes_after_its_lease_changes_nothing() {
        let store = MemoryStore::new();
        let standing = watch::Sender::new(valid_for(1, 16));
        let fenced = fence(Arc::new(store.clone()), standing.subscribe());
        let [old, new] = ["old", "new"].map(|name| key(name).unwrap());
        fenced.put(&old, b"x", Condition::Absent).await.unwrap();

        tokio::time::advance(Duration::from_secs(16)).await;
        fenced.put(&new, b"x", Condition::Absent).await.unwrap_err();
        fenced.put_stream(&new, &mut &b"x"[..]).await.unwrap_err();
        fenced.delete_batch(std::slice::from_ref(&old)).await.unwrap_err();
        fenced.delete(&old).await.unwrap_err();

        assert!(store.get(&old, 1).await.unwrap().is_some());
        assert!(store.get(&new, 1).await.unwrap().is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn a_write_waits_for_a_late_renewal_but_not_for_another_term() {
        for (next_term, is_written) in [(1, true), (2, false)] {
            let standing = watch::Sender::new(valid_for(1, 0));
            let fenced = fence(Arc::new(MemoryStore::new()), standing.subscribe());
            let name = key("object").unwrap();
            let renewal = async {
                tokio::time::sleep(Duration::from_secs(8)).await;
                standing.send_replace(valid_for(next_term, 16));
            };

            let (written, ()) = tokio::join!(fenced.put(&name, b"x", Condition::Absent), renewal);

            assert_eq!(written.is_ok(), is_written, "term {next_term}");
        }
    }
}
