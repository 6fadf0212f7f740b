//! Snapshots, deltas, the backup catalogue and backup stores.

pub mod archive;
pub mod auth;
pub mod bolt;
pub mod catalogue;
pub mod choice;
pub mod contract;
pub mod database;
mod frames;
pub mod keys;
pub mod lineage;
pub mod liveness;
pub mod old;
mod page_cache;
mod pipe;
mod polite;
mod rename;
pub mod retention;
mod room;
pub mod secrets;
pub mod segment;
pub mod store;
mod summed;
