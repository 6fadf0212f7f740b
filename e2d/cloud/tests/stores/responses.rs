//! What the stores make of responses that the emulators do not send.

use crate::store;
use anyhow::Result;
use e2d_backup::store::{Condition, Key, Prefix, Span, Stamp, Store as _, StoreError};
use e2d_backup::transfer::Link;
use e2d_cloud::CloudStore;
use e2d_support::error::chain;
use e2d_testkit::{Proxy, ProxyAction, StoreServer};
use e2d_versions::{AsOf, Emptied, Probes as _};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

const AZURE: &str = "az://backups/";
const GCS: &str = "gs://backups/";

fn mocked(url: &str, mock: &Proxy) -> Result<CloudStore> {
    let (key, endpoint) = (StoreServer::AZURE_KEY, mock.endpoint());
    let variables = vec![
        ("AZURE_STORAGE_CONNECTION_STRING", format!("AccountName=acme;AccountKey={key};BlobEndpoint={endpoint}")),
        ("STORAGE_EMULATOR_HOST", endpoint.replace("http://", "")),
    ];
    store(url, variables, Link::default())
}

/// S2.
#[tokio::test]
async fn no_failure_looks_like_an_empty_store() -> Result<()> {
    use ProxyAction::{DropRequest, Reject, Respond};

    let expired = "<Error><Message>Server failed to authenticate the request.</Message>\
        <AuthenticationErrorDetail>The token is expired.</AuthenticationErrorDetail></Error>";
    let forbidden = r#"{"error": {"message": "no storage.objects.get access", "errors": [{"reason": "forbidden"}]}}"#;
    let cases = [
        (AZURE, Respond(404, &[("x-ms-error-code", "ContainerNotFound")], ""), "the container backups does not exist"),
        (AZURE, Reject(404), "HTTP 404"),
        (AZURE, Respond(401, &[("x-ms-error-code", "InvalidAuthenticationInfo")], expired), "The token is expired."),
        (AZURE, Respond(403, &[("x-ms-error-code", "AuthorizationPermissionMismatch")], ""), "Blob Data Contributor"),
        (AZURE, Respond(503, &[("x-ms-error-code", "ServerBusy")], ""), "throttled"),
        (AZURE, Respond(409, &[("x-ms-error-code", "BlobArchived")], ""), "rehydrate it"),
        (AZURE, DropRequest, "connection closed"),
        (GCS, Reject(404), "the bucket backups does not exist"),
        (GCS, Respond(401, &[], "Invalid Credentials"), "Invalid Credentials"),
        (GCS, Respond(403, &[], forbidden), "roles/storage.objectUser"),
        (GCS, Reject(429), "throttled"),
        (GCS, Respond(308, &[("location", "/elsewhere")], ""), "HTTP 308"),
    ];

    let mut checks = tokio::task::JoinSet::new();
    for (url, response, cause) in cases {
        checks.spawn(async move {
            let mock = Proxy::mock()?;
            mock.set_handler(move |_| response.clone());
            let (store, key, prefix) = (mocked(url, &mock)?, Key::new("lineage")?, Prefix::default());

            let (get, stream, list) =
                tokio::join!(store.get(&key, 100), store.get_stream(&key, Span::ALL), store.list(&prefix, None, 10));

            for error in [get.unwrap_err(), stream.unwrap_err(), list.unwrap_err()] {
                assert!(chain(&error).contains(cause), "{url} {cause}: {}", chain(&error));
            }
            Ok(())
        });
    }
    checks.join_all().await.into_iter().collect()
}

/// S2.
#[tokio::test]
async fn a_page_from_something_else_is_not_an_empty_listing() -> Result<()> {
    for (url, page) in [(AZURE, "<html></html>"), (GCS, "{}"), (GCS, "<html></html>")] {
        let mock = Proxy::mock()?;
        mock.set_handler(move |_| ProxyAction::Respond(200, &[], page));

        let error = mocked(url, &mock)?.list(&Prefix::default(), None, 10).await.unwrap_err();

        assert!(matches!(error, StoreError::Malformed { .. }), "{url} {page}: {error:?}");
    }
    Ok(())
}

#[tokio::test]
async fn a_listing_continues_past_a_page_without_keys() -> Result<()> {
    let probes = r#"{"kind": "k", "items": [{"name": ".probe-1", "generation": "1"}], "nextPageToken": "next"}"#;
    let keys = r#"{"kind": "k", "items": [{"name": "lineage", "size": "7", "generation": "2"}]}"#;
    let mock = Proxy::mock()?;
    mock.set_handler(move |request| {
        let is_second = request.uri().to_string().contains("pageToken=next");
        ProxyAction::Respond(200, &[], if is_second { keys } else { probes })
    });

    let page = mocked(GCS, &mock)?.list(&Prefix::default(), None, 1).await?;

    assert_eq!(page.entries.iter().map(|entry| entry.key.as_str()).collect::<Vec<_>>(), ["lineage"]);
    assert!(!page.more);
    Ok(())
}

