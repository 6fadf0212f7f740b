//! The AWS CLI's settings for endpoints, retries and TLS, from variables and from a profile.

use crate::environment::is_client;
use crate::recorder::{Recorder, read_an_object};
use anyhow::{Result, ensure};
use rustls::ServerConfig;
use std::sync::Arc;

const KEYS: &str = "AWS_ACCESS_KEY_ID=id AWS_SECRET_ACCESS_KEY=secret";

#[tokio::test]
async fn endpoint_settings_select_the_host() -> Result<()> {
    const AWS: &str = "store.s3.us-west-2.amazonaws.com";
    const CUSTOM: &str = "AWS_ENDPOINT_URL_S3=https://s3.invalid";
    const SERVICES: &str = "services = mine\n[services mine]\ns3 =\n  endpoint_url = https://service.invalid";
    if is_client() {
        return read_an_object().await;
    }
    let recorder = Recorder::start(None)?;
    for (profile, variables, host) in [
        ("", "", AWS),
        ("", "AWS_USE_FIPS_ENDPOINT=true", "store.s3-fips.us-west-2.amazonaws.com"),
        ("use_dualstack_endpoint = true", "", "store.s3.dualstack.us-west-2.amazonaws.com"),
        ("s3 =\n  use_dualstack_endpoint = true", "", "store.s3.dualstack.us-west-2.amazonaws.com"),
        ("s3 =\n  use_accelerate_endpoint = true", "", "store.s3-accelerate.amazonaws.com"),
        ("s3 =\n  max_queue_size = 9\n  addressing_style = path", "", "s3.us-west-2.amazonaws.com"),
        ("", CUSTOM, "s3.invalid"),
        ("s3 =\n  addressing_style = virtual", CUSTOM, "store.s3.invalid"),
        ("use_fips_endpoint = true\nuse_dualstack_endpoint = true", CUSTOM, "s3.invalid"),
        ("ignore_configured_endpoint_urls = true", CUSTOM, AWS),
        ("endpoint_url = https://profile.invalid", "", "profile.invalid"),
        (SERVICES, "", "service.invalid"),
        (SERVICES, "AWS_ENDPOINT_URL=https://all.invalid", "all.invalid"),
        (SERVICES, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true", AWS),
        ("[profile other]\nendpoint_url = https://other.invalid", "AWS_DEFAULT_PROFILE=other", "other.invalid"),
    ] {
        let requests =
            recorder.run(&format!("[default]\nmax_attempts = 1\n{profile}"), &format!("{KEYS} {variables}"))?;
        let is_expected = |request: &String| request.starts_with(&format!("CONNECT {host}:443 "));
        ensure!(!requests.is_empty() && requests.iter().all(is_expected), "{profile:?} {variables}: {requests:?}");
    }
    recorder.finish()
}

#[tokio::test]
async fn retry_settings_set_the_number_of_attempts() -> Result<()> {
    if is_client() {
        return read_an_object().await;
    }
    let recorder = Recorder::start(None)?;
    for (profile, variables, attempts) in [
        ("", "", 5),
        ("max_attempts = 2", "", 2),
        ("max_attempts = 2\nretry_mode = adaptive", "AWS_MAX_ATTEMPTS=3", 3),
        ("retry_mode = legacy", "AWS_MAX_ATTEMPTS=1", 1),
        ("", "AWS_MAX_ATTEMPTS=0 AWS_RETRY_MODE=typo", 5),
    ] {
        let variables = format!("{KEYS} AWS_ENDPOINT_URL=$URL/failing {variables}");
        let requests = recorder.run(&format!("[default]\n{profile}"), &variables)?;
        ensure!(requests.len() == attempts, "{profile:?} {variables}: {} attempts", requests.len());
    }
    let imds = "AWS_EC2_METADATA_DISABLED=false AWS_EC2_METADATA_SERVICE_ENDPOINT=$URL/failing";
    let requests = recorder.run("[default]\nmetadata_service_num_attempts = 2", imds)?;
    ensure!(requests.iter().filter(|request| request.starts_with("GET ")).count() == 2, "{requests:?}");
    recorder.finish()
}

#[tokio::test]
async fn a_ca_bundle_is_trusted() -> Result<()> {
    if is_client() {
        return read_an_object().await;
    }
    check_ca_bundle(rcgen::IsCa::NoCa)
}

/// `openssl req -x509` marks its certificate as a CA.
#[tokio::test]
async fn a_server_whose_certificate_is_the_ca_is_trusted() -> Result<()> {
    if is_client() {
        return read_an_object().await;
    }
    check_ca_bundle(rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained))
}

fn check_ca_bundle(is_ca: rcgen::IsCa) -> Result<()> {
    let mut parameters = rcgen::CertificateParams::new(["127.0.0.1".to_owned()])?;
    parameters.is_ca = is_ca;
    let pair = rcgen::KeyPair::generate()?;
    let certificate = parameters.self_signed(&pair)?;

    let key = rustls::pki_types::PrivateKeyDer::Pkcs8(pair.serialize_der().into());
    let tls = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![certificate.der().clone()], key)?;
    let recorder = Recorder::start(Some(Arc::new(tls)))?;
    recorder.write("ca.pem", &certificate.pem())?;
    recorder.write("damaged.pem", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")?;
    for (profile, variables, is_trusted) in [
        ("", "NO_PROXY=*", false),
        ("", "NO_PROXY=* AWS_CA_BUNDLE=$HOME/ca.pem", true),
        ("ca_bundle = $HOME/ca.pem", "NO_PROXY=127.0.0.1", true),
        ("", "NO_PROXY=* AWS_CA_BUNDLE=$HOME/damaged.pem", false),
        ("", "NO_PROXY=* AWS_CA_BUNDLE=$HOME/missing.pem", false),
    ] {
        let variables = format!("{KEYS} AWS_ENDPOINT_URL=https://{} {variables}", recorder.address);
        let requests = recorder.run(&format!("[default]\nmax_attempts = 1\n{profile}"), &variables)?;
        ensure!(requests.len() == usize::from(is_trusted), "{profile:?} {variables}: {requests:?}");
    }
    recorder.finish()
}
