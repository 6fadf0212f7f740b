//! Drives foca, the SWIM library, and reports membership changes.
//!
//! This module adds four things to foca. Pings are retried until the probe ends, so packet loss rarely causes
//! suspicion. Small clusters forward membership updates immediately. Probing continues after an identity renewal even
//! if no peer responds. Dead peers expire by the engine's rules.

use super::{Engine, SMALL_CLUSTER_PEERS};
use crate::counters::{Counters, Rejection};
use crate::event::Event;
use crate::identity::{Identity, Peer};
use crate::packet::{MAX_DATAGRAM_PAYLOAD, MAX_FRAME_PAYLOAD};
use crate::peers::{Peers, State};
use crate::settings::Timing;
use crate::timers::Timer;
use crate::wire::Message;
use e2d_core::base::time::Moment;
use foca::{AccumulatingRuntime, Foca, NoCustomBroadcast, OwnedNotification, PostcardCodec, State as SwimState};
use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;
use std::net::SocketAddr;
use std::num::{NonZeroU8, NonZeroUsize};
use std::time::Duration;

/// One byte of each payload is the message kind; the rest is for foca's packet.
const MAX_PACKET: NonZeroUsize = NonZeroUsize::new(MAX_DATAGRAM_PAYLOAD - 1).unwrap();

/// How many times a ping is sent per `probe_rtt`. An unnecessary retry costs only one packet.
const PINGS_PER_RTT: u32 = 3;

/// How often pending membership updates are gossiped, in addition to being piggybacked on pings.
const GOSSIP_INTERVAL: Duration = Duration::from_millis(200);

/// The maximum number of members, dead or alive. Packets that would add another are rejected.
const MAX_MEMBERS: usize = 4096;

/// An upper bound on the encoded size of one member.
const MEMBER_BYTES: usize = 48;

/// The refill interval of the rate limit on member lists that exceed a datagram.
const MEMBER_LIST_INTERVAL: Duration = Duration::from_secs(5);

/// Up to this many members, suspicions are checked after every foca call. Larger clusters are checked periodically.
const ALWAYS_SCAN_MEMBERS: usize = 32;
const SCAN_INTERVAL: Duration = Duration::from_millis(250);

type Node = Foca<Identity, PostcardCodec, ChaCha8Rng, NoCustomBroadcast>;
type Effects = AccumulatingRuntime<Identity>;

pub(super) struct Swim {
    foca: Node,
    effects: Effects,
    /// The last ping, until it is acknowledged.
    probe: Option<Probe>,
    gossip_timer_set: bool,
    last_scan: Moment,
    tuned: (NonZeroU8, Duration),
}

struct Probe {
    peer: Peer,
    number: foca::ProbeNumber,
    payload: Vec<u8>,
    ends: Moment,
}

impl Swim {
    pub(super) fn new(me: Identity, timing: &Timing, rng: ChaCha8Rng) -> Self {
        let config = timing.swim(0, MAX_PACKET);
        Self {
            tuned: (config.max_transmissions, config.suspect_to_down_after),
            foca: Foca::new(me, config, rng, PostcardCodec),
            effects: AccumulatingRuntime::new(),
            probe: None,
            gossip_timer_set: false,
            last_scan: Moment::default(),
        }
    }

    /// Returns whether there are membership updates to gossip and a live peer to receive them.
    fn has_pending_updates(&self) -> bool {
        self.foca.updates_backlog() > 0 && self.live_count() > 0
    }

    pub(super) fn live_count(&self) -> usize {
        self.foca.num_members()
    }

    pub(super) fn live(&self) -> impl Iterator<Item = Peer> {
        self.foca.iter_members().map(|member| member.id().peer)
    }

    /// Returns foca's member at an address, dead or alive.
    pub(super) fn member_at(&self, addr: SocketAddr) -> Option<(Identity, SwimState)> {
        let mut members = self.foca.iter_membership_state();
        members.find(|member| member.id().peer.addr == addr).map(|member| (*member.id(), member.state()))
    }