#[tokio::test]
async fn an_immutable_container_accepts_new_objects() -> Result<()> {
    let (mock, written) = (Proxy::mock()?, Mutex::new(BTreeSet::new()));
    mock.set_handler(move |request| {
        let is_new = request.method() == "PUT" && written.lock().unwrap().insert(request.uri().path().to_owned());
        if is_new {
            ProxyAction::Respond(201, &[("etag", "\"1\"")], "")
        } else {
            ProxyAction::Respond(409, &[("x-ms-error-code", "BlobImmutableDueToPolicy")], "")
        }
    });
    let (store, key) = (mocked(AZURE, &mock)?, Key::new("copy")?);

    store.put(&key, b"delta", Condition::Absent).await?;

    let error = store.delete(&key).await.unwrap_err();
    assert!(matches!(error, StoreError::Denied { .. }), "{error:?}");
    Ok(())
}

/// fake-gcs-server ends an upload when it is asked for its position, so this follows GCS's documentation.
#[tokio::test]
async fn an_upload_to_gcs_resumes_where_the_server_says() -> Result<()> {
    const OBJECT: &str = r#"{"name": "large", "size": "8388708", "generation": "2"}"#;
    let ranges = Arc::new(Mutex::new(Vec::new()));
    let (mock, seen) = (Proxy::mock()?, ranges.clone());
    let probes = Mutex::new(0);

    mock.set_handler(move |request| {
        let Some(range) = request.headers().get("content-range") else {
            let is_probe = request.uri().to_string().contains("probe");
            let mut probes = probes.lock().unwrap();
            *probes += 1;
            return match (is_probe, *probes) {
                (true, 2 | 3) => ProxyAction::Reject(412),
                _ => ProxyAction::Respond(200, &[("location", "https://storage.invalid/upload?upload_id=1")], OBJECT),
            };
        };

        let mut seen = seen.lock().unwrap();
        seen.push(range.to_str().unwrap().to_owned());
        match seen.len() {
            1 | 4 => ProxyAction::Reject(503),
            2 => ProxyAction::Respond(308, &[("range", "bytes=0-262143")], ""),
            3 => ProxyAction::Respond(308, &[("range", "bytes=0-8388607")], ""),
            _ => ProxyAction::Respond(200, &[], OBJECT),
        }
    });
    let bytes = vec![0; (8 << 20) + 100];

    let size_bytes = mocked(GCS, &mock)?.put_stream(&Key::new("large")?, &mut bytes.as_slice()).await?;

    assert_eq!(size_bytes, bytes.len() as u64);
    let expected =
        ["bytes 0-8388607/*", "bytes */*", "bytes 262144-8388607/*", "bytes 8388608-8388707/8388708", "bytes */*"];
    assert_eq!(*ranges.lock().unwrap(), expected);
    Ok(())
}

#[tokio::test]
async fn a_discarded_upload_to_gcs_is_a_temporary_failure() -> Result<()> {
    const OBJECT: &str = r#"{"name": "probe", "generation": "2"}"#;
    let (mock, probes) = (Proxy::mock()?, Mutex::new(0));
    mock.set_handler(move |request| {
        if request.headers().contains_key("content-range") {
            return ProxyAction::Reject(410);
        }

        let mut probes = probes.lock().unwrap();
        *probes += 1;
        match *probes {
            2 | 3 => ProxyAction::Reject(412),
            _ => ProxyAction::Respond(200, &[("location", "https://storage.invalid/upload?upload_id=1")], OBJECT),
        }
    });
    let bytes = vec![0; (8 << 20) + 100];

    let error = mocked(GCS, &mock)?.put_stream(&Key::new("large")?, &mut bytes.as_slice()).await.unwrap_err();

    assert!(matches!(error, StoreError::Unreachable { .. }), "{error:?}");
    assert!(chain(&error).contains("discarded the upload"), "{}", chain(&error));
    Ok(())
}

#[tokio::test]
async fn a_listing_with_a_sas_token_has_its_api_version_in_the_url() -> Result<()> {
    let mock = Proxy::mock()?;
    mock.set_handler(|request| {
        if request.uri().to_string().contains("api-version=") {
            ProxyAction::Respond(200, &[], "<EnumerationResults><Blobs /></EnumerationResults>")
        } else {
            ProxyAction::Reject(400)
        }
    });
    let variables = vec![
        ("AZURE_STORAGE_ACCOUNT", "acme".to_owned()),
        ("AZURE_STORAGE_ENDPOINT", mock.endpoint()),
        ("AZURE_STORAGE_SAS_TOKEN", "sv=2019-12-12&sig=signature".to_owned()),
    ];

    let page = store(AZURE, variables, Link::default())?.list(&Prefix::default(), None, 1).await?;

    assert!(page.entries.is_empty());
    Ok(())
}

