//! Reads and writes RBAC objects and Node labels through the local API server.
//!
//! This needs cluster-admin access: a kubelet may not set its own role labels, and the bindings do not exist yet. Boot
//! signs a ten-minute certificate with the root-only CA key and keeps it in memory. No component has that access.

use crate::code::Code;
use crate::node::controller::{CONFIG_DIR, Controller};
use camino::Utf8Path;
use e2d_pki::cluster::{ClusterCa, MASTERS_GROUP};
use e2d_pki::kubeconfig::{CaBundle as Trusted, Credential, Kubeconfig};
use e2d_pki::{Attribute, Ca, CaError, KeyType, Leaf, LoadError, Name, Usage};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Node;
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams, ValidationDirective};
use kube::config::{KubeConfigOptions, KubeconfigError};
use kube::{Client, Config};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

/// The components' RBAC manifests, in a form that `kubectl apply` also accepts.
pub const RBAC_MANIFESTS: &str = include_str!("registration.yaml");
/// The field manager for server-side apply.
const FIELD_MANAGER: &str = "control-plane";
const CERTIFICATE_LIFETIME: SignedDuration = SignedDuration::from_mins(10);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);

/// A failed API operation. Earlier writes stay applied, and it is safe to retry.
#[derive(Debug, thiserror::Error)]
pub enum RegistrationError {
    /// The CA is missing or invalid.
    #[error(transparent)]
    Authority(#[from] LoadError),
    /// The admin certificate could not be issued.
    #[error(transparent)]
    Issue(#[from] CaError),
    /// The client configuration is invalid.
    #[error("cannot configure the Kubernetes API client")]
    Client(#[from] KubeconfigError),
    /// The API server refused or did not answer.
    #[error("Kubernetes API request failed ({object})")]
    Api {
        /// The object's kind and name.
        object: String,
        source: Box<kube::Error>,
    },
    /// There is no such Node yet.
    #[error("the kubelet has not registered Node {0}; see `journalctl --unit kubelet`")]
    NoNode(String),
}

impl RegistrationError {
    #[must_use]
    pub fn code(&self) -> Code {
        match self {
            Self::Authority(_) => Code::InvalidClusterCa,
            Self::Issue(_) => Code::CertificateNotIssued,
            Self::Client(_) | Self::Api { .. } => Code::ApiRequestFailed,
            Self::NoNode(_) => Code::NodeNotRegistered,
        }
    }
}

/// A planned write to the Kubernetes API.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Update {
    /// Create a missing RBAC object.
    CreateRbac(Value),
    /// Correct an RBAC object that differs from its manifest.
    PatchRbac(Value),
    /// Set labels on the named Node.
    LabelNode(String, BTreeMap<String, String>),
}

impl fmt::Display for Update {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::CreateRbac(object) => write!(f, "create {}", kind_and_name(object)),
            Self::PatchRbac(object) => write!(f, "update {}", kind_and_name(object)),
            Self::LabelNode(node, labels) => {
                write!(f, "label Node {node}")?;
                labels.iter().try_for_each(|(name, value)| write!(f, " {name}={value}"))
            }
        }
    }
}

/// An admin client of the local API server.
pub struct Registrar(Client);

impl Registrar {
    /// Creates a client from the CA under `root`.
    pub async fn new(controller: &Controller, root: &Utf8Path, now: Timestamp) -> Result<Self, RegistrationError> {
        Self::connect(&controller.name, &controller.local_api_url(), root, now).await
    }

