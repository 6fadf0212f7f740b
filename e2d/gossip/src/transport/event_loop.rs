//! The event loop: feeds packets, frames, commands and timers to the engine and applies its output.

use super::view::{EventHistory, TransportCounters};
use super::{IncomingRequest, View, stream};
use crate::engine::Engine;
use crate::event::{Event, Input, Output, Via};
use crate::identity::Peer;
use crate::keys::Keyring;
use crate::packet::MAX_DATAGRAM_BYTES;
use bytes::Bytes;
use e2d_core::base::time::Moment;
use e2d_support::code::Code;
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::UdpSocket;
use tokio::sync::{Semaphore, mpsc, oneshot, watch};
use tokio_util::task::TaskTracker;

/// The maximum number of concurrent outgoing TCP frames.
const MAX_SENDING: usize = 32;

/// The maximum number of pending outgoing requests.
const MAX_PENDING_REQUESTS: usize = 1024;

/// How many queued datagrams are read before timers fire, so that a process that was frozen sees its peers' packets
/// before it times them out.
const MAX_READS_BEFORE_TICK: usize = 256;

/// How often the published `View` is refreshed when there are no events. In large clusters, events refresh it at most
/// once per `LARGE_CLUSTER_VIEW_INTERVAL`.
const VIEW_REFRESH_INTERVAL: Duration = Duration::from_secs(2);
const LARGE_CLUSTER_PEERS: usize = 64;
const LARGE_CLUSTER_VIEW_INTERVAL: Duration = Duration::from_millis(50);

/// How long to wait for a full socket buffer to accept one datagram.
const SEND_TIMEOUT: Duration = Duration::from_millis(5);

pub(super) enum Command {
    Seeds(Vec<SocketAddr>),
    Keys(Keyring),
    Publish { topic: u8, body: Bytes },
    Open { answer: oneshot::Sender<(Peer, Bytes)>, id: oneshot::Sender<Option<u64>> },
    Ask { to: SocketAddr, id: u64, body: Bytes },
    Answer { to: Peer, id: u64, body: Bytes },
    Leave,
}

enum Step {
    Datagram(io::Result<(usize, SocketAddr)>),
    Frame(Bytes),
    Command(Option<Command>),
    Timer,
}

pub(super) struct EventLoop {
    engine: Engine,
    udp: UdpSocket,
    epoch: Instant,
    requests: mpsc::Sender<IncomingRequest>,
    view: watch::Sender<Arc<View>>,
    tasks: TaskTracker,
    sending: Arc<Semaphore>,
    pending: BTreeMap<u64, oneshot::Sender<(Peer, Bytes)>>,
    last_request_id: u64,
    history: EventHistory,
    counters: TransportCounters,
    wake_at: Option<Moment>,
    view_updated_at: Moment,
    is_view_stale: bool,
}

impl EventLoop {
    pub(super) fn new(
        engine: Engine,
        udp: UdpSocket,
        epoch: Instant,
        requests: mpsc::Sender<IncomingRequest>,
        view: watch::Sender<Arc<View>>,
        tasks: TaskTracker,
    ) -> Self {
        Self {
            engine,
            udp,
            epoch,
            requests,
            view,
            tasks,
            sending: Arc::new(Semaphore::new(MAX_SENDING)),
            pending: BTreeMap::new(),
            last_request_id: 0,
            history: EventHistory::default(),
            counters: TransportCounters::default(),
            wake_at: Some(Moment::default()),
            view_updated_at: Moment::default(),
            is_view_stale: false,
        }
    }

    /// Feeds UDP datagrams, TCP frames, commands and timers to the gossip engine, and publishes its view of the cluster
    /// to the handles. Runs until a leave command arrives or all handles are dropped. Only a leave is announced to
    /// peers.
    pub(super) async fn until_stopped(
        mut self,
        mut commands: mpsc::Receiver<Command>,
        mut frames: mpsc::Receiver<Bytes>,
    ) {
        // The extra byte reveals an oversized datagram, which would otherwise be truncated unnoticed.
        let mut buffer = [0; MAX_DATAGRAM_BYTES + 1];
        loop {
            let step = tokio::select! {
                received = self.udp.recv_from(&mut buffer) => Step::Datagram(received),
                Some(frame) = frames.recv() => Step::Frame(frame),
                command = commands.recv() => Step::Command(command),
                () = tokio::time::sleep_until(self.next_timer()) => Step::Timer,
            };

            match step {
                Step::Datagram(Ok((len, from))) => self.handle_datagram(from, &buffer[..len]).await,
                Step::Datagram(Err(error)) => self.handle_receive_error(&error).await,
                Step::Frame(bytes) => self.feed(Input::Stream { bytes }).await,
                Step::Command(Some(Command::Leave)) => {
                    self.feed(Input::Leave).await;
                    break;
                }
                Step::Command(Some(command)) => self.handle_command(command).await,
                Step::Command(None) => break,
                Step::Timer => self.handle_timer(&mut buffer).await,
            }

            self.update_view();
        }

        // Publish the final state.
        self.is_view_stale = true;
        self.update_view();
        tracing::info!(addr = %self.engine.me().addr, "gossip stopped");
    }

    fn now(&self) -> Moment {
        Moment::default() + self.epoch.elapsed()
    }

    fn next_timer(&self) -> tokio::time::Instant {
        let view_at = self.is_view_stale.then(|| self.view_updated_at + self.min_view_interval());
        let first = [self.wake_at, view_at].into_iter().flatten().min();
        let first = first.unwrap_or(self.view_updated_at + VIEW_REFRESH_INTERVAL);
        (self.epoch + first.since(Moment::default())).into()
    }

