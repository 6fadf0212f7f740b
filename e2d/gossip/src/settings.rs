//! Engine settings and the foca (SWIM) configuration derived from them.
//!
//! The defaults meet performance goal T3: with three nodes and no packet loss, all nodes detect a failure within 3 s at
//! p95. `examples/detection.rs` measures this; results are in `docs/reference/benchmarks.md`.

use crate::keys::{KeyError, Keyring};
use e2d_core::base::id::{BootId, NodeId};
use std::net::SocketAddr;
use std::num::{NonZeroU8, NonZeroUsize};
use std::time::Duration;

/// The identity, keys and timing of one gossip process.
#[derive(Clone)]
pub struct Settings {
    /// The node ID, which identifies its data directory.
    pub node: NodeId,
    /// Identifies this run of the process. It must be nonzero and new at every start, because reusing it would repeat
    /// nonces.
    pub boot: BootId,
    /// The advertised UDP and TCP address. Must be a specific address and port.
    pub addr: SocketAddr,
    pub keys: Keyring,
    pub timing: Timing,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SettingsError {
    /// On the wire, boot ID 0 means that a packet names no receiver.
    #[error("boot ID 0 is reserved")]
    ZeroBoot,
    /// The advertised address is unspecified or multicast, or has port 0.
    #[error("cannot advertise {0}: peers need a specific address and port")]
    Address(SocketAddr),
    #[error("cannot initialize gossip encryption")]
    Key(#[from] KeyError),
}

/// Failure detection timing. All nodes of a cluster should use the same values.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timing {
    /// The interval between probes. A shorter one detects failures sooner, at about four packets per probe. At least
    /// twice `probe_rtt`; the default is 500 ms.
    pub probe_period: Duration,
    /// How long to wait for an ack before asking other peers to probe indirectly. Set it above the network's p99
    /// round-trip time; the default is 200 ms. The ping is sent three times per `probe_rtt`, until it is acknowledged
    /// or the probe period ends.
    pub probe_rtt: Duration,
    /// How long a suspected peer has to refute, in a cluster of up to ten nodes. Larger clusters scale this by the
    /// logarithm of their size. The default is 1 s.
    pub suspicion: Duration,
}

impl Default for Timing {
    fn default() -> Self {
        Self {
            probe_period: Duration::from_millis(500),
            probe_rtt: Duration::from_millis(200),
            suspicion: Duration::from_secs(1),
        }
    }
}

impl Settings {
    pub(crate) fn check(&self) -> Result<(), SettingsError> {
        if self.boot.0 == 0 {
            return Err(SettingsError::ZeroBoot);
        }
        if self.addr.ip().is_unspecified() || self.addr.ip().is_multicast() || self.addr.port() == 0 {
            return Err(SettingsError::Address(self.addr));
        }
        Ok(())
    }
}

impl Timing {
    /// Adjusts the values to what foca requires: no zeros, and a probe period longer than the round trip.
    pub(crate) fn clamped(self) -> Self {
        let least = Duration::from_millis(3);
        let probe_rtt = self.probe_rtt.max(least);
        let probe_period = self.probe_period.max(probe_rtt * 2);
        Self { probe_period, probe_rtt, suspicion: self.suspicion.max(least) }
    }

    /// Builds foca's configuration for a cluster with `members` peers.
    pub(crate) fn swim(&self, members: usize, max_packet_bytes: NonZeroUsize) -> foca::Config {
        let decades = (members.max(9) as f64 + 1.0).log10();
        let mut config = foca::Config::simple();
        config.probe_period = self.probe_period;
        config.probe_rtt = self.probe_rtt;
        // In a five-node cluster, four indirect probes involve all other nodes.
        config.num_indirect_probes = at_least_one(4);
        // Enough retransmissions to reach every node at 10 % loss. memberlist uses 4 per factor of ten in cluster size.
        config.max_transmissions = NonZeroU8::new((decades * 6.0) as u8).unwrap_or(NonZeroU8::MIN);
        config.suspect_to_down_after = self.suspicion.mul_f64(decades);
        // The engine expires dead peers itself, and retries handshakes with them to heal partitions.
        config.remove_down_after = None;
        config.periodic_announce_to_down_members = None;
        config.max_packet_size = max_packet_bytes;
        config.notify_down_members = true;
        // The engine's anti-entropy finds missed members.
        config.periodic_announce = None;
        // The engine triggers gossip itself, only while there are pending updates.
        config.periodic_gossip = None;
        config
    }
}

fn at_least_one(n: usize) -> NonZeroUsize {
    NonZeroUsize::new(n).unwrap_or(NonZeroUsize::MIN)
}
