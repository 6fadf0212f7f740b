//! The secret store contract, checked on a directory and on Parameter Store (moto).

use anyhow::{Result, ensure};
use aws_config::{BehaviorVersion, Region};
use aws_sdk_ssm::config::{Credentials, SharedHttpClient};
use control_plane_aws::Parameters;
use e2d_pki::KeyType;
use e2d_pki::cluster::secrets::{Owner, complete, names};
use e2d_pki::vault::{Folder, Vault};
use e2d_testkit::{LogGate, S3Server, Scratch};
use jiff::Timestamp;
use std::sync::Arc;

/// What every vault keeps: the first value of a name stays, whoever else writes at the same time, until it is replaced; and a set of secrets that several machines make
/// at once is one set.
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

    // A longer value in the place of another, as when one authority follows another.
    let both = "certificate\n".repeat(500);
    vault.replace("pki/ca.crt", both.as_bytes(), false).await?;
    ensure!(vault.read("pki/ca.crt").await?.is_some_and(|value| *value == both.as_bytes()));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_folder_keeps_its_promises() -> Result<()> {
    let scratch = Scratch::new("vault")?;
    keeps_its_promises(Arc::new(Folder(scratch.path().join("vault")))).await?;
    scratch.passed(&LogGate::new())
}

#[tokio::test(flavor = "multi_thread")]
async fn parameters_in_moto_keep_their_promises() -> Result<()> {
    let scratch = Scratch::new("parameters")?;
    let moto = S3Server::moto(&scratch)?;
    let key = Credentials::new(S3Server::KEY, S3Server::SECRET, None, None, "test");
    let config =
        aws_config::defaults(BehaviorVersion::latest()).endpoint_url(moto.endpoint()).credentials_provider(key);
    let config = config.http_client(plain()).region(Region::from_static("us-west-2")).load().await;
    let vault = Parameters::of(&config, "/Infrastructure/prod/k8s-controllers/prod/");
    keeps_its_promises(Arc::new(vault)).await?;
    drop(moto);
    scratch.passed(&LogGate::new())
}

/// The emulator speaks no TLS.
fn plain() -> SharedHttpClient {
    e2d_aws_http::direct()
}
