//! Verifies certificate chains with webpki, the same way rustls does.

use crate::clock::unix_time;
use crate::leaf::Usage;
use jiff::Timestamp;
use rustls::RootCertStore;
use rustls::client::danger::ServerCertVerifier;
use rustls::client::{VerifierBuilderError, WebPkiServerVerifier, verify_server_cert_signed_by_trust_anchor};
use rustls::crypto::{CryptoProvider, aws_lc_rs};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls_pki_types::CertificateDer;
use std::sync::{Arc, LazyLock};

static PROVIDER: LazyLock<Arc<CryptoProvider>> = LazyLock::new(|| Arc::new(aws_lc_rs::default_provider()));

/// Returns the aws-lc crypto provider. The process-wide default is never used.
pub(crate) fn provider() -> Arc<CryptoProvider> {
    Arc::clone(&PROVIDER)
}

/// Builds a root store from CA certificates. Fails if any of them is unusable.
pub(crate) fn root_store<'a>(
    cas: impl IntoIterator<Item = &'a CertificateDer<'static>>,
) -> Result<Arc<RootCertStore>, rustls::Error> {
    let mut roots = RootCertStore::empty();
    for ca in cas {
        roots.add(ca.clone())?;
    }
    Ok(Arc::new(roots))
}

type Verifiers = (Arc<dyn ServerCertVerifier>, Arc<dyn ClientCertVerifier>);

pub(crate) fn verifiers(roots: Arc<RootCertStore>) -> Result<Verifiers, rustls::Error> {
    let general = |error: VerifierBuilderError| rustls::Error::General(error.to_string());
    let server =
        WebPkiServerVerifier::builder_with_provider(Arc::clone(&roots), provider()).build().map_err(general)?;
    let client = WebPkiClientVerifier::builder_with_provider(roots, provider()).build().map_err(general)?;
    Ok((server, client))
}

/// Verifies `leaf` at time `at` for every purpose in `usage`. Does not check host names.
pub(crate) fn verify(
    leaf: &CertificateDer<'_>,
    intermediates: &[CertificateDer<'_>],
    roots: &Arc<RootCertStore>,
    usage: Usage,
    at: Timestamp,
) -> Result<(), rustls::Error> {
    let provider = provider();
    if usage.includes_server() {
        let algorithms = provider.signature_verification_algorithms.all;
        let parsed = ParsedCertificate::try_from(leaf)?;
        verify_server_cert_signed_by_trust_anchor(&parsed, roots, intermediates, unix_time(at), algorithms)?;
    }
    if usage.includes_client() {
        let verifier = WebPkiClientVerifier::builder_with_provider(Arc::clone(roots), provider)
            .build()
            .map_err(|error| rustls::Error::General(error.to_string()))?;
        verifier.verify_client_cert(leaf, intermediates, unix_time(at))?;
    }
    Ok(())
}
