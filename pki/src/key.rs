//! Generates, parses, encodes and signs with private keys.
//!
//! Keys live in aws-lc's memory, which is zeroized when freed, and are exported only as PEM in a zeroizing buffer.
//! `Debug` prints only the key type. [`crate::Identity`] accepts more key types for TLS.

use crate::pem::{self, PemError};
use aws_lc_rs::encoding::{AsBigEndian, AsDer};
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, KeyPair, RSA_PKCS1_SHA256, RsaKeyPair as RsaPair,
};
use rcgen::{PublicKeyData, SignatureAlgorithm, SigningKey};
use rustls_pki_types::PrivateKeyDer;
use std::fmt;
use x509_parser::asn1_rs::{FromDer, Integer, OctetString, Sequence};
use zeroize::Zeroizing;

/// The key types that this crate generates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum KeyType {
    /// 2048-bit RSA, which Go e2d generated. It is the only type of CA key that Go e2d can read.
    #[default]
    Rsa2048,
    /// ECDSA P-256, which is smaller and much faster to sign with.
    EcdsaP256,
}

#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// The input does not contain exactly one unencrypted PEM private key.
    #[error(transparent)]
    Pem(#[from] PemError),
    /// The key is neither RSA of 2048 to 8192 bits nor ECDSA P-256, or its parameters are inconsistent.
    #[error("unsupported private key: expected RSA (2048 to 8192 bits) or ECDSA P-256 ({0})")]
    Rejected(&'static str),
    /// aws-lc failed, because it has no source of randomness or no memory.
    #[error("the cryptographic library failed to generate or encode a key")]
    Library,
}

pub struct PrivateKey(Kind);

enum Kind {
    Rsa(RsaPair),
    Ecdsa(EcdsaKeyPair),
}

impl PrivateKey {
    pub fn generate(key_type: KeyType) -> Result<Self, KeyError> {
        let kind = match key_type {
            KeyType::Rsa2048 => RsaPair::generate(aws_lc_rs::rsa::KeySize::Rsa2048).map(Kind::Rsa),
            KeyType::EcdsaP256 => EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING).map(Kind::Ecdsa),
        };
        kind.map(Self).map_err(|_| KeyError::Library)
    }

    /// Parses the single private key in PEM input: PKCS#1 (`RSA PRIVATE KEY`), SEC1 (`EC PRIVATE KEY`) or PKCS#8
    /// (`PRIVATE KEY`).
    pub fn from_pem(text: &[u8]) -> Result<Self, KeyError> {
        let der = pem::private_key(text)?;
        Self::from_der(&der)
    }

    pub(crate) fn from_der(der: &PrivateKeyDer<'_>) -> Result<Self, KeyError> {
        let ecdsa = |der| EcdsaKeyPair::from_private_key_der(&ECDSA_P256_SHA256_ASN1_SIGNING, der).map(Kind::Ecdsa);
        let kind = match der {
            PrivateKeyDer::Pkcs1(der) => RsaPair::from_der(der.secret_pkcs1_der()).map(Kind::Rsa),
            PrivateKeyDer::Sec1(der) => ecdsa(der.secret_sec1_der()),
            PrivateKeyDer::Pkcs8(der) => {
                let der = der.secret_pkcs8_der();
                ecdsa(der).or_else(|_| RsaPair::from_pkcs8(der).map(Kind::Rsa))
            }
            _ => return Err(KeyError::Pem(PemError::NoPrivateKey)),
        };
        kind.map(Self).map_err(|error| KeyError::Rejected(error.description_()))
    }

    /// Encodes the key as PEM. RSA uses PKCS#1, the only format that Go e2d reads. ECDSA uses the widely supported
    /// PKCS#8.
    pub fn to_pem(&self) -> Result<Zeroizing<String>, KeyError> {
        match &self.0 {
            Kind::Rsa(_) => Ok(pem::encode("RSA PRIVATE KEY", &self.canonical_bytes()?)),
            Kind::Ecdsa(pair) => {
                let der = pair.to_pkcs8v1().map_err(|_| KeyError::Library)?;
                Ok(pem::encode("PRIVATE KEY", der.as_ref()))
            }
        }
    }

    /// Returns the key's type and size for display, such as `RSA 2048`.
    #[must_use]
    pub fn describe(&self) -> String {
        match &self.0 {
            Kind::Rsa(pair) => format!("RSA {}", pair.public_modulus_len() * 8),
            Kind::Ecdsa(_) => "ECDSA P-256".into(),
        }
    }

    /// Returns the key material in a canonical form that does not depend on the file format: the DER of `RSAPrivateKey`
    /// (RFC 8017, appendix A.1.2), or the P-256 scalar as 32 big-endian bytes.
    pub(crate) fn canonical_bytes(&self) -> Result<Zeroizing<Vec<u8>>, KeyError> {
        match &self.0 {
            Kind::Rsa(pair) => {
                let pkcs8 = pair.as_der().map_err(|_| KeyError::Library)?;
                unwrap_pkcs8(pkcs8.as_ref()).ok_or(KeyError::Library)
            }
            Kind::Ecdsa(pair) => {
                let scalar = pair.private_key().as_be_bytes().map_err(|_| KeyError::Library)?;
                Ok(Zeroizing::new(scalar.as_ref().to_vec()))
            }
        }
    }

    pub(crate) fn is_rsa(&self) -> bool {
        matches!(self.0, Kind::Rsa(_))
    }

    /// Returns the public key as PEM (`PUBLIC KEY`, RFC 7468, section 13).
    #[must_use]
    pub fn public_pem(&self) -> String {
        pem::encode("PUBLIC KEY", &self.public_key_info()).to_string()
    }

    /// Returns the DER of the `SubjectPublicKeyInfo`, which is the same for a key and its certificate.
    #[must_use]
    pub fn public_key_info(&self) -> Vec<u8> {
        self.subject_public_key_info()
    }
}

