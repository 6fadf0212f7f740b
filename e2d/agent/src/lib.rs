//! The decisions of `e2d agent`. No IO, clock or randomness, which the core's `clippy.toml` enforces here too.
//!
//! A driver, the daemon or the simulator, tells an [`Agent`] what it observes, and applies the [`Step`]s that it returns.
//! Start reading at `plan.rs`.
//!
//! | module | decides |
//! |---|---|
//! | [`lease`] | which agent writes (S29) |
//! | [`continuity`] | whether etcd continues an epoch's backups (S28) |
//! | `rival` | when the agent of a copy must not write (S30) |
//! | [`lineage`] | what the next epoch is |
//! | `plan` | the next step |
//! | `assess` | whether the backups are current (S25) |
//! | [`drill`] | which member's hash a drill trusts |
//! | [`epochs`] | which epoch a time belongs to |
//!
//! This crate is internal: it exists so that the simulator can run it, and any release may change its items.

mod assess;
mod code;
pub mod continuity;
pub mod drill;
pub mod epochs;
mod events;
pub mod lease;
pub mod lineage;
mod plan;
mod report;
mod revisions;
mod rival;
mod state;

pub use code::Code;
pub use events::{DeltaEvent, EtcdPoll, HashRound, Outcome, Upload};
pub use plan::{Assignments, EndCause, Step};
pub use report::{Checkpoint, Problem, Report, Source};
pub use rival::Rival;
pub use state::{Agent, Settings};
