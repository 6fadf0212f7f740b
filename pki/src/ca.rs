//! Creates and loads CAs, and signs certificates with them.
//!
//! A CA is a certificate and its key, which are checked to match before any use. Expiry is checked against the
//! caller's clock; see [`crate::issue`].

use crate::certificate::{Certificate, CertificateError};
use crate::clock::Validity;
use crate::host::Host;
use crate::key::{KeyError, KeyType, PrivateKey};
use crate::leaf::{BACKDATED, Leaf};
use crate::name::{Attribute, Name, NameError};
use crate::pem::{self, PemError};
use jiff::{SignedDuration, Timestamp};
use rcgen::string::{BmpString, Ia5String, PrintableString, TeletexString};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, DnValue, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyIdMethod, KeyUsagePurpose, SanType, SerialNumber,
};
use rustls_pki_types::CertificateDer;
use std::fmt;
use x509_parser::asn1_rs::Tag;
use x509_parser::parse_x509_certificate;
use zeroize::Zeroizing;

mod files;
pub use files::{CaFiles, IfExists, InitOutcome, LoadError, SaveError};

/// The lifetime of a CA certificate: ten 365-day years.
pub const CA_LIFETIME: SignedDuration = SignedDuration::from_hours(10 * 365 * 24);

/// A CA certificate and its private key, which are known to match.
pub struct Ca {
    certificate: Certificate,
    key: PrivateKey,
    /// The issuer name and key ID for issued certificates. rcgen takes these parameters instead of the CA certificate.
    issuer: CertificateParams,
}

