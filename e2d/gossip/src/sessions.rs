//! Sessions: proof that a peer is live, and replay protection.
//!
//! A session opens only when a recent challenge is echoed from the address that the peer claims. Within it, a sliding
//! window rejects duplicates. A replayed packet thus fails in every case: a restarted receiver has another boot ID, a
//! running one has seen the counter, and after the session expires the challenge is stale. No remote clock is
//! involved. An on-path attacker can still delay a packet and deliver it once.

use crate::identity::Peer;
use crate::window::Window;
use crate::wire::Challenge;
use aws_lc_rs::hmac;
use e2d_core::base::id::{BootId, NodeId};
use e2d_core::base::time::Moment;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// Allows two processes, an old one and its replacement, for each node that the item store can hold.
const MAX_SESSIONS: usize = 2 * crate::items::MAX_ORIGINS;

/// A challenge is valid for at least this long, and at most twice as long.
const CHALLENGE_LIFETIME: Duration = Duration::from_secs(5);

/// The session of a process that is not in the peer table expires after this long without a packet.
const IDLE_TIMEOUT: Duration = Duration::from_mins(10);

/// Packets of a node's old process may arrive this late without being taken as evidence of a clone.
const CLONE_MARGIN: Duration = Duration::from_secs(1);

/// Creates and verifies handshake challenges. Only a process that recently received one at its address can echo it.
pub(crate) struct Challenges(hmac::Key);

impl Challenges {
    pub(crate) fn new(secret: [u8; 32]) -> Self {
        Self(hmac::Key::new(hmac::HMAC_SHA256, &secret))
    }

    pub(crate) fn for_addr(&self, addr: SocketAddr, now: Moment) -> Challenge {
        Challenge { number: self.number(addr, Self::period(now)), addr }
    }

    /// Returns whether `echo` is a challenge that was sent to its address within the last 5 to 10 s.
    pub(crate) fn is_fresh(&self, echo: Challenge, now: Moment) -> bool {
        let period = Self::period(now);
        let recent = [Some(period), period.checked_sub(1)];
        recent.into_iter().flatten().any(|period| self.number(echo.addr, period) == echo.number)
    }

    fn period(now: Moment) -> u64 {
        now.since(Moment::default()).as_secs() / CHALLENGE_LIFETIME.as_secs()
    }

    fn number(&self, addr: SocketAddr, period: u64) -> u64 {
        let mut text = hmac::Context::with_key(&self.0);
        match addr.ip() {
            IpAddr::V4(ip) => text.update(&ip.octets()),
            IpAddr::V6(ip) => text.update(&ip.octets()),
        }
        text.update(&addr.port().to_be_bytes());
        text.update(&period.to_be_bytes());
        let tag = text.sign();
        tag.as_ref().iter().take(8).fold(0, |number, byte| number << 8 | u64::from(*byte))
    }
}

/// The replay window and last contact time of one peer process that has completed a handshake.
pub(crate) struct Session {
    pub(crate) peer: Peer,
    window: Window,
    opened: Moment,
    /// When the last authentic, non-replayed packet addressed to this process arrived.
    pub(crate) heard: Moment,
    is_known_clone: bool,
}

type Process = (NodeId, BootId);

#[derive(Default)]
pub(crate) struct Sessions {
    sessions: BTreeMap<Process, Session>,
    /// The process that most recently opened a session from each address.
    at: BTreeMap<SocketAddr, Process>,
}

impl Sessions {
    /// Opens a session at the counter of a packet that is known to be fresh. Returns `false` if the table is full.
    pub(crate) fn open(&mut self, peer: Peer, counter: u64, now: Moment) -> bool {
        if self.sessions.len() >= MAX_SESSIONS && !self.evict(now) {
            return false;
        }
        let process = (peer.node, peer.boot);
        let window = Window::opened_by(counter);
        self.sessions.insert(process, Session { peer, window, opened: now, heard: now, is_known_clone: false });
        self.at.insert(peer.addr, process);
        true
    }

    pub(crate) fn of(&self, node: NodeId, boot: BootId) -> Option<&Session> {
        self.sessions.get(&(node, boot))
    }

    /// Returns the session that was most recently opened from an address.
    pub(crate) fn at(&self, addr: SocketAddr) -> Option<&Session> {
        self.sessions.get(self.at.get(&addr)?)
    }

    /// Returns any session of a node. Its address is used to challenge an unknown process of that node.
    pub(crate) fn of_node(&self, node: NodeId) -> Option<&Session> {
        self.processes(node).next().map(|(_, session)| session)
    }

    /// Checks and records `counter` in the anti-replay window. Returns whether it is new, or `None` without a session.
    pub(crate) fn accept(&mut self, node: NodeId, boot: BootId, counter: u64) -> Option<bool> {
        self.sessions.get_mut(&(node, boot)).map(|session| session.window.accept(counter))
    }

