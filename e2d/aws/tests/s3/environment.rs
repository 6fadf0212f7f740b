//! Settings that come from environment variables: proxies, web identities and the region.
//!
//! A process cannot safely change its own environment, so each test runs its client half in a copy of itself.

use anyhow::{Context as _, Result, ensure};
use e2d_aws::{AwsOptions, Bucket, S3Store};
use e2d_backup::store::{Key, Store as _, StoreError};
use e2d_testkit::{LogGate, Proxy, ProxyAction, S3Server, Scratch, wait_for_async};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

const CLIENT: &str = "E2D_TEST_AWS_CLIENT";
const TIMEOUT: Duration = Duration::from_mins(1);
const MISSING: ProxyAction = ProxyAction::Respond(404, &[], "<Error><Code>NoSuchKey</Code></Error>");

pub(crate) fn is_client() -> bool {
    std::env::var_os(CLIENT).is_some()
}

/// Runs the current test as the client, with only these variables.
pub(crate) fn run_client(variables: &[(&str, &str)]) -> Result<()> {
    run_through(Command::new(std::env::current_exe()?).args(["--exact", &test_name()?]), variables)
}

pub(crate) fn test_name() -> Result<String> {
    Ok(std::thread::current().name().context("unnamed test")?.into())
}

/// Like [`run_client`], with a command that starts the test.
pub(crate) fn run_through(command: &mut Command, variables: &[(&str, &str)]) -> Result<()> {
    // The default of one second for IMDS is too short on a busy machine.
    command.env_clear().env(CLIENT, "1").env("AWS_METADATA_SERVICE_TIMEOUT", "60");
    let output = command.env("AWS_EC2_METADATA_DISABLED", "true").envs(variables.iter().copied()).output()?;
    let stdout = String::from_utf8_lossy(&output.stdout);
    ensure!(output.status.success() && stdout.contains("1 passed"), "{stdout}");
    Ok(())
}

/// Serves instance and container credentials. The first region lookup fails.
fn imds() -> Result<Proxy> {
    const CREDENTIALS: &str = r#"{"Code":"Success","AccessKeyId":"id","SecretAccessKey":"secret","Token":"token",
        "Expiration":"2099-01-01T00:00:00Z"}"#;
    let (imds, has_failed) = (Proxy::mock()?, AtomicBool::new(false));
    imds.set_handler(move |request| match request.uri().path().rsplit('/').next() {
        Some("token") => ProxyAction::Respond(200, &[("x-aws-ec2-metadata-token-ttl-seconds", "21600")], "token"),
        Some("region") if has_failed.swap(true, Ordering::Relaxed) => ProxyAction::Respond(200, &[], "us-gov-west-1"),
        Some("") => ProxyAction::Respond(200, &[], "role"),
        Some("role") => ProxyAction::Respond(200, &[], CREDENTIALS),
        _ => ProxyAction::Reject(404),
    });
    Ok(imds)
}

#[tokio::test]
async fn https_proxy_applies_to_s3_but_not_to_credentials() -> Result<()> {
    if is_client() {
        // Without credentials, the error would be `Denied`.
        let found = S3Store::new(Bucket::new("store")?, AwsOptions::default()).get(&Key::new("lineage")?, 9).await;
        ensure!(matches!(found, Err(StoreError::Unreachable { .. })), "{found:?}");
        return Ok(());
    }
    let (imds, proxy, s3) = (imds()?, Proxy::mock()?, Proxy::mock()?);
    let seen = Arc::new(Mutex::new(Vec::new()));
    let log = seen.clone();
    proxy.set_handler(move |request| {
        let password = request.headers().contains_key("proxy-authorization");
        log.lock().unwrap().push(format!("{} {} {password}", request.method(), request.uri()));
        ProxyAction::Reject(502)
    });
    let target = s3.endpoint().replace("http://127.0.0.1", "localhost");
    let (url, container) = (proxy.endpoint().replace("//", "//user:password@"), imds.endpoint() + "/role");
    for (extra, is_proxied) in [
        (("NO_PROXY", "other.invalid"), true),
        (("AWS_CONTAINER_CREDENTIALS_FULL_URI", container.as_str()), true),
        (("NO_PROXY", "other.invalid, localhost"), false),
    ] {
        run_client(&[
            ("AWS_ENDPOINT_URL", &format!("https://{target}")),
            ("AWS_EC2_METADATA_DISABLED", "false"),
            ("AWS_EC2_METADATA_SERVICE_ENDPOINT", &imds.endpoint()),
            ("HTTPS_PROXY", &url),
            ("HTTP_PROXY", &url),
            extra,
        ])?;
        let mut seen = std::mem::take(&mut *seen.lock().unwrap());
        seen.dedup();
        ensure!(seen == is_proxied.then(|| format!("CONNECT {target} true")).as_slice(), "{extra:?}: {seen:?}");
    }
    Ok(())
}

/// S3 does not redirect across AWS partitions, so only a second IMDS lookup can find the GovCloud region.
#[tokio::test]
async fn a_failed_region_lookup_is_repeated() -> Result<()> {
    if is_client() {
        let (store, key) = (S3Store::new(Bucket::new("store")?, AwsOptions::default()), Key::new("lineage")?);
        ensure!(matches!(store.get(&key, 9).await, Err(StoreError::Denied { .. })));
        ensure!(
            wait_for_async(TIMEOUT, "a request signed for the bucket's region", async || store.get(&key, 9).await)
                .await?
                .is_none()
        );
        return Ok(());
    }
    let (scratch, imds, s3) = (Scratch::new("region-lookup")?, imds()?, Proxy::mock()?);
    s3.set_handler(|request| {
        let is_right = request.headers()["authorization"].to_str().unwrap().contains("/us-gov-west-1/");
        if is_right { MISSING } else { ProxyAction::Reject(403) }
    });
    // An endpoint in an environment variable would turn the region lookup off, so set it in the profile.
    let config = scratch.path().join("config");
    std::fs::write(&config, format!("[default]\nendpoint_url = {}\n", s3.endpoint()))?;
    run_client(&[
        ("AWS_CONFIG_FILE", config.as_str()),
        ("AWS_EC2_METADATA_DISABLED", "false"),
        ("AWS_EC2_METADATA_SERVICE_ENDPOINT", &imds.endpoint()),
        // Keeps requests on loopback even if the endpoint were ignored.
        ("HTTPS_PROXY", &imds.endpoint()),
    ])?;
    scratch.passed(&LogGate::new())
}

#[tokio::test]
async fn a_web_identity_works_with_a_session_name() -> Result<()> {
    if is_client() {
        let store =
            S3Store::new(Bucket::new("store")?, AwsOptions { session: Some("node-1".into()), ..AwsOptions::default() });
        ensure!(tokio::time::timeout(TIMEOUT, store.get(&Key::new("lineage")?, 9)).await??.is_none());
        return Ok(());
    }
    let scratch = Scratch::new("web-identity")?;
    let (server, dead_end) = (S3Server::moto(&scratch)?, Proxy::mock()?);
    let token = scratch.path().join("token");
    std::fs::write(&token, "token")?;
    run_client(&[
        ("AWS_ENDPOINT_URL", &server.endpoint()),
        ("AWS_WEB_IDENTITY_TOKEN_FILE", token.as_str()),
        ("AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/e2d"),
        // Keeps requests on loopback even if the endpoint were ignored.
        ("HTTPS_PROXY", &dead_end.endpoint()),
    ])?;
    drop(server);
    scratch.passed(&LogGate::new())
}
