//! Reads and writes PEM (RFC 7468).
//!
//! Text around the blocks, such as openssl writes, is skipped. Errors never include file content. Buffers that may
//! hold a key are zeroized, except the scratch space of the library that parses PEM.

use crate::base64;
use rustls_pki_types::pem::{PemObject, SectionKind};
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use zeroize::Zeroizing;

/// The number of base64 characters per line.
const LINE_LENGTH: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PemError {
    #[error("not PEM: no -----BEGIN line found")]
    NotPem,
    #[error("invalid PEM: a block has no END line or is not base64")]
    Damaged,
    #[error("no CERTIFICATE block found")]
    NoCertificate,
    #[error("no PRIVATE KEY block found; check that the certificate and the key are not swapped")]
    NoPrivateKey,
    #[error("more than one private key found")]
    SeveralPrivateKeys,
    /// This crate does not prompt for passphrases.
    #[error("private key is encrypted; decrypt it with `openssl pkey -in FILE -out NEW-FILE`")]
    Encrypted,
}

/// Encodes one PEM block. The result is zeroized on drop, because it may contain a key.
pub(crate) fn encode(label: &str, der: &[u8]) -> Zeroizing<String> {
    let base64 = base64::encode(der);
    let markers = 2 * (label.len() + "-----BEGIN -----\n".len());
    let mut text = Zeroizing::new(String::with_capacity(markers + base64.len() + base64.len() / LINE_LENGTH + 1));
    text.push_str("-----BEGIN ");
    text.push_str(label);
    text.push_str("-----\n");
    let mut rest = base64.as_str();
    while !rest.is_empty() {
        let (line, after) = rest.split_at(rest.len().min(LINE_LENGTH));
        text.push_str(line);
        text.push('\n');
        rest = after;
    }
    text.push_str("-----END ");
    text.push_str(label);
    text.push_str("-----\n");
    text
}

/// Encodes a private key, followed by its certificate chain.
pub(crate) fn encode_pair(key: &PrivateKeyDer<'_>, chain: &[CertificateDer<'_>]) -> Zeroizing<String> {
    let label = match key {
        PrivateKeyDer::Pkcs1(_) => "RSA PRIVATE KEY",
        PrivateKeyDer::Sec1(_) => "EC PRIVATE KEY",
        _ => "PRIVATE KEY",
    };

    let mut blocks = vec![encode(label, key.secret_der())];
    blocks.extend(chain.iter().map(|certificate| encode("CERTIFICATE", certificate)));
    Zeroizing::new(blocks.iter().map(|block| block.as_str()).collect::<Vec<_>>().concat())
}

/// Returns all certificates in PEM input, in order. Fails if there are none.
pub(crate) fn certificates(text: &[u8]) -> Result<Vec<CertificateDer<'static>>, PemError> {
    let mut found = Vec::new();
    for section in sections(text)? {
        if let (SectionKind::Certificate, der) = section {
            found.push(CertificateDer::from(der.to_vec()));
        }
    }
    if found.is_empty() { Err(PemError::NoCertificate) } else { Ok(found) }
}

/// Returns the private key in PEM input. Fails unless there is exactly one.
pub(crate) fn private_key(text: &[u8]) -> Result<Zeroizing<PrivateKeyDer<'static>>, PemError> {
    if is_encrypted(text) {
        return Err(PemError::Encrypted);
    }
    let mut found = None;
    for (kind, der) in sections(text)? {
        let Some(key) = PrivateKeyDer::from_pem(kind, der.to_vec()) else { continue };
        if found.replace(Zeroizing::new(key)).is_some() {
            return Err(PemError::SeveralPrivateKeys);
        }
    }
    found.ok_or(PemError::NoPrivateKey)
}

/// Returns whether the input has a private key marker, even if the key cannot be parsed.
pub(crate) fn has_private_key_marker(text: &[u8]) -> bool {
    contains(text, b"PRIVATE KEY-----")
}

type Section = (SectionKind, Zeroizing<Vec<u8>>);

