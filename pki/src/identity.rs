//! Loads and validates a TLS identity: a private key, its certificate and the trusted CAs.
//!
//! Any problem that would fail every handshake is reported at load time with the file name. All key types that rustls
//! supports are accepted, since other tools may have generated the key.

use crate::certificate::{Certificate, CertificateError};
use crate::chain;
use crate::clock::{Validity, unix_time};
use crate::durable::{self, ReadError};
use crate::leaf::Usage;
use crate::pair::{self, Paths};
use crate::pem::{self, PemError};
use crate::permission::Exposure;
use camino::{Utf8Path, Utf8PathBuf};
use jiff::Timestamp;
use rustls::RootCertStore;
use rustls::client::danger::ServerCertVerifier;
use rustls::server::danger::ClientCertVerifier;
use rustls::sign::CertifiedKey;
use rustls_pki_types::{CertificateDer, ServerName};
use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;
use zeroize::Zeroizing;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IdentityFiles {
    /// The certificate, followed by any intermediates.
    pub certificate: Utf8PathBuf,
    pub key: Utf8PathBuf,
    /// The trusted CA files: one, or two during a CA rotation.
    pub authorities: Vec<Utf8PathBuf>,
}

/// A private key, its certificate, and verifiers for the trusted CAs.
pub struct Identity {
    pub(crate) certificate: Certificate,
    pub(crate) warnings: Vec<Warning>,
    pub(crate) pem: Zeroizing<String>,
    pub(crate) cas: Vec<Certificate>,
    pub(crate) certified_key: Arc<CertifiedKey>,
    pub(crate) server_verifier: Arc<dyn ServerCertVerifier>,
    pub(crate) client_verifier: Arc<dyn ClientCertVerifier>,
}

/// A problem that does not prevent loading the identity, but that an operator should check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Warning {
    /// The private key is group-accessible.
    GroupCanReachKey { path: Utf8PathBuf, mode: u32 },
    /// One of several CAs is expired or not yet valid, and is ignored.
    AuthorityNotValid { path: Utf8PathBuf, validity: Validity },
    /// A renewal was interrupted, and the new certificate is still in its `.next` file. The next issuance run renames
    /// it into place.
    Interrupted { path: Utf8PathBuf },
}

/// An error loading an identity. No file is changed, and any previously loaded identity stays in use.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error("cannot load {path}")]
    Pem { path: Utf8PathBuf, source: PemError },
    #[error("cannot load {path}")]
    Certificate { path: Utf8PathBuf, source: CertificateError },
    /// Strict verifiers such as rustls accept only X.509 version 3.
    #[error("{path} is X.509 version {version}, but version 3 is required; reissue the certificate")]
    Version {
        path: Utf8PathBuf,
        /// 1 or 2.
        version: u32,
    },
    #[error("{path} expired at {}; current time is {now}", validity.not_after)]
    Expired { path: Utf8PathBuf, validity: Validity, now: Timestamp },
    /// The certificate is not valid yet, so the clock of this machine or of the issuer is wrong.
    #[error("{path} is not valid before {}; current time is {now}", validity.not_before)]
    NotYetValid { path: Utf8PathBuf, validity: Validity, now: Timestamp },
    #[error("{0} contains an invalid or unsupported private key")]
    Key(Utf8PathBuf),
    #[error("private key {key} does not match certificate {certificate}")]
    Mismatch { certificate: Utf8PathBuf, key: Utf8PathBuf },
    /// A world-accessible key must be assumed compromised.
    #[error(
        "private key {path} is world-accessible (mode {mode:04o}); replace the key or run `chmod 0600` on it \
         (in a Pod, set `defaultMode: 0440` and `fsGroup`)"
    )]
    Exposed { path: Utf8PathBuf, mode: u32 },
    /// A trusted CA file contains a certificate that is not a CA.
    #[error("{path} is not a CA certificate (subject {subject})")]
    NotAnAuthority { path: Utf8PathBuf, subject: String },
    #[error("no trusted CA is configured")]
    NoAuthority,
    /// rustls rejected an identity that passed all other checks.
    #[error("cannot configure TLS with {path}")]
    Tls { path: Utf8PathBuf, source: rustls::Error },
}

