//! Finds what a restore from a backup store would get, by reading its backups.

use e2d_backup::catalogue::{self, ListedSnapshot};
use e2d_backup::choice::{SelectionCriteria, Trust, choose};
use e2d_backup::delta::{DeltaError, Stream};
use e2d_backup::lineage;
use e2d_backup::replica::{KeyedStore, follow_updates};
use e2d_backup::restorable::{
    Auditor, Depth, Links, epoch_end, find_gap, last_written, latest_revision, unverified_after,
};
use e2d_backup::store::StoreError;
use e2d_core::base::id::{Epoch, LineageId, Revision};
use e2d_core::state::lineage::{DecodeError, Lineage};

/// Why a store could not be inspected.
#[derive(Debug, thiserror::Error)]
pub enum AuditError {
    /// The first requests have failed.
    #[error(transparent)]
    Open(StoreError),
    #[error(transparent)]
    Lineage(#[from] DecodeError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Delta(#[from] DeltaError),
}

#[derive(Default)]
pub(crate) struct StoreAudit {
    pub(crate) url: String,
    /// The lineage and epoch that the store's lineage object has.
    pub(crate) epoch: Option<(LineageId, Epoch)>,
    pub(crate) restorable: Revision,
    /// The highest revision that is known to have been backed up.
    pub(crate) written: Revision,
    pub(crate) damage: Option<String>,
    /// Whether an older release wrote a part of the restore point.
    pub(crate) lacks_checksums: bool,
    pub(crate) is_agent: bool,
    pub(crate) is_replica: bool,
}

impl StoreAudit {
    /// A replica of an earlier epoch may have writes that a restore has discarded on purpose.
    pub(crate) fn is_behind(&self, replica: &Self) -> bool {
        let (Some((lineage, epoch)), Some((copied_lineage, copied_epoch))) = (self.epoch, replica.epoch) else {
            return false;
        };
        lineage == copied_lineage && epoch <= copied_epoch && self.restorable < replica.restorable
    }
}

/// Audits a backup store or a replica. Damaged or missing backups are part of the result.
pub(crate) async fn audit(KeyedStore { store, keys }: KeyedStore) -> Result<StoreAudit, AuditError> {
    let side = KeyedStore { store: follow_updates(store).await.map_err(AuditError::Open)?, keys };
    let url = side.store.describe();

    let Some(object) = lineage::read_original_or_copy(&*side.store).await.map_err(AuditError::Open)? else {
        return Ok(StoreAudit {
            url,
            damage: Some("the lineage object is missing".to_owned()),
            ..StoreAudit::default()
        });
    };
    let (lineage, _) = Lineage::decode(&object.bytes)?;

    let is_agent = lineage.is_agent();
    let is_replica = lineage::read(&*side.store).await?.is_none();
    Ok(StoreAudit { url, is_agent, is_replica, ..Box::pin(inspect(&side, lineage)).await? })
}

async fn inspect(KeyedStore { store, keys }: &KeyedStore, lineage: Lineage) -> Result<StoreAudit, AuditError> {
    let epoch = Some((lineage.lineage, lineage.epoch));
    let contents = catalogue::read(store, keys).await?;
    let criteria = SelectionCriteria::of(&lineage, &contents, Trust::Verified);
    // An agent's earlier epochs are other histories.
    let is_in_history = |listed: &&ListedSnapshot| !lineage.is_agent() || listed.stream().epoch == lineage.epoch;
    let Some(latest) = choose(&contents, &criteria).chosen.filter(is_in_history) else {
        let damage = Some(match contents.unreadable.last() {
            Some(unreadable) => format!("there is no verified snapshot that can be read: {}", unreadable.reason),
            None => "there is no verified snapshot".to_owned(),
        });
        return Ok(StoreAudit {
            epoch,
            written: last_written(&**store, keys, &contents, Stream::of(&lineage), Revision(0)).await?,
            damage,
            ..StoreAudit::default()
        });
    };

    let gap = find_gap(&**store, keys, &contents, Some(&lineage), latest).await?;
    let written = gap.map_or(latest_revision(&contents, Some(&lineage), latest), |gap| gap.written);

    let auditor = Auditor::new(store.clone(), keys.clone());
    let audit = auditor.audit(&contents, lineage.lineage, latest.stream(), Depth::Full).await?;
    // `latest` can be ahead of the audit, which ignores the final snapshot of a pause.
    let mut intact = latest.revision().max(audit.revision.unwrap_or_default());
    let mut damage = audit.damage;
    if let Some(Links::Broken { revision }) = audit.links {
        intact = latest.revision().max(revision);
        damage = Some(format!("the backups have two different histories at revision {revision}"));
    }

    // If the snapshot is from an earlier epoch, writes after that epoch's end were discarded by a restore.
    let restorable = epoch_end(&contents, &lineage, latest).map_or(intact, |end| intact.min(end));

    let unverified = unverified_after(&contents, latest).map(|later| {
        format!("a later snapshot is not verified; run `e2d snapshot verify {}` on a node", later.archive.id)
    });
    Ok(StoreAudit {
        epoch,
        restorable,
        written,
        damage: unverified.or(damage),
        lacks_checksums: audit.links == Some(Links::Unproved),
        ..StoreAudit::default()
    })
}
