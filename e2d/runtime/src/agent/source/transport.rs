//! Opens a TCP or TLS connection to an endpoint, and explains failures. Each one rereads the TLS files and resolves DNS.

use super::SourceError;
use crate::code::Code;
use crate::config::address::SeedHost;
use crate::config::agent::{Endpoint, SourceConfig};
use crate::node::key_files::{expiry, validities};
use crate::proto::Certificate;
use camino::Utf8Path;
use e2d_pki::foreign;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::{AlertDescription, CertificateError, ClientConfig};
use std::io::{self, Read as _};
use std::sync::Arc;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_util::either::Either;
use zeroize::Zeroizing;

/// The HTTP/2 client preface, and an empty SETTINGS frame.
const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
const SETTINGS_FRAME: u8 = 4;
const TLS_ALERT_RECORD: u8 = 21;
const MAX_PEM_BYTES: u64 = 4 << 20;

type Stream = Either<TcpStream, Box<TlsStream<TcpStream>>>;

pub(super) async fn dial(config: &SourceConfig, endpoint: &Endpoint) -> Result<Stream, SourceError> {
    dial_protocol(config, endpoint, b"h2").await
}

pub(super) async fn dial_protocol(
    config: &SourceConfig,
    endpoint: &Endpoint,
    alpn: &[u8],
) -> Result<Stream, SourceError> {
    let tls = endpoint.uses_tls().then(|| tls_config(config)).transpose();
    let tls = tls.map_err(|message| SourceError::of_tls_files(config, message))?;

    let stream = timeout(config.dial_timeout, Box::pin(handshake(endpoint, tls, alpn))).await;
    stream.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into())).map_err(|error| explain(config, endpoint, &error))
}

async fn handshake(endpoint: &Endpoint, tls: Option<ClientConfig>, alpn: &[u8]) -> io::Result<Stream> {
    let stream = TcpStream::connect(endpoint.address.to_string()).await?;
    stream.set_nodelay(true)?;
    let Some(mut tls) = tls else { return Ok(Either::Left(stream)) };

    let name = match &endpoint.address.host {
        SeedHost::Ip(ip) => ServerName::from(*ip),
        SeedHost::Name(name) => ServerName::try_from(name.clone()).map_err(io::Error::other)?,
    };
    tls.alpn_protocols = vec![alpn.to_vec()];
    Ok(Either::Right(Box::new(TlsConnector::from(Arc::new(tls)).connect(name, stream).await?)))
}

/// Connects again to find out why a first call failed, because gRPC reports only a transport error. In TLS 1.3, a server
/// rejects the client's certificate after the handshake.
pub(super) async fn diagnose(config: &SourceConfig, endpoint: &Endpoint) -> Option<SourceError> {
    let mut stream = match dial(config, endpoint).await {
        Ok(stream) => stream,
        Err(error) => return Some(error),
    };

    let mut reply = [0; 4];
    let exchange = async {
        // The server's alert is readable even if it has already closed the connection.
        let _ = stream.write_all(PREFACE).await;
        stream.read_exact(&mut reply).await
    };
    let outcome = timeout(config.dial_timeout, exchange).await.ok()?;

    let (code, what) = match outcome {
        Ok(_) if reply[3] == SETTINGS_FRAME => return None,
        Ok(_) if reply[0] == TLS_ALERT_RECORD => (Code::SourceTlsFailed, "requires TLS"),
        Ok(_) => (Code::SourceUnsupported, "does not speak gRPC, so it is not an etcd client URL"),
        Err(error) if endpoint.uses_tls() => return Some(explain(config, endpoint, &error)),
        Err(_) => (Code::SourceUnreachable, "closed the connection; if it serves TLS, use https:// and --cacert"),
    };
    Some(SourceError::new(code, format!("{endpoint} {what}")))
}

