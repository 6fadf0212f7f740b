//! Writes, lists, damages and reads backups through the crate's public API.

#![expect(clippy::unwrap_used, clippy::panic, reason = "a panic is how a test fails")]

mod catalogue;
mod codec;
mod damage;
mod databases;
mod deltas;
mod encryption;
mod fixtures;
mod snapshots;
mod spy_store;
mod transfers;
