//! Queues outgoing payloads until the handshake with their address completes.
//!
//! The queue is bounded in addresses, payloads per address, bytes and time. Overflow is dropped, like a lost
//! datagram.

use crate::identity::Peer;
use e2d_core::base::id::BootId;
use e2d_core::base::time::Moment;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

const MAX_ADDRESSES: usize = 512;
const MAX_PER_ADDRESS: usize = 16;
const MAX_BYTES: usize = 1024 * 1024;
const QUEUE_TIMEOUT: Duration = Duration::from_secs(2);

struct QueuedPayload {
    /// The intended receiver, or `None` for whichever process is at the address.
    boot: Option<BootId>,
    payload: Vec<u8>,
    expires_at: Moment,
}

#[derive(Default)]
pub(crate) struct Outbox {
    queues: BTreeMap<SocketAddr, Vec<QueuedPayload>>,
    bytes: usize,
}

impl Outbox {
    /// Queues a payload. Returns `false` if a limit is reached.
    pub(crate) fn push(&mut self, to: SocketAddr, boot: Option<BootId>, payload: Vec<u8>, now: Moment) -> bool {
        let count = self.queues.get(&to).map(Vec::len);
        let has_capacity = count.map_or(self.queues.len() < MAX_ADDRESSES, |count| count < MAX_PER_ADDRESS);
        if !has_capacity || self.bytes + payload.len() > MAX_BYTES {
            return false;
        }
        self.bytes += payload.len();
        self.queues.entry(to).or_default().push(QueuedPayload { boot, payload, expires_at: now + QUEUE_TIMEOUT });
        true
    }

    /// Removes and returns the payloads queued for this process. Those for another process at its address are dropped.
    pub(crate) fn take(&mut self, peer: Peer, now: Moment) -> Vec<Vec<u8>> {
        let queue = self.queues.remove(&peer.addr).unwrap_or_default();
        self.bytes -= queue.iter().map(|queued| queued.payload.len()).sum::<usize>();
        let is_for_peer =
            |queued: &QueuedPayload| queued.expires_at > now && queued.boot.is_none_or(|boot| boot == peer.boot);
        queue.into_iter().filter(is_for_peer).map(|queued| queued.payload).collect()
    }

    /// Moves the payloads queued for an alias to the address that it resolves to.
    pub(crate) fn redirect(&mut self, from: SocketAddr, to: SocketAddr) {
        if let Some(queue) = self.queues.remove(&from) {
            self.queues.entry(to).or_default().extend(queue);
        }
    }

    pub(crate) fn has_pending(&self, addr: SocketAddr, now: Moment) -> bool {
        self.queues.get(&addr).is_some_and(|queue| queue.iter().any(|queued| queued.expires_at > now))
    }

    pub(crate) fn expire(&mut self, now: Moment) {
        for queue in self.queues.values_mut() {
            queue.retain(|queued| queued.expires_at > now);
        }
        self.queues.retain(|_, queue| !queue.is_empty());
        self.bytes = self.queues.values().flatten().map(|queued| queued.payload.len()).sum();
    }
}
