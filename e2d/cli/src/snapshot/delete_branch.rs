//! `e2d snapshot prune --delete-branch`: deletes a history that is no longer live, which retention never does.

use super::catalog::{Catalog, store_failure};
use crate::code::Code;
use crate::exit::Failure;
use e2d_backup::branches;
use e2d_backup::delta::{self, Stream};
use e2d_backup::retention::PrunableBackups;
use e2d_backup::store::StoreError;
use e2d_core::base::id::{Nonce, Revision};
use e2d_core::state::branches::BranchId;

#[derive(Debug, thiserror::Error)]
enum BranchError {
    #[error("the backup store has no branch {0}")]
    Unknown(BranchId),
    #[error("branch {0} is the live history of its epoch")]
    Live(BranchId),
    #[error("the live history has no verified snapshot yet, so branch {0} may have the only backups")]
    OnlyHistory(BranchId),
    #[error("cannot list the deltas")]
    List(#[source] StoreError),
}

/// Finds the backups that `--branch` reads for a branch, and that the live history does not share.
pub(super) async fn find(catalog: &Catalog, id: BranchId) -> Result<PrunableBackups, Failure> {
    let refuse = |error| {
        let hint = "nothing was deleted; `e2d snapshot list` shows the histories that are not live";
        Failure::failed_with_hint(error, hint).reason(Code::BranchUnavailable)
    };
    let record = &catalog.histories.record.branches;
    let branch = record.find(id).ok_or_else(|| refuse(BranchError::Unknown(id)))?;
    let (epoch, cluster) = (branch.epoch, branch.cluster);

    if record.live(epoch, cluster) == Some(branch) {
        return Err(refuse(BranchError::Live(id)));
    }
    if !catalog.contents.archives.iter().any(|listed| listed.verified.is_some() && listed.stream().epoch >= epoch) {
        return Err(refuse(BranchError::OnlyHistory(id)));
    }

    let [live, selected] = [None, Some(id)].map(|selected| record.history(epoch, cluster, selected));
    let is_own = |nonce: Nonce, last: Revision| selected.contains(nonce, last) && !live.contains(nonce, last);
    let stream = Stream { epoch, cluster };

    let snapshots = catalog.histories.snapshots.iter().filter(|listed| listed.stream() == stream);
    let names = snapshots.map(|listed| listed.archive.name());
    let deltas = delta::list(&*branches::select(catalog.store.clone(), id), stream, Revision(0)).await;
    let deltas = deltas.map_err(|error| store_failure(error, BranchError::List, "retry"))?;

    let mut found = PrunableBackups::default();
    found.archives.extend(names.filter(|name| is_own(name.nonce, name.revision)));
    found.segments.extend(deltas.into_iter().filter(|name| is_own(name.writer, name.last)));
    Ok(found)
}
