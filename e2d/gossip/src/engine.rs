//! The gossip state machine: takes an input and the time, and returns packets, events and the next deadline.
//!
//! It is deterministic, with no clock, I/O, ambient randomness or hash ordering. Its tables are bounded for any input.
//! A dead peer is reported as an event with its last contact time, and the caller decides what to do.
//!
//! `receive` decrypts packets and drops replays, `handshake` opens sessions and chooses the bump (generation number),
//! `swim` drives foca, and `dissemination` spreads the items that nodes publish.

mod dissemination;
mod handshake;
mod receive;
mod swim;

use crate::contacts::Contacts;
use crate::counters::{Counters, Rejection};
use crate::early_packets::EarlyPackets;
use crate::event::{Event, Input, Output, Refusal, Send, Via};
use crate::identity::{Identity, Peer};
use crate::items::{Item, Items, MAX_ITEM_BYTES};
use crate::keys::Keyring;
use crate::limiter::{Bucket, Limiter};
use crate::outbox::Outbox;
use crate::packet::{MAX_DATAGRAM_PAYLOAD, MAX_FRAME_PAYLOAD, Sealer};
use crate::peers::{PeerStatus, Peers};
use crate::sessions::{Challenges, Sessions};
use crate::settings::{Settings, SettingsError, Timing};
use crate::timers::{Timer, Timers};
use crate::wire::{Blob, Exchange, Message};
use bytes::Bytes;
use e2d_core::base::id::{BootId, NodeId};
use e2d_core::base::time::Moment;
use rand::{Rng as _, RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use std::net::SocketAddr;
use std::time::Duration;

/// Up to this many live peers, a cluster is small and updates go to every peer. In a larger one they go to a random
/// few.
const SMALL_CLUSTER_PEERS: usize = 8;

/// How often expired sessions, dead peers, items and queued packets are removed.
const SWEEP_INTERVAL: Duration = Duration::from_secs(5);

/// If a timer fires this late, the process was frozen, and must not count that time against its peers.
const FREEZE_THRESHOLD: Duration = Duration::from_millis(250);

/// One node's gossip state machine.
pub struct Engine {
    now: Moment,
    me: Identity,
    timing: Timing,
    keys: Keyring,
    sealer: Sealer,
    rng: ChaCha8Rng,
    swim: swim::Swim,
    timers: Timers,
    sessions: Sessions,
    early: EarlyPackets,
    challenges: Challenges,
    limiter: Limiter,
    /// Rate-limits the increases of this process's bump (generation number) that the engine itself initiates.
    renewals: Bucket,
    /// Rate-limits sending the member list of a large cluster.
    member_lists: Bucket,
    contacts: Contacts,
    outbox: Outbox,
    peers: Peers,
    items: Items,
    counters: Counters,
    publish_count: u64,
    /// The number of anti-entropy rounds, used to pick peers round-robin.
    sync_count: usize,
    /// The time of the last event or publish.
    last_activity: Moment,
    has_left: bool,
    sends: Vec<Send>,
    events: Vec<Event>,
}

impl Engine {
    /// Creates an engine with no peers. `seed` is its only source of randomness, and comes from the operating system in
    /// production.
    pub fn new(settings: Settings, now: Moment, seed: u64) -> Result<Self, SettingsError> {
        settings.check()?;
        let Settings { node, boot, addr, keys, timing } = settings;
        let timing = timing.clamped();
        let me = Identity { peer: Peer { node, boot, addr }, bump: 0 };

        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut secret = [0; 32];
        rng.fill_bytes(&mut secret);

        let mut engine = Self {
            now,
            me,
            timing,
            sealer: Sealer::new(&keys, node, boot)?,
            keys,
            swim: swim::Swim::new(me, &timing, ChaCha8Rng::seed_from_u64(rng.next_u64())),
            timers: Timers::default(),
            sessions: Sessions::default(),
            early: EarlyPackets::default(),
            challenges: Challenges::new(secret),
            limiter: Limiter::new(rng.next_u64()),
            renewals: Bucket::default(),
            member_lists: Bucket::default(),
            rng,
            contacts: Contacts::default(),
            outbox: Outbox::default(),
            peers: Peers::default(),
            items: Items::default(),
            counters: Counters::default(),
            publish_count: 0,
            sync_count: 0,
            last_activity: now,
            has_left: false,
            sends: Vec::new(),
            events: Vec::new(),
        };

        engine.timers.set(now + SWEEP_INTERVAL, Timer::Sweep);
        engine.set_digest_timer();
        Ok(engine)
    }

    /// Processes one input. If `now` is earlier than in a previous call, time does not advance.
    pub fn handle(&mut self, now: Moment, input: Input) -> Output {
        self.now = self.now.max(now);
        if self.has_left {
            self.refuse_after_leaving(&input);
        } else {
            self.detect_freeze();
            self.dispatch(input);
        }
        if !self.events.is_empty() {
            self.last_activity = self.now;
        }
        Output {
            sends: std::mem::take(&mut self.sends),
            events: std::mem::take(&mut self.events),
            wake_at: self.timers.first(),
        }
    }

    #[must_use]
    pub fn me(&self) -> Peer {
        self.me.peer
    }

    /// Returns all peers, including dead ones but not this process, ordered by address.
    pub fn peers(&self) -> impl Iterator<Item = PeerStatus> {
        self.peers.iter().map(|row| {
            let peer = row.identity.peer;
            let last_heard = self.sessions.of(peer.node, peer.boot).map(|session| session.heard);
            PeerStatus { peer, state: row.state, since: row.since, last_heard }
        })
    }

    /// Returns every node's latest item per topic, including this node's, ordered by node and topic.
    pub fn items(&self) -> impl Iterator<Item = Item> {
        self.items.iter()
    }

    /// Returns a node's latest item on a topic.
    #[must_use]
    pub fn item(&self, origin: NodeId, topic: u8) -> Option<Item> {
        let key = (origin, topic);
        self.items.get(key).map(|entry| entry.item(key))
    }

    #[must_use]
    pub fn counters(&self) -> &Counters {
        &self.counters
    }

    fn dispatch(&mut self, input: Input) {
        match input {
            Input::Tick => {
                while let Some(timer) = self.timers.pop(self.now) {
                    self.fire(timer);
                }
            }
            Input::Datagram { from, bytes } => self.receive_datagram(from, &bytes),
            Input::Stream { bytes } => self.receive_frame(&bytes),
            Input::Seeds(seeds) => self.set_seeds(seeds),
            Input::Publish { topic, body } => self.publish(topic, body),
            Input::Ask { to, id, body } => self.send_request(to, id, &body),
            Input::Answer { to, id, body } => {
                if self.check_body_size(&body) {
                    self.send(to, Message::Answer(Exchange { id, body: Blob(&body) }).encode());
                }
            }
            Input::Keys(keys) => match self.sealer.rekey(&keys) {
                Ok(()) => self.keys = keys,
                Err(_) => self.events.push(Event::Refused(Refusal::Keys)),
            },
            Input::Leave => self.leave(),
        }
    }

    fn fire(&mut self, timer: Timer) {
        match timer {
            Timer::Swim(timer) => self.fire_swim(timer),
            Timer::Gossip => self.gossip_updates(),
            Timer::RetryPing => self.retry_ping(),
            Timer::RetryHandshake(addr) => self.retry_handshake(addr),
            Timer::Digest => {
                self.sync_with_next_peer();
                self.set_digest_timer();
            }
            Timer::Sweep => {
                self.sweep();
                self.timers.set(self.now + SWEEP_INTERVAL, Timer::Sweep);
            }
        }
    }

    /// Delays all timers by the length of a freeze. A frozen process could not receive the packets that refute its
    /// suspicions, so that time must not count toward any timeout.
    fn detect_freeze(&mut self) {
        let late = self.timers.first().map_or(Duration::ZERO, |due| self.now.since(due));
        if late > FREEZE_THRESHOLD {
            self.counters.freezes += 1;
            self.timers.delay(late);
        }
    }

    fn sweep(&mut self) {
        self.early.clear();
        self.outbox.expire(self.now);
        self.expire_dead_peers();
        let peers = &self.peers;
        let is_peer = |peer: &Peer| peers.at(peer.addr).is_some_and(|row| row.identity.peer == *peer);
        self.sessions.expire(self.now, is_peer);
        for (origin, boot) in self.items.expire(self.now) {
            self.events.push(Event::ItemsEnded { origin, boot });
        }
    }

    fn send_request(&mut self, to: SocketAddr, id: u64, body: &Bytes) {
        if !self.check_body_size(body) {
            return;
        }
        let payload = Message::Question(Exchange { id, body: Blob(body) }).encode();
        let known = self.sessions.at(self.resolve_alias(to)).map(|session| (session.peer, session.heard));
        match known {
            Some((peer, heard)) => {
                self.send(peer, payload);
                // Another process may have taken over the address. A new handshake finds it, so that the next request
                // reaches it.
                if self.now.since(heard) > Duration::from_secs(1) {
                    self.start_handshake(to);
                }
            }
            None if self.outbox.push(to, None, payload, self.now) => self.start_handshake(to),
            None => self.counters.reject(Rejection::Full),
        }
    }

    fn check_body_size(&mut self, body: &Bytes) -> bool {
        let fits = body.len() <= MAX_ITEM_BYTES;
        if !fits {
            self.events.push(Event::Refused(Refusal::TooLong { bytes: body.len() }));
        }
        fits
    }

    fn leave(&mut self) {
        self.announce_leave();
        self.has_left = true;
        self.timers.clear();
    }

    fn refuse_after_leaving(&mut self, input: &Input) {
        if !matches!(input, Input::Tick | Input::Datagram { .. } | Input::Stream { .. } | Input::Leave) {
            self.events.push(Event::Refused(Refusal::Left));
        }
    }

    /// Sends a payload to a process, queuing it until the handshake completes if there is no session.
    fn send(&mut self, to: Peer, payload: Vec<u8>) {
        if self.sessions.of(to.node, to.boot).is_some() {
            self.transmit(to.addr, Some(to.boot), &payload);
        } else if self.outbox.push(to.addr, Some(to.boot), payload, self.now) {
            self.start_handshake(to.addr);
        } else {
            self.counters.reject(Rejection::Full);
        }
    }

    fn transmit(&mut self, to: SocketAddr, boot: Option<BootId>, payload: &[u8]) {
        let via = match payload.len() {
            len if len <= MAX_DATAGRAM_PAYLOAD => Via::Datagram,
            len if len <= MAX_FRAME_PAYLOAD => Via::Stream,
            _ => return self.counters.reject(Rejection::Oversized),
        };
        let Some(packet) = self.sealer.seal(boot, payload) else { return };
        self.counters.packets_out += 1;
        self.counters.bytes_out += packet.len() as u64;
        self.sends.push(Send { to, bytes: packet.into(), via });
    }

    /// Applies ±20 % jitter, so that nodes that started together do not stay synchronized.
    fn jitter(&mut self, span: Duration) -> Duration {
        span * self.rng.random_range(80..=120) / 100
    }
}

#[cfg(test)]
mod tests;
