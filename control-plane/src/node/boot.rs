//! Converges a machine to its desired state. An interrupted boot resumes when run again.

pub use control_plane_runtime::node::boot::{Boot, BootError, Cause, Change, RestartReason, ServiceAction, Step};
