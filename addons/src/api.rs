//! The Kubernetes API client: untyped requests with timeouts, retries and coded errors.

use crate::error::Result;
use crate::object::{items, text};
use crate::redact::redact;
use crate::text::from_base64;
use crate::{Code, Conflicts, Error, Object};
use camino::Utf8PathBuf;
use e2d_support::error::sources;
use futures_util::{StreamExt, TryStreamExt, stream};
use kube::api::{
    ApiResource, DeleteParams, DynamicObject, GetParams, GroupVersionKind, ListParams, Patch, PatchParams,
    Preconditions,
};
use kube::client::AuthError;
use kube::config::{KubeConfigOptions, Kubeconfig, KubeconfigError};
use kube::core::{Request, request};
use kube::{Client, Config, Resource};
use serde_json::Value;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

/// The field manager of everything this crate applies.
pub(crate) const MANAGER: &str = "control-plane-addons";
const CONCURRENCY: usize = 8;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
/// An API server answers 500 while its etcd fails over. All requests here are idempotent.
const RETRY_DELAYS_MS: [u64; 3] = [100, 300, 900];

/// Selects a cluster the way kubectl does.
#[derive(Clone, Debug, Default)]
pub struct Connection {
    /// Kubeconfig file. Defaults to `$KUBECONFIG`, then `~/.kube/config`.
    pub kubeconfig: Option<Utf8PathBuf>,
    /// Context. Defaults to the current one.
    pub context: Option<String>,
}

/// A client of one cluster.
pub struct Api {
    client: Client,
    server: String,
    pub(crate) connection: Connection,
}

impl Api {
    /// Loads the kubeconfig. Sends no request.
    pub async fn new(mut connection: Connection) -> Result<Self> {
        let kubeconfig_error = |error| match error {
            // The parser quotes the file, which holds credentials.
            KubeconfigError::Parse(_) => Error::new(Code::AddonAccessDenied, "failed to parse the kubeconfig"),
            other => Error::new(Code::AddonAccessDenied, other),
        };

        let file = crate::kubeconfig::read(connection.kubeconfig.as_deref()).map_err(kubeconfig_error)?;

        // Pin the context, so that helm uses the same cluster even if the current context changes meanwhile.
        connection.context = connection.context.or_else(|| file.current_context.clone());
        if has_proxy(&file, connection.context.as_ref()).unwrap_or_default() {
            return Err(Error::new(Code::AddonAccessDenied, "proxy-url in the kubeconfig is not supported"));
        }

        let options = KubeConfigOptions { context: connection.context.clone(), ..KubeConfigOptions::default() };
        let mut config = Config::from_custom_kubeconfig(file, &options).await.map_err(kubeconfig_error)?;
        config.connect_timeout = Some(CONNECT_TIMEOUT);
        config.default_retry = false;

        // The host and port, for error messages. Any `user:password@` is left out.
        let url = &config.cluster_url;
        let server = url.authority().and_then(|host| host.as_str().rsplit('@').next()).unwrap_or_default().to_owned();

        // Proxy support is not compiled in, and HTTPS_PROXY would make the client fail even for hosts in NO_PROXY.
        config.proxy_url = None;
        let client = Client::try_from(config).map_err(|error| classify(&server, error))?;
        Ok(Self { client, server, connection })
    }

    pub(crate) async fn version(&self) -> Result<String> {
        let request = || http::Request::get("/version").body(Vec::new()).map_err(request::Error::BuildRequest);
        Ok(text(&self.send(request).await?.unwrap_or_default()["gitVersion"]).into())
    }

    pub(crate) async fn get(&self, object: &Object) -> Result<Option<Value>> {
        self.send_for(object, |request| request.get(&object.id.name, &GetParams::default())).await
    }

    /// Returns the object as it would be stored, or `None` if its namespace or CRD does not exist.
    pub(crate) async fn dry_run(&self, object: &Object, conflicts: Conflicts) -> Result<Option<Value>> {
        self.patch(object, &patch_params(conflicts).dry_run()).await
    }

    pub(crate) async fn apply(&self, object: &Object, conflicts: Conflicts) -> Result<()> {
        self.patch(object, &patch_params(conflicts)).await?.map(drop).ok_or_else(|| missing_parent_error(object))
    }

    async fn patch(&self, object: &Object, params: &PatchParams) -> Result<Option<Value>> {
        self.send_for(object, |request| request.patch(&object.id.name, params, &Patch::Apply(&object.body))).await
    }

    /// Deletes an observed object, but not a replacement with the same name.
    pub(crate) async fn delete(&self, object: &Object) -> Result<()> {
        let uid = Some(text(&object.body["metadata"]["uid"]).to_owned());
        let params = DeleteParams::background().preconditions(Preconditions { uid, resource_version: None });
        self.send_for(object, |request| request.delete(&object.id.name, &params)).await.map(drop)
    }

    /// Lists the metadata of matching objects in all namespaces.
    pub(crate) async fn list_metadata(&self, api_version: &str, kind: &str, selector: &str) -> Result<Vec<Value>> {
        let params = ListParams::default().labels(selector);
        let list = self.send(|| collection(api_version, kind, None).list_metadata(&params)).await;
        let list = list.map_err(|error| error.context(format!("failed to list {kind} objects")))?.unwrap_or_default();
        let typed =
            |item: &Value| serde_json::json!({"apiVersion": api_version, "kind": kind, "metadata": item["metadata"]});
        Ok(items(&list["items"]).iter().map(typed).collect())
    }