/// An error creating, parsing or signing with a CA. No file was written.
#[derive(Debug, thiserror::Error)]
pub enum CaError {
    #[error("invalid CA private key")]
    Key(#[from] KeyError),
    #[error("cannot parse the CA certificate")]
    Pem(#[from] PemError),
    #[error("cannot parse the CA certificate")]
    Certificate(#[from] CertificateError),
    #[error("private key does not match the certificate for {0}")]
    Mismatch(String),
    /// The certificate is not a CA certificate.
    #[error("certificate for {0} is not a CA certificate: it has CA:FALSE or lacks the keyCertSign key usage")]
    NotAnAuthority(String),
    /// rcgen cannot reproduce the CA's subject byte for byte as an issuer name, so issued certificates would not
    /// verify.
    #[error("CA subject {0} has an unsupported encoding and cannot be used as an issuer name")]
    Subject(String),
    #[error(transparent)]
    Name(#[from] NameError),
    #[error("time {0} is outside the supported years 1970 to 9999")]
    Clock(Timestamp),
    #[error("cannot generate the certificate for {name}")]
    Write {
        /// The certificate's subject.
        name: String,
        source: rcgen::Error,
    },
}

impl Ca {
    /// Returns the subject that Go e2d gave its CA, with the locality and state in their correct attributes.
    #[must_use]
    pub fn default_name() -> Name {
        Name::new("e2d-ca")
            .with(Attribute::Country, "US")
            .with(Attribute::State, "MA")
            .with(Attribute::Locality, "Boston")
            .with(Attribute::Organization, "Critical Stack")
    }

    /// Creates a self-signed CA with a new key. It is valid for [`CA_LIFETIME`] and can sign leaf certificates but
    /// not intermediate CAs.
    pub fn create(name: &Name, key_type: KeyType, now: Timestamp) -> Result<Self, CaError> {
        Self::with_key(name, PrivateKey::generate(key_type)?, now)
    }

    pub(crate) fn with_key(name: &Name, key: PrivateKey, now: Timestamp) -> Result<Self, CaError> {
        let mut params = CertificateParams::default();
        params.distinguished_name = name.to_rcgen()?;
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        params.serial_number = Some(random_serial()?);
        let validity = Validity::from(now, BACKDATED, CA_LIFETIME).ok_or(CaError::Clock(now))?;
        validity.write_to(&mut params);
        let signed = params.self_signed(&key).map_err(|source| CaError::Write { name: name.to_string(), source })?;
        Self::new(Certificate::parse(signed.der().clone())?, key)
    }

    /// Parses a CA from PEM. If `certificate` is a bundle, as during a CA rotation, uses the certificate that matches
    /// the key.
    pub fn from_pem(certificate: &[u8], key: &[u8]) -> Result<Self, CaError> {
        let key = PrivateKey::from_pem(key)?;
        let candidates = pem::certificates(certificate)?;
        let candidates = candidates.into_iter().map(Certificate::parse).collect::<Result<Vec<_>, _>>()?;
        let subjects: Vec<String> = candidates.iter().map(|candidate| candidate.subject.to_string()).collect();
        let public = key.public_key_info();
        match candidates.into_iter().find(|candidate| candidate.public_key_info() == public) {
            Some(certificate) => Self::new(certificate, key),
            None => Err(CaError::Mismatch(subjects.join(" or "))),
        }
    }

    /// The caller must have checked that `certificate` matches `key`.
    fn new(certificate: Certificate, key: PrivateKey) -> Result<Self, CaError> {
        let subject = certificate.subject.to_string();
        let may_sign = certificate.key_usages.is_empty() || certificate.key_usages.contains(&"keyCertSign");
        if !certificate.is_authority || !may_sign {
            return Err(CaError::NotAnAuthority(subject));
        }
        let unsupported_subject = || CaError::Subject(subject.clone());
        let mut issuer = CertificateParams::default();
        issuer.distinguished_name = copy_subject(certificate.der()).ok_or_else(unsupported_subject)?;
        if let Some(id) = key_id(certificate.der()) {
            issuer.key_identifier_method = KeyIdMethod::PreSpecified(id);
        }
        let ca = Self { certificate, key, issuer };
        // rcgen keeps only one attribute of each type, so sign a trial certificate and compare its issuer with the CA's
        // subject.
        let trial = ca.issuer.self_signed(&ca.key);
        let trial = trial.map_err(|source| CaError::Write { name: subject.clone(), source })?;
        let trial = Certificate::parse(trial.der().clone())?;
        if trial.issuer_der() == ca.certificate.subject_der() { Ok(ca) } else { Err(unsupported_subject()) }
    }

    #[must_use]
    pub fn certificate(&self) -> &Certificate {
        &self.certificate
    }

    #[must_use]
    pub fn certificate_pem(&self) -> String {
        pem::encode("CERTIFICATE", self.certificate.der()).to_string()
    }

    /// Generates a key and issues a certificate for it without writing files. Returns both as PEM. The certificate is
    /// backdated by one hour.
    pub fn issue_in_memory(&self, leaf: &Leaf, now: Timestamp) -> Result<(String, Zeroizing<String>), CaError> {
        let key = PrivateKey::generate(leaf.key_type)?;
        let validity = Validity::from(now, BACKDATED, leaf.life).ok_or(CaError::Clock(now))?;
        let certificate = self.issue(leaf, &key, validity)?;
        Ok((pem::encode("CERTIFICATE", certificate.der()).to_string(), key.to_pem()?))
    }

    /// Returns the private key as PEM, in the format of [`PrivateKey::to_pem`].
    pub fn key_pem(&self) -> Result<Zeroizing<String>, KeyError> {
        self.key.to_pem()
    }

    /// Signs a certificate for `key` as specified by `leaf` and `validity`, with a random 128-bit serial number.
    pub fn issue(&self, leaf: &Leaf, key: &PrivateKey, validity: Validity) -> Result<Certificate, CaError> {
        let failed = |source| CaError::Write { name: leaf.subject.to_string(), source };
        let mut params = CertificateParams::default();
        params.distinguished_name = leaf.subject.to_rcgen()?;
        params.is_ca = IsCa::ExplicitNoCa;
        params.use_authority_key_identifier_extension = self.certificate.subject_key_id.is_some();

        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        if key.is_rsa() {
            // Needed for RSA key exchange in the oldest TLS 1.2 cipher suites, which etcd still offers.
            params.key_usages.push(KeyUsagePurpose::KeyEncipherment);
        }
        if leaf.usage.includes_server() {
            params.extended_key_usages.push(ExtendedKeyUsagePurpose::ServerAuth);
        }
        if leaf.usage.includes_client() {
            params.extended_key_usages.push(ExtendedKeyUsagePurpose::ClientAuth);
        }

        for host in &leaf.hosts {
            params.subject_alt_names.push(match host {
                Host::Dns(name) => SanType::DnsName(name.as_str().try_into().map_err(failed)?),
                Host::Ip(address) => SanType::IpAddress(*address),
            });
        }

        params.serial_number = Some(random_serial()?);
        validity.write_to(&mut params);

        let issuer = Issuer::from_params(&self.issuer, &self.key);
        let signed = params.signed_by(key, &issuer).map_err(failed)?;
        Ok(Certificate::parse(signed.der().clone())?)
    }
}

impl fmt::Debug for Ca {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { certificate, key, issuer: _ } = self;
        f.debug_struct("Authority").field("certificate", certificate).field("key", key).finish_non_exhaustive()
    }
}

/// Returns a serial number of 128 random bits. RFC 5280, section 4.1.2.2, allows a non-negative number of up to 159
/// bits.
fn random_serial() -> Result<SerialNumber, KeyError> {
    let mut serial = [0; 16];
    aws_lc_rs::rand::fill(&mut serial).map_err(|_| KeyError::Library)?;
    Ok(SerialNumber::from_slice(&serial))
}

fn key_id(der: &CertificateDer<'_>) -> Option<Vec<u8>> {
    use x509_parser::extensions::ParsedExtension;
    let (_, parsed) = parse_x509_certificate(der).ok()?;
    parsed.iter_extensions().find_map(|extension| match extension.parsed_extension() {
        ParsedExtension::SubjectKeyIdentifier(id) => Some(id.0.to_vec()),
        _ => None,
    })
}

/// Copies a certificate's subject, preserving each attribute's ASN.1 string type. Returns `None` if rcgen cannot write
/// one of the types.
fn copy_subject(der: &CertificateDer<'_>) -> Option<DistinguishedName> {
    let (_, parsed) = parse_x509_certificate(der).ok()?;
    let mut name = DistinguishedName::new();
    for attribute in parsed.subject().iter_attributes() {
        let oid: Vec<u64> = attribute.attr_type().iter()?.collect();
        let bytes = attribute.as_slice();
        let text = || std::str::from_utf8(bytes).ok();
        let value = match attribute.attr_value().tag() {
            Tag::Utf8String => DnValue::Utf8String(text()?.to_owned()),
            Tag::PrintableString => DnValue::PrintableString(PrintableString::try_from(text()?).ok()?),
            Tag::Ia5String => DnValue::Ia5String(Ia5String::try_from(text()?).ok()?),
            Tag::T61String => DnValue::TeletexString(TeletexString::try_from(text()?).ok()?),
            Tag::BmpString => DnValue::BmpString(BmpString::from_utf16be(bytes.to_vec()).ok()?),
            _ => return None,
        };
        name.push(DnType::from_oid(&oid), value);
    }
    Some(name)
}
