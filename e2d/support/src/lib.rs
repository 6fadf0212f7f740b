//! Small operating system and error helpers that several crates need.

pub mod code;
pub mod durable;
pub mod error;
pub mod mounts;
