//! A whole control plane on this machine: the files of [`crate::boot`] under a folder for each controller, the real programs, and a supervisor that
//! plays systemd and the cloud.
//!
//! One process, [`tend`], looks after everything. It is told what to do by files in the folder ([`place`]) and tells there how things are, so that
//! every verb is a file written or read, and nothing is lost when either side ends. Three controllers stand in network namespaces; one stands on this
//! machine's own address and takes no root.

pub mod commands;
mod machine;
pub mod place;
mod proxy;
pub(crate) mod session;
pub mod supervisor;
mod unit;

#[doc(hidden)]
pub use crate::compat::{tend, verbs};
