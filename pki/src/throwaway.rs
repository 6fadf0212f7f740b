//! A single-use, in-memory CA with one leaf, for an etcd that only its supervisor may reach and that cannot listen on
//! a local socket (etcd 3.4).
//!
//! The CA key is discarded before anything is returned, so no second certificate can be issued for that etcd.

use crate::ca::{Ca, CaError};
use crate::key::KeyType;
use crate::leaf::{Leaf, Usage};
use crate::name::Name;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;
use std::fmt;
use zeroize::Zeroizing;

/// The leaf's lifetime: longer than any restore, but short enough that a forgotten certificate soon expires.
pub const THROWAWAY_LIFETIME: SignedDuration = SignedDuration::from_hours(7 * 24);

/// A single-use CA certificate and its only leaf, which both client and server use. All fields are PEM.
pub struct Throwaway {
    /// The CA certificate.
    pub authority: String,
    /// The leaf certificate, valid as server and client for `localhost`, `127.0.0.1` and `::1`.
    pub certificate: String,
    /// The leaf's private key.
    pub key: Zeroizing<String>,
}

impl Throwaway {
    /// Generates the CA and its leaf. The leaf is valid from an hour before `now` until [`THROWAWAY_LIFETIME`] after it.
    pub fn generate(now: Timestamp) -> Result<Self, CaError> {
        let ca = Ca::create(&Name::new("e2d throw-away authority"), KeyType::EcdsaP256, now)?;
        let leaf = Leaf::new("gated", Name::new("e2d gated etcd"), Usage::ServerAndClient).with_hosts(&BTreeSet::new());
        let leaf = Leaf { life: THROWAWAY_LIFETIME, key_type: KeyType::EcdsaP256, ..leaf };
        let (certificate, key) = ca.issue_in_memory(&leaf, now)?;
        Ok(Self { authority: ca.certificate_pem(), certificate, key })
    }
}

impl fmt::Debug for Throwaway {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Throwaway(..)")
    }
}
