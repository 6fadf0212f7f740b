//! The lock and progress record that `up`, `roll`, `pause`, `resume`, `rotate` and `down` share.
//!
//! Both are in one S3 object that is only written conditionally, so a run that lost the lock cannot change the record.

mod holder;
mod lock;
mod record;
mod store;

pub(crate) use holder::Holder;
pub use lock::Lock;
pub use record::{Activity, Record};
pub(crate) use record::{Batch, Pause, Phase, Replacement, Roll, Snapshot, Surge};
pub(crate) use store::{Store, prefix};
