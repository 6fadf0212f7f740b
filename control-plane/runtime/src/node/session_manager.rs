//! Starts the installation of the SSM agent, which runs in the background so that it can neither delay nor fail a boot.
//!
//! The unit and its script are in `deploy/aws/host`. They retry until the agent runs.

use crate::node::boot::{Change, plan};
use crate::node::systemd;
use e2d_terminal::output;

const UNIT: &str = "install-ssm-agent.service";

/// Returns the changes that start the installation. Only warns if the unit is missing, as it is in the Debian package.
pub(crate) async fn changes() -> Vec<Change> {
    let planned = systemd::observe(UNIT).await.and_then(|unit| plan::background_unit(UNIT, &unit));
    planned.unwrap_or_else(|error| {
        output::note(&format!("warning: {}: `session_manager` has no effect: {error}", error.code()));
        Vec::new()
    })
}
