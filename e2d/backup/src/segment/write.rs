//! Uploads deltas.

use super::content::encode;
use super::{Segment, SegmentName, Stream};
use crate::keys::{DataKey, KeyError, Keys};
use crate::store::{Disposition, Store, StoreError, put_once};
use e2d_core::id::Nonce;
use jiff::Timestamp;
use std::sync::Arc;

/// Who writes the segments of a stream, for as long as it goes on without a break.
pub struct Writer {
    store: Arc<dyn Store>,
    stream: Stream,
    nonce: Nonce,
    key: Option<Arc<DataKey>>,
}

/// A segment as it is to lie in the store. Whoever tries again writes the same bytes: others under this name would be sealed by the same numbers, and the store
/// would refuse them.
pub struct Packed {
    name: SegmentName,
    bytes: Vec<u8>,
}

/// Why a segment was not written. It may be there all the same; then it is whole.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    /// The store did not take it.
    #[error("cannot upload delta {segment}")]
    Store {
        /// Which.
        segment: SegmentName,
        /// What the store said.
        source: StoreError,
    },
    /// It holds nothing, more than a segment may, or not every change from the first to the last.
    #[error("invalid delta {0}: empty, too large or incomplete")]
    Unfit(SegmentName),
}

impl WriteError {
    /// What the caller should do next.
    #[must_use]
    pub fn disposition(&self) -> Disposition {
        match self {
            Self::Store { source, .. } => source.disposition(),
            Self::Unfit(_) => Disposition::Fatal,
        }
    }
}

impl Writer {
    /// A writer with a data key of its own, if segments are to be encrypted. `nonce` must be fresh.
    pub async fn new(store: Arc<dyn Store>, keys: &Keys, stream: Stream, nonce: Nonce) -> Result<Self, KeyError> {
        let key = keys.make(&*store, stream.key_place(nonce)).await?.map(Arc::new);
        Ok(Self { store, stream, nonce, key })
    }

    /// Makes a segment, whose last change was known at an instant, ready for the store.
    pub async fn pack(&self, segment: Segment, known_at: Timestamp) -> Result<Packed, WriteError> {
        let name = SegmentName {
            stream: self.stream,
            last: segment.last(),
            follows: segment.follows,
            written_at: known_at.as_second().saturating_add(1),
            writer: self.nonce,
            encrypted: self.key.is_some(),
        };
        if segment.records.is_empty() {
            return Err(WriteError::Unfit(name));
        }
        let key = self.key.clone();
        let packed = tokio::task::spawn_blocking(move || encode(&segment, &name, key.as_deref())).await;
        let Ok(Ok(bytes)) = packed else { return Err(WriteError::Unfit(name)) };
        Ok(Packed { name, bytes })
    }

    /// Writes it, or finds that an earlier try did.
    pub async fn put(&self, Packed { name, bytes }: &Packed) -> Result<SegmentName, WriteError> {
        let put = put_once(&*self.store, &name.key(), bytes).await;
        put.map_err(|source| WriteError::Store { segment: *name, source }).map(|()| *name)
    }
}
