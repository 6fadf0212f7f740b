//! Renews the certificates in a directory for another year, copying each one's subject and usages.
//!
//! [`find`] locates CAs with their keys, and `NAME.crt`/`NAME.key` pairs. [`run`] reissues those that are due, or
//! whose CA has been rotated out. Certificates from other CAs are skipped. A replaced key keeps its owner and mode,
//! so its service can still read it.

use crate::authority::{Authority, AuthorityFiles, LoadError};
use crate::certificate::Certificate;
use crate::durable;
use crate::inspect::walk;
use crate::issue::{self, IssueError, Outcome, Verdict, was_issued_by};
use crate::leaf::Leaf;
use crate::pair::{self, Paths};
use crate::pem;
use camino::{Utf8Path, Utf8PathBuf};
use jiff::{SignedDuration, Timestamp};

/// Whoever else renews a certificate has done so that long before its end, or before the last tenth of a short life.
const LAST_CALL: SignedDuration = SignedDuration::from_hours(14 * 24);

/// An authority with its key, and all certificates of its file: the former one too, while one follows another.
#[derive(Debug)]
pub struct Issuer {
    authority: Authority,
    trusted: Vec<Certificate>,
}

impl Issuer {
    /// Loads one from its files.
    pub fn load(files: &AuthorityFiles) -> Result<Self, LoadError> {
        let authority = Authority::load(files)?;
        let text = durable::read(&files.certificate)?;
        let trusted = pem::certificates(&text.bytes).unwrap_or_default().into_iter().map(Certificate::parse);
        Ok(Self { authority, trusted: trusted.filter_map(Result::ok).collect() })
    }

    fn issued(&self, leaf: &Certificate) -> bool {
        self.trusted.iter().any(|authority| was_issued_by(leaf, authority))
    }
}

/// What lies in some folders.
#[derive(Debug, Default)]
pub struct Found {
    /// The authorities whose keys are there.
    pub issuers: Vec<Issuer>,
    /// The certificates that have a key beside them and are no authority's.
    pub leaves: Vec<Utf8PathBuf>,
    /// Authorities that cannot be used.
    pub unusable: Vec<LoadError>,
    /// What could not be looked at, and why.
    pub unseen: Vec<(Utf8PathBuf, String)>,
}

/// Looks into folders as [`crate::inspect`] does. Changes nothing.
#[must_use]
pub fn find(paths: &[Utf8PathBuf]) -> Found {
    let mut found = Found::default();
    for entry in walk::files(paths) {
        let certificate = match entry {
            Ok(path) if !path.exists() => {
                found.unseen.push((path, "does not exist".into()));
                continue;
            }
            Ok(path) if path.extension() == Some("crt") => path,
            Ok(_) => continue,
            Err(unseen) => {
                found.unseen.push(unseen);
                continue;
            }
        };
        let key = certificate.with_extension("key");
        if !key.exists() {
            continue;
        }
        if read_certificate(&certificate).is_ok_and(|first| first.is_authority) {
            match Issuer::load(&AuthorityFiles { certificate, key }) {
                Ok(issuer) => found.issuers.push(issuer),
                Err(error) => found.unusable.push(error),
            }
        } else {
            found.leaves.push(certificate);
        }
    }
    found
}

/// What became of one leaf.
#[derive(Debug)]
pub enum State {
    /// It is good, or was issued anew: what was done, and what comes next.
    Seen(Outcome),
    /// It was left alone.
    Left {
        /// Why.
        why: String,
        /// Whether it expires soon, has expired or is not yet valid, so that its issuer must reissue it.
        is_due: bool,
    },
    /// It should have been issued anew and was not. The former pair is in place.
    Failed(IssueError),
}

/// Issues those of `leaves` anew that are due: paths of certificates, each with its key beside it.
#[must_use]
pub fn run(leaves: &[Utf8PathBuf], issuers: &[Issuer], now: Timestamp) -> Vec<(Utf8PathBuf, State)> {
    leaves.iter().map(|leaf| (leaf.clone(), renew(leaf, issuers, now))).collect()
}

/// When the next of them becomes due.
#[must_use]
pub fn wake_at(states: &[(Utf8PathBuf, State)]) -> Option<Timestamp> {
    let next = states.iter().filter_map(|(_, state)| match state {
        State::Seen(outcome) => outcome.plan.wake_at,
        State::Left { .. } | State::Failed(_) => None,
    });
    next.min()
}

fn renew(path: &Utf8Path, issuers: &[Issuer], now: Timestamp) -> State {
    let certificate = match read_certificate(path) {
        Ok(certificate) => certificate,
        Err(why) => return State::Left { why, is_due: true },
    };
    let last_call = LAST_CALL.min(certificate.validity.life() / 10);
    let not_before = certificate.validity.not_before;
    let left = |why| {
        if now < not_before {
            State::Left { why: format!("not valid before {not_before}; {why}"), is_due: true }
        } else {
            State::Left { why, is_due: now + last_call >= certificate.validity.not_after }
        }
    };
    if certificate.version != 3 {
        // Whose it is cannot be told, since no verifier takes it.
        return left(format!("X.509 version {} cannot be renewed; issue a new certificate", certificate.version));
    }
    let Some(issuer) = issuers.iter().find(|issuer| issuer.issued(&certificate)) else {
        return left(format!("no CA key found for issuer {}", certificate.issuer));
    };
    let stem = path.file_stem().unwrap_or_default();
    let Some(leaf) = Leaf::like(stem, &certificate) else {
        return left("certificate has fields that e2d cannot reissue".into());
    };
    match issue::run(durable::parent_dir(path), &[leaf], &issuer.authority, None, now) {
        Ok(outcome) => match outcome.plan.report.first() {
            Some((_, Verdict::Unknown(why))) => left(why.clone()),
            _ => State::Seen(outcome),
        },
        Err(error) => State::Failed(error),
    }
}

/// The certificate of a pair; of an interrupted replacement the new one.
fn read_certificate(path: &Utf8Path) -> Result<Certificate, String> {
    let paths = Paths { certificate: path.into(), key: path.with_extension("key") };
    let pair = pair::read(&paths, pair::belongs).map_err(|error| error.to_string())?;
    let chain = pem::certificates(&pair.certificate.bytes).map_err(|error| format!("{path}: {error}"))?;
    let first = chain.into_iter().next().ok_or_else(|| format!("{path} is empty"))?;
    Certificate::parse(first).map_err(|error| format!("{path}: {error}"))
}
