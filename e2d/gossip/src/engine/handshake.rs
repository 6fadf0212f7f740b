//! The session handshake, and the choice of this process's bump (generation number).
//!
//! The initiator sends a hello with challenge a. The responder echoes a and adds challenge b and the bump to exceed.
//! The initiator echoes b. Each side then knows that the other is live at its claimed address. A higher bump lets a
//! restarted or replacement process supersede the old one at that address immediately, without waiting for failure
//! detection.

use super::{Engine, SMALL_CLUSTER_PEERS};
use crate::contacts::Reason;
use crate::identity::Identity;
use crate::peers::{Row, State};
use crate::timers::Timer;
use crate::wire::{Challenge, Hello, HelloReply, Message};
use foca::State as SwimState;
use std::net::SocketAddr;
use std::time::Duration;

impl Engine {
    pub(super) fn set_seeds(&mut self, seeds: Vec<SocketAddr>) {
        for seed in self.contacts.set_seeds(seeds) {
            if self.handshake_reason(seed).is_some() {
                self.start_handshake(seed);
            }
        }
    }

    /// Sends a hello now, and schedules retries for as long as the address needs a handshake.
    pub(super) fn start_handshake(&mut self, addr: SocketAddr) {
        if addr == self.me.peer.addr {
            return;
        }
        if self.contacts.start(addr) {
            self.set_handshake_timer(addr, self.handshake_reason(addr).unwrap_or(Reason::Delivery));
        }
        if self.contacts.try_hello(addr, self.now) {
            self.send_hello(addr);
        }
    }

    pub(super) fn retry_handshake(&mut self, addr: SocketAddr) {
        let Some(reason) = self.handshake_reason(addr) else { return self.contacts.stop(addr) };
        self.set_handshake_timer(addr, reason);
        if self.contacts.try_hello(addr, self.now) {
            self.send_hello(addr);
        }
    }

    fn set_handshake_timer(&mut self, addr: SocketAddr, reason: Reason) {
        let pause = self.contacts.next_delay(addr, reason);
        let pause = self.jitter(pause);
        self.timers.set(self.now + pause, Timer::RetryHandshake(addr));
    }

    fn handshake_reason(&self, addr: SocketAddr) -> Option<Reason> {
        let is_seed = self.contacts.is_seed(addr);
        let target = self.resolve_alias(addr);
        let row = self.peers.at(target);
        if addr == self.me.peer.addr || target == self.me.peer.addr {
            None
        } else if self.outbox.has_pending(addr, self.now) {
            Some(Reason::Delivery)
        } else if let Some(row) = row.filter(|row| row.is_live()) {
            let peer = row.identity.peer;
            let lacks_session = self.is_small() && self.sessions.of(peer.node, peer.boot).is_none();
            let is_alias = is_seed && target != addr;
            lacks_session.then_some(Reason::NoSession).or(is_alias.then_some(Reason::Alias))
        } else if is_seed {
            Some(Reason::Seed)
        } else {
            row.map(|_| Reason::Dead)
        }
    }

    /// Returns `addr` if there is a session or live peer at it. Otherwise returns the advertised address that `addr` is
    /// an alias of, if any.
    pub(super) fn resolve_alias(&self, addr: SocketAddr) -> SocketAddr {
        let is_direct = self.sessions.at(addr).is_some() || self.peers.at(addr).is_some_and(Row::is_live);
        if is_direct { addr } else { self.contacts.target(addr) }
    }

    pub(super) fn is_small(&self) -> bool {
        self.swim.live_count() <= SMALL_CLUSTER_PEERS
    }

    pub(super) fn send_hello(&mut self, to: SocketAddr) {
        let challenge = self.challenges.for_addr(to, self.now);
        let hello = Message::Hello(Hello { challenge, from: self.me }).encode();
        self.transmit(to, None, &hello);
    }

    /// Sends a handshake reply, which may be unsolicited. The caller must have checked the rate limiter.
    pub(super) fn send_hello_reply(&mut self, to: Identity, echo: Option<Challenge>, challenge: Option<Challenge>) {
        let reply = HelloReply { echo, challenge, from: self.me, exceed: self.bump_to_exceed(to) };
        self.transmit(to.peer.addr, Some(to.peer.boot), &Message::HelloReply(reply).encode());
    }

