//! A fault-injecting HTTP proxy.
//!
//! Requests are forwarded unchanged, including `Host`, so signatures stay valid. As on a real network, a fully received
//! request may reach the server after its sender has died.

use crate::Namespace;
use anyhow::{Context as _, Result, bail};
use http_body_util::combinators::BoxBody;
use http_body_util::{BodyExt as _, Full, StreamBody};
use hyper::body::{Bytes, Frame, Incoming};
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode, header};
use hyper_util::rt::TokioIo;
use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, oneshot, watch};
use tokio_stream::wrappers::ReceiverStream;

/// The time allowed for a partial body to be flushed before the connection is reset.
const FLUSH_DELAY: Duration = Duration::from_millis(200);

/// What the proxy does with one request.
#[derive(Clone, Debug)]
pub enum ProxyAction {
    /// Forward the request unchanged.
    Pass,
    /// Forward the request after this delay.
    Delay(Duration),
    /// Like `Delay`, but store a successful response's body, and respond with it instead of forwarding once it is stored.
    DelayAndCache(Duration, Arc<OnceLock<Bytes>>),
    /// Strip `If-Match` and `If-None-Match`, to simulate a server that ignores them.
    StripConditions,
    /// Respond with this status and an empty body, without forwarding.
    Reject(u16),
    /// Respond with this status, these headers and this body, without forwarding.
    Respond(u16, &'static [(&'static str, &'static str)], &'static str),
    /// Close the connection without forwarding.
    DropRequest,
    /// Forward half of the request body, then close the connection.
    TruncateRequest,
    /// Forward the request, but drop the response.
    DropResponse,
    /// Close the connection after this many bytes of the response body.
    TruncateResponse(usize),
    /// Limit the response to this many bytes per second.
    Throttle(usize),
    /// Forward to another server, for example one with stale data.
    ForwardTo(SocketAddr),
    /// Block the request before forwarding it, until the barrier is released.
    BlockRequest(Arc<ProxyBarrier>),
    /// Forward the request, then block the response until the barrier is released.
    BlockResponse(Arc<ProxyBarrier>),
}

/// Blocks requests or responses in the proxy until the test releases them.
#[derive(Debug, Default)]
pub struct ProxyBarrier {
    is_reached: AtomicBool,
    is_open: watch::Sender<bool>,
}

impl ProxyBarrier {
    /// Returns whether any request has reached the barrier.
    #[must_use]
    pub fn is_reached(&self) -> bool {
        self.is_reached.load(Ordering::Acquire)
    }

    /// Releases all waiting and future requests.
    pub fn release(&self) {
        self.is_open.send_replace(true);
    }

    async fn wait(&self) {
        self.is_reached.store(true, Ordering::Release);
        // Cannot fail, because `self` owns the sender.
        let _ = self.is_open.subscribe().wait_for(|is_open| *is_open).await;
    }
}

type Body = BoxBody<Bytes, std::io::Error>;
type Handler = Arc<dyn Fn(&Request<Incoming>) -> ProxyAction + Send + Sync>;

/// A proxy that runs on its own thread and stops on drop.
pub struct Proxy {
    address: SocketAddr,
    handler: Arc<Mutex<Handler>>,
    shutdown: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<Result<()>>>,
}

impl fmt::Debug for Proxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Proxy({})", self.address)
    }
}

impl Proxy {
    /// Starts a proxy for `server`, on loopback or in the given namespace. It initially forwards all requests.
    pub fn start(server: SocketAddr, machine: Option<&Namespace>) -> Result<Self> {
        let namespace = machine.map(Namespace::handle).transpose()?;
        let host = machine.map_or(Ipv4Addr::LOCALHOST, Namespace::address);
        let handler: Arc<Mutex<Handler>> = Arc::new(Mutex::new(Arc::new(|_: &Request<Incoming>| ProxyAction::Pass)));
        let (shutdown, shutdown_signal) = oneshot::channel();
        let (address_sender, address_receiver) = std::sync::mpsc::channel();
        let shared_handler = handler.clone();
        let thread = std::thread::spawn(move || -> Result<()> {
            // Enter the namespace before creating the runtime, because a socket belongs to the namespace of the thread
            // that opens it.
            namespace.map(|namespace| namespace.enter()).transpose()?;
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            runtime.block_on(async move {
                let listener = TcpListener::bind((host, 0)).await?;
                let _ = address_sender.send(listener.local_addr()?);
                tokio::select! {
                    () = serve(listener, server, shared_handler) => {}
                    _ = shutdown_signal => {}
                }
                Ok(())
            })
        });
        let Ok(address) = address_receiver.recv() else {
            return match thread.join() {
                Ok(Err(error)) => Err(error.context("the proxy failed to start listening")),
                _ => bail!("the proxy thread exited before listening"),
            };
        };
        Ok(Self { address, handler, shutdown: Some(shutdown), thread: Some(thread) })
    }

    /// Starts a proxy on loopback with no server behind it. It responds with 404 until a handler is set.
    pub fn mock() -> Result<Self> {
        let mock = Self::start((Ipv4Addr::LOCALHOST, 0).into(), None)?;
        mock.set_handler(|_| ProxyAction::Reject(404));
        Ok(mock)
    }

