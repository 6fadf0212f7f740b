//! The pure core of e2d: observed state goes in, and actions and their reasons come out.
//!
//! Dependencies point one way. [`observe`] holds the data; [`safety`] and the private `query` module answer questions
//! about it; the private `step` module holds procedures that several decisions share; [`plan`] and [`operator`] decide.
//!
//! The crate has no IO, clock, randomness, async or hash maps, which its `clippy.toml` enforces.

pub mod action;
pub mod auth;
pub mod cloud;
pub mod code;
pub mod divergence;
pub mod ending;
pub mod growth;
pub mod hold;
pub mod id;
pub mod ingest;
pub mod interview;
mod kind;
pub mod layout;
pub mod lifecycle;
pub mod lineage;
pub mod liveness;
pub mod memory;
pub mod observe;
pub mod operator;
pub mod plan;
mod query;
pub mod quorum;
pub mod raftid;
pub mod reason;
pub mod recovery;
pub mod report;
pub mod resize;
pub mod retention;
pub mod rollout;
pub mod safety;
mod source;
mod step;
pub mod time;
pub mod upgrade;
mod verdict;
pub mod version;
pub mod vow;
pub mod word;
