//! Pure planners. Each maps the world, the durable record and the actions of this run to one step.

pub(super) mod agents;
mod api_targets;
mod capacity;
pub(super) mod etcd;
pub(super) mod pause;
pub(super) mod resume;
pub(super) mod roll;
mod surge;
pub(super) mod workers;
