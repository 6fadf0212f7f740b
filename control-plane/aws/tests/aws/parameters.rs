//! The secret store contract, checked on a directory and on Parameter Store (moto).

use anyhow::{Result, ensure};
use aws_config::{BehaviorVersion, Region, SdkConfig};
use aws_sdk_ssm::config::Credentials;
use control_plane_aws::Parameters;
use e2d_pki::KeyType;
use e2d_pki::cluster::secrets::{Owner, complete, names};
use e2d_pki::vault::{Folder, Vault};
use e2d_testkit::{Fate, LogGate, Proxy, S3Server, Scratch};
use jiff::Timestamp;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Checks the secret store contract: exactly one of several concurrent creates wins, and its value stays until it is
/// replaced. Machines that generate the cluster's secrets concurrently end up with one set.
async fn keeps_its_promises(vault: Arc<dyn Vault>) -> Result<()> {
    ensure!(vault.read("a/b").await?.is_none());
    let racers = (0..8_u8).map(|racer| {
        let vault = Arc::clone(&vault);
        tokio::spawn(async move { Ok::<_, anyhow::Error>((racer, vault.create("a/b", &[b'0' + racer], true).await?)) })
    });
    let mut winners = Vec::new();
    for racer in racers.collect::<Vec<_>>() {
        let (racer, won) = racer.await??;
        winners.extend(won.then_some(racer));
    }
    let [winner] = winners[..] else { anyhow::bail!("{winners:?} have won") };
    ensure!(vault.read("a/b").await?.is_some_and(|value| *value == [b'0' + winner]));

    let owner = Owner { cluster: "prod", environment: "prod", key_type: KeyType::EcdsaP256 };
    let now = Timestamp::now();
    let (one, other) = tokio::join!(complete(&*vault, owner, now), complete(&*vault, owner, now));
    ensure!(one?.len() + other?.len() == names().count());
    ensure!(complete(&*vault, owner, now).await?.is_empty());

    // Replace a value with a much longer one, as a CA rotation does with the bundle.
    let both = "certificate\n".repeat(500);
    vault.replace("pki/ca.crt", both.as_bytes(), false).await?;
    ensure!(vault.read("pki/ca.crt").await?.is_some_and(|value| *value == both.as_bytes()));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn directory_store_meets_the_contract() -> Result<()> {
    let scratch = Scratch::new("vault")?;
    keeps_its_promises(Arc::new(Folder(scratch.path().join("vault")))).await?;
    scratch.passed(&LogGate::new())
}

#[tokio::test(flavor = "multi_thread")]
async fn parameter_store_meets_the_contract() -> Result<()> {
    let scratch = Scratch::new("parameters")?;
    let moto = S3Server::moto(&scratch)?;
    let config = config(&moto.endpoint()).await;
    let vault = Parameters::of(&config, "/Infrastructure/prod/k8s-controllers/prod/");
    keeps_its_promises(Arc::new(vault)).await?;
    kms_key_is_applied_and_kept(&config, &moto.kms_key()?).await?;
    drop(moto);
    scratch.passed(&LogGate::new())
}

async fn kms_key_is_applied_and_kept(config: &SdkConfig, key: &str) -> Result<()> {
    let store = Parameters::of(config, "/migrated");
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

const FOUND: Fate = Fate::Answered(200, &[], r#"{"Parameter": {"Name": "/prod/a", "Value": "found", "Version": 2}}"#);
const NOT_FOUND: Fate = Fate::Answered(400, &[], r#"{"__type": "ParameterNotFound"}"#);
const DENIED: Fate = Fate::Answered(400, &[], r#"{"__type": "AccessDeniedException"}"#);
const WRITTEN: Fate = Fate::Answered(200, &[], r#"{"Version": 2}"#);

/// A store whose endpoint returns these responses in order, and then fails.
async fn scripted(responses: &'static [Fate]) -> Result<(Proxy, Parameters)> {
    let (server, requests) = (Proxy::mock()?, AtomicUsize::new(0));
    server
        .judge(move |_| responses.get(requests.fetch_add(1, Ordering::Relaxed)).cloned().unwrap_or(Fate::Refused(400)));
    let store = Parameters::of(&config(&server.endpoint()).await, "/prod");
    Ok((server, store))
}

#[tokio::test]
async fn throttling_concurrent_updates_and_a_new_key_are_retried() -> Result<()> {
    const RESPONSES: &[Fate] = &[
        Fate::Answered(400, &[], r#"{"__type": "TooManyUpdates"}"#),
        Fate::Answered(400, &[], r#"{"__type": "ThrottlingException"}"#),
        Fate::Answered(400, &[], r#"{"__type": "InvalidKeyId"}"#),
        WRITTEN,
    ];
    let (_server, store) = scripted(RESPONSES).await?;
    ensure!(store.create("pki/ca.crt", b"value", false).await?);
    Ok(())
}

#[tokio::test]
async fn only_a_managed_store_requires_the_key_lookup() -> Result<()> {
    let (_server, managed) = scripted(&[DENIED, FOUND]).await?;
    let error = managed.replace("pki/ca.key", b"value", true).await.unwrap_err();
    ensure!(error.source.to_string().contains("ssm:DescribeParameters was denied"), "{error:?}");
    let (_server, unmanaged) = scripted(&[DENIED, NOT_FOUND, WRITTEN]).await?;
    unmanaged.replace("pki/ca.key", b"value", true).await?;
    Ok(())
}

#[tokio::test]
async fn a_read_waits_for_the_version_that_was_written() -> Result<()> {
    const STALE: Fate = Fate::Answered(200, &[], r#"{"Parameter": {"Name": "/prod/a", "Value": "old", "Version": 1}}"#);
    let (_server, store) = scripted(&[WRITTEN, NOT_FOUND, STALE, FOUND, NOT_FOUND]).await?;
    store.replace("a", b"found", false).await?;
    ensure!(store.read("a").await?.is_some_and(|value| *value == b"found"));
    ensure!(store.read("never-written").await?.is_none());
    Ok(())
}

#[tokio::test]
async fn the_loser_of_a_race_waits_for_the_winners_value() -> Result<()> {
    const EXISTS: Fate = Fate::Answered(400, &[], r#"{"__type": "ParameterAlreadyExists"}"#);
    let (_server, store) = scripted(&[EXISTS, NOT_FOUND, FOUND]).await?;
    ensure!(!store.create("a", b"lost", false).await?);
    ensure!(store.read("a").await?.is_some_and(|value| *value == b"found"));
    Ok(())
}

async fn config(endpoint: &str) -> SdkConfig {
    let key = Credentials::new(S3Server::KEY, S3Server::SECRET, None, None, "test");
    let loader = aws_config::defaults(BehaviorVersion::latest()).endpoint_url(endpoint).credentials_provider(key);
    loader.http_client(e2d_aws_http::direct()).region(Region::from_static("us-west-2")).load().await
}
