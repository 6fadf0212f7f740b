//! The supervisor's pure core.
//!
//! What a node knows goes in as plain data; what it should do next, and why, comes out. There is no
//! IO, no clock, no randomness, no async and no hash map in this crate, and `clippy.toml` beside it
//! keeps it so.

pub mod action;
pub mod cloud;
pub mod code;
pub mod ending;
pub mod growth;
pub mod hold;
pub mod id;
pub mod ingest;
pub mod interview;
mod kind;
pub mod lifecycle;
pub mod lineage;
pub mod memory;
pub mod observe;
pub mod operator;
pub mod plan;
pub mod quorum;
pub mod raftid;
pub mod reason;
pub mod report;
pub mod retention;
pub mod safety;
pub mod time;
pub mod vow;
pub mod word;
