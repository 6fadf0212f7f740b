//! Decrypts packets and drops any that are forged, replayed or addressed to another process.

use super::Engine;
use crate::counters::Rejection;
use crate::event::Event;
use crate::identity::Peer;
use crate::packet::{self, Header, MAX_DATAGRAM_BYTES, MAX_FRAME_BYTES};
use crate::wire::{DecodeError, Hello, HelloReply, Message};
use bytes::Bytes;
use std::net::SocketAddr;

impl Engine {
    pub(super) fn receive_datagram(&mut self, from: SocketAddr, bytes: &[u8]) {
        self.receive(Some(from), bytes, MAX_DATAGRAM_BYTES);
    }

    pub(super) fn receive_frame(&mut self, bytes: &[u8]) {
        self.receive(None, bytes, MAX_FRAME_BYTES);
    }

    fn receive(&mut self, source: Option<SocketAddr>, bytes: &[u8], limit: usize) {
        self.counters.packets_in += 1;
        self.counters.bytes_in += bytes.len() as u64;
        if let Err(reason) = self.try_receive(source, bytes, limit) {
            self.counters.reject(reason);
        }
    }

    fn try_receive(&mut self, source: Option<SocketAddr>, bytes: &[u8], limit: usize) -> Result<(), Rejection> {
        let header = Header::parse(bytes, limit)?;
        if (header.node, header.boot) == (self.me.peer.node, self.me.peer.boot) {
            return Err(Rejection::Own);
        }
        let payload = packet::open(&self.keys, &header, bytes)?;
        match header.to {
            None => match (Message::decode(&payload), source) {
                (Ok(Message::Hello(hello)), Some(_)) => self.receive_hello(&header, &hello),
                _ => Err(Rejection::Unbound),
            },
            Some(boot) if boot != self.me.peer.boot => {
                self.challenge_sender(&header, source);
                Err(Rejection::OtherBoot)
            }
            Some(_) => self.receive_bound(&header, source, payload),
        }
    }

    /// Handles a decrypted packet that is addressed to this process, unless it may be a replay. `source` is the
    /// sender's UDP address, or `None` over TCP.
    ///
    /// Replays are detected by the packet counter of the sender's session. [`Rejection::NoSession`] is not final: such
    /// a packet is buffered, and can still be handled once a handshake opens the session.
    fn receive_bound(
        &mut self,
        header: &Header,
        source: Option<SocketAddr>,
        payload: Vec<u8>,
    ) -> Result<(), Rejection> {
        let is_new_in_session = self.sessions.accept(header.node, header.boot, header.counter);
        match is_new_in_session {
            Some(true) => return self.handle_fresh_packet(header, &payload),
            Some(false) => return Err(Rejection::Replayed),
            None => {}
        }

        // The sender has no session, and only a `HelloReply` opens one. Buffer any other packet until then.
        let Ok(Message::HelloReply(reply)) = Message::decode(&payload) else {
            self.early.buffer(header.node, header.boot, header.counter, payload);
            let is_handshake_pending = self.early.is_about_to_confirm(header.node, header.boot, self.now);
            if !is_handshake_pending {
                self.challenge_sender(header, source);
            }
            return Err(Rejection::NoSession);
        };

        self.open_session(header, &reply)?;
        self.handle_fresh_packet(header, &payload)?;

        // Handle the packets that arrived before the handshake completed.
        for (counter, payload) in self.early.take(header.node, header.boot, header.counter) {
            let is_fresh = self.sessions.accept(header.node, header.boot, counter) == Some(true);
            if is_fresh && let Err(reason) = self.handle_fresh_packet(header, &payload) {
                self.counters.reject(reason);
            }
        }
        Ok(())
    }

    /// Opens a session if the handshake reply echoes a recent challenge. Any other packet from a process without a
    /// session may be a replay.
    fn open_session(&mut self, header: &Header, reply: &HelloReply) -> Result<(), Rejection> {
        let peer = check_sender(header, reply.from.peer)?;
        let echo = reply.echo.filter(|echo| self.challenges.is_fresh(*echo, self.now)).ok_or(Rejection::Stale)?;
        if echo.addr != peer.addr {
            self.follow_alias(echo.addr, peer.addr);
            return Err(Rejection::Alias);
        }
        let is_open = self.sessions.open(peer, header.counter, self.now);
        is_open.then_some(()).ok_or(Rejection::Full)
    }