#[tokio::test]
async fn missing_settings_are_named() -> Result<()> {
    let with_file = |path: &str| vec![("GOOGLE_APPLICATION_CREDENTIALS", path.to_owned())];

    for (url, variables, cause) in [
        (AZURE, vec![], "set AZURE_STORAGE_ACCOUNT or AZURE_STORAGE_CONNECTION_STRING"),
        (
            AZURE,
            vec![("AZURE_STORAGE_CONNECTION_STRING", "AccountName=acme;AccountKey=hunter2!".into())],
            "key is malformed",
        ),
        (GCS, with_file("/nonexistent/key.json"), "cannot read the credentials file /nonexistent/key.json"),
        (GCS, with_file(r#"{"private_key": "hunter2"}"#), "the path of a file, not its content"),
    ] {
        let error = store(url, variables, Link::default())?.get(&Key::new("lineage")?, 100).await.unwrap_err();

        assert!(chain(&error).contains(cause), "{}", chain(&error));
        assert!(!format!("{error:?}").contains("hunter2"), "{error:?}");
    }
    Ok(())
}

/// A listing in the form that Azure documents: the blob `lineage` was overwritten at 11:00, and then deleted.
const AZURE_VERSIONS: &str = "<EnumerationResults><Blobs>\
    <Blob><Name>lineage</Name><VersionId>2026-11-22T10:00:00.1234567Z</VersionId>\
    <Properties><Etag>0x1</Etag><Content-Length>5</Content-Length></Properties></Blob>\
    <Blob><Name>lineage</Name><VersionId>2026-11-22T11:00:00.1234567Z</VersionId>\
    <Properties><Etag>0x2</Etag><Content-Length>6</Content-Length></Properties></Blob>\
    <Blob><Name>unversioned</Name><Properties><Last-Modified>Sun, 22 Nov 2026 09:00:00 GMT</Last-Modified>\
    <Etag>0x3</Etag><Content-Length>7</Content-Length><AccessTier>Archive</AccessTier></Properties></Blob>\
    </Blobs><NextMarker /></EnumerationResults>";

/// S33.
#[tokio::test]
async fn a_deleted_blob_is_read_in_the_version_of_that_time() -> Result<()> {
    let mock = Proxy::mock()?;
    mock.set_handler(|request| match request.uri().query().unwrap_or_default() {
        query if query.contains("include=versions") => ProxyAction::Respond(200, &[], AZURE_VERSIONS),
        "versionid=2026-11-22T10%3A00%3A00.1234567Z" => ProxyAction::Respond(200, &[("etag", "0x1")], "first"),
        "versionid=2026-11-22T11%3A00%3A00.1234567Z" => ProxyAction::Respond(200, &[("etag", "0x2")], "second"),
        _ => ProxyAction::Reject(400),
    });
    let store = Arc::new(mocked(AZURE, &mock)?);

    for (hour, expected) in [("09", None), ("10", Some("first")), ("12", Some("second"))] {
        let view = AsOf::new(store.clone(), format!("2026-11-22T{hour}:30:00Z").parse()?, |_| {});
        let found = view.get(&Key::new("lineage")?, 100).await?.map(|object| object.bytes);
        assert_eq!(found.as_deref(), expected.map(str::as_bytes), "at {hour}:30");
    }
    assert_eq!(Emptied::find(&*store).await?.map(|emptied| emptied.at), Some(None));
    Ok(())
}

#[tokio::test]
async fn a_listing_marks_the_blobs_in_the_archive_tier() -> Result<()> {
    let mock = Proxy::mock()?;
    mock.set_handler(|_| ProxyAction::Respond(200, &[], AZURE_VERSIONS));

    let page = mocked(AZURE, &mock)?.list(&Prefix::default(), Some(&Key::new("lineage")?), 10).await?;

    assert_eq!(page.entries[0].stamp, Stamp::ARCHIVED);
    Ok(())
}

#[tokio::test]
async fn a_missing_object_in_gcs_needs_no_permission_outside_the_prefix() -> Result<()> {
    let mock = Proxy::mock()?;
    mock.set_handler(|request| match request.uri().to_string() {
        uri if uri.contains("/o/prod%2F") => ProxyAction::Reject(404),
        uri if uri.contains("prefix=prod%2F") => ProxyAction::Respond(200, &[], r#"{"kind": "k"}"#),
        _ => ProxyAction::Reject(403),
    });

    assert_eq!(mocked("gs://backups/prod/", &mock)?.get(&Key::new("lineage")?, 100).await?, None);
    Ok(())
}

#[test]
fn a_sas_token_tells_when_it_expires() -> Result<()> {
    for (fields, expected) in [
        ("se=2030-01-02T03%3A04%3A05Z", Some("2030-01-02T03:04:05Z")),
        ("se=2030-01-02T03:04Z", Some("2030-01-02T03:04:00Z")),
        ("se=2030-01-02", Some("2030-01-02T00:00:00Z")),
        ("se=2030-01-02&ske=2029-01-01T00:00:00Z", Some("2029-01-01T00:00:00Z")),
        ("si=stored-policy", None),
    ] {
        let token = format!("?sv=2022-11-02&{fields}&sig=x");
        let variables = vec![("AZURE_STORAGE_ACCOUNT", "acme".into()), ("AZURE_STORAGE_SAS_TOKEN", token)];

        let expires_at = store(AZURE, variables, Link::default())?.credentials_expire_at();

        assert_eq!(expires_at.map(|time| time.to_string()).as_deref(), expected, "{fields}");
    }
    Ok(())
}
