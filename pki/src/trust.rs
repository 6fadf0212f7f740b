//! Copies an [`Identity`] and its CAs, and combines it with other CAs, as a change of CA needs.

use crate::certificate::Certificate;
use crate::identity::Identity;
use crate::leaf::Usage;
use crate::{chain, pem};
use aws_lc_rs::digest;
use jiff::Timestamp;

/// Encodes a CA file.
#[must_use]
pub fn encode_bundle(cas: &[Certificate]) -> String {
    cas.iter().map(|ca| pem::encode("CERTIFICATE", ca.der()).to_string()).collect()
}

/// Returns a hash of the CA's subject and key. All CA certificates with that hash verify the same certificates.
#[must_use]
pub fn issuer_id(ca: &Certificate) -> String {
    hex::encode(digest::digest(&digest::SHA256, &[ca.subject_der(), ca.public_key_info()].concat()))
}

/// Returns the private key and the certificate chain in one PEM file, which can be replaced atomically.
#[must_use]
pub fn key_pair_pem(identity: &Identity) -> &str {
    &identity.pem
}

/// Returns the identity's CAs, including those that are expired or not yet valid.
#[must_use]
pub fn cas(identity: &Identity) -> &[Certificate] {
    &identity.cas
}

/// Returns whether `ca` alone verifies the identity's certificate as a server's.
#[must_use]
pub fn verifies(ca: &Certificate, identity: &Identity, now: Timestamp) -> bool {
    let Some((leaf, intermediates)) = identity.certified_key.cert.split_first() else { return false };
    let Ok(roots) = chain::root_store([ca.der()]) else { return false };

    ca.validity.is_valid_at(now) && chain::verify(leaf, intermediates, &roots, Usage::Server, now).is_ok()
}

/// Returns the same key pair with other CAs. Fails if none of them is valid.
pub fn with_cas(identity: &Identity, cas: Vec<Certificate>, now: Timestamp) -> Result<Identity, rustls::Error> {
    let valid = cas.iter().filter(|ca| ca.validity.is_valid_at(now));
    let (server_verifier, client_verifier) = chain::verifiers(chain::root_store(valid.map(Certificate::der))?)?;

    Ok(Identity {
        certificate: identity.certificate.clone(),
        warnings: identity.warnings.clone(),
        certified_key: identity.certified_key.clone(),
        pem: identity.pem.clone(),
        cas,
        server_verifier,
        client_verifier,
    })
}
