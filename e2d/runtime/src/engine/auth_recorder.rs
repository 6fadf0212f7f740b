//! Records etcd's authentication state in the backup store. Every node does this, with or without credentials.

use super::Engine;
use crate::code::Code;
use camino::Utf8PathBuf;
use e2d_backup::database::Database;
use e2d_core::base::id::{Epoch, LineageId};
use e2d_core::observe::World;
use e2d_core::state::auth::AuthState;
use e2d_support::error::chain;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

const WRITE_TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// How soon a deleted or damaged record is written again.
const REFRESH_INTERVAL: Duration = Duration::from_mins(1);

/// An auth state, and the cluster that it was seen in.
pub(crate) type Observed = (LineageId, Epoch, AuthState);

/// Returns the record to write for `state`, or `None` unless the backup store belongs to this cluster.
///
/// An epoch that never opened to clients may still be abandoned, so it records nothing.
fn observed(world: &World, state: AuthState) -> Option<Observed> {
    let membership = world.state.place?;
    let stored = world.store.as_ref().and_then(|seen| seen.value.lineage.as_ref());
    let is_ours = stored.is_some_and(|(stored, _)| stored.lineage == membership.lineage);
    (is_ours && world.state.opened).then_some((membership.lineage, membership.epoch, state))
}

/// Passes the auth state to the recorder, if authentication is or ever was enabled.
pub(crate) fn assign(world: &World, recorder: &watch::Sender<Option<Observed>>) {
    let Some(state) = world.etcd.auth else { return };
    let Some(observed) = observed(world, state) else { return };
    let has_record = world.last_store_view().is_some_and(|view| view.auth.record.is_some());
    recorder.send_if_modified(|latest| {
        (state.enabled || has_record || latest.is_some()) && latest.replace(observed) != Some(observed)
    });
}

/// Writes each new state, until the driver exits.
pub(crate) async fn run(engine: Arc<Engine>, mut latest: watch::Receiver<Option<Observed>>) {
    let mut is_failing = false;
    loop {
        let observed = *latest.borrow_and_update();
        if let Some(observed) = observed {
            is_failing = !write(&engine, observed, is_failing).await;
        }
        let delay = if is_failing { RETRY_DELAY } else { REFRESH_INTERVAL };
        if let Ok(Err(_)) = tokio::time::timeout(delay, latest.changed()).await {
            return;
        }
    }
}

/// Records an `auth enable` that came between the last poll and etcd's shutdown.
pub(crate) async fn flush(engine: &Engine, world: &World, database: Utf8PathBuf) {
    let read =
        tokio::task::spawn_blocking(move || Database::open(std::fs::File::open(database).ok()?).ok()?.auth().ok());
    let state = read.await.ok().flatten().filter(|state| state.enabled);
    if let Some(observed) = state.and_then(|state| observed(world, state)) {
        write(engine, observed, false).await;
    }
}

/// Writes the auth record, and returns whether the store is now up to date.
async fn write(engine: &Engine, (lineage, epoch, state): Observed, has_warned: bool) -> bool {
    let written = e2d_backup::auth::record(&*engine.store, lineage, epoch, state);
    let error = match tokio::time::timeout(WRITE_TIMEOUT, written).await {
        Ok(Ok(changed)) => {
            if changed {
                tracing::info!(enabled = state.enabled, auth_revision = state.revision, "etcd auth state recorded");
            }
            return true;
        }
        Ok(Err(error)) => chain(&error),
        Err(elapsed) => elapsed.to_string(),
    };
    if !has_warned {
        tracing::warn!(error, reason = %Code::AuthRecordFailed, "failed to record etcd's auth state");
    }
    false
}
