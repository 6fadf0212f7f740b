//! Runs the engine with a clock, and a UDP socket and TCP listener on one port.
//!
//! A slow caller never blocks the protocol: the latest state is published on a `watch` channel, and unread requests
//! are dropped for their senders to retry. Limits on connections, time and frame size bound the memory that
//! unauthenticated clients can use. There is no disk state and no policy.

mod event_loop;
mod stream;
mod view;

use crate::engine::Engine;
use crate::identity::Peer;
use crate::items::MAX_ITEM_BYTES;
use crate::keys::Keyring;
use crate::settings::{Settings, SettingsError};
use bytes::Bytes;
use e2d_core::base::time::Moment;
use event_loop::{Command, EventLoop};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::{TcpListener, UdpSocket};
use tokio::sync::{mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
pub use view::{TransportCounters, View};

/// How often an unanswered request is resent.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);

const MAX_INCOMING: usize = 256;

/// The capacity of the event loop's command queue. Callers wait when it is full.
const MAX_COMMANDS: usize = 256;

/// With port 0, how many ports to try before giving up on finding one that is free for both UDP and TCP.
const PORT_TRIES: usize = 16;

/// The settings for starting gossip on real sockets.
#[derive(Clone)]
pub struct TransportSettings {
    /// Port 0 in the engine's advertised address is replaced by the bound port.
    pub engine: Settings,
    /// The UDP and TCP listen address. Port 0 picks any free port.
    pub listen: SocketAddr,
    /// The instant that `Moment` 0 refers to. All moments in a process must use the same one.
    pub epoch: Instant,
}

/// A failure to start gossip. Nothing is left running.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("invalid gossip settings")]
    Settings(#[from] SettingsError),
    /// The address is in use, not local, or not permitted.
    #[error("cannot listen for gossip on {addr}")]
    Listen { addr: SocketAddr, source: io::Error },
    #[error("random number generator failed")]
    Random,
}

/// A failure to publish an item. Nothing was changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum PublishError {
    #[error("gossip payload of {bytes} bytes exceeds the limit of 65536")]
    TooLong { bytes: usize },
    #[error("gossip has stopped")]
    Stopped,
}

/// A failed request. The peer may still have received it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum AskError {
    /// The body exceeds the size limit, so the request was not sent.
    #[error("gossip payload of {bytes} bytes exceeds the limit of 65536")]
    TooLong { bytes: usize },
    /// No response arrived within the timeout.
    #[error("gossip request to {addr} timed out")]
    Silent { addr: SocketAddr },
    /// Too many requests are pending. The request was not sent.
    #[error("too many pending gossip requests")]
    Busy,
    #[error("gossip has stopped")]
    Stopped,
}

/// A request from a peer. Respond with [`Gossip::answer`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IncomingRequest {
    pub from: Peer,
    /// The request ID, which the response echoes. Retries have the same ID.
    pub id: u64,
    pub body: Bytes,
}

/// A cloneable handle to running gossip. Dropping the last clone stops it without announcing a leave.
#[derive(Clone)]
pub struct Gossip {
    me: Peer,
    commands: mpsc::Sender<Command>,
    view: watch::Receiver<Arc<View>>,
    tasks: TaskTracker,
}

impl Gossip {
    /// Binds the sockets and starts gossiping. Also returns the receiver for peers' requests.
    pub async fn start(settings: TransportSettings) -> Result<(Self, mpsc::Receiver<IncomingRequest>), StartError> {
        let TransportSettings { engine: mut settings, listen, epoch } = settings;
        let (udp, tcp) = listen_on(listen).await?;
        let bound = udp.local_addr().map_err(|source| StartError::Listen { addr: listen, source })?;
        if settings.addr.port() == 0 {
            settings.addr.set_port(bound.port());
        }

        let mut seed = [0; 8];
        aws_lc_rs::rand::fill(&mut seed).map_err(|_| StartError::Random)?;
        let now = Moment::default() + epoch.elapsed();
        let engine = Engine::new(settings, now, u64::from_ne_bytes(seed))?;

        let me = engine.me();
        let (commands, commands_in) = mpsc::channel(MAX_COMMANDS);
        let (requests, incoming) = mpsc::channel(MAX_INCOMING);
        let (view_out, view) = watch::channel(Arc::new(View::of(&engine, now)));

        let tasks = TaskTracker::new();
        let stop = CancellationToken::new();
        let frames = stream::accept(tcp, &tasks, &stop);
        let event_loop = EventLoop::new(engine, udp, epoch, requests, view_out, tasks.clone());

        // However the event loop ends, dropping the guard stops the TCP listener.
        let stop_after = stop.drop_guard();
        tasks.spawn(async move {
            let _stop_after = stop_after;
            event_loop.until_stopped(commands_in, frames).await;
        });
        tasks.close();

        tracing::info!(node = %me.node, boot = %me.boot, addr = %me.addr, "listening for gossip");
        Ok((Self { me, commands, view, tasks }, incoming))
    }

