//! Each credential source of the AWS CLI signs requests.

use crate::environment::{is_client, run_through, test_name};
use crate::recorder::{Recorder, document, read_an_object};
use anyhow::{Result, ensure};
use std::io::Write as _;
use std::process::Command;

const ROLE: &str = "role_arn = arn:aws:iam::123456789012:role/admin";
const BASE: &str = "[profile base]\naws_access_key_id = BASE\naws_secret_access_key = secret";
const SSO: &str = "sso_session = company\nsso_account_id = 123456789012\nsso_role_name = admin";
const SSO_SESSION: &str = "[sso-session company]\nsso_start_url = https://sso.invalid/start\nsso_region = us-west-2";
const LOGIN: &str = "login_session = arn:aws:iam::123456789012:user/admin";
/// The cache files are named by the SHA-1 of the SSO session and the SHA-256 of the login session.
const SSO_CACHE: &str = ".aws/sso/cache/71b21161ffa1e6516bcc072aaf5ef38cbe85b511.json";
const LOGIN_CACHE: &str = ".aws/login/cache/3bc116bc89c2aaafd2966cc3739259adf8e7b4b69c08c4e21f4dd28c17bb78d4.json";
const LOGIN_TOKEN: &str = r#"{"accessToken": {"accessKeyId": "LOGIN", "secretAccessKey": "secret", "sessionToken": "token",
    "accountId": "123456789012", "expiresAt": "2099-01-01T00:00:00Z"}, "tokenType": "aws_sigv4", "refreshToken": "refresh",
    "clientId": "arn:aws:signin:::devtools/same-device", "dpopKey": "needed only for a refresh"}"#;

/// Returns the access key ID of each signed request.
fn signers(requests: &[String]) -> Vec<&str> {
    requests.iter().filter_map(|request| request.split_once("Credential=")?.1.split('/').next()).collect()
}

