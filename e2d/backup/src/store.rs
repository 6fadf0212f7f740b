//! The backup store interface: named objects in a directory, a bucket or memory.
//!
//! [`crate::contract`] checks four guarantees on every implementation:
//!
//! * **Errors never look empty** (S2). `None` or an empty page means that the store was reached and has no such
//!   object. Any failure is a [`StoreError`].
//! * **Every write is conditional.** It creates a missing object or replaces exactly the version that the writer
//!   read. Among writers with the same condition, in any number of processes, one wins.
//! * **Writes are atomic.** An object is absent or complete, despite failures and crashes.
//! * **Read-after-write consistency.** Reads and listings include every write acknowledged before they began.
//!
//! [`crate::snapshot`] and [`crate::lineage`] define what the objects mean. The interface guarantees no timeouts or
//! retries, since the caller knows how long it can wait. A dropped future may still take effect, so treat a cancelled
//! write as [`StoreError::Ambiguous`].

mod directory;
mod error;
mod key;
mod memory;
mod once;
mod paginate;
mod retry;
mod rules;

pub use directory::{DirectoryStore, RootPolicy};
pub use error::{Disposition, StoreError};
pub use key::{InvalidKeyError, Key, Prefix};
pub use memory::{Fault, MemoryStore};
pub(crate) use once::{put_once, put_or_repair};
pub(crate) use paginate::{for_each_entry, next_page};
pub use retry::{with_backoff, with_retries};
pub use rules::{RuleMode, RuleReport};

use e2d_core::base::id::Digest;
use e2d_core::state::branches::BranchId;
use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncRead;

#[doc(hidden)]
pub use crate::compat::store::*;

/// A boxed future, so that the traits can be used as trait objects.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Maximum number of entries in one [`Store::list`] page. S3 has the same limit.
pub const LIST_LIMIT: usize = 1000;

/// Identifies one version of an object, like S3's `ETag`.
///
/// Equal content may have equal versions, so an object updated by compare-and-swap must contain something unique to
/// each write, such as a nonce.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Version(pub String);

impl Version {
    /// Returns the version that the directory and memory stores give to this content: its SHA-256.
    fn of(bytes: &[u8]) -> Self {
        Self(Digest::of(bytes).to_string())
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Condition {
    /// The object does not exist (`If-None-Match: *`).
    Absent,
    /// The object still has this version (`If-Match`).
    Matches(Version),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Object {
    pub bytes: Vec<u8>,
    /// Pass this in [`Condition::Matches`] to replace exactly this content.
    pub version: Version,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub key: Key,
    pub size_bytes: u64,
    pub stamp: Stamp,
}

/// A change indicator in listings: if an object's stamp is unchanged, so is its content.
///
/// Unlike a [`Version`], it cannot be used in a conditional write, and it may change while the content does not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stamp([u8; 16]);

impl Stamp {
    /// The stamp of an object in an offline storage tier. Only a read shows whether it has been made readable again.
    pub const ARCHIVED: Self = Self([0; 16]);

    /// Hashes bytes that identify one version of an object, such as S3's `ETag`.
    #[must_use]
    pub fn of(bytes: &[u8]) -> Self {
        let Digest(digest) = Digest::of(bytes);
        let mut half = [0; 16];
        half.copy_from_slice(&digest[..16]);
        Self(half)
    }
}

/// One page of a listing, in byte order of the keys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Page {
    /// At most the requested number, and at most [`LIST_LIMIT`].
    pub entries: Vec<Entry>,
    /// Whether the listing continues after the last entry's key. If so, the page is not empty.
    pub more: bool,
}

/// A byte range of an object.
///
/// A range that extends past the end is truncated without an error. An empty range returns only the object's existence
/// and size.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Span {
    /// The offset of the first byte.
    pub start_bytes: u64,
    /// The maximum length, or `None` to read to the end.
    pub length_bytes: Option<u64>,
}

impl Span {
    pub const ALL: Self = Self { start_bytes: 0, length_bytes: None };

