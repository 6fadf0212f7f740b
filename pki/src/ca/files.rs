//! Loads and saves a CA's certificate and key files. The key is replaced only on request, and the old one is kept
//! next to it.

use super::{Ca, CaError};
use crate::durable::{self, Owner, PUBLIC_MODE, ReadError, SECRET_MODE};
use crate::key::{KeyError, KeyType, PrivateKey};
use crate::name::Name;
use crate::permission::Exposure;
use camino::{Utf8Path, Utf8PathBuf};
use jiff::Timestamp;
use std::io;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CaFiles {
    /// The certificate, or a bundle that contains it; see [`Ca::from_pem`].
    pub certificate: Utf8PathBuf,
    pub key: Utf8PathBuf,
}

#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    #[error(transparent)]
    Read(#[from] ReadError),
    /// A world-accessible key must be assumed compromised; see [`Exposure`].
    #[error(
        "CA key {path} is world-accessible (mode {mode:04o}); replace the key or run `chmod 0600` on it \
         (in a Pod, set `defaultMode: 0440` and `fsGroup`)"
    )]
    Exposed { path: Utf8PathBuf, mode: u32 },
    /// The certificate and key files do not contain a valid CA.
    #[error("cannot load a CA from {certificate} and {key}")]
    Authority { certificate: Utf8PathBuf, key: Utf8PathBuf, source: CaError },
}

/// What [`Ca::init`] does if a CA already exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IfExists {
    Keep,
    /// Replace the CA. The previous files get the suffix `.old`, overwriting any earlier `.old` files.
    Replace,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InitOutcome {
    /// Both files are new.
    Created,
    /// A key existed without a certificate, as after a crash between the two writes. A certificate was created for it.
    Completed,
    /// Both files are new, and the previous ones have the suffix `.old`.
    Replaced,
}

#[derive(Debug, thiserror::Error)]
pub enum SaveError {
    #[error("{0} already exists; refusing to overwrite a CA")]
    Exists(Utf8PathBuf),
    #[error("{certificate} exists but {key} does not; nothing was written because the CA key may be stored elsewhere")]
    KeyElsewhere {
        certificate: Utf8PathBuf,
        /// The expected path of the key.
        key: Utf8PathBuf,
    },
    #[error("cannot use existing key {path}")]
    ExistingKey { path: Utf8PathBuf, source: KeyError },
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The CA could not be generated. Nothing was written.
    #[error("cannot create the CA")]
    Authority(#[from] CaError),
    /// A file could not be written. This may leave a key without its certificate, which a retry completes.
    #[error("cannot write {path}")]
    Write { path: Utf8PathBuf, source: io::Error },
}

impl Ca {
    /// Loads a CA from its certificate and key files. Rejects a world-accessible key.
    pub fn load(files: &CaFiles) -> Result<Self, LoadError> {
        let CaFiles { certificate, key } = files;
        let (certificate_text, key_text) = (durable::read(certificate)?, durable::read(key)?);
        let invalid = |source| LoadError::Authority { certificate: certificate.into(), key: key.into(), source };

        // Parse first: a certificate that was passed as the key is public, and needs no other mode.
        let ca = Self::from_pem(&certificate_text.bytes, &key_text.bytes).map_err(invalid)?;
        if Exposure::from_mode(key_text.mode) == Exposure::World {
            return Err(LoadError::Exposed { path: key.clone(), mode: key_text.mode });
        }
        Ok(ca)
    }

    /// Creates a CA and writes its key with mode 0600 and its certificate with mode 0644. Creates missing directories.
    ///
    /// The key is written first: after a crash, the next call can create a certificate for an existing key, whereas a
    /// certificate without its key is useless.
    ///
    /// With `IfExists::Keep`, an existing certificate is an error, and a key without one is reused. With
    /// `IfExists::Replace`, the existing files are renamed, not deleted.
    pub fn init(
        files: &CaFiles,
        name: &Name,
        key_type: KeyType,
        existing: IfExists,
        owner: Option<Owner>,
        now: Timestamp,
    ) -> Result<(Self, InitOutcome), SaveError> {
        let CaFiles { certificate, key } = files;
        for path in [certificate, key] {
            create_parent_dir(path)?;
        }

        // Without the lock, two concurrent runs could leave the key of one CA and the certificate of another.
        let dir = durable::parent_dir(key);
        let failed = |source| SaveError::Write { path: dir.into(), source };
        let _lock = durable::lock(dir).map_err(failed)?;

        let key_exists = exists(key)?;
        let certificate_exists = exists(certificate)?;
        match (key_exists, certificate_exists, existing) {
            (true, true, IfExists::Keep) => return Err(SaveError::Exists(key.into())),
            (false, true, IfExists::Keep) => {
                return Err(SaveError::KeyElsewhere { certificate: certificate.into(), key: key.into() });
            }
            (true, false, IfExists::Keep) => {
                let text = durable::read(key)?;
                let existing_key = PrivateKey::from_pem(&text.bytes)
                    .map_err(|source| SaveError::ExistingKey { path: key.into(), source })?;
                let ca = Self::with_key(name, existing_key, now)?;
                ca.create_certificate(certificate, owner)?;
                return Ok((ca, InitOutcome::Completed));
            }
            (_, _, IfExists::Replace) | (false, false, IfExists::Keep) => {}
        }

        let ca = Self::create(name, key_type, now)?;
        let text = ca.key_pem().map_err(CaError::Key)?;
        if existing == IfExists::Replace {
            for path in [certificate, key] {
                rename_to_old(path)?;
            }
        }

        // Never overwrites, even if the key appeared after the check above.
        durable::create(key, text.as_bytes(), SECRET_MODE, owner).map_err(|error| save_error(key, error))?;
        ca.create_certificate(certificate, owner)?;

        let outcome = if key_exists || certificate_exists { InitOutcome::Replaced } else { InitOutcome::Created };
        Ok((ca, outcome))
    }

    fn create_certificate(&self, path: &Utf8Path, owner: Option<Owner>) -> Result<(), SaveError> {
        durable::create(path, self.certificate_pem().as_bytes(), PUBLIC_MODE, owner)
            .map_err(|error| save_error(path, error))
    }
}

fn save_error(path: &Utf8Path, source: io::Error) -> SaveError {
    match source.kind() {
        io::ErrorKind::AlreadyExists => SaveError::Exists(path.into()),
        _ => SaveError::Write { path: path.into(), source },
    }
}

fn create_parent_dir(path: &Utf8Path) -> Result<(), SaveError> {
    let dir = durable::parent_dir(path);
    std::fs::create_dir_all(dir).map_err(|source| SaveError::Write { path: dir.into(), source })
}

/// Returns whether `path` exists, counting a dangling symlink. A path that cannot be checked is an error, not absent.
fn exists(path: &Utf8Path) -> Result<bool, SaveError> {
    match std::fs::symlink_metadata(path) {
        Ok(_) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(source) => Err(ReadError::Io { path: path.into(), source }.into()),
    }
}

fn rename_to_old(path: &Utf8Path) -> Result<(), SaveError> {
    let old = Utf8PathBuf::from(format!("{path}.old"));
    match durable::rename(path, &old) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(SaveError::Write { path: old, source: error }),
        _ => Ok(()),
    }
}
