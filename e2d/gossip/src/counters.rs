//! Engine counters, for metrics and to account for everything that is dropped.

use std::fmt;

/// Why a packet, or part of one, was dropped. A drop changes nothing but its counter.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Rejection {
    /// The packet is too short to hold a header, an authentication tag and one payload byte.
    Truncated,
    /// The packet is larger than a datagram or TCP frame may be.
    Oversized,
    /// The packet has an unsupported wire format version.
    Version,
    /// Encrypted with a key that is not in the keyring. The sender is not in this cluster, or a key rotation skipped a
    /// step.
    UnknownKey,
    /// The key ID is known, but authentication failed.
    Forged,
    /// The packet was sent by this process itself.
    Own,
    /// The header has no receiver boot ID. Only a hello, the first handshake message, may omit it.
    Unbound,
    /// Addressed to another boot ID. The packet is late or replayed, or the sender has not noticed a restart.
    OtherBoot,
    /// The sender has not completed a handshake with this process.
    NoSession,
    /// The packet is a duplicate, or older than the anti-replay window.
    Replayed,
    /// A handshake reply that does not echo a challenge that this process sent recently.
    Stale,
    /// A handshake reply from a process that advertises an address other than the one contacted. The handshake is
    /// retried at the advertised address.
    Alias,
    /// A hello (handshake request) that exceeded its sender's rate limit.
    Limited,
    /// A message kind from a newer release.
    UnknownKind,
    /// Authentic, but the payload cannot be parsed or contradicts the header.
    Malformed,
    /// A table or queue is at its limit.
    Full,
    /// Another process advertises this node's address.
    AddressClash,
    /// foca, the SWIM library, returned an error.
    Swim,
}

impl Rejection {
    /// All variants, in the order of their metric labels.
    pub const ALL: [Self; 18] = [
        Self::Truncated,
        Self::Oversized,
        Self::Version,
        Self::UnknownKey,
        Self::Forged,
        Self::Own,
        Self::Unbound,
        Self::OtherBoot,
        Self::NoSession,
        Self::Replayed,
        Self::Stale,
        Self::Alias,
        Self::Limited,
        Self::UnknownKind,
        Self::Malformed,
        Self::Full,
        Self::AddressClash,
        Self::Swim,
    ];

    /// Returns a stable label for metrics and logs.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Truncated => "truncated",
            Self::Oversized => "oversized",
            Self::Version => "version",
            Self::UnknownKey => "unknown_key",
            Self::Forged => "forged",
            Self::Own => "own",
            Self::Unbound => "unbound",
            Self::OtherBoot => "other_boot",
            Self::NoSession => "no_session",
            Self::Replayed => "replayed",
            Self::Stale => "stale",
            Self::Alias => "alias",
            Self::Limited => "limited",
            Self::UnknownKind => "unknown_kind",
            Self::Malformed => "malformed",
            Self::Full => "full",
            Self::AddressClash => "address_clash",
            Self::Swim => "swim",
        }
    }
}

impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.label())
    }
}

/// Gossip traffic and failure detection totals since the engine was created.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Counters {
    /// Datagrams and frames received, including rejected ones.
    pub packets_in: u64,
    pub bytes_in: u64,
    /// Datagrams and frames sent.
    pub packets_out: u64,
    pub bytes_out: u64,
    /// The number of times that a peer was suspected, by this node or another.
    pub suspicions: u64,
    /// Suspicions that the peer refuted.
    pub false_suspicions: u64,
    /// Peers that were marked down and then returned as the same process, for example after a partition or a freeze.
    pub false_deaths: u64,
    /// How often this process raised its bump (generation number) after being marked down or superseded.
    pub renewals: u64,
    /// The number of times that this process detected that it had been frozen.
    pub freezes: u64,
    rejected: [u64; Rejection::ALL.len()],
}

impl Counters {
    /// Returns how many packets were dropped for this reason.
    #[must_use]
    pub fn rejected(&self, reason: Rejection) -> u64 {
        self.rejected[reason as usize]
    }

    /// Returns how many packets were dropped for any reason.
    #[must_use]
    pub fn rejected_total(&self) -> u64 {
        self.rejected.iter().sum()
    }

    pub(crate) fn reject(&mut self, reason: Rejection) {
        self.rejected[reason as usize] += 1;
    }
}