#[tokio::test]
async fn every_credential_source_is_used() -> Result<()> {
    const IMDS: &str = "AWS_EC2_METADATA_DISABLED=false";
    const CONTAINER: &str = "AWS_CONTAINER_CREDENTIALS_FULL_URI=$URL/container";
    const ENVIRONMENT: &str = "AWS_ACCESS_KEY_ID=ENV AWS_SECRET_ACCESS_KEY=secret";
    if is_client() {
        return read_an_object().await;
    }
    let recorder = Recorder::start(None)?;
    recorder.write(SSO_CACHE, r#"{"accessToken": "token", "expiresAt": "2099-01-01T00:00:00Z"}"#)?;
    recorder.write(LOGIN_CACHE, LOGIN_TOKEN)?;
    recorder.write("process.json", &document("PROCESS"))?;
    recorder.write("token", "token")?;
    let cases: [(&str, &str, &[&str]); 17] = [
        (BASE, "AWS_PROFILE=base", &["BASE"]),
        (BASE, "AWS_DEFAULT_PROFILE=base", &["BASE"]),
        (LOGIN, "", &["LOGIN"]),
        (&format!("{SSO}\n{SSO_SESSION}"), "", &["SSO"]),
        (&format!("{SSO}\nsso_region = us-west-2\n{SSO_SESSION}"), "", &["SSO"]),
        ("credential_process = /bin/cat $HOME/process.json", "", &["PROCESS"]),
        (&format!("{ROLE}\nweb_identity_token_file = $HOME/token"), "", &["WEB"]),
        ("", CONTAINER, &["CONTAINER"]),
        ("", IMDS, &["INSTANCE"]),
        (&format!("{ROLE}\nsource_profile = base\n{BASE}"), "AWS_USE_FIPS_ENDPOINT=true", &["BASE", "ASSUMED"]),
        (&format!("{ROLE}\nsource_profile = base\n{BASE}"), ENVIRONMENT, &["ENV"]),
        (&format!("{ROLE}\nsource_profile = in\n[profile in]\n{LOGIN}"), "", &["LOGIN", "ASSUMED"]),
        (
            &format!("{ROLE}\nsource_profile = hop\n[profile hop]\n{ROLE}\nsource_profile = base\n{BASE}"),
            "",
            &["BASE", "ASSUMED", "ASSUMED"],
        ),
        (&format!("{ROLE}\ncredential_source = Ec2InstanceMetadata"), IMDS, &["INSTANCE", "ASSUMED"]),
        (&format!("{ROLE}\ncredential_source = EcsContainer"), CONTAINER, &["CONTAINER", "ASSUMED"]),
        (&format!("{ROLE}\ncredential_source = Ec2InstanceMetadata"), "", &[]),
        (&format!("{ROLE}\nsource_profile = loop\n[profile loop]\n{ROLE}\nsource_profile = default"), "", &[]),
    ];
    for (profile, variables, expected) in cases {
        let requests = recorder.run(&format!("[default]\n{profile}"), &format!("AWS_ENDPOINT_URL=$URL {variables}"))?;
        ensure!(signers(&requests) == expected, "{profile:?} {variables}: {requests:?}");
    }
    recorder.finish()
}

#[tokio::test]
async fn a_role_gets_its_options_and_one_mfa_code_from_the_terminal() -> Result<()> {
    if is_client() {
        read_an_object().await?;
        return read_an_object().await;
    }
    let recorder = Recorder::start(None)?;
    let options = "mfa_serial = device-1\nduration_seconds = 7200\nexternal_id = external\nrole_session_name = me";
    let config = format!("[default]\n{ROLE}\nsource_profile = base\n{options}\n{BASE}");
    let requests = recorder.run_with(&config, "AWS_ENDPOINT_URL=$URL", |variables| {
        let (input, mut keyboard) = std::io::pipe()?;
        keyboard.write_all(b"123456\n")?;
        let client = format!("'{}' --exact {}", std::env::current_exe()?.display(), test_name()?);
        run_through(Command::new("script").args(["-qec", &client, "/dev/null"]).stdin(input), variables)
    })?;
    assert_eq!(signers(&requests), ["BASE", "ASSUMED", "ASSUMED"]);
    let sent =
        ["SerialNumber=device-1", "TokenCode=123456", "DurationSeconds=7200", "ExternalId=external", "SessionName=me"];
    ensure!(sent.iter().all(|parameter| requests[0].contains(parameter)), "{}", requests[0]);

    let requests = recorder.run(&config, "AWS_ENDPOINT_URL=$URL")?;
    ensure!(requests[0].contains("DurationSeconds=7200") && !requests[0].contains("TokenCode"), "{}", requests[0]);
    recorder.finish()
}

mod slow {
    use super::*;
    use anyhow::Context as _;
    use e2d_aws::{AwsOptions, Bucket, S3Store};
    use e2d_backup::store::{Key, Store as _};
    use e2d_testkit::{LogGate, Proxy, ProxyAction, Scratch, wait_for_async};
    use std::time::Duration;

    fn write_keys(path: &str, id: &str) -> Result<()> {
        Ok(std::fs::write(path, format!("[default]\naws_access_key_id = {id}\naws_secret_access_key = secret"))?)
    }

    #[tokio::test]
    async fn renewed_keys_are_used_without_a_restart() -> Result<()> {
        const FILE: &str = "AWS_SHARED_CREDENTIALS_FILE";
        if is_client() {
            let (store, key) = (S3Store::new(Bucket::new("store")?, AwsOptions::default()), Key::new("lineage")?);
            store.get(&key, 9).await.err().context("the old keys were accepted")?;

            write_keys(&std::env::var(FILE)?, "RENEWED")?;
            let read = async || store.get(&key, 9).await.map(drop);
            return wait_for_async(Duration::from_mins(1), "the renewed keys to be used", read).await;
        }

        let server = Proxy::mock()?;
        server.set_handler(|request| {
            if request.headers()["authorization"].to_str().unwrap().contains("Credential=RENEWED/") {
                ProxyAction::Respond(404, &[], "<Error><Code>NoSuchKey</Code></Error>")
            } else {
                ProxyAction::Respond(403, &[], "<Error><Code>InvalidAccessKeyId</Code></Error>")
            }
        });
        let home = Scratch::new("renewed-keys")?;
        let path = home.path().join("credentials");
        write_keys(path.as_str(), "OLD")?;

        crate::environment::run_client(&[(FILE, path.as_str()), ("AWS_ENDPOINT_URL", &server.endpoint())])?;
        home.passed(&LogGate::new())
    }
}
