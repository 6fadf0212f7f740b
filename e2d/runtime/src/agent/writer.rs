//! Writes the agent's backup store: its epochs, and which agent writes to it.
//!
//! See `docs/e2d/agent-store.md`. Readers use `crate::store`, and retention is in `e2d_core::protocol::retention`.

mod epoch;
mod error;
mod fence;
pub(crate) mod lease;

pub(crate) use epoch::{Opened, open};
pub(crate) use error::AgentStoreError;
pub(crate) use fence::{Standing, fence};
