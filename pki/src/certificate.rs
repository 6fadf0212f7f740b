//! Parses X.509 certificates into plain data, without verifying them.
//!
//! [`crate::inspect`] and the TLS handshake check signatures and trust.

use crate::clock::Validity;
use crate::host::Host;
use crate::name::Name;
use aws_lc_rs::digest;
use jiff::Timestamp;
use rustls_pki_types::CertificateDer;
use serde::Serialize;
use std::collections::BTreeSet;
use std::fmt;
use std::net::IpAddr;
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::{GeneralName, ParsedExtension};
use x509_parser::parse_x509_certificate;
use x509_parser::public_key::PublicKey;
use x509_parser::x509::SubjectPublicKeyInfo;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ExtendedUsage {
    ServerAuth,
    ClientAuth,
    Any,
    /// A usage that this crate does not use, identified by its name or OID.
    Other(String),
}

/// The fields of a parsed X.509 certificate. They have not been verified.
#[derive(Clone, Serialize)]
pub struct Certificate {
    /// The X.509 version, 1 to 3. Strict verifiers such as rustls accept only 3.
    pub version: u32,
    pub subject: Name,
    pub issuer: Name,
    /// The DNS and IP SANs.
    pub hosts: BTreeSet<Host>,
    /// The number of SANs that are malformed or are neither DNS names nor IP addresses.
    pub other_names: usize,
    /// The key usages by their names in RFC 5280, section 4.2.1.3.
    pub key_usages: Vec<&'static str>,
    /// The extended key usages. Empty if the extension is absent, which allows any usage.
    pub extended_usages: BTreeSet<ExtendedUsage>,
    /// Whether the basic constraints have `CA:TRUE`.
    pub is_authority: bool,
    #[serde(flatten)]
    pub validity: Validity,
    /// The serial number in hex.
    pub serial: String,
    /// The SHA-256 of the DER encoding, in hex.
    pub fingerprint_sha256: String,
    /// The public key's type and size for display, such as `RSA 2048`.
    pub key: String,
    /// The subject key identifier, in hex.
    pub subject_key_id: Option<String>,
    /// The authority key identifier, in hex.
    pub authority_key_id: Option<String>,
    #[serde(skip)]
    der: CertificateDer<'static>,
    #[serde(skip)]
    subject_der: Vec<u8>,
    #[serde(skip)]
    issuer_der: Vec<u8>,
    #[serde(skip)]
    public_key_info: Vec<u8>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid X.509 certificate")]
pub struct CertificateError;

impl Certificate {
    /// Parses a DER-encoded certificate. Rejects trailing bytes and duplicate extensions.
    pub fn parse(der: CertificateDer<'static>) -> Result<Self, CertificateError> {
        let parsed = match parse_x509_certificate(&der) {
            Ok(([], parsed)) if parsed.extensions_map().is_ok() => parsed,
            _ => return Err(CertificateError),
        };

        let (hosts, other_names) = alternative_names(&parsed);
        let certificate = Self {
            version: parsed.version().0.saturating_add(1),
            subject: Name::from_x509(parsed.subject()),
            issuer: Name::from_x509(parsed.issuer()),
            hosts,
            other_names,
            key_usages: key_usages(&parsed),
            extended_usages: extended_usages(&parsed),
            is_authority: parsed.is_ca(),
            validity: Validity {
                not_before: timestamp(parsed.validity().not_before.timestamp()),
                not_after: timestamp(parsed.validity().not_after.timestamp()),
            },
            serial: hex::encode(without_leading_zero(parsed.raw_serial())),
            fingerprint_sha256: hex::encode(digest::digest(&digest::SHA256, &der).as_ref()),
            key: describe_key(parsed.public_key()),
            subject_key_id: key_id(&parsed, |extension| match extension {
                ParsedExtension::SubjectKeyIdentifier(id) => Some(id.0),
                _ => None,
            }),
            authority_key_id: key_id(&parsed, |extension| match extension {
                ParsedExtension::AuthorityKeyIdentifier(id) => id.key_identifier.as_ref().map(|id| id.0),
                _ => None,
            }),
            subject_der: parsed.subject().as_raw().to_vec(),
            issuer_der: parsed.issuer().as_raw().to_vec(),
            public_key_info: parsed.public_key().raw.to_vec(),
            der: CertificateDer::from(Vec::new()),
        };

        // `parsed` borrows `der`, which can replace the empty placeholder only now.
        drop(parsed);
        Ok(Self { der, ..certificate })
    }

