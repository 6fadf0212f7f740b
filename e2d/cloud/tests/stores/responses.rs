//! What the stores make of responses that the emulators do not send.

use crate::store;
use anyhow::Result;
use e2d_backup::store::{Condition, Key, Prefix, Span, Store as _, StoreError};
use e2d_backup::transfer::Link;
use e2d_cloud::CloudStore;
use e2d_support::error::chain;
use e2d_testkit::{Proxy, ProxyAction, StoreServer};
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
