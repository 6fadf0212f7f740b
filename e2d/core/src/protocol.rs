//! The protocol's mechanisms, one per module. The planner builds on them, and the daemon and the simulator call some
//! directly. `query` answers read-only questions, and `step` holds procedures that several decisions share.

pub mod audit;
pub mod backlog;
pub mod branches;
pub mod cloud;
pub mod copies;
pub mod divergence;
pub mod growth;
pub mod hold;
pub mod ingest;
pub mod lifecycle;
pub mod liveness;
pub mod names;
pub mod peer_port;
pub mod pool;
mod port_gate;
pub mod prefetch;
pub(crate) mod query;
pub mod recovery;
pub mod replica;
pub mod resize;
pub mod retention;
pub mod shutdown;
pub mod startup_check;
pub(crate) mod step;
pub mod trust;
pub mod upgrade;
