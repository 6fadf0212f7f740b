//! Engine inputs and outputs.

use crate::identity::Peer;
use crate::keys::Keyring;
use bytes::Bytes;
use e2d_core::base::id::{BootId, NodeId};
use e2d_core::base::time::Moment;
use std::net::SocketAddr;

#[derive(Clone)]
pub enum Input {
    /// Fires due timers. Send this at [`Output::wake_at`]; it is harmless at any other time.
    Tick,
    /// A received UDP datagram.
    Datagram {
        /// The source address. It is unauthenticated, and used only as a hint.
        from: SocketAddr,
        /// The whole datagram. An oversized one may be truncated to one byte over the limit.
        bytes: Bytes,
    },
    /// A frame received over TCP.
    Stream {
        /// The frame without its length prefix.
        bytes: Bytes,
    },
    /// Replaces the seed addresses. Each is retried indefinitely until it is a live peer. At most 256 are used, and
    /// this node's own address may be among them.
    Seeds(Vec<SocketAddr>),
    /// Publishes this node's item on a topic, replacing the previous one.
    Publish {
        /// A node can use at most [`crate::MAX_TOPICS`] different topics.
        topic: u8,
        /// At most [`crate::MAX_ITEM_BYTES`].
        body: Bytes,
    },
    /// Sends a request to the process at an address, which need not be a live peer. It may be lost, so the caller must
    /// retry.
    Ask {
        to: SocketAddr,
        /// The request ID, which the response echoes.
        id: u64,
        /// At most [`crate::MAX_ITEM_BYTES`].
        body: Bytes,
    },
    /// Sends a response. It may be lost, so the caller must respond again to a repeated request.
    Answer {
        to: Peer,
        /// The ID of the request that this responds to.
        id: u64,
        /// At most [`crate::MAX_ITEM_BYTES`].
        body: Bytes,
    },
    /// Replaces the gossip encryption keys.
    Keys(Keyring),
    /// Announces that this node is leaving. The engine then sends and receives nothing.
    Leave,
}

/// The result of one input: packets to send in order, events, and the time of the next tick.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Output {
    /// Packets to send. Losing one is safe.
    pub sends: Vec<Send>,
    pub events: Vec<Event>,
    /// When the next [`Input::Tick`] is due; none after [`Input::Leave`].
    pub wake_at: Option<Moment>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Send {
    pub to: SocketAddr,
    /// The encrypted packet.
    pub bytes: Bytes,
    pub via: Via,
}

/// Whether a packet is sent over UDP or TCP. Both use the same port.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Via {
    /// UDP.
    Datagram,
    /// TCP, for packets that are too large for a datagram.
    Stream,
}

/// A notification for the caller. Changes to peers and items are also visible in the engine's state, so a caller may
/// drop those events and poll instead.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// A peer joined or recovered.
    Up(Peer),
    /// A peer is down: it left, or did not refute a suspicion in time.
    Down(Peer),
    /// A new process has taken over a peer's address. It is a restart if the node ID is the same, and a replacement
    /// otherwise. [`Event::Up`] follows if the new process is alive.
    Replaced {
        /// The previous process, which is permanently gone.
        old: Peer,
        new: Peer,
    },
    /// Two processes with the same node ID are running at the same time, which indicates a cloned machine. One of them
    /// may be this process.
    Cloned {
        /// The process that has been known longer.
        one: Peer,
        other: Peer,
    },
    /// A node published a new item, or an item that had only been relayed has now arrived directly from its publisher.
    Item {
        /// The publishing node.
        origin: NodeId,
        /// The publishing process.
        boot: BootId,
        topic: u8,
        /// The item's sequence number within that process.
        counter: u64,
        body: Bytes,
        /// Whether the item came from its origin rather than through another peer.
        direct: bool,
    },
    /// All items of a process were dropped, because it was superseded or has been down for too long.
    ItemsEnded { origin: NodeId, boot: BootId },
    /// A request from a peer.
    Question {
        /// The requester. The packet cannot be a replay from before this process started.
        from: Peer,
        /// The request ID, to be echoed in the response.
        id: u64,
        body: Bytes,
    },
    /// A response from a peer.
    Answer {
        from: Peer,
        /// The request ID. The caller must check that it sent this request.
        id: u64,
        body: Bytes,
    },
    /// The engine rejected one of the caller's inputs.
    Refused(Refusal),
}

/// Why the engine rejected one of the caller's inputs. Nothing was changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("gossip payload of {bytes} bytes exceeds the limit of 65536")]
    TooLong { bytes: usize },
    #[error("cannot add topic {topic}: the limit is 8 topics")]
    TooManyTopics { topic: u8 },
    /// The new keyring cannot encrypt. The old one remains in use.
    #[error("invalid gossip keys")]
    Keys,
    #[error("this node has left gossip")]
    Left,
}
