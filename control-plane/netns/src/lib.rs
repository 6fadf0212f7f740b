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

pub use namespace::{Namespace, NamespaceHandle};
pub use network::Network;

use std::io;

mod compat;
#[doc(hidden)]
pub use compat::*;

#[derive(Debug, thiserror::Error)]
pub enum NetworkError {
    #[error("creating network namespaces requires root")]
    NotRoot,
    #[error("network size must be between 1 and 100, got {0}")]
    Size(u8),
    /// A command could not be started.
    #[error("cannot run `{command}`; check that iproute2, util-linux and nftables are installed")]
    Missing { command: String, source: io::Error },
    #[error("`{command}` failed: {said}")]
    Failed {
        command: String,
        /// The command's stderr.
        said: String,
    },
    #[error("cannot enter the network namespace {name}")]
    Enter { name: String, source: io::Error },
}
