//! Serves `/metrics`, `/metrics/etcd`, `/healthz` and `/readyz`, over plain HTTP on loopback or over mutual TLS.
//! `--probe-addr` serves only the last two, `/peers-stable-seconds` and `/has-etcd-login`, over plain HTTP.
//!
//! Only GET and HEAD are allowed. Timeouts and limits on headers and connections bound what a client can cost (S22).

pub(crate) mod peer_moves;

use super::space::Disks;
use crate::proto::conventions::DaemonStatus as _;
use crate::status::health::MAX_AGE;
use crate::status::metrics::{self, PublishedState};
use bytes::Bytes;
use camino::Utf8PathBuf;
use e2d_etcd::scrape::{self, ScrapeError};
use e2d_gossip::{ConnectionLimiter, ConnectionPermit};
use http::{Method, Request, Response, StatusCode, header};
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;

/// The connection limits, in total and per address.
const MAX_CONNECTIONS: (usize, usize) = (64, 16);
/// The timeout for a TLS handshake, and for reading a request's headers.
const HEADER_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum lifetime of a connection.
const CONNECTION_TIMEOUT: Duration = Duration::from_mins(5);
const MAX_HEADER_BYTES: usize = 16 * 1024;

/// A failure to bind a TCP listener.
#[derive(Debug, thiserror::Error)]
#[error("cannot listen on {address}")]
pub struct ListenError {
    pub address: SocketAddr,
    pub source: io::Error,
}

/// Binds a TCP listener.
pub async fn listen(address: SocketAddr) -> Result<TcpListener, ListenError> {
    TcpListener::bind(address).await.map_err(|source| ListenError { address, source })
}

/// The path at which etcd's own metrics are proxied. etcd's metrics listener checks no client certificate, and a
/// certificate that its other listeners accept gives full access to the data.
const ETCD_METRICS_PATH: &str = "/metrics/etcd";
const LOGIN_PATH: &str = "/has-etcd-login";
const PEERS_STABLE_PATH: &str = "/peers-stable-seconds";
/// The timeout for scraping etcd's metrics.
const ETCD_SCRAPE_TIMEOUT: Duration = Duration::from_secs(5);

/// What a listener serves.
#[derive(Clone)]
pub(crate) enum Endpoints {
    /// Only `/healthz` and `/readyz`, whose replies are constant text, the time since a peer moved, and whether a
    /// node could continue if etcd's authentication were turned on.
    Probes { last_move: peer_moves::LastMove, has_login: Option<bool> },
    /// Also an agent's metrics.
    Agent { disks: Arc<Disks> },
    /// Also the metrics, including those of the etcd in this data directory.
    All { data_dir: Utf8PathBuf, disks: Arc<Disks> },
}

/// The data sources of the HTTP endpoints.
#[derive(Clone)]
pub(crate) struct ServerState {
    /// The state that the reconciler last published.
    pub(crate) published: watch::Receiver<Arc<PublishedState>>,
    pub(crate) endpoints: Endpoints,
}

/// Serves until the task is aborted.
pub(crate) async fn serve(listener: TcpListener, tls: Option<TlsAcceptor>, state: ServerState) {
    let limiter = ConnectionLimiter::new(MAX_CONNECTIONS.0, MAX_CONNECTIONS.1);
    loop {
        let (stream, slot) = accept(&listener, &limiter).await;
        let (tls, state) = (tls.clone(), state.clone());
        tokio::spawn(async move {
            let session = async {
                match tls {
                    None => serve_connection(stream, state).await,
                    Some(tls) => match timeout(HEADER_TIMEOUT, tls.accept(stream)).await {
                        Ok(Ok(stream)) => serve_connection(stream, state).await,
                        Ok(Err(error)) => tracing::debug!(%error, "metrics TLS handshake failed"),
                        Err(_) => tracing::debug!("metrics TLS handshake timed out"),
                    },
                }
            };
            let _ = timeout(CONNECTION_TIMEOUT, session).await;
            drop(slot);
        });
    }
}

