//! The requests that differ between the clouds.

use crate::failure::Failure;
use bytes::Bytes;
use e2d_backup::store::{BoxFuture, Condition, StoreError, Version};
use e2d_backup::transfer::{Parts, RangeResponse};
use jiff::Timestamp;
use std::ops::Range;
use std::sync::Arc;

/// One bucket or container. A `name` includes the store's prefix. Only an upload retries.
pub(crate) trait Service: Send + Sync {
    /// Reads a range, or the whole object.
    fn get<'a>(
        &'a self,
        object: ObjectRef<'a>,
        range: Option<Range<u64>>,
    ) -> BoxFuture<'a, Result<RangeResponse, Failure>>;

    fn size_bytes<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<u64, Failure>>;

    fn put<'a>(
        &'a self,
        name: &'a str,
        bytes: Bytes,
        condition: &'a Condition,
    ) -> BoxFuture<'a, Result<Version, Failure>>;

    fn list<'a>(&'a self, query: ListQuery<'a>) -> BoxFuture<'a, Result<Listing, Failure>>;

    fn delete<'a>(&'a self, object: ObjectRef<'a>) -> BoxFuture<'a, Result<(), Failure>>;

    /// Returns when the credentials expire, if nothing renews them.
    fn credentials_expire_at(&self) -> Option<Timestamp> {
        None
    }

    /// Returns the size that parts must have, if the service prescribes one.
    fn part_bytes(&self) -> Option<usize>;

    /// Creates an object from `first` and the remaining parts, unless it exists. Returns its size.
    fn upload<'a>(
        self: Arc<Self>,
        name: &'a str,
        first: Bytes,
        parts: Parts<'a>,
        convert: Convert,
    ) -> BoxFuture<'a, Result<u64, StoreError>>;
}

/// Converts a failure of an upload into the store's error.
pub(crate) type Convert = Arc<dyn Fn(Failure, crate::failure::Effect) -> StoreError + Send + Sync>;

/// An object, or one of its versions.
#[derive(Clone, Copy)]
pub(crate) struct ObjectRef<'a> {
    pub(crate) name: &'a str,
    /// [`Dated::id`], or `None` for the current version.
    pub(crate) version: Option<&'a str>,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct ListQuery<'a> {
    pub(crate) prefix: &'a str,
    /// The lowest name, which is included.
    pub(crate) start: Option<&'a str>,
    pub(crate) limit: usize,
    pub(crate) page_token: Option<&'a str>,
    /// Whether to list every version of each object, oldest first.
    pub(crate) has_versions: bool,
}

pub(crate) struct Listing {
    pub(crate) objects: Vec<Listed>,
    pub(crate) next_page_token: Option<String>,
}

pub(crate) struct Listed {
    pub(crate) name: String,
    pub(crate) size_bytes: u64,
    pub(crate) version: String,
    /// Whether the object is in an offline tier.
    pub(crate) is_archived: bool,
    /// Set in a listing of versions.
    pub(crate) dated: Option<Dated>,
}

/// What a listing of versions adds about each.
pub(crate) struct Dated {
    /// `None` for an Azure blob that was written without versioning.
    pub(crate) id: Option<String>,
    pub(crate) created_at: Timestamp,
    pub(crate) is_current: bool,
    pub(crate) ended_at: Option<Timestamp>,
}

/// Returns a name that no other process or call uses.
pub(crate) fn unique_name() -> String {
    format!("{:032x}", rand::random::<u128>())
}
