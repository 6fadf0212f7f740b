//! Everything that the `e2d` binary does, below its command line. Internal: the package `e2d` has the Rust API.
//!
//! Start at [`supervisor`], whose reconcile loop feeds observations to `e2d_core`'s planner and applies the result. Each
//! module imports only those before it in this table.
//!
//! | layer | role |
//! |---|---|
//! | [`code`], [`proto`] | reason codes; the admin API's messages |
//! | [`config`] | settings |
//! | [`node`], [`store`] | the data directory, the decision log and credentials; the backup store |
//! | [`status`], [`admin`] | what a node reports about itself, also as metrics; the gRPC API |
//! | [`engine`] | the backup engine: writes, checks, prunes and restores backups |
//! | [`supervisor`], [`agent`] | `e2d run`; `e2d agent`, for an etcd that e2d does not run |
//! | [`diagnostics`] | `e2d doctor`, the status page and all nodes' decisions |

#![cfg_attr(not(feature = "ec2"), allow(dead_code, reason = "only the EC2 tasks produce some events"))]
#![allow(clippy::must_use_candidate, reason = "only the command line calls this crate")]

pub mod admin;
pub mod agent;
pub mod code;
pub mod config;
pub mod diagnostics;
pub mod engine;
pub mod node;
pub mod proto;
pub mod status;
pub mod store;
pub mod supervisor;

mod compat;
