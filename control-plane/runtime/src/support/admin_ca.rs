//! The admin CA in a secret store.
//!
//! Kubernetes cannot revoke a certificate. This CA signs only admin certificates and only API servers trust it, so
//! replacing it revokes them all and affects nothing else.

use super::bundle;
use anyhow::Result;
use e2d_pki::Ca;
use e2d_pki::cluster::admin_ca_name;
use e2d_pki::cluster::secrets::{ADMIN_CA_FILES, ClusterIdentity};
use e2d_pki::secret_store::SecretStore;
use jiff::Timestamp;

pub(crate) const BUNDLE: &str = ADMIN_CA_FILES[0];
pub(crate) const KEY: &str = ADMIN_CA_FILES[1];
pub(crate) const REPAIR: &str = "replace the admin CA with `control-plane revoke-admins`";

/// Creates the admin CA of a new cluster, unless the store has one. The caller must hold the operation lock.
///
/// The key is written last, because admin certificates are signed with it as soon as it exists.
pub(crate) async fn create(store: &dyn SecretStore, identity: ClusterIdentity<'_>, now: Timestamp) -> Result<()> {
    if store.read(KEY).await?.is_some() {
        return Ok(());
    }

    let ca = Ca::create(&admin_ca_name(identity.cluster, identity.environment), identity.key_type, now)?;
    store.replace(BUNDLE, ca.certificate_pem().as_bytes(), false).await?;
    store.replace(KEY, ca.key_pem()?.as_bytes(), true).await?;
    Ok(())
}

/// Returns the CAs whose client certificates an API server accepts. A damaged admin CA is left out, because the API
/// server would not start with it.
pub(crate) fn client_bundle(kubernetes_bundle: &str, admin_bundle: &str) -> String {
    format!("{}\n{}", kubernetes_bundle.trim_end(), bundle::to_pem(&bundle::parse(admin_bundle)))
}
