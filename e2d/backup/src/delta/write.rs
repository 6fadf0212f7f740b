//! Uploads deltas.

use super::content::{download, encode};
use super::{CheckedDelta, Delta, DeltaError, DeltaName, Pack, RecentDeltas, Stream, Summary};
use crate::checksum::Checksum;
use crate::keys::{DataKey, KeyError, KeyLocation, Keys};
use crate::store::{Disposition, Store, StoreError, put_once};
use e2d_core::base::id::Nonce;
use e2d_core::state::branches::BranchId;
use jiff::Timestamp;
use prost::Message as _;
use std::sync::Arc;

/// Uploads the deltas of one stream, for one uninterrupted sequence of revisions.
pub struct Writer {
    store: Arc<dyn Store>,
    stream: Stream,
    nonce: Nonce,
    key: Option<Arc<DataKey>>,
    /// The pack that is being filled.
    pack: Option<Pack>,
}

/// An encoded delta, ready for upload.
///
/// A retry must upload these same bytes. Different content under the same name would reuse the encryption key and
/// nonces, and the store would reject it.
pub struct EncodedDelta {
    name: DeltaName,
    bytes: Vec<u8>,
    /// The encoded [`Summary`]; `None` if a record is invalid.
    summary: Option<Vec<u8>>,
    /// The checksums before and after the delta.
    pub(crate) ends: Option<(Checksum, Checksum)>,
}

impl EncodedDelta {
    pub(crate) fn name_and_size(&self) -> (DeltaName, u64) {
        (self.name, self.bytes.len() as u64)
    }
}

/// A delta upload failed. The object may exist anyway, and is then complete.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    #[error("cannot upload delta {segment}")]
    Store { segment: DeltaName, source: StoreError },
    /// The delta is empty, too large, or lacks a change within its range.
    #[error("invalid delta {0}: empty, too large or incomplete")]
    Unfit(DeltaName),
}

impl WriteError {
    #[must_use]
    pub fn disposition(&self) -> Disposition {
        match self {
            Self::Store { source, .. } => source.disposition(),
            Self::Unfit(_) => Disposition::Fatal,
        }
    }
}

impl Writer {
    /// Creates a writer, with its own data key if encryption is on. `nonce` must be fresh.
    pub async fn new(store: Arc<dyn Store>, keys: &Keys, stream: Stream, nonce: Nonce) -> Result<Self, KeyError> {
        let key = keys.create_data_key(&*store, stream.key_location(nonce)).await?.map(Arc::new);
        Ok(Self { store, stream, nonce, key, pack: None })
    }

    /// Encodes a delta for upload. `known_at` is when its last change was seen.
    pub async fn pack(&self, delta: Delta, known_at: Timestamp) -> Result<EncodedDelta, WriteError> {
        self.pack_checked(delta.into(), known_at).await
    }

    /// Like [`Self::pack`], for a delta that states its checksums.
    pub async fn pack_checked(&self, checked: CheckedDelta, known_at: Timestamp) -> Result<EncodedDelta, WriteError> {
        let CheckedDelta { delta, checksums } = &checked;
        let ends = checksums.first().copied().zip(checksums.last().copied());
        let name = DeltaName {
            stream: self.stream,
            last: delta.last(),
            follows: delta.follows,
            written_at: known_at.as_second().saturating_add(1),
            writer: self.nonce,
            encrypted: self.key.is_some(),
        };
        if delta.records.is_empty() {
            return Err(WriteError::Unfit(name));
        }
        let key = self.key.clone();
        let packed = tokio::task::spawn_blocking(move || {
            let summary = Summary::of(&checked).ok().map(|summary| summary.encode_to_vec());
            (encode(&checked, &name, key.as_deref()), summary)
        })
        .await;
        let Ok((Ok(bytes), summary)) = packed else { return Err(WriteError::Unfit(name)) };
        Ok(EncodedDelta { name, bytes, summary, ends })
    }

    /// Uploads a delta. Also succeeds if an earlier attempt already stored it.
    pub async fn put(&self, EncodedDelta { name, bytes, .. }: &EncodedDelta) -> Result<DeltaName, WriteError> {
        let put = put_once(&*self.store, &name.key(), bytes).await;
        put.map_err(|source| WriteError::Store { segment: *name, source }).map(|()| *name)
    }

    /// Checks that the store returns an uploaded delta unchanged.
    pub(crate) async fn read_back(&self, EncodedDelta { name, bytes, .. }: &EncodedDelta) -> Result<(), DeltaError> {
        if download(&*self.store, *name).await? == *bytes {
            return Ok(());
        }
        Err(DeltaError::Damaged { segment: *name, what: "the store returned other bytes than were uploaded".into() })
    }

    /// Checks that the store has this writer's data key, and that `keys` can decrypt it.
    pub(crate) async fn check_key(&self, keys: &Keys) -> Result<(), KeyError> {
        match self.key_location() {
            Some(location) => keys.load_data_key(&*self.store, &location).await.map(drop),
            None => Ok(()),
        }
    }

    /// Returns `None` if encryption is off.
    pub(crate) fn key_location(&self) -> Option<KeyLocation> {
        self.key.is_some().then(|| self.stream.key_location(self.nonce))
    }

    pub(crate) fn branch(&self) -> Option<BranchId> {
        BranchId::of(self.nonce)
    }

    pub(crate) fn has_written(&self, name: &DeltaName) -> bool {
        name.writer == self.nonce
    }

    /// Adds an uploaded delta to a cache.
    pub fn cache(&self, uploaded: &EncodedDelta, recent: &RecentDeltas) {
        recent.insert(uploaded.name, &uploaded.bytes, self.key.clone());
    }

    /// Adds an uploaded delta to the current pack, and returns the pack once it is complete.
    pub fn add_to_pack(&mut self, EncodedDelta { name, bytes, summary, .. }: EncodedDelta) -> Option<Pack> {
        self.pack.take_if(|pack| pack.is_too_old_for(&name));
        let pack = self.pack.get_or_insert_with(|| Pack::starting_at(name, self.store.clone(), self.key.clone()));
        pack.add(name, bytes, summary);
        self.pack.take_if(|pack| pack.is_complete())
    }
}
