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

#[derive(Clone, Debug)]
pub enum LeafState {
    /// At least one of the two files is missing.
    Missing {
        /// The path of the missing file.
        file: String,
    },
    /// A file exists that must not be replaced: it is unreadable, belongs to a CA, or is some other secret.
    Hidden {
        /// A description of the file, or the I/O error.
        why: String,
    },
    /// Both files were read, but they are malformed or do not match.
    Damaged {
        /// The file and its defect.
        why: String,
    },
    /// A renewal was interrupted: the new key is in place, and its certificate is still in the `.next` file.
    Interrupted,
    /// A certificate and its matching key.
    Pair(Box<ExistingPair>),
}

#[derive(Clone, Debug)]
pub struct ExistingPair {
    pub certificate: Certificate,
    /// Whether the given CA signed the certificate and the chain verifies, ignoring expiry.
    pub is_ours: bool,
    /// Who can access the key file.
    pub exposure: Exposure,
}

/// Reads the files of each desired certificate. The result is keyed by stem.
#[must_use]
pub fn observe(dir: &Utf8Path, desired: &[Leaf], ca: &Certificate) -> BTreeMap<String, LeafState> {
    desired.iter().map(|leaf| (leaf.stem.clone(), observe_leaf(dir, leaf, ca))).collect()
}

/// Reads and classifies the certificate and key files of `leaf`. Read-only.
///
/// The planner reissues a `Missing` or `Damaged` pair, and completes an `Interrupted` renewal. It leaves `Hidden` files
/// alone: they are unreadable, or hold something else, such as a CA. `Pair` means that the key matches the certificate,
/// which may still be expired or from another CA.
fn observe_leaf(dir: &Utf8Path, leaf: &Leaf, ca: &Certificate) -> LeafState {
    let paths = Paths::from_stem(dir, &leaf.stem);
    if let Some(why) = irreplaceable_reason(&paths) {
        return LeafState::Hidden { why };
    }

    let pair = match pair::read(&paths, pair::key_matches) {
        Ok(pair) => pair,
        Err(ReadError::Missing(path)) => return LeafState::Missing { file: path.to_string() },
        Err(ReadError::Io { path, source }) => return LeafState::Hidden { why: format!("{path}: {source}") },
        // The path holds something other than a key or certificate, so do not replace it.
        Err(error @ (ReadError::NotAFile(_) | ReadError::TooLarge(_))) => {
            return LeafState::Hidden { why: error.to_string() };
        }
    };
    if pair.interrupted {
        return LeafState::Interrupted;
    }

    let damaged = |path: &Utf8Path, why: &dyn std::fmt::Display| LeafState::Damaged { why: format!("{path}: {why}") };
    if let Err(error) = pem::private_key(&pair.key.bytes) {
        return damaged(&paths.key, &error);
    }
    let chain = match pem::certificates(&pair.certificate.bytes) {
        Ok(chain) => chain,
        Err(error) => return damaged(&paths.certificate, &error),
    };

    if !pair::key_matches(&pair.certificate.bytes, &pair.key.bytes) {
        return damaged(&paths.key, &format_args!("private key does not match {}", paths.certificate));
    }
    let Some(Ok(certificate)) = chain.into_iter().next().map(Certificate::parse) else {
        return damaged(&paths.certificate, &"invalid X.509 certificate");
    };

    let is_ours = was_issued_by(&certificate, ca);
    LeafState::Pair(Box::new(ExistingPair { certificate, is_ours, exposure: Exposure::from_mode(pair.key.mode) }))
}

/// Returns a reason if writing a new pair would destroy something that cannot be reissued: a CA certificate, an
/// encrypted key, or a key file that has no certificate and cannot be reused for one.
fn irreplaceable_reason(paths: &Paths) -> Option<String> {
    let certificate = durable::read(&paths.certificate);
    let chain = certificate.as_ref().ok().and_then(|text| pem::certificates(&text.bytes).ok()).unwrap_or_default();
    // Check only the first certificate. The rest are its issuers.
    if chain.into_iter().next().is_some_and(|der| Certificate::parse(der).is_ok_and(|one| one.is_authority)) {
        return Some(format!("{} is a CA certificate", paths.certificate));
    }
    let key = durable::read(&paths.key).ok()?;
    let why = match (pem::private_key(&key.bytes), certificate) {
        (Err(error), Err(ReadError::Missing(_))) | (Err(error @ PemError::Encrypted), _) => error.to_string(),
        (Ok(_), Err(ReadError::Missing(_))) if Exposure::from_mode(key.mode) == Exposure::World => {
            "private key is world-accessible and has no certificate".into()
        }
        (Ok(_), Err(ReadError::Missing(_))) => PrivateKey::from_pem(&key.bytes).err()?.to_string(),
        _ => return None,
    };
    Some(format!("{}: {why}", paths.key))
}

/// Returns whether the CA signed `leaf`. Verifies at the start of the leaf's validity period and accepts either usage,
/// because the planner checks expiry and usages separately.
pub(crate) fn was_issued_by(leaf: &Certificate, ca: &Certificate) -> bool {
    let Ok(roots) = chain::root_store([ca.der()]) else { return false };
    let accepted = |usage| chain::verify(leaf.der(), &[], &roots, usage, leaf.validity.not_before).is_ok();
    leaf.has_issuer(ca) && (accepted(Usage::Client) || accepted(Usage::Server))
}
