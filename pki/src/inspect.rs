//! Finds certificates and keys in files and directories, pairs them and verifies the chains.
//!
//! Every file gets a result, including unreadable and unrecognized ones. Keys are read only to match them to
//! certificates and are not retained. Nothing is written.

mod problems;
mod render;
pub(crate) mod walk;

pub use problems::{Problem, problems};
pub use render::{JSON_FORMAT_VERSION, blocks, json, table};

use crate::GossipSecret;
use crate::certificate::Certificate;
use crate::chain;
use crate::durable;
use crate::leaf::Usage;
use crate::pair;
use crate::pem;
use crate::permission::Exposure;
use camino::{Utf8Path, Utf8PathBuf};
use jiff::Timestamp;
use serde::Serialize;

#[doc(hidden)]
pub use crate::compat::inspect::*;

/// The inspection results, in the order of the given paths.
#[derive(Clone, Debug, Serialize)]
pub struct Inspection {
    pub files: Vec<FileReport>,
}

#[derive(Clone, Debug, Serialize)]
pub struct FileReport {
    pub path: Utf8PathBuf,
    /// The permission bits, or `None` if the file could not be opened.
    pub mode: Option<u32>,
    pub content: Content,
    /// Set if the file contains a private key and is group- or world-accessible.
    pub exposure: Option<Exposure>,
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum Content {
    /// One or more certificates. In a chain, the leaf is first.
    Certificates { certificates: Vec<CertificateReport> },
    PrivateKey {
        /// The certificate files that match the key.
        certificates: Vec<Utf8PathBuf>,
    },
    /// A private key that is encrypted, malformed or of an unsupported type.
    UnusableKey { why: String },
    /// The file is unreadable, or contains neither a certificate nor a key.
    Unknown { why: String },
}

#[derive(Clone, Debug, Serialize)]
pub struct CertificateReport {
    #[serde(flatten)]
    pub certificate: Certificate,
    pub private_key: PrivateKeyFile,
    pub verdict: Verdict,
}

/// The result of searching the inspected files for a certificate's private key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "state", content = "path")]
pub enum PrivateKeyFile {
    /// This file contains the matching key.
    Found(Utf8PathBuf),
    /// The `.key` file with the certificate's base name contains a different key.
    Another(Utf8PathBuf),
    /// No inspected file contains the key.
    Absent,
}

/// The result of verifying a certificate at the time of the inspection.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "state", content = "by")]
pub enum Verdict {
    /// A self-issued CA certificate within its validity period.
    Authority,
    /// The certificate verifies against the CA in this file for all of its usages.
    Trusted(Utf8PathBuf),
    /// The certificate is within its validity period, but its CA is not among the inspected files.
    AuthorityAbsent,
    Expired,
    NotYetValid,
    /// The certificate's CA, in this file, is expired or not yet valid.
    AuthorityNotValid(Utf8PathBuf),
    /// Verification failed for this reason.
    Refused(String),
}

struct ParsedFile {
    path: Utf8PathBuf,
    mode: Option<u32>,
    certificates: Vec<Certificate>,
    /// The `SubjectPublicKeyInfo` of the file's private key.
    public_key: Option<Vec<u8>>,
    holds_key: bool,
    /// Why the file could not be read or parsed.
    error: Option<String>,
}

impl ParsedFile {
    /// The key of a chain is its leaf's. During a rotation, that of a CA bundle is any one CA's.
    fn has_certificate_for(&self, public_key: &[u8]) -> bool {
        let is_bundle = self.certificates.iter().all(|certificate| certificate.is_authority);
        let candidates = if is_bundle { &self.certificates[..] } else { &self.certificates[..1] };
        candidates.iter().any(|certificate| certificate.public_key_info() == public_key)
    }
}

/// Inspects files and directories. A directory is searched for `.crt`, `.cer`, `.cert`, `.pem` and `.key` files, up to
/// four levels deep and 1000 files in total.
#[must_use]
pub fn inspect(paths: &[Utf8PathBuf], now: Timestamp) -> Inspection {
    let mut parsed = Vec::new();
    for entry in walk::files(paths) {
        parsed.push(match entry {
            Ok(path) => parse_file(&path),
            Err((path, why)) => ParsedFile {
                path,
                mode: None,
                certificates: vec![],
                public_key: None,
                holds_key: false,
                error: Some(why),
            },
        });
    }
    let files = parsed.iter().map(|file| report(file, &parsed, now)).collect();
    Inspection { files }
}

/// Reads the certificates in a PEM file, and the public half of its private key, if it has one.
///
/// Never fails: the result has whatever could be parsed, and the last error.
fn parse_file(path: &Utf8Path) -> ParsedFile {
    let mut parsed = ParsedFile {
        path: path.into(),
        mode: None,
        certificates: vec![],
        public_key: None,
        holds_key: false,
        error: None,
    };

    let content = match durable::read(path) {
        Ok(content) => content,
        Err(error) => {
            let cause = std::error::Error::source(&error).map_or_default(|cause| format!(": {cause}"));
            parsed.error = Some(format!("{error}{cause}"));
            return parsed;
        }
    };
    parsed.mode = Some(content.mode);

    parsed.holds_key = pem::has_private_key_marker(&content.bytes);
    if parsed.holds_key {
        match pem::private_key(&content.bytes) {
            Ok(key) => parsed.public_key = pair::public_key_info(&key),
            Err(error) => parsed.error = Some(error.to_string()),
        }
        if parsed.public_key.is_none() && parsed.error.is_none() {
            parsed.error = Some("private key is corrupt or of an unsupported type".into());
        }
    }

    match pem::certificates(&content.bytes) {
        Ok(chain) => {
            for der in chain {
                match Certificate::parse(der) {
                    Ok(certificate) => parsed.certificates.push(certificate),
                    Err(error) => parsed.error = Some(error.to_string()),
                }
            }
        }
        // A key file need not contain certificates.
        Err(_) if parsed.holds_key => {}
        Err(_) if path.extension() == Some("key") && is_symmetric_key(&content.bytes) => {
            parsed.error = Some("a symmetric key, as for gossip or backups".into());
        }
        Err(error) => parsed.error = Some(error.to_string()),
    }

    parsed
}

/// A private key in DER would also be accepted as key material, but is longer than 512 bits in hexadecimal, or binary.
fn is_symmetric_key(content: &[u8]) -> bool {
    let is_short_text = content.is_ascii() && content.trim_ascii().len() <= 128;
    is_short_text && GossipSecret::from_key_file(content).is_ok()
}

fn report(file: &ParsedFile, all: &[ParsedFile], now: Timestamp) -> FileReport {
    let content = if !file.certificates.is_empty() {
        let report = |(index, certificate): (usize, &Certificate)| CertificateReport {
            private_key: private_key_of(certificate, file, all),
            verdict: verdict(certificate, &file.certificates[index + 1..], all, now),
            certificate: certificate.clone(),
        };
        Content::Certificates { certificates: file.certificates.iter().enumerate().map(report).collect() }
    } else if let Some(key) = &file.public_key {
        let matches_key = |other: &&ParsedFile| other.has_certificate_for(key);
        Content::PrivateKey { certificates: all.iter().filter(matches_key).map(|other| other.path.clone()).collect() }
    } else {
        let why = file.error.clone().unwrap_or_else(|| "no certificate or private key found".into());
        if file.holds_key { Content::UnusableKey { why } } else { Content::Unknown { why } }
    };
    let exposure =
        file.mode.filter(|_| file.holds_key).map(Exposure::from_mode).filter(|reach| *reach != Exposure::Owner);
    FileReport { path: file.path.clone(), mode: file.mode, content, exposure }
}

fn private_key_of(certificate: &Certificate, file: &ParsedFile, all: &[ParsedFile]) -> PrivateKeyFile {
    let matches_key = |other: &&ParsedFile| other.public_key.as_deref() == Some(certificate.public_key_info());
    if let Some(found) = all.iter().find(matches_key) {
        return PrivateKeyFile::Found(found.path.clone());
    }

    let sibling = file.path.with_extension("key");
    let sibling = all.iter().find(|other| other.path == sibling && other.holds_key);
    let is_for_this_file =
        |other: &ParsedFile| other.public_key.as_ref().is_some_and(|key| file.has_certificate_for(key));
    match sibling {
        Some(other) if !is_for_this_file(other) => PrivateKeyFile::Another(other.path.clone()),
        _ => PrivateKeyFile::Absent,
    }
}

/// Decides whether `certificate` is valid at `now` and chains to a CA in any of the inspected files, `all`.
///
/// A root CA is checked only for its dates. For any other certificate, tries each CA that it or its `intermediates`
/// name as issuer, and returns `Trusted` with the file of the first valid one that verifies it. `AuthorityAbsent` means
/// that there was no CA to try.
fn verdict(certificate: &Certificate, intermediates: &[Certificate], all: &[ParsedFile], now: Timestamp) -> Verdict {
    if now < certificate.validity.not_before {
        return Verdict::NotYetValid;
    }
    if !certificate.validity.is_valid_at(now) {
        return Verdict::Expired;
    }

    if certificate.is_authority && certificate.is_self_issued() {
        return Verdict::Authority;
    }
    let Some(usage) = certificate.usage() else {
        return Verdict::Refused("key usage allows neither server nor client authentication".into());
    };

    let intermediate_ders: Vec<_> = intermediates.iter().map(|other| other.der().clone()).collect();
    let mut issuer_found = false;
    let mut rejection = None;
    for (path, ca) in ca_certificates(all) {
        let is_issuer_of = |leaf: &Certificate| leaf.has_issuer(ca);
        let is_in_chain = is_issuer_of(certificate) || intermediates.iter().any(is_issuer_of);
        if !is_in_chain {
            continue;
        }

        issuer_found = true;
        let accepted = chain::root_store([ca.der()])
            .and_then(|roots| chain::verify(certificate.der(), &intermediate_ders, &roots, usage, now));
        match accepted {
            Ok(()) if ca.validity.is_valid_at(now) => return Verdict::Trusted(path.into()),
            // The chain verifies, but the CA is expired or not yet valid. This outranks errors from other CAs.
            Ok(()) => rejection = Some(Verdict::AuthorityNotValid(path.into())),
            Err(error) => rejection = rejection.or_else(|| Some(Verdict::Refused(describe_error(certificate, &error)))),
        }
    }

    match rejection {
        Some(rejection) => rejection,
        None if issuer_found => Verdict::Refused("signature does not match the issuing CA".into()),
        None => Verdict::AuthorityAbsent,
    }
}

fn ca_certificates(all: &[ParsedFile]) -> impl Iterator<Item = (&Utf8Path, &Certificate)> {
    let certificates = all.iter().flat_map(|file| file.certificates.iter().map(|one| (file.path.as_path(), one)));
    certificates.filter(|(_, certificate)| certificate.is_authority)
}

fn describe_error(certificate: &Certificate, error: &rustls::Error) -> String {
    match certificate.version {
        3 => describe_verify_error(error),
        version => format!("X.509 version {version}: strict verifiers require version 3"),
    }
}

/// Says why a certificate failed verification against a CA.
#[must_use]
pub fn describe_verify_error(error: &rustls::Error) -> String {
    use rustls::CertificateError::{BadSignature, UnsupportedSignatureAlgorithmForPublicKeyContext as OtherKeyType};

    match error {
        // A signature is checked only against a CA that has the issuer's name.
        rustls::Error::InvalidCertificate(BadSignature | OtherKeyType { .. }) => {
            "signed by another CA with the same name".into()
        }
        _ => error.to_string(),
    }
}

impl Certificate {
    /// Returns the TLS usage that the certificate's extended key usages allow. A certificate without any allows both
    /// server and client use.
    pub(crate) fn usage(&self) -> Option<Usage> {
        use crate::certificate::ExtendedUsage::{Any, ClientAuth, ServerAuth};
        let has = |usage| self.extended_usages.contains(&usage);
        let anything = self.extended_usages.is_empty() || has(Any);
        match (has(ServerAuth) || anything, has(ClientAuth) || anything) {
            (true, true) => Some(Usage::ServerAndClient),
            (true, false) => Some(Usage::Server),
            (false, true) => Some(Usage::Client),
            (false, false) => None,
        }
    }
}