impl IdentityError {
    /// Returns the file that the error refers to. For a mismatched pair, that is the key.
    #[must_use]
    pub fn path(&self) -> Option<&Utf8Path> {
        match self {
            Self::Read(error) => Some(error.path()),
            Self::Key(path)
            | Self::Mismatch { key: path, .. }
            | Self::Pem { path, .. }
            | Self::Certificate { path, .. }
            | Self::Version { path, .. }
            | Self::Expired { path, .. }
            | Self::NotYetValid { path, .. }
            | Self::Exposed { path, .. }
            | Self::NotAnAuthority { path, .. }
            | Self::Tls { path, .. } => Some(path),
            Self::NoAuthority => None,
        }
    }
}

impl Identity {
    /// Loads a TLS certificate, its key and the trusted CAs, and builds the verifiers for servers and clients.
    ///
    /// A key that is world-accessible or does not match is an error, and a group-accessible one is a warning. If a
    /// renewal was interrupted, uses the certificate that matches the key.
    pub fn load(files: &IdentityFiles, now: Timestamp) -> Result<Self, IdentityError> {
        let paths = Paths { certificate: files.certificate.clone(), key: files.key.clone() };
        let pair = pair::read(&paths, pair::key_matches)?;

        // Parse first: a certificate that was passed as the key is public, and needs no other mode.
        let key_error = |source| IdentityError::Pem { path: files.key.clone(), source };
        let key = pem::private_key(&pair.key.bytes).map_err(key_error)?;

        let mut warnings = Vec::new();
        match Exposure::from_mode(pair.key.mode) {
            Exposure::World => return Err(IdentityError::Exposed { path: paths.key, mode: pair.key.mode }),
            Exposure::Group => {
                warnings.push(Warning::GroupCanReachKey { path: paths.key.clone(), mode: pair.key.mode });
            }
            Exposure::Owner => {}
        }
        if pair.interrupted {
            warnings.push(Warning::Interrupted { path: paths.certificate.clone() });
        }

        let signing_key = rustls::crypto::aws_lc_rs::sign::any_supported_type(&key)
            .map_err(|_| IdentityError::Key(files.key.clone()))?;

        let (certificate, chain) = parse_own_certificate(&files.certificate, &pair.certificate.bytes, now)?;
        let key_matches = pair::public_key_info(&key).as_deref() == Some(certificate.public_key_info());
        if !key_matches {
            return Err(IdentityError::Mismatch { certificate: paths.certificate, key: paths.key });
        }

        let (roots, cas) = load_root_store(&files.authorities, now, &mut warnings)?;
        let tls_error = |source| IdentityError::Tls { path: files.certificate.clone(), source };
        let (server_verifier, client_verifier) = chain::verifiers(roots).map_err(tls_error)?;

        Ok(Self {
            server_verifier,
            client_verifier,
            pem: pem::encode_pair(&key, &chain),
            cas,
            certified_key: Arc::new(CertifiedKey::new(chain, signing_key)),
            certificate,
            warnings,
        })
    }

    /// Verifies this identity's certificate as a peer with the same CAs would: for every purpose in `usage` and, as a
    /// server, for the address `host`. The name is checked last, so a name mismatch implies that all other checks
    /// passed.
    pub fn verify_own_certificate(&self, usage: Usage, host: IpAddr, now: Timestamp) -> Result<(), rustls::Error> {
        self.verify_own_certificate_for(usage, &host.into(), now)
    }

    /// Like [`Self::verify_own_certificate`], for an address or a DNS name.
    pub fn verify_own_certificate_for(
        &self,
        usage: Usage,
        host: &ServerName<'_>,
        now: Timestamp,
    ) -> Result<(), rustls::Error> {
        let Some((leaf, intermediates)) = self.certified_key.cert.split_first() else { return Ok(()) };
        if usage.includes_client() {
            self.client_verifier.verify_client_cert(leaf, intermediates, unix_time(now))?;
        }
        if usage.includes_server() {
            self.server_verifier.verify_server_cert(leaf, intermediates, host, &[], unix_time(now))?;
        }
        Ok(())
    }

