//! Helpers that know nothing about controllers or stacks.

pub(crate) mod child_log;
pub(crate) mod concurrent;
pub(crate) mod e2d_api;
pub(crate) mod input;
pub(crate) mod kube_client;
pub(crate) mod pods;
pub(crate) mod pool_key;
pub(crate) mod process;
pub(crate) mod progress;
pub(crate) mod runtime;
pub(crate) mod target_bindings;
pub(crate) mod web_identity;
