//! A development control plane on one machine: the real components, configured by [`crate::boot`] in one directory per
//! controller.
//!
//! The [`supervisor`] process stands in for systemd and the cloud. [`commands`] talk to it through files in the state
//! directory ([`place`]), so no request is lost if either side exits. Three controllers run in network namespaces; a
//! single one uses the host's address and does not need root.

pub mod commands;
mod crash;
mod machine;
pub mod place;
mod proxy;
pub(crate) mod session;
pub mod supervisor;
mod unit;

#[doc(hidden)]
pub use crate::compat::{tend, verbs};
