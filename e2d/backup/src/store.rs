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
//! [`crate::archive`] and [`crate::lineage`] define what the objects mean. The interface guarantees no timeouts or
//! retries, since the caller knows how long it can wait. A dropped future may still take effect, so treat a cancelled
//! write as [`StoreError::Ambiguous`].

mod again;
mod each;
mod error;
mod folder;
mod key;
mod memory;
mod once;
mod rules;

pub use again::again;
pub(crate) use each::{each, next_page};
pub use error::{Disposition, StoreError};
pub use folder::{Base, FolderStore};
pub use key::{InvalidKey, Key, Prefix};
pub use memory::{Fault, MemoryStore};
pub(crate) use once::put_once;
pub use rules::{RuleMode, RuleReport};

use e2d_core::id::Digest;
use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncRead;

/// A future that a trait object can return.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The most entries that one [`Store::list`] returns, whatever was asked for; S3 has the same bound.
pub const LIST_LIMIT: usize = 1000;

/// What a store calls one state of one object, such as S3's entity tag.
///
/// Two states with equal bytes may have equal versions, so an object under compare-and-swap must hold
/// something that no other state of it holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Version(pub String);

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// What must be true of an object at the moment in which it is written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Condition {
    /// There is none (`If-None-Match: *`).
    Absent,
    /// It is the one that was read (`If-Match`).
    Matches(Version),
}

/// A small object and the state in which it was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Object {
    /// The whole content.
    pub bytes: Vec<u8>,
    /// What to give [`Condition::Matches`] to replace exactly this.
    pub version: Version,
}

/// One line of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The object's name.
    pub key: Key,
    /// Its size.
    pub size_bytes: u64,
    /// Which state of it this is.
    pub stamp: Stamp,
}

/// What tells the states of one object apart in lists: one that has the same stamp as before has the same bytes.
///
/// It is no [`Version`]: it is good for no condition, and it may change while the bytes do not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stamp([u8; 16]);

impl Stamp {
    /// The stamp of a state that is told from all others by these bytes, such as S3's entity tag.
    #[must_use]
    pub fn of(bytes: &[u8]) -> Self {
        let Digest(digest) = Digest::of(bytes);
        let mut half = [0; 16];
        half.copy_from_slice(&digest[..16]);
        Self(half)
    }
}

/// A part of a list, in the byte order of the keys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Page {
    /// At most as many as were asked for, and at most [`LIST_LIMIT`].
    pub entries: Vec<Entry>,
    /// Whether more follow; ask again after the last entry's key. A page with `more` is not empty.
    pub more: bool,
}

/// Which bytes of an object to read. What lies beyond its end is not an error: there is nothing there. A
/// span of no bytes asks whether there is an object, and how large it is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Span {
    /// The first byte, counted from 0.
    pub start_bytes: u64,
    /// How many at most; `None` for all to the end.
    pub length_bytes: Option<u64>,
}

impl Span {
    /// The whole object.
    pub const ALL: Self = Self { start_bytes: 0, length_bytes: None };

    /// Everything from this byte on.
    #[must_use]
    pub fn from(start_bytes: u64) -> Self {
        Self { start_bytes, length_bytes: None }
    }
}

/// A large object on its way out of the store.
pub struct Download {
    /// The size of the whole object, whatever the span.
    pub size_bytes: u64,
    /// The bytes of the span. An error while reading says that the rest cannot be read now; the caller
    /// goes on by asking for the rest.
    pub body: Box<dyn AsyncRead + Send + Unpin>,
}

impl fmt::Debug for Download {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Download").field("size_bytes", &self.size_bytes).finish_non_exhaustive()
    }
}

/// Where objects are kept. See the module for what an implementation promises.
pub trait Store: Send + Sync + fmt::Debug {
    /// Names the store in messages, as a URL without secrets.
    fn describe(&self) -> String;

    /// Reads a small object whole; `None` when there is none.
    ///
    /// An object larger than `limit_bytes` is [`StoreError::TooLarge`] and is not read.
    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>>;

    /// Writes a small object whole, if the condition holds, and returns its new version. The object
    /// survives a crash from then on.
    fn put<'a>(
        &'a self,
        key: &'a Key,
        bytes: &'a [u8],
        condition: Condition,
    ) -> BoxFuture<'a, Result<Version, StoreError>>;

    /// Lists objects by the beginning of their keys, in byte order, from the first one behind `after`.
    ///
    /// What is created or deleted meanwhile may or may not be listed; everything else is. Names that
    /// cannot be a [`Key`] are left out.
    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>>;

    /// The same store, but that it uses the room as well which it keeps free for others: for what a cluster cannot go on without. `None` if it keeps none.
    fn to_the_last_byte(&self) -> Option<Arc<dyn Store>> {
        None
    }

    /// Creates an object of any size in constant memory, if there is none of that name, and returns its
    /// size.
    ///
    /// The source ends the object by its end of file. When it fails instead, the error is
    /// [`StoreError::Source`] and there is no object.
    fn put_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
    ) -> BoxFuture<'a, Result<u64, StoreError>>;

    /// How long the store may take for so many bytes of a stream, and for what it has under way already, on the slowest line that it still works with.
    fn patience(&self, bytes: u64) -> Duration {
        Duration::from_mins(1) + Duration::from_secs(bytes >> 20)
    }

    /// Opens an object of any size for reading; `None` when there is none.
    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>>;

    /// Deletes an object. That there is none is no error.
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
