//! Specifications of leaf certificates, as plain data.
//!
//! Each component lists the certificates it needs. The list for etcd and e2d is here.

use crate::certificate::{Certificate, ExtendedUsage};
use crate::host::Host;
use crate::key::KeyType;
use crate::name::{Attribute, Name};
use crate::role::Role;
use jiff::SignedDuration;
use std::collections::BTreeSet;

#[doc(hidden)]
pub use crate::compat::leaf::*;

/// The default lifetime of a leaf certificate: 365 days from issuance.
pub const LEAF_LIFETIME: SignedDuration = SignedDuration::from_hours(365 * 24);
/// How far a certificate's `not_before` is backdated, to tolerate slow clocks.
pub const BACKDATED: SignedDuration = SignedDuration::from_hours(1);

/// The TLS roles that a leaf certificate may be used for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Usage {
    Server,
    Client,
    /// Both roles with one subject, as in etcd's peer and server certificates (see [`etcd`]).
    ServerAndClient,
}

impl Usage {
    #[must_use]
    pub fn extended(self) -> BTreeSet<ExtendedUsage> {
        match self {
            Self::Server => [ExtendedUsage::ServerAuth].into(),
            Self::Client => [ExtendedUsage::ClientAuth].into(),
            Self::ServerAndClient => [ExtendedUsage::ServerAuth, ExtendedUsage::ClientAuth].into(),
        }
    }

    pub(crate) fn includes_server(self) -> bool {
        self != Self::Client
    }

    pub(crate) fn includes_client(self) -> bool {
        self != Self::Server
    }
}

/// The specification of one leaf certificate and its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leaf {
    /// The name of its files without `.crt` or `.key`.
    pub stem: String,
    pub subject: Name,
    pub usage: Usage,
    /// The SANs. Empty for a client-only certificate.
    pub hosts: BTreeSet<Host>,
    /// The type for a newly generated key. An existing key of another type does not trigger reissuance.
    pub key_type: KeyType,
    /// The certificate's lifetime.
    pub life: SignedDuration,
    /// The certificate is renewed when 1/n of its lifetime remains. This is 3 for certificates that daemons reload
    /// without a restart.
    pub renew_in_last: u32,
    /// Whether renewal reuses the existing key, unless it was exposed. etcd reads the certificate and key files
    /// separately at each handshake, so replacing the key occasionally fails a handshake.
    pub keeps_key: bool,
}

impl Leaf {
    /// Returns a specification without SANs that lasts one year and is renewed in the last third of that.
    #[must_use]
    pub fn new(stem: &str, subject: Name, usage: Usage) -> Self {
        Self {
            stem: stem.into(),
            subject,
            usage,
            hosts: BTreeSet::new(),
            key_type: KeyType::default(),
            life: LEAF_LIFETIME,
            renew_in_last: 3,
            keeps_key: true,
        }
    }

    /// Sets the SANs to `hosts` and the loopback names (`localhost`, `127.0.0.1`, `::1`).
    #[must_use]
    pub fn with_hosts(mut self, hosts: &BTreeSet<Host>) -> Self {
        self.hosts = hosts.iter().cloned().chain(Host::loopback()).collect();
        self
    }

    /// Returns a specification that reproduces an existing certificate, or `None` if it has SANs or usages that a
    /// `Leaf` cannot express.
    #[must_use]
    pub fn from_certificate(stem: &str, found: &Certificate) -> Option<Self> {
        let usage = match found.usage()? {
            // Legacy client certificates have neither extended key usages nor SANs.
            _ if found.extended_usages.is_empty() && found.hosts.is_empty() => Usage::Client,
            usage => usage,
        };
        let key_type = if found.key.starts_with("ECDSA") { KeyType::EcdsaP256 } else { KeyType::Rsa2048 };
        let leaf = Self { hosts: found.hosts.clone(), ..Self::new(stem, found.subject.clone(), usage) };
        let has_no_other_usage = found.extended_usages.is_empty() || found.extended_usages == usage.extended();
        (found.other_names == 0 && has_no_other_usage).then(|| leaf.with_key_type(key_type))
    }

    #[must_use]
    pub fn with_key_type(self, key_type: KeyType) -> Self {
        Self { key_type, ..self }
    }

    /// Returns the first difference between `found` and this specification, ignoring the key, validity period and
    /// version.
    pub(crate) fn differs_from(&self, found: &Certificate) -> Option<Difference> {
        if found.subject != self.subject {
            Some(Difference::Subject)
        } else if found.extended_usages != self.usage.extended() || found.is_authority {
            Some(Difference::Usage)
        } else if found.hosts != self.hosts || found.other_names > 0 {
            Some(Difference::Hosts)
        } else {
            None
        }
    }
}

/// How an existing certificate differs from its specification.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Difference {
    /// The certificate is not X.509 version 3.
    Version,
    Subject,
    /// The extended key usages differ, or the certificate is a CA certificate.
    Usage,
    Hosts,
}

/// Returns the certificates of an etcd member and its e2d, under Go e2d's file names: `server`, `peer` and `client`.
///
/// `server` also has `clientAuth`, because etcd's HTTP gateway dials etcd's own client port with the server
/// certificate, and etcd rejects it otherwise. `client` carries an admin API role. etcd itself grants full access to
/// every certificate from its CA.
#[must_use]
pub fn etcd(hosts: &BTreeSet<Host>, key_type: KeyType, client: Role) -> Vec<Leaf> {
    let name = |common_name| Name::new(common_name).with(Attribute::Organization, "etcd");
    let client_name = match client.organization() {
        Some(role) => Name::new("etcd client").with(Attribute::Organization, role),
        None => name("etcd client"),
    };
    let leaves = [
        Leaf::new("server", name("etcd server"), Usage::ServerAndClient).with_hosts(hosts),
        Leaf::new("peer", name("etcd peer"), Usage::ServerAndClient).with_hosts(hosts),
        Leaf::new("client", client_name, Usage::Client),
    ];
    leaves.into_iter().map(|leaf| leaf.with_key_type(key_type)).collect()
}