    /// Replaces the function that chooses the action for each request.
    pub fn set_handler(&self, handler: impl Fn(&Request<Incoming>) -> ProxyAction + Send + Sync + 'static) {
        *self.handler.lock().unwrap_or_else(PoisonError::into_inner) = Arc::new(handler);
    }

    /// Returns the proxy's URL.
    #[must_use]
    pub fn endpoint(&self) -> String {
        format!("http://{}", self.address)
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        drop(self.shutdown.take());
        if let Some(thread) = self.thread.take() {
            // A failure of the proxy thread has already surfaced as failed requests.
            let _ = thread.join();
        }
    }
}

async fn serve(listener: TcpListener, server: SocketAddr, handler: Arc<Mutex<Handler>>) {
    while let Ok((stream, _)) = listener.accept().await {
        // Nagle's algorithm would add 40 ms to a response that is forwarded in pieces.
        let _ = stream.set_nodelay(true);
        let handler = handler.clone();
        tokio::spawn(async move {
            let service = service_fn(|request| {
                let handler = handler.lock().unwrap_or_else(PoisonError::into_inner).clone();
                let action = handler(&request);
                async move { tokio::spawn(handle_request(server, action, request)).await? }
            });
            // A dropped response deliberately makes the connection fail, so ignore the error.
            let _ = hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), service).await;
        });
    }
}

async fn handle_request(server: SocketAddr, action: ProxyAction, request: Request<Incoming>) -> Result<Response<Body>> {
    let (mut head, body) = request.into_parts();
    if let ProxyAction::DropRequest = action {
        bail!("injected fault: request dropped");
    }
    // Read the whole request first, as a real server does before it responds.
    let body = body.collect().await?.to_bytes();
    let mut to = server;
    match &action {
        ProxyAction::Reject(status) => {
            return Ok(Response::builder().status(StatusCode::from_u16(*status)?).body(full_body(Bytes::new()))?);
        }
        ProxyAction::Respond(status, headers, body) => {
            let response =
                headers.iter().fold(Response::builder(), |response, &(name, value)| response.header(name, value));
            return Ok(response.status(*status).body(full_body(Bytes::from_static(body.as_bytes())))?);
        }
        ProxyAction::Delay(pause) => tokio::time::sleep(*pause).await,
        ProxyAction::DelayAndCache(pause, cache) => {
            tokio::time::sleep(*pause).await;
            if let Some(body) = cache.get() {
                return Ok(Response::new(full_body(body.clone())));
            }
        }
        ProxyAction::StripConditions => {
            for condition in [header::IF_MATCH, header::IF_NONE_MATCH] {
                head.headers.remove(condition);
            }
        }
        ProxyAction::TruncateRequest if body.is_empty() => {
            bail!("injected fault: request dropped, since it has no body to truncate")
        }
        ProxyAction::ForwardTo(other) => to = *other,
        ProxyAction::BlockRequest(barrier) => barrier.wait().await,
        _ => {}
    }
    let body = if let ProxyAction::TruncateRequest = action {
        truncated_body(body.slice(..body.len() / 2))
    } else {
        full_body(body)
    };
    let stream = TcpStream::connect(to).await?;
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    let (head, body) = sender.send_request(Request::from_parts(head, body)).await?.into_parts();
    let body = body.collect().await?.to_bytes();
    let body = match action {
        ProxyAction::DropResponse | ProxyAction::TruncateRequest => {
            return None.context("injected fault: response dropped");
        }
        ProxyAction::DelayAndCache(_, cache) if head.status.is_success() => {
            full_body(cache.get_or_init(|| body).clone())
        }
        ProxyAction::TruncateResponse(bytes) => truncated_body(body.slice(..bytes.min(body.len()))),
        ProxyAction::Throttle(bytes_per_second) => throttled_body(body, bytes_per_second),
        ProxyAction::BlockResponse(barrier) => {
            barrier.wait().await;
            full_body(body)
        }
        _ => full_body(body),
    };
    Ok(Response::from_parts(head, body))
}

fn full_body(bytes: Bytes) -> Body {
    Full::new(bytes).map_err(|never| match never {}).boxed()
}

/// Returns a body that fails with a connection reset after these bytes.
fn truncated_body(bytes: Bytes) -> Body {
    let (pieces, stream) = mpsc::channel(1);
    tokio::spawn(async move {
        let _ = pieces.send(Ok(Frame::data(bytes))).await;
        // Wait for the bytes to be flushed, or the reset would discard them too.
        tokio::time::sleep(FLUSH_DELAY).await;
        let _ = pieces.send(Err(std::io::ErrorKind::ConnectionReset.into())).await;
    });
    StreamBody::new(ReceiverStream::new(stream)).boxed()
}

/// Returns a body that is sent at a limited rate.
fn throttled_body(mut bytes: Bytes, bytes_per_second: usize) -> Body {
    let (pieces, stream) = mpsc::channel(1);
    tokio::spawn(async move {
        while !bytes.is_empty() {
            let piece = bytes.split_to((bytes_per_second / 10).clamp(1, bytes.len()));
            if pieces.send(Ok(Frame::data(piece))).await.is_err() {
                return;
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    });
    StreamBody::new(ReceiverStream::new(stream)).boxed()
}
