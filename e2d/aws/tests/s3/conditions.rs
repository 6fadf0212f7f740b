//! S1: servers whose conditional writes differ from S3's. moto verifies no signatures, so a proxy can edit the headers.

use crate::fixture::Fixture;
use anyhow::{Context as _, Result, bail, ensure};
use e2d_backup::store::{Condition, Key, Store, StoreError};
use e2d_support::error::chain;
use e2d_testkit::ProxyAction;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

const MULTIPART_BYTES: usize = 9 << 20;

fn is_conflict<T>(result: &Result<T, StoreError>) -> bool {
    matches!(result, Err(StoreError::Conflict { .. }))
}

/// Returns the message with which a write is refused.
async fn refusal(store: &dyn Store) -> Result<String> {
    let result = store.put(&Key::new("lineage")?, b"x", Condition::Absent).await;
    let Err(error @ StoreError::Malformed { .. }) = result else { bail!("{result:?}") };
    Ok(chain(&error))
}

#[tokio::test]
async fn server_that_ignores_conditions_is_rejected() -> Result<()> {
    let bucket = Fixture::moto("conditions")?;
    bucket.proxy.set_handler(|_| ProxyAction::StripConditions);
    let (store, key) = (bucket.store("unfit")?, Key::new("lineage")?);

    let message = refusal(&*store).await?;
    let streamed = store.put_stream(&key, &mut vec![7; MULTIPART_BYTES].as_slice()).await;

    ensure!(message.contains("(If-None-Match, If-Match): it ignores them"), "{message}");
    ensure!(matches!(streamed, Err(StoreError::Malformed { .. })), "{streamed:?}");
    ensure!(store.get(&key, 100).await?.is_none(), "the object was written although the server ignores conditions");
    bucket.passed()
}

#[tokio::test]
async fn server_that_refuses_conditions_is_named_and_not_probed_for_each_write() -> Result<()> {
    let bucket = Fixture::moto("refused-conditions")?;
    let cases = [(501, "S3 returned HTTP 501"), (412, "it rejects a write whose condition holds")];

    for (status, cause) in cases {
        let requests = Arc::new(AtomicUsize::new(0));
        let counter = requests.clone();
        bucket.proxy.set_handler(move |request| {
            counter.fetch_add(1, Ordering::Relaxed);
            if request.headers().contains_key("if-match") { ProxyAction::Reject(status) } else { ProxyAction::Pass }
        });
        let store = bucket.store("unfit")?;

        let message = refusal(&*store).await?;
        let after_first = requests.load(Ordering::Relaxed);

        ensure!(message.contains("does not support conditional writes"), "{message}");
        ensure!(message.contains(cause), "{message}");
        ensure!(refusal(&*store).await? == message);
        ensure!(requests.load(Ordering::Relaxed) == after_first, "the server was probed again at once");
    }
    bucket.passed()
}

#[tokio::test]
async fn server_that_matches_only_bare_etags_works() -> Result<()> {
    let bucket = Fixture::moto("bare-etags")?;
    bucket.proxy.set_handler(|request| {
        let is_quoted = request.headers().get("if-match").is_some_and(|etag| etag.as_bytes().starts_with(b"\""));
        if is_quoted { ProxyAction::Reject(412) } else { ProxyAction::Pass }
    });
    let (store, key) = (bucket.store("ceph")?, Key::new("lineage")?);

    let first = store.put(&key, b"first", Condition::Absent).await?;
    store.put(&key, b"second", Condition::Matches(first.clone())).await?;
    let stale = store.put(&key, b"third", Condition::Matches(first)).await;

    ensure!(is_conflict(&stale), "{stale:?}");
    ensure!(store.get(&key, 9).await?.context("the object is missing")?.bytes == b"second");
    bucket.passed()
}

#[tokio::test]
async fn a_deleted_object_is_not_replaced_even_if_the_server_would() -> Result<()> {
    let bucket = Fixture::moto("recreates")?;
    let created = std::sync::Mutex::new(Vec::new());
    bucket.proxy.set_handler(move |request| {
        let (mut created, path) = (created.lock().unwrap(), request.uri().path().to_owned());
        let exists = created.contains(&path);
        match request.method().as_str() {
            "PUT" => created.push(path),
            "DELETE" => created.retain(|other| *other != path),
            _ => {}
        }
        if exists { ProxyAction::Pass } else { ProxyAction::StripConditions }
    });
    let (store, key) = (bucket.store("minio")?, Key::new("lineage")?);

    let first = store.put(&key, b"first", Condition::Absent).await?;
    let second = store.put(&key, b"second", Condition::Matches(first)).await?;
    store.delete(&key).await?;
    let third = store.put(&key, b"third", Condition::Matches(second)).await;

    ensure!(is_conflict(&third), "{third:?}");
    bucket.passed()
}

#[tokio::test]
async fn a_large_object_is_not_overwritten_even_if_the_server_would() -> Result<()> {
    let bucket = Fixture::moto("overwrites")?;
    bucket.proxy.set_handler(
        |request| {
            if request.method() == "POST" { ProxyAction::StripConditions } else { ProxyAction::Pass }
        },
    );
    let (store, key) = (bucket.store("ceph")?, Key::new("large")?);
    store.put(&key, b"first", Condition::Absent).await?;

    let second = store.put_stream(&key, &mut vec![7; MULTIPART_BYTES].as_slice()).await;

    ensure!(is_conflict(&second), "{second:?}");
    bucket.passed()
}
