//! A development control plane on one machine: the real components, configured by [`crate::node::boot`] in one directory per
//! controller.
//!
//! The [`supervisor`] process stands in for systemd and the cloud. [`commands`] talk to it through files in the state
//! directory ([`state_dir`]), so no request is lost if either side exits. Three controllers run in network namespaces; a
//! single one uses the host's address and does not need root.

pub mod commands;
mod crash;
mod machine;
mod proxy;
pub mod session;
pub mod state_dir;
pub mod supervisor;
mod unit;
