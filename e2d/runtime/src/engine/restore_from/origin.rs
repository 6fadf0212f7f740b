//! Records which store a lineage was restored from, to tell a `--restore-from` that has done its work from one that
//! came too late.

use crate::code::Code;
use crate::config::RestoreFrom;
use crate::status::degraded::Degraded;
use crate::store::misuse::began_without_import;
use e2d_backup::store::{Condition, Key, Store};
use e2d_core::base::id::LineageId;
use e2d_core::state::lineage::Lineage;
use e2d_support::error::chain;

const MAX_BYTES: usize = 4096;

fn key(lineage: LineageId) -> Option<Key> {
    Key::new(format!("restored-from/{lineage}")).ok()
}

pub(crate) fn url(settings: &RestoreFrom) -> Option<String> {
    Some(crate::store::connect(&settings.access).ok()??.describe())
}

/// Records a new lineage's source. Only a report depends on the record, so a failure does not fail the import.
pub(super) async fn record(store: &dyn Store, lineage: LineageId, source: &str) {
    let Some(key) = key(lineage) else { return };
    if let Err(error) = store.put(&key, source.as_bytes(), Condition::Absent).await {
        tracing::info!(error = chain(&error), "failed to record the source of --restore-from");
    }
}

/// Returns whether the store shows that its lineage was not restored from `source`.
pub(crate) async fn is_other(store: &dyn Store, lineage: &Lineage, source: &str) -> bool {
    if let Some(key) = key(lineage.lineage)
        && let Ok(Some(recorded)) = store.get(&key, MAX_BYTES).await
    {
        return recorded.bytes != source.as_bytes();
    }

    // Releases before 0.3.0 wrote no record.
    began_without_import(lineage)
}

/// Reports that `--restore-from` has no effect on a store with this lineage. If the cluster lacks the data that the
/// operator asked for, it must not look healthy.
pub(crate) async fn report(store: &dyn Store, lineage: &Lineage, source: &str, degraded: &Degraded) {
    if is_other(store, lineage, source).await {
        let message =
            format!("ignoring --restore-from: the backup store has a cluster that did not come from {source}");
        degraded.set(Code::RestoreFromIgnored, [message]);
    } else {
        tracing::info!(source, "--restore-from has no further effect, because the backup store has a lineage");
    }
}
