//! Base64 (RFC 4648, section 4) for key material, using the constant-time `base64ct`.
//!
//! Both directions allocate once, in a buffer that is zeroized on drop, so no copy of a key remains in freed memory.

use base64ct::{Base64, Base64Unpadded, Encoding};
use zeroize::Zeroizing;

/// Encodes `bytes` as one padded line.
pub(crate) fn encode(bytes: &[u8]) -> Zeroizing<String> {
    Zeroizing::new(Base64::encode_string(bytes))
}

/// Decodes one line, with or without padding. Returns `None` for invalid or non-canonical input.
pub(crate) fn decode(text: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    // `decode_vec` would free partial output without zeroizing it on an error.
    let mut bytes = Zeroizing::new(vec![0; text.len()]);
    let decoded =
        if text.ends_with(b"=") { Base64::decode(text, &mut bytes) } else { Base64Unpadded::decode(text, &mut bytes) };
    let length = decoded.ok()?.len();
    bytes.truncate(length);
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// The vectors are from section 10 of the RFC.
    #[test]
    fn matches_the_rfc_4648_test_vectors() {
        for (plain, text) in [
            ("", ""),
            ("f", "Zg=="),
            ("fo", "Zm8="),
            ("foo", "Zm9v"),
            ("foob", "Zm9vYg=="),
            ("fooba", "Zm9vYmE="),
            ("foobar", "Zm9vYmFy"),
        ] {
            assert_eq!(*encode(plain.as_bytes()), text);
            assert_eq!(decode(text.as_bytes()).unwrap().as_slice(), plain.as_bytes());
            assert_eq!(decode(text.trim_end_matches('=').as_bytes()).unwrap().as_slice(), plain.as_bytes());
        }
    }

    #[test]
    fn non_canonical_input_is_rejected() {
        for text in ["Zh==", "Zh", "Z", "Zg=", "Zg===", "Zm9v=", "Zm 9v", "Zm9-", "====", "=", "Zg==Zg=="] {
            assert!(decode(text.as_bytes()).is_none(), "{text}");
        }
    }

    proptest! {
        #[test]
        fn encode_then_decode_round_trips(bytes: Vec<u8>) {
            let text = encode(&bytes);
            prop_assert_eq!(text.capacity(), text.len());
            prop_assert_eq!(decode(text.as_bytes()).unwrap().to_vec(), bytes);
        }

        #[test]
        fn decode_then_encode_round_trips(text in "[A-Za-z0-9+/]{0,40}") {
            if let Some(bytes) = decode(text.as_bytes()) {
                let encoded = encode(&bytes);
                prop_assert_eq!(encoded.trim_end_matches('='), text);
            }
        }
    }
}
