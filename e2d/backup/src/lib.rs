//! Snapshots, deltas, the backup catalogue and backup stores.

pub mod auth;
pub mod bolt;
pub mod branches;
pub mod catalogue;
pub mod checksum;
pub mod choice;
pub mod contract;
pub mod database;
pub mod delta;
mod disk_reserve;
mod frames;
mod hashed;
pub mod keys;
pub mod legacy;
pub mod lineage;
pub mod liveness;
mod page_cache;
mod pipe;
mod priority;
mod rename;
pub mod replica;
pub mod restorable;
pub mod retention;
pub mod secrets;
pub mod snapshot;
pub mod store;
#[doc(hidden)]
pub mod transfer;

pub use disk_reserve::ReservedFile;

mod compat;
#[doc(hidden)]
pub use compat::*;
