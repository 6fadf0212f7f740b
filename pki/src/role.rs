//! Admin API roles, taken from a client certificate's organization: `O=e2d:read` or `O=e2d:operate`.
//!
//! A role is meaningful only if the certificate was verified, so servers must use [`Role::of_peer`].

use crate::certificate::Certificate;
use crate::name::{Attribute, Name};
use rustls::CommonState;
use rustls_pki_types::CertificateDer;
use std::fmt;

const READ: &str = "e2d:read";
const OPERATE: &str = "e2d:operate";

/// An admin API role. Each role includes the permissions of those before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// No access: the certificate is from the trusted CA but carries no role.
    #[default]
    None,
    Read,
    /// Access to calls that change state.
    Operate,
}

impl Role {
    /// Returns the subject organization that grants this role.
    #[must_use]
    pub fn organization(self) -> Option<&'static str> {
        match self {
            Self::None => None,
            Self::Read => Some(READ),
            Self::Operate => Some(OPERATE),
        }
    }

    /// Returns the highest role that the name's organizations grant. The caller must have verified the certificate.
    #[must_use]
    pub fn of_name(name: &Name) -> Self {
        let roles = name.values(&Attribute::Organization).map(|organization| match organization {
            OPERATE => Self::Operate,
            READ => Self::Read,
            _ => Self::None,
        });
        roles.max().unwrap_or_default()
    }

    /// Returns the role of a connection's verified peer, or [`Role::None`] if the handshake is incomplete or the peer
    /// sent no certificate.
    #[must_use]
    pub fn of_peer(connection: &CommonState) -> Self {
        if connection.is_handshaking() {
            return Self::None;
        }
        connection.peer_certificates().map_or(Self::None, Self::of_verified)
    }

    /// Returns the role of an already verified certificate chain, which starts with the leaf.
    #[must_use]
    pub fn of_verified(chain: &[CertificateDer<'_>]) -> Self {
        let Some(leaf) = chain.first() else { return Self::None };
        Certificate::parse(leaf.clone().into_owned()).map_or(Self::None, |leaf| Self::of_name(&leaf.subject))
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::None => "none",
            Self::Read => "read",
            Self::Operate => "operate",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn role_requires_an_exact_organization_match() {
        let role = |organizations: &[&str]| {
            let name = organizations
                .iter()
                .fold(Name::new("e2d:operate"), |name, organization| name.with(Attribute::Organization, organization));
            Role::of_name(&name)
        };
        assert_eq!(role(&[]), Role::None);
        assert_eq!(role(&["e2d:read"]), Role::Read);
        assert_eq!(role(&["etcd", "e2d:operate", "e2d:read"]), Role::Operate);
        assert_eq!(role(&["E2D:OPERATE", "e2d:operate ", "e2d:operate,", "xe2d:operate"]), Role::None);
        assert_eq!(Role::of_name(&Name::new("x").with(Attribute::OrganizationalUnit, "e2d:operate")), Role::None);
    }
}
