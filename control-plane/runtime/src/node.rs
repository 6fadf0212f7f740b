//! Configures the machine that this runs on, as a controller or a worker. Start at [`controller`], the desired state, and
//! [`boot`], which converges the machine to it.

pub mod boot;
pub mod controller;
pub mod datadog;
pub mod host_dns;
pub mod join;
pub mod probe;
pub mod registration;
pub mod restart;
pub mod service;
pub(crate) mod session_manager;
pub mod systemd;
pub mod token;
pub mod tree;
