//! One loopback server that stands in for S3, the credential services and a proxy, and records each request.

use crate::environment::run_client;
use anyhow::{Context as _, Result};
use e2d_aws::{AwsOptions, Bucket, S3Store};
use e2d_backup::store::{Key, Store as _};
use e2d_testkit::{LogGate, Scratch};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use std::io::{BufRead as _, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener};
use std::sync::{Arc, Mutex};
use std::time::Duration;

const ASSUMED: &str = "<Credentials><AccessKeyId>KEY</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>\
    <SessionToken>token</SessionToken><Expiration>2099-01-01T00:00:00Z</Expiration></Credentials>";
const SSO: &str = r#"{"roleCredentials": {"accessKeyId": "SSO", "secretAccessKey": "secret", "sessionToken": "token",
    "expiration": 4070908800000}}"#;

/// Credentials in the format of IMDS, of a container's endpoint and of a `credential_process`.
pub(crate) fn document(key: &str) -> String {
    format!(
        r#"{{"Version": 1, "Code": "Success", "AccessKeyId": "{key}", "SecretAccessKey": "secret", "Token": "token",
        "Expiration": "2099-01-01T00:00:00Z"}}"#
    )
}

/// The client half of a test. The recorded requests show the result.
pub(crate) async fn read_an_object() -> Result<()> {
    let (store, key) = (S3Store::new(Bucket::new("store")?, AwsOptions::default()), Key::new("lineage")?);
    // A setting that makes the SDK panic leaves the request pending.
    tokio::time::timeout(Duration::from_mins(1), store.get(&key, 9)).await.map(drop).context("the request hangs")
}

pub(crate) struct Recorder {
    pub(crate) address: SocketAddr,
    requests: Arc<Mutex<Vec<String>>>,
    home: Scratch,
}

impl Recorder {
    pub(crate) fn start(tls: Option<Arc<ServerConfig>>) -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let recorder =
            Self { address: listener.local_addr()?, requests: Arc::default(), home: Scratch::new("settings")? };
        let requests = recorder.requests.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                // Some tests make the handshake fail.
                let _ = match tls.clone().map(ServerConnection::new) {
                    Some(connection) => serve(StreamOwned::new(connection.unwrap(), stream), &requests),
                    None => serve(stream, &requests),
                };
            }
        });
        Ok(recorder)
    }

    /// Writes a file in the client's home directory.
    pub(crate) fn write(&self, name: &str, content: &str) -> Result<()> {
        let path = self.home.path().join(name);
        std::fs::create_dir_all(path.parent().context("no directory")?)?;
        Ok(std::fs::write(path, self.expand(content))?)
    }

    /// Runs the client with this `~/.aws/config` and these `NAME=VALUE` variables, and returns its requests.
    pub(crate) fn run(&self, config: &str, variables: &str) -> Result<Vec<String>> {
        self.run_with(config, variables, run_client)
    }

    /// Runs `client` with this configuration and returns its requests. The recorder is also the HTTPS proxy, so a
    /// request for an AWS host arrives here as a `CONNECT`.
    pub(crate) fn run_with(
        &self,
        config: &str,
        variables: &str,
        client: impl FnOnce(&[(&str, &str)]) -> Result<()>,
    ) -> Result<Vec<String>> {
        self.write(".aws/config", config)?;
        let defaults = "HOME=$HOME HTTPS_PROXY=$URL AWS_EC2_METADATA_SERVICE_ENDPOINT=$URL AWS_REGION=us-west-2";
        let all = self.expand(&format!("{defaults} {variables}"));
        let all: Vec<_> = all.split_whitespace().filter_map(|variable| variable.split_once('=')).collect();
        client(&all).with_context(|| format!("{config} {variables}"))?;
        Ok(std::mem::take(&mut *self.requests.lock().unwrap()))
    }

    pub(crate) fn finish(self) -> Result<()> {
        self.home.passed(&LogGate::new())
    }

    fn expand(&self, text: &str) -> String {
        text.replace("$URL", &format!("http://{}", self.address)).replace("$HOME", self.home.path().as_str())
    }
}

fn serve(stream: impl Read + Write, requests: &Mutex<Vec<String>>) -> Result<()> {
    let (mut reader, mut request) = (BufReader::new(stream), String::new());
    while reader.read_line(&mut request)? > 2 {}
    let length = request.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    reader.by_ref().take(length.unwrap_or(0)).read_to_string(&mut request)?;
    let (status, body) = respond(&request);
    requests.lock().unwrap().push(request);
    let head = "x-aws-ec2-metadata-token-ttl-seconds: 21600\r\nconnection: close";
    write!(reader.get_mut(), "HTTP/1.1 {status} \r\n{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len())?;
    Ok(reader.get_mut().flush()?)
}

fn respond(request: &str) -> (u16, String) {
    let sts = |action: &str, key: &str| {
        let result = format!("<{action}Result>{}</{action}Result>", ASSUMED.replace("KEY", key));
        (200, format!("<{action}Response>{result}</{action}Response>"))
    };
    match request.split([' ', '?']).nth(1).unwrap_or_default() {
        "/" if request.contains("WebIdentity") => sts("AssumeRoleWithWebIdentity", "WEB"),
        "/" => sts("AssumeRole", "ASSUMED"),
        "/federation/credentials" => (200, SSO.into()),
        "/container" => (200, document("CONTAINER")),
        "/latest/api/token" | "/latest/meta-data/iam/security-credentials/" => (200, "role".into()),
        "/latest/meta-data/iam/security-credentials/role" => (200, document("INSTANCE")),
        "/store/lineage" => (404, "<Error><Code>NoSuchKey</Code></Error>".into()),
        _ => (503, String::new()),
    }
}