    /// Returns `false` if the member table is full and the packet names a new member.
    fn has_capacity_for(&self, packet: &[u8]) -> bool {
        let is_known = |id: &Identity| self.member_at(id.peer.addr).is_some();
        self.free_slots() > 0 || member_identities(packet).is_some_and(|names| names.iter().all(is_known))
    }

    fn free_slots(&self) -> usize {
        MAX_MEMBERS.saturating_sub(self.foca.iter_membership_state().len())
    }
}

/// Returns the sender and the members that a foca packet mentions.
fn member_identities(packet: &[u8]) -> Option<Vec<Identity>> {
    let (header, rest) = postcard::take_from_bytes::<foca::Header<Identity>>(packet).ok()?;
    let mut names = vec![header.src];
    let Some((count, mut rest)) = rest.split_first_chunk::<2>() else { return Some(names) };
    for _ in 0..u16::from_be_bytes(*count) {
        let (member, after) = postcard::take_from_bytes::<foca::Member<Identity>>(rest).ok()?;
        names.push(*member.id());
        rest = after;
    }
    Some(names)
}

fn message(packet: &[u8]) -> Option<foca::Message<Identity>> {
    let header = postcard::take_from_bytes::<foca::Header<Identity>>(packet);
    header.ok().map(|(header, _)| header.message)
}

impl Engine {
    pub(super) fn receive_swim(&mut self, from: Peer, packet: &[u8]) {
        if self.swim.has_capacity_for(packet) {
            self.run_swim(|foca, effects| foca.handle_data(packet, effects));
        } else {
            self.counters.reject(Rejection::Full);
        }
        let probe = self.swim.probe.as_ref().filter(|probe| probe.peer == from);
        if probe.is_some_and(|probe| message(packet) == Some(foca::Message::Ack(probe.number))) {
            self.end_probe();
        }
    }

    /// Cancels the retry and indirect probe timers after an ack, to avoid needless wakeups.
    fn end_probe(&mut self) {
        self.swim.probe = None;
        self.timers.take(|timer| *timer == Timer::RetryPing);
        // foca still expects this timer to fire, although it does nothing after an ack.
        let next = self.timers.take(|timer| matches!(timer, Timer::Swim(foca::Timer::SendIndirectProbe { .. })));
        if let Some(Timer::Swim(next)) = next {
            self.fire_swim(next);
        }
    }

    pub(super) fn fire_swim(&mut self, timer: foca::Timer<Identity>) {
        self.run_swim(|foca, effects| foca.handle_timer(timer, effects));
    }

    pub(super) fn announce(&mut self, to: Identity) {
        self.run_swim(|foca, effects| foca.announce(to, effects));
    }

    pub(super) fn change_bump(&mut self, bump: u32) {
        self.me.bump = bump;
        self.counters.renewals += 1;
        let me = self.me;
        self.run_swim(|foca, effects| foca.change_identity(me, effects));
    }

    pub(super) fn announce_leave(&mut self) {
        self.run_swim(|foca, effects| foca.leave_cluster(&mut *effects).and_then(|()| foca.gossip(effects)));
    }

    /// Removes a dead peer from the peer table and from foca.
    pub(super) fn remove_peer(&mut self, identity: Identity) {
        self.peers.remove(identity.peer.addr);
        self.run_swim(|foca, effects| foca.handle_timer(foca::Timer::RemoveDown(identity), effects));
    }

    /// Sends the list of live members, so that anti-entropy repairs updates that SWIM's gossip missed.
    pub(super) fn send_members(&mut self, to: Peer) {
        let live = self.swim.live_count();
        let is_short = live * MEMBER_BYTES <= MAX_DATAGRAM_PAYLOAD;
        if live == 0 || !is_short && !self.member_lists.take(self.now, 4, MEMBER_LIST_INTERVAL) {
            return;
        }
        let first = self.rng.random_range(0..live);
        let all = || self.swim.foca.iter_members().cloned();
        let members = all().skip(first).chain(all().take(first)).take(MAX_FRAME_PAYLOAD / MEMBER_BYTES).collect();
        self.send(to, Message::Members(members).encode());
    }

