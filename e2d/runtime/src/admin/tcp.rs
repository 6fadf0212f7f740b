//! Serves the admin API over mutual TLS. The client certificate determines the caller's role.
//!
//! Each handshake runs in its own task with a timeout, so an idle connection blocks no other caller.

use super::relay::Router;
use super::service::{AdminService, Caller};
use crate::code::Code;
use e2d_gossip::{ConnectionLimiter, ConnectionPermit};
use e2d_pki::{Certificate, Role};
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::server::Connected;

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// The connection limits, in total and per address. Handshakes in progress count.
const MAX_CONNECTIONS: (usize, usize) = (64, 16);

/// A connection whose handshake is done.
struct Connection {
    stream: TlsStream<TcpStream>,
    caller: Caller,
    _slot: ConnectionPermit,
}

impl Connection {
    fn new(stream: TlsStream<TcpStream>, slot: ConnectionPermit) -> Self {
        let (tcp, tls) = stream.get_ref();
        let leaf = tls.peer_certificates().and_then(<[_]>::first).cloned();
        let subject =
            leaf.and_then(|leaf| Certificate::parse(leaf.into_owned()).ok()).map(|leaf| leaf.subject.to_string());
        let from = tcp.peer_addr().map_or_else(|_| "an unknown address".to_owned(), |addr| addr.ip().to_string());
        let name = format!("{} at {from}", subject.unwrap_or_else(|| "anonymous".to_owned()));
        let caller = Caller { role: Role::of_peer(tls), name };
        Self { stream, caller, _slot: slot }
    }
}

/// Serves until the task is aborted.
pub(crate) async fn serve(listener: TcpListener, tls: TlsAcceptor, service: AdminService) {
    let (ready, connections) = mpsc::channel(1);
    let accept_task = tokio::spawn(accept(listener, tls, ready));
    let server = tonic::transport::Server::builder()
        .http2_keepalive_interval(Some(Duration::from_secs(30)))
        .max_concurrent_streams(Some(8))
        .add_service(super::keys::server(service.clone(), None))
        .add_service(Router(service));
    if let Err(error) = server.serve_with_incoming(ReceiverStream::new(connections)).await {
        tracing::error!(%error, reason = %Code::AdminApiFailed, "admin TCP server failed");
    }
    accept_task.abort();
}

async fn accept(listener: TcpListener, tls: TlsAcceptor, ready: mpsc::Sender<io::Result<Connection>>) {
    let limiter = ConnectionLimiter::new(MAX_CONNECTIONS.0, MAX_CONNECTIONS.1);
    loop {
        let (stream, slot) = crate::status::http::accept(&listener, &limiter).await;
        let (tls, ready) = (tls.clone(), ready.clone());
        tokio::spawn(async move {
            match tokio::time::timeout(HANDSHAKE_TIMEOUT, tls.accept(stream)).await {
                Ok(Ok(stream)) => drop(ready.send(Ok(Connection::new(stream, slot))).await),
                Ok(Err(error)) => tracing::debug!(%error, "admin API TLS handshake failed"),
                Err(_) => tracing::debug!("admin API TLS handshake timed out"),
            }
        });
    }
}

impl Connected for Connection {
    type ConnectInfo = Caller;

    fn connect_info(&self) -> Caller {
        self.caller.clone()
    }
}

impl AsyncRead for Connection {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buf)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, buf)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
