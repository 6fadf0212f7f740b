//! Reads and writes the branch record, whose content [`e2d_core::state::branches`] defines.
//!
//! The listings of snapshots and deltas read it, and return only the live history. To read another history, wrap the
//! store with [`select`].

use crate::delta::Stream;
use crate::store::{
    BoxFuture, Condition, Disposition, Download, Key, Object, Page, Prefix, Span, Store, StoreError, Version,
};
use e2d_core::base::id::{Nonce, Revision};
use e2d_core::decision::step::NewBranch;
use e2d_core::observe::{self, StoredBranches};
use e2d_core::state::branches::{Branch, BranchId, Branches, History};
use std::sync::Arc;
use tokio::io::AsyncRead;

pub const KEY: &str = "branches";
const MAX_BYTES: usize = 4 << 20;
/// Retries of a write that raced with another node's. All members write at once when a cluster shuts down.
const RETRIES: usize = 8;

/// Reads the record, which is empty if the store has none.
pub async fn read(store: &dyn Store) -> Result<StoredBranches, StoreError> {
    let Some(object) = store.get(&Key::trusted(KEY), MAX_BYTES).await? else { return Ok(StoredBranches::default()) };

    let malformed = |error| StoreError::Malformed { object: store.describe() + KEY, source: Box::new(error) };
    let branches = Branches::decode(&object.bytes).map_err(malformed)?;
    Ok(StoredBranches::new(branches, Some(observe::Version(object.version.0))))
}

/// Returns the history of a stream that this handle of the store shows.
pub(crate) fn history_in(store: &dyn Store, branches: &Branches, stream: Stream) -> History {
    branches.history(stream.epoch, stream.cluster, store.selected_branch())
}

pub(crate) async fn history(store: &dyn Store, stream: Stream) -> Result<History, StoreError> {
    Ok(history_in(store, &read(store).await?.branches, stream))
}

/// Makes a new branch the live one, unless the record has changed since it was read. Returns the new record.
pub async fn begin(store: &dyn Store, new: &NewBranch) -> Result<StoredBranches, StoreError> {
    let mut branch: Branch = new.branch;
    branch.began_at = jiff::Timestamp::now().as_second();

    let next = new.record.with_branch(branch, Nonce(rand::random()));
    match write(store, &next, new.replaces.as_ref()).await {
        // The write may have landed although its reply was lost.
        Err(error) if error.disposition() == Disposition::LookAgain => {
            read(store).await.ok().filter(|stored| stored.branches == next).ok_or(error)
        }
        written => written,
    }
}

/// Records that a branch's backups have reached a revision, so that a restore notices if the last ones are lost.
pub async fn record_reached(store: &dyn Store, branch: BranchId, revision: Revision) -> Result<(), StoreError> {
    update(store, |record| record.with_reached(branch, revision, Nonce(rand::random()))).await
}

/// Records that a branch's own backups are deleted, so that retention no longer keeps their base.
pub async fn record_deleted(store: &dyn Store, branch: BranchId) -> Result<(), StoreError> {
    update(store, |record| record.with_deleted(branch, Nonce(rand::random()))).await
}

/// Applies a change to the record, unless `change` returns `None`.
async fn update(store: &dyn Store, change: impl Fn(&Branches) -> Option<Branches>) -> Result<(), StoreError> {
    let mut retries = 0;
    loop {
        let stored = read(store).await?;
        let Some(next) = change(&stored.branches) else { return Ok(()) };

        match write(store, &next, stored.version.as_ref()).await {
            Err(error) if error.disposition() == Disposition::LookAgain && retries < RETRIES => retries += 1,
            written => return written.map(drop),
        }
    }
}

/// Writes the record if the store still has the version `replaces`, or none.
pub(crate) async fn write(
    store: &dyn Store,
    branches: &Branches,
    replaces: Option<&observe::Version>,
) -> Result<StoredBranches, StoreError> {
    let condition = replaces.map_or(Condition::Absent, |version| Condition::Matches(Version(version.0.clone())));
    let version = store.put(&Key::trusted(KEY), &branches.encode(), condition).await?;
    Ok(StoredBranches::new(branches.clone(), Some(observe::Version(version.0))))
}

/// Returns a handle of the store whose listings show the history of a branch, in place of its epoch's live one.
#[must_use]
pub fn select(store: Arc<dyn Store>, branch: BranchId) -> Arc<dyn Store> {
    Arc::new(Selection { store, branch })
}

#[derive(Debug)]
struct Selection {
    store: Arc<dyn Store>,
    branch: BranchId,
}

impl Store for Selection {
    fn selected_branch(&self) -> Option<BranchId> {
        Some(self.branch)
    }

    fn describe(&self) -> String {
        self.store.describe()
    }

    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>> {
        self.store.get(key, limit_bytes)
    }

    fn put<'a>(
        &'a self,
        key: &'a Key,
        bytes: &'a [u8],
        condition: Condition,
    ) -> BoxFuture<'a, Result<Version, StoreError>> {
        self.store.put(key, bytes, condition)
    }

    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>> {
        self.store.list(prefix, after, limit)
    }

    fn put_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        self.store.put_stream(key, source)
    }

    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        self.store.get_stream(key, span)
    }

    fn delete<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<(), StoreError>> {
        self.store.delete(key)
    }
}