    pub(super) fn receive_members(&mut self, members: Vec<foca::Member<Identity>>) {
        if members.len() > self.swim.free_slots() {
            return self.counters.reject(Rejection::Full);
        }
        self.run_swim(|foca, effects| foca.apply_many(members.into_iter(), true, effects));
    }

    fn run_swim(&mut self, operation: impl FnOnce(&mut Node, &mut Effects) -> Result<(), foca::Error>) {
        let Swim { foca, effects, .. } = &mut self.swim;
        let succeeded = operation(foca, effects).is_ok();
        // After an identity change, foca stays disconnected with no timers until it receives a packet. If no peer is
        // left, it would consider them all alive forever. Applying an empty update reconnects it.
        let is_reconnected = foca.apply_many(std::iter::empty(), false, effects).is_ok();
        if !succeeded || !is_reconnected {
            self.counters.reject(Rejection::Swim);
        }
        let changed = self.apply_notifications();
        if changed && self.is_small() {
            let Swim { foca, effects, .. } = &mut self.swim;
            if foca.gossip(effects).is_err() {
                self.counters.reject(Rejection::Swim);
            }
        }
        self.apply_effects();
        if self.swim.has_pending_updates() && !self.swim.gossip_timer_set {
            self.swim.gossip_timer_set = true;
            self.timers.set(self.now + GOSSIP_INTERVAL, Timer::Gossip);
        }
        self.scan_suspicions();
    }

    pub(super) fn gossip_updates(&mut self) {
        self.swim.gossip_timer_set = false;
        if self.swim.has_pending_updates() {
            self.run_swim(|foca, effects| foca.gossip(effects));
        }
    }

    fn apply_effects(&mut self) {
        while let Some((after, timer)) = self.swim.effects.to_schedule() {
            self.timers.set(self.now + after, Timer::Swim(timer));
        }
        while let Some((to, packet)) = self.swim.effects.to_send() {
            let payload = Message::Swim(&packet).encode();
            if let Some(foca::Message::Ping(number)) = message(&packet) {
                let ends = self.now + self.timing.probe_period;
                self.swim.probe = Some(Probe { peer: to.peer, number, payload: payload.clone(), ends });
                self.timers.take(|timer| *timer == Timer::RetryPing);
                self.timers.set(self.now + self.timing.probe_rtt / PINGS_PER_RTT, Timer::RetryPing);
            }
            self.send(to.peer, payload);
        }
    }

    pub(super) fn retry_ping(&mut self) {
        let next = self.now + self.timing.probe_rtt / PINGS_PER_RTT;
        let Some(probe) = self.swim.probe.as_ref().filter(|probe| next < probe.ends) else { return };
        let (peer, payload) = (probe.peer, probe.payload.clone());
        self.timers.set(next, Timer::RetryPing);
        self.send(peer, payload);
    }

    /// Applies foca's notifications, and returns whether the membership changed.
    fn apply_notifications(&mut self) -> bool {
        let mut changed = false;
        while let Some(notification) = self.swim.effects.to_notify() {
            match notification {
                OwnedNotification::MemberUp(id) => self.on_member_up(id),
                OwnedNotification::MemberDown(id) => self.on_member_down(id),
                OwnedNotification::Rename(old, new) => self.on_member_renamed(old, new),
                OwnedNotification::Rejoin(id) => {
                    self.me = id;
                    self.counters.renewals += 1;
                }
                OwnedNotification::Active | OwnedNotification::Idle | OwnedNotification::Defunct => continue,
            }
            changed = true;
        }
        if changed {
            self.tune();
        }
        changed
    }

