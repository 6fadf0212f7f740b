//! Checks that a backup store is this etcd cluster's, and starts its epochs by compare-and-swap.

#[cfg(test)]
mod tests;

use super::AgentStoreError;
use crate::store::agent_store::{has_lease, infer_lineage, key, prefix};
use crate::store::misuse::refuse_inner_directory;
use e2d_agent::lineage::{Epochs, NewEpoch, Recorded};
use e2d_backup::catalogue::{self, Reader};
use e2d_backup::keys::Keys;
use e2d_backup::store::{Condition, Store, StoreError};
use e2d_backup::{delta, lineage, snapshot};
use e2d_core::base::id::{ClusterId, Epoch};
use e2d_core::observe::OtherBackups;
use e2d_core::state::epoch_log::EpochLog;
use e2d_core::state::lineage::Lineage;
use e2d_support::error::chain;
use std::sync::Arc;

/// Stands in for the owner MAC, because agents share no key.
const OWNER: &str = "e2d agent";
/// How many of the newest snapshots the check of the master key reads. Some may be incomplete.
const KEY_CHECK_SNAPSHOTS: usize = 8;

/// A store that an agent of one cluster may write to.
#[derive(Clone, Debug)]
pub(crate) struct Opened {
    pub(crate) epochs: Epochs,
    /// Holds while the lineage object is as it was read.
    unchanged: Condition,
}

/// Reads the store's lineage, and refuses a store that is not for the agents of `cluster`. Writes nothing.
///
/// `accepted` is `--accept-cluster-id`: that cluster may follow another one.
pub(crate) async fn open(
    store: &Arc<dyn Store>,
    keys: &Keys,
    cluster: ClusterId,
    accepted: Option<ClusterId>,
) -> Result<Opened, AgentStoreError> {
    let object = lineage::read(&**store).await?;
    let intact = object.as_ref().filter(|object| !lineage::is_truncated(&object.bytes));
    let is_stored = intact.is_some();
    let found = match intact.map(|object| Recorded::decode(&object.bytes)) {
        Some(Ok(stored)) if stored.lineage.is_agent() => Some(stored),
        Some(Ok(_)) => return Err(AgentStoreError::Supervisor(store.describe())),
        Some(Err(error)) => return Err(AgentStoreError::Lineage(store.describe(), error)),
        None => {
            recover(store, keys, object.is_some()).await?.map(|lineage| Recorded { lineage, log: EpochLog::default() })
        }
    };

    if let Some(stored) = found.as_ref().map(|found| found.lineage.cluster_id())
        && stored != cluster
        && accepted != Some(cluster)
    {
        return Err(AgentStoreError::OtherCluster { store: store.describe(), stored, found: cluster });
    }

    check_master_key(store, keys).await?;

    let unchanged = object.map_or(Condition::Absent, |object| Condition::Matches(object.version));
    Ok(Opened { epochs: Epochs::new(cluster, found, is_stored), unchanged })
}

/// Refuses an agent without the latest snapshot's master key. It would continue with another key, or unencrypted.
async fn check_master_key(store: &Arc<dyn Store>, keys: &Keys) -> Result<(), AgentStoreError> {
    let mut reader = Reader::new(store.clone(), keys.clone(), KEY_CHECK_SNAPSHOTS);
    let contents = Box::pin(reader.snapshots()).await?;
    let newest_readable = contents.archives.iter().map(|listed| listed.archive.name()).max();

    // The other reasons are damage, an outage or a change to encryption, none of which may stop the backups.
    for snapshot in contents.unreadable.iter().filter(|snapshot| Some(snapshot.name) > newest_readable) {
        if let Some(error) = keys.find_missing_master_key(&**store, snapshot.name).await? {
            return Err(AgentStoreError::MasterKey { store: store.describe(), why: chain(&error) });
        }
    }
    Ok(())
}

/// Finds the lineage of a store without an intact lineage object. Returns `None` if a new one can start there.
async fn recover(store: &Arc<dyn Store>, keys: &Keys, is_truncated: bool) -> Result<Option<Lineage>, AgentStoreError> {
    if lineage::read_copy(&**store).await?.is_some() {
        return Err(AgentStoreError::Replica(store.describe()));
    }

    let contents = catalogue::read_snapshots(store, keys).await?;
    let is_empty = contents.archives.is_empty() && contents.others() == OtherBackups::Nothing && !is_truncated;
    if is_empty {
        refuse_inner_directory(&**store).await?;
        return Ok(None);
    }

    let inferred = infer_lineage(&contents);
    let has_snapshots = !contents.archives.is_empty() || !contents.unreadable.is_empty();
    let is_unidentified = has_snapshots && inferred.is_none();
    if is_unidentified || !has_lease(&**store).await? {
        return Err(AgentStoreError::UnknownOwner(store.describe()));
    }
    Ok(inferred)
}

impl Opened {
    /// Starts the next epoch, unless the lineage object has changed since [`open`].
    pub(crate) async fn begin_epoch(&self, store: &dyn Store, epoch: &NewEpoch) -> Result<Recorded, AgentStoreError> {
        let now = jiff::Timestamp::now().as_millisecond();

        // A lineage object that was lost or rolled back does not know all epochs, and two histories must not share one.
        let mut number = self.epochs.next_number(now);
        for root in [snapshot::PREFIX, delta::PREFIX] {
            while let Some(used) = first_used_epoch(store, root, number).await? {
                number = used.next();
            }
        }

        let next = self.epochs.begin(epoch, number, now, rand::random);
        lineage::write(store, &next.log.encode(&next.lineage, OWNER), self.unchanged.clone()).await?;
        Ok(next)
    }
}

/// Returns the first epoch, starting at `from`, that has an object under `root`.
async fn first_used_epoch(store: &dyn Store, root: &str, from: Epoch) -> Result<Option<Epoch>, StoreError> {
    // `~` sorts after the previous epoch's keys. SeaweedFS would skip a directory whose own name it starts after.
    let after = from.0.checked_sub(1).map(|previous| key(&format!("{root}{previous:020}~"))).transpose()?;
    let page = store.list(&prefix(root)?, after.as_ref(), 1).await?;

    let directory = page.entries.first().and_then(|entry| entry.key.as_str().split('/').nth(1));
    let number = directory.and_then(|name| name.parse::<u64>().ok());
    Ok(number.filter(|number| (from.0..u64::MAX).contains(number)).map(Epoch))
}
