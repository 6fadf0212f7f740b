//! Manages one etcd server: its binaries, flags, process, data directory and client. Linux only.
//!
//! The server outlives the process that started it, a data directory is never left half changed, and every error
//! states its effect on state. The crate holds no policy: the caller decides, and gathers the evidence for, whether
//! to start, stop, remove, restore or quarantine.

pub mod child;
pub mod client;
pub mod datadir;
pub mod durable;
pub mod handshakes;
pub mod launch;
pub mod observe;
mod output;
pub mod programs;
pub mod restore;
pub mod scrape;
pub mod scratch;
pub mod socket;
pub mod stall;
mod tool;
pub mod version;

pub use tool::{in_background, kill_on_parent_exit};

mod compat;