    /// Returns this process's identity, with the port that was bound.
    #[must_use]
    pub fn me(&self) -> Peer {
        self.me
    }

    /// Returns a receiver of the latest gossip state. It is updated on every event, and periodically to refresh
    /// [`last_heard`](crate::PeerStatus::last_heard).
    #[must_use]
    pub fn view(&self) -> watch::Receiver<Arc<View>> {
        self.view.clone()
    }

    /// Replaces the seed addresses, each of which is retried until it is a live peer. Has no effect once stopped.
    pub async fn set_seeds(&self, seeds: Vec<SocketAddr>) {
        self.command(Command::Seeds(seeds)).await;
    }

    /// Replaces the gossip encryption keys. Has no effect once gossip has stopped.
    pub async fn set_keys(&self, keys: Keyring) {
        self.command(Command::Keys(keys)).await;
    }

    /// Publishes this node's item on a topic, replacing the previous one.
    pub async fn publish(&self, topic: u8, body: Bytes) -> Result<(), PublishError> {
        if body.len() > MAX_ITEM_BYTES {
            return Err(PublishError::TooLong { bytes: body.len() });
        }
        let is_taken = self.command(Command::Publish { topic, body }).await;
        is_taken.then_some(()).ok_or(PublishError::Stopped)
    }

    /// Sends a request to the process at an address, retrying until it responds or the timeout expires.
    pub async fn ask(&self, to: SocketAddr, body: Bytes, timeout: Duration) -> Result<(Peer, Bytes), AskError> {
        if body.len() > MAX_ITEM_BYTES {
            return Err(AskError::TooLong { bytes: body.len() });
        }
        let (answer, mut answered) = oneshot::channel();
        let (id, given) = oneshot::channel();
        if !self.command(Command::Open { answer, id }).await {
            return Err(AskError::Stopped);
        }
        let id = given.await.map_err(|_| AskError::Stopped)?.ok_or(AskError::Busy)?;
        let repeated = async {
            loop {
                if !self.command(Command::Ask { to, id, body: body.clone() }).await {
                    return Err(AskError::Stopped);
                }
                if let Ok(answer) = tokio::time::timeout(RETRY_INTERVAL, &mut answered).await {
                    return answer.map_err(|_| AskError::Stopped);
                }
            }
        };
        tokio::time::timeout(timeout, repeated).await.unwrap_or(Err(AskError::Silent { addr: to }))
    }

    /// Sends one response to a request, without retries. Has no effect once stopped.
    pub async fn answer(&self, request: &IncomingRequest, body: Bytes) {
        self.command(Command::Answer { to: request.from, id: request.id, body }).await;
    }

    /// Announces that this node is leaving, and waits until all gossip tasks have stopped.
    pub async fn leave(&self) {
        self.command(Command::Leave).await;
        self.tasks.wait().await;
    }

    /// Sends a command to the event loop. Returns `false` if it has stopped.
    async fn command(&self, command: Command) -> bool {
        self.commands.send(command).await.is_ok()
    }
}

async fn listen_on(addr: SocketAddr) -> Result<(UdpSocket, TcpListener), StartError> {
    let failed = |source| StartError::Listen { addr, source };
    let tries = if addr.port() == 0 { PORT_TRIES } else { 1 };
    let mut last = None;
    for _ in 0..tries {
        let udp = UdpSocket::bind(addr).await.map_err(failed)?;
        let bound = udp.local_addr().map_err(failed)?;
        match TcpListener::bind(bound).await {
            Ok(tcp) => return Ok((udp, tcp)),
            Err(error) => last = Some(error),
        }
    }
    Err(failed(last.unwrap_or_else(|| io::ErrorKind::AddrInUse.into())))
}
