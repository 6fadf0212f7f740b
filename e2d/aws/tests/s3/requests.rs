//! Retries, region redirects, batch deletes, encryption headers and permission errors.

use crate::fixture::Fixture;
use crate::test_options;
use anyhow::{Context as _, Result, ensure};
use e2d_aws::{Bucket, S3Store, Sse};
use e2d_backup::store::{Condition, Key, Prefix, Span, Store as _, StoreError};
use e2d_backup::transfer::Link;
use e2d_testkit::{Proxy, ProxyAction, S3Server};
use std::num::NonZeroU64;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tokio::io::AsyncReadExt as _;

/// Large enough for a multipart upload.
const MULTIPART_BYTES: usize = 5 << 20;

/// Applies `action` to the next `times` requests. Returns a counter of all requests.
fn fail(proxy: &Proxy, action: &ProxyAction, times: usize) -> Arc<AtomicUsize> {
    let requests = Arc::new(AtomicUsize::new(0));
    let (action, counter) = (action.clone(), requests.clone());
    proxy.set_handler(
        move |_| if counter.fetch_add(1, Ordering::Relaxed) < times { action.clone() } else { ProxyAction::Pass },
    );
    requests
}

#[tokio::test]
async fn only_idempotent_requests_are_retried() -> Result<()> {
    let bucket = Fixture::versitygw("retries")?;
    let (key, all) = (Key::new("object")?, Prefix::default());
    for action in [ProxyAction::Reject(503), ProxyAction::DropResponse, ProxyAction::TruncateResponse(3)] {
        let store = bucket.store("retries")?;
        // These two failures hit the conditional write probe, which is retried.
        fail(&bucket.proxy, &action, 2);
        store.put(&key, b"content", Condition::Absent).await?;
        fail(&bucket.proxy, &action, 2);
        ensure!(store.get(&key, 99).await?.is_some_and(|found| found.bytes == b"content"));
        fail(&bucket.proxy, &action, 2);
        ensure!(store.list(&all, None, 9).await?.entries.len() == 1);
        fail(&bucket.proxy, &action, 2);
        ensure!(store.get_stream(&key, Span::ALL).await?.is_some());
        fail(&bucket.proxy, &action, 2);
        store.delete(&key).await?;

        let requests = fail(&bucket.proxy, &ProxyAction::Reject(503), 1);
        ensure!(matches!(store.put(&key, b"", Condition::Absent).await, Err(StoreError::Ambiguous { .. })));
        ensure!(requests.load(Ordering::Relaxed) == 1);
    }
    fail(&bucket.proxy, &ProxyAction::TruncateResponse(3), usize::MAX);
    let cut = bucket.store("retries")?.list(&all, None, 9).await;
    ensure!(matches!(cut, Err(StoreError::Unreachable { .. })), "{cut:?}");
    bucket.passed()
}

#[tokio::test]
async fn access_denied_names_the_iam_action() -> Result<()> {
    let bucket = Fixture::versitygw("denied")?;
    let requests =
        fail(&bucket.proxy, &ProxyAction::Respond(403, &[], "<Error><Code>AccessDenied</Code></Error>"), usize::MAX);
    let (store, key) = (bucket.store("denied")?, Key::new("object")?);
    for (error, action) in [
        (store.get(&key, 9).await.err(), "s3:GetObject"),
        (store.list(&Prefix::default(), None, 9).await.err(), "s3:ListBucket"),
        (store.put(&key, b"", Condition::Absent).await.err(), "s3:PutObject"),
        (store.delete(&key).await.err(), "s3:DeleteObject"),
    ] {
        let is_named = matches!(&error, Some(StoreError::Denied { source, .. }) if source.to_string().contains(action));
        ensure!(is_named, "{error:?}");
    }
    ensure!(requests.load(Ordering::Relaxed) == 4, "a denied request was retried");
    bucket.passed()
}

#[tokio::test]
async fn a_batch_of_objects_is_deleted_with_one_request() -> Result<()> {
    let bucket = Fixture::versitygw("batch")?;
    let store = bucket.store("batch")?;
    let keys = (0..=1000).map(|n| Key::new(n.to_string())).collect::<Result<Vec<_>, _>>()?;
    for key in keys.iter().step_by(100) {
        store.put(key, b"x", Condition::Absent).await?;
    }
    let partial = "<DeleteResult><Error><Key>batch/1</Key><Code>InternalError</Code></Error></DeleteResult>";
    for action in [ProxyAction::Reject(501), ProxyAction::Reject(400), ProxyAction::Respond(200, &[], partial)] {
        fail(&bucket.proxy, &action, 1);
        ensure!(!store.delete_batch(&keys[1..]).await?, "{action:?}");
    }
    let requests = fail(&bucket.proxy, &ProxyAction::Pass, 0);
    ensure!(store.delete_batch(&keys[1..]).await? && requests.load(Ordering::Relaxed) == 1);
    ensure!(store.list(&Prefix::default(), None, 99).await?.entries.iter().map(|entry| &entry.key).eq(&keys[..1]));
    bucket.passed()
}