    #[must_use]
    pub fn certificate(&self) -> &Certificate {
        &self.certificate
    }

    #[must_use]
    pub fn warnings(&self) -> &[Warning] {
        &self.warnings
    }
}

fn parse_own_certificate(
    path: &Utf8Path,
    text: &[u8],
    now: Timestamp,
) -> Result<(Certificate, Vec<CertificateDer<'static>>), IdentityError> {
    let unusable = |source| IdentityError::Pem { path: path.into(), source };
    let chain = pem::certificates(text).map_err(unusable)?;
    let leaf = chain.first().cloned().ok_or_else(|| unusable(PemError::NoCertificate))?;
    let malformed = |source| IdentityError::Certificate { path: path.into(), source };
    let certificate = Certificate::parse(leaf).map_err(malformed)?;
    if certificate.version != 3 {
        return Err(IdentityError::Version { path: path.into(), version: certificate.version });
    }
    check_dates(path, certificate.validity, now)?;
    Ok((certificate, chain))
}

fn check_dates(path: &Utf8Path, validity: Validity, now: Timestamp) -> Result<(), IdentityError> {
    let path = path.into();
    if validity.is_valid_at(now) {
        Ok(())
    } else if now < validity.not_before {
        Err(IdentityError::NotYetValid { path, validity, now })
    } else {
        Err(IdentityError::Expired { path, validity, now })
    }
}

/// Loads the trusted CAs. Unlike etcd and openssl, webpki does not check a trust anchor's validity period, so this
/// function does. The store lacks the CAs that are expired or not yet valid, and must not be empty. The list has all.
fn load_root_store(
    files: &[Utf8PathBuf],
    now: Timestamp,
    warnings: &mut Vec<Warning>,
) -> Result<(Arc<RootCertStore>, Vec<Certificate>), IdentityError> {
    let mut valid = Vec::new();
    let mut invalid = Vec::new();
    for path in files {
        let text = durable::read(path)?;
        let bundle =
            pem::certificates(&text.bytes).map_err(|source| IdentityError::Pem { path: path.clone(), source })?;
        for der in bundle {
            let malformed = |source| IdentityError::Certificate { path: path.clone(), source };
            let ca = Certificate::parse(der).map_err(malformed)?;
            if !ca.is_authority {
                let subject = ca.subject.to_string();
                return Err(IdentityError::NotAnAuthority { path: path.clone(), subject });
            }

            if ca.validity.is_valid_at(now) {
                valid.push((path, ca));
            } else {
                invalid.push((path, ca));
            }
        }
    }

    if valid.is_empty() {
        let (path, ca) = invalid.first().ok_or(IdentityError::NoAuthority)?;
        // Always fails here, with an error that gives the first CA's dates.
        check_dates(path, ca.validity, now)?;
    }
    for (path, ca) in &invalid {
        warnings.push(Warning::AuthorityNotValid { path: (*path).clone(), validity: ca.validity });
    }

    let path = files.first().cloned().unwrap_or_default();
    let roots = chain::root_store(valid.iter().map(|(_, ca)| ca.der()));
    let roots = roots.map_err(|source| IdentityError::Tls { path, source })?;
    Ok((roots, valid.into_iter().chain(invalid).map(|(_, ca)| ca).collect()))
}

impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { certificate, warnings, .. } = self;
        f.debug_struct("Identity")
            .field("subject", &certificate.subject)
            .field("serial", &certificate.serial)
            .field("warnings", warnings)
            .finish_non_exhaustive()
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::GroupCanReachKey { path, mode } => {
                write!(f, "private key {path} is group-accessible (mode {mode:04o})")
            }
            Self::AuthorityNotValid { path, validity } => {
                write!(
                    f,
                    "ignoring a CA in {path}: it is only valid from {} to {}",
                    validity.not_before, validity.not_after
                )
            }
            Self::Interrupted { path } => {
                write!(f, "renewal of {path} was interrupted; using the new certificate")
            }
        }
    }
}
