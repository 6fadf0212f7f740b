//! Reads a snapshot's metadata objects and classifies the snapshot.

use super::list::{Parts, State};
use super::{Contents, Damaged, Listed, Unreadable};
use crate::archive::{
    Archive, ArchiveName, Check, DrillResult, MAX_CHECK_BYTES, MAX_MANIFEST_BYTES, Manifest, ManifestError, Outcome,
    Part, WrappedKey,
};
use crate::keys::Keys;
use crate::store::{Span, Store, StoreError};
use std::error::Error;

const MAX_REASON: usize = 500;

/// The result of reading one object.
#[derive(Debug)]
enum Read<T> {
    Done(T),
    /// The object was deleted after it was listed.
    Gone,
    /// An error that affects only this object, such as access denied.
    Closed(String),
}

/// The cached read of one version of an object. `None` until it is first read.
#[derive(Debug)]
struct Object<T>(Option<(State, Read<T>)>);

impl<T> Default for Object<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<T> Object<T> {
    /// Returns the listed version if it is not cached. Failed reads are always retried.
    fn wanted(&self, listed: Option<State>) -> Option<State> {
        listed.filter(|listed| !matches!(&self.0, Some((seen, Read::Done(_))) if seen == listed))
    }

    fn replace(&mut self, later: Self) {
        if later.0.is_some() {
            *self = later;
        }
    }

    fn is_closed(&self) -> bool {
        matches!(self.0, Some((_, Read::Closed(_))))
    }
}

#[derive(Debug)]
enum Bad {
    Damaged(String),
    Unreadable(String),
}

/// The objects of a snapshot that need to be read, with their listed versions.
#[derive(Clone, Copy, Debug)]
pub(super) struct Wanted {
    manifest: Option<State>,
    check: Option<State>,
    key: Option<State>,
    data: bool,
}

/// The cached metadata objects of one snapshot.
#[derive(Debug, Default)]
pub(super) struct Objects {
    manifest: Object<Result<Archive, Bad>>,
    check: Object<Option<Check>>,
    /// The wrapped data key of an encrypted snapshot. Holds `None` if this version cannot parse it.
    key: Object<Option<WrappedKey>>,
    /// The size of the data object, if the listing did not show it.
    data_bytes: Option<Read<u64>>,
}

impl Objects {
    /// Returns the reads needed to bring the cache up to date with a listing, or `None` if there are none.
    pub(super) fn wanted(&self, parts: &Parts) -> Option<Wanted> {
        parts.manifest?;
        let manifest = self.manifest.wanted(parts.manifest);
        let check = self.check.wanted(parts.check);
        let key = self.key.wanted(parts.key);
        // The data object sorts before the manifest, so it may have been written after the listing passed its key.
        let data = parts.data_bytes.is_none();
        let is_news = data || [manifest, check, key].iter().any(Option::is_some);
        is_news.then_some(Wanted { manifest, check, key, data })
    }

    /// Performs the reads. An error that affects only one object is recorded in the result instead of returned.
    pub(super) async fn read(store: &dyn Store, name: ArchiveName, wanted: Wanted) -> Result<Self, StoreError> {
        let mut read = Self::default();
        if let Some(state) = wanted.manifest {
            read.manifest = Object(Some((state, manifest(store, name).await?)));
        }
        if let Some(state) = wanted.check {
            read.check = Object(Some((state, check(store, name).await?)));
        }
        if let Some(state) = wanted.key {
            let found = store.get(&name.key(Part::Key), MAX_MANIFEST_BYTES).await;
            read.key = Object(Some((state, outcome(found)?.map(|object| WrappedKey::decode(&object.bytes)))));
        }
        if wanted.data {
            let nothing = Span { start_bytes: 0, length_bytes: Some(0) };
            let part = if wanted.key.is_some() { Part::EncryptedData } else { Part::Data };
            let found = store.get_stream(&name.key(part), nothing).await;
            read.data_bytes = Some(outcome(found)?.map(|download| download.size_bytes));
        }
        Ok(read)
    }

