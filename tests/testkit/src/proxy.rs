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
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, oneshot, watch};
use tokio_stream::wrappers::ReceiverStream;

/// The time allowed for a partial body to be flushed before the connection is reset.
const FLUSHED_WITHIN: Duration = Duration::from_millis(200);

/// What the proxy does with one request.
#[derive(Clone, Debug)]
pub enum Fate {
    /// Forward the request.
    Pass,
    /// Forward the request after this delay.
    Late(Duration),
    /// Strip `If-Match` and `If-None-Match`, to simulate a server that ignores them.
    Unconditional,
    /// Respond with this status and an empty body, without forwarding.
    Refused(u16),
    /// Respond with this status, these headers and this body, without forwarding.
    Answered(u16, &'static [(&'static str, &'static str)], &'static str),
    /// Close the connection without forwarding.
    Unheard,
    /// Forward half of the request body, then close the connection.
    Halved,
    /// Forward the request, but drop the response.
    Unanswered,
    /// Close the connection after this many bytes of the response body.
    Cut(usize),
    /// Limit the response to this many bytes per second.
    Slow(usize),
    /// Forward to another server, for example one with stale data.
    Elsewhere(SocketAddr),
    /// Block the request before forwarding it, until the barrier is released.
    Held(Arc<Hold>),
    /// Forward the request, then block the response until the barrier is released.
    HeldBack(Arc<Hold>),
}

/// Blocks requests or responses in the proxy until the test releases them.
#[derive(Debug, Default)]
pub struct Hold {
    is_reached: AtomicBool,
    is_open: watch::Sender<bool>,
}

impl Hold {
    /// Returns whether any request has reached the barrier.
    #[must_use]
    pub fn is_reached(&self) -> bool {
        self.is_reached.load(Ordering::Acquire)
    }

    /// Releases all waiting and future requests.
    pub fn let_go(&self) {
        self.is_open.send_replace(true);
    }

    async fn stop(&self) {
        self.is_reached.store(true, Ordering::Release);
        // Cannot fail, because `self` owns the sender.
        let _ = self.is_open.subscribe().wait_for(|is_open| *is_open).await;
    }
}

type Body = BoxBody<Bytes, std::io::Error>;
type Judge = Arc<dyn Fn(&Request<Incoming>) -> Fate + Send + Sync>;

/// A proxy that runs on its own thread and stops on drop.
pub struct Proxy {
    address: SocketAddr,
    judge: Arc<Mutex<Judge>>,
    over: Option<oneshot::Sender<()>>,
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
        let door = machine.map(Namespace::door).transpose()?;
        let host = machine.map_or(Ipv4Addr::LOCALHOST, Namespace::address);
        let judge: Arc<Mutex<Judge>> = Arc::new(Mutex::new(Arc::new(|_: &Request<Incoming>| Fate::Pass)));
        let (over, is_over) = oneshot::channel();
        let (told, listening) = std::sync::mpsc::channel();
        let judged_by = judge.clone();
        let thread = std::thread::spawn(move || -> Result<()> {
            // Enter the namespace before creating the runtime, because a socket belongs to the namespace of the thread
            // that opens it.
            door.map(|door| door.enter()).transpose()?;
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            runtime.block_on(async move {
                let listener = TcpListener::bind((host, 0)).await?;
                let _ = told.send(listener.local_addr()?);
                tokio::select! {
                    () = serve(listener, server, judged_by) => {}
                    _ = is_over => {}
                }
                Ok(())
            })
        });
        let Ok(address) = listening.recv() else {
            return match thread.join() {
                Ok(Err(error)) => Err(error.context("the proxy does not listen")),
                _ => bail!("the proxy ended"),
            };
        };
        Ok(Self { address, judge, over: Some(over), thread: Some(thread) })
    }

    /// Starts a proxy on loopback with no server behind it. It responds with 404 until a handler is set.
    pub fn mock() -> Result<Self> {
        let mock = Self::start((Ipv4Addr::LOCALHOST, 0).into(), None)?;
        mock.judge(|_| Fate::Refused(404));
        Ok(mock)
    }

    /// Replaces the function that chooses the action for each request.
    pub fn judge(&self, judge: impl Fn(&Request<Incoming>) -> Fate + Send + Sync + 'static) {
        *self.judge.lock().unwrap_or_else(PoisonError::into_inner) = Arc::new(judge);
    }

    /// Returns the proxy's URL.
    #[must_use]
    pub fn endpoint(&self) -> String {
        format!("http://{}", self.address)
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        drop(self.over.take());
        if let Some(thread) = self.thread.take() {
            // A failure of the proxy thread has already surfaced as failed requests.
            let _ = thread.join();
        }
    }
}

