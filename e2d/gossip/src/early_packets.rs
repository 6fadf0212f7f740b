//! Buffers packets that arrive before their session opens.
//!
//! Replays cannot be detected without a session. The packet that opens one is known to be fresh, so buffered packets
//! with a higher counter are too, and only those are delivered. The buffer is bounded in senders, packets and bytes,
//! and each sweep clears it.

use e2d_core::base::id::{BootId, NodeId};
use e2d_core::base::time::Moment;
use std::collections::BTreeMap;
use std::time::Duration;

/// How long to wait for a handshake's initiator to echo this node's challenge, before starting a new handshake with it.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_millis(200);

const MAX_CHALLENGED: usize = 1024;
const MAX_PROCESSES: usize = 64;
const MAX_PER_PROCESS: usize = 8;
const MAX_BYTES: usize = 256 * 1024;

#[derive(Default)]
pub(crate) struct EarlyPackets {
    payloads: BTreeMap<(NodeId, BootId), BTreeMap<u64, Vec<u8>>>,
    bytes: usize,
    /// When each peer process was last sent a handshake challenge.
    challenged: BTreeMap<(NodeId, BootId), Moment>,
}

impl EarlyPackets {
    pub(crate) fn record_challenge(&mut self, node: NodeId, boot: BootId, now: Moment) {
        if self.challenged.len() < MAX_CHALLENGED {
            self.challenged.insert((node, boot), now);
        }
    }

    /// Returns whether the peer process is still expected to echo a handshake challenge. Starting a new handshake now
    /// would open the session at a later packet counter, and lose the packets that the peer has already sent.
    pub(crate) fn is_about_to_confirm(&self, node: NodeId, boot: BootId, now: Moment) -> bool {
        self.challenged.get(&(node, boot)).is_some_and(|at| now.since(*at) < CONFIRMATION_TIMEOUT)
    }

    /// Buffers a packet's payload until its sender's session opens. Drops it if a buffer limit is reached.
    pub(crate) fn buffer(&mut self, node: NodeId, boot: BootId, counter: u64, payload: Vec<u8>) {
        let count = self.payloads.get(&(node, boot)).map(BTreeMap::len);
        let has_capacity = count.map_or(self.payloads.len() < MAX_PROCESSES, |count| count < MAX_PER_PROCESS);
        if has_capacity && self.bytes + payload.len() <= MAX_BYTES {
            self.bytes += payload.len();
            let replayed = self.payloads.entry((node, boot)).or_default().insert(counter, payload);
            self.bytes -= replayed.as_ref().map_or(0, Vec::len);
        }
    }

    /// Removes a peer process's buffered payloads. Returns, in order, those sent after the packet that opened its
    /// session, whose counter is `opener`.
    pub(crate) fn take(&mut self, node: NodeId, boot: BootId, opener: u64) -> BTreeMap<u64, Vec<u8>> {
        let mut payloads = self.payloads.remove(&(node, boot)).unwrap_or_default();
        self.bytes -= payloads.values().map(Vec::len).sum::<usize>();
        payloads.retain(|counter, _| *counter > opener);
        payloads
    }

    pub(crate) fn clear(&mut self) {
        self.payloads.clear();
        self.challenged.clear();
        self.bytes = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_packets_after_the_session_opener_are_delivered_in_order() {
        let mut early = EarlyPackets::default();
        let (node, boot) = (NodeId(1), BootId(2));
        for counter in [9, 4, 7, 5] {
            early.buffer(node, boot, counter, vec![counter as u8]);
        }
        early.buffer(node, BootId(3), 8, vec![8]);
        assert_eq!(early.take(node, boot, 5).into_iter().collect::<Vec<_>>(), [(7, vec![7]), (9, vec![9])]);
        assert_eq!(early.take(node, boot, 0).len(), 0);
        assert_eq!(early.bytes, 1);
    }

    #[test]
    fn replayed_packet_does_not_fill_the_buffer() {
        let mut early = EarlyPackets::default();
        for _ in 0..MAX_BYTES / 1024 {
            early.buffer(NodeId(1), BootId(1), 7, vec![0; 1024]);
        }
        early.buffer(NodeId(2), BootId(1), 7, vec![0]);
        assert_eq!(early.take(NodeId(2), BootId(1), 0).len(), 1);
        assert_eq!(early.bytes, 1024);
    }

    #[test]
    fn early_packet_buffer_is_bounded() {
        let mut early = EarlyPackets::default();
        for n in 0..10_000 {
            early.buffer(NodeId(n % 500), BootId(1), n, vec![0; 1_000]);
        }
        assert!(early.bytes <= MAX_BYTES && early.payloads.len() <= MAX_PROCESSES);
        assert!(early.payloads.values().all(|payloads| payloads.len() <= MAX_PER_PROCESS));
        early.clear();
        assert_eq!(early.bytes, 0);
    }
}
