//! A mock of AWS STS `GetCallerIdentity` with one known identity.

use crate::Machine;
use anyhow::{Context, Result};
use e2d_pki::{Authority, Host, KeyType, Leaf, Name, Usage};
use jiff::Timestamp;
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

/// Where clients look for it.
const HOSTS: [&str; 2] = ["sts.amazonaws.com", "sts.us-east-1.amazonaws.com"];
/// The key by which it knows her.
pub const KEY: &str = "AKIAIOSFODNN7EXAMPLE";
const ADA: &str = r#"{"GetCallerIdentityResponse": {"GetCallerIdentityResult": {"Account": "123456789012",
    "Arn": "arn:aws:sts::123456789012:assumed-role/admins/ada", "UserId": "AROAEXAMPLE:ada"}, "ResponseMetadata": {"RequestId": "1"}}}"#;

/// Has a machine find it, for as long as the test runs.
///
/// # Errors
///
/// It cannot listen.
pub fn serve(machine: &Machine) -> Result<()> {
    let now = Timestamp::now();
    let authority = Authority::create(&Name::new("AWS"), KeyType::EcdsaP256, now)?;
    let hosts: BTreeSet<Host> = HOSTS.map(|host| Host::Dns(host.into())).into();
    let leaf = Leaf::new("sts", Name::new(HOSTS[0]), Usage::Server).serving(&hosts);
    let (certificate, key) = authority.lend(&leaf, now)?;
    let certificate = CertificateDer::from_pem_slice(certificate.as_bytes())?;
    let config = ServerConfig::builder()
        .with_no_client_auth()
        .with_single_cert(vec![certificate], PrivateKeyDer::from_pem_slice(key.as_bytes())?)?;
    machine.write("/etc/ssl/certs/aws.pem", &authority.certificate_pem())?;
    machine.write("/etc/hosts", &format!("127.0.0.1 localhost {}\n", HOSTS.join(" ")))?;

    let (door, config) = (machine.door()?, Arc::new(config));
    std::thread::spawn(move || -> Result<()> {
        door.enter()?;
        let listener = TcpListener::bind("127.0.0.1:443")?;
        for client in listener.incoming() {
            // Whoever does not like the answer asks again.
            let _ = answer(client?, Arc::clone(&config));
        }
        Ok(())
    });
    Ok(())
}

fn answer(client: TcpStream, config: Arc<ServerConfig>) -> Result<()> {
    let mut question = BufReader::new(StreamOwned::new(ServerConnection::new(config)?, client));
    let mut first = String::new();
    question.read_line(&mut first)?;
    let mut line = String::new();
    while question.read_line(&mut line)? > 2 {
        line.clear();
    }
    let is_ada = first.contains("Action=GetCallerIdentity") && first.contains(KEY);
    let (status, body) = if is_ada { ("200 OK", ADA) } else { ("403 Forbidden", "{}") };
    let head = format!("HTTP/1.1 {status}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n", body.len());
    let stream = question.get_mut();
    stream.write_all((head + body).as_bytes())?;
    stream.conn.send_close_notify();
    stream.flush().context("the client is gone")
}
