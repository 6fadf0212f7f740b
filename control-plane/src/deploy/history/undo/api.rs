//! An undo's requests to the running API server.

use super::Cluster;
use super::past::Values;
use crate::code::Code;
use crate::deploy::history::object::Object;
use crate::deploy::history::protobuf::MAGIC;
use crate::deploy::history::{Name, secretbox};
use crate::support::e2d_api::key_write::Operation;
use crate::support::e2d_api::{KeyWrite, StoredKey};
use crate::support::kube_client;
use crate::support::progress::Progress;
use anyhow::{Context as _, Result};
use e2d_terminal::exit::Exit;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use ipnet::IpNet;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::api::networking::v1::ServiceCIDR;
use kube::api::{ListParams, PostParams};
use kube::{Api, Client, ResourceExt as _};
use serde_json::json;
use std::collections::BTreeMap;

/// The errors that the API server's update handler returns right after it has decoded the body.
const AFTER_DECODING: [&str; 2] = ["does not match the name on the URL", "does not match the expected API version"];
const CONCURRENCY: usize = 16;
/// The namespace and the name prefix of temporary objects.
const NAMESPACE: &str = "kube-system";
pub(super) const NAME_PREFIX: &str = "control-plane-undo-";

/// Sets the `problem` of each built-in object that the API server cannot decode.
pub(super) async fn check_decoding(
    cluster: &Cluster,
    values: &Values,
    objects: &mut BTreeMap<Name, Object>,
) -> Result<()> {
    let progress = &Progress::start();
    let built_in = objects.iter_mut().filter(|(name, object)| !name.resource.contains('.') && object.problem.is_none());
    let checks = stream::iter(built_in).map(|(name, object)| async move {
        progress.show("checking that the API server can decode the objects", &[]);
        let plain = cluster.keyring.decrypt(&values.get(name)?)?;
        object.problem = decoding_problem(&cluster.api, name, &object.api_version, plain).await?;
        Ok(())
    });
    checks.buffer_unordered(CONCURRENCY).try_collect().await
}

/// Sends the object as a dry-run update of another name. The API server decodes the body, and then rejects the name
/// before it calls any admission plugin or webhook.
async fn decoding_problem(api: &Client, name: &Name, api_version: &str, plain: Vec<u8>) -> Result<Option<String>> {
    let scope = name.namespace.as_ref().map(|namespace| format!("namespaces/{namespace}/")).unwrap_or_default();
    let format = if plain.starts_with(MAGIC) { "application/vnd.kubernetes.protobuf" } else { "application/json" };
    // A resource that has just become stable is still stored in its beta version, which is not served.
    let paths = match api_version.split_once('/') {
        Some((group, _)) => vec![format!("apis/{api_version}"), format!("apis/{group}/v1")],
        None => vec![format!("api/{api_version}")],
    };
    for path in paths {
        let request = http::Request::put(format!("/{path}/{scope}{}/{NAME_PREFIX}?dryRun=All", name.resource));
        let Ok(request) = request.header(http::header::CONTENT_TYPE, format).body(plain.clone()) else { break };
        match api.request_text(request).await {
            Err(kube::Error::Api(status)) if AFTER_DECODING.iter().any(|text| status.message.contains(text)) => {
                return Ok(None);
            }
            Err(kube::Error::Api(status)) if [400, 404, 405, 415].contains(&status.code) => {}
            response => return response.map(|_| None).map_err(failed("check an object")),
        }
    }
    // The API server's own message could quote the object.
    Ok(Some(format!("the API server cannot decode it as {api_version:?}")))
}

pub(super) async fn service_cidrs(api: &Client) -> Result<Vec<IpNet>> {
    let all = Api::<ServiceCIDR>::all(api.clone()).list(&ListParams::default()).await;
    let active = all
        .map_err(failed("list the Service CIDRs"))?
        .into_iter()
        .filter(|one| one.metadata.deletion_timestamp.is_none());
    Ok(active.filter_map(|one| one.spec?.cidrs).flatten().filter_map(|cidr| cidr.parse().ok()).collect())
}

/// Returns the name of the key with which the API server encrypts Secrets, by creating an empty one. The secret store
/// does not show that, because it can be ahead of the running controllers.
///
/// `past_secret` is the stored value of a Secret that is being restored.
pub(super) async fn active_encryption_key(cluster: &Cluster, past_secret: Vec<u8>) -> Result<String> {
    let secrets = Api::<Secret>::namespaced(cluster.api.clone(), NAMESPACE);
    let empty = serde_json::from_value(json!({"metadata": {"generateName": NAME_PREFIX}}))?;
    let stored = match secrets.create(&PostParams::default(), &empty).await {
        Ok(created) => take_temporary_secret(cluster, created.name_any()).await?,
        // The deletion may have taken an admission webhook's server with it.
        Err(error) => match newest_secret(cluster).await? {
            Some(newest) => newest,
            None if cluster.keyring.has_one_key() => past_secret,
            None => return Err(failed("create a temporary Secret")(error)),
        },
    };

    let key = secretbox::key_name(&stored).filter(|_| cluster.keyring.decrypt(&stored).is_ok());
    key.map(Into::into).with_context(|| {
        let error =
            Code::UndoRefused.error("the API server encrypts Secrets with a key that is not in the secret store");
        error.hint("finish the rotation of the encryption key first")
    })
}

async fn newest_secret(cluster: &Cluster) -> Result<Option<Vec<u8>>> {
    let (prefix, mut newest) = (Name::global("secrets", "").key(), None);
    let keep_newer = |stored: &StoredKey| newest = newest.take().max(Some((stored.mod_revision, stored.value.clone())));
    cluster.etcd.scan(&prefix, &format!("{prefix}~"), keep_newer).await?;
    Ok(newest.map(|(_, value)| value))
}

/// Returns the Secret's stored value, and deletes it in etcd, where no webhook can object.
async fn take_temporary_secret(cluster: &Cluster, name: String) -> Result<Vec<u8>> {
    let name = Name { resource: "secrets".into(), namespace: Some(NAMESPACE.into()), name };
    let stored = cluster.etcd.get(&name.key()).await?.unwrap_or_default();

    let delete = KeyWrite {
        operation: Operation::Delete.into(),
        key: name.key().into(),
        expected_revision: stored.mod_revision,
        ..KeyWrite::default()
    };
    let conflicts = cluster.etcd.write(vec![delete]).await?;
    if !conflicts.is_empty() {
        e2d_terminal::output::note(&format!("a temporary Secret was changed; remove it with `kubectl delete {name}`"));
    }

    Ok(stored.value)
}

fn failed(action: &str) -> impl FnOnce(kube::Error) -> anyhow::Error {
    move |error| {
        let error = Code::UndoIncomplete.error(format!("cannot {action}: {}", kube_client::describe(&error)));
        error.hint("fix the cause, and run the command again").exit(Exit::TryAgain).into()
    }
}