/// Extracts the key from a PKCS#8 `PrivateKeyInfo` (RFC 5208), a sequence of the version, the algorithm and the key as
/// an octet string.
fn unwrap_pkcs8(der: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    let (_, outer) = Sequence::from_der(der).ok()?;
    let content: &[u8] = outer.content.as_ref();
    let (rest, _version) = Integer::from_der(content).ok()?;
    let (rest, _algorithm) = Sequence::from_der(rest).ok()?;
    let (_, key) = OctetString::from_der(rest).ok()?;
    Some(Zeroizing::new(key.as_ref().to_vec()))
}

impl PublicKeyData for PrivateKey {
    fn der_bytes(&self) -> &[u8] {
        match &self.0 {
            Kind::Rsa(pair) => pair.public_key().as_ref(),
            Kind::Ecdsa(pair) => pair.public_key().as_ref(),
        }
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        match &self.0 {
            Kind::Rsa(_) => &rcgen::PKCS_RSA_SHA256,
            Kind::Ecdsa(_) => &rcgen::PKCS_ECDSA_P256_SHA256,
        }
    }
}

impl SigningKey for PrivateKey {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
        let random = SystemRandom::new();
        let signature = match &self.0 {
            Kind::Rsa(pair) => {
                let mut signature = vec![0; pair.public_modulus_len()];
                pair.sign(&RSA_PKCS1_SHA256, &random, message, &mut signature).map(|()| signature)
            }
            Kind::Ecdsa(pair) => pair.sign(&random, message).map(|signature| signature.as_ref().to_vec()),
        };
        signature.map_err(|_| rcgen::Error::RingUnspecified)
    }
}

/// Prints the key type, never key material.
impl fmt::Debug for PrivateKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PrivateKey({})", self.describe())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn key_round_trips_through_pem() {
        for (key_type, label, name) in [
            (KeyType::Rsa2048, "-----BEGIN RSA PRIVATE KEY-----", "PrivateKey(RSA 2048)"),
            (KeyType::EcdsaP256, "-----BEGIN PRIVATE KEY-----", "PrivateKey(ECDSA P-256)"),
        ] {
            let key = PrivateKey::generate(key_type).unwrap();
            let text = key.to_pem().unwrap();
            assert!(text.starts_with(label), "{}", &text[..40]);
            let parsed = PrivateKey::from_pem(text.as_bytes()).unwrap();
            assert_eq!(parsed.public_key_info(), key.public_key_info());
            assert_eq!(parsed.canonical_bytes().unwrap(), key.canonical_bytes().unwrap());
            // `Debug` must not print key material (S19).
            assert_eq!(format!("{parsed:?}"), name);
        }
    }

    #[test]
    fn unsupported_key_is_rejected_without_leaking_it() {
        let text = "-----BEGIN PRIVATE KEY-----\nc2VjcmV0IG51bWJlcnM=\n-----END PRIVATE KEY-----\n";
        let error = PrivateKey::from_pem(text.as_bytes()).unwrap_err();
        assert!(matches!(error, KeyError::Rejected(_)), "{error}");
        assert!(!format!("{error} {error:?}").contains("secret"), "{error:?}");
    }

    proptest! {
        #[test]
        fn malformed_der_never_panics(der: Vec<u8>, cut in 0_usize..200, flip in 0_usize..200) {
            for label in ["RSA PRIVATE KEY", "EC PRIVATE KEY", "PRIVATE KEY"] {
                let _ = PrivateKey::from_pem(pem::encode(label, &der).as_bytes());
            }
            let mut der = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING).unwrap()
                .to_pkcs8v1().unwrap().as_ref().to_vec();
            let at = flip % der.len();
            der[at] ^= 0x40;
            der.truncate(cut);
            let _ = PrivateKey::from_pem(pem::encode("PRIVATE KEY", &der).as_bytes());
            let _ = unwrap_pkcs8(&der);
        }
    }
}
