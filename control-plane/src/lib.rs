//! Deploys, boots and operates a Kubernetes control plane.
//!
//! Start at [`cluster`], the file that operators write. Then follow `deploy::up` on the workstation, or [`node::boot`] on
//! a controller. Each module imports only those above it in this table.
//!
//! | layer | role |
//! |---|---|
//! | [`code`] | reason codes |
//! | `support` | input files, child processes, progress, the Kubernetes client |
//! | [`cluster`] | the cluster file and the machine's identity |
//! | [`node`] | configures this machine as a controller or a worker |
//! | `daemons` | the services that run on each controller |
//! | [`local`] | a development control plane on one machine |
//! | `error` | attaches reason codes to errors |
//! | `deploy` | creates, operates and deletes a cluster on AWS |
//! | [`cli`] | the command line |

pub mod cli;
pub mod cluster;
pub mod code;
mod compat;
mod daemons;
mod deploy;
mod error;
pub mod local;
pub mod node;
mod support;

#[doc(hidden)]
pub use compat::{turn, units};

#[doc(hidden)]
pub use compat::*;