    /// Updates the cache with newer reads.
    pub(super) fn take(&mut self, later: Self) {
        self.manifest.replace(later.manifest);
        self.check.replace(later.check);
        self.key.replace(later.key);
        self.data_bytes = later.data_bytes;
    }

    /// Returns whether any of the objects exists but cannot be read.
    pub(super) fn is_closed(&self) -> bool {
        let data = matches!(self.data_bytes, Some(Read::Closed(_)));
        data || self.manifest.is_closed() || self.check.is_closed() || self.key.is_closed()
    }

    /// Adds the snapshot to `contents` as restorable, damaged, unreadable or incomplete.
    pub(super) fn sort_into(&self, contents: &mut Contents, keys: &Keys, name: ArchiveName, parts: &Parts) {
        if parts.manifest.is_none() {
            if parts.data_bytes.is_some() || parts.key.is_some() {
                contents.incomplete.push(name);
            }
            return;
        }
        match &self.manifest.0 {
            Some((_, Read::Done(Ok(archive)))) => match self.locked(keys, archive) {
                Some(reason) => {
                    contents.unreadable.push(Unreadable { name, lineage: Some(archive.manifest.lineage), reason });
                }
                None => self.judge(contents, archive, parts),
            },
            Some((_, Read::Done(Err(Bad::Damaged(reason))))) => {
                contents.damaged.push(Damaged { name, archive: None, reason: reason.clone() });
            }
            Some((_, Read::Done(Err(Bad::Unreadable(reason))) | Read::Closed(reason))) => {
                contents.unreadable.push(Unreadable { name, lineage: None, reason: reason.clone() });
            }
            Some((_, Read::Gone)) | None => {}
        }
    }

    /// Returns why a snapshot cannot be used with these keys. If encryption is on, an unencrypted snapshot is rejected,
    /// because anyone with access to the store could have written it.
    fn locked(&self, keys: &Keys, archive: &Archive) -> Option<String> {
        let Some(encryption) = &archive.manifest.encryption else {
            return keys.encrypts().then(|| "snapshot is not encrypted, but encryption is required".to_owned());
        };
        if !encryption.is_known() {
            return Some(format!("unsupported encryption scheme {}", encryption.scheme));
        }
        match &self.key.0 {
            Some((_, Read::Done(Some(key)))) if keys.has(key.master()) => None,
            Some((_, Read::Done(Some(key)))) => {
                Some(format!("encrypted with master key {}, which is not configured", cut(key.master())))
            }
            Some((_, Read::Done(None))) => Some("cannot parse the data key".to_owned()),
            Some((_, Read::Closed(reason))) => Some(reason.clone()),
            Some((_, Read::Gone)) | None => Some("data key is missing from the backup store".to_owned()),
        }
    }

    fn judge(&self, contents: &mut Contents, archive: &Archive, parts: &Parts) {
        let (name, expected_bytes) = (archive.name(), archive.manifest.stored.size_bytes);
        let stored_bytes = match (parts.data_bytes, &self.data_bytes) {
            (Some(size_bytes), _) => Some(size_bytes),
            (None, Some(Read::Done(size_bytes))) => Some(*size_bytes),
            (None, Some(Read::Closed(reason))) => {
                let lineage = Some(archive.manifest.lineage);
                contents.unreadable.push(Unreadable { name, lineage, reason: reason.clone() });
                return;
            }
            (None, Some(Read::Gone) | None) => None,
        };
        let mut damaged = |reason| {
            contents.damaged.push(Damaged { name, archive: Some(Box::new(archive.clone())), reason });
        };
        match stored_bytes {
            None => return damaged("data object is missing".to_owned()),
            Some(size_bytes) if size_bytes != expected_bytes => {
                return damaged(format!("snapshot size mismatch: found {size_bytes} bytes, expected {expected_bytes}"));
            }
            Some(_) => {}
        }
        let (check, unread) = match &self.check.0 {
            Some((_, Read::Done(Some(check)))) if parts.check.is_some() => (Some(check), None),
            Some((_, Read::Closed(reason))) if parts.check.is_some() => (None, Some(reason.clone())),
            _ => (None, None),
        };
        // Ignore a result that belongs to another snapshot, or that is sound at a lower revision than the manifest's,
        // which is impossible.
        let fits = |check: &&Check| {
            let found = if let Outcome::Sound(found) = &check.outcome { Some(found.revision) } else { None };
            check.archive == archive.id && found.is_none_or(|found| found >= archive.manifest.revision)
        };
        match check.filter(fits) {
            Some(Check { outcome: Outcome::Damaged { reason }, .. }) => damaged(reason.clone()),
            sound => {
                let drill = sound.and_then(|check| check.drill.clone());
                let verified = sound.filter(|_| drill.as_ref().is_none_or(|drill| drill.fault().is_none())).cloned();
                contents.archives.push(Listed { archive: archive.clone(), verified, drill, unread });
            }
        }
    }
}

