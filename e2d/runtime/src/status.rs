//! Node and cluster status: collect, assess, render.
//!
//! `live` builds a `StatusReply` in the daemon, and `offline` builds one from disk when the daemon is down.
//! [`health`], [`findings`] and [`render`] are pure functions of that reply.

mod advice;
pub(crate) mod backups;
pub(crate) mod certificates;
pub mod code;
mod convert;
pub(crate) mod degraded;
pub mod disk;
pub mod findings;
pub mod fix;
pub(crate) mod full_disk;
pub mod health;
pub mod http;
pub mod label;
pub(crate) mod live;
pub(crate) mod members;
pub mod metrics;
pub(crate) mod mismatches;
pub mod names;
pub(crate) mod notes;
pub mod offline;
pub mod pod;
pub mod proof;
pub(crate) mod redact;
pub mod render;
pub(crate) mod space;
pub(crate) mod stall;
pub mod text;
mod waits;
pub mod watch;
