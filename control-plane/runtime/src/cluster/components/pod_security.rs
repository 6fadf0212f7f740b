//! The Pod Security fields: their validation, and their conversion to the admission plugin's configuration.

use crate::cluster::{Cluster, is_domain};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// A level of the Pod Security Standards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum PodSecurity {
    /// No restrictions. Any user who can create a Pod can take over the cluster.
    Privileged,
    /// Refuses privileged Pods, host namespaces, host ports and `hostPath` volumes.
    Baseline,
    /// Also requires a non-root user, a seccomp profile and dropped capabilities.
    Restricted,
}

/// Returns the `PodSecurityConfiguration`, which applies wherever a namespace has no Pod Security label.
pub(crate) fn configuration(cluster: &Cluster) -> Value {
    let enforce = cluster.pod_security.unwrap_or(PodSecurity::Privileged);
    // Enforcement applies only to Pods. The warning tells the author of a Deployment why its Pods will be refused.
    let report = cluster.pod_security.unwrap_or(PodSecurity::Baseline);
    let custom = cluster.pod_security_exempt_namespaces.iter().map(String::as_str);
    // An exemption also overrides a namespace's own labels, so the add-ons get one only where a default needs it.
    let addons = addons::HOST_ACCESS_NAMESPACES.iter().copied().filter(|_| cluster.pod_security.is_some());
    let exempt: BTreeSet<&str> = addons.chain(custom).collect();
    json!({
        "apiVersion": "pod-security.admission.config.k8s.io/v1",
        "kind": "PodSecurityConfiguration",
        "defaults": {"enforce": enforce, "warn": report, "audit": report},
        "exemptions": {"namespaces": exempt},
    })
}

pub(super) fn problems(cluster: &Cluster) -> Vec<String> {
    let invalid = cluster.pod_security_exempt_namespaces.iter().filter(|name| !is_domain(name) || name.contains('.'));
    invalid.map(|name| format!("pod_security_exempt_namespaces entry {name:?} must be a namespace name")).collect()
}

/// The cross-cluster service account has `admin` in the namespaces that the cluster file creates. That role cannot
/// label a namespace, but in an exempt one it can run a privileged Pod on a controller.
pub(super) fn warnings(cluster: &Cluster) -> Vec<String> {
    let is_disabled = |addon: &str| cluster.addons.enabled.get(addon) == Some(&false);
    if is_disabled("cross-cluster-roles") || is_disabled("namespaces") {
        return Vec::new();
    }
    let is_created = |name: &&String| {
        cluster.extra_namespaces.contains(name)
            || (cluster.install_default_namespaces && ["frontend", "backend"].contains(&name.as_str()))
    };
    let shared = cluster.pod_security_exempt_namespaces.iter().filter(is_created);
    let warning = |name| {
        format!(
            "pod_security_exempt_namespaces lists {name:?}, where the cross-cluster service account has `admin` and so \
             can take over the cluster; use a namespace that this file does not create, or disable the \
             `cross-cluster-roles` add-on"
        )
    };
    shared.map(warning).collect()
}
