//! Envelope encryption keys for backups.
//!
//! Each snapshot and each delta writer has its own random 32-byte data key. It is stored wrapped by a master key that
//! the store never sees: a key file, a passphrase or another [`MasterKey`]. Rotating the master key rewraps the data
//! keys without rewriting snapshots. The manifest commits to the data key, which prevents substitution.

mod file;
mod passphrase;

pub use file::FileKey;
pub use passphrase::Passphrase;

use crate::archive::{Archive, ArchiveName, MAX_MANIFEST_BYTES, Manifest, Part, WrappedKey};
use crate::store::{BoxFuture, Condition, Disposition, Key, Store, StoreError, Version, put_once};
use aws_lc_rs::aead::{AES_256_GCM, LessSafeKey, UnboundKey};
use aws_lc_rs::hkdf::{HKDF_SHA256, KeyType, Salt};
use aws_lc_rs::key_wrap::{AES_256, AesKek, KeyWrap as _};
use e2d_core::id::{Digest, Epoch, Nonce};
use std::error::Error;
use std::fmt;
use std::sync::Arc;
use zeroize::Zeroizing;

/// The size of every key here, in bytes.
pub const KEY_BYTES: usize = 32;
/// A key under AES key wrap has 8 bytes more (RFC 3394).
const WRAPPED_BYTES: usize = KEY_BYTES + 8;

/// 32 secret bytes, which are wiped when dropped.
pub type Secret = Zeroizing<[u8; KEY_BYTES]>;

/// What wraps data keys.
pub trait MasterKey: Send + Sync + fmt::Debug {
    /// Names the key in stores and messages: no secret, and at most 200 printable characters.
    fn id(&self) -> String;

    /// Whether `id` may name this key. With aliases, only an attempt to unwrap tells for certain.
    fn may_be(&self, id: &str) -> bool {
        self.id() == id
    }

    /// Wraps a data key.
    fn wrap<'a>(&'a self, key: &'a Secret) -> BoxFuture<'a, Result<Wrapped, MasterKeyError>>;

    /// Unwraps what a key with the same id has wrapped.
    fn unwrap<'a>(&'a self, wrapping: &'a str, wrapped: &'a [u8]) -> BoxFuture<'a, Result<Secret, MasterKeyError>>;
}

/// A wrapped data key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wrapped {
    /// How it is wrapped, as [`WrappedKey::wrapping`] says it.
    pub wrapping: String,
    /// The wrapped key.
    pub bytes: Vec<u8>,
    /// The key that wrapped it, if [`MasterKey::id`] is an alias.
    pub resolved_key_id: Option<String>,
}

/// Why a master key did not wrap or unwrap.
#[derive(Debug, thiserror::Error)]
pub enum MasterKeyError {
    /// Whoever holds it cannot be asked now.
    #[error("master key is unavailable")]
    Unreachable(#[source] Box<dyn Error + Send + Sync>),
    /// It is another key, or the wrapped one was changed.
    #[error("wrong master key")]
    Unfit,
    /// The key is disabled or deleted, or access to it is denied. Operator action is required.
    #[error("cannot use the master key: {0}")]
    Refused(String),
}

/// Where a data key lies in the store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyPlace {
    object: Key,
    epoch: Epoch,
}

impl KeyPlace {
    /// The object that holds it, and the epoch of what it encrypts.
    pub(crate) fn new(object: Key, epoch: Epoch) -> Self {
        Self { object, epoch }
    }

    /// The object that holds it.
    pub(crate) fn object(&self) -> Key {
        self.object.clone()
    }
}

impl From<ArchiveName> for KeyPlace {
    fn from(name: ArchiveName) -> Self {
        Self { object: name.key(Part::Key), epoch: name.epoch }
    }
}

impl fmt::Display for KeyPlace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "data key {}", self.object)
    }
}

