//! Tells a store whose objects were deleted from one that never had any (S2).

use super::{End, History, Scan, Versions};
use e2d_backup::lineage;
use e2d_backup::store::{Condition, Key, Store, StoreError};
use jiff::Timestamp;

const NOTE: &[u8] = b"an operator has confirmed that a new cluster may start in this emptied store\n";

/// A store whose lineage object exists only as an old version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Emptied {
    /// When the lineage object was deleted. Azure does not record that.
    pub at: Option<Timestamp>,
    /// When its last version was written, which identifies this deletion.
    last_written_at: Timestamp,
}

impl Emptied {
    /// Returns `None` if the store has a lineage object, or no old version of one.
    pub async fn find(versions: &dyn Versions) -> Result<Option<Self>, StoreError> {
        let history = Scan::one(versions, lineage::KEY).await?;
        let Some(last) = history.as_ref().and_then(|history| history.versions.last()) else { return Ok(None) };

        Ok(match last.end {
            End::Deleted(at) => Some(Self { at, last_written_at: last.created_at }),
            End::Current | End::Replaced(_) => None,
        })
    }

    /// Returns whether the store has had a lineage object again, after the first deletion that follows `time`.
    pub async fn was_used_again(versions: &dyn Versions, time: Timestamp) -> Result<bool, StoreError> {
        let Some(History { mut versions, .. }) = Scan::one(versions, lineage::KEY).await? else { return Ok(false) };

        versions.pop();
        Ok(versions.iter().any(|version| matches!(version.end, End::Deleted(Some(at)) if at >= time)))
    }

    /// Returns whether an operator has allowed an empty cluster after this deletion.
    pub async fn is_accepted(&self, store: &dyn Store) -> Result<bool, StoreError> {
        Ok(store.get(&self.acceptance_key()?, NOTE.len()).await?.is_some())
    }

    /// Allows an empty cluster. That does not cover a later deletion.
    pub async fn accept(&self, store: &dyn Store) -> Result<(), StoreError> {
        match store.put(&self.acceptance_key()?, NOTE, Condition::Absent).await {
            Ok(_) | Err(StoreError::Conflict { .. }) => Ok(()),
            Err(error) => Err(error),
        }
    }

    fn acceptance_key(&self) -> Result<Key, StoreError> {
        Key::new(format!("fresh-start/{}", self.last_written_at.as_millisecond())).map_err(super::history::invalid_key)
    }
}
