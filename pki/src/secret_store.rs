//! The secret store interface, for CA keys and other secrets that cannot be regenerated.
//!
//! It holds small values under names such as `pki/ca.key`. [`SecretStore::create`] never overwrites, so machines that
//! populate a store concurrently end up with the same secrets. [`SecretStore::replace`] is for operator commands.

use crate::durable::{self, PUBLIC_MODE, ReadError, SECRET_MODE};
use camino::Utf8PathBuf;
use std::error::Error;
use std::fs::File;
use std::io;
use std::pin::Pin;
use zeroize::Zeroizing;

/// A future that a trait object can return.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

#[derive(Debug, thiserror::Error)]
#[error("cannot {} secret {name}", if *.writing { "write" } else { "read" })]
pub struct SecretStoreError {
    pub name: String,
    /// Whether the operation was a write. A failed write may still have taken effect.
    pub writing: bool,
    pub source: Box<dyn Error + Send + Sync>,
}

pub trait SecretStore: Send + Sync {
    /// Reads a secret. Returns `None` only if the store was reached and has no secret of this name.
    fn read<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Option<Zeroizing<Vec<u8>>>, SecretStoreError>>;

    /// Stores a secret unless it exists, in which case it returns `false` and changes nothing. A value that is not
    /// `private`, such as a certificate, may be world-readable.
    fn create<'a>(
        &'a self,
        name: &'a str,
        value: &'a [u8],
        private: bool,
    ) -> BoxFuture<'a, Result<bool, SecretStoreError>>;

    /// Stores a secret, overwriting any existing value.
    fn replace<'a>(
        &'a self,
        name: &'a str,
        value: &'a [u8],
        private: bool,
    ) -> BoxFuture<'a, Result<(), SecretStoreError>>;
}

/// A secret store with one file per secret, named after it. Suits a single machine or an offline copy.
#[derive(Clone, Debug)]
pub struct DirectorySecretStore(pub Utf8PathBuf);

impl DirectorySecretStore {
    fn read_blocking(&self, name: &str) -> Result<Option<Zeroizing<Vec<u8>>>, ReadError> {
        match durable::read(&self.0.join(name)) {
            Ok(content) => Ok(Some(content.bytes)),
            Err(ReadError::Missing(_)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Creates and locks a secret's directory, because concurrent writers of one secret would use the same temporary
    /// file. Returns the secret's path and the lock.
    fn lock(&self, name: &str) -> io::Result<(Utf8PathBuf, File)> {
        let path = self.0.join(name);
        let dir = durable::parent_dir(&path);
        std::fs::create_dir_all(dir)?;
        let lock = durable::lock(dir)?;
        Ok((path, lock))
    }

    fn create_blocking(&self, name: &str, value: &[u8], private: bool) -> io::Result<bool> {
        let (path, _lock) = self.lock(name)?;
        match durable::create(&path, value, if private { SECRET_MODE } else { PUBLIC_MODE }, None) {
            Ok(()) => Ok(true),
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(false),
            Err(error) => Err(error),
        }
    }

    fn replace_blocking(&self, name: &str, value: &[u8], private: bool) -> io::Result<()> {
        let (path, _lock) = self.lock(name)?;
        durable::write(&path, value, if private { SECRET_MODE } else { PUBLIC_MODE }, None)
    }
}

impl SecretStore for DirectorySecretStore {
    fn read<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Option<Zeroizing<Vec<u8>>>, SecretStoreError>> {
        let read = self.read_blocking(name);
        let read = read.map_err(|source| SecretStoreError { name: name.into(), writing: false, source: source.into() });
        Box::pin(std::future::ready(read))
    }

    fn create<'a>(
        &'a self,
        name: &'a str,
        value: &'a [u8],
        private: bool,
    ) -> BoxFuture<'a, Result<bool, SecretStoreError>> {
        let created = self.create_blocking(name, value, private);
        let created =
            created.map_err(|source| SecretStoreError { name: name.into(), writing: true, source: source.into() });
        Box::pin(std::future::ready(created))
    }

    fn replace<'a>(
        &'a self,
        name: &'a str,
        value: &'a [u8],
        private: bool,
    ) -> BoxFuture<'a, Result<(), SecretStoreError>> {
        let replaced = self.replace_blocking(name, value, private);
        let replaced =
            replaced.map_err(|source| SecretStoreError { name: name.into(), writing: true, source: source.into() });
        Box::pin(std::future::ready(replaced))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn replace_waits_for_the_directory_lock() {
        let dir = tempfile::tempdir().unwrap();
        let store = DirectorySecretStore(dir.path().to_owned().try_into().unwrap());
        let (path, other_writer) = store.lock("pki/ca.key").unwrap();
        std::thread::scope(|scope| {
            scope.spawn(|| store.replace_blocking("pki/ca.key", b"new", true).unwrap());
            std::thread::sleep(Duration::from_millis(500));
            assert!(!path.exists());
            drop(other_writer);
        });
        assert_eq!(std::fs::read(path).unwrap(), b"new");
    }
}