    #[must_use]
    pub fn der(&self) -> &CertificateDer<'static> {
        &self.der
    }

    /// Returns the DER encoding of the `SubjectPublicKeyInfo`.
    #[must_use]
    pub fn public_key_info(&self) -> &[u8] {
        &self.public_key_info
    }

    /// Returns whether this certificate's issuer equals the given CA's subject, compared byte for byte as verifiers do.
    #[must_use]
    pub fn has_issuer(&self, ca: &Self) -> bool {
        self.issuer_der == ca.subject_der
    }

    /// Returns whether the issuer equals the subject.
    #[must_use]
    pub fn is_self_issued(&self) -> bool {
        self.has_issuer(self)
    }

    pub(crate) fn subject_der(&self) -> &[u8] {
        &self.subject_der
    }

    pub(crate) fn issuer_der(&self) -> &[u8] {
        &self.issuer_der
    }
}

/// Prints the identifying fields and omits the raw DER.
impl fmt::Debug for Certificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { subject, issuer, hosts, extended_usages, validity, serial, .. } = self;
        f.debug_struct("Certificate")
            .field("subject", subject)
            .field("issuer", issuer)
            .field("hosts", hosts)
            .field("extended_usages", extended_usages)
            .field("validity", validity)
            .field("serial", serial)
            .finish_non_exhaustive()
    }
}

/// Converts a certificate time in Unix seconds, clamping it to the range of `Timestamp`. RFC 5280's value for no
/// expiry, the end of 9999, is beyond that range.
fn timestamp(second: i64) -> Timestamp {
    let range = Timestamp::MIN.as_second()..=Timestamp::MAX.as_second();
    Timestamp::from_second(second.clamp(*range.start(), *range.end())).unwrap_or(Timestamp::MAX)
}

fn alternative_names(parsed: &X509Certificate<'_>) -> (BTreeSet<Host>, usize) {
    let mut hosts = BTreeSet::new();
    let mut other_names = 0;
    let Ok(Some(extension)) = parsed.subject_alternative_name() else { return (hosts, other_names) };
    for name in &extension.value.general_names {
        let host = match name {
            GeneralName::DNSName(name) => name.parse().ok(),
            GeneralName::IPAddress(bytes) => match (<[u8; 4]>::try_from(*bytes), <[u8; 16]>::try_from(*bytes)) {
                (Ok(v4), _) => Some(Host::Ip(IpAddr::from(v4))),
                (_, Ok(v6)) => Some(Host::Ip(IpAddr::from(v6))),
                _ => None,
            },
            _ => None,
        };
        match host {
            Some(host) => drop(hosts.insert(host)),
            None => other_names += 1,
        }
    }
    (hosts, other_names)
}

