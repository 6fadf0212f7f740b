//! Renews the certificates in a directory for another year, copying each one's subject and usages.
//!
//! [`find`] locates CAs with their keys, and `NAME.crt`/`NAME.key` pairs. [`run`] reissues those that are due, or
//! whose CA has been rotated out. Certificates from other CAs are skipped. A replaced key keeps its owner and mode,
//! so its service can still read it.

use crate::ca::{Ca, CaFiles, LoadError};
use crate::certificate::Certificate;
use crate::durable;
use crate::inspect::walk;
use crate::issue::{self, IssueError, Outcome, Verdict, was_issued_by};
use crate::leaf::Leaf;
use crate::pair::{self, Paths};
use crate::pem;
use camino::{Utf8Path, Utf8PathBuf};
use jiff::{SignedDuration, Timestamp};

#[doc(hidden)]
pub use crate::compat::renew::*;

/// A certificate that cannot be renewed here is reported as due this long before expiry, or in the last tenth of its
/// lifetime if that is shorter. Its own issuer should have renewed it by then.
const EXPIRY_WARNING_WINDOW: SignedDuration = SignedDuration::from_hours(14 * 24);

/// A CA with its key, and all certificates in its bundle. During a rotation, these include the previous CA.
#[derive(Debug)]
pub struct Issuer {
    ca: Ca,
    trusted: Vec<Certificate>,
}

impl Issuer {
    pub fn load(files: &CaFiles) -> Result<Self, LoadError> {
        let ca = Ca::load(files)?;
        let text = durable::read(&files.certificate)?;
        let trusted = pem::certificates(&text.bytes).unwrap_or_default().into_iter().map(Certificate::parse);
        Ok(Self { ca, trusted: trusted.filter_map(Result::ok).collect() })
    }

    fn has_issued(&self, leaf: &Certificate) -> bool {
        self.trusted.iter().any(|ca| was_issued_by(leaf, ca))
    }
}

/// The CAs and leaf certificates found in a set of directories.
#[derive(Debug, Default)]
pub struct Inventory {
    /// The CAs whose private keys are present.
    pub issuers: Vec<Issuer>,
    /// The paths of non-CA certificates that have a key file next to them.
    pub leaves: Vec<Utf8PathBuf>,
    /// The errors for CAs that could not be loaded.
    pub unusable: Vec<LoadError>,
    /// The paths that could not be searched, each with the reason.
    pub unseen: Vec<(Utf8PathBuf, String)>,
}

/// Finds the `NAME.crt`/`NAME.key` pairs in `paths`, and sorts them into CAs that can sign and leaf certificates that
/// may need renewal.
///
/// Searches directories recursively, and changes nothing. Never fails: paths that cannot be searched are listed in
/// `unseen`, and CAs that cannot be loaded in `unusable`.
#[must_use]
pub fn find(paths: &[Utf8PathBuf]) -> Inventory {
    let mut inventory = Inventory::default();
    for entry in walk::files(paths) {
        let path = match entry {
            Ok(path) => path,
            Err((path, reason)) => {
                inventory.unseen.push((path, reason));
                continue;
            }
        };

        // The walk passes on a mistyped argument or a dangling symlink unchecked.
        if !path.exists() {
            inventory.unseen.push((path, "does not exist".into()));
            continue;
        }

        // Without its key, a CA cannot sign, and a leaf is only a copy of a certificate that is used elsewhere.
        let key = path.with_extension("key");
        let is_certificate_with_key = path.extension() == Some("crt") && key.exists();
        if !is_certificate_with_key {
            continue;
        }

        // An unreadable certificate counts as a leaf, so that the attempt to renew it reports the error.
        let is_ca = read_certificate(&path).is_ok_and(|certificate| certificate.is_authority);
        if is_ca {
            match Issuer::load(&CaFiles { certificate: path, key }) {
                Ok(issuer) => inventory.issuers.push(issuer),
                Err(error) => inventory.unusable.push(error),
            }
        } else {
            inventory.leaves.push(path);
        }
    }

    inventory
}

