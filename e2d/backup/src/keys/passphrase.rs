//! A master key derived from a passphrase.
//!
//! scrypt (RFC 7914) makes each guess cost 32 MiB and about 0.1 s.

use super::{MasterKey, MasterKeyError, Secret, Wrapped, random, unwrap, wrap};
use crate::store::BoxFuture;
use scrypt::Params;
use secrecy::{ExposeSecret as _, SecretString};
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use zeroize::Zeroizing;

/// The scrypt parameters `log_n`, `r` and `p`.
const COST: (u8, u32, u32) = (15, 8, 1);
/// The highest `log_n` accepted from a stored key. It needs 256 MiB.
const MAX_LOG_N: u8 = 18;
/// The number of derived keys to cache, because scrypt is slow.
const CACHE_SIZE: usize = 16;
/// The master key ID of every passphrase.
pub(super) const ID: &str = "passphrase";

/// A master key derived from a passphrase and a salt.
pub struct Passphrase {
    secret: SecretString,
    /// The parameters and salt for new data keys. The last ones that unwrapped a key are reused, so that a store needs
    /// few derivations.
    wrapping: Mutex<String>,
    cache: Arc<Mutex<Vec<(String, Secret)>>>,
}

impl fmt::Debug for Passphrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Passphrase")
    }
}

impl Passphrase {
    /// Creates the key with a random salt. Fails only if the random number generator does.
    pub fn new(secret: SecretString) -> Result<Self, MasterKeyError> {
        let ((log_n, r, p), salt) = (COST, u128::from_be_bytes(random()?));
        Ok(Self { secret, wrapping: format!("scrypt-{log_n}-{r}-{p}-{salt:032x}").into(), cache: Arc::default() })
    }

    /// Derives the key-encryption key for a wrapping of the form `scrypt-LOG_N-R-P-SALT`.
    async fn kek(&self, wrapping: &str) -> Result<Secret, MasterKeyError> {
        let cache = self.cache.clone();
        let cached = || cache.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, kek)) = cached().iter().find(|(other, _)| other == wrapping) {
            return Ok(kek.clone());
        }
        let (params, salt) = parse_wrapping(wrapping).ok_or(MasterKeyError::Unfit)?;
        let secret = self.secret.clone();
        let derivation = tokio::task::spawn_blocking(move || {
            let mut kek = Zeroizing::new([0; super::KEY_BYTES]);
            scrypt::scrypt(secret.expose_secret().as_bytes(), &salt, &params, kek.as_mut_slice()).map(|()| kek)
        });
        let kek = derivation.await.map_err(|error| MasterKeyError::Unreachable(error.into()))?;
        let kek = kek.map_err(|_| MasterKeyError::Unfit)?;
        let mut cached = cached();
        cached.truncate(CACHE_SIZE - 1);
        cached.insert(0, (wrapping.to_owned(), kek.clone()));
        Ok(kek)
    }
}

/// Parses a wrapping into scrypt parameters and a salt. Returns `None` if it is malformed or too expensive.
fn parse_wrapping(wrapping: &str) -> Option<(Params, [u8; 16])> {
    let mut parts = wrapping.strip_prefix("scrypt-")?.split('-');
    let (log_n, r, p) = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
    let salt = u128::from_str_radix(parts.next().filter(|salt| salt.len() == 32)?, 16).ok()?;
    let is_sensible = log_n <= MAX_LOG_N && r == COST.1 && p == COST.2 && parts.next().is_none();
    let params = is_sensible.then(|| Params::new(log_n, r, p).ok())??;
    Some((params, salt.to_be_bytes()))
}

impl MasterKey for Passphrase {
    fn id(&self) -> String {
        ID.to_owned()
    }

    fn wrap<'a>(&'a self, key: &'a Secret) -> BoxFuture<'a, Result<Wrapped, MasterKeyError>> {
        Box::pin(async {
            let wrapping = self.wrapping.lock().unwrap_or_else(PoisonError::into_inner).clone();
            let bytes = wrap(&self.kek(&wrapping).await?, key)?;
            Ok(Wrapped { resolved_key_id: None, wrapping, bytes })
        })
    }

    fn unwrap<'a>(&'a self, wrapping: &'a str, wrapped: &'a [u8]) -> BoxFuture<'a, Result<Secret, MasterKeyError>> {
        Box::pin(async {
            let key = unwrap(&self.kek(wrapping).await?, wrapped)?;
            wrapping.clone_into(&mut self.wrapping.lock().unwrap_or_else(PoisonError::into_inner));
            Ok(key)
        })
    }
}
