//! Keeps the deltas that this process has just uploaded, so that copying them to a replica needs no download.

use super::DeltaName;
use crate::keys::DataKey;
use bytes::Bytes;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

const MAX_BYTES: usize = 2 << 20;
const MAX_DELTAS: usize = 1024;

/// A stored delta and its data key.
type Cached = (Bytes, Option<Arc<DataKey>>);

/// A cache of stored deltas, which drops the oldest beyond 2 MiB.
#[derive(Default)]
pub struct RecentDeltas(Mutex<BTreeMap<DeltaName, Cached>>);

impl RecentDeltas {
    pub(super) fn insert(&self, name: DeltaName, stored: &[u8], key: Option<Arc<DataKey>>) {
        if stored.len() > MAX_BYTES {
            return;
        }
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.insert(name, (Bytes::copy_from_slice(stored), key));
        while all.len() > MAX_DELTAS || all.values().map(|(stored, _)| stored.len()).sum::<usize>() > MAX_BYTES {
            all.pop_first();
        }
    }

    pub(super) fn take(&self, name: &DeltaName) -> Option<Cached> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(name)
    }
}
