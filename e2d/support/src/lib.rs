//! File, mount table and error helpers and log reason codes that several crates share.

pub mod code;
pub mod durable;
pub mod error;
pub mod input;
pub mod mounts;