/// Why there is no data key. Nothing was written.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// The store did not say.
    #[error("cannot read or write {place}")]
    Store {
        /// Where it lies.
        place: KeyPlace,
        /// What the store said.
        source: StoreError,
    },
    /// What it belongs to is encrypted, and it is not there.
    #[error("{place} is missing from the backup store")]
    Missing {
        /// Where it lies.
        place: KeyPlace,
    },
    /// What lies there is no key that this version can read.
    #[error("cannot parse {place}")]
    Malformed {
        /// Where it lies.
        place: KeyPlace,
    },
    /// None of ours has this id.
    #[error("{place} is encrypted with master key {master}, which is not configured")]
    Unknown {
        /// Where it lies.
        place: KeyPlace,
        /// The missing key's id.
        master: String,
    },
    /// The right one, by its id, cannot be used.
    #[error("cannot encrypt or decrypt {place} with master key {master}")]
    Master {
        /// Where it lies.
        place: KeyPlace,
        /// The master key's id.
        master: String,
        /// Why.
        source: MasterKeyError,
    },
}

impl KeyError {
    /// What the caller should do next.
    #[must_use]
    pub fn disposition(&self) -> Disposition {
        match self {
            Self::Store { source, .. } => source.disposition(),
            Self::Master { source: MasterKeyError::Unreachable(_), .. } => Disposition::Retry,
            Self::Missing { .. } | Self::Malformed { .. } | Self::Unknown { .. } | Self::Master { .. } => {
                Disposition::Wait
            }
        }
    }
}

/// The master keys of a store: the first wraps, all unwrap. With none, archives are not encrypted.
#[derive(Clone, Debug, Default)]
pub struct Keys {
    masters: Arc<[Arc<dyn MasterKey>]>,
    encrypts: bool,
}

impl Keys {
    /// Keys in the order of their use.
    #[must_use]
    pub fn new(masters: Vec<Arc<dyn MasterKey>>) -> Self {
        Self { encrypts: !masters.is_empty(), masters: masters.into() }
    }

    /// The same keys for what is encrypted already: what is new is not, and what is not is taken.
    #[must_use]
    pub fn only_to_open(self) -> Self {
        Self { encrypts: false, ..self }
    }

    /// Whether archives are encrypted: whoever does that takes none that is not.
    #[must_use]
    pub fn encrypts(&self) -> bool {
        self.encrypts
    }

    /// The name of the key that wraps what is new, if there is any.
    #[must_use]
    pub fn first(&self) -> Option<String> {
        self.masters.first().map(|master| master.id())
    }

    /// Whether one of the keys may have this id.
    pub(crate) fn has(&self, id: &str) -> bool {
        self.masters.iter().any(|key| key.may_be(id))
    }

    /// Makes a data key and stores it wrapped; `None` where backups are not encrypted.
    pub(crate) async fn make(&self, store: &dyn Store, place: KeyPlace) -> Result<Option<DataKey>, KeyError> {
        let Some(master) = self.masters.first().filter(|_| self.encrypts) else { return Ok(None) };
        let failed = |source| KeyError::Master { place: place.clone(), master: master.id(), source };
        let key = DataKey::random().map_err(failed)?;
        let bytes = wrap_under(&**master, &place, &key).await?;
        match put_once(store, &place.object, &bytes).await {
            Ok(()) => Ok(Some(key)),
            Err(source) => Err(KeyError::Store { place, source }),
        }
    }

    /// Finds the data key of an archive; `None` if it is not encrypted.
    pub(crate) async fn open(&self, store: &dyn Store, archive: &Archive) -> Result<Option<DataKey>, KeyError> {
        let Some(encryption) = &archive.manifest.encryption else { return Ok(None) };
        let (key, ..) = self.unwrap(store, &archive.name().into(), Some(encryption.data_key_id)).await?;
        Ok(Some(key.of(&archive.manifest)))
    }

    /// Finds the data key that lies in a place of its own.
    pub(crate) async fn find(&self, store: &dyn Store, place: &KeyPlace) -> Result<DataKey, KeyError> {
        Ok(self.unwrap(store, place, None).await?.0)
    }

