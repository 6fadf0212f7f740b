//! Helpers for tests on real processes: polling, binary lookup, network namespaces, commands, signals, certificates,
//! write load and log checks.
//!
//! A test has this shape:
//!
//! ```no_run
//! use e2d_testkit::{LogGate, Network, Parts, Scratch, wait_for};
//! use std::time::Duration;
//!
//! fn one_node_dies() -> anyhow::Result<()> {
//!     let scratch = Scratch::new("one_node_dies")?;
//!     let network = Network::new(3)?;
//!     let mut run = network.node(1).command(Parts::e2d()?);
//!     run.args(["run", "--data-dir"]).arg(scratch.path().join("n1"));
//!     let mut node = scratch.spawn("n1", &mut run)?;
//!     wait_for(Duration::from_secs(30), "n1 to serve", || {
//!         if node.log()?.contains("Server is ready!") { Ok(()) } else { anyhow::bail!("{}", node.last_line()) }
//!     })?;
//!     node.kill()?;
//!     drop(node);
//!     scratch.passed(&LogGate::new().allow("peer is silent", "n1 was killed"))
//! }
//! ```
//!
//! The kit never touches the host's network and never skips a test: a missing prerequisite is an error.

mod clock;
mod command;
mod files;
mod json;
mod log_gate;
pub mod manual;
mod parts;
mod paths;
mod pki;
mod process;
mod proxy;
mod runbook;
mod s3;
mod scratch;
mod steps;
mod store_server;
mod wait;
mod writer;

pub use clock::Clock;
pub use command::{capture, run_command, without_e2d_variables};
pub use e2d_netns::{Namespace, NamespaceHandle, Network};
pub use files::{copy, set_mode, write_executable, write_private};
pub use json::{is_serving, is_waiting, user_keys, wait_for_json};
pub use log_gate::{LogGate, UnexpectedLog};
pub use parts::{EtcdVersion, Parts};
pub use paths::{binary_under_test, repository_path};
pub use pki::PkiDir;
pub use process::{Process, Signal, find_processes, send_signal};
pub use proxy::{Proxy, ProxyAction, ProxyBarrier};
pub use runbook::blocks;
pub use s3::S3Server;
pub use scratch::Scratch;
pub use steps::step;
pub use store_server::{ServerKind, StoreServer};
pub use wait::{wait_for, wait_for_async, wait_for_text, wait_until};
pub use writer::{Ack, Pace, PendingWrite, WriteHistory, Writer, check_no_loss, longest_gap, lost_writes, write_key};
