//! Reads the existing files of the desired certificates. Read-only and independent of the time.

use crate::certificate::Certificate;
use crate::chain;
use crate::durable::{self, ReadError};
use crate::key::PrivateKey;
use crate::leaf::{Leaf, Usage};
use crate::pair::{self, Paths};
use crate::pem::{self, PemError};
use crate::permission::Exposure;
use camino::Utf8Path;
use std::collections::BTreeMap;

/// What is at the place of one leaf.
#[derive(Clone, Debug)]
pub enum Found {
    /// At least one of the two files is missing.
    Missing {
        /// Which.
        file: String,
    },
    /// A file is there that is not to be replaced: one that could not be read, an authority's, a secret of another kind.
    Hidden {
        /// What it is, or what the system said.
        why: String,
    },
    /// Both files were read, and they are no pair.
    Damaged {
        /// What is wrong with which.
        why: String,
    },
    /// The key is a newer one, and its certificate waits beside the older.
    Interrupted,
    /// A certificate with its key.
    Pair(Box<FoundPair>),
}

/// A certificate with its key.
#[derive(Clone, Debug)]
pub struct FoundPair {
    /// What the certificate says.
    pub certificate: Certificate,
    /// The authority's own signature is on it, and verifiers accept the chain while both are valid.
    pub is_ours: bool,
    /// Who, besides its owner, may reach the key.
    pub exposure: Exposure,
}

/// Looks at every wanted leaf.
#[must_use]
pub fn observe(folder: &Utf8Path, wanted: &[Leaf], authority: &Certificate) -> BTreeMap<String, Found> {
    wanted.iter().map(|leaf| (leaf.stem.clone(), look(folder, leaf, authority))).collect()
}

fn look(folder: &Utf8Path, leaf: &Leaf, authority: &Certificate) -> Found {
    let paths = Paths::of_stem(folder, &leaf.stem);
    if let Some(why) = is_irreplaceable(&paths) {
        return Found::Hidden { why };
    }
    let pair = match pair::read(&paths, pair::belongs) {
        Ok(pair) => pair,
        Err(ReadError::Missing(path)) => return Found::Missing { file: path.to_string() },
        Err(ReadError::Io { path, source }) => return Found::Hidden { why: format!("{path}: {source}") },
        // Something else lies there, which nobody asked to be replaced.
        Err(error @ (ReadError::NotAFile(_) | ReadError::TooLarge(_))) => {
            return Found::Hidden { why: error.to_string() };
        }
    };
    if pair.interrupted {
        return Found::Interrupted;
    }
    let damaged = |path: &Utf8Path, why: &dyn std::fmt::Display| Found::Damaged { why: format!("{path}: {why}") };
    if let Err(error) = pem::private_key(&pair.key.bytes) {
        return damaged(&paths.key, &error);
    }
    let chain = match pem::certificates(&pair.certificate.bytes) {
        Ok(chain) => chain,
        Err(error) => return damaged(&paths.certificate, &error),
    };
    if !pair::belongs(&pair.certificate.bytes, &pair.key.bytes) {
        return damaged(&paths.key, &format_args!("private key does not match {}", paths.certificate));
    }
    let Some(Ok(certificate)) = chain.into_iter().next().map(Certificate::parse) else {
        return damaged(&paths.certificate, &"invalid X.509 certificate");
    };
    let is_ours = was_issued_by(&certificate, authority);
    Found::Pair(Box::new(FoundPair { certificate, is_ours, exposure: Exposure::of(pair.key.mode) }))
}

/// Whether a new pair in this place would destroy what nobody can issue again: an authority, a key that others can open, or, where there is no
/// certificate, anything but a key that gets one.
fn is_irreplaceable(paths: &Paths) -> Option<String> {
    let certificate = durable::read(&paths.certificate);
    let chain = certificate.as_ref().ok().and_then(|text| pem::certificates(&text.bytes).ok()).unwrap_or_default();
    // Those after the first are its issuers.
    if chain.into_iter().next().is_some_and(|der| Certificate::parse(der).is_ok_and(|one| one.is_authority)) {
        return Some(format!("{} is a CA certificate", paths.certificate));
    }
    let key = durable::read(&paths.key).ok()?;
    let why = match (pem::private_key(&key.bytes), certificate) {
        (Err(error), Err(ReadError::Missing(_))) | (Err(error @ PemError::Encrypted), _) => error.to_string(),
        (Ok(_), Err(ReadError::Missing(_))) if Exposure::of(key.mode) == Exposure::World => {
            "private key is world-accessible and has no certificate".into()
        }
        (Ok(_), Err(ReadError::Missing(_))) => PrivateKey::from_pem(&key.bytes).err()?.to_string(),
        _ => return None,
    };
    Some(format!("{}: {why}", paths.key))
}

/// Judged at a moment when the leaf was valid, since its age is the plan's affair, and for one use
/// that it has, since its uses are.
pub(crate) fn was_issued_by(leaf: &Certificate, authority: &Certificate) -> bool {
    let Ok(roots) = chain::trust([authority.der()]) else { return false };
    let accepted = |usage| chain::verify(leaf.der(), &[], &roots, usage, leaf.validity.not_before).is_ok();
    leaf.names_as_issuer(authority) && (accepted(Usage::Client) || accepted(Usage::Server))
}