    fn on_member_up(&mut self, id: Identity) {
        let former = self.peers.set(id, State::Alive, self.now);
        if former.is_some_and(|row| row.state == State::Down && row.identity.is_same_process(&id)) {
            self.counters.false_deaths += 1;
        }
        self.set_current_process(id);
        self.events.push(Event::Up(id.peer));
        if self.is_small() && self.sessions.of(id.peer.node, id.peer.boot).is_none() {
            self.start_handshake(id.peer.addr);
        }
    }

    fn on_member_down(&mut self, id: Identity) {
        self.peers.set(id, State::Down, self.now);
        self.events.push(Event::Down(id.peer));
        if !self.peers.has_live(id.peer.node) {
            self.items.mark_down(id.peer.node, self.now);
        }
        let mut lost = self.contacts.seeds_of(id.peer.addr);
        self.contacts.forget_aliases_of(id.peer.addr);
        lost.push(id.peer.addr);
        for addr in lost {
            self.start_handshake(addr);
        }
    }

    /// Handles a new identity at an address. foca reports this first, and any resulting up or down change afterwards.
    fn on_member_renamed(&mut self, old: Identity, new: Identity) {
        let was_live = self.peers.at(old.peer.addr).is_some_and(crate::peers::Row::is_live);
        if old.is_same_process(&new) {
            let state = self.peers.at(old.peer.addr).map_or(State::Down, |row| row.state);
            self.peers.set(new, state, self.now);
            return;
        }
        self.events.push(Event::Replaced { old: old.peer, new: new.peer });
        let is_live = self.swim.member_at(new.peer.addr).is_some_and(|(_, state)| state != SwimState::Down);
        if was_live && is_live {
            self.on_member_up(new);
        } else if is_live {
            self.peers.remove(old.peer.addr);
        } else {
            self.peers.set(new, State::Down, self.now);
        }
        if !self.peers.has_live(old.peer.node) {
            self.items.mark_down(old.peer.node, self.now);
        }
    }

    fn set_current_process(&mut self, id: Identity) {
        let Peer { node, boot, .. } = id.peer;
        if node == self.me.peer.node {
            return;
        }
        if let Some(boot) = self.items.set_current_process(node, id.bump, boot) {
            self.events.push(Event::ItemsEnded { origin: node, boot });
        }
    }

    fn tune(&mut self) {
        let config = self.timing.swim(self.swim.live_count(), MAX_PACKET);
        let tuned = (config.max_transmissions, config.suspect_to_down_after);
        if tuned != self.swim.tuned && self.swim.foca.set_config(config).is_ok() {
            self.swim.tuned = tuned;
        }
    }

    /// Detects suspicions by comparing foca's members with the peer table, because foca sends no notification for them.
    fn scan_suspicions(&mut self) {
        let members = self.swim.foca.iter_membership_state();
        if members.len() > ALWAYS_SCAN_MEMBERS && self.now.since(self.swim.last_scan) < SCAN_INTERVAL {
            return;
        }
        self.swim.last_scan = self.now;
        for member in members {
            update_suspicion(&mut self.peers, &mut self.counters, *member.id(), member.state(), self.now);
        }
    }
}

fn update_suspicion(peers: &mut Peers, counters: &mut Counters, id: Identity, state: SwimState, now: Moment) {
    match (peers.at(id.peer.addr).map(|row| row.state), state) {
        (Some(State::Alive), SwimState::Suspect) => {
            counters.suspicions += 1;
            peers.set(id, State::Suspect, now);
        }
        (Some(State::Suspect), SwimState::Alive) => {
            counters.false_suspicions += 1;
            peers.set(id, State::Alive, now);
        }
        _ => {}
    }
}

const _: () = assert!(
    SMALL_CLUSTER_PEERS <= ALWAYS_SCAN_MEMBERS,
    "small clusters must check for suspicions after every foca call"
);
