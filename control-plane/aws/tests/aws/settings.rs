//! The AWS CLI's settings reach each client. `e2d-aws` tests the code that both binaries share in more detail.
//!
//! A process cannot safely change its own environment, so each test runs its client half in a copy of itself.

use anyhow::{Context as _, Result, ensure};
use control_plane_aws::{Aws, Identity, IdentityError};
use e2d_testkit::{LogGate, Proxy, ProxyAction, Scratch};
use std::process::Command;
use std::sync::{Arc, Mutex};

const CLIENT: &str = "E2D_TEST_AWS_CLIENT";
const KEYS: &str = "aws_access_key_id = id\naws_secret_access_key = secret";
/// Named by the SHA-256 of the login session.
const LOGIN_CACHE: &str = "3bc116bc89c2aaafd2966cc3739259adf8e7b4b69c08c4e21f4dd28c17bb78d4.json";
const LOGIN_TOKEN: &str = r#"{"accessToken": {"accessKeyId": "LOGIN", "secretAccessKey": "secret", "sessionToken": "token",
    "accountId": "123456789012", "expiresAt": "2099-01-01T00:00:00Z"}, "refreshToken": "refresh", "clientId": "client",
    "dpopKey": "needed only for a refresh"}"#;

fn is_client() -> bool {
    std::env::var_os(CLIENT).is_some()
}

/// Runs the current test with this default profile. Returns the target and the access key of each request.
///
/// One failing server is the proxy, IMDS and `$URL` in the profile.
fn requests(profile: &str) -> Result<Vec<String>> {
    let (scratch, server, seen) = (Scratch::new("settings")?, Proxy::mock()?, Arc::new(Mutex::new(Vec::new())));
    let log = seen.clone();
    server.set_handler(move |request| {
        let signature = request.headers().get("authorization").and_then(|value| value.to_str().ok());
        let key = signature.and_then(|signature| signature.split(['=', '/']).nth(1)).unwrap_or("unsigned");
        log.lock().unwrap().push(format!("{} {key}", request.uri()));
        ProxyAction::Reject(503)
    });
    let config = scratch.path().join("config");
    std::fs::write(&config, format!("[default]\n{}\n", profile.replace("$URL", &server.endpoint())))?;
    std::fs::write(scratch.path().join(LOGIN_CACHE), LOGIN_TOKEN)?;
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["--exact", std::thread::current().name().context("unnamed test")?]).env_clear().env(CLIENT, "1");
    command.env("HOME", scratch.path()).env("AWS_CONFIG_FILE", config).env("AWS_LOGIN_CACHE_DIRECTORY", scratch.path());
    command.env("AWS_EC2_METADATA_DISABLED", "true").env("AWS_EC2_METADATA_SERVICE_ENDPOINT", server.endpoint());
    let output = command.env("HTTPS_PROXY", server.endpoint()).output()?;
    let stdout = String::from_utf8_lossy(&output.stdout);
    ensure!(output.status.success() && stdout.contains("1 passed"), "{profile}: {stdout}");
    scratch.passed(&LogGate::new())?;
    Ok(std::mem::take(&mut *seen.lock().unwrap()))
}

#[tokio::test]
async fn a_login_profile_and_its_retry_settings_are_used() -> Result<()> {
    if is_client() {
        ensure!(Aws::connect(None).await.caller().await.is_err_and(|error| error.is_transient()));
        return Ok(());
    }
    let login = "login_session = arn:aws:iam::123456789012:user/admin\nregion = us-west-2\nendpoint_url = $URL";
    assert_eq!(requests(&format!("{login}\nmax_attempts = 2\nretry_mode = legacy"))?, ["/ LOGIN"; 2]);
    Ok(())
}

#[tokio::test]
async fn each_service_gets_its_own_endpoint() -> Result<()> {
    if is_client() {
        let aws = Aws::connect(Some("us-west-2")).await;
        ensure!(aws.groups(&["group".into()]).await.is_err());
        ensure!(aws.is_versioned("bucket").await.is_err());
        ensure!(aws.secret_store("/prod").keys().await.is_err());
        return Ok(());
    }
    let services = "services = mine\n[services mine]\nauto_scaling =\n  endpoint_url = https://scaling.invalid";
    let profile =
        format!("{KEYS}\nmax_attempts = 1\nuse_fips_endpoint = true\ns3 =\n  addressing_style = path\n{services}");
    let hosts = ["scaling.invalid", "s3-fips.us-west-2.amazonaws.com", "ssm-fips.us-west-2.amazonaws.com"];
    assert_eq!(requests(&profile)?, hosts.map(|host| format!("{host}:443 unsigned")));
    Ok(())
}

#[tokio::test]
async fn invalid_settings_are_reported_and_disabled_metadata_is_not_requested() -> Result<()> {
    if is_client() {
        let warnings = Aws::connect(None).await.warnings().join("\n");
        ensure!(["retry_mode", "ca_bundle", "max_attempts"].iter().all(|key| warnings.contains(key)), "{warnings}");
        ensure!(matches!(Identity::fetch().await, Err(IdentityError::Disabled)));
        return Ok(());
    }
    ensure!(requests("retry_mode = typo\nca_bundle = /dev/null\nmax_attempts = 0")?.is_empty());
    Ok(())
}
