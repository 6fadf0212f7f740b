//! Which CAs a member trusts, and which have issued the certificates that it serves.

use crate::state::node_details::Fingerprint;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// A CA certificate. A renewal that keeps the subject and key changes only `certificate`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ca {
    pub(crate) issuer: Fingerprint,
    certificate: Fingerprint,
}

impl Ca {
    /// `issuer` identifies the CA's subject and key, and `certificate` the whole certificate.
    #[must_use]
    pub fn new(issuer: &str, certificate: &str) -> Self {
        Self { issuer: Fingerprint::of(issuer), certificate: Fingerprint::of(certificate) }
    }
}

/// The subjects and keys of some CAs.
pub(crate) type IssuerSet = BTreeSet<Fingerprint>;

pub(crate) fn issuer_set<'a>(cas: impl IntoIterator<Item = &'a Ca>) -> IssuerSet {
    cas.into_iter().map(|ca| ca.issuer).collect()
}

/// For each of a member's certificates, the CAs that verify it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Issuers(Vec<IssuerSet>);

impl Issuers {
    #[must_use]
    pub fn new(certificates: &[Vec<Ca>]) -> Self {
        Self(certificates.iter().map(issuer_set).collect())
    }

    /// An expired certificate has no issuer.
    pub(crate) fn is_valid(&self) -> bool {
        self.0.iter().all(|issuers| !issuers.is_empty())
    }

    pub(crate) fn is_trusted_by(&self, trusted: &IssuerSet) -> bool {
        self.0.iter().all(|issuers| !issuers.is_disjoint(trusted))
    }

    /// Returns whether `ca` verifies a certificate that none of `others` does.
    pub(crate) fn needs(&self, ca: &Ca, others: &IssuerSet) -> bool {
        self.0.iter().any(|issuers| issuers.contains(&ca.issuer) && issuers.is_disjoint(others))
    }
}

/// What a node observes of its own TLS files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct TlsFiles {
    /// The CAs in `--ca-cert`.
    pub configured: BTreeSet<Ca>,
    /// The CAs with which etcd was last started. It reads them only then.
    pub loaded: BTreeSet<Ca>,
    pub served: Issuers,
    /// The configured certificates, unless they are the served ones.
    pub next: Option<Issuers>,
    /// Whether only the operator restarts etcd for a changed CA.
    pub is_restart_manual: bool,
}

/// What a node gossips about its TLS. While its etcd is stopped, this describes the next start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Trust {
    pub(crate) trusted: IssuerSet,
    pub(crate) served: Issuers,
    /// Whether the node restarts etcd, or is about to.
    pub(crate) claims_turn: bool,
}
