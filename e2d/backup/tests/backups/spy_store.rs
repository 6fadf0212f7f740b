//! A memory store that records reads and listings, and can misbehave.

use e2d_backup::store::{
    BoxFuture, Condition, Download, Key, MemoryStore, Object, Page, Prefix, Span, Store, StoreError, Version,
};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::AsyncRead;

/// A way in which a store misbehaves.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Quirk {
    /// Listings omit data objects, as if those were written after the listing had passed their keys.
    OmitsData,
    /// Listings omit data objects and their data keys.
    ListsOnlyManifests,
    /// Data objects and data keys are deleted right after they are listed, as by a concurrent prune.
    PrunesAfterListing,
    /// Every listing restarts from the first key, and claims to have more pages.
    Endless,
    /// Listings succeed, but reads are denied.
    DeniesReads,
    /// Objects can be created, but not replaced.
    Immutable,
    /// Each listing, and each read of a small object, takes [`ROUND_TRIP`].
    Remote,
}

pub(crate) const ROUND_TRIP: Duration = Duration::from_millis(50);

#[derive(Debug)]
pub(crate) struct SpyStore {
    pub(crate) memory: MemoryStore,
    /// The keys that were read.
    pub(crate) reads: Mutex<Vec<Key>>,
    /// The start key of each listing.
    pub(crate) lists: Mutex<Vec<Option<Key>>>,
    quirk: Option<Quirk>,
}

impl SpyStore {
    pub(crate) fn new(memory: MemoryStore, quirk: Option<Quirk>) -> Arc<Self> {
        Arc::new(Self { memory, reads: Mutex::default(), lists: Mutex::default(), quirk })
    }

    async fn wait_for_response(&self) {
        if let Some(Quirk::Remote) = self.quirk {
            tokio::time::sleep(ROUND_TRIP).await;
        }
    }
}

fn is_manifest(key: &Key) -> bool {
    key.as_str().ends_with(".manifest")
}

impl Store for SpyStore {
    fn describe(&self) -> String {
        self.memory.describe()
    }

    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>> {
        self.reads.lock().unwrap().push(key.clone());
        if let Some(Quirk::DeniesReads) = self.quirk {
            let object = key.to_string();
            return Box::pin(async { Err(StoreError::Denied { object, source: "the key has expired".into() }) });
        }

        Box::pin(async move {
            self.wait_for_response().await;
            self.memory.get(key, limit_bytes).await
        })
    }

    fn put<'a>(
        &'a self,
        key: &'a Key,
        bytes: &'a [u8],
        condition: Condition,
    ) -> BoxFuture<'a, Result<Version, StoreError>> {
        if matches!((self.quirk, &condition), (Some(Quirk::Immutable), Condition::Matches(_))) {
            let object = key.to_string();
            return Box::pin(async { Err(StoreError::Denied { object, source: "the object is immutable".into() }) });
        }
        self.memory.put(key, bytes, condition)
    }

    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>> {
        self.lists.lock().unwrap().push(after.cloned());
        Box::pin(async move {
            self.wait_for_response().await;
            match self.quirk {
                Some(Quirk::OmitsData) => {
                    let mut page = self.memory.list(prefix, after, limit).await?;
                    page.entries.retain(|entry| !entry.key.as_str().contains(".db.zst"));
                    Ok(page)
                }
                Some(Quirk::ListsOnlyManifests) => {
                    let mut page = self.memory.list(prefix, after, limit).await?;
                    page.entries.retain(|entry| is_manifest(&entry.key));
                    Ok(page)
                }
                Some(Quirk::PrunesAfterListing) => {
                    let page = self.memory.list(prefix, after, limit).await?;
                    for entry in page.entries.iter().filter(|entry| !is_manifest(&entry.key)) {
                        self.memory.delete(&entry.key).await?;
                    }
                    Ok(page)
                }
                Some(Quirk::DeniesReads | Quirk::Immutable | Quirk::Remote) | None => {
                    self.memory.list(prefix, after, limit).await
                }
                Some(Quirk::Endless) => Ok(Page { more: true, ..self.memory.list(prefix, None, limit).await? }),
            }
        })
    }

    fn put_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        self.memory.put_stream(key, source)
    }

    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        self.reads.lock().unwrap().push(key.clone());
        self.memory.get_stream(key, span)
    }

    fn delete<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<(), StoreError>> {
        self.memory.delete(key)
    }
}
