//! Fuzz targets for user-supplied certificates and keys.

use crate::ensure;
use e2d_pki::{Ca, Certificate, Leaf, PrivateKey};
use rustls_pki_types::CertificateDer;

/// Checks that a parsed DER certificate can be formatted, and that its renewal specification has the same subject.
pub(crate) fn certificate(bytes: &[u8]) {
    let Ok(found) = Certificate::parse(CertificateDer::from(bytes.to_vec())) else { return };
    ensure(found.der().as_ref() == bytes, "parsed certificate differs from the input");
    let _ = format!("{found:?} {} {}", found.subject, found.issuer);
    if let Some(leaf) = Leaf::from_certificate("leaf", &found) {
        ensure(leaf.subject == found.subject, "renewed subject differs from the original");
    }
}

/// Parses PEM that may hold keys and certificates, and checks that an accepted key round-trips.
pub(crate) fn pem(bytes: &[u8]) {
    let _ = Ca::from_pem(bytes, bytes);
    let Ok(key) = PrivateKey::from_pem(bytes) else { return };
    let written = key.to_pem().unwrap_or_default();
    let reparsed = PrivateKey::from_pem(written.as_bytes());
    ensure(
        reparsed.is_ok_and(|reparsed| reparsed.public_key_info() == key.public_key_info()),
        "key does not round-trip",
    );
}
