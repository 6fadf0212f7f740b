//! The lineage object's owner MAC, which ties a backup store to a cluster's gossip key.

use e2d_core::base::id::Digest;
use e2d_core::observe::StorePollError;
use e2d_core::state::lineage::Lineage;
use e2d_gossip::{KeyMatch, Keyring};

/// The gossip key that produced the lineage object's owner MAC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OwnerKey {
    /// The current key.
    Newest,
    /// The previous key, during a rotation.
    Previous,
    /// The well-known key of clusters without TLS, which proves nothing.
    Keyless,
    /// An unknown key.
    Unknown,
}

/// Returns the owner MAC: a MAC of the lineage ID under the gossip key.
pub(super) fn owner_mac(keyring: &Keyring, lineage: &Lineage) -> String {
    Digest(keyring.owner_mac(&lineage.lineage.0.to_be_bytes())).to_string()
}

/// Returns the error for a lineage object that another cluster owns.
pub(super) fn foreign_owner_error(lineage: &Lineage) -> StorePollError {
    StorePollError::ForeignOwner(format!("lineage {} is signed with a different gossip key", lineage.lineage))
}

/// Finds the key that produced the owner MAC.
pub(super) fn owner_key(keyring: &Keyring, lineage: &Lineage, owner: &str) -> OwnerKey {
    let Ok(mac) = owner.parse::<Digest>() else { return OwnerKey::Unknown };
    let id = lineage.lineage.0.to_be_bytes();
    let fits_keyless = || Keyring::insecure().is_ok_and(|keyless| keyless.verify_owner(&id, &mac.0).is_some());
    match keyring.verify_owner(&id, &mac.0) {
        Some(KeyMatch::Newest) => OwnerKey::Newest,
        Some(KeyMatch::Other) => OwnerKey::Previous,
        None if fits_keyless() => OwnerKey::Keyless,
        None => OwnerKey::Unknown,
    }
}
