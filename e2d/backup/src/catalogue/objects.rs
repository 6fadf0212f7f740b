//! Reads a snapshot's metadata objects and classifies the snapshot.

use super::list::{ListedVersion, Parts};
use super::{Contents, DamagedSnapshot, ListedSnapshot, UnreadableSnapshot};
use crate::checksum::Checksum;
use crate::keys::Keys;
use crate::snapshot::{
    Check, DrillResult, Encryption, MAX_CHECK_BYTES, MAX_MANIFEST_BYTES, Manifest, ManifestError, Outcome, Part,
    SnapshotName, StoredCheck, StoredSnapshot, WrappedKey, truncate_reason,
};
use crate::store::{Span, Store, StoreError};
use std::error::Error;

const KEY_MISSING: &str = "data key is missing from the backup store";
const KEY_MALFORMED: &str = "cannot parse the data key";
const UNENCRYPTED: &str = "snapshot is not encrypted, but encryption is required";
const UNKNOWN_KEY_START: &str = "encrypted with master key ";
const UNKNOWN_KEY_END: &str = ", which is not configured";
const DATA_MISSING: &str = "data object is missing";
const SIZE_MISMATCH: &str = "snapshot size mismatch";

impl DamagedSnapshot {
    /// Returns whether an object is missing or truncated, as opposed to a whole snapshot that failed verification.
    pub(crate) fn is_incomplete(&self) -> bool {
        self.archive.is_none() || self.reason == DATA_MISSING || self.reason.starts_with(SIZE_MISMATCH)
    }
}

impl UnreadableSnapshot {
    /// Returns whether the snapshot's data key is gone or damaged, so that no master key could open it.
    #[must_use]
    pub fn has_lost_its_key(&self) -> bool {
        [KEY_MISSING, KEY_MALFORMED].contains(&self.reason.as_str())
    }

    /// Returns whether the snapshot is rejected only because it is not encrypted, and the reader has a master key.
    #[must_use]
    pub fn is_unencrypted(&self) -> bool {
        self.reason == UNENCRYPTED
    }

    /// Returns the ID of the snapshot's master key, if the reader has no key with that ID.
    #[must_use]
    pub fn missing_master_key(&self) -> Option<&str> {
        self.reason.strip_prefix(UNKNOWN_KEY_START)?.strip_suffix(UNKNOWN_KEY_END)
    }
}

#[derive(Debug)]
enum ReadResult<T> {
    Done(T),
    /// The object was deleted after it was listed.
    Gone,
    /// An error that affects only this object, such as access denied.
    Unreadable(String),
}

/// The cached read of an object, with its version if the listing showed it. `None` until the object is first read.
#[derive(Debug)]
struct CachedObject<T>(Option<(Option<ListedVersion>, ReadResult<T>)>);

impl<T> Default for CachedObject<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<T> CachedObject<T> {
    /// Runs `read` only if a version is wanted.
    async fn read(
        wanted: Option<ListedVersion>,
        read: impl Future<Output = Result<ReadResult<T>, StoreError>>,
    ) -> Result<Self, StoreError> {
        if wanted.is_none() {
            return Ok(Self::default());
        }
        Ok(Self(Some((wanted, read.await?))))
    }

    /// Returns the listed version if it is not cached. Failed reads are always retried.
    fn version_to_read(&self, listed: Option<ListedVersion>) -> Option<ListedVersion> {
        listed.filter(|listed| !matches!(&self.0, Some((Some(seen), ReadResult::Done(_))) if seen == listed))
    }

    fn replace(&mut self, later: Self) {
        if later.0.is_some() {
            *self = later;
        }
    }

    fn is_unreadable(&self) -> bool {
        matches!(self.0, Some((_, ReadResult::Unreadable(_))))
    }

    fn is_gone(&self) -> bool {
        matches!(self.0, Some((_, ReadResult::Gone)))
    }
}

#[derive(Debug)]
enum ManifestProblem {
    Damaged(String),
    Unreadable(String),
}

/// The objects of a snapshot that need to be read, with their listed versions.
#[derive(Clone, Copy, Debug)]
pub(super) struct PendingReads {
    manifest: Option<ListedVersion>,
    check: Option<ListedVersion>,
    key: Option<ListedVersion>,
    is_key_unlisted: bool,
    is_data_unlisted: bool,
    /// What the cached manifest says.
    is_encrypted: bool,
}

