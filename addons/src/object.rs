//! A Kubernetes object, its identity, and the rules that depend on its kind.

use serde::Serialize;
use serde_json::Value;
use std::fmt;

/// The label that names an object's add-on.
pub const ADDON_LABEL: &str = "control-plane.e2d/addon";
pub(crate) const CRD: &str = "CustomResourceDefinition";

/// Identifies an object or a Helm release, regardless of API version.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Id {
    /// API group; empty for the core group.
    pub group: String,
    /// Kind, or `Release` for a Helm release.
    pub kind: String,
    /// Namespace, unless cluster-scoped.
    pub namespace: Option<String>,
    pub name: String,
}

impl Id {
    pub(crate) fn of(body: &Value) -> Self {
        Self {
            group: text(&body["apiVersion"]).split_once('/').map_or("", |(group, _)| group).into(),
            kind: text(&body["kind"]).into(),
            namespace: body["metadata"]["namespace"].as_str().map(Into::into),
            name: text(&body["metadata"]["name"]).into(),
        }
    }

    pub(crate) fn release(namespace: &str, name: &str) -> Self {
        Self { group: "helm.sh".into(), kind: "Release".into(), namespace: Some(namespace.into()), name: name.into() }
    }

    /// Whether deleting the object could destroy user data. Unknown kinds could: an operator may own volumes through them.
    pub(crate) fn may_hold_data(&self) -> bool {
        match self.group.as_str() {
            "" => !matches!(
                self.kind.as_str(),
                "ConfigMap" | "LimitRange" | "Pod" | "ResourceQuota" | "Secret" | "Service" | "ServiceAccount"
            ),
            "apps" => self.kind == "StatefulSet",
            "admissionregistration.k8s.io"
            | "apiregistration.k8s.io"
            | "autoscaling"
            | "batch"
            | "crd.k8s.amazonaws.com"
            | "networking.k8s.io"
            | "policy"
            | "rbac.authorization.k8s.io"
            | "scheduling.k8s.io"
            | "storage.k8s.io" => false,
            _ => true,
        }
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.namespace {
            Some(namespace) => write!(f, "{} {}/{}", self.kind, namespace.escape_debug(), self.name.escape_debug()),
            None => write!(f, "{} {}", self.kind, self.name.escape_debug()),
        }
    }
}

/// The order of creation. Deletion uses the reverse.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Phase {
    Definitions,
    Identities,
    Configuration,
    Workloads,
    ApiServices,
}

/// An object that belongs to an add-on.
#[derive(Clone, PartialEq)]
pub struct Object {
    /// Name of the add-on.
    pub addon: String,
    pub id: Id,
    /// The manifest, including any Secret data.
    pub body: Value,
}

impl Object {
    pub(crate) fn new(addon: &str, body: Value) -> Self {
        Self { addon: addon.into(), id: Id::of(&body), body }
    }

    /// Whether this is a Secret with data.
    #[must_use]
    pub fn is_sensitive(&self) -> bool {
        self.id.kind == "Secret" && self.body.get("data").is_some()
    }

    pub(crate) fn phase(&self) -> Phase {
        match self.id.kind.as_str() {
            "Namespace" | CRD => Phase::Definitions,
            // The token controller deletes a token Secret whose account does not exist.
            "ServiceAccount" | "Role" | "ClusterRole" => Phase::Identities,
            // Claim fixed addresses before other Services are allocated theirs.
            "Service" if self.body["spec"]["clusterIP"].is_string() => Phase::Identities,
            "Deployment" | "DaemonSet" => Phase::Workloads,
            "APIService" => Phase::ApiServices,
            _ => Phase::Configuration,
        }
    }

    /// Whether this is the namespace or the CRD of `other`.
    pub(crate) fn contains(&self, other: &Id) -> bool {
        match self.id.kind.as_str() {
            "Namespace" => other.namespace.as_ref() == Some(&self.id.name),
            CRD => self.body["spec"]["group"] == other.group && self.body["spec"]["names"]["kind"] == other.kind,
            _ => false,
        }
    }
}

/// Omits the body, which may hold secrets.
impl fmt::Debug for Object {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.addon, self.id)
    }
}

pub(crate) fn is_system_namespace(name: &str) -> bool {
    matches!(name, "default" | "kube-system" | "kube-public" | "kube-node-lease")
}

/// A string field; empty if absent.
pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// A list field; empty if absent.
pub(crate) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
