//! Long-running services on each controller.
//!
//! They log through `tracing`, and each warning has a `reason` field. Operators search for some messages by their
//! released text, so those keep their reason code and values in the message.

pub mod admin_ca;
pub(crate) mod election;
pub mod etcd_metrics;
pub mod node_controller;
pub mod node_watch;
pub mod pool_monitor;
pub mod routes;
pub mod termination;
pub mod watchdog;
