//! Finds out what protects a bucket's objects, mostly by trying to destroy a hidden object of our own.

use e2d_backup::store::{BoxFuture, StoreError};
use jiff::Timestamp;

pub trait Probes: Send + Sync {
    /// Creates an object and replaces it. Returns the refusal of a bucket that allows only the former.
    fn try_replacement(&self) -> BoxFuture<'_, Result<Option<StoreError>, StoreError>>;

    /// Creates an object, deletes it, and tries to delete its old version.
    fn try_deletion(&self) -> BoxFuture<'_, Result<Deletion, StoreError>>;

    /// Returns the bucket's region, if the cloud tells it.
    fn region(&self) -> BoxFuture<'_, Option<String>> {
        Box::pin(async { None })
    }

    /// Returns when the credentials expire, if nothing renews them.
    fn credentials_expire_at(&self) -> Option<Timestamp> {
        None
    }
}

/// What these credentials can do to an object, from the least to the best protected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Deletion {
    /// The store keeps no old version.
    Permanent,
    /// The store keeps an old version, which these credentials can delete too.
    Purgeable,
    /// The store keeps an old version, but these credentials can add a lifecycle rule that deletes it.
    Expirable,
    /// These credentials may not delete the object, so the probe shows nothing about old versions.
    Refused,
    /// The store keeps an old version, and protects it from these credentials.
    Recoverable,
    /// A retention policy protects the object, whatever the credentials.
    Immutable,
}
