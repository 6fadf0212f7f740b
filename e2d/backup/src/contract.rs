//! Conformance tests for implementations of [`crate::store`], in this crate and others.
//!
//! Each property takes independent handles to **one empty store**, as two machines would have, and reports any
//! violation. [`check`] runs them all.
//!
//! Crash safety is not covered; each implementation tests that itself.

mod large;
mod listing;
mod races;
mod small;

use crate::store::{BoxFuture, Condition, Entry, Key, Object, Prefix, Store, StoreError, Version};
use std::fmt;
use std::sync::Arc;

/// At least two handles to the same store.
pub type Handles = Vec<Arc<dyn Store>>;

/// One conformance test.
pub struct Property {
    /// The name of the test function.
    pub name: &'static str,
    /// Runs the test against an empty store.
    pub check: fn(Handles) -> BoxFuture<'static, Result<(), Violation>>,
}

#[derive(Debug)]
pub struct Violation(String);

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Violation {}

macro_rules! properties {
    ($($module:ident :: $name:ident),* $(,)?) => {
        &[$(Property { name: stringify!($name), check: |handles| Box::pin($module::$name(handles)) }),*]
    };
}

pub const PROPERTIES: &[Property] = properties![
    small::empty_store_reads_as_empty,
    small::put_then_get_round_trips,
    small::second_create_conflicts,
    small::replace_requires_the_current_version,
    small::get_rejects_an_object_over_the_limit,
    small::delete_is_permanent_and_idempotent,
    small::keys_with_special_characters_stay_distinct,
    small::a_backslash_is_not_a_slash,
    races::concurrent_creates_have_one_winner,
    races::concurrent_replacements_have_one_winner,
    races::no_increment_is_lost,
    races::racing_put_and_put_stream_have_one_winner,
    races::a_deleted_object_is_not_replaced,
    listing::paginated_listing_is_sorted_and_complete,
    listing::a_directory_sorts_by_its_slash,
    listing::prefixes_match_strings_not_directories,
    listing::listing_reflects_every_write_and_delete,
    listing::listing_stamp_changes_only_on_write,
    large::large_object_supports_range_reads,
    large::put_stream_does_not_overwrite,
    large::failed_source_leaves_no_object,
    large::cancelled_upload_leaves_no_object,
    large::empty_stream_creates_an_empty_object,
];

/// Checks every property against its own empty store, and reports all violations.
///
/// `empty` is called once per property, and must return at least two handles to a new, empty store.
pub async fn check<F>(mut empty: impl FnMut() -> F) -> Result<(), Violation>
where
    F: Future<Output = Handles>,
{
    let mut violations = Vec::new();
    for property in PROPERTIES {
        if let Err(Violation(what)) = (property.check)(empty().await).await {
            violations.push(format!("{}: {what}", property.name));
        }
    }
    if violations.is_empty() { Ok(()) } else { Err(Violation(violations.join("\n"))) }
}

fn ensure(holds: bool, what: impl FnOnce() -> String) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(Violation(what())) }
}

fn key(text: &str) -> Result<Key, Violation> {
    Key::new(text).map_err(|error| Violation(error.to_string()))
}

fn expect_ok<T>(what: &str, result: Result<T, StoreError>) -> Result<T, Violation> {
    result.map_err(|error| Violation(format!("{what}: {error:?}")))
}

/// Requires that a conditional write failed its precondition.
fn expect_conflict<T: fmt::Debug>(what: &str, result: &Result<T, StoreError>) -> Result<(), Violation> {
    ensure(matches!(result, Err(StoreError::Conflict { .. })), || {
        format!("{what}: expected a conflict, got {result:?}")
    })
}

async fn get(store: &Arc<dyn Store>, key: &Key) -> Result<Option<Object>, Violation> {
    expect_ok("get", store.get(key, 1 << 20).await)
}

async fn create(store: &Arc<dyn Store>, key: &Key, bytes: &[u8]) -> Result<Version, Violation> {
    expect_ok("put with Absent", store.put(key, bytes, Condition::Absent).await)
}

async fn list_all(store: &Arc<dyn Store>, prefix: &str) -> Result<Vec<Entry>, Violation> {
    let prefix = Prefix::new(prefix).map_err(|error| Violation(error.to_string()))?;
    let page = expect_ok("list", store.list(&prefix, None, 1000).await)?;
    ensure(!page.more, || format!("listing is truncated at {} entries", page.entries.len()))?;
    Ok(page.entries)
}

/// Returns deterministic pseudo-random bytes for a seed.
fn noise(seed: u64, length: usize) -> Vec<u8> {
    let mut state = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1;
    let mut bytes = Vec::with_capacity(length + 8);
    while bytes.len() < length {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        bytes.extend_from_slice(&state.to_le_bytes());
    }
    bytes.truncate(length);
    bytes
}