/// The cached metadata objects of one snapshot.
#[derive(Debug, Default)]
pub(super) struct Objects {
    manifest: CachedObject<Result<StoredSnapshot, ManifestProblem>>,
    check: CachedObject<Option<StoredCheck>>,
    /// The wrapped data key of an encrypted snapshot. Holds `None` if this e2d version cannot parse the key object.
    key: CachedObject<Option<WrappedKey>>,
    /// The size of the data object, if the listing did not show it or the data key is gone.
    data_bytes: Option<ReadResult<u64>>,
}

impl Objects {
    /// Returns the reads needed to bring the cache up to date with a listing, or `None` if there are none.
    pub(super) fn pending_reads(&self, parts: &Parts) -> Option<PendingReads> {
        parts.manifest?;
        let manifest = self.manifest.version_to_read(parts.manifest);
        let check = self.check.version_to_read(parts.check);
        let key = self.key.version_to_read(parts.key);

        // The data and its key sort before the manifest, so they may have been written after the listing passed them.
        let is_data_unlisted = parts.data_bytes.is_none();
        let is_key_unlisted = parts.key.is_none();
        let is_encrypted = self.is_encrypted();
        let lacks_part = is_data_unlisted || (is_encrypted && is_key_unlisted);

        let has_pending = lacks_part || [manifest, check, key].iter().any(Option::is_some);
        has_pending.then_some(PendingReads { manifest, check, key, is_key_unlisted, is_data_unlisted, is_encrypted })
    }

    /// Returns whether the snapshot uses a known encryption scheme. Another scheme may have other objects.
    fn is_encrypted(&self) -> bool {
        let Some((_, ReadResult::Done(Ok(snapshot)))) = &self.manifest.0 else { return false };
        snapshot.manifest.encryption.as_ref().is_some_and(Encryption::is_supported)
    }

    /// Returns whether only the manifest is left, as during a prune or after an interrupted one.
    fn has_lost_data_and_key(&self) -> bool {
        self.key.is_gone() && matches!(self.data_bytes, Some(ReadResult::Gone))
    }

    /// Fetches the objects in `wanted`. An error that affects only one object is recorded in the result instead of
    /// returned.
    pub(super) async fn read(store: &dyn Store, name: SnapshotName, wanted: PendingReads) -> Result<Self, StoreError> {
        let (manifest, check) = tokio::join!(
            CachedObject::read(wanted.manifest, read_manifest(store, name)),
            CachedObject::read(wanted.check, read_check(store, name)),
        );
        let mut read = Self { manifest: manifest?, check: check?, ..Self::default() };

        let is_encrypted = wanted.is_encrypted || read.is_encrypted();
        if wanted.key.is_some() || (is_encrypted && wanted.is_key_unlisted) {
            let found = store.get(&name.key(Part::Key), MAX_MANIFEST_BYTES).await;
            let key = classify_read(found)?.map(|object| WrappedKey::decode(&object.bytes));
            read.key = CachedObject(Some((wanted.key, key)));
        }

        // Pruning deletes the data before its key, so the listing of the data may be outdated too.
        if wanted.is_data_unlisted || read.key.is_gone() {
            let size_only = Span { start_bytes: 0, length_bytes: Some(0) };
            let part = if is_encrypted { Part::EncryptedData } else { Part::Data };
            let found = store.get_stream(&name.key(part), size_only).await;
            read.data_bytes = Some(classify_read(found)?.map(|download| download.size_bytes));
        }
        Ok(read)
    }

    /// Updates the cache with newer reads.
    pub(super) fn merge(&mut self, later: Self) {
        self.manifest.replace(later.manifest);
        self.check.replace(later.check);
        self.key.replace(later.key);
        self.data_bytes = later.data_bytes;
    }

    /// Returns the checksum that the snapshot's verification has recorded.
    pub(super) fn checksum(&self) -> Option<Checksum> {
        let Some((_, ReadResult::Done(Some(stored)))) = &self.check.0 else { return None };
        stored.checksum
    }

    /// Returns whether any of the objects exists but cannot be read.
    pub(super) fn has_unreadable(&self) -> bool {
        let data = matches!(self.data_bytes, Some(ReadResult::Unreadable(_)));
        data || self.manifest.is_unreadable() || self.check.is_unreadable() || self.key.is_unreadable()
    }

