//! The packet format: a plaintext header and an encrypted, authenticated payload.
//!
//! ```text
//! version 1 | key id 4 | sender node 8 | sender boot 8 | receiver boot 8, 0: unbound | counter 8 | sealed | tag 16
//! ```
//!
//! Integers are big-endian. Encryption is AES-256-GCM with the sending process's key, the counter as nonce and the
//! header as associated data. One counter, starting at 1, covers all keys, receivers and transports of a process, so
//! nonces never repeat. Sessions handle replay detection.

use crate::counters::Rejection;
use crate::keys::{KeyError, KeyId, Keyring};
use aws_lc_rs::aead::{Aad, LessSafeKey, Nonce};
use e2d_core::base::id::{BootId, NodeId};

/// The maximum datagram size. With IP and UDP headers, it fits the minimum IPv6 MTU of 1280 (RFC 8200).
pub const MAX_DATAGRAM_BYTES: usize = 1200;

/// The maximum TCP frame size: a 64 KiB body plus overhead.
pub const MAX_FRAME_BYTES: usize = 66 * 1024;

pub(crate) const MAX_DATAGRAM_PAYLOAD: usize = MAX_DATAGRAM_BYTES - OVERHEAD;

pub(crate) const MAX_FRAME_PAYLOAD: usize = MAX_FRAME_BYTES - OVERHEAD;

const VERSION: u8 = 1;
const HEADER_LEN: usize = 37;
const TAG_LEN: usize = 16;
const OVERHEAD: usize = HEADER_LEN + TAG_LEN;

/// The plaintext header. It must not be trusted until the packet has been authenticated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Header {
    pub(crate) key: KeyId,
    pub(crate) node: NodeId,
    pub(crate) boot: BootId,
    /// The boot ID of the receiving process. `None` in the first handshake message, whose receiver is not known yet.
    pub(crate) to: Option<BootId>,
    pub(crate) counter: u64,
}

impl Header {
    /// Parses the header, and rejects a packet longer than `limit` bytes.
    pub(crate) fn parse(packet: &[u8], limit: usize) -> Result<Self, Rejection> {
        match packet.first() {
            _ if packet.len() > limit => return Err(Rejection::Oversized),
            _ if packet.len() <= OVERHEAD => return Err(Rejection::Truncated),
            Some(&VERSION) => {}
            _ => return Err(Rejection::Version),
        }
        let number =
            |at: usize| packet.get(at..at + 8).and_then(|bytes| Some(u64::from_be_bytes(bytes.try_into().ok()?)));
        let parsed = || {
            Some(Self {
                key: packet.get(1..5)?.try_into().ok()?,
                node: NodeId(number(5)?),
                boot: BootId(number(13)?),
                to: Some(BootId(number(21)?)).filter(|boot| boot.0 != 0),
                counter: number(29)?,
            })
        };
        parsed().ok_or(Rejection::Truncated)
    }

    pub(crate) fn bytes(&self) -> [u8; HEADER_LEN] {
        let mut out = [0; HEADER_LEN];
        out[0] = VERSION;
        out[1..5].copy_from_slice(&self.key);
        out[5..13].copy_from_slice(&self.node.0.to_be_bytes());
        out[13..21].copy_from_slice(&self.boot.0.to_be_bytes());
        out[21..29].copy_from_slice(&self.to.map_or(0, |boot| boot.0).to_be_bytes());
        out[29..37].copy_from_slice(&self.counter.to_be_bytes());
        out
    }

    fn nonce(&self) -> Nonce {
        let mut nonce = [0; 12];
        nonce[4..].copy_from_slice(&self.counter.to_be_bytes());
        Nonce::assume_unique_for_key(nonce)
    }
}

/// Authenticates and decrypts a packet, and returns its payload.
pub(crate) fn open(ring: &Keyring, header: &Header, packet: &[u8]) -> Result<Vec<u8>, Rejection> {
    if !ring.contains(header.key) {
        return Err(Rejection::UnknownKey);
    }
    let (_, sealed) = packet.split_at_checked(HEADER_LEN).ok_or(Rejection::Truncated)?;
    let text_len = sealed.len().checked_sub(TAG_LEN).ok_or(Rejection::Truncated)?;
    let (text, tag) = sealed.split_at(text_len);
    let mut payload = vec![0; text_len];
    for key in ring.opening_keys(header.key, header.node, header.boot) {
        let aad = Aad::from(header.bytes());
        if key.open_separate_gather(header.nonce(), aad, text, tag, &mut payload).is_ok() {
            return Ok(payload);
        }
    }
    Err(Rejection::Forged)
}

/// Encrypts the packets of one sending process.
pub(crate) struct Sealer {
    id: KeyId,
    key: LessSafeKey,
    node: NodeId,
    boot: BootId,
    counter: u64,
}

impl Sealer {
    pub(crate) fn new(ring: &Keyring, node: NodeId, boot: BootId) -> Result<Self, KeyError> {
        let (id, key) = ring.sealing_key(node, boot).ok_or(KeyError::Derivation)?;
        Ok(Self { id, key, node, boot, counter: 0 })
    }

    /// Switches to the keyring's first key. The counter is not reset.
    pub(crate) fn rekey(&mut self, ring: &Keyring) -> Result<(), KeyError> {
        (self.id, self.key) = ring.sealing_key(self.node, self.boot).ok_or(KeyError::Derivation)?;
        Ok(())
    }

    /// Encrypts a payload for the process `to`, or for any receiver if that is `None`. Returns `None` after 2^64
    /// packets.
    pub(crate) fn seal(&mut self, to: Option<BootId>, payload: &[u8]) -> Option<Vec<u8>> {
        self.counter = self.counter.checked_add(1)?;
        let header = Header { key: self.id, node: self.node, boot: self.boot, to, counter: self.counter };
        let aad = header.bytes();
        let mut packet = Vec::with_capacity(OVERHEAD + payload.len());
        packet.extend_from_slice(&aad);
        packet.extend_from_slice(payload);
        let (_, text) = packet.split_at_mut_checked(HEADER_LEN)?;
        let tag = self.key.seal_in_place_separate_tag(header.nonce(), Aad::from(aad), text).ok()?;
        packet.extend_from_slice(tag.as_ref());
        Some(packet)
    }
}