#[derive(Debug)]
pub enum RenewalResult {
    /// The certificate is up to date or was renewed.
    Seen(Outcome),
    /// The certificate was skipped.
    Left {
        why: String,
        /// Whether the certificate expires soon, has expired or is not yet valid, so that its issuer must reissue it.
        is_due: bool,
    },
    /// Renewal was due but failed. The previous pair is still in place.
    Failed(IssueError),
}

/// Renews the certificates that are due. `leaves` has the paths of certificates, each with its key file next to it.
#[must_use]
pub fn run(leaves: &[Utf8PathBuf], issuers: &[Issuer], now: Timestamp) -> Vec<(Utf8PathBuf, RenewalResult)> {
    leaves.iter().map(|leaf| (leaf.clone(), renew(leaf, issuers, now))).collect()
}

/// Returns the earliest time at which one of the certificates becomes due.
#[must_use]
pub fn wake_at(states: &[(Utf8PathBuf, RenewalResult)]) -> Option<Timestamp> {
    let next = states.iter().filter_map(|(_, state)| match state {
        RenewalResult::Seen(outcome) => outcome.plan.wake_at,
        RenewalResult::Left { .. } | RenewalResult::Failed(_) => None,
    });
    next.min()
}

/// Reissues the certificate at `path` if it needs it, using the issuer whose bundle has the CA that signed it.
///
/// Returns `Seen` if it was checked, whether or not it was renewed, and `Failed` if reissuing failed. Returns `Left` if
/// it cannot be renewed here; `is_due` then means that it needs attention, because it is unreadable, not yet valid, or
/// near or past its expiry.
fn renew(path: &Utf8Path, issuers: &[Issuer], now: Timestamp) -> RenewalResult {
    let certificate = match read_certificate(path) {
        Ok(certificate) => certificate,
        Err(why) => return RenewalResult::Left { why, is_due: true },
    };

    let warning_window = EXPIRY_WARNING_WINDOW.min(certificate.validity.lifetime() / 10);
    let not_before = certificate.validity.not_before;
    let skipped = |why| {
        if now < not_before {
            RenewalResult::Left { why: format!("not valid before {not_before}; {why}"), is_due: true }
        } else {
            let expires_soon = now + warning_window >= certificate.validity.not_after;
            RenewalResult::Left { why, is_due: expires_soon }
        }
    };

    if certificate.version != 3 {
        // Verifiers reject other versions, so the issuer cannot be determined.
        return skipped(format!("X.509 version {} cannot be renewed; issue a new certificate", certificate.version));
    }
    let Some(issuer) = issuers.iter().find(|issuer| issuer.has_issued(&certificate)) else {
        return skipped(format!("no CA key found for issuer {}", certificate.issuer));
    };

    let stem = path.file_stem().unwrap_or_default();
    let Some(leaf) = Leaf::from_certificate(stem, &certificate) else {
        return skipped("certificate has fields that e2d cannot reissue".into());
    };

    match issue::run(durable::parent_dir(path), &[leaf], &issuer.ca, None, now) {
        Ok(outcome) => match outcome.plan.report.first() {
            // The files are unreadable or must not be overwritten.
            Some((_, Verdict::Unknown(why))) => skipped(why.clone()),
            _ => RenewalResult::Seen(outcome),
        },
        Err(error) => RenewalResult::Failed(error),
    }
}

/// Reads the certificate of a pair. After an interrupted replacement, reads the new one.
fn read_certificate(path: &Utf8Path) -> Result<Certificate, String> {
    let paths = Paths { certificate: path.into(), key: path.with_extension("key") };
    let pair = pair::read(&paths, pair::key_matches).map_err(|error| error.to_string())?;
    let chain = pem::certificates(&pair.certificate.bytes).map_err(|error| format!("{path}: {error}"))?;
    let first = chain.into_iter().next().ok_or_else(|| format!("{path} is empty"))?;
    Certificate::parse(first).map_err(|error| format!("{path}: {error}"))
}
