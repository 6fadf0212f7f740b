//! Conformance tests for listings.

use super::{Handles, Violation, create, ensure, expect_ok, key, list_all};
use crate::store::{Condition, Entry, Prefix, Store};
use std::sync::Arc;

const NAMES: [&str; 12] = ["a", "a-b/x", "a.b", "b/1", "b/10", "b/2", "b/c/1", "b/c/2", "b/c0", "b0", "c/d/e/f/g", "z"];

async fn fill(stores: &Handles, names: &[&str]) -> Result<(), Violation> {
    for name in names.iter().rev() {
        create(&stores[0], &key(name)?, name.as_bytes()).await?;
    }
    Ok(())
}

async fn list_paginated(store: &Arc<dyn Store>, prefix: &str, size: usize) -> Result<Vec<Entry>, Violation> {
    let prefix = Prefix::new(prefix).map_err(|error| Violation(error.to_string()))?;
    let mut all: Vec<Entry> = Vec::new();
    loop {
        let page = expect_ok("list", store.list(&prefix, all.last().map(|entry| &entry.key), size).await)?;
        ensure(page.entries.len() <= size, || format!("{} entries exceed the page size {size}", page.entries.len()))?;
        ensure(!page.more || !page.entries.is_empty(), || "empty page is marked as truncated".to_owned())?;
        all.extend(page.entries);
        ensure(all.is_sorted_by(|one, next| one.key < next.key), || format!("not in order: {all:?}"))?;
        if !page.more {
            return Ok(all);
        }
    }
}

pub(super) async fn paginated_listing_is_sorted_and_complete(stores: Handles) -> Result<(), Violation> {
    check_order(&stores, &NAMES).await
}

/// Byte order differs from a directory walk's: `-` and `.` sort before `/`, and `0` after it. e2d writes no such keys.
pub(super) async fn a_directory_sorts_by_its_slash(stores: Handles) -> Result<(), Violation> {
    check_order(&stores, &["b/c-d", "b/c.d/1", "b/c/1", "b/c/2", "b/c0"]).await
}

async fn check_order(stores: &Handles, names: &[&str]) -> Result<(), Violation> {
    fill(stores, names).await?;
    let mut expected = names.to_vec();
    expected.sort_unstable();

    for store in stores {
        for size in [1, 2, 3, names.len(), 1000] {
            let listed = list_paginated(store, "", size).await?;
            let names: Vec<&str> = listed.iter().map(|entry| entry.key.as_str()).collect();
            ensure(names == expected, || format!("by pages of {size}: {names:?}"))?;
            let sizes = listed.iter().all(|entry| entry.size_bytes == entry.key.as_str().len() as u64);
            ensure(sizes, || format!("wrong sizes: {listed:?}"))?;
        }
    }
    Ok(())
}

pub(super) async fn prefixes_match_strings_not_directories(stores: Handles) -> Result<(), Violation> {
    fill(&stores, &NAMES).await?;
    for prefix in ["", "a", "a-", "b", "b/", "b/1", "b/c", "b/c/", "c/d/e", "c/d/e/f/g", "d", "b/d", "b/c/1/", "zz"] {
        let mut expected: Vec<&str> = NAMES.into_iter().filter(|name| name.starts_with(prefix)).collect();
        expected.sort_unstable();
        // This prefix treats a file as a directory, so a directory store may return an error instead of an empty page.
        if prefix == "b/c/1/" {
            continue;
        }
        for size in [1, 1000] {
            let listed = list_paginated(&stores[0], prefix, size).await?;
            let names: Vec<&str> = listed.iter().map(|entry| entry.key.as_str()).collect();
            ensure(names == expected, || format!("prefix {prefix:?} by pages of {size}: {names:?}"))?;
        }
    }
    Ok(())
}

pub(super) async fn listing_reflects_every_write_and_delete(stores: Handles) -> Result<(), Violation> {
    let key = key("archives/1/a")?;
    for round in 0..3 {
        create(&stores[0], &key, b"a").await?;
        let listed = list_all(&stores[1], "archives/").await?.len();
        ensure(listed == 1, || format!("round {round}: {listed} listed after a write"))?;
        expect_ok("delete", stores[0].delete(&key).await)?;
        let listed = list_all(&stores[1], "archives/").await?.len();
        ensure(listed == 0, || format!("round {round}: {listed} listed after its deletion"))?;
    }
    Ok(())
}

pub(super) async fn listing_stamp_changes_only_on_write(stores: Handles) -> Result<(), Violation> {
    let key = key("archives/1/a.check")?;
    let mut version = create(&stores[0], &key, b"0").await?;
    let mut stamps = Vec::new();
    for round in 0..3 {
        for store in stores.iter().chain(&stores) {
            let listed = list_all(store, "archives/").await?;
            stamps.extend(listed.iter().map(|entry| entry.stamp));
        }
        let seen = &stamps[stamps.len() - 2 * stores.len()..];
        ensure(seen.iter().all(|stamp| *stamp == seen[0]), || format!("stamp changed without a write: {seen:?}"))?;
        let before = stamps[..stamps.len() - seen.len()].contains(&seen[0]);
        ensure(!before, || format!("round {round}: stamp was reused: {stamps:?}"))?;
        // Keep the size the same, so that only the stamp reveals the change.
        let bytes = [b'1' + round];
        version = expect_ok("put", stores[0].put(&key, &bytes, Condition::Matches(version)).await)?;
    }
    Ok(())
}
