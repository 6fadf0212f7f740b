//! `e2d snapshot prune`: deletes backups that are outside the retention policy.

use super::catalog::{Catalog, store_failure};
use super::delete_branch;
use super::delete_epoch::{self, DeleteEpoch};
use super::policy::Policy;
use crate::code::{Code, CoreCode};
use crate::exit::{Exit, Failure};
use crate::output::{Format, json, note, print};
use e2d_backup::store::StoreError;
use e2d_backup::{branches, retention};
use e2d_core::base::id::Epoch;
use e2d_core::state::branches::BranchId;
use e2d_runtime::config::SiteConfig;
use serde::Serialize;

#[derive(Debug, thiserror::Error)]
enum PruneError {
    #[error("{0} has no lineage object, so e2d cannot determine which backups are still needed")]
    NoLineage(String),
    #[error("cannot read the backup store")]
    Find(#[source] StoreError),
    #[error("cannot delete all expired backups")]
    Delete(#[source] StoreError),
    #[error("nothing was deleted")]
    NotConfirmed,
}

/// The expired backups, and whether they were deleted.
#[derive(Serialize)]
struct Preview {
    archives: Vec<String>,
    /// Incomplete uploads.
    remains: Vec<String>,
    /// Number of deltas.
    segments: usize,
    done: bool,
}

/// Runs `e2d snapshot prune`: lists the backups that are outside the retention policy, and deletes them if `yes` is
/// set.
///
/// With neither `yes` nor `dry_run`, fails after the list if there is anything to delete.
pub(super) async fn prune(
    site: &SiteConfig,
    policy: &Policy,
    delete: DeleteEpoch,
    yes: bool,
    dry_run: bool,
    format: Format,
) -> Result<(), Failure> {
    let catalog = Catalog::open(site).await?;
    let Some(lineage) = catalog.lineage()? else {
        let hint = "check --snapshot-url; `e2d snapshot list` shows the store's contents";
        return Err(Failure::with_hint(Exit::Failed, PruneError::NoLineage(catalog.store.describe()), hint)
            .reason(CoreCode::LineageMissing));
    };

    let now = jiff::Timestamp::now();
    let hint = "retry; pruning is safe to repeat";
    let whole_epoch = delete.delete_epoch.map(Epoch);
    let expired = match (whole_epoch, delete.delete_branch) {
        (Some(epoch), _) => {
            delete_epoch::check(&catalog, lineage, epoch)?;
            delete_epoch::compare_with_latest(&catalog, lineage, epoch);
            delete_epoch::find(&catalog, epoch).await
        }
        (None, Some(branch)) => Ok(delete_branch::find(&catalog, BranchId(branch)).await?),
        (None, None) => {
            policy.remark().inspect(|remark| note(remark));
            retention::find(&*catalog.store, &catalog.contents, lineage, now, policy.rules()).await
        }
    };
    let expired = expired.map_err(|error| store_failure(error, PruneError::Find, hint))?;

    if yes {
        let deleted = retention::delete(&catalog.store, &expired, lineage).await;
        deleted.map_err(|error| store_failure(error, PruneError::Delete, hint))?;

        if let Some(branch) = delete.delete_branch {
            let recorded = branches::record_deleted(&*catalog.store, BranchId(branch)).await;
            recorded.map_err(|error| store_failure(error, PruneError::Delete, hint))?;
        }
        if let Some(epoch) = whole_epoch {
            let deleted = delete_epoch::delete_packs_and_keys(&*catalog.store, epoch).await;
            deleted.map_err(|error| store_failure(error, PruneError::Delete, hint))?;
        }
    }

    let names = |names: &[e2d_backup::snapshot::SnapshotName]| names.iter().map(ToString::to_string).collect();
    let preview = Preview {
        archives: names(&expired.archives),
        remains: names(&expired.remains),
        segments: expired.segments.len(),
        done: yes,
    };
    print(&match format {
        Format::Json => json(&preview)?,
        Format::Table => table(&preview),
    })?;

    let needs_confirmation = !yes && !dry_run && !expired.is_empty();
    if !needs_confirmation {
        return Ok(());
    }
    let hint = "add --yes to delete these backups, or --dry-run to only list them";
    Err(Failure::failed_with_hint(PruneError::NotConfirmed, hint).reason(Code::ConfirmationRequired))
}

fn table(preview: &Preview) -> String {
    let action = if preview.done { "deleted" } else { "would delete" };
    let snapshots = preview.archives.iter().map(|name| format!("{action}  {name}\n"));
    let incomplete = preview.remains.iter().map(|name| format!("{action}  {name} (incomplete)\n"));
    let deltas = format!("{action}  {} deltas\n", preview.segments);
    snapshots.chain(incomplete).chain([deltas]).collect()
}