    /// Wraps the data key of an archive by the first master key, if it is not yet; the archive stays as it is.
    ///
    /// # Errors
    ///
    /// None of these keys has wrapped it, or the store takes no other one. What was there still is.
    pub async fn rewrap(&self, store: &dyn Store, archive: &Archive) -> Result<Rewrapped, KeyError> {
        match &archive.manifest.encryption {
            None => Ok(Rewrapped::InClear),
            Some(encryption) => self.rewrap_at(store, &archive.name().into(), Some(encryption.data_key_id)).await,
        }
    }

    /// The same for the data key in a place of its own, such as [`crate::segment::key_places`] lists.
    pub async fn rewrap_place(&self, store: &dyn Store, place: &KeyPlace) -> Result<Rewrapped, KeyError> {
        self.rewrap_at(store, place, None).await
    }

    async fn rewrap_at(&self, store: &dyn Store, place: &KeyPlace, id: Option<Digest>) -> Result<Rewrapped, KeyError> {
        let Some(first) = self.masters.first() else { return Ok(Rewrapped::InClear) };
        let (key, version, by) = self.unwrap(store, place, id).await?;
        if by == 0 {
            return Ok(Rewrapped::AsItWas);
        }
        let bytes = wrap_under(&**first, place, &key).await?;
        let stored = store.put(&place.object, &bytes, Condition::Matches(version)).await;
        stored.map_err(|source| KeyError::Store { place: place.clone(), source })?;
        Ok(Rewrapped::Done)
    }

    /// A data key, the version of the object that it lies in, and which of the master keys unwraps it. Whoever knows its id takes
    /// no other one.
    async fn unwrap(
        &self,
        store: &dyn Store,
        place: &KeyPlace,
        id: Option<Digest>,
    ) -> Result<(DataKey, Version, usize), KeyError> {
        let failed = |source| KeyError::Store { place: place.clone(), source };
        let malformed = || KeyError::Malformed { place: place.clone() };
        let found = store.get(&place.object, MAX_MANIFEST_BYTES).await.map_err(failed)?;
        let found = found.ok_or_else(|| KeyError::Missing { place: place.clone() })?;
        let wrapped = WrappedKey::decode(&found.bytes).ok_or_else(malformed)?;
        let (bytes, id) = (wrapped.bytes().ok_or_else(malformed)?, id.unwrap_or(wrapped.data_key_id));
        let name = wrapped.master();
        let mut why = KeyError::Unknown { place: place.clone(), master: name.to_owned() };
        // Two passphrases have one name.
        for (at, master) in self.masters.iter().enumerate() {
            if !master.may_be(name) {
                continue;
            }
            let source = match master.unwrap(&wrapped.wrapping, &bytes).await.map(DataKey::from) {
                Ok(key) if key.id() == id => return Ok((key, found.version, at)),
                Ok(_) => MasterKeyError::Unfit,
                Err(source) => source,
            };
            // A key that could not be tried may be the right one, so a mismatch must not hide its error.
            let is_more_relevant = match source {
                MasterKeyError::Unfit => master.id() == name && matches!(why, KeyError::Unknown { .. }),
                MasterKeyError::Refused(_) | MasterKeyError::Unreachable(_) => why.disposition() != Disposition::Retry,
            };
            if is_more_relevant {
                why = KeyError::Master { place: place.clone(), master: name.to_owned(), source };
            }
        }
        Err(why)
    }
}

/// What came of wrapping a data key anew.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rewrapped {
    /// The first master key wraps it now.
    Done,
    /// It did before.
    AsItWas,
    /// There is none: it is not encrypted.
    InClear,
}

