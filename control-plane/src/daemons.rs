//! Long-running services on each controller.

pub(crate) mod election;
pub(crate) mod node_controller;
pub(crate) mod node_watch;
pub(crate) mod pool_monitor;
pub(crate) mod routes;
pub(crate) mod termination;
pub(crate) mod watchdog;
