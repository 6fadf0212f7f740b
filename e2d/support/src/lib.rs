//! Small operating system and error helpers that several crates need.

pub mod error;
