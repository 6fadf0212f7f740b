//! Mutual TLS (1.2 or 1.3) with live reload of certificates and CAs.
//!
//! Each handshake reads the current identity from a [`LiveIdentity`], so a reload needs no restart and drops no
//! connection. Session resumption is off: a resumed session is not verified again and could outlive trust in its CA.
//!
//! Revocation is not supported. Leaf certificates last one year, and CAs can be rotated.

use crate::chain;
use crate::identity::{Identity, IdentityError, IdentityFiles};
use jiff::Timestamp;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{ResolvesClientCert, Resumption};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{ClientHello, NoServerSessionStorage, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use rustls::time_provider::TimeProvider;
use rustls::{ClientConfig, DigitallySignedStruct, DistinguishedName, Error, ServerConfig, SignatureScheme};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
use std::sync::{Arc, PoisonError, RwLock};

#[doc(hidden)]
pub use crate::compat::tls::*;

/// An identity that can be replaced while servers and clients are using it.
#[derive(Debug)]
pub struct LiveIdentity(RwLock<Arc<Identity>>);

impl LiveIdentity {
    #[must_use]
    pub fn new(identity: Identity) -> Arc<Self> {
        Arc::new(Self(RwLock::new(Arc::new(identity))))
    }

    /// Returns the identity that the next handshake will use.
    #[must_use]
    pub fn current(&self) -> Arc<Identity> {
        // Nothing can panic while the lock is held, so poisoning can be ignored.
        Arc::clone(&self.0.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Atomically replaces the certificate and the trusted CAs, and returns the previous identity. Established
    /// connections stay open.
    pub fn replace(&self, identity: Identity) -> Arc<Identity> {
        let next = Arc::new(identity);
        std::mem::replace(&mut self.0.write().unwrap_or_else(PoisonError::into_inner), next)
    }

    /// Reloads the identity from its files and returns the previous one. On error, the previous identity stays in use.
    pub fn reload(&self, files: &IdentityFiles, now: Timestamp) -> Result<Arc<Identity>, IdentityError> {
        Ok(self.replace(Identity::load(files, now)?))
    }
}

/// Returns a server configuration that requires a client certificate. The caller adds ALPN protocols. Outside tests,
/// `clock` is [`rustls::time_provider::DefaultTimeProvider`].
pub fn server_config(live: &Arc<LiveIdentity>, clock: Arc<dyn TimeProvider>) -> Result<ServerConfig, Error> {
    let mut config = ServerConfig::builder_with_details(chain::provider(), clock)
        .with_safe_default_protocol_versions()?
        .with_client_cert_verifier(Arc::new(CurrentIdentity(Arc::clone(live))))
        .with_cert_resolver(Arc::new(CurrentIdentity(Arc::clone(live))));
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 0;
    Ok(config)
}

/// Returns a client configuration that presents the identity's certificate. The caller adds ALPN protocols. See
/// [`server_config`] for `clock`.
pub fn client_config(live: &Arc<LiveIdentity>, clock: Arc<dyn TimeProvider>) -> Result<ClientConfig, Error> {
    let mut config = ClientConfig::builder_with_details(chain::provider(), clock)
        .with_safe_default_protocol_versions()?
        // rustls marks every custom verifier as dangerous. This one delegates to webpki.
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(CurrentIdentity(Arc::clone(live))))
        .with_client_cert_resolver(Arc::new(CurrentIdentity(Arc::clone(live))));
    config.resumption = Resumption::disabled();
    Ok(config)
}

/// Implements rustls's certificate resolvers and verifiers by delegating to the current identity.
#[derive(Debug)]
struct CurrentIdentity(Arc<LiveIdentity>);

impl ResolvesServerCert for CurrentIdentity {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.0.current().certified_key))
    }
}

impl ResolvesClientCert for CurrentIdentity {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.0.current().certified_key))
    }

    fn has_certs(&self) -> bool {
        true
    }
}

impl ClientCertVerifier for CurrentIdentity {
    /// Sends no CA hints: the borrowed slice would have to outlive a reload, and a client with one certificate needs
    /// none.
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.0.current().client_verifier.verify_client_cert(end_entity, intermediates, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.current().client_verifier.verify_tls12_signature(message, cert, dss)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.current().client_verifier.verify_tls13_signature(message, cert, dss)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.current().client_verifier.supported_verify_schemes()
    }
}

impl ServerCertVerifier for CurrentIdentity {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let current = self.0.current();
        current.server_verifier.verify_server_cert(end_entity, intermediates, server_name, ocsp_response, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.current().server_verifier.verify_tls12_signature(message, cert, dss)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.current().server_verifier.verify_tls13_signature(message, cert, dss)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.current().server_verifier.supported_verify_schemes()
    }
}
