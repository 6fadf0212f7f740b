//! The pure core of e2d: observed state goes in, and actions and their reasons come out.
//!
//! Start at [`plan::plan`], which lists the decisions in order, and [`observe::World`], its input. Each module imports
//! only those above it in this table.
//!
//! | layer | role |
//! |---|---|
//! | [`base`] | identifiers, time, quorum arithmetic, reason codes |
//! | [`state`] | what is stored and gossiped |
//! | [`observe`] | everything that one node has observed |
//! | [`decision`] | actions, reasons to wait, and the evidence that destructive actions need |
//! | [`protocol`] | mechanisms and queries that decisions share |
//! | [`plan`] | the automatic decisions, one per file |
//! | [`operator`] | validates operator requests |
//!
//! The crate has no IO, clock, randomness, async or hash maps, which its `clippy.toml` enforces.

pub mod base;
pub mod decision;
pub mod observe;
pub mod operator;
pub mod plan;
pub mod protocol;
pub mod state;

mod compat;
#[doc(hidden)]
pub use compat::*;
