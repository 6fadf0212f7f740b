//! Simulates several hosts with network namespaces, for the local control plane and for tests.
//!
//! ```no_run
//! use e2d_netns::Network;
//!
//! # fn main() -> Result<(), e2d_netns::NetworkError> {
//! let network = Network::new(3)?;
//! let mut server = network.node(1).command("etcd"); // runs in its own namespace, at 10.77.0.1
//! network.cut(1, 2)?; // drops all packets between the two
//! # Ok(()) }
//! ```
//!
//! The host's interfaces, addresses, routes and firewall rules are never changed. Requires root, `ip` and `nsenter`,
//! and `nft` for partitions.

mod namespace;
mod network;

pub use namespace::{Door, Namespace};
pub use network::Network;

use std::io;

/// Why there is no such machine, or no such cut.
#[derive(Debug, thiserror::Error)]
pub enum NetworkError {
    /// Namespaces are made by root alone.
    #[error("creating network namespaces requires root")]
    NotRoot,
    /// A network has 1 to 100 machines.
    #[error("network size must be between 1 and 100, got {0}")]
    Size(u8),
    /// A program is missing.
    #[error("cannot run `{command}`; check that iproute2, util-linux and nftables are installed")]
    Missing {
        /// The command line.
        command: String,
        /// What the system said.
        source: io::Error,
    },
    /// A program did not do what it was told.
    #[error("`{command}` failed: {said}")]
    Failed {
        /// The command line.
        command: String,
        /// What it said.
        said: String,
    },
    /// A thread cannot get inside.
    #[error("cannot enter the network namespace {name}")]
    Enter {
        /// The namespace.
        name: String,
        /// What the system said.
        source: io::Error,
    },
}
