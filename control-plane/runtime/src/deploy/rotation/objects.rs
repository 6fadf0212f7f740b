//! Updates the Kubernetes objects that keep an old credential alive, or that have stopped working with it.

use super::credential::VERIFYING_KEYS;
use super::dependents::{key_ids, token_key_ids};
use crate::deploy::maintenance::Clients;
use crate::node::controller::SharedSecrets;
use crate::support::{admin_ca, bundle, concurrent, kube_client, progress};
use addons::ADDON_LABEL;
use anyhow::Result;
use e2d_pki::PrivateKey;
use e2d_pki::cluster::{ClusterCa, SERVICE_ACCOUNT_KEY_FILES};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::api::{Api, ListParams, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use serde_json::json;
use std::collections::BTreeMap;

pub(super) const TOKEN_TYPE: &str = "kubernetes.io/service-account-token";
/// From this `ConfigMap` in `kube-system`, extension API servers take the CAs of their clients.
const EXTENSION_TRUST: &str = "extension-apiserver-authentication";

pub(super) struct Reencrypted {
    pub(super) count: usize,
    /// Each Secret whose update was refused, with the reason.
    pub(super) refused: Vec<String>,
}

/// Rewrites every Secret. An empty patch stores an object again if its encryption key is not the first one.
pub(super) async fn reencrypt(client: &Client) -> kube::Result<Reencrypted> {
    let identify = |secret: Secret| Some((secret.namespace()?, secret.name_any()));
    let secrets = kube_client::list_paged(&Api::all(client.clone()), ListParams::default(), identify).await?;

    let rewrite = async |(namespace, name): &(String, String)| {
        let api = Api::<Secret>::namespaced(client.clone(), namespace);
        match api.patch_metadata(name, &PatchParams::default(), &Patch::Merge(json!({}))).await {
            Ok(_) => Ok(None),
            // The Secret was deleted, or written with the new key by another client.
            Err(error) if kube_client::is_stale(&error) => Ok(None),
            Err(error) if is_transient(&error) => Err(error),
            Err(error) => Ok(Some(format!("{namespace}/{name}: {}", kube_client::describe(&error)))),
        }
    };
    let refused: Vec<String> = concurrent::try_all(secrets.iter().map(rewrite)).await?.into_iter().flatten().collect();

    Ok(Reencrypted { count: secrets.len() - refused.len(), refused })
}

/// Gives the add-ons' token Secrets a token from the signing key. Those of users have copies that only they can update.
pub(super) async fn renew_addon_tokens(client: &Client, secrets: &SharedSecrets) -> Result<()> {
    let signing_key = PrivateKey::from_pem(secrets.get(SERVICE_ACCOUNT_KEY_FILES[0]).as_bytes())?;
    renew_tokens(client, ListParams::default().labels(ADDON_LABEL), &key_ids(&signing_key.public_pem())).await
}

/// Removes what etcd still has of credentials that the secret store has dropped. A restore brings these back.
pub(crate) async fn remove_remnants(clients: &Clients) -> Result<()> {
    prune_extension_trust(clients).await?;

    // The ID of a key in another PEM format is unknown, so its tokens could be mistaken for dead ones.
    let verifying_keys = clients.secrets.get(VERIFYING_KEYS);
    let accepted = key_ids(&verifying_keys);
    if accepted.len() == verifying_keys.matches("-----BEGIN").count() {
        renew_tokens(&clients.admin.client().await?, ListParams::default(), &accepted).await?;
    }
    Ok(())
}

/// Deletes the token from each selected token Secret that none of the keys `kept` has signed. The controller manager
/// then writes a new one.
async fn renew_tokens(client: &Client, params: ListParams, kept: &[String]) -> Result<()> {
    let identify_if_outdated = |secret: Secret| {
        let token = secret.data.as_ref()?.get("token")?;
        let is_outdated = token_key_ids(&String::from_utf8_lossy(&token.0)).iter().any(|id| !kept.contains(id));
        secret.namespace().filter(|_| is_outdated).map(|namespace| (namespace, secret.name_any()))
    };
    let params = params.fields(&format!("type={TOKEN_TYPE}"));

    for (namespace, name) in kube_client::list_paged(&Api::all(client.clone()), params, identify_if_outdated).await? {
        let api = Api::<Secret>::namespaced(client.clone(), &namespace);
        match api.patch_metadata(&name, &PatchParams::default(), &Patch::Merge(json!({"data": {"token": null}}))).await
        {
            Ok(_) => progress::line(&format!("renewed the token in Secret {namespace}/{name}")),
            Err(error) if kube_client::is_stale(&error) => {}
            Err(error) if is_transient(&error) => return Err(error.into()),
            // An outdated token is no risk once its key is dropped, and until then the check of dependents names it.
            Err(error) => progress::line(&format!(
                "warning: cannot renew the token in Secret {namespace}/{name}, so delete and recreate that Secret: {}",
                kube_client::describe(&error)
            )),
        }
    }
    Ok(())
}

/// API servers add their CAs to [`EXTENSION_TRUST`], but remove one only when it expires. Until then, the holder of an
/// old CA's key could act as any user towards an extension API server.
pub(super) async fn prune_extension_trust(clients: &Clients) -> Result<()> {
    let api = Api::<ConfigMap>::namespaced(clients.admin.client().await?, "kube-system");
    let Some(config_map) = api.get_opt(EXTENSION_TRUST).await? else { return Ok(()) };

    let changes = pruned_bundles(&config_map.data.clone().unwrap_or_default(), &clients.secrets);
    if changes.is_empty() {
        return Ok(());
    }

    // The version keeps this from undoing an API server's concurrent addition.
    let patch = json!({"metadata": {"resourceVersion": config_map.resource_version()}, "data": changes});
    api.patch(EXTENSION_TRUST, &PatchParams::default(), &Patch::Merge(patch)).await?;
    progress::line(&format!("removed the old CAs from ConfigMap kube-system/{EXTENSION_TRUST}"));
    Ok(())
}

/// Returns the entries of [`EXTENSION_TRUST`] that have a CA which the secret store lacks, without those CAs.
fn pruned_bundles(data: &BTreeMap<String, String>, secrets: &SharedSecrets) -> BTreeMap<&'static str, String> {
    let stored = |ca: ClusterCa| secrets.get(&format!("{}.crt", ca.stem())).to_string();
    let client_cas = admin_ca::client_bundle(&stored(ClusterCa::Kubernetes), &secrets.get(admin_ca::BUNDLE));
    let current = [("client-ca-file", client_cas), ("requestheader-client-ca-file", stored(ClusterCa::Aggregation))];

    let mut changes = BTreeMap::new();
    for (key, trusted) in current {
        let trusted = bundle::parse(&trusted);
        let listed = data.get(key).map_or_default(|text| bundle::parse(text));
        if listed.iter().any(|ca| !bundle::contains(&trusted, ca)) {
            changes.insert(key, bundle::to_pem(&trusted));
        }
    }
    changes
}

