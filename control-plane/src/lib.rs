//! Turns machines into the controllers of a Kubernetes cluster.
//!
//! | module | it |
//! |---|---|
//! | [`cluster`] | reads the cluster file, in which an operator says all that there is to say |
//! | [`machine`] | who a controller is |
//! | [`controller`] | makes of both, purely, the certificates, files and programs of one controller |
//! | [`boot`] | brings a machine to what that says |
//! | [`units`] | runs its programs under systemd |
//! | [`turn`] | never restarts those of two controllers at once |
//! | [`registration`] | tells the cluster of it |
//! | [`local`] | a whole control plane on this machine |
//! | [`probe`] | whether a program is ready |
//! | [`tree`], [`service`] | a file and a program as data |

pub mod boot;
pub mod cli;
pub mod cluster;
mod compat;
pub mod controller;
pub mod local;
pub mod machine;
pub mod probe;
pub mod registration;
pub mod restart;
pub mod service;
pub mod systemd;
pub mod tree;

#[doc(hidden)]
pub use compat::{turn, units};
