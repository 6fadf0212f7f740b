//! A deterministic simulator of e2d clusters, with invariant checks.
//!
//! A seed always produces the same events. Nodes run the real core and gossip engine; etcd, the backup store, disks and
//! network are models. A **safety phase** injects faults while invariants are checked. A **liveness phase** then clears
//! the faults, and the cluster must heal.
//!
//! Limitations: the daemon's IO is covered only by the real-process tests. Restore drills are not simulated, because
//! disk space is not modelled. Nor is the replica, whose copying is outside the core. [`agent`] simulates `e2d agent`.

pub mod actions;
pub mod agent;
pub mod backups;
pub mod branches;
pub mod client;
pub mod divergence;
pub mod dns;
pub mod ec2;
pub mod faults;
pub mod gossip;
pub mod histories;
pub mod host;
pub mod invariants;
pub mod ledger;
pub mod liveness;
pub mod mutants;
pub mod network;
pub mod pods;
pub mod queue;
pub mod raft;
pub mod rehearsal;
pub mod resize;
pub mod run;
pub mod setup;
pub mod sim;
pub mod soak;
pub mod store;
pub mod termination;
pub mod upgrade;
