//! Root access to a temporary etcd, whatever the passwords in its data.
//!
//! The server verifies JWTs with a throwaway key, and e2d signs its own token (etcd `server/auth/jwt.go`). This grants
//! nothing new: e2d owns the database file, and only e2d can reach the socket.

use crate::durable;
use aws_lc_rs::hmac;
use base64ct::{Base64UrlUnpadded, Encoding as _};
use camino::Utf8Path;
use secrecy::SecretString;
use std::io;

const KEY_FILE: &str = "token.key";
const HEADER: &str = r#"{"alg":"HS256","typ":"JWT"}"#;

/// Holds the throwaway JWT key of one temporary etcd, and signs root tokens with it.
pub(super) struct Signer(hmac::Key);

impl Signer {
    /// Writes a key into etcd's working directory. Also returns the flag that makes etcd use it.
    pub(super) fn create(dir: &Utf8Path) -> io::Result<(Self, String)> {
        let mut key = [0; 32];
        aws_lc_rs::rand::fill(&mut key).map_err(|_| io::Error::other("cannot generate a random key"))?;
        durable::write(&dir.join(KEY_FILE), &key)?;
        let flag = format!("--auth-token=jwt,sign-method=HS256,priv-key={KEY_FILE}");
        Ok((Self(hmac::Key::new(hmac::HMAC_SHA256, &key)), flag))
    }

    /// Signs a token for root. etcd accepts it for reads only at exactly this auth revision.
    pub(super) fn token(&self, auth_revision: u64) -> SecretString {
        let claims = format!(r#"{{"username":"root","revision":{auth_revision}}}"#);
        let encode = Base64UrlUnpadded::encode_string;
        let payload = format!("{}.{}", encode(HEADER.as_bytes()), encode(claims.as_bytes()));
        format!("{payload}.{}", encode(hmac::sign(&self.0, payload.as_bytes()).as_ref())).into()
    }
}
