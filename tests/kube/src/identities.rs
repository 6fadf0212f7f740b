//! A mock of AWS STS `GetCallerIdentity` and `AssumeRole`. It checks neither signatures nor trust policies.

use crate::Machine;
use anyhow::{Context, Result};
use e2d_pki::{Ca, Host, KeyType, Leaf, Name, Usage};
use jiff::Timestamp;
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

/// The STS endpoints that the mock serves.
const HOSTS: [&str; 2] = ["sts.amazonaws.com", "sts.us-east-1.amazonaws.com"];
/// The access key ID that the mock maps to session `ada` of the IAM role `admins`.
pub const KEY: &str = "AKIAIOSFODNN7EXAMPLE";
/// The path of the mock's CA certificate on the machine.
pub const CA: &str = "/etc/ssl/certs/aws.pem";
/// Temporary access key IDs have the form `ASIA_ROLE_SESSION`, so the mock needs no state.
const TEMPORARY_KEY_PREFIX: &str = "ASIA_";

/// Starts the mock inside `machine` for the rest of the test, and points the STS host names at it in `/etc/hosts`.
pub fn serve(machine: &Machine) -> Result<()> {
    let now = Timestamp::now();
    let ca = Ca::create(&Name::new("AWS"), KeyType::EcdsaP256, now)?;
    let hosts: BTreeSet<Host> = HOSTS.map(|host| Host::Dns(host.into())).into();
    let leaf = Leaf::new("sts", Name::new(HOSTS[0]), Usage::Server).with_hosts(&hosts);
    let (certificate, key) = ca.issue_in_memory(&leaf, now)?;
    let certificate = CertificateDer::from_pem_slice(certificate.as_bytes())?;
    let config = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![certificate], PrivateKeyDer::from_pem_slice(key.as_bytes())?)?;
    machine.write(CA, &ca.certificate_pem())?;
    machine.write("/etc/hosts", &format!("127.0.0.1 localhost {}\n", HOSTS.join(" ")))?;

    let (namespace, config) = (machine.network_namespace()?, Arc::new(config));
    std::thread::spawn(move || -> Result<()> {
        namespace.enter()?;
        let listener = TcpListener::bind("127.0.0.1:443")?;
        for client in listener.incoming() {
            // Errors are ignored, because clients retry failed requests.
            let _ = handle_request(client?, Arc::clone(&config));
        }
        Ok(())
    });
    Ok(())
}

fn handle_request(client: TcpStream, config: Arc<ServerConfig>) -> Result<()> {
    let mut request = BufReader::new(StreamOwned::new(ServerConnection::new(config)?, client));
    let lines = request.by_ref().lines().map_while(Result::ok);
    let headers: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let length = headers.iter().find_map(|line| line.strip_prefix("Content-Length: ")?.parse().ok());
    let mut form = String::new();
    request.by_ref().take(length.unwrap_or(0)).read_to_string(&mut form)?;
    let body = caller_identity(headers.first().context("empty request")?).or_else(|| assume_role(&form));
    let (status, body) = body.as_deref().map_or(("403 Forbidden", "{}"), |body| ("200 OK", body));
    let head = format!("HTTP/1.1 {status}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n", body.len());
    let stream = request.get_mut();
    stream.write_all((head + body).as_bytes())?;
    stream.conn.send_close_notify();
    stream.flush().context("the client is gone")
}

fn parameter<'a>(query: &'a str, name: &str) -> Option<&'a str> {
    query.split(['?', '&', ' ']).find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
}

fn caller_identity(request_line: &str) -> Option<String> {
    parameter(request_line, "Action").filter(|action| *action == "GetCallerIdentity")?;
    let key = parameter(request_line, "X-Amz-Credential")?.split('%').next()?;
    let (role, session) =
        if key == KEY { ("admins", "ada") } else { key.strip_prefix(TEMPORARY_KEY_PREFIX)?.split_once('_')? };
    let result = serde_json::json!({
        "Account": "123456789012",
        "Arn": format!("arn:aws:sts::123456789012:assumed-role/{role}/{session}"),
        "UserId": format!("AROAEXAMPLE:{session}"),
    });
    Some(serde_json::json!({"GetCallerIdentityResponse": {"GetCallerIdentityResult": result}}).to_string())
}

fn assume_role(form: &str) -> Option<String> {
    let (role, session) = (parameter(form, "RoleArn")?.rsplit("%2F").next()?, parameter(form, "RoleSessionName")?);
    let expiration = Timestamp::now() + jiff::SignedDuration::from_hours(1);
    Some(format!(
        "<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>{TEMPORARY_KEY_PREFIX}{role}_{session}</AccessKeyId>\
         <SecretAccessKey>secret</SecretAccessKey><SessionToken>token</SessionToken>\
         <Expiration>{expiration:.0}</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>"
    ))
}
