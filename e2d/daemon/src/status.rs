//! Node and cluster status: collected from the running daemon, or from disk when it is down.

mod advice;
pub(crate) mod backups;
pub(crate) mod live;
pub(crate) mod offline;
