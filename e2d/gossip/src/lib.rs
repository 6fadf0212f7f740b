//! SWIM gossip: a deterministic engine built on foca, and its UDP and TCP transport.
//!
//! [`Engine`] implements membership ([SWIM]), per-node items with anti-entropy, requests and responses, and packet
//! encryption. It has no I/O, clock or ambient randomness, so the same inputs give identical outputs. [`Gossip`] adds
//! sockets and a clock.
//!
//! A node without the key can neither read nor change state. Replayed packets have no effect, even after a restart.
//! Stale updates never override newer ones, and all tables are bounded. Suspected and unreachable peers are reported
//! but never acted on (S12), and payloads are opaque.
//!
//! [SWIM]: https://www.cs.cornell.edu/projects/Quicksilver/public_pdfs/SWIM.pdf

mod connection_limit;
mod contacts;
mod counters;
mod early_packets;
mod engine;
mod event;
mod fnv;
mod identity;
mod items;
mod keys;
mod limiter;
mod outbox;
mod packet;
mod peers;
mod sessions;
mod settings;
mod timers;
mod transport;
mod window;
mod wire;

pub use connection_limit::{ConnectionLimiter, ConnectionPermit};
pub use counters::{Counters, Rejection};
pub use engine::Engine;
pub use event::{Event, Input, Output, Refusal, Send, Via};
pub use identity::Peer;
pub use items::{Item, MAX_ITEM_BYTES, MAX_ORIGINS, MAX_TOPICS};
pub use keys::{KeyError, KeyMatch, Keyring, MasterSecret};
pub use packet::{MAX_DATAGRAM_BYTES, MAX_FRAME_BYTES};
pub use peers::{PeerStatus, State};
pub use settings::{Settings, SettingsError, Timing};
pub use transport::{
    AskError, Gossip, IncomingRequest, PublishError, StartError, TransportCounters, TransportSettings, View,
};

mod compat;
#[doc(hidden)]
pub use compat::*;

/// Entry points for fuzz targets only.
#[doc(hidden)]
pub mod fuzz {
    use crate::wire::Message;

    /// Decodes a packet's payload and encodes it again. Returns `None` if it is invalid.
    #[must_use]
    pub fn payload(bytes: &[u8]) -> Option<Vec<u8>> {
        Message::decode(bytes).ok().map(|message| message.encode())
    }
}
