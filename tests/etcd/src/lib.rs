//! A harness for end-to-end tests: e2d and etcd in network namespaces, a shared backup store, and a client that records
//! every acknowledged write.

mod clock;
mod cluster;
mod diary;
mod disks;
mod faults;
mod judge;
mod keys;
mod mounts;
mod past;
mod plain;
mod runbook;
mod running;
mod setup;
mod stranger;
mod tape;
mod writer;

pub use cluster::Cluster;
pub use disks::{copy, flip_a_byte, set_mode, truncate};
pub use keys::{CertificateFault, key_file};
pub use mounts::Device;
pub use setup::{ENFORCE_PERMISSIONS, Setup, Store};
pub use tape::{Capture, Recorder};

use std::time::Duration;

/// How long a test waits for the cluster to reach an expected state.
pub const WAIT_TIMEOUT: Duration = Duration::from_secs(90);