    /// Returns the range from an offset to the end.
    #[must_use]
    pub fn from(start_bytes: u64) -> Self {
        Self { start_bytes, length_bytes: None }
    }
}

/// A streaming download of an object.
pub struct Download {
    /// The size of the whole object, regardless of the requested range.
    pub size_bytes: u64,
    /// The requested range. After a read error, the caller can resume by requesting the remainder.
    pub body: Box<dyn AsyncRead + Send + Unpin>,
}

impl fmt::Debug for Download {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Download").field("size_bytes", &self.size_bytes).finish_non_exhaustive()
    }
}

/// An object store for backups. See the module documentation for what an implementation must guarantee.
pub trait Store: Send + Sync + fmt::Debug {
    /// Returns the store's URL, without secrets, for messages.
    fn describe(&self) -> String;

    /// Returns the branch whose history the listings of backups show, if not the live one. See [`crate::branches`].
    fn selected_branch(&self) -> Option<BranchId> {
        None
    }

    /// Reads a small object into memory. Returns `None` if it does not exist.
    ///
    /// An object larger than `limit_bytes` is not read, and causes [`StoreError::TooLarge`].
    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>>;

    /// Durably writes a small object if the condition holds, and returns its new version.
    fn put<'a>(
        &'a self,
        key: &'a Key,
        bytes: &'a [u8],
        condition: Condition,
    ) -> BoxFuture<'a, Result<Version, StoreError>>;

    /// Lists objects by key prefix, in byte order, starting after `after`.
    ///
    /// Objects created or deleted during the call may or may not appear. All others do, except those whose name is not
    /// a valid [`Key`].
    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>>;

    /// Returns a handle that may also use the store's disk reserve, for writes that the cluster cannot continue
    /// without. Returns `None` if the store has no reserve.
    fn to_the_last_byte(&self) -> Option<Arc<dyn Store>> {
        None
    }

    /// Creates an object of any size in constant memory, and returns its size. Fails if the key exists.
    ///
    /// The object ends at the source's EOF. If the source fails instead, the error is [`StoreError::Source`] and no
    /// object is created.
    fn put_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
    ) -> BoxFuture<'a, Result<u64, StoreError>>;

    /// Like [`Self::put_stream`], for a source that yields at most about `expected_bytes`. Without that, a store that
    /// uploads in parts can run out of them at 52 GB.
    fn put_sized_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
        _expected_bytes: u64,
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        self.put_stream(key, source)
    }

    /// Returns the timeout for transferring `bytes` of a stream, plus any data already in flight, on the slowest
    /// supported connection.
    fn patience(&self, bytes: u64) -> Duration {
        Duration::from_mins(1) + Duration::from_secs(bytes >> 20)
    }

    /// Opens an object of any size for reading. Returns `None` if it does not exist.
    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>>;

    /// Deletes an object. Succeeds if it does not exist.
    fn delete<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<(), StoreError>>;

    /// Tries to delete 1 to [`LIST_LIMIT`] objects with one request, in any order.
    ///
    /// Returns `false` if some may remain, as in a store without batch deletes. Use [`Self::delete`] for each then.
    fn delete_batch<'a>(&'a self, _keys: &'a [Key]) -> BoxFuture<'a, Result<bool, StoreError>> {
        Box::pin(async { Ok(false) })
    }

    /// Checks the store's lifecycle rules and, with [`RuleMode::Manage`], updates them. A store that has no such
    /// feature returns an empty report.
    fn lifecycle_rules(&self, _mode: RuleMode) -> BoxFuture<'_, RuleReport> {
        Box::pin(async { RuleReport::default() })
    }

    /// Calls [`Self::lifecycle_rules`] with [`RuleMode::Manage`] and returns the dangers. If there are none, a failure
    /// to read or update the rules is an error.
    fn tidy(&self) -> BoxFuture<'_, Result<Vec<String>, StoreError>> {
        Box::pin(async {
            let RuleReport { dangers, unreadable, unwritable } = self.lifecycle_rules(RuleMode::Manage).await;
            match unreadable.or(unwritable) {
                Some(why) if dangers.is_empty() => {
                    Err(StoreError::Unreachable { object: self.describe(), source: why.into() })
                }
                _ => Ok(dangers),
            }
        })
    }
}
