//! Configures machines as Kubernetes control plane nodes (controllers).
//!
//! | module | role |
//! |---|---|
//! | [`cluster`], [`machine`] | inputs: the cluster file and the machine's identity |
//! | [`controller`] | desired state: certificates, files and components, as a pure function of the inputs |
//! | [`boot`] | observes the machine, plans typed changes and applies them |
//! | [`restart`] | limits restarts to one controller at a time |
//! | [`tree`], [`systemd`], [`registration`], [`probe`] | IO: files, units, the Kubernetes API, readiness checks |
//! | [`service`] | a component as data |
//! | [`local`] | a development control plane on one machine |
//! | [`cli`], [`code`] | the command line and its reason codes |

pub mod boot;
pub mod cli;
pub mod cluster;
pub mod code;
mod compat;
pub mod controller;
mod error;
pub mod local;
pub mod machine;
pub mod probe;
mod progress;
pub mod registration;
pub mod restart;
pub mod service;
pub mod systemd;
pub mod tree;

#[doc(hidden)]
pub use compat::{turn, units};