    /// Adds the snapshot to `contents` as restorable, damaged, unreadable or incomplete.
    ///
    /// `parts` says which of the snapshot's objects the store's listing showed, and `self` caches their contents.
    /// *Damaged* means corrupt. An *unreadable* snapshot may be intact, but this node lacks the key, the permission or
    /// support for its format.
    pub(super) fn classify_into(&self, contents: &mut Contents, keys: &Keys, name: SnapshotName, parts: &Parts) {
        // The manifest is written last, so without it the upload is in progress or was abandoned.
        if parts.manifest.is_none() {
            let has_other_parts = parts.data_bytes.is_some() || parts.key.is_some();
            if has_other_parts {
                contents.incomplete.push(name);
            }
            return;
        }

        match &self.manifest.0 {
            // Retention never deletes an unreadable snapshot, and no key could open this one.
            Some((_, ReadResult::Done(Ok(snapshot)))) if self.has_lost_data_and_key() => {
                let archive = Some(Box::new(snapshot.clone()));
                contents.damaged.push(DamagedSnapshot { name, archive, reason: DATA_MISSING.to_owned() });
            }
            Some((_, ReadResult::Done(Ok(snapshot)))) => match self.encryption_problem(keys, snapshot) {
                Some(reason) => {
                    let lineage = Some(snapshot.manifest.lineage);
                    contents.unreadable.push(UnreadableSnapshot { name, lineage, reason });
                }
                None => self.classify_readable(contents, snapshot, parts),
            },
            Some((_, ReadResult::Done(Err(ManifestProblem::Damaged(reason))))) => {
                contents.damaged.push(DamagedSnapshot { name, archive: None, reason: reason.clone() });
            }
            Some((_, ReadResult::Done(Err(ManifestProblem::Unreadable(reason))) | ReadResult::Unreadable(reason))) => {
                contents.unreadable.push(UnreadableSnapshot { name, lineage: None, reason: reason.clone() });
            }
            // The manifest was deleted after the listing, or has not been read.
            Some((_, ReadResult::Gone)) | None => {}
        }
    }

    /// Returns why a snapshot cannot be used with these keys. If encryption is on, an unencrypted snapshot is rejected,
    /// because anyone with access to the store could have written it.
    fn encryption_problem(&self, keys: &Keys, snapshot: &StoredSnapshot) -> Option<String> {
        let Some(encryption) = &snapshot.manifest.encryption else {
            return keys.encrypts().then(|| UNENCRYPTED.to_owned());
        };
        if !encryption.is_supported() {
            return Some(format!("unsupported encryption scheme {}", encryption.scheme));
        }
        match &self.key.0 {
            Some((_, ReadResult::Done(Some(key)))) if keys.has(key.master_id()) => None,
            Some((_, ReadResult::Done(Some(key)))) => {
                Some(format!("{UNKNOWN_KEY_START}{}{UNKNOWN_KEY_END}", truncate_reason(key.master_id())))
            }
            Some((_, ReadResult::Done(None))) => Some(KEY_MALFORMED.to_owned()),
            Some((_, ReadResult::Unreadable(reason))) => Some(reason.clone()),
            Some((_, ReadResult::Gone)) | None => Some(KEY_MISSING.to_owned()),
        }
    }

    /// Adds a snapshot that has a valid manifest and no encryption problem to one of the lists in `contents`.
    ///
    /// It is damaged if its data object is missing, has the wrong size or has failed verification, and unreadable if
    /// that object's size cannot be read. Otherwise it is restorable, whether or not it has been verified.
    fn classify_readable(&self, contents: &mut Contents, snapshot: &StoredSnapshot, parts: &Parts) {
        let name = snapshot.name();
        let expected_bytes = snapshot.manifest.stored.size_bytes;
        // A listing can miss a data object that was just written. Its size was then requested separately.
        let stored_bytes = match (parts.data_bytes, &self.data_bytes) {
            (Some(size_bytes), _) => Some(size_bytes),
            (None, Some(ReadResult::Done(size_bytes))) => Some(*size_bytes),
            (None, Some(ReadResult::Unreadable(reason))) => {
                let lineage = Some(snapshot.manifest.lineage);
                contents.unreadable.push(UnreadableSnapshot { name, lineage, reason: reason.clone() });
                return;
            }
            (None, Some(ReadResult::Gone) | None) => None,
        };

        let mut add_as_damaged = |reason| {
            contents.damaged.push(DamagedSnapshot { name, archive: Some(Box::new(snapshot.clone())), reason });
        };
        match stored_bytes {
            None => return add_as_damaged(DATA_MISSING.to_owned()),
            Some(size_bytes) if size_bytes != expected_bytes => {
                return add_as_damaged(format!("{SIZE_MISMATCH}: found {size_bytes} bytes, expected {expected_bytes}"));
            }
            Some(_) => {}
        }

        // The check object records the result of verification. Its cached copy counts only while it is still listed.
        let (check, check_read_error) = match &self.check.0 {
            Some((_, ReadResult::Done(Some(stored)))) if parts.check.is_some() => (Some(&stored.check), None),
            Some((_, ReadResult::Unreadable(reason))) if parts.check.is_some() => (None, Some(reason.clone())),
            _ => (None, None),
        };

        // Ignore a verification result that belongs to another snapshot, or that reports a lower revision than the
        // manifest's, which is impossible.
        let is_plausible = |check: &&Check| {
            let has_possible_revision = match &check.outcome {
                Outcome::Sound(database) => database.revision >= snapshot.manifest.revision,
                Outcome::Damaged { .. } => true,
            };
            check.archive == snapshot.id && has_possible_revision
        };

        match check.filter(is_plausible) {
            Some(Check { outcome: Outcome::Damaged { reason }, .. }) => add_as_damaged(reason.clone()),
            passed_check => {
                // A drill is a trial restore. A snapshot that failed one stays listed, but as unverified.
                let drill = passed_check.and_then(|check| check.drill.clone());
                let has_failed_drill = drill.as_ref().is_some_and(|drill| drill.failure_reason().is_some());
                let verified = if has_failed_drill { None } else { passed_check.cloned() };
                contents.archives.push(ListedSnapshot {
                    archive: snapshot.clone(),
                    verified,
                    drill,
                    unread: check_read_error,
                });
            }
        }
    }
}

