//! Replaces a key and its certificate so that readers always get a matching pair.
//!
//! Two files cannot be replaced atomically, so the write order provides the guarantee. Both are first written in full
//! as `NAME.next`; then the key is renamed into place, then the certificate. A crash before the first rename leaves
//! the old pair. A crash after it leaves the new key and the `.next` certificate: [`read`] returns that pair, and
//! [`finish`] completes the rename without needing the CA.

use crate::durable::{self, Content, Owner, PUBLIC_MODE, ReadError};
use camino::{Utf8Path, Utf8PathBuf};
use rustls_pki_types::CertificateDer;
use std::io;

/// One step of replacing a pair. The steps are data so that a test can stop between any two.
#[derive(Debug)]
pub(crate) enum Step<'a> {
    /// Write a whole file durably.
    Write { path: Utf8PathBuf, bytes: &'a [u8], mode: u32 },
    /// Rename a file durably.
    Rename { from: Utf8PathBuf, to: Utf8PathBuf },
}

impl Step<'_> {
    pub(crate) fn path(&self) -> &Utf8Path {
        match self {
            Self::Write { path, .. } => path,
            Self::Rename { to, .. } => to,
        }
    }

    pub(crate) fn apply(&self, owner: Option<Owner>) -> io::Result<()> {
        match self {
            Self::Write { path, bytes, mode } => durable::write(path, bytes, *mode, owner),
            Self::Rename { from, to } => durable::rename(from, to),
        }
    }
}

/// Returns the steps that replace the pair at `paths` with `key` and `certificate`, both PEM. The key file gets `mode`.
pub(crate) fn steps<'a>(paths: &Paths, key: &'a [u8], mode: u32, certificate: &'a [u8]) -> [Step<'a>; 4] {
    let (next_key, next_certificate) = (next_path(&paths.key), next_path(&paths.certificate));
    [
        Step::Write { path: next_key.clone(), bytes: key, mode },
        Step::Write { path: next_certificate.clone(), bytes: certificate, mode: PUBLIC_MODE },
        Step::Rename { from: next_key, to: paths.key.clone() },
        Step::Rename { from: next_certificate, to: paths.certificate.clone() },
    ]
}

/// Returns the step that completes an interrupted replacement.
pub(crate) fn finish(paths: &Paths) -> Step<'static> {
    Step::Rename { from: next_path(&paths.certificate), to: paths.certificate.clone() }
}

fn next_path(path: &Utf8Path) -> Utf8PathBuf {
    Utf8PathBuf::from(format!("{path}.next"))
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Paths {
    pub(crate) certificate: Utf8PathBuf,
    pub(crate) key: Utf8PathBuf,
}

impl Paths {
    pub(crate) fn from_stem(dir: &Utf8Path, stem: &str) -> Self {
        Self { certificate: dir.join(format!("{stem}.crt")), key: dir.join(format!("{stem}.key")) }
    }
}

pub(crate) struct Pair {
    pub(crate) key: Content,
    pub(crate) certificate: Content,
    /// Whether the certificate was read from the `.next` file of an interrupted replacement.
    pub(crate) interrupted: bool,
}

/// Reads a key and its certificate, preferring a pair for which `belongs(certificate, key)` is true.
///
/// If neither the certificate nor its `.next` file matches the key, reads the files once more, because they may have
/// been replaced between the two reads. If they still do not match, returns them anyway for the caller to report.
pub(crate) fn read(paths: &Paths, is_match: impl Fn(&[u8], &[u8]) -> bool) -> Result<Pair, ReadError> {
    let mut pair = read_once(paths, &is_match)?;
    if !is_match(&pair.certificate.bytes, &pair.key.bytes) {
        pair = read_once(paths, &is_match)?;
    }
    Ok(pair)
}

fn read_once(paths: &Paths, is_match: impl Fn(&[u8], &[u8]) -> bool) -> Result<Pair, ReadError> {
    let key = durable::read(&paths.key)?;
    let certificate = durable::read(&paths.certificate);
    if certificate.as_ref().is_ok_and(|certificate| is_match(&certificate.bytes, &key.bytes)) {
        return Ok(Pair { key, certificate: certificate?, interrupted: false });
    }
    match durable::read(&next_path(&paths.certificate)) {
        Ok(staged) if is_match(&staged.bytes, &key.bytes) => Ok(Pair { key, certificate: staged, interrupted: true }),
        _ => Ok(Pair { key, certificate: certificate?, interrupted: false }),
    }
}

/// Returns whether the first certificate in PEM input matches a PEM private key. Accepts any key type that rustls
/// supports.
pub(crate) fn key_matches(certificate: &[u8], key: &[u8]) -> bool {
    use crate::pem;
    let public = pem::private_key(key).ok().and_then(|key| public_key_info(&key));
    let leaf: Option<CertificateDer<'_>> =
        pem::certificates(certificate).ok().and_then(|chain| chain.into_iter().next());
    match (public, leaf.and_then(|leaf| crate::Certificate::parse(leaf).ok())) {
        (Some(public), Some(leaf)) => public == leaf.public_key_info(),
        _ => false,
    }
}

/// Returns the DER of the `SubjectPublicKeyInfo` for any private key that rustls supports.
pub(crate) fn public_key_info(key: &rustls_pki_types::PrivateKeyDer<'_>) -> Option<Vec<u8>> {
    let signing = rustls::crypto::aws_lc_rs::sign::any_supported_type(key).ok()?;
    signing.public_key().map(|info| info.as_ref().to_vec())
}