#[tokio::test]
async fn requests_follow_the_region_of_the_bucket() -> Result<()> {
    let bucket = Fixture::moto("region")?;
    for status in [301, 307, 400] {
        let redirects = Arc::new(AtomicUsize::new(0));
        let counter = redirects.clone();
        bucket.proxy.set_handler(move |request| {
            if request.headers()["authorization"].to_str().unwrap().contains("/ap-northeast-3/s3/") {
                return ProxyAction::Pass;
            }
            counter.fetch_add(1, Ordering::Relaxed);
            ProxyAction::Respond(status, &[("x-amz-bucket-region", "ap-northeast-3")], "")
        });
        let key = Key::new(status.to_string())?;
        bucket.store("region")?.put_stream(&key, &mut vec![7; MULTIPART_BYTES].as_slice()).await?;
        ensure!(bucket.store("region")?.get_stream(&key, Span::ALL).await?.is_some());
        ensure!(redirects.load(Ordering::Relaxed) == 2, "each store should be redirected only once");
    }
    bucket.passed()
}

#[tokio::test]
async fn every_upload_requests_server_side_encryption() -> Result<()> {
    let bucket = Fixture::moto("sse")?;
    // Like a bucket policy that requires the header. Parts inherit it from their upload.
    bucket.proxy.set_handler(|request| {
        let creates = matches!(request.method().as_str(), "PUT" | "POST")
            && !request.uri().query().unwrap_or_default().contains("uploadId");
        if creates == request.headers().contains_key("x-amz-server-side-encryption") {
            ProxyAction::Pass
        } else {
            ProxyAction::Reject(403)
        }
    });
    let arn = bucket.server.kms_key()?;
    for (setting, algorithm, kms_key) in [("AES256", "AES256", None), (arn.as_str(), "aws:kms", Some(arn.as_str()))] {
        let store = S3Store::new(Bucket::new(S3Server::BUCKET)?, test_options(bucket.proxy.endpoint()))
            .with_sse(Some(setting.parse()?));
        for size in [1, MULTIPART_BYTES] {
            let key = Key::new(format!("{algorithm}-{size}"))?;
            store.put_stream(&key, &mut vec![7; size].as_slice()).await?;
            let head = bucket.client().head_object().bucket(S3Server::BUCKET).key(key.as_str()).send().await?;
            let found = head.server_side_encryption().context("not encrypted")?.as_str();
            ensure!((found, head.ssekms_key_id()) == (algorithm, kms_key), "{head:?}");
        }
    }
    bucket.passed()
}

#[test]
fn sse_settings_are_validated() {
    for text in ["AES256", "aws:kms", "aws:kms:dsse", "arn:aws:kms:eu-west-1:111122223333:key/1234"] {
        assert_eq!(text.parse::<Sse>().unwrap().to_string(), text);
    }
    for text in ["", "aes256", "kms", "arn:aws:s3:::bucket"] {
        assert!(text.parse::<Sse>().is_err(), "{text}");
    }
}

#[tokio::test]
async fn permission_checks_find_the_denied_action_and_clean_up() -> Result<()> {
    let bucket = Fixture::versitygw("permissions")?;
    let store = S3Store::new(Bucket::new(S3Server::BUCKET)?, test_options(bucket.proxy.endpoint()));
    let failed = async || -> Vec<&str> {
        store
            .check_permissions()
            .await
            .into_iter()
            .filter_map(|(action, result)| result.is_err().then_some(action))
            .collect()
    };
    store.check_conditional_writes().await?;
    ensure!(failed().await.is_empty());
    let s3 = bucket.client();
    ensure!(s3.list_objects_v2().bucket(S3Server::BUCKET).send().await?.contents().is_empty());
    ensure!(s3.list_multipart_uploads().bucket(S3Server::BUCKET).send().await?.uploads().is_empty());
    for (action, query) in [
        ("s3:ListBucket", "list-type"),
        ("s3:PutObject", "PutObject"),
        ("s3:GetObject", "GetObject"),
        ("s3:DeleteObject", "DeleteObject"),
        ("s3:AbortMultipartUpload", "uploadId"),
    ] {
        bucket.proxy.set_handler(move |request| {
            if request.uri().to_string().contains(query) { ProxyAction::Reject(403) } else { ProxyAction::Pass }
        });
        ensure!(failed().await == [action], "{action}");
    }
    bucket.passed()
}

/// The SDK must send the paced body, and the server must accept its signature and checksum.
#[tokio::test]
async fn an_upload_keeps_to_the_limit() -> Result<()> {
    const MIB: u64 = 1 << 20;
    let fixture = Fixture::versitygw("upload_limit")?;
    let link = Link::default().with_upload_limit(NonZeroU64::new(4 * MIB));
    let store = S3Store::new(Bucket::new(S3Server::BUCKET)?, test_options(fixture.server.endpoint())).with_link(link);
    let started = Instant::now();

    store.put_stream(&Key::new("large")?, &mut tokio::io::repeat(7).take(13 * MIB)).await?;

    assert!(started.elapsed() > Duration::from_secs(3), "{:?}", started.elapsed());
    fixture.passed()
}
