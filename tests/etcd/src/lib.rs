//! A harness for end-to-end tests: e2d and etcd in network namespaces, a shared backup store, and a client that records
//! every acknowledged write.

mod agents;
mod assertions;
mod capture;
mod certificates;
mod clock;
mod cluster;
mod disks;
mod etcd_processes;
mod faults;
mod inspect;
mod mounts;
mod plain;
mod runbook;
mod setup;
mod untrusted_client;
mod writes;

pub use agents::PlainCluster;
pub use capture::{Capture, Recorder};
pub use certificates::{CertificateFault, key_file};
pub use cluster::Cluster;
pub use disks::{flip_a_byte, truncate};
pub use inspect::files;
pub use mounts::Device;
pub use setup::{ENFORCE_PERMISSIONS, Setup, Store};

use std::time::Duration;

/// How long a test waits for the cluster to reach an expected state.
pub const WAIT_TIMEOUT: Duration = Duration::from_secs(90);
