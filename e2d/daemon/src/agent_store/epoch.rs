//! Checks that a backup store is this etcd cluster's, and starts its epochs by compare-and-swap.

#[cfg(test)]
mod tests;

use super::{AgentStoreError, has_lease, key, prefix};
use e2d_backup::catalogue::{self, Contents, Reader};
use e2d_backup::keys::Keys;
use e2d_backup::store::{Condition, Store, StoreError};
use e2d_backup::{delta, lineage, snapshot};
use e2d_core::base::id::{ClusterId, Epoch, LineageId, NodeId, Nonce};
use e2d_core::observe::OtherBackups;
use e2d_core::state::layout::Layout;
use e2d_core::state::lineage::{AGENT_FORMAT, Claim, ClaimKind, Lineage, LineageState};
use std::sync::Arc;

/// Stands in for the owner MAC, because agents share no key.
const OWNER: &str = "e2d agent";
/// How many of the newest snapshots the check of the master key reads. Some may be incomplete.
const KEY_CHECK_SNAPSHOTS: usize = 8;

/// A store that an agent of one cluster may write to.
#[derive(Clone, Debug)]
pub(crate) struct Opened {
    cluster: ClusterId,
    latest: Option<Lineage>,
    /// Whether `latest` is the stored object. Otherwise it was inferred from the snapshots.
    is_stored: bool,
    /// Holds while the lineage object is as it was read.
    unchanged: Condition,
    /// A new epoch is numbered above this one.
    last_seen: Epoch,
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
    let latest = match intact.map(|object| Lineage::decode(&object.bytes)) {
        Some(Ok((stored, _))) if stored.is_agent() => Some(stored),
        Some(Ok(_)) => return Err(AgentStoreError::Supervisor(store.describe())),
        Some(Err(error)) => return Err(AgentStoreError::Lineage(store.describe(), error)),
        None => recover(store, keys, object.is_some()).await?,
    };

    if let Some(stored) = latest.as_ref().map(Lineage::cluster_id)
        && stored != cluster
        && accepted != Some(cluster)
    {
        return Err(AgentStoreError::OtherCluster { store: store.describe(), stored, found: cluster });
    }

    check_master_key(store, keys).await?;

    let unchanged = object.map_or(Condition::Absent, |object| Condition::Matches(object.version));
    Ok(Opened { cluster, latest, is_stored, unchanged, last_seen: Epoch(0) })
}

/// Refuses an agent without the latest snapshot's master key. It would continue with another key, or unencrypted.
async fn check_master_key(store: &Arc<dyn Store>, keys: &Keys) -> Result<(), AgentStoreError> {
    let mut reader = Reader::new(store.clone(), keys.clone(), KEY_CHECK_SNAPSHOTS);
    let contents = Box::pin(reader.snapshots()).await?;
    let newest_readable = contents.archives.iter().map(|listed| listed.archive.name()).max();

    for snapshot in contents.unreadable {
        // The other reasons are damage, an outage or a change to encryption, none of which may stop the backups.
        let why = snapshot.reason;
        let lacks_key = why.ends_with("which is not configured") || why.ends_with("passphrase: wrong master key");
        if lacks_key && Some(snapshot.name) > newest_readable {
            return Err(AgentStoreError::MasterKey { store: store.describe(), why });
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

/// Rebuilds an agent's lost lineage object from its snapshots. Returns `None` unless they are all of one lineage.
pub(crate) fn infer_lineage(contents: &Contents) -> Option<Lineage> {
    let newest = &contents.archives.last()?.archive.manifest;
    if contents.archives.iter().any(|listed| listed.archive.manifest.lineage != newest.lineage) {
        return None;
    }

    let claim = claim(newest.cluster_id, newest.node_id, "inferred from the snapshots");
    Some(Lineage { epoch: newest.epoch, ..first_epoch(newest.lineage, claim) })
}

impl Opened {
    /// Returns the epoch that the cluster may continue, or `None` if it needs a new one.
    pub(crate) fn current(&self) -> Option<&Lineage> {
        self.latest.as_ref().filter(|latest| self.is_stored && latest.cluster_id() == self.cluster)
    }

    /// Adds the highest epoch that this agent has seen, which the store may have lost.
    pub(crate) fn having_seen(self, last_seen: Epoch) -> Self {
        Self { last_seen, ..self }
    }

    pub(crate) fn was_emptied(&self) -> bool {
        self.latest.is_none() && self.last_seen > Epoch(0)
    }

    /// Starts the next epoch, unless the lineage object has changed since [`open`]. `why` is stored for operators.
    pub(crate) async fn begin_epoch(
        &self,
        store: &dyn Store,
        by: NodeId,
        why: &str,
    ) -> Result<Lineage, AgentStoreError> {
        let claim = claim(self.cluster, by, why);
        let mut next = match &self.latest {
            Some(latest) => latest.next_epoch(Nonce(rand::random()), claim),
            None => first_epoch(LineageId(rand::random::<u128>().max(1)), claim),
        };
        next.state = LineageState::Live;
        next.epoch = next.epoch.max(self.last_seen.next());

        // A lineage object that was lost or rolled back does not know all epochs, and two histories must not share one.
        for root in [snapshot::PREFIX, delta::PREFIX] {
            while let Some(used) = first_used_epoch(store, root, next.epoch).await? {
                next.epoch = used.next();
            }
        }

        lineage::write(store, &next.encode(OWNER), self.unchanged.clone()).await?;
        Ok(next)
    }
}

/// Returns the first epoch, starting at `from`, that has an object under `root`.
async fn first_used_epoch(store: &dyn Store, root: &str, from: Epoch) -> Result<Option<Epoch>, StoreError> {
    let after = key(&format!("{root}{:020}", from.0))?;
    let page = store.list(&prefix(root)?, Some(&after), 1).await?;

    let directory = page.entries.first().and_then(|entry| entry.key.as_str().split('/').nth(1));
    let number = directory.and_then(|name| name.parse::<u64>().ok());
    Ok(number.filter(|number| (from.0..u64::MAX).contains(number)).map(Epoch))
}

fn claim(cluster: ClusterId, by: NodeId, why: &str) -> Claim {
    Claim {
        nonce: Nonce(rand::random()),
        by,
        kind: ClaimKind::Adopt,
        founders: Vec::new(),
        source: None,
        evidence: vec![why.to_owned()],
        adopted: Some(cluster),
    }
}

fn first_epoch(lineage: LineageId, claim: Claim) -> Lineage {
    Lineage {
        format: AGENT_FORMAT,
        lineage,
        seq: 1,
        nonce: Nonce(rand::random()),
        epoch: Epoch(1),
        state: LineageState::Live,
        claim,
        members: Vec::new(),
        ending: None,
        pinned: None,
        history: Vec::new(),
        layout: Layout::default(),
        etcd: None,
    }
}
