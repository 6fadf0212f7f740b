//! Lists the part of a stream that can hold expired deltas.

use crate::delta::{DeltaName, PREFIX, Stream};
use crate::store::{Key, Prefix, Store, StoreError, next_page};
use std::ops::RangeInclusive;

/// Where the next listing of a delta stream starts, assuming that the expired deltas found so far get deleted.
#[derive(Clone, Debug, Default)]
pub(super) struct Cursor {
    /// No delta remains at or before this key.
    after: Option<Key>,
    /// The stream has no delta left.
    pub(super) is_empty: bool,
    pub(super) first_kept: Option<DeltaName>,
}

impl Cursor {
    /// Lists a stream's deltas from this cursor on, and returns the expired ones. Advances the cursor up to the first
    /// delta that is kept, and sets `is_empty` if none is.
    ///
    /// `recent` is the period, in Unix seconds, in which all deltas are kept. The scan stops at a page written entirely
    /// within it, because later deltas are newer still. Deltas dated in the future don't stop it, so a wrong clock
    /// cannot block pruning for longer than that period.
    pub(super) async fn scan(
        &mut self,
        store: &dyn Store,
        stream: Stream,
        recent: &RangeInclusive<i64>,
        is_expired: impl Fn(&DeltaName) -> bool,
    ) -> Result<Vec<DeltaName>, StoreError> {
        let prefix = Prefix::trusted(stream.prefix(PREFIX));
        let mut after = self.after.clone();
        let mut expired = Vec::new();
        self.is_empty = true;
        self.first_kept = None;

        loop {
            let page = next_page(store, &prefix, &mut after).await?;
            let mut recent_count = 0;
            for name in page.entries.iter().filter_map(|entry| DeltaName::parse(&entry.key)) {
                if is_expired(&name) {
                    expired.push(name);
                    // Advance only while no delta has been kept, because a later scan must see that one again.
                    if self.is_empty {
                        self.after = Some(name.key());
                    }
                } else {
                    self.is_empty = false;
                    self.first_kept.get_or_insert(name);
                    recent_count += usize::from(recent.contains(&name.written_at));
                }
            }

            let is_page_recent = recent_count == page.entries.len();
            if !page.more || is_page_recent {
                return Ok(expired);
            }
        }
    }
}