impl<T> ReadResult<T> {
    fn map<U>(self, change: impl FnOnce(T) -> U) -> ReadResult<U> {
        match self {
            Self::Done(found) => ReadResult::Done(change(found)),
            Self::Gone => ReadResult::Gone,
            Self::Unreadable(reason) => ReadResult::Unreadable(reason),
        }
    }
}

/// Separates errors that affect only this object from those that affect the whole store, which are returned.
fn classify_read<T>(found: Result<Option<T>, StoreError>) -> Result<ReadResult<T>, StoreError> {
    match found {
        Ok(Some(found)) => Ok(ReadResult::Done(found)),
        Ok(None) => Ok(ReadResult::Gone),
        Err(error) if error.is_object_specific() => Ok(ReadResult::Unreadable(chain(&error))),
        Err(error) => Err(error),
    }
}

async fn read_manifest(
    store: &dyn Store,
    name: SnapshotName,
) -> Result<ReadResult<Result<StoredSnapshot, ManifestProblem>>, StoreError> {
    let found = store.get(&name.key(Part::Manifest), MAX_MANIFEST_BYTES).await;
    if let Err(StoreError::TooLarge { size_bytes, .. }) = found {
        let error = ManifestError::TooLarge(size_bytes as usize);
        return Ok(ReadResult::Done(Err(ManifestProblem::Damaged(error.to_string()))));
    }
    Ok(classify_read(found)?.map(|object| parse_manifest(name, &object.bytes)))
}

fn parse_manifest(name: SnapshotName, bytes: &[u8]) -> Result<StoredSnapshot, ManifestProblem> {
    let snapshot = match Manifest::decode(bytes) {
        Ok(snapshot) => snapshot,
        Err(error @ ManifestError::UnknownFormat(_)) => return Err(ManifestProblem::Unreadable(error.to_string())),
        Err(error) => return Err(ManifestProblem::Damaged(truncate_reason(&error.to_string()))),
    };
    if snapshot.name() != name {
        return Err(ManifestProblem::Damaged(format!("manifest belongs to snapshot {}", snapshot.name())));
    }
    Ok(snapshot)
}

/// Reads a snapshot's verification result. Returns `Done(None)` if this version cannot parse it.
async fn read_check(store: &dyn Store, name: SnapshotName) -> Result<ReadResult<Option<StoredCheck>>, StoreError> {
    let found = store.get(&name.key(Part::Check), MAX_CHECK_BYTES).await;
    Ok(classify_read(found)?.map(|object| {
        let mut stored = StoredCheck::decode(&object.bytes)?;
        let check = &mut stored.check;
        if let Outcome::Damaged { reason } = &mut check.outcome {
            *reason = truncate_reason(reason);
        }
        if let Some(DrillResult::Failed { reason }) = check.drill.as_mut().map(|drill| &mut drill.result) {
            *reason = truncate_reason(reason);
        }
        Some(stored)
    }))
}

/// Formats an error chain, truncated to the length limit of a reason.
pub(super) fn chain(error: &dyn Error) -> String {
    truncate_reason(&e2d_support::error::chain(error))
}
