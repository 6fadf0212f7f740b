//! Converges a machine to its [`Controller`]. An interrupted boot resumes when run again.

pub use control_plane_runtime::node::boot::{BootError, Cause, Change, RestartReason, ServiceAction, Step};

use crate::node::controller::Controller;
use crate::node::tree::Owners;
use camino::Utf8Path;
use control_plane_runtime::node::boot as internal;
use jiff::Timestamp;

/// The inputs of one boot.
pub struct Boot<'a> {
    /// The desired state.
    pub controller: &'a Controller,
    /// The directory to write under: `/` for the running machine.
    pub root: &'a Utf8Path,
    /// The owner of each component's files.
    pub owners: &'a dyn Owners,
}

impl Boot<'_> {
    /// Returns the changes that a step would make, without making them.
    pub async fn preview(&self, step: Step, now: Timestamp) -> Result<Vec<Change>, BootError> {
        let controller = &self.controller.to_internal();
        internal::Boot { controller, root: self.root, owners: self.owners }.preview(step, now).await
    }

    /// Runs a step and returns the changes it made. Waits are reported on standard error.
    pub async fn run(&self, step: Step, now: Timestamp) -> Result<Vec<Change>, BootError> {
        let controller = &self.controller.to_internal();
        internal::Boot { controller, root: self.root, owners: self.owners }.run(step, now).await
    }
}
