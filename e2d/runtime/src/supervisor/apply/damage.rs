//! Distinguishes corrupt data from other causes of a failed final snapshot, so that a recovery can continue without
//! that disk.

use super::Executor;
use crate::supervisor::event::Event;
use camino::Utf8Path;
use e2d_core::base::code::Code;
use e2d_core::observe::{DataDir, World};
use e2d_core::protocol::upgrade;
use e2d_core::state::epoch_end::AfterPause;
use e2d_etcd::programs::Program;
use e2d_etcd::scratch::{self, Scratch, ScratchError};
use std::time::Duration;

/// Log texts which show that the host ran out of a resource, so the data is not the cause.
const RESOURCE_ERRORS: [&str; 5] =
    ["no space left", "quota exceeded", "out of memory", "cannot allocate memory", "too many open files"];
const CONTROL_TIMEOUT: Duration = Duration::from_secs(30);

/// Returns whether the temporary etcd in `dir` exited because of its data: it was neither killed nor short of
/// resources, and the same binary starts on an empty directory.
pub(super) async fn is_caused_by_data(error: &ScratchError, binary: &Program, dir: &Utf8Path) -> bool {
    let has_exited = matches!(error, ScratchError::Ended { status, .. } if status.code().is_some());
    let Ok(log) = fs_err::read(dir.join(scratch::LOG)) else { return false };
    let log = String::from_utf8_lossy(&log);
    let control = dir.join("control");
    if !has_exited || RESOURCE_ERRORS.iter().any(|text| log.contains(text)) || fs_err::create_dir(&control).is_err() {
        return false;
    }
    let Ok(Ok(server)) = tokio::time::timeout(CONTROL_TIMEOUT, Box::pin(Scratch::start(binary, &control))).await else {
        return false;
    };
    server.kill().await;
    true
}

impl Executor {
    /// Reports the local data as unreadable during a recovery or restore. Does nothing during a pause, which guarantees
    /// that no write is lost, or if a newly installed etcd version may be the cause.
    pub(super) async fn report_damage(&self, world: &World, error: String) {
        let request = world.lineage().and_then(|lineage| lineage.ending.as_ref());
        if request.is_some_and(|request| request.next != AfterPause::Rest) && !upgrade::is_unproven(world) {
            tracing::warn!(
                error,
                reason = %Code::DataCorrupt,
                "local data is damaged; recovering from the other members or the backups"
            );
            let _ = self.events.send(Event::Data(DataDir::Unreadable(error))).await;
        }
    }
}
