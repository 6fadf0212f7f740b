//! The gRPC transport: Unix socket or TCP, with optional TLS.
//!
//! The channel connects lazily and reconnects indefinitely, each time with the current TLS settings, so certificates
//! can be rotated. It never retries a call.

use super::error::ConnectError;
use crate::socket;
use camino::Utf8PathBuf;
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use std::fmt;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tonic::transport::{Channel, Endpoint, Uri};
use tower::service_fn;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// The HTTP/2 ping interval on an idle stream. etcd disconnects clients that ping more than once in 5 s.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(10);
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(5);

/// The client endpoint of an etcd member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MemberAddress {
    /// A Unix socket. The path may have any length.
    Unix(Utf8PathBuf),
    /// `HOST:PORT`, with brackets around an IPv6 address.
    Tcp(String),
}

impl fmt::Display for MemberAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unix(path) => path.fmt(f),
            Self::Tcp(authority) => authority.fmt(f),
        }
    }
}

/// Client TLS settings for connecting to a member.
#[derive(Clone)]
pub struct TlsSettings {
    /// The name that the member's certificate must be valid for.
    pub name: ServerName<'static>,
    /// Each new connection uses the latest configuration, with its ALPN protocols replaced by `h2`.
    pub config: watch::Receiver<Arc<ClientConfig>>,
}

impl fmt::Debug for TlsSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TlsSettings").field("name", &self.name).finish_non_exhaustive()
    }
}

/// Creates a channel to a member, which connects on first use.
pub(super) fn open(address: MemberAddress, tls: Option<TlsSettings>) -> Channel {
    // The URI is a placeholder that etcd ignores. The connector below uses the real address.
    let endpoint = Endpoint::from(Uri::from_static("http://etcd"))
        .http2_keep_alive_interval(KEEPALIVE_INTERVAL)
        .keep_alive_timeout(KEEPALIVE_TIMEOUT)
        .keep_alive_while_idle(false);
    endpoint.connect_with_connector_lazy(service_fn(move |_: Uri| {
        let (address, tls) = (address.clone(), tls.clone());
        async move {
            match tokio::time::timeout(CONNECT_TIMEOUT, connect(&address, tls)).await {
                Ok(Ok(stream)) => Ok(TokioIo::new(stream)),
                Ok(Err(error)) => Err(ConnectError(error)),
                Err(_) => Err(ConnectError(io::ErrorKind::TimedOut.into())),
            }
        }
    }))
}

async fn connect(address: &MemberAddress, tls: Option<TlsSettings>) -> io::Result<Box<dyn Stream>> {
    let stream: Box<dyn Stream> = match address {
        MemberAddress::Unix(path) => Box::new(socket::connect(path).await?),
        MemberAddress::Tcp(authority) => {
            let stream = TcpStream::connect(authority).await?;
            stream.set_nodelay(true)?;
            Box::new(stream)
        }
    };
    let Some(TlsSettings { name, config }) = tls else { return Ok(stream) };
    let mut config = ClientConfig::clone(&config.borrow());
    config.alpn_protocols = vec![b"h2".to_vec()];
    let connector = tokio_rustls::TlsConnector::from(Arc::new(config));
    Ok(Box::new(connector.connect(name, stream).await?))
}

/// A Unix, TCP or TLS stream.
trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}
