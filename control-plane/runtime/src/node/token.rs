//! Kubernetes bootstrap tokens, with which a new worker requests its client certificate.

use aws_lc_rs::error::Unspecified;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Secret;
use kube::api::ObjectMeta;
use zeroize::Zeroizing;

const ID_LENGTH: usize = 6;
const SECRET_LENGTH: usize = 16;

/// A token of the form `ID.SECRET`. Not `Debug`, to keep it out of logs.
pub struct Token(Zeroizing<String>);

fn is_allowed(byte: u8) -> bool {
    byte.is_ascii_lowercase() || byte.is_ascii_digit()
}

impl Token {
    pub fn generate() -> Result<Self, Unspecified> {
        let mut text = Zeroizing::new(String::with_capacity(ID_LENGTH + 1 + SECRET_LENGTH));
        while text.len() < ID_LENGTH + SECRET_LENGTH {
            let mut byte = [0];
            aws_lc_rs::rand::fill(&mut byte)?;
            // Rejection sampling has no modulo bias.
            if is_allowed(byte[0]) {
                text.push(byte[0].into());
            }
        }
        text.insert(ID_LENGTH, '.');
        Ok(Self(text))
    }

    /// Parses a token, ignoring surrounding whitespace.
    pub fn parse(text: &str) -> Option<Self> {
        let (id, secret) = text.trim().split_once('.')?;
        let is_valid = |part: &str, length| part.len() == length && part.bytes().all(is_allowed);
        (is_valid(id, ID_LENGTH) && is_valid(secret, SECRET_LENGTH)).then(|| Self(Zeroizing::new(text.trim().into())))
    }

    pub fn expose(&self) -> &str {
        &self.0
    }

    /// The name of the token's Secret in `kube-system`.
    pub fn secret_name(&self) -> String {
        format!("bootstrap-token-{}", &self.0[..ID_LENGTH])
    }

    /// The Secret that makes the token valid.
    pub fn secret(&self, expiration: Timestamp) -> Secret {
        let expiration = format!("{expiration:.0}");
        let data = [
            ("token-id", &self.0[..ID_LENGTH]),
            ("token-secret", &self.0[ID_LENGTH + 1..]),
            ("expiration", expiration.as_str()),
            ("usage-bootstrap-authentication", "true"),
        ];
        Secret {
            metadata: ObjectMeta { name: Some(self.secret_name()), ..ObjectMeta::default() },
            type_: Some("bootstrap.kubernetes.io/token".into()),
            string_data: Some(data.map(|(key, value)| (key.into(), value.into())).into()),
            ..Secret::default()
        }
    }
}