/// Accepts the next connection that is within the connection limits, and closes those that are not. Backs off briefly
/// after an error such as too many open files.
pub(crate) async fn accept(listener: &TcpListener, limiter: &ConnectionLimiter) -> (TcpStream, ConnectionPermit) {
    loop {
        match listener.accept().await {
            Ok((stream, from)) => {
                if let Some(slot) = limiter.try_acquire(from.ip()) {
                    return (stream, slot);
                }
                tracing::debug!(%from, "connection limit reached; closing the new connection");
            }
            Err(error) => {
                tracing::debug!(%error, "failed to accept a connection");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

async fn serve_connection(stream: impl AsyncRead + AsyncWrite + Unpin, state: ServerState) {
    let service = service_fn(|request: Request<Incoming>| {
        let ServerState { published: current, endpoints } = &state;
        let current = current.borrow().clone();
        async move {
            let (method, path) = (request.method(), request.uri().path());
            let (data_dir, disks) = match endpoints {
                Endpoints::Probes { has_login: Some(has_login), .. } if path == LOGIN_PATH && is_read_only(method) => {
                    return Ok(Response::new(Full::new(Bytes::from(format!("{has_login}\n")))));
                }
                Endpoints::Probes { last_move, .. } => {
                    let stable_for = last_move.borrow().map(|moved_at| moved_at.elapsed());
                    return Ok(respond_to_probe(method, path, &current, stable_for));
                }
                Endpoints::Agent { disks } => return Ok(respond(method, path, &current, disks, None)),
                Endpoints::All { data_dir, disks } => (data_dir, disks),
            };

            let etcd_metrics = match path {
                ETCD_METRICS_PATH if is_read_only(method) => {
                    Some(scrape::all_metrics(data_dir, ETCD_SCRAPE_TIMEOUT).await)
                }
                _ => None,
            };
            Ok::<_, Infallible>(respond(method, path, &current, disks, etcd_metrics))
        }
    });
    let mut http = hyper::server::conn::http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(HEADER_TIMEOUT).max_buf_size(MAX_HEADER_BYTES);
    if let Err(error) = http.serve_connection(TokioIo::new(stream), service).await {
        tracing::debug!(%error, "metrics connection failed");
    }
}

fn is_read_only(method: &Method) -> bool {
    matches!(*method, Method::GET | Method::HEAD)
}

/// `stable_for` is the time since a peer last moved, if this node has had a peer.
fn respond_to_probe(
    method: &Method,
    path: &str,
    published: &PublishedState,
    stable_for: Option<Duration>,
) -> Response<Full<Bytes>> {
    if matches!(path, "/healthz" | "/readyz") {
        return respond(method, path, published, &Disks::default(), None);
    }
    if let Some(stable_for) = stable_for.filter(|_| path == PEERS_STABLE_PATH && is_read_only(method)) {
        return Response::new(Full::new(Bytes::from(format!("{}\n", stable_for.as_secs()))));
    }

    let mut response = Response::new(Full::new(Bytes::from("not found; use /healthz or /readyz\n")));
    *response.status_mut() = StatusCode::NOT_FOUND;
    response
}

/// Builds the response to one request. The caller passes etcd's own metrics if those were requested. Does no I/O except
/// reading the clocks and the free disk space.
///
/// `/healthz` passes if the reconcile loop has published its state recently. `/readyz` also needs etcd to serve
/// clients.
fn respond(
    method: &Method,
    path: &str,
    published: &PublishedState,
    disks: &Disks,
    etcd_metrics: Option<Result<String, ScrapeError>>,
) -> Response<Full<Bytes>> {
    const TEXT: &str = "text/plain; charset=utf-8";
    const PROMETHEUS: &str = "text/plain; version=0.0.4; charset=utf-8";
    const METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";
    const STALLED: &str = "DaemonStalled: the reconcile loop has not run recently";
    const NOT_READY: &str = "EtcdNotServing: etcd is closed to clients or fails linearizable reads; see `e2d status`";
    const NO_BACKUP: &str = "BackupPending: etcd or the store fails, or the epoch has no snapshot; see `e2d status`";

    let is_agent = published.status.daemon().is_agent();
    let is_fresh = published.at.elapsed() <= MAX_AGE;
    let probe = |passes: bool, why: &str| {
        if passes {
            (StatusCode::OK, TEXT, "ok\n".to_owned())
        } else {
            (StatusCode::SERVICE_UNAVAILABLE, TEXT, format!("{why}\n"))
        }
    };

    let is_known_path = matches!(path, "/metrics" | ETCD_METRICS_PATH | "/healthz" | "/readyz");
    let (status, content_type, body) = match path {
        _ if is_known_path && !is_read_only(method) => {
            (StatusCode::METHOD_NOT_ALLOWED, TEXT, "method not allowed; use GET or HEAD\n".to_owned())
        }
        "/healthz" => probe(is_fresh, STALLED),
        "/readyz" if !is_fresh => probe(false, STALLED),
        "/readyz" => probe(metrics::is_ready(published), if is_agent { NO_BACKUP } else { NOT_READY }),
        "/metrics" => {
            let needs = disks.current_needs(&published.status);
            (StatusCode::OK, METRICS, metrics::text_with_disks(published, &needs, jiff::Timestamp::now()))
        }
        _ if is_agent => (StatusCode::NOT_FOUND, TEXT, "not found; use /metrics, /healthz or /readyz\n".to_owned()),
        // `etcd_metrics` is set only for the path of etcd's metrics, so `None` means an unknown path.
        _ => match etcd_metrics {
            Some(Ok(text)) => (StatusCode::OK, PROMETHEUS, text),
            Some(Err(error)) => (StatusCode::SERVICE_UNAVAILABLE, TEXT, format!("{error}\n")),
            None => (
                StatusCode::NOT_FOUND,
                TEXT,
                "not found; use /metrics, /metrics/etcd, /healthz or /readyz\n".to_owned(),
            ),
        },
    };

    let mut response = Response::new(Full::new(Bytes::from(body)));
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, header::HeaderValue::from_static(content_type));
    if status == StatusCode::METHOD_NOT_ALLOWED {
        headers.insert(header::ALLOW, header::HeaderValue::from_static("GET, HEAD"));
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto::StatusReply;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::time::Instant;

    fn published_state(serves: bool, etcd: &str, age: Duration) -> PublishedState {
        let status = StatusReply { serves, etcd: etcd.into(), ..StatusReply::default() };
        PublishedState { at: Instant::now().checked_sub(age).unwrap(), status, ..PublishedState::default() }
    }

    #[test]
    fn readyz_requires_fresh_state_and_a_serving_etcd() {
        let code = |path, published: &PublishedState| {
            respond(&Method::GET, path, published, &Disks::default(), None).status().as_u16()
        };
        let (now, old) = (Duration::ZERO, MAX_AGE + Duration::from_secs(1));
        assert_eq!(code("/readyz", &published_state(true, "open", now)), 200);
        assert_eq!(code("/readyz", &published_state(false, "open", now)), 503);
        assert_eq!(code("/readyz", &published_state(true, "gated", now)), 503);
        assert_eq!(code("/readyz", &published_state(true, "open", old)), 503);
        assert_eq!(code("/healthz", &published_state(false, "stopped", now)), 200);
        assert_eq!(code("/healthz", &published_state(true, "open", old)), 503);
    }

    /// S18: the probe listener has no authentication.
    #[test]
    fn probe_listener_serves_no_metrics() {
        let published = published_state(false, "stopped", Duration::ZERO);
        let code = |path| respond_to_probe(&Method::GET, path, &published, Some(Duration::ZERO)).status().as_u16();
        assert_eq!(["/healthz", "/readyz", PEERS_STABLE_PATH].map(code), [200, 503, 200]);
        assert_eq!(["/metrics", ETCD_METRICS_PATH].map(code), [404, 404]);
    }

    /// S22: other methods, oversized headers and slow clients are rejected cheaply.
    #[tokio::test(start_paused = true)]
    async fn invalid_and_slow_requests_are_rejected() {
        let (sender, published) = watch::channel(Arc::new(published_state(true, "open", Duration::ZERO)));
        let state =
            ServerState { published, endpoints: Endpoints::All { data_dir: "nowhere".into(), disks: Arc::default() } };
        let status_line = async |text: &[u8]| {
            let (mut client, server) = tokio::io::duplex(64 * 1024);
            let server = tokio::spawn(serve_connection(server, state.clone()));
            client.write_all(text).await.unwrap();
            let mut reply = String::new();
            // The server disconnects a slow client. Tokio's paused clock skips ahead to that timeout once all tasks are
            // idle.
            client.read_to_string(&mut reply).await.unwrap();
            server.await.unwrap();
            reply.lines().next().unwrap_or_default().to_owned()
        };
        let close = "Connection: close\r\n\r\n";
        assert_eq!(status_line(format!("GET /readyz HTTP/1.1\r\n{close}").as_bytes()).await, "HTTP/1.1 200 OK");
        assert_eq!(status_line(format!("HEAD /metrics HTTP/1.1\r\n{close}").as_bytes()).await, "HTTP/1.1 200 OK");
        let post = status_line(format!("POST /metrics HTTP/1.1\r\nContent-Length: 0\r\n{close}").as_bytes()).await;
        assert_eq!(post, "HTTP/1.1 405 Method Not Allowed");
        let etcd_metrics = status_line(format!("GET {ETCD_METRICS_PATH} HTTP/1.1\r\n{close}").as_bytes()).await;
        assert_eq!(etcd_metrics, "HTTP/1.1 503 Service Unavailable");
        assert_eq!(status_line(format!("GET /etc HTTP/1.1\r\n{close}").as_bytes()).await, "HTTP/1.1 404 Not Found");
        assert_eq!(status_line(b"GET /metrics HTTP/1.1\r\nX: y").await, "", "closed without an answer");
        let long = format!("GET /metrics HTTP/1.1\r\nX: {}\r\n{close}", "y".repeat(MAX_HEADER_BYTES));
        assert_eq!(status_line(long.as_bytes()).await, "HTTP/1.1 431 Request Header Fields Too Large");
        drop(sender);
    }

    /// S22: a client that holds many connections open cannot lock out clients at other addresses.
    #[tokio::test]
    async fn connections_are_limited_per_address() {
        let listener = listen("[::]:0".parse().unwrap()).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let (sender, published) = watch::channel(Arc::new(published_state(true, "open", Duration::ZERO)));
        let server = tokio::spawn(serve(
            listener,
            None,
            ServerState { published, endpoints: Endpoints::All { data_dir: "nowhere".into(), disks: Arc::default() } },
        ));
        let request = async |from: &str| {
            let socket = tokio::net::TcpSocket::new_v4().unwrap();
            socket.bind(format!("{from}:0").parse().unwrap()).unwrap();
            let mut stream = socket.connect(format!("127.0.0.1:{port}").parse().unwrap()).await.unwrap();
            let mut first = [0; 12];
            let request = stream.write_all(b"GET /readyz HTTP/1.1\r\n\r\n").await;
            let answered = request.is_ok() && stream.read_exact(&mut first).await.is_ok();
            answered.then_some(stream).filter(|_| &first == b"HTTP/1.1 200")
        };
        let mut held = Vec::new();
        for _ in 0..MAX_CONNECTIONS.1 {
            held.push(request("127.0.0.1").await.unwrap());
        }
        assert!(request("127.0.0.1").await.is_none(), "one too many");
        assert!(request("127.0.0.2").await.is_some());
        held.pop();
        while request("127.0.0.1").await.is_none() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        server.abort();
        drop(sender);
    }
}