fn explain(config: &SourceConfig, endpoint: &Endpoint, error: &io::Error) -> SourceError {
    let Some(tls) = error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) else {
        let was_closed = matches!(error.kind(), io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset);
        let advice = if was_closed { "; if it does not serve TLS, use http://" } else { "" };
        return SourceError::new(Code::SourceUnreachable, format!("cannot connect to {endpoint}: {error}{advice}"));
    };

    let what = match tls {
        rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer | CertificateError::BadSignature) => {
            match &config.ca_cert {
                Some(path) => format!(
                    "has a certificate that the CA in {path} did not sign; set --cacert to etcd's own CA, which on \
                     kubeadm is pki/etcd/ca.crt"
                ),
                None => "has a certificate from an unknown CA, and --cacert is not set".to_owned(),
            }
        }
        rustls::Error::InvalidCertificate(mismatch @ CertificateError::NotValidForNameContext { .. }) => {
            format!("failed the TLS handshake: {mismatch}; use one of those names in --endpoints")
        }
        rustls::Error::AlertReceived(AlertDescription::NoApplicationProtocol) => {
            "does not offer HTTP/2, so it is not an etcd client URL".to_owned()
        }
        rustls::Error::AlertReceived(
            alert @ (AlertDescription::BadCertificate
            | AlertDescription::CertificateExpired
            | AlertDescription::CertificateRequired
            | AlertDescription::UnknownCA),
        ) => match &config.client {
            Some(client) if *alert == AlertDescription::UnknownCA => format!(
                "rejected the client certificate {}, because it does not trust the issuer; set --cert and --key to a \
                 pair from etcd's own CA, such as kubeadm's pki/etcd/healthcheck-client.crt",
                client.cert
            ),
            Some(client) => format!(
                "rejected the client certificate {} ({alert:?}); it must be from etcd's CA, be unexpired and allow \
                 client authentication, which a server's certificate may not",
                client.cert
            ),
            None => "requires a client certificate, and --cert is not set".to_owned(),
        },
        rustls::Error::InvalidMessage(_) => "does not serve TLS; use http://".to_owned(),
        other => format!("failed the TLS handshake: {other}"),
    };
    SourceError::new(Code::SourceTlsFailed, format!("{endpoint} {what}"))
}

fn tls_config(config: &SourceConfig) -> Result<ClientConfig, String> {
    let trusted = match &config.ca_cert {
        Some(path) => read_pem::<CertificateDer<'static>>(path, "CA certificate")?,
        None => rustls_native_certs::load_native_certs().certs,
    };
    let Some(client) = &config.client else {
        return foreign::client(trusted).map_err(|error| format!("no CA is usable; check --cacert: {error}"));
    };

    let chain = read_pem(&client.cert, "client certificate")?;
    let key = read_pem::<PrivateKeyDer<'static>>(&client.key, "unencrypted private key")?.remove(0);
    let tls = foreign::client_with_certificate(trusted, chain, key);
    tls.map_err(|error| format!("cannot use the certificate {} with the key {}: {error}", client.cert, client.key))
}

/// Returns at least one item. Errors never quote the file.
fn read_pem<T: PemObject>(path: &Utf8Path, what: &str) -> Result<Vec<T>, String> {
    let mut bytes = Zeroizing::new(Vec::new());
    let read = std::fs::File::open(path).and_then(|file| file.take(MAX_PEM_BYTES).read_to_end(&mut bytes));
    read.map_err(|error| format!("cannot read the {what} {}: {error}", e2d_support::input::display(path)))?;

    let text = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes);
    match T::pem_slice_iter(text).collect::<Result<Vec<_>, _>>() {
        Ok(items) if !items.is_empty() => Ok(items),
        _ => Err(format!("{path} has no {what} in PEM format")),
    }
}

/// Returns the validity of the certificates that the next connection would use.
pub(crate) fn certificates(config: &SourceConfig) -> Vec<Certificate> {
    let mut all = Vec::new();
    if let Some(client) = &config.client {
        all.extend(validities(&client.cert).first().map(|leaf| expiry("client", &client.cert, *leaf)));
    }

    if let Some(path) = &config.ca_cert {
        let longest = validities(path).into_iter().max_by_key(|validity| validity.not_after);
        all.extend(longest.map(|validity| expiry("authority", path, validity)));
    }
    all
}