async fn serve(listener: TcpListener, server: SocketAddr, judge: Arc<Mutex<Judge>>) {
    while let Ok((stream, _)) = listener.accept().await {
        let judge = judge.clone();
        tokio::spawn(async move {
            let pass = service_fn(|request| {
                let judge = judge.lock().unwrap_or_else(PoisonError::into_inner).clone();
                let fate = judge(&request);
                async move { tokio::spawn(pass(server, fate, request)).await? }
            });
            // A dropped response deliberately makes the connection fail, so ignore the error.
            let _ = hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), pass).await;
        });
    }
}

async fn pass(server: SocketAddr, fate: Fate, request: Request<Incoming>) -> Result<Response<Body>> {
    let (mut head, body) = request.into_parts();
    if let Fate::Unheard = fate {
        bail!("this line is cut");
    }
    // Read the whole request first, as a real server does before it responds.
    let body = body.collect().await?.to_bytes();
    let mut to = server;
    match &fate {
        Fate::Refused(status) => {
            return Ok(Response::builder().status(StatusCode::from_u16(*status)?).body(whole(Bytes::new()))?);
        }
        Fate::Answered(status, headers, body) => {
            let response =
                headers.iter().fold(Response::builder(), |response, &(name, value)| response.header(name, value));
            return Ok(response.status(*status).body(whole(Bytes::from_static(body.as_bytes())))?);
        }
        Fate::Late(pause) => tokio::time::sleep(*pause).await,
        Fate::Unconditional => {
            for condition in [header::IF_MATCH, header::IF_NONE_MATCH] {
                head.headers.remove(condition);
            }
        }
        Fate::Halved if body.is_empty() => bail!("there is no half of nothing"),
        Fate::Elsewhere(other) => to = *other,
        Fate::Held(hold) => hold.stop().await,
        _ => {}
    }
    let body = if let Fate::Halved = fate { broken(body.slice(..body.len() / 2)) } else { whole(body) };
    let stream = TcpStream::connect(to).await?;
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    let (head, body) = sender.send_request(Request::from_parts(head, body)).await?.into_parts();
    let body = body.collect().await?.to_bytes();
    let body = match fate {
        Fate::Unanswered | Fate::Halved => return None.context("this answer is lost"),
        Fate::Cut(bytes) => broken(body.slice(..bytes.min(body.len()))),
        Fate::Slow(bytes_per_second) => slow(body, bytes_per_second),
        Fate::HeldBack(hold) => {
            hold.stop().await;
            whole(body)
        }
        _ => whole(body),
    };
    Ok(Response::from_parts(head, body))
}

fn whole(bytes: Bytes) -> Body {
    Full::new(bytes).map_err(|never| match never {}).boxed()
}

/// Returns a body that fails with a connection reset after these bytes.
fn broken(bytes: Bytes) -> Body {
    let (pieces, stream) = mpsc::channel(1);
    tokio::spawn(async move {
        let _ = pieces.send(Ok(Frame::data(bytes))).await;
        // Wait for the bytes to be flushed, or the reset would discard them too.
        tokio::time::sleep(FLUSHED_WITHIN).await;
        let _ = pieces.send(Err(std::io::ErrorKind::ConnectionReset.into())).await;
    });
    StreamBody::new(ReceiverStream::new(stream)).boxed()
}

/// Returns a body that is sent at a limited rate.
fn slow(mut bytes: Bytes, bytes_per_second: usize) -> Body {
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
