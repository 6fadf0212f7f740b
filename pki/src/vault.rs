//! The secret store interface, for CA keys and other secrets that cannot be regenerated.
//!
//! It holds small values under names such as `pki/ca.key`. [`Vault::create`] never overwrites, so machines that
//! populate a store concurrently end up with the same secrets. [`Vault::replace`] is for operator commands.

use crate::durable::{self, PUBLIC, ReadError, SECRET};
use camino::Utf8PathBuf;
use std::error::Error;
use std::io;
use std::pin::Pin;
use zeroize::Zeroizing;

/// A future that a trait object can return.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Why a vault did not do what it was asked.
#[derive(Debug, thiserror::Error)]
#[error("cannot {} secret {name}", if *.writing { "write" } else { "read" })]
pub struct VaultError {
    /// What it is about.
    pub name: String,
    /// Whether it was to be written. It may have been.
    pub writing: bool,
    /// What went wrong.
    pub source: Box<dyn Error + Send + Sync>,
}

/// A place for secrets.
pub trait Vault: Send + Sync {
    /// Reads a value. `None`: the vault was reached and has none of this name.
    fn read<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Option<Zeroizing<Vec<u8>>>, VaultError>>;

    /// Keeps a value if there is none of this name; else returns `false` and changes nothing. One that is not `private`, such as a
    /// certificate, may be shown to everybody.
    fn create<'a>(&'a self, name: &'a str, value: &'a [u8], private: bool) -> BoxFuture<'a, Result<bool, VaultError>>;

    /// Keeps a value, whatever there was of this name.
    fn replace<'a>(&'a self, name: &'a str, value: &'a [u8], private: bool) -> BoxFuture<'a, Result<(), VaultError>>;
}

/// A folder whose files are called as the secrets are: for one machine, or for a medium that is locked away.
#[derive(Clone, Debug)]
pub struct Folder(pub Utf8PathBuf);

impl Folder {
    fn read_now(&self, name: &str) -> Result<Option<Zeroizing<Vec<u8>>>, ReadError> {
        match durable::read(&self.0.join(name)) {
            Ok(content) => Ok(Some(content.bytes)),
            Err(ReadError::Missing(_)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn create_now(&self, name: &str, value: &[u8], private: bool) -> io::Result<bool> {
        let path = self.0.join(name);
        let folder = durable::parent_dir(&path);
        std::fs::create_dir_all(folder)?;
        // Whoever writes the same secret at the same time has the same name for what is not finished.
        let _lock = durable::lock(folder)?;
        match durable::create(&path, value, if private { SECRET } else { PUBLIC }, None) {
            Ok(()) => Ok(true),
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(false),
            Err(error) => Err(error),
        }
    }

    fn replace_now(&self, name: &str, value: &[u8], private: bool) -> io::Result<()> {
        let path = self.0.join(name);
        std::fs::create_dir_all(durable::parent_dir(&path))?;
        durable::write(&path, value, if private { SECRET } else { PUBLIC }, None)
    }
}

impl Vault for Folder {
    fn read<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Option<Zeroizing<Vec<u8>>>, VaultError>> {
        let read = self.read_now(name);
        let read = read.map_err(|source| VaultError { name: name.into(), writing: false, source: source.into() });
        Box::pin(std::future::ready(read))
    }

    fn create<'a>(&'a self, name: &'a str, value: &'a [u8], private: bool) -> BoxFuture<'a, Result<bool, VaultError>> {
        let created = self.create_now(name, value, private);
        let created = created.map_err(|source| VaultError { name: name.into(), writing: true, source: source.into() });
        Box::pin(std::future::ready(created))
    }

    fn replace<'a>(&'a self, name: &'a str, value: &'a [u8], private: bool) -> BoxFuture<'a, Result<(), VaultError>> {
        let replaced = self.replace_now(name, value, private);
        let replaced =
            replaced.map_err(|source| VaultError { name: name.into(), writing: true, source: source.into() });
        Box::pin(std::future::ready(replaced))
    }
}
