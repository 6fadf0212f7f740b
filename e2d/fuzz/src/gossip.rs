//! Fuzz targets for network input.

use crate::ensure;
use bytes::Bytes;
use e2d_core::base::id::{BootId, NodeId};
use e2d_core::base::time::Moment;
use e2d_gossip::{Engine, Input, Keyring, MAX_DATAGRAM_BYTES, MAX_FRAME_BYTES, Settings, Timing};
use std::net::SocketAddr;

/// Feeds unauthenticated bytes to the gossip engine as a datagram and as a stream frame. The sender must not become a
/// peer, and no response may exceed the frame limit.
pub(crate) fn packet(bytes: &[u8]) {
    let settings = |keys| Settings {
        node: NodeId(1),
        boot: BootId(1),
        addr: SocketAddr::from(([10, 0, 0, 1], 7980)),
        keys,
        timing: Timing::default(),
    };
    let Ok(keys) = Keyring::insecure() else { return };
    let Ok(mut engine) = Engine::new(settings(keys), Moment::default(), 7) else { return };
    let from = SocketAddr::from(([10, 0, 0, 2], 7980));
    let truncate = |limit: usize| Bytes::copy_from_slice(bytes.get(..limit + 1).unwrap_or(bytes));
    for input in [
        Input::Datagram { from, bytes: truncate(MAX_DATAGRAM_BYTES) },
        Input::Stream { bytes: truncate(MAX_FRAME_BYTES) },
        Input::Tick,
    ] {
        let output = engine.handle(Moment::default(), input);
        ensure(output.sends.iter().all(|send| send.bytes.len() <= MAX_FRAME_BYTES), "response exceeds the frame limit");
    }
    ensure(engine.peers().next().is_none(), "unauthenticated sender became a peer");
    ensure(engine.items().next().is_none(), "item from an unauthenticated sender was accepted");
}

/// Checks that the decrypted payload of an authenticated packet round-trips.
pub(crate) fn payload(bytes: &[u8]) {
    let Some(written) = e2d_gossip::fuzz::payload(bytes) else { return };
    ensure(e2d_gossip::fuzz::payload(&written).as_ref() == Some(&written), "payload does not round-trip");
}
