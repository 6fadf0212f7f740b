//! Conformance tests for small objects with a single writer.

use super::{Handles, Violation, create, ensure, expect_conflict, expect_ok, get, key, list_all, noise};
use crate::store::{Condition, Span, Version};

/// S2: reading an empty store succeeds and finds nothing.
pub(super) async fn empty_store_reads_as_empty(stores: Handles) -> Result<(), Violation> {
    for store in &stores {
        ensure(!store.describe().is_empty(), || "store description is empty".to_owned())?;
        for name in ["lineage", "archives/1/x"] {
            let found = get(store, &key(name)?).await?;
            ensure(found.is_none(), || format!("get {name}: {found:?}"))?;
            let found = expect_ok("get_stream", store.get_stream(&key(name)?, Span::ALL).await)?;
            ensure(found.is_none(), || format!("get_stream {name}: {found:?}"))?;
        }
        for prefix in ["", "archives/", "archives/1/", "etcd.snapshot"] {
            let found = list_all(store, prefix).await?;
            ensure(found.is_empty(), || format!("list {prefix:?}: {found:?}"))?;
        }
    }
    Ok(())
}

pub(super) async fn put_then_get_round_trips(stores: Handles) -> Result<(), Violation> {
    for (n, bytes) in [vec![], b"{}".to_vec(), noise(1, 100_000)].into_iter().enumerate() {
        let key = key(&format!("archives/1/{n}"))?;
        let version = create(&stores[0], &key, &bytes).await?;
        for store in &stores {
            let found = get(store, &key).await?;
            let same = found.as_ref().is_some_and(|found| found.bytes == bytes && found.version == version);
            ensure(same, || format!("{key}: content or version differs from the write"))?;
        }
    }
    Ok(())
}

pub(super) async fn second_create_conflicts(stores: Handles) -> Result<(), Violation> {
    let key = key("lineage")?;
    let version = create(&stores[0], &key, b"first").await?;
    for store in &stores {
        expect_conflict("a second create", &store.put(&key, b"second", Condition::Absent).await)?;
        expect_conflict("a second create with equal bytes", &store.put(&key, b"first", Condition::Absent).await)?;
        let found = get(store, &key).await?;
        let same = found.as_ref().is_some_and(|found| found.bytes == b"first" && found.version == version);
        ensure(same, || format!("a refused create changed the object: {found:?}"))?;
    }
    Ok(())
}

pub(super) async fn replace_requires_the_current_version(stores: Handles) -> Result<(), Violation> {
    let (one, other) = (&stores[0], &stores[1]);
    let key = key("lineage")?;
    let never = Condition::Matches(Version("never".to_owned()));
    expect_conflict("replacing a missing object", &one.put(&key, b"x", never.clone()).await)?;
    ensure(get(one, &key).await?.is_none(), || "a refused replacement created the object".to_owned())?;

    let first = create(one, &key, b"first").await?;
    expect_conflict("replacing another version", &one.put(&key, b"x", never).await)?;
    let second = expect_ok("replace", other.put(&key, b"second", Condition::Matches(first.clone())).await)?;
    ensure(first != second, || format!("version {first} was reused"))?;
    expect_conflict("replacing by a stale version", &one.put(&key, b"x", Condition::Matches(first)).await)?;
    let found = get(one, &key).await?;
    let same = found.as_ref().is_some_and(|found| found.bytes == b"second" && found.version == second);
    ensure(same, || format!("stale read: {found:?}"))
}

/// S22: an oversized object is not loaded into memory.
pub(super) async fn get_rejects_an_object_over_the_limit(stores: Handles) -> Result<(), Violation> {
    use crate::store::StoreError;
    let key = key("archives/1/m")?;
    create(&stores[0], &key, &noise(2, 1000)).await?;
    let found = expect_ok("get at the limit", stores[0].get(&key, 1000).await)?;
    ensure(found.is_some_and(|found| found.bytes.len() == 1000), || {
        "object at the size limit was truncated".to_owned()
    })?;
    let refusal = stores[0].get(&key, 999).await;
    let is_too_large = matches!(refusal, Err(StoreError::TooLarge { size_bytes: 1000, limit_bytes: 999, .. }));
    ensure(is_too_large, || format!("one byte over the limit: {refusal:?}"))
}

pub(super) async fn delete_is_permanent_and_idempotent(stores: Handles) -> Result<(), Violation> {
    let (gone, stays) = (key("archives/1/a")?, key("archives/1/b")?);
    let version = create(&stores[0], &gone, b"a").await?;
    create(&stores[0], &stays, b"b").await?;
    for store in &stores {
        expect_ok("delete", store.delete(&gone).await)?;
        ensure(get(store, &gone).await?.is_none(), || "a deleted object is still there".to_owned())?;
        expect_conflict(
            "replacing a deleted object",
            &store.put(&gone, b"x", Condition::Matches(version.clone())).await,
        )?;
    }
    expect_ok("deleting a missing object", stores[0].delete(&key("never/was")?).await)?;
    ensure(get(&stores[0], &stays).await?.is_some(), || "delete removed another object".to_owned())?;
    create(&stores[1], &gone, b"again").await.map(drop)
}

/// Checks that a store neither merges nor alters keys that URL encoding, case folding or a file system could confuse.
/// Each object holds its own key, and is written through one handle of the store and read through another.
pub(super) async fn keys_with_special_characters_stay_distinct(stores: Handles) -> Result<(), Violation> {
    let long = "n".repeat(200);
    let odd =
        ["a b", "a+b", "a%20b", "a%2fb", "a&b=c?d#e", "ä/ö/ü", "A", "a", "~x", "-rf", "*", "q\"'", &long, "1/2/3/4/5"];
    check_distinct(&stores, &odd).await
}

/// e2d writes no such key.
pub(super) async fn a_backslash_is_not_a_slash(stores: Handles) -> Result<(), Violation> {
    check_distinct(&stores, &["x\\y", "x/y"]).await
}

async fn check_distinct(stores: &Handles, odd: &[&str]) -> Result<(), Violation> {
    for name in odd {
        create(&stores[0], &key(name)?, name.as_bytes()).await?;
    }

    for name in odd {
        let found = get(&stores[1], &key(name)?).await?;
        let is_intact = found.is_some_and(|found| found.bytes == name.as_bytes());
        ensure(is_intact, || format!("{name:?} has the wrong content"))?;
    }

    let mut expected: Vec<&str> = odd.to_vec();
    expected.sort_unstable();
    let listed = list_all(&stores[0], "").await?;
    let listed: Vec<&str> = listed.iter().map(|entry| entry.key.as_str()).collect();
    ensure(listed == expected, || format!("listed as {listed:?}"))
}
