//! `e2d snapshot prune --delete-epoch`: deletes an ended epoch of an agent's store, which retention never does.

use super::catalog::Catalog;
use crate::code::Code;
use crate::exit::{Exit, Failure};
use crate::output::note;
use clap::Args;
use e2d_backup::delta::DeltaName;
use e2d_backup::retention::PrunableBackups;
use e2d_backup::snapshot::Outcome;
use e2d_backup::store::{Key, LIST_LIMIT, Store, StoreError};
use e2d_core::base::id::Epoch;
use e2d_core::state::lineage::Lineage;
use e2d_runtime::store::agent_store::prefix;

#[derive(Clone, Copy, Debug, Default, Args)]
pub struct DeleteEpoch {
    /// Delete all backups of this ended epoch of an agent's store, in place of the expired ones
    #[arg(long, value_name = "EPOCH")]
    pub(super) delete_epoch: Option<u64>,
    /// Delete the backups that only this ended branch has, in place of the expired ones
    #[arg(long, value_name = "BRANCH", conflicts_with = "delete_epoch")]
    pub(super) delete_branch: Option<u32>,
}

pub(super) fn check(catalog: &Catalog, lineage: &Lineage, epoch: Epoch) -> Result<(), Failure> {
    let snapshots = &catalog.contents.archives;
    let is_shared = snapshots.iter().any(|listed| listed.archive.manifest.lineage != lineage.lineage);
    let has_successor = snapshots.iter().any(|listed| listed.verified.is_some() && listed.stream().epoch > epoch);

    let problem = if !lineage.is_agent() {
        "this is a store of `e2d run`, whose epochs expire by themselves"
    } else if is_shared {
        "the store also has another cluster's snapshots"
    } else if epoch >= lineage.epoch {
        "it has not ended"
    } else if !has_successor {
        "no later epoch has a readable verified snapshot"
    } else {
        return Ok(());
    };

    let message = format!("cannot delete epoch {epoch}: {problem}");
    let hint = "nothing was deleted; `e2d snapshot list` shows the epochs".to_owned();
    Err(Failure::boxed(Exit::Failed, message.into(), Some(hint)).reason(Code::EpochUnavailable))
}

/// Shows what remains in place of the epoch, because that may be the backups of an emptied etcd.
pub(super) fn compare_with_latest(catalog: &Catalog, lineage: &Lineage, epoch: Epoch) {
    for epoch in [epoch, lineage.epoch] {
        let mut snapshots = catalog.contents.archives.iter().rev().filter(|listed| listed.stream().epoch == epoch);
        let check = snapshots.find_map(|listed| listed.verified.as_ref());
        if let Some(Outcome::Sound(database)) = check.map(|check| &check.outcome) {
            note(&format!("the last snapshot of epoch {epoch} has {} keys", database.keys));
        }
    }

    if let Some(why) = lineage.claim.evidence.first() {
        note(&format!("epoch {}, the latest, began because {why}", lineage.epoch));
    }
}

/// Finds the snapshots and deltas of an epoch.
pub(super) async fn find(catalog: &Catalog, epoch: Epoch) -> Result<PrunableBackups, StoreError> {
    let contents = &catalog.contents;
    let readable = contents.archives.iter().chain(&catalog.histories.snapshots).map(|listed| listed.archive.name());
    let damaged = contents.damaged.iter().map(|damaged| damaged.name);
    let unreadable = contents.unreadable.iter().map(|unreadable| unreadable.name);
    let deltas = list(&*catalog.store, "segments", epoch).await?;

    let mut found = PrunableBackups::default();
    found.archives.extend(readable.chain(damaged).chain(unreadable).filter(|name| name.epoch == epoch));
    found.remains.extend(contents.incomplete.iter().filter(|name| name.epoch == epoch));
    found.segments.extend(deltas.iter().filter_map(DeltaName::parse));
    Ok(found)
}

/// Deletes what only the epoch's deltas used.
pub(super) async fn delete_packs_and_keys(store: &dyn Store, epoch: Epoch) -> Result<(), StoreError> {
    for root in ["segments/packs", "keys"] {
        for key in list(store, root, epoch).await? {
            store.delete(&key).await?;
        }
    }
    Ok(())
}

async fn list(store: &dyn Store, root: &str, epoch: Epoch) -> Result<Vec<Key>, StoreError> {
    let prefix = prefix(&format!("{root}/{:020}/", epoch.0))?;
    let mut keys = Vec::new();
    loop {
        let page = store.list(&prefix, keys.last(), LIST_LIMIT).await?;
        keys.extend(page.entries.into_iter().map(|entry| entry.key));
        if !page.more {
            return Ok(keys);
        }
    }
}