    /// Records that the process at `target` also answers at `alias`, and redirects queued payloads to `target`.
    pub(super) fn follow_alias(&mut self, alias: SocketAddr, target: SocketAddr) {
        self.contacts.set_alias(alias, target);
        self.outbox.redirect(alias, target);
        if self.sessions.at(target).is_none() {
            self.start_handshake(target);
        }
    }

    /// Handles a handshake reply from a peer whose session is open: answers it if necessary, sends the messages that
    /// waited for the session, and starts to exchange state if the peer is new.
    ///
    /// Of two processes with the same address or node ID, the one with the higher bump (generation number) wins. Each
    /// side uses the reply to tell the other if it must raise its bump to supersede an earlier process.
    pub(super) fn receive_hello_reply(&mut self, reply: &HelloReply) {
        // The reply echoes this node's challenge, which records the address that it was sent to. If the peer
        // advertises a different one, the challenged address is an alias.
        let advertised = reply.from.peer.addr;
        let fresh_echo = reply.echo.filter(|echo| self.challenges.is_fresh(*echo, self.now));
        match fresh_echo {
            Some(echo) if echo.addr != advertised => self.follow_alias(echo.addr, advertised),
            Some(_) => self.contacts.forget_alias(advertised),
            None => {}
        }

        if let Some(bump) = reply.exceed {
            self.raise_bump_above(bump);
        }

        // Answer the peer's own challenge, or tell it which bump (generation number) it must exceed.
        let from = reply.from;
        let peer_must_exceed = self.bump_to_exceed(from);
        let needs_reply = reply.challenge.is_some() || peer_must_exceed.is_some();
        if needs_reply && self.limiter.allow(self.now, (from.peer.addr, from.peer.boot)) {
            self.send_hello_reply(from, reply.challenge, None);
        }

        // Send what was queued during the handshake.
        for payload in self.outbox.take(from.peer, self.now) {
            self.transmit(from.peer.addr, Some(from.peer.boot), &payload);
        }

        // Join a new peer through SWIM, unless it must raise its bump first. Start anti-entropy with it in either case.
        let is_live_member = self.peers.at(from.peer.addr).is_some_and(|row| row.is_live() && row.identity == from);
        if !is_live_member && peer_must_exceed.is_none() {
            self.announce(from);
        }
        if !is_live_member {
            self.sync_with(from.peer);
        }
    }

    /// Returns the bump (generation number) that `who` must exceed to supersede the known process with its address or
    /// node ID. Returns `None` if no such process outranks it.
    fn bump_to_exceed(&self, who: Identity) -> Option<u32> {
        let member = self.swim.member_at(who.peer.addr).and_then(|(known, state)| {
            let loses = if known.is_same_process(&who) {
                state == SwimState::Down && known.bump >= who.bump
            } else {
                !who.supersedes(&known)
            };
            loses.then_some(known.bump)
        });
        member.max(self.items.bump_to_exceed(who.peer.node, who.bump, who.peer.boot))
    }

    /// Raises this process's bump (generation number) above `bump`, and republishes its items with the new value.
    ///
    /// This is rate-limited. Otherwise two clones of a machine would keep superseding each other at network speed.
    pub(super) fn raise_bump_above(&mut self, bump: u32) {
        let Some(new) = bump.checked_add(1).filter(|new| *new > self.me.bump) else { return };
        if !self.renewals.take(self.now, 4, Duration::from_secs(5)) {
            return;
        }
        self.change_bump(new);
        let keys = self.items.renew(self.me.peer.node, new);
        self.disseminate(&keys, None);
    }

    /// Removes dead peers after two days, or the oldest ones earlier if there are too many. That also stops their
    /// handshake retries.
    pub(super) fn expire_dead_peers(&mut self) {
        const MAX_DEAD: usize = 1024;
        const RETENTION: Duration = Duration::from_hours(48);
        let mut dead: Vec<_> = self.peers.iter().filter(|row| row.state == State::Down).copied().collect();
        dead.sort_by_key(|row| std::cmp::Reverse((row.since, row.identity.peer.addr)));
        let now = self.now;
        let is_expired =
            |(rank, row): &(usize, crate::peers::Row)| *rank >= MAX_DEAD || now.since(row.since) > RETENTION;
        for (_, row) in dead.into_iter().enumerate().filter(is_expired) {
            self.remove_peer(row.identity);
        }
    }
}