    /// Returns the primary address of each control plane Node. A kubelet cannot give itself that label.
    pub(crate) async fn controller_addresses(&self) -> Result<BTreeSet<IpAddr>> {
        let params = ListParams::default().labels("node-role.kubernetes.io/control-plane");
        let list = self.send(|| collection("v1", "Node", None).list(&params)).await;
        let list = list.map_err(|error| error.context("failed to list control plane Nodes"))?.unwrap_or_default();
        let address = |node: &Value| {
            let entry = items(&node["status"]["addresses"]).iter().find(|entry| entry["type"] == "InternalIP")?;
            text(&entry["address"]).parse::<IpAddr>().ok()
        };
        Ok(items(&list["items"]).iter().filter_map(address).collect())
    }

    /// Lists a sample of matching Pods.
    pub(crate) async fn pods(&self, namespace: Option<&str>, selector: &str) -> Result<Value> {
        let params = ListParams::default().labels(selector).limit(50);
        Ok(self.send(|| collection("v1", "Pod", namespace).list(&params)).await?.unwrap_or_default())
    }

    async fn send_for(&self, object: &Object, build: impl Fn(&Request) -> BuiltRequest) -> Result<Option<Value>> {
        let request = collection(text(&object.body["apiVersion"]), &object.id.kind, object.id.namespace.as_deref());
        self.send(|| build(&request)).await.map_err(|error| {
            let data = object.body["data"].as_object().filter(|_| object.is_sensitive());
            let secrets: Value = data.into_iter().flatten().filter_map(|(_, value)| from_base64(value)).collect();
            Error::new(error.code, redact(&error.to_string(), &secrets)).at(&object.addon, &object.id)
        })
    }

    /// Returns `None` for 404.
    async fn send(&self, build: impl Fn() -> BuiltRequest) -> Result<Option<Value>> {
        let mut delays = RETRY_DELAYS_MS.into_iter();
        loop {
            let response = self.client.request(build().map_err(Error::invalid)?);
            let error = match tokio::time::timeout(REQUEST_TIMEOUT, response).await {
                Ok(Ok(body)) => return Ok(Some(body)),
                Ok(Err(kube::Error::Api(status))) if status.code == 404 => return Ok(None),
                Ok(Err(error)) => classify(&self.server, error),
                Err(_) => Error::new(Code::AddonApiUnreachable, format!("request to {} timed out", self.server)),
            };
            match delays.next().filter(|_| error.code == Code::AddonApiUnreachable) {
                Some(delay) => tokio::time::sleep(Duration::from_millis(delay)).await,
                None => return Err(error),
            }
        }
    }
}

type BuiltRequest = Result<http::Request<Vec<u8>>, request::Error>;

/// Runs requests concurrently. Results keep their order, and the first error cancels the rest.
pub(crate) async fn concurrently<T>(requests: impl Iterator<Item = impl Future<Output = Result<T>>>) -> Result<Vec<T>> {
    stream::iter(requests).buffered(CONCURRENCY).try_collect().await
}

pub(crate) fn missing_parent_error(object: &Object) -> Error {
    let message = match &object.id.namespace {
        Some(namespace) => format!("namespace {namespace} does not exist; add it to `extra_namespaces`"),
        None => "the API server does not serve this kind".into(),
    };
    Error::new(Code::AddonObjectRejected, message).at(&object.addon, &object.id)
}

fn has_proxy(file: &Kubeconfig, context: Option<&String>) -> Option<bool> {
    let context = file.contexts.iter().find(|entry| Some(&entry.name) == context)?.context.as_ref()?;
    let cluster = file.clusters.iter().find(|entry| entry.name == context.cluster)?.cluster.as_ref()?;
    Some(!cluster.proxy_url.as_ref()?.is_empty())
}

fn patch_params(conflicts: Conflicts) -> PatchParams {
    PatchParams { force: conflicts == Conflicts::Force, ..PatchParams::apply(MANAGER).validation_strict() }
}

fn collection(api_version: &str, kind: &str, namespace: Option<&str>) -> Request {
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
    Request::new(DynamicObject::url_path(&resource, namespace))
}

fn classify(server: &str, error: kube::Error) -> Error {
    match error {
        kube::Error::Api(status) => {
            let code = match status.code {
                401 | 403 => Code::AddonAccessDenied,
                409 => Code::AddonConflict,
                // Server-side apply reports schema violations as 500, with no reason to match on.
                429 | 500.. if !status.message.contains("failed to create typed patch") => Code::AddonApiUnreachable,
                _ => Code::AddonObjectRejected,
            };
            Error::new(code, status.message)
        }
        kube::Error::Auth(error) => credentials_error(&error),
        other => {
            if let Some(error) = sources(&other).find_map(|cause| cause.downcast_ref()) {
                return credentials_error(error);
            }
            let cause = sources(&other).last().map_or_else(|| other.to_string(), ToString::to_string);
            Error::new(Code::AddonApiUnreachable, format!("request to {server} failed: {cause}"))
        }
    }
}

fn credentials_error(error: &AuthError) -> Error {
    match error {
        // The full error has the plugin's environment and standard output.
        AuthError::AuthExecRun { out, .. } => {
            Error::new(Code::AddonAccessDenied, format!("credential plugin failed: {}", out.status))
        }
        other => Error::new(Code::AddonAccessDenied, other),
    }
}
