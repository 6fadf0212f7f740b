//! A discrete-event network simulator with latency, loss, link failures, crashes and freezes.
//!
//! A seed determines the run. Each process has its own clock offset, so no code can rely on comparing times across
//! processes.
#![allow(clippy::unwrap_used, reason = "a setup error should fail the test")]

use bytes::Bytes;
use e2d_core::base::id::{BootId, NodeId};
use e2d_core::base::time::Moment;
use e2d_gossip::{Engine, Event, Input, Item, Keyring, MasterSecret, Peer, Settings, State, Timing, Via};
use rand::{Rng as _, RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::net::SocketAddr;
use std::time::Duration;

pub const SECOND: Duration = Duration::from_secs(1);

/// Returns the address of machine `n`.
pub fn addr(n: u32) -> SocketAddr {
    let [_, a, b, c] = n.to_be_bytes();
    SocketAddr::from(([10, a, b, c], 7980))
}

pub fn ring(first: u8, second: Option<u8>) -> Keyring {
    let secret = |byte: u8| MasterSecret::new(vec![byte; 32].into()).unwrap();
    Keyring::new(&secret(first), second.map(secret).as_ref()).unwrap()
}

pub fn millis(n: u64) -> Duration {
    Duration::from_millis(n)
}

/// A packet in flight or in a capture.
#[derive(Clone)]
pub struct Packet {
    pub from: SocketAddr,
    pub to: SocketAddr,
    pub via: Via,
    pub bytes: Bytes,
}

struct Process {
    engine: Engine,
    /// The offset of this process's clock from simulation time, in microseconds.
    clock_ahead: u64,
    wake: Option<(u64, u64)>,
    /// `Some` while the process is frozen, holding the packets that arrive meanwhile.
    frozen: Option<Vec<Packet>>,
}

enum SimEvent {
    Arrival(Packet),
    Wake(SocketAddr),
}

/// An engine event, with the time and the node that reported it.
#[derive(Debug, Clone)]
pub struct Seen {
    pub at: Duration,
    pub by: SocketAddr,
    /// The boot ID of the process that reported the event.
    pub boot: BootId,
    pub event: Event,
}

pub struct World {
    now: u64,
    seq: u64,
    queue: BTreeMap<(u64, u64), SimEvent>,
    processes: BTreeMap<SocketAddr, Process>,
    cuts: BTreeSet<(SocketAddr, SocketAddr)>,
    /// Extra addresses at which a machine is reachable, mapped to its advertised address.
    aliases: BTreeMap<SocketAddr, SocketAddr>,
    rng: ChaCha8Rng,
    /// The fraction of datagrams that are lost.
    pub loss: f64,
    /// The range of one-way latencies, in microseconds.
    pub latency: std::ops::Range<u64>,
    pub timing: Timing,
    /// If `Some`, every packet sent is appended here.
    pub capture: Option<Vec<Packet>>,
    pub seen: Vec<Seen>,
    /// Whether events are recorded in `seen`.
    pub keep_seen: bool,
    pub packets: u64,
    pub bytes: u64,
    pub steps: u64,
    trace: DefaultHasher,
}

impl World {
    pub fn new(seed: u64) -> Self {
        Self {
            now: 0,
            seq: 0,
            queue: BTreeMap::new(),
            processes: BTreeMap::new(),
            cuts: BTreeSet::new(),
            aliases: BTreeMap::new(),
            rng: ChaCha8Rng::seed_from_u64(seed),
            loss: 0.0,
            latency: 200..2_000,
            timing: Timing::default(),
            capture: None,
            seen: Vec::new(),
            keep_seen: true,
            packets: 0,
            bytes: 0,
            steps: 0,
            trace: DefaultHasher::new(),
        }
    }

    pub fn now(&self) -> Duration {
        Duration::from_micros(self.now)
    }

    pub fn random(&mut self, below: u64) -> u64 {
        self.rng.random_range(0..below)
    }

    /// Returns a hash of all packets and events so far, in order.
    pub fn trace(&self) -> u64 {
        self.trace.finish()
    }

    /// Starts machine `n` with node ID `n + 1` and the default key.
    pub fn start(&mut self, n: u32, seeds: &[u32]) -> Peer {
        self.start_as(n, u64::from(n) + 1, &ring(1, None), seeds)
    }

    /// Starts machines `0..size`, each with all of them as seeds, and waits until they converge. Returns their numbers.
    pub fn start_cluster(&mut self, size: u32) -> Vec<u32> {
        let all: Vec<u32> = (0..size).collect();
        for n in &all {
            self.start(*n, &all);
        }
        self.until("the cluster to converge", Duration::from_secs(1), Self::is_converged);
        all
    }

    /// Returns a world with a converged cluster.
    pub fn with_cluster(seed: u64, size: u32) -> Self {
        let mut world = Self::new(seed);
        world.start_cluster(size);
        world
    }

    /// Starts a process at the address of machine `n`, killing any previous one.
    pub fn start_as(&mut self, n: u32, node: u64, keys: &Keyring, seeds: &[u32]) -> Peer {
        self.start_advertising(n, addr(n), node, keys, seeds)
    }

    /// Starts a process on machine `n` that advertises `as_addr`.
    pub fn start_advertising(&mut self, n: u32, as_addr: SocketAddr, node: u64, keys: &Keyring, seeds: &[u32]) -> Peer {
        self.kill(n);
        let peer = Peer { node: NodeId(node), boot: BootId(self.rng.next_u64().max(1)), addr: as_addr };
        let settings =
            Settings { node: peer.node, boot: peer.boot, addr: peer.addr, keys: keys.clone(), timing: self.timing };
        let clock_ahead = self.rng.random_range(0..1_000_000_000_000);
        let seed = self.rng.next_u64();
        let engine = Engine::new(settings, Moment(self.now + clock_ahead), seed).unwrap();
        self.processes.insert(addr(n), Process { engine, clock_ahead, wake: None, frozen: None });
        self.send_input(n, Input::Seeds(seeds.iter().map(|n| addr(*n)).collect()));
        peer
    }

    pub fn kill(&mut self, n: u32) {
        if let Some(process) = self.processes.remove(&addr(n)) {
            process.wake.map(|key| self.queue.remove(&key));
        }
    }

    /// Pauses the process, as SIGSTOP would.
    pub fn freeze(&mut self, n: u32) {
        let process = self.processes.get_mut(&addr(n)).unwrap();
        process.frozen = Some(Vec::new());
        process.wake.take().map(|key| self.queue.remove(&key));
    }

    /// Resumes a frozen process. It reads the queued packets before its timers fire, as the real event loop does.
    pub fn thaw(&mut self, n: u32) {
        let late = self.processes.get_mut(&addr(n)).unwrap().frozen.take().unwrap();
        for packet in late {
            self.arrive(packet);
        }
        self.send_input(n, Input::Tick);
    }

    /// Cuts a link in one direction.
    pub fn cut(&mut self, from: u32, to: u32) {
        self.cuts.insert((addr(from), addr(to)));
    }

    /// Cuts both directions between all of `left` and all of `right`.
    pub fn partition(&mut self, left: &[u32], right: &[u32]) {
        for (l, r) in left.iter().flat_map(|l| right.iter().map(move |r| (*l, *r))) {
            self.cut(l, r);
            self.cut(r, l);
        }
    }

    /// Makes machine `n` also reachable at the address of `alias`. Its packets still come from its advertised address.
    pub fn alias(&mut self, alias: u32, n: u32) {
        self.aliases.insert(addr(alias), addr(n));
    }

    pub fn heal(&mut self) {
        self.cuts.clear();
    }

    pub fn engine(&self, n: u32) -> &Engine {
        &self.processes[&addr(n)].engine
    }

    pub fn is_running(&self, n: u32) -> bool {
        self.processes.contains_key(&addr(n))
    }

    pub fn publish(&mut self, n: u32, topic: u8, body: &str) {
        self.send_input(n, Input::Publish { topic, body: Bytes::copy_from_slice(body.as_bytes()) });
    }

    pub fn send_input(&mut self, n: u32, input: Input) {
        self.feed(addr(n), input);
    }

    fn feed(&mut self, at: SocketAddr, input: Input) {
        let Some(process) = self.processes.get_mut(&at) else { return };
        self.steps += 1;
        let boot = process.engine.me().boot;
        let output = process.engine.handle(Moment(self.now + process.clock_ahead), input);
        if let Some(key) = process.wake.take() {
            self.queue.remove(&key);
        }
        if let Some(wake_at) = output.wake_at {
            self.seq += 1;
            let key = (wake_at.0.saturating_sub(process.clock_ahead).max(self.now), self.seq);
            process.wake = Some(key);
            self.queue.insert(key, SimEvent::Wake(at));
        }
        for send in output.sends {
            (self.now, at, &send.to, &send.bytes).hash(&mut self.trace);
            self.transmit(Packet { from: at, to: send.to, via: send.via, bytes: send.bytes });
        }
        for event in output.events {
            (self.now, at, format!("{event:?}")).hash(&mut self.trace);
            if self.keep_seen {
                self.seen.push(Seen { at: Duration::from_micros(self.now), by: at, boot, event });
            }
        }
    }

    /// Sends a packet through the simulated network, with its latency, loss and cuts.
    pub fn transmit(&mut self, packet: Packet) {
        self.packets += 1;
        self.bytes += packet.bytes.len() as u64;
        if let Some(capture) = &mut self.capture {
            capture.push(packet.clone());
        }
        let is_lost = packet.via == Via::Datagram && self.loss > 0.0 && self.rng.random_bool(self.loss);
        if is_lost || self.cuts.contains(&(packet.from, packet.to)) {
            return;
        }
        // The TCP handshake adds two one-way trips.
        let trips = if packet.via == Via::Stream { 3 } else { 1 };
        let at = self.now + (0..trips).map(|_| self.rng.random_range(self.latency.clone())).sum::<u64>();
        self.seq += 1;
        self.queue.insert((at, self.seq), SimEvent::Arrival(packet));
    }

    /// Stops capturing and returns the captured packets.
    pub fn take_capture(&mut self) -> Vec<Packet> {
        self.capture.take().unwrap_or_default()
    }

    /// Delivers a packet immediately, as an attacker on the receiver's network could. Returns the packets sent in
    /// response.
    pub fn inject(&mut self, packet: Packet) -> Vec<Packet> {
        let saved = self.capture.replace(Vec::new());
        self.arrive(packet);
        std::mem::replace(&mut self.capture, saved).unwrap_or_default()
    }

    fn arrive(&mut self, packet: Packet) {
        let to = self.aliases.get(&packet.to).copied().unwrap_or(packet.to);
        let Some(process) = self.processes.get_mut(&to) else { return };
        if let Some(late) = &mut process.frozen {
            return late.push(packet);
        }
        let input = match packet.via {
            Via::Datagram => Input::Datagram { from: packet.from, bytes: packet.bytes },
            Via::Stream => Input::Stream { bytes: packet.bytes },
        };
        self.feed(to, input);
    }

    pub fn run(&mut self, span: Duration) {
        let end = self.now + span.as_micros() as u64;
        self.run_while(end, |_| true);
        self.now = end;
    }

    /// Runs until `done` holds, and returns the elapsed time. Panics with a state report after `limit`.
    pub fn until(&mut self, what: &str, limit: Duration, done: impl Fn(&Self) -> bool) -> Duration {
        let start = self.now;
        self.run_while(start + limit.as_micros() as u64, |world| !done(world));
        assert!(done(self), "timed out after {limit:?} waiting for {what}:\n{}", self.report());
        Duration::from_micros(self.now - start)
    }

    fn run_while(&mut self, end: u64, should_continue: impl Fn(&Self) -> bool) {
        while should_continue(self) {
            let Some(next) = self.queue.first_entry().filter(|next| next.key().0 <= end) else { break };
            self.now = next.key().0;
            match next.remove() {
                SimEvent::Arrival(packet) => self.arrive(packet),
                SimEvent::Wake(at) => self.feed(at, Input::Tick),
            }
        }
    }

    /// Returns the SWIM state (alive, suspect or down) that machine `viewer` has for the address of machine `n`.
    pub fn state(&self, viewer: u32, n: u32) -> Option<State> {
        self.engine(viewer).peers().find(|status| status.peer.addr == addr(n)).map(|status| status.state)
    }

    /// Returns whether all `viewers` have marked machine `n` down.
    pub fn is_down(&self, viewers: &[u32], n: u32) -> bool {
        viewers.iter().all(|viewer| self.state(*viewer, n) == Some(State::Down))
    }

    /// Returns whether `viewer` considers exactly this process alive.
    pub fn sees(&self, viewer: u32, peer: Peer) -> bool {
        let mut peers = self.engine(viewer).peers();
        self.is_running(viewer) && peers.any(|status| status.peer == peer && status.state != State::Down)
    }

    /// Returns whether every running process considers exactly the running processes alive.
    pub fn is_converged(&self) -> bool {
        let running: BTreeSet<Peer> = self.processes.values().map(|process| process.engine.me()).collect();
        self.processes.values().all(|process| {
            let live = process.engine.peers().filter(|status| status.state != State::Down).map(|status| status.peer);
            let mut seen: BTreeSet<Peer> = live.collect();
            seen.insert(process.engine.me());
            seen == running
        })
    }

    /// Returns the body of the item that `viewer` has for `node` and `topic`.
    pub fn item_body(&self, viewer: u32, node: u64, topic: u8) -> Option<String> {
        let item = self.engine(viewer).item(NodeId(node), topic)?;
        Some(String::from_utf8_lossy(&item.body).into_owned())
    }

    /// Returns whether every running process has this item.
    pub fn all_have(&self, node: u64, topic: u8, body: &str) -> bool {
        self.processes.values().all(|process| {
            let item = process.engine.item(NodeId(node), topic);
            item.is_some_and(|item| item.body == body.as_bytes())
        })
    }

    /// Returns the times at which `viewer` reported a matching event.
    pub fn times(&self, viewer: u32, predicate: impl Fn(&Event) -> bool) -> Vec<Duration> {
        self.seen.iter().filter(|seen| seen.by == addr(viewer) && predicate(&seen.event)).map(|seen| seen.at).collect()
    }

    /// Returns the times at which `viewer` marked any peer down.
    pub fn down_times(&self, viewer: u32) -> Vec<Duration> {
        self.times(viewer, |event| matches!(event, Event::Down(_)))
    }

    /// Returns the longest time that any node marked a peer down that then came back as the same process.
    pub fn longest_false_death(&self) -> Duration {
        let mut down = BTreeMap::new();
        let mut longest = Duration::ZERO;
        for seen in &self.seen {
            match seen.event {
                Event::Down(peer) => drop(down.insert((seen.boot, peer), seen.at)),
                Event::Up(peer) => {
                    let since = down.remove(&(seen.boot, peer));
                    longest = longest.max(since.map_or(Duration::ZERO, |since| seen.at.saturating_sub(since)));
                }
                _ => {}
            }
        }
        longest
    }

    fn report(&self) -> String {
        let mut lines = vec![format!("at {:?}", self.now())];
        for (at, process) in &self.processes {
            lines.push(format!("{at}: {:?}", process.engine.counters()));
            lines.extend(process.engine.peers().map(|status| format!("    {} {:?}", status.peer, status.state)));
            let item =
                |item: Item| format!("    item of {} topic {} counter {}", item.origin, item.topic, item.counter);
            lines.extend(process.engine.items().map(item));
        }
        lines.join("\n")
    }
}

/// Returns a quantile of the samples. `part` is between 0 and 1.
pub fn quantile(samples: &[Duration], part: f64) -> Duration {
    let mut sorted = samples.to_vec();
    sorted.sort_unstable();
    sorted[((sorted.len() - 1) as f64 * part).round() as usize]
}