    fn handle_fresh_packet(&mut self, header: &Header, payload: &[u8]) -> Result<(), Rejection> {
        self.record_contact(header);
        let session = self.sessions.of(header.node, header.boot).ok_or(Rejection::NoSession)?;
        match Message::decode(payload) {
            Ok(message) => self.handle_message(session.peer, message),
            Err(DecodeError::UnknownKind) => Err(Rejection::UnknownKind),
            Err(DecodeError::Malformed) => Err(Rejection::Malformed),
        }
    }

    fn record_contact(&mut self, header: &Header) {
        let clones = if header.node == self.me.peer.node {
            let is_new_clone = self.sessions.mark_clone(header.node, header.boot);
            let other = self.sessions.of(header.node, header.boot).map(|session| session.peer);
            other.filter(|_| is_new_clone).map(|other| (self.me.peer, other))
        } else {
            None
        };
        let clones = self.sessions.record_contact(header.node, header.boot, self.now).or(clones);
        if let Some((one, other)) = clones {
            self.events.push(Event::Cloned { one, other });
        }
    }

    fn handle_message(&mut self, from: Peer, message: Message<'_>) -> Result<(), Rejection> {
        match message {
            Message::Hello(_) => return Err(Rejection::Malformed),
            Message::HelloReply(reply) if reply.from.peer != from => return Err(Rejection::Malformed),
            Message::HelloReply(reply) => self.receive_hello_reply(&reply),
            Message::Swim(packet) => self.receive_swim(from, packet),
            Message::Items(batch) => self.receive_items(from, &batch),
            Message::Digest(digest) => self.receive_digest(from, digest),
            Message::Members(members) => self.receive_members(members),
            Message::BucketHashes(hashes) => return self.receive_bucket_hashes(from, hashes.0),
            Message::Heads(heads) => self.receive_heads(from, &heads),
            Message::Pull(keys) => self.push(&[from], &keys, false),
            Message::Question(question) => {
                let body = Bytes::copy_from_slice(question.body.0);
                self.events.push(Event::Question { from, id: question.id, body });
            }
            Message::Answer(answer) => {
                let body = Bytes::copy_from_slice(answer.body.0);
                self.events.push(Event::Answer { from, id: answer.id, body });
            }
        }
        Ok(())
    }

    /// Replies to a hello (handshake request). A hello may be a replay, so it changes no membership state, and the
    /// reply goes to the sender's advertised address rather than the packet's source.
    fn receive_hello(&mut self, header: &Header, hello: &Hello) -> Result<(), Rejection> {
        let peer = check_sender(header, hello.from.peer)?;
        if peer.addr == self.me.peer.addr {
            return Err(Rejection::AddressClash);
        }
        let session = self.sessions.accept(header.node, header.boot, header.counter);
        if session == Some(false) {
            return Err(Rejection::Replayed);
        }
        if !self.limiter.allow(self.now, (peer.addr, peer.boot)) {
            return Err(Rejection::Limited);
        }
        let challenge = session.is_none().then(|| self.challenges.for_addr(peer.addr, self.now));
        if challenge.is_some() {
            self.early.record_challenge(header.node, header.boot, self.now);
        }
        self.send_hello_reply(hello.from, Some(hello.challenge), challenge);
        Ok(())
    }

    /// Starts a handshake with the sender of a packet that has no session, or that is addressed to an earlier process
    /// at this address. Such a packet is either a replay or the result of an unnoticed restart, and the handshake shows
    /// which.
    fn challenge_sender(&mut self, header: &Header, source: Option<SocketAddr>) {
        let known = self.sessions.of_node(header.node).map(|session| session.peer.addr);
        let Some(to) = known.or(source) else { return };
        if to != self.me.peer.addr && self.limiter.allow(self.now, (to, header.boot)) {
            self.send_hello(to);
        }
    }
}

/// Checks that the sender named in a message matches the authenticated packet header.
fn check_sender(header: &Header, peer: Peer) -> Result<Peer, Rejection> {
    if (peer.node, peer.boot) == (header.node, header.boot) { Ok(peer) } else { Err(Rejection::Malformed) }
}