    /// Creates an admin client for the local API server at the URL `server`. Sends no request.
    ///
    /// Signs a short-lived `system:masters` certificate with the CA under `root`. Its key stays in memory.
    pub(crate) async fn connect(
        cluster: &str,
        server: &str,
        root: &Utf8Path,
        now: Timestamp,
    ) -> Result<Self, RegistrationError> {
        let ca = Ca::load(&ClusterCa::Kubernetes.files(&root.join(CONFIG_DIR)))?;
        let name = Name::new("control-plane-boot").with(Attribute::Organization, MASTERS_GROUP);
        let leaf = Leaf::new("boot", name, Usage::Client).with_key_type(KeyType::EcdsaP256);
        let (certificate, key) = ca.issue_in_memory(&Leaf { life: CERTIFICATE_LIFETIME, ..leaf }, now)?;

        let text = Kubeconfig {
            cluster,
            server,
            authority: Trusted::Inline(&ca.certificate_pem()),
            user: "control-plane-boot",
            credential: Credential::Inline { certificate: &certificate, key: &key },
        }
        .to_yaml();
        let kubeconfig = kube::config::Kubeconfig::from_yaml(&text)?;

        let mut config = Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
        config.connect_timeout = Some(REQUEST_TIMEOUT);
        config.read_timeout = Some(REQUEST_TIMEOUT);
        // The server is on loopback, so ignore proxy variables.
        config.proxy_url = None;
        crate::support::kube_client::identify(&mut config);

        let client = Client::try_from(config).map_err(|source| api_error("client setup", source))?;
        Ok(Self(client))
    }

    /// Returns the underlying client, which is valid for ten minutes.
    pub(crate) fn client(self) -> Client {
        self.0
    }

    /// Returns each object of [`RBAC_MANIFESTS`] with its current state in the cluster, if it exists.
    pub(crate) async fn observe_rbac(&self) -> Result<Vec<(Value, Option<Value>)>, RegistrationError> {
        let mut objects = Vec::new();
        for desired in rbac_objects() {
            let Some((api, name)) = self.api(&desired) else { continue };
            let observed = api.get_opt(&name).await.map_err(|source| api_error(&kind_and_name(&desired), source))?;
            objects.push((desired, observed.map(|observed| json!(observed))));
        }
        Ok(objects)
    }

    /// Returns the labels of a Node.
    pub(crate) async fn observe_labels(&self, node: &str) -> Result<BTreeMap<String, String>, RegistrationError> {
        let found = Api::<Node>::all(self.0.clone()).get_opt(node).await;
        let found = found.map_err(|source| api_error(&format!("Node {node}"), source))?;
        Ok(found.ok_or_else(|| RegistrationError::NoNode(node.into()))?.metadata.labels.unwrap_or_default())
    }

    /// Sends one update to the API server.
    pub(crate) async fn apply(&self, update: &Update) -> Result<(), RegistrationError> {
        match update {
            Update::CreateRbac(object) | Update::PatchRbac(object) => {
                let Some((api, name)) = self.api(object) else { return Ok(()) };
                let mut params = PatchParams::apply(FIELD_MANAGER).force();
                params.field_validation = Some(ValidationDirective::Strict);
                let patched = api.patch(&name, &params, &Patch::Apply(object)).await;
                patched.map(drop).map_err(|source| api_error(&kind_and_name(object), source))
            }
            Update::LabelNode(node, labels) => {
                let patch = Patch::Merge(json!({"metadata": {"labels": labels}}));
                let patched = Api::<Node>::all(self.0.clone()).patch(node, &PatchParams::default(), &patch).await;
                patched.map(drop).map_err(|source| api_error(&format!("Node {node}"), source))
            }
        }
    }

    /// Returns an object's API and name, or `None` if it lacks `apiVersion`, `kind` or a name.
    fn api(&self, object: &Value) -> Option<(Api<DynamicObject>, String)> {
        let (group, version) = object["apiVersion"].as_str()?.split_once('/')?;
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, object["kind"].as_str()?));
        let api = match object["metadata"]["namespace"].as_str() {
            Some(namespace) => Api::namespaced_with(self.0.clone(), namespace, &resource),
            None => Api::all_with(self.0.clone(), &resource),
        };
        Some((api, object["metadata"]["name"].as_str()?.to_owned()))
    }
}

pub(crate) fn api_error(object: &str, source: kube::Error) -> RegistrationError {
    RegistrationError::Api { object: object.into(), source: Box::new(source) }
}

fn rbac_objects() -> Vec<Value> {
    // A unit test checks that the manifests parse.
    serde_saphyr::from_multiple(RBAC_MANIFESTS).unwrap_or_default()
}

fn kind_and_name(object: &Value) -> String {
    [&object["kind"], &object["metadata"]["name"]].map(|part| part.as_str().unwrap_or_default()).join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_rbac_manifests_parse() {
        assert_eq!(rbac_objects().len(), RBAC_MANIFESTS.matches("\nkind: ").count());
    }
}