fn sections(text: &[u8]) -> Result<Vec<Section>, PemError> {
    if !contains(text, b"-----BEGIN ") {
        return Err(PemError::NotPem);
    }
    let mut found = Vec::new();
    for section in <(SectionKind, Vec<u8>)>::pem_slice_iter(text) {
        // Discard the library's error, because it quotes lines of the file.
        let (kind, der) = section.map_err(|_| PemError::Damaged)?;
        found.push((kind, Zeroizing::new(der)));
    }
    Ok(found)
}

/// Detects an encrypted key. PKCS#8 marks it in the label (RFC 7468, section 11), and older formats in a header (RFC
/// 1421).
fn is_encrypted(text: &[u8]) -> bool {
    contains(text, b"-----BEGIN ENCRYPTED PRIVATE KEY-----") || contains(text, b"Proc-Type: 4,ENCRYPTED")
}

fn contains(text: &[u8], part: &[u8]) -> bool {
    text.windows(part.len()).any(|window| window == part)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const KEY: &str = "-----BEGIN PRIVATE KEY-----\nAAEC\n-----END PRIVATE KEY-----\n";
    const CERTIFICATE: &str = "-----BEGIN CERTIFICATE-----\nAwQF\n-----END CERTIFICATE-----\n";

    #[test]
    fn encoding_matches_openssl_line_layout() {
        let text = encode("CERTIFICATE", &[7; 49]);
        let lines: Vec<&str> = text.lines().collect();
        assert_eq!(lines[0], "-----BEGIN CERTIFICATE-----");
        assert_eq!((lines[1].len(), lines[2].len(), lines.len()), (64, 4, 4));
        assert_eq!(lines[3], "-----END CERTIFICATE-----");
        // The buffer is allocated once, because reallocating would leave a copy of a key in freed memory.
        assert!(text.capacity() < text.len() + 4, "{} {}", text.capacity(), text.len());
    }

    #[test]
    fn key_and_certificates_can_share_a_file_with_other_text() {
        let text = format!("subject=CN = x\r\n{KEY}between\n{CERTIFICATE}{CERTIFICATE}");
        assert_eq!(certificates(text.as_bytes()).unwrap().len(), 2);
        assert_eq!(private_key(text.as_bytes()).unwrap().secret_der(), [0, 1, 2]);
    }

    #[test]
    fn each_invalid_input_has_a_specific_error() {
        let key = |text: &str| private_key(text.as_bytes()).unwrap_err();
        assert_eq!(key(""), PemError::NotPem);
        assert_eq!(key("\0\u{1}binary"), PemError::NotPem);
        assert_eq!(key(CERTIFICATE), PemError::NoPrivateKey);
        assert_eq!(key(&KEY.repeat(2)), PemError::SeveralPrivateKeys);
        assert_eq!(key(&KEY.replace("AAEC", "A*EC")), PemError::Damaged);
        assert_eq!(key(&KEY.replace("-----END PRIVATE KEY-----", "")), PemError::Damaged);
        assert_eq!(key(&KEY.replace(" PRIVATE", " ENCRYPTED PRIVATE")), PemError::Encrypted);
        let header = "Proc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\nAAEC";
        assert_eq!(key(&KEY.replace("AAEC", header)), PemError::Encrypted);
        assert_eq!(certificates(KEY.as_bytes()).unwrap_err(), PemError::NoCertificate);
    }

    proptest! {
        #[test]
        fn malformed_pem_never_panics(
            start in "(-----BEGIN (CERTIFICATE|RSA PRIVATE KEY|X)-----\n)?",
            middle: Vec<u8>,
            end in "(\n-----END (CERTIFICATE|RSA PRIVATE KEY|X)-----\n)?",
        ) {
            let text = [start.as_bytes(), &middle, end.as_bytes()].concat();
            let _ = certificates(&text);
            let _ = private_key(&text);
        }

        #[test]
        fn encode_then_parse_round_trips(der in proptest::collection::vec(any::<u8>(), 1..300)) {
            prop_assert_eq!(certificates(encode("CERTIFICATE", &der).as_bytes()).unwrap()[0].to_vec(), der.clone());
            let key = encode("EC PRIVATE KEY", &der);
            prop_assert_eq!(private_key(key.as_bytes()).unwrap().secret_der().to_vec(), der);
        }
    }
}
