//! The old versions that a versioned bucket keeps of overwritten and deleted objects.
//!
//! A store lists them in its cloud's form, through [`Versions`]. [`Scan`] turns that into the lifetime of each version.
//! From those, [`AsOf`] shows the store as it was at one time, [`Survey`] finds when it was damaged, and [`Emptied`]
//! tells an emptied store from a new one. See `docs/design/adr/0036-old-versions.md`.
//!
//! This crate is internal to the `e2d` binary, and not part of the released API.

#![doc(hidden)]

mod as_of;
pub mod contract;
mod emptied;
mod history;
mod incidents;
mod known;
mod probes;
#[cfg(test)]
mod tests;

pub use as_of::{AsOf, AsOfError};
pub use emptied::Emptied;
pub use history::{End, History, Lifetime, Scan};
pub use incidents::{Incident, Survey};
pub use probes::{Deletion, Probes};

use e2d_backup::store::{BoxFuture, Download, Key, Prefix, Span, StoreError};
use jiff::Timestamp;

/// Reads the versions of a store's objects. A bucket without versioning has one version of each.
pub trait Versions: Send + Sync {
    /// Returns the store's URL, for messages.
    fn store_url(&self) -> String;

    /// Returns one page of the versions under a prefix, sorted by key. It may include the key of [`Start::After`].
    fn list_versions<'a>(
        &'a self,
        prefix: &'a Prefix,
        start: &'a Start,
    ) -> BoxFuture<'a, Result<VersionPage, StoreError>>;

    /// Whether the versions of one key are listed newest first. Their times may be too coarse to order them.
    fn lists_newest_first(&self) -> bool;

    /// Opens a span that starts inside a version. Returns `None` if that version no longer exists.
    fn get_version<'a>(
        &'a self,
        key: &'a Key,
        id: &'a str,
        span: Span,
    ) -> BoxFuture<'a, Result<Option<Download>, StoreError>>;

    /// Returns after how many days a lifecycle rule deletes the old versions of backups, if that is known.
    fn expiry_days(&self) -> BoxFuture<'_, Option<u32>> {
        Box::pin(async { None })
    }
}

/// Where a page of versions starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Start {
    First,
    After(Key),
    /// The `next` of the previous page, whose content only the store understands.
    Token(Vec<String>),
}

#[derive(Clone, Debug, Default)]
pub struct VersionPage {
    pub versions: Vec<ListedVersion>,
    pub next: Option<Vec<String>>,
}

/// A version or a delete marker, as the server lists it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedVersion {
    pub key: Key,
    /// By the server's clock. S3 reports whole seconds.
    pub created_at: Timestamp,
    /// `None` for a delete marker, which only S3 has.
    pub content: Option<Content>,
    pub is_current: bool,
    /// When the version stopped being current. Only GCS records that.
    pub ended_at: Option<Timestamp>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Content {
    pub id: String,
    pub size_bytes: u64,
}
