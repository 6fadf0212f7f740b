//! A master key derived from a file of random bytes.

use super::{MasterKey, MasterKeyError, Secret, Wrapped, derive, unwrap, wrap};
use crate::store::BoxFuture;
use e2d_core::base::id::Digest;
use std::fmt;

/// AES-256 key wrap (RFC 3394), under a key derived from the file's content.
const WRAPPING: &str = "aes-256-kw";
/// The number of hex digits of the digest that the key ID includes.
const ID_DIGITS: usize = 16;

/// A master key derived from a key file.
pub struct FileKey {
    kek: Secret,
    id: String,
}

impl fmt::Debug for FileKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "FileKey({})", self.id)
    }
}

impl FileKey {
    /// Derives the key from the file's content, which must have high entropy.
    #[must_use]
    pub fn new(secret: &[u8]) -> Self {
        let digest = Digest(*derive(secret, b"e2d master key id 1")).to_string();
        let id = format!("file-{}", &digest[..ID_DIGITS]);
        Self { kek: derive(secret, b"e2d master key 1"), id }
    }
}

impl MasterKey for FileKey {
    fn id(&self) -> String {
        self.id.clone()
    }

    fn wrap<'a>(&'a self, key: &'a Secret) -> BoxFuture<'a, Result<Wrapped, MasterKeyError>> {
        Box::pin(async {
            Ok(Wrapped { resolved_key_id: None, wrapping: WRAPPING.to_owned(), bytes: wrap(&self.kek, key)? })
        })
    }

    fn unwrap<'a>(&'a self, wrapping: &'a str, wrapped: &'a [u8]) -> BoxFuture<'a, Result<Secret, MasterKeyError>> {
        Box::pin(
            async move { if wrapping == WRAPPING { unwrap(&self.kek, wrapped) } else { Err(MasterKeyError::Unfit) } },
        )
    }
}
