//! The lock and progress record that `up`, `roll`, `pause`, `resume` and `down` share.
//!
//! Both are in one S3 object that is only written conditionally, so a run that lost the lock cannot change the record.

mod holder;
mod lock;
mod record;
mod store;

pub(crate) use holder::Holder;
pub(crate) use lock::Lock;
pub(crate) use record::{Activity, Batch, Pause, Phase, Record, Replacement, Roll, Snapshot, Surge};
pub(crate) use store::{Store, prefix};
