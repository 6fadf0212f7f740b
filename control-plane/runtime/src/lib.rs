//! Deploys, boots and operates a Kubernetes control plane.
//!
//! This crate is internal: any release may change its items, except those that the package `control-plane` re-exports.
//! A public member of a re-exported type is released too, so `control-plane-cli` gets a free function instead.
//!
//! Start at [`cluster`], the file that operators write. Then follow [`deploy::up`] on the workstation, or [`node::boot`]
//! on a controller. Each module imports only those above it in this table.
//!
//! | layer | role |
//! |---|---|
//! | [`code`] | reason codes |
//! | [`support`] | input files, child processes, progress, the Kubernetes client |
//! | [`cluster`] | the cluster file and the machine's identity |
//! | [`node`] | configures this machine as a controller or a worker |
//! | [`daemons`] | the services that run on each controller |
//! | [`local`] | a development control plane on one machine |
//! | [`error`] | attaches reason codes to errors |
//! | [`deploy`] | creates, operates and deletes a cluster on AWS |

#![allow(clippy::must_use_candidate, clippy::return_self_not_must_use, reason = "only this workspace calls the crate")]
#![expect(async_fn_in_trait, reason = "only this workspace implements the traits, and needs no `Send` bound")]

pub mod cluster;
pub mod code;
mod compat;
pub mod daemons;
pub mod deploy;
pub mod error;
pub mod local;
pub mod node;
pub mod support;