    /// Records a packet from a process. If another process with the same node ID has also sent packets while both were
    /// up, they are clones. Returns each such pair only once.
    pub(crate) fn record_contact(&mut self, node: NodeId, boot: BootId, now: Moment) -> Option<(Peer, Peer)> {
        let session = self.sessions.get_mut(&(node, boot))?;
        session.heard = now;
        let (peer, opened) = (session.peer, session.opened);
        let rival = self.processes(node).map(|(_, session)| session).find(|other| {
            let both_up = opened.max(other.opened) + CLONE_MARGIN;
            other.peer.addr != peer.addr && now >= both_up && other.heard >= both_up && !other.is_known_clone
        })?;
        let rival = rival.peer;
        for boot in [boot, rival.boot] {
            if let Some(session) = self.sessions.get_mut(&(node, boot)) {
                session.is_known_clone = true;
            }
        }
        Some((rival, peer))
    }

    /// Marks a process as an already reported clone. Returns `false` if it was marked before.
    pub(crate) fn mark_clone(&mut self, node: NodeId, boot: BootId) -> bool {
        let session = self.sessions.get_mut(&(node, boot));
        session.is_some_and(|session| !std::mem::replace(&mut session.is_known_clone, true))
    }

    /// Removes idle sessions, except those for which `is_peer` returns `true`.
    pub(crate) fn expire(&mut self, now: Moment, is_peer: impl Fn(&Peer) -> bool) {
        self.sessions.retain(|_, session| now.since(session.heard) < IDLE_TIMEOUT || is_peer(&session.peer));
        self.at.retain(|_, process| self.sessions.contains_key(process));
    }

    /// Removes the longest-idle session, but only if its challenges have expired, so that a replay cannot reopen it.
    fn evict(&mut self, now: Moment) -> bool {
        let Some((process, heard)) = self.sessions.iter().map(|(p, s)| (*p, s.heard)).min_by_key(|(_, heard)| *heard)
        else {
            return false;
        };
        let is_safe = now.since(heard) > CHALLENGE_LIFETIME * 2;
        if is_safe {
            self.sessions.remove(&process);
            self.at.retain(|_, at| *at != process);
        }
        is_safe
    }

    fn processes(&self, node: NodeId) -> impl Iterator<Item = (&Process, &Session)> {
        self.sessions.range((node, BootId(0))..=(node, BootId(u64::MAX)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(node: u64, boot: u64, port: u16) -> Peer {
        Peer { node: NodeId(node), boot: BootId(boot), addr: SocketAddr::from(([10, 0, 0, 1], port)) }
    }

    #[test]
    fn challenge_is_valid_for_five_to_ten_seconds_at_one_address() {
        let challenges = Challenges::new([7; 32]);
        let addr = peer(1, 1, 1).addr;
        let sent = Moment(14_999_999);
        let echo = challenges.for_addr(addr, sent);
        assert!(challenges.is_fresh(echo, sent + Duration::from_secs(5)));
        assert!(!challenges.is_fresh(echo, sent + Duration::from_secs(10)));
        assert!(!challenges.is_fresh(Challenge { addr: peer(1, 1, 2).addr, ..echo }, sent));
        assert!(!Challenges::new([8; 32]).is_fresh(echo, sent));
    }

    #[test]
    fn only_concurrent_processes_of_a_node_are_reported_as_clones() {
        let mut sessions = Sessions::default();
        let (old, new) = (peer(1, 1, 1), peer(1, 2, 2));
        assert!(sessions.open(old, 1, Moment(0)));
        assert!(sessions.open(new, 1, Moment(60_000_000)));
        assert_eq!(
            sessions.record_contact(old.node, old.boot, Moment(60_500_000)),
            None,
            "late packets of the old process do not indicate a clone"
        );
        assert_eq!(sessions.record_contact(new.node, new.boot, Moment(70_000_000)), None);
        assert_eq!(sessions.record_contact(old.node, old.boot, Moment(71_000_000)), Some((new, old)));
        assert_eq!(
            sessions.record_contact(new.node, new.boot, Moment(72_000_000)),
            None,
            "clones are reported only once"
        );
    }

    #[test]
    fn full_table_evicts_only_sessions_that_a_replay_cannot_reopen() {
        let mut sessions = Sessions::default();
        for node in 0..MAX_SESSIONS as u64 {
            assert!(sessions.open(peer(node, 1, 1), 1, Moment(node)));
        }
        let now = Moment(10_000_000);
        assert!(!sessions.open(peer(1 << 40, 1, 1), 1, now));
        assert!(sessions.open(peer(1 << 40, 1, 1), 1, now + Duration::from_secs(1)));
        assert!(sessions.of(NodeId(0), BootId(1)).is_none());
        assert!(sessions.of(NodeId(1), BootId(1)).is_some());
    }
}