impl<T> Read<T> {
    fn map<U>(self, change: impl FnOnce(T) -> U) -> Read<U> {
        match self {
            Self::Done(found) => Read::Done(change(found)),
            Self::Gone => Read::Gone,
            Self::Closed(reason) => Read::Closed(reason),
        }
    }
}

/// Separates errors that affect only this object from those that affect the whole store, which are returned.
fn outcome<T>(found: Result<Option<T>, StoreError>) -> Result<Read<T>, StoreError> {
    match found {
        Ok(Some(found)) => Ok(Read::Done(found)),
        Ok(None) => Ok(Read::Gone),
        Err(error) if error.is_of_the_object() => Ok(Read::Closed(chain(&error))),
        Err(error) => Err(error),
    }
}

async fn manifest(store: &dyn Store, name: ArchiveName) -> Result<Read<Result<Archive, Bad>>, StoreError> {
    let found = store.get(&name.key(Part::Manifest), MAX_MANIFEST_BYTES).await;
    if let Err(StoreError::TooLarge { size_bytes, .. }) = found {
        let error = ManifestError::TooLarge(size_bytes as usize);
        return Ok(Read::Done(Err(Bad::Damaged(error.to_string()))));
    }
    Ok(outcome(found)?.map(|object| understand(name, &object.bytes)))
}

fn understand(name: ArchiveName, bytes: &[u8]) -> Result<Archive, Bad> {
    let archive = match Manifest::decode(bytes) {
        Ok(archive) => archive,
        Err(error @ ManifestError::UnknownFormat(_)) => return Err(Bad::Unreadable(error.to_string())),
        Err(error) => return Err(Bad::Damaged(cut(&error.to_string()))),
    };
    if archive.name() != name {
        return Err(Bad::Damaged(format!("manifest belongs to snapshot {}", archive.name())));
    }
    Ok(archive)
}

/// Reads a snapshot's verification result. Returns `Done(None)` if this version cannot parse it.
async fn check(store: &dyn Store, name: ArchiveName) -> Result<Read<Option<Check>>, StoreError> {
    let found = store.get(&name.key(Part::Check), MAX_CHECK_BYTES).await;
    Ok(outcome(found)?.map(|object| {
        let mut check = Check::decode(&object.bytes)?;
        if let Outcome::Damaged { reason } = &mut check.outcome {
            *reason = cut(reason);
        }
        if let Some(DrillResult::Failed { reason }) = check.drill.as_mut().map(|drill| &mut drill.result) {
            *reason = cut(reason);
        }
        Some(check)
    }))
}

/// Formats an error chain, truncated to the length limit of a reason.
pub(super) fn chain(error: &dyn Error) -> String {
    cut(&e2d_support::error::chain(error))
}

/// Limits the length of a reason, which may come from an untrusted object.
fn cut(reason: &str) -> String {
    reason.chars().take(MAX_REASON).collect()
}
