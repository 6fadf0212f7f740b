//! Old versions, and the probes of what protects them.

use crate::fixture::Fixture;
use crate::test_options;
use anyhow::{Result, anyhow};
use e2d_aws::{Bucket, S3Store};
use e2d_backup::store::{Prefix, Stamp, Store as _, StoreError};
use e2d_testkit::{Proxy, ProxyAction, S3Server};
use e2d_versions::{Deletion, Emptied, Probes as _, contract};
use std::sync::Arc;

fn store(endpoint: String, bucket: &str) -> Result<Arc<S3Store>> {
    Ok(Arc::new(S3Store::new(Bucket::new(&format!("{bucket}/prod"))?, test_options(endpoint))))
}

/// S33.
#[tokio::test]
async fn the_view_of_a_versioned_bucket_matches_a_model() -> Result<()> {
    let bucket = Fixture::moto("versions")?;
    bucket.server.enable_versioning()?;

    contract::check(store(bucket.server.endpoint(), S3Server::BUCKET)?, 1).await.map_err(|error| anyhow!(error))?;
    bucket.passed()
}

#[tokio::test]
async fn a_deletion_is_judged_by_what_the_server_then_allows() -> Result<()> {
    let bucket = Fixture::moto("deletions")?;
    let plain = store(bucket.proxy.endpoint(), S3Server::BUCKET)?;
    assert_eq!(plain.try_deletion().await?, Deletion::Permanent);

    bucket.server.enable_versioning()?;
    assert_eq!(plain.try_deletion().await?, Deletion::Purgeable);

    for (denied, expected) in [
        (&["versionId"][..], Deletion::Expirable),
        (&["versionId", "PUT /store/?lifecycle"], Deletion::Recoverable),
        (&["DELETE"], Deletion::Refused),
    ] {
        bucket.proxy.set_handler(move |request| {
            let line = format!("{} {}", request.method(), request.uri());
            if denied.iter().any(|word| line.contains(word)) { ProxyAction::Reject(403) } else { ProxyAction::Pass }
        });
        assert_eq!(plain.try_deletion().await?, expected, "{denied:?}");
    }

    bucket.server.create_locked_bucket("locked")?;
    assert_eq!(store(bucket.server.endpoint(), "locked")?.try_deletion().await?, Deletion::Recoverable);
    bucket.passed()
}

#[tokio::test]
async fn a_server_without_versions_is_not_taken_for_one_that_is_down() -> Result<()> {
    for response in [ProxyAction::Reject(501), ProxyAction::Respond(200, &[], "<ListBucketResult></ListBucketResult>")]
    {
        let mock = Proxy::mock()?;
        mock.set_handler(move |_| response.clone());

        let error = Emptied::find(&*store(mock.endpoint(), "store")?).await.unwrap_err();

        assert!(matches!(error, StoreError::Malformed { .. }), "{error:?}");
    }
    Ok(())
}

#[tokio::test]
async fn a_listing_marks_the_objects_in_glacier() -> Result<()> {
    let listing = "<ListBucketResult>\
        <Contents><Key>prod/a</Key><Size>1</Size><StorageClass>DEEP_ARCHIVE</StorageClass></Contents>\
        <Contents><Key>prod/b</Key><Size>1</Size><StorageClass>GLACIER</StorageClass></Contents>\
        <Contents><Key>prod/c</Key><Size>1</Size><StorageClass>GLACIER_IR</StorageClass></Contents>\
        </ListBucketResult>";
    let mock = Proxy::mock()?;
    mock.set_handler(move |_| ProxyAction::Respond(200, &[], listing));

    let page = store(mock.endpoint(), "store")?.list(&Prefix::default(), None, 10).await?;

    let archived: Vec<bool> = page.entries.iter().map(|entry| entry.stamp == Stamp::ARCHIVED).collect();
    assert_eq!(archived, [true, true, false]);
    Ok(())
}
