//! Tests error classification when the server denies a request, fails or is unreachable.

use crate::fixture::Fixture;
use crate::{store, test_options};
use anyhow::{Result, bail, ensure};
use e2d_aws::{AwsOptions, Bucket, S3Store};
use e2d_backup::store::{Condition, Key, Prefix, Span, Store, StoreError};
use e2d_testkit::{ProxyAction, S3Server, wait_for_async};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

/// Longer than the store's response timeout, including retries.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Returns the errors from a get, a list, a streaming get and a put.
async fn operation_errors(store: &dyn Store) -> Result<[Option<StoreError>; 4]> {
    let key = Key::new("lineage")?;
    Ok([
        store.get(&key, 100).await.err(),
        store.list(&Prefix::default(), None, 10).await.err(),
        store.get_stream(&key, Span::ALL).await.err(),
        store.put(&key, b"x", Condition::Absent).await.err(),
    ])
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn failing_upload_buffers_a_bounded_number_of_parts() -> Result<()> {
    const SOURCE_BYTES: u64 = 100 << 20;
    let bucket = Fixture::versitygw("buffered_parts")?;
    bucket.proxy.set_handler(|request| {
        let is_part = request.uri().query().is_some_and(|query| query.contains("partNumber"));
        if is_part { ProxyAction::Reject(503) } else { ProxyAction::Pass }
    });

    let buffered_mib = async |store: S3Store| {
        let mut source = tokio::io::repeat(1).take(SOURCE_BYTES);
        let result = store.put_stream(&Key::new("large")?, &mut source).await;
        ensure!(result.is_err(), "the upload succeeded without its parts");
        Ok((SOURCE_BYTES - source.limit()) >> 20)
    };
    let name = Bucket::new(&format!("{}/parts", S3Server::BUCKET))?;
    let open = || S3Store::new(name.clone(), test_options(bucket.proxy.endpoint()));

    let buffered = (buffered_mib(open()).await?, buffered_mib(open().with_low_memory()).await?);
    ensure!(buffered == (15, 10), "{buffered:?}");
    Ok(())
}

/// S3, T4: failed upload parts are retried, a lost write response is reported as ambiguous, a truncated range is
/// resumed, and a truncated small download is an error.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn network_faults_lose_no_data() -> Result<()> {
    let bucket = Fixture::versitygw("bad_line")?;
    let parts = Arc::new(AtomicUsize::new(0));
    let counted = parts.clone();
    bucket.proxy.set_handler(move |request| {
        let (path, query) = (request.uri().path(), request.uri().query().unwrap_or_default());
        match request.method().as_str() {
            // The first two part uploads fail: one is rejected, and the other's response is lost.
            "PUT" if query.contains("partNumber") => match counted.fetch_add(1, Ordering::Relaxed) {
                0 => ProxyAction::Reject(503),
                1 => ProxyAction::DropResponse,
                _ => ProxyAction::Pass,
            },
            "PUT" if path.ends_with("/lost") => ProxyAction::DropResponse,
            "GET" if request.headers().get("range").is_some_and(|range| range == "bytes=0-4194303") => {
                ProxyAction::TruncateResponse(1000)
            }
            "GET" if request.headers().get("range").is_some_and(|range| range == "bytes=0-1999") => {
                ProxyAction::TruncateResponse(1000)
            }
            _ => ProxyAction::Pass,
        }
    });
    let store = bucket.store("bad-line")?;
    let large: Vec<u8> = (0..12 * 1024 * 1024_u32).map(|n| (n % 251) as u8).collect();
    let key = Key::new("large")?;
    let size_bytes = store.put_stream(&key, &mut large.as_slice()).await?;
    ensure!((size_bytes, parts.load(Ordering::Relaxed)) == (large.len() as u64, 5), "{size_bytes} {parts:?}");

    // A cancelled upload must be aborted, because its parts are invisible but still billed.
    let (mut source, mut sink) = tokio::io::duplex(1 << 20);
    let cancelled = Key::new("given-up")?;
    let is_under_way = async {
        source.write_all(&large).await?;
        wait_for_async(TIMEOUT, "a part upload to start", async || {
            let count = parts.load(Ordering::Relaxed);
            if count > 5 { Ok(()) } else { Err(count) }
        })
        .await
    };
    tokio::select! {
        under_way = is_under_way => under_way?,
        put = store.put_stream(&cancelled, &mut sink) => bail!("the upload returned although its source is still open: {put:?}"),
    }
    let client = bucket.client();
    wait_for_async(TIMEOUT, "the cancelled upload to be aborted", async || {
        let left = client.list_multipart_uploads().bucket(S3Server::BUCKET).send().await?;
        ensure!(left.uploads().is_empty(), "{left:?}");
        Ok(())
    })
    .await?;

    let mut found = Vec::new();
    let start = Span { start_bytes: 0, length_bytes: Some(2000) };
    let Some(mut download) = store.get_stream(&key, start).await? else { bail!("the uploaded object is missing") };
    ensure!(download.body.read_to_end(&mut found).await.is_err(), "a truncated download reported success");
    ensure!(found.len() == 1000 && download.size_bytes == large.len() as u64);

    found.clear();
    let Some(mut whole) = store.get_stream(&key, Span::ALL).await? else { bail!("the uploaded object is missing") };
    whole.body.read_to_end(&mut found).await?;
    ensure!(found == large, "the download differs from the upload ({} bytes received)", found.len());

    let lost = Key::new("lost")?;
    let error = store.put(&lost, b"x", Condition::Absent).await.err();
    ensure!(matches!(error, Some(StoreError::Ambiguous { .. })), "{error:?}");
    ensure!(
        store.get(&lost, 10).await?.is_some_and(|found| found.bytes == b"x"),
        "the write whose response was lost did not take effect"
    );
    bucket.passed()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_download_never_mixes_two_versions_of_an_object() -> Result<()> {
    let bucket = Fixture::versitygw("replaced")?;
    let (store, key) = (bucket.store("replaced")?, Key::new("large")?);
    store.put_stream(&key, &mut tokio::io::repeat(1).take(6 << 20)).await?;
    let Some(mut download) = store.get_stream(&key, Span::ALL).await? else { bail!("the object is missing") };

    store.delete(&key).await?;
    store.put_stream(&key, &mut tokio::io::repeat(2).take(6 << 20)).await?;
    let mut found = Vec::new();
    let end = download.body.read_to_end(&mut found).await;

    ensure!(format!("{end:?}").contains("replaced during its download"), "{end:?}");
    ensure!(!found.contains(&2), "the download has bytes of the new version");
    bucket.passed()
}

/// Starts a server that answers each request with the next of these list pages, then exits. Returns its endpoint and a
/// task that yields the request lines.
async fn serve_list_pages(pages: Vec<&'static str>) -> Result<(String, JoinHandle<Result<Vec<String>>>)> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let endpoint = format!("http://{}", listener.local_addr()?);
    let request_lines = tokio::spawn(async move {
        let mut request_lines = Vec::new();
        for page in pages {
            let (mut connection, _) = listener.accept().await?;
            let mut request = vec![0; 16 * 1024];
            let read = connection.read(&mut request).await?;
            request_lines.extend(String::from_utf8_lossy(&request[..read]).lines().next().map(str::to_owned));
            let body = format!("<ListBucketResult>{page}</ListBucketResult>");
            let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\nconnection: close\r\n\r\n", body.len());
            connection.write_all((head + &body).as_bytes()).await?;
        }
        Ok(request_lines)
    });
    Ok((endpoint, request_lines))
}

/// S22: a list page can be empty after many deletes. Listing follows the continuation token, and fails if a truncated
/// page has none.
#[tokio::test]
async fn listing_continues_past_an_empty_page() -> Result<()> {
    let empty = "<IsTruncated>true</IsTruncated><NextContinuationToken>more</NextContinuationToken>";
    let last = "<IsTruncated>false</IsTruncated><Contents><Key>a/lineage</Key><Size>1</Size></Contents>";
    let (endpoint, requests) = serve_list_pages(vec![empty, last]).await?;
    let page = store(endpoint, "a")?.list(&Prefix::default(), None, 10).await?;
    let requests = requests.await??;
    ensure!(page.entries.iter().map(|entry| entry.key.as_str()).eq(["lineage"]), "{page:?}");
    ensure!(requests.len() == 2 && requests[1].contains("continuation-token=more"), "{requests:?}");
    let (endpoint, _) = serve_list_pages(vec!["<IsTruncated>true</IsTruncated>"]).await?;
    let without_token = store(endpoint, "a")?.list(&Prefix::default(), None, 10).await;
    ensure!(matches!(without_token, Err(StoreError::Malformed { .. })), "{without_token:?}");
    Ok(())
}

#[tokio::test]
async fn listing_omits_the_key_that_it_starts_after() -> Result<()> {
    let repeated = "<IsTruncated>true</IsTruncated><NextContinuationToken>more</NextContinuationToken>\
        <Contents><Key>a/first</Key><Size>1</Size></Contents>";
    let last = "<IsTruncated>false</IsTruncated><Contents><Key>a/second</Key><Size>1</Size></Contents>";
    let (endpoint, _) = serve_list_pages(vec![repeated, last]).await?;

    let page = store(endpoint, "a")?.list(&Prefix::default(), Some(&Key::new("first")?), 1).await?;

    ensure!(page.entries.iter().map(|entry| entry.key.as_str()).eq(["second"]), "{page:?}");
    Ok(())
}

mod slow {
    use super::*;

    /// S2: a bucket that is missing, denies access or is unreachable is never treated as an empty store.
    #[tokio::test]
    async fn unreadable_bucket_is_not_treated_as_empty() -> Result<()> {
        let mut bucket = Fixture::versitygw("refusals")?;
        let good = test_options(bucket.server.endpoint());
        let wrong = AwsOptions { key: Some((S3Server::KEY.to_owned(), "wrong".into())), ..good.clone() };
        let unknown = AwsOptions { key: Some(("unknown".to_owned(), "wrong".into())), ..good.clone() };
        let missing = S3Store::new(Bucket::new("missing/folder")?, good);
        for error in operation_errors(&missing).await? {
            let message = format!("{error:?}");
            ensure!(
                matches!(error, Some(StoreError::Malformed { .. })) && message.contains("NoSuchBucket"),
                "{message}"
            );
        }
        for credentials in [wrong, unknown] {
            let denied = S3Store::new(Bucket::new(S3Server::BUCKET)?, credentials);
            for error in operation_errors(&denied).await? {
                ensure!(matches!(error, Some(StoreError::Denied { .. })), "{error:?}");
            }
        }
        let store = store(bucket.server.endpoint(), "down")?;
        ensure!(store.get(&Key::new("lineage")?, 100).await?.is_none());
        // The frozen server accepts the connection and the request, but never responds.
        bucket.server.process.freeze()?;
        let timed_out = tokio::time::timeout(TIMEOUT, store.get(&Key::new("lineage")?, 100)).await;
        ensure!(matches!(timed_out, Ok(Err(StoreError::Unreachable { .. }))), "{timed_out:?}");
        bucket.server.process.thaw()?;
        bucket.server.process.kill()?;
        let [reads @ .., write] = operation_errors(&*store).await?;
        for error in reads {
            ensure!(matches!(error, Some(StoreError::Unreachable { .. })), "{error:?}");
        }
        ensure!(matches!(write, Some(StoreError::Ambiguous { .. })), "{write:?}");
        bucket.passed()
    }
}
