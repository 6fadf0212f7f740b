//! Deploys, boots and operates a Kubernetes control plane.
//!
//! This crate is the released Rust API. It re-exports items of the internal crates `control-plane-runtime` and
//! `control-plane-cli` by name, so that nothing else in them becomes public. A closed type that must grow has a
//! frozen copy here, which converts to the internal one.

pub mod cli;
pub mod cluster;
mod compat;
pub mod local;
pub mod node;

/// Stable reason codes for every wait and failure.
pub mod code {
    pub use control_plane_runtime::code::Code;
}

#[doc(hidden)]
pub use compat::{turn, units};

#[doc(hidden)]
pub use compat::*;
