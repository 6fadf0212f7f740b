//! The secret store contract, checked on a directory and on Parameter Store (moto).

use anyhow::{Result, ensure};
use aws_config::{BehaviorVersion, Region, SdkConfig};
use aws_sdk_ssm::config::Credentials;
use control_plane_aws::Parameters;
use e2d_pki::KeyType;
use e2d_pki::cluster::secrets::{ClusterIdentity, create_missing, names};
use e2d_pki::secret_store::{DirectorySecretStore, SecretStore};
use e2d_testkit::{LogGate, Proxy, ProxyAction, S3Server, Scratch};
use jiff::Timestamp;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Checks the secret store contract: exactly one of several concurrent creates wins, and its value stays until it is
/// replaced. Machines that generate the cluster's secrets concurrently end up with one set.
async fn check_store_contract(store: Arc<dyn SecretStore>) -> Result<()> {
    ensure!(store.read("a/b").await?.is_none());
    let racers = (0..8_u8).map(|racer| {
        let store = Arc::clone(&store);
        tokio::spawn(async move { Ok::<_, anyhow::Error>((racer, store.create("a/b", &[b'0' + racer], true).await?)) })
    });
    let mut winners = Vec::new();
    for racer in racers.collect::<Vec<_>>() {
        let (racer, won) = racer.await??;
        winners.extend(won.then_some(racer));
    }
    let [winner] = winners[..] else { anyhow::bail!("{winners:?} have won") };
    ensure!(store.read("a/b").await?.is_some_and(|value| *value == [b'0' + winner]));

    let owner = ClusterIdentity { cluster: "prod", environment: "prod", key_type: KeyType::EcdsaP256 };
    let now = Timestamp::now();
    let (one, other) = tokio::join!(create_missing(&*store, owner, now), create_missing(&*store, owner, now));
    ensure!(one?.len() + other?.len() == names().count());
    ensure!(create_missing(&*store, owner, now).await?.is_empty());

    // Replace a value with a much longer one, as a CA rotation does with the bundle.
    let bundle = "certificate\n".repeat(500);
    store.replace("pki/ca.crt", bundle.as_bytes(), false).await?;
    ensure!(store.read("pki/ca.crt").await?.is_some_and(|value| *value == bundle.as_bytes()));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn directory_store_meets_the_contract() -> Result<()> {
    let scratch = Scratch::new("vault")?;
    check_store_contract(Arc::new(DirectorySecretStore(scratch.path().join("vault")))).await?;
    scratch.passed(&LogGate::new())
}

#[tokio::test(flavor = "multi_thread")]
async fn parameter_store_meets_the_contract() -> Result<()> {
    let scratch = Scratch::new("parameters")?;
    let moto = S3Server::moto(&scratch)?;
    let config = config(&moto.endpoint()).await;
    let store = Parameters::from_config(&config, "/Infrastructure/prod/k8s-controllers/prod/");
    check_store_contract(Arc::new(store)).await?;
    kms_key_is_applied_and_kept(&config, &moto.kms_key()?).await?;
    drop(moto);
    scratch.passed(&LogGate::new())
}

async fn kms_key_is_applied_and_kept(config: &SdkConfig, key: &str) -> Result<()> {
    let store = Parameters::from_config(config, "/migrated");
    store.create("pki/ca.key", b"old", true).await?;
    let keyed = store.clone().with_key(key);
    ensure!(keyed.reencrypt().await? == ["pki/ca.key"]);
    ensure!(keyed.reencrypt().await?.is_empty());
    ensure!(store.read("pki/ca.key").await?.is_some_and(|value| *value == b"old"));

    store.replace("pki/ca.key", b"new", true).await?;
    store.create("added.key", b"new", true).await?;
    keyed.create("pki/ca.crt", b"public", false).await?;
    let pages = aws_sdk_ssm::Client::new(config).describe_parameters().into_paginator().send().try_collect().await?;
    let listed: Vec<_> = pages.into_iter().filter_map(|page| page.parameters).flatten().collect();
    for (name, expected) in [("pki/ca.key", Some(key)), ("added.key", Some(key)), ("pki/ca.crt", None)] {
        let found = listed.iter().find(|found| found.name == Some(format!("/migrated/{name}")));
        ensure!(found.is_some_and(|found| found.key_id() == expected), "{name}: {found:?}");
    }
    Ok(())
}

const FOUND: ProxyAction =
    ProxyAction::Respond(200, &[], r#"{"Parameter": {"Name": "/prod/a", "Value": "found", "Version": 2}}"#);
const NOT_FOUND: ProxyAction = ProxyAction::Respond(400, &[], r#"{"__type": "ParameterNotFound"}"#);
const DENIED: ProxyAction = ProxyAction::Respond(400, &[], r#"{"__type": "AccessDeniedException"}"#);
const WRITTEN: ProxyAction = ProxyAction::Respond(200, &[], r#"{"Version": 2}"#);

/// A store whose endpoint returns these responses in order, and then fails.
async fn scripted_store(responses: &'static [ProxyAction]) -> Result<(Proxy, Parameters)> {
    let (server, requests) = (Proxy::mock()?, AtomicUsize::new(0));
    server.set_handler(move |_| {
        responses.get(requests.fetch_add(1, Ordering::Relaxed)).cloned().unwrap_or(ProxyAction::Reject(400))
    });
    let store = Parameters::from_config(&config(&server.endpoint()).await, "/prod");
    Ok((server, store))
}

#[tokio::test]
async fn throttling_concurrent_updates_and_a_new_key_are_retried() -> Result<()> {
    const RESPONSES: &[ProxyAction] = &[
        ProxyAction::Respond(400, &[], r#"{"__type": "TooManyUpdates"}"#),
        ProxyAction::Respond(400, &[], r#"{"__type": "ThrottlingException"}"#),
        ProxyAction::Respond(400, &[], r#"{"__type": "InvalidKeyId"}"#),
        WRITTEN,
    ];
    let (_server, store) = scripted_store(RESPONSES).await?;
    ensure!(store.create("pki/ca.crt", b"value", false).await?);
    Ok(())
}

#[tokio::test]
async fn only_a_managed_store_requires_the_key_lookup() -> Result<()> {
    let (_server, managed) = scripted_store(&[DENIED, FOUND]).await?;
    let error = managed.replace("pki/ca.key", b"value", true).await.unwrap_err();
    ensure!(error.source.to_string().contains("ssm:DescribeParameters was denied"), "{error:?}");
    let (_server, unmanaged) = scripted_store(&[DENIED, NOT_FOUND, WRITTEN]).await?;
    unmanaged.replace("pki/ca.key", b"value", true).await?;
    Ok(())
}

#[tokio::test]
async fn a_read_waits_for_the_version_that_was_written() -> Result<()> {
    const STALE: ProxyAction =
        ProxyAction::Respond(200, &[], r#"{"Parameter": {"Name": "/prod/a", "Value": "old", "Version": 1}}"#);
    let (_server, store) = scripted_store(&[WRITTEN, NOT_FOUND, STALE, FOUND, NOT_FOUND]).await?;
    store.replace("a", b"found", false).await?;
    ensure!(store.read("a").await?.is_some_and(|value| *value == b"found"));
    ensure!(store.read("never-written").await?.is_none());
    Ok(())
}

#[tokio::test]
async fn the_loser_of_a_race_waits_for_the_winners_value() -> Result<()> {
    const EXISTS: ProxyAction = ProxyAction::Respond(400, &[], r#"{"__type": "ParameterAlreadyExists"}"#);
    let (_server, store) = scripted_store(&[EXISTS, NOT_FOUND, FOUND]).await?;
    ensure!(!store.create("a", b"lost", false).await?);
    ensure!(store.read("a").await?.is_some_and(|value| *value == b"found"));
    Ok(())
}

async fn config(endpoint: &str) -> SdkConfig {
    let key = Credentials::new(S3Server::KEY, S3Server::SECRET, None, None, "test");
    let loader = aws_config::defaults(BehaviorVersion::latest()).endpoint_url(endpoint).credentials_provider(key);
    loader.http_client(e2d_aws_http::direct()).region(Region::from_static("us-west-2")).load().await
}
