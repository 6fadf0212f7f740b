//! Node and cluster status: collect, assess, render.
//!
//! [`live`] builds a `StatusReply` in the daemon, and [`offline`] builds one from disk when the daemon is down.
//! [`health`] and [`render`] are pure functions of that reply.

mod advice;
pub(crate) mod backups;
pub(crate) mod certificates;
pub(crate) mod code;
mod convert;
pub(crate) mod disk;
pub(crate) mod fix;
pub(crate) mod full_disk;
pub(crate) mod health;
pub(crate) mod label;
pub(crate) mod live;
pub(crate) mod members;
pub(crate) mod names;
pub(crate) mod notes;
pub(crate) mod offline;
pub(crate) mod proof;
pub(crate) mod render;
pub(crate) mod stall;
pub(crate) mod text;
pub(crate) mod waits;
pub(crate) mod watch;