/// Returns whether the same request may succeed later.
pub(super) fn is_transient(error: &kube::Error) -> bool {
    match error {
        // The status 500 is that of an admission webhook that is down, which may well last.
        kube::Error::Api(status) if status.message.contains("failed calling webhook") => false,
        kube::Error::Api(status) => status.code >= 500 || [409, 410, 429].contains(&status.code),
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_pki::{Ca, KeyType, Name};
    use jiff::Timestamp;

    #[test]
    fn only_a_bundle_with_a_dropped_ca_is_rewritten() {
        let [kubernetes, admin, revoked, proxy] = ["kubernetes", "admin", "revoked", "proxy"]
            .map(|name| Ca::create(&Name::new(name), KeyType::EcdsaP256, Timestamp::now()).unwrap().certificate_pem());
        let mut secrets = SharedSecrets::default();
        secrets.set("pki/ca.crt", &kubernetes);
        secrets.set(admin_ca::BUNDLE, &admin);
        secrets.set("pki/proxy-ca.crt", &proxy);

        let data = BTreeMap::from([
            ("client-ca-file".into(), format!("{kubernetes}{revoked}{admin}")),
            ("requestheader-client-ca-file".into(), proxy),
        ]);

        assert_eq!(pruned_bundles(&data, &secrets), [("client-ca-file", format!("{kubernetes}{admin}"))].into());
    }
}
