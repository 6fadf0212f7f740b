//! Helpers that know nothing about controllers or stacks.

pub(crate) mod admin_ca;
pub(crate) mod bundle;
pub mod child_log;
pub(crate) mod concurrent;
pub(crate) mod e2d_api;
pub mod input;
pub mod kube_client;
pub(crate) mod pods;
pub mod pool_key;
pub(crate) mod process;
pub mod progress;
pub mod runtime;
pub(crate) mod target_bindings;
pub(crate) mod web_identity;