    async fn handle_timer(&mut self, buffer: &mut [u8]) {
        for _ in 0..MAX_READS_BEFORE_TICK {
            match self.udp.try_recv_from(buffer) {
                Ok((len, from)) => self.handle_datagram(from, &buffer[..len]).await,
                Err(_) => break,
            }
        }
        self.feed(Input::Tick).await;
    }

    async fn handle_datagram(&mut self, from: SocketAddr, bytes: &[u8]) {
        self.feed(Input::Datagram { from, bytes: Bytes::copy_from_slice(bytes) }).await;
    }

    /// Handles a UDP receive error. Some systems report the errors of earlier sends this way. They need no action, but
    /// a persistent one must not cause a busy loop.
    async fn handle_receive_error(&mut self, error: &io::Error) {
        tracing::debug!(%error, "failed to receive gossip datagram");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }

    async fn handle_command(&mut self, command: Command) {
        let input = match command {
            Command::Seeds(seeds) => Input::Seeds(seeds),
            Command::Keys(keys) => Input::Keys(keys),
            Command::Publish { topic, body } => {
                self.is_view_stale = true;
                Input::Publish { topic, body }
            }
            Command::Ask { to, id, body } => Input::Ask { to, id, body },
            Command::Answer { to, id, body } => Input::Answer { to, id, body },
            Command::Leave => Input::Leave,
            Command::Open { answer, id } => return self.register_request(answer, id),
        };
        self.feed(input).await;
    }

    fn register_request(&mut self, answer: oneshot::Sender<(Peer, Bytes)>, id: oneshot::Sender<Option<u64>>) {
        self.pending.retain(|_, answer| !answer.is_closed());
        let given = (self.pending.len() < MAX_PENDING_REQUESTS).then(|| {
            self.last_request_id += 1;
            self.pending.insert(self.last_request_id, answer);
            self.last_request_id
        });
        // This fails only if the requester has given up.
        let _ = id.send(given);
    }

    async fn feed(&mut self, input: Input) {
        let Output { sends, events, wake_at } = self.engine.handle(self.now(), input);
        self.wake_at = wake_at;
        for send in sends {
            match send.via {
                Via::Datagram => self.send_datagram(send.to, &send.bytes).await,
                Via::Stream => self.send_frame(send.to, send.bytes),
            }
        }
        for event in events {
            self.handle_event(event);
        }
    }

    async fn send_datagram(&mut self, to: SocketAddr, bytes: &[u8]) {
        let sent = match self.udp.try_send_to(bytes, to) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                let sending = tokio::time::timeout(SEND_TIMEOUT, self.udp.send_to(bytes, to));
                sending.await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
            }
            sent => sent,
        };
        if let Err(error) = sent {
            self.counters.unsent_datagrams += 1;
            tracing::debug!(%to, %error, "failed to send gossip datagram");
        }
    }

    fn send_frame(&mut self, to: SocketAddr, bytes: Bytes) {
        let Ok(permit) = self.sending.clone().try_acquire_owned() else {
            self.counters.unsent_frames += 1;
            return;
        };
        self.tasks.spawn(async move {
            let _permit = permit;
            if let Err(error) = stream::send(to, bytes).await {
                tracing::debug!(%to, %error, "failed to send gossip frame");
            }
        });
    }

    /// Handles an event of the gossip engine. A peer's request goes to the application, and an answer to the caller
    /// that awaits it. Any other event is logged, and marks the published view of the cluster for a refresh.
    fn handle_event(&mut self, event: Event) {
        self.history.record(&event);

        match event {
            Event::Question { from, id, body } => {
                // Drop the request rather than let a slow application block gossip.
                if self.requests.try_send(IncomingRequest { from, id, body }).is_err() {
                    self.counters.untaken_questions += 1;
                }
                return;
            }
            Event::Answer { from, id, body } => {
                if let Some(answer) = self.pending.remove(&id) {
                    // This fails only if the requester has given up.
                    let _ = answer.send((from, body));
                }
                return;
            }
            Event::Up(peer) => tracing::info!(%peer, "peer is up"),
            Event::Down(peer) => tracing::info!(%peer, "peer is down"),
            Event::Replaced { old, new } => tracing::info!(%old, %new, "peer was replaced"),
            Event::Cloned { one, other } => tracing::error!(
                reason = %Code::GossipDuplicateNode,
                %one,
                %other,
                "duplicate node ID in gossip"
            ),
            Event::Refused(why) => tracing::warn!(
                reason = %Code::GossipRequestRejected,
                %why,
                "gossip rejected a local request"
            ),
            Event::Item { origin, topic, counter, .. } => {
                tracing::debug!(%origin, topic, counter, "received gossip item");
            }
            Event::ItemsEnded { origin, boot } => tracing::debug!(%origin, %boot, "dropped a peer's gossip items"),
        }

        // Requests and answers have returned above, because they do not change the view.
        self.is_view_stale = true;
    }

    fn min_view_interval(&self) -> Duration {
        if self.view.borrow().peers.len() > LARGE_CLUSTER_PEERS { LARGE_CLUSTER_VIEW_INTERVAL } else { Duration::ZERO }
    }

    fn update_view(&mut self) {
        let now = self.now();
        let age = now.since(self.view_updated_at);
        if age >= VIEW_REFRESH_INTERVAL || self.is_view_stale && age >= self.min_view_interval() {
            self.view.send_replace(Arc::new(self.history.view(&self.engine, now, self.counters)));
            self.view_updated_at = now;
            self.is_view_stale = false;
        }
    }
}