fn key_usages(parsed: &X509Certificate<'_>) -> Vec<&'static str> {
    let Ok(Some(extension)) = parsed.key_usage() else { return Vec::new() };
    let usage = extension.value;
    [
        (usage.digital_signature(), "digitalSignature"),
        (usage.non_repudiation(), "nonRepudiation"),
        (usage.key_encipherment(), "keyEncipherment"),
        (usage.data_encipherment(), "dataEncipherment"),
        (usage.key_agreement(), "keyAgreement"),
        (usage.key_cert_sign(), "keyCertSign"),
        (usage.crl_sign(), "cRLSign"),
        (usage.encipher_only(), "encipherOnly"),
        (usage.decipher_only(), "decipherOnly"),
    ]
    .into_iter()
    .filter_map(|(set, name)| set.then_some(name))
    .collect()
}

fn extended_usages(parsed: &X509Certificate<'_>) -> BTreeSet<ExtendedUsage> {
    let Ok(Some(extension)) = parsed.extended_key_usage() else { return BTreeSet::new() };
    let usage = extension.value;
    let named = [
        (usage.server_auth, ExtendedUsage::ServerAuth),
        (usage.client_auth, ExtendedUsage::ClientAuth),
        (usage.any, ExtendedUsage::Any),
        (usage.code_signing, ExtendedUsage::Other("codeSigning".into())),
        (usage.email_protection, ExtendedUsage::Other("emailProtection".into())),
        (usage.time_stamping, ExtendedUsage::Other("timeStamping".into())),
        (usage.ocsp_signing, ExtendedUsage::Other("OCSPSigning".into())),
    ];
    let named = named.into_iter().filter_map(|(set, name)| set.then_some(name));
    named.chain(usage.other.iter().map(|oid| ExtendedUsage::Other(oid.to_id_string()))).collect()
}

fn key_id<'a>(
    parsed: &'a X509Certificate<'a>,
    select: impl Fn(&'a ParsedExtension<'a>) -> Option<&'a [u8]>,
) -> Option<String> {
    parsed.iter_extensions().find_map(|extension| select(extension.parsed_extension())).map(hex::encode)
}

fn describe_key(info: &SubjectPublicKeyInfo<'_>) -> String {
    match info.parsed() {
        Ok(PublicKey::RSA(key)) => format!("RSA {}", key.key_size()),
        Ok(PublicKey::EC(point)) => format!("ECDSA P-{}", point.key_size()),
        _ => format!("{} (object identifier)", info.algorithm.algorithm.to_id_string()),
    }
}

/// Strips the zero byte that DER prepends to a positive integer whose high bit is set.
fn without_leading_zero(number: &[u8]) -> &[u8] {
    match number {
        [0, rest @ ..] if !rest.is_empty() => rest,
        _ => number,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Ca, KeyType};
    use proptest::prelude::*;
    use std::sync::LazyLock;

    static VALID_DER: LazyLock<Vec<u8>> = LazyLock::new(|| {
        let now = Timestamp::from_second(1_800_000_000).unwrap();
        let authority = Ca::create(&Ca::default_name(), KeyType::EcdsaP256, now).unwrap();
        authority.certificate().der().to_vec()
    });

    #[test]
    fn trailing_bytes_are_rejected() {
        let mut der = VALID_DER.clone();
        Certificate::parse(der.clone().into()).unwrap();
        der.push(0);
        assert_eq!(Certificate::parse(der.into()).unwrap_err(), CertificateError);
    }

    #[test]
    fn out_of_range_times_are_clamped() {
        assert_eq!(timestamp(253_402_300_799), Timestamp::from_second(Timestamp::MAX.as_second()).unwrap());
        assert_eq!(timestamp(i64::MIN).as_second(), Timestamp::MIN.as_second());
    }

    proptest! {
        #[test]
        fn malformed_der_never_panics(
            noise: Vec<u8>,
            flips in proptest::collection::vec((0_usize..600, any::<u8>()), 1..8),
            cut in 0_usize..600,
        ) {
            let _ = Certificate::parse(noise.into());
            let mut der = VALID_DER.clone();
            for (at, value) in flips {
                let at = at % der.len();
                der[at] = value;
            }
            if let Ok(certificate) = Certificate::parse(der.clone().into()) {
                let _ = format!("{certificate:?} {}", serde_json::to_string(&certificate).unwrap());
            }
            der.truncate(cut);
            let _ = Certificate::parse(der.into());
        }
    }
}