/// The content of a `.key` object.
async fn wrap_under(master: &dyn MasterKey, place: &KeyPlace, key: &DataKey) -> Result<Vec<u8>, KeyError> {
    let failed = |source| KeyError::Master { place: place.clone(), master: master.id(), source };
    let wrapped = master.wrap(&key.secret).await.map_err(failed)?;
    let nonce = Nonce(u128::from_be_bytes(random().map_err(failed)?));
    Ok(WrappedKey::new(place.epoch, nonce, key.id(), master.id(), &wrapped).encode())
}

/// What one archive, or one writer's segments, are encrypted with. Only their own functions make one.
pub struct DataKey {
    secret: Secret,
    /// What the archive's manifest says of it: another manifest opens nothing.
    said: String,
}

impl From<Secret> for DataKey {
    fn from(secret: Secret) -> Self {
        Self { secret, said: String::new() }
    }
}

impl DataKey {
    pub(crate) fn random() -> Result<Self, MasterKeyError> {
        Ok(Self::from(Zeroizing::new(random()?)))
    }

    /// The same key, for the archive of which this is said.
    pub(crate) fn of(self, manifest: &Manifest) -> Self {
        Self { said: manifest.statement(), ..self }
    }

    /// Commits to the key: no other one has this id.
    pub(crate) fn id(&self) -> Digest {
        Digest(*derive(self.secret.as_slice(), b"e2d archive key id 1"))
    }

    /// What seals and opens the archive's frames.
    pub(crate) fn frames(&self) -> Option<LessSafeKey> {
        self.frames_of(format!("e2d archive frames 1 {}", self.said).as_bytes())
    }

    /// What seals and opens the frames of one object of many, told apart by its label.
    pub(crate) fn frames_of(&self, label: &[u8]) -> Option<LessSafeKey> {
        let key = derive(self.secret.as_slice(), label);
        UnboundKey::new(&AES_256_GCM, key.as_slice()).ok().map(LessSafeKey::new)
    }
}

fn random<const N: usize>() -> Result<[u8; N], MasterKeyError> {
    let mut bytes = [0; N];
    aws_lc_rs::rand::fill(&mut bytes)
        .map_err(|_| MasterKeyError::Unreachable("random number generator failed".into()))?;
    Ok(bytes)
}

struct Length;

impl KeyType for Length {
    fn len(&self) -> usize {
        KEY_BYTES
    }
}

/// HKDF-SHA256 (RFC 5869), with a label for each purpose.
fn derive(secret: &[u8], label: &[u8]) -> Secret {
    let mut key = Zeroizing::new([0; KEY_BYTES]);
    let root = Salt::new(HKDF_SHA256, b"e2d archive").extract(secret);
    // It fails for lengths beyond 255 hashes alone.
    let filled = root.expand(&[label], Length).and_then(|output| output.fill(key.as_mut_slice()));
    debug_assert!(filled.is_ok());
    key
}

/// AES key wrap (RFC 3394).
fn wrap(kek: &Secret, key: &Secret) -> Result<Vec<u8>, MasterKeyError> {
    let mut wrapped = vec![0; WRAPPED_BYTES];
    let kek = AesKek::new(&AES_256, kek.as_slice()).map_err(|_| MasterKeyError::Unfit)?;
    kek.wrap(key.as_slice(), &mut wrapped).map_err(|_| MasterKeyError::Unfit)?;
    Ok(wrapped)
}

fn unwrap(kek: &Secret, wrapped: &[u8]) -> Result<Secret, MasterKeyError> {
    // The library wants as much room as is wrapped.
    let mut key = Zeroizing::new([0; WRAPPED_BYTES]);
    let kek = AesKek::new(&AES_256, kek.as_slice()).map_err(|_| MasterKeyError::Unfit)?;
    let unwrapped = kek.unwrap(wrapped, key.as_mut_slice()).map_err(|_| MasterKeyError::Unfit)?;
    let unwrapped: &[u8; KEY_BYTES] = (&*unwrapped).try_into().map_err(|_| MasterKeyError::Unfit)?;
    Ok(Zeroizing::new(*unwrapped))
}
