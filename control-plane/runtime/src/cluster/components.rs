//! Settings of the Kubernetes components, etcd and e2d.
//!
//! This module defines and validates them; [`crate::node::controller`] merges them into the generated configuration.
//! They reach the machines through user data, so they must not hold secrets.

mod audit;
mod check;
pub(crate) mod flags;
mod kubelet;
pub(crate) mod metrics;
mod oidc;
mod owned;
pub(crate) mod pod_security;

pub use oidc::OidcProvider;
pub use pod_security::PodSecurity;

use super::Cluster;
use crate::support::input::yaml::Node;
use flags::FlagMap;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// The parent of each component's directory of `files`.
pub(crate) const FILES_DIR: &str = "/etc/kubernetes/files";

/// Settings for each component. See [the guide](../kubernetes/components.md).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Components {
    /// Settings of kube-apiserver.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) api_server: ComponentSettings,
    /// Settings of kube-controller-manager.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) controller_manager: ComponentSettings,
    /// Settings of kube-scheduler.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) scheduler: ComponentSettings,
    /// Settings of the kubelet, on controllers and workers.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) kubelet: KubeletSettings,
    /// Settings of etcd.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) etcd: EtcdSettings,
    /// [e2d settings](configuration.md) by key, such as `snapshot-interval: 30m`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub e2d: FlagMap,
}

/// Settings of a control plane component.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ComponentSettings {
    /// Extra flags by name, such as `v: 2`. A list is joined with commas.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) flags: FlagMap,
    /// Feature gates by name, each `true` or `false`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) feature_gates: BTreeMap<String, bool>,
    /// File contents by name, written to `/etc/kubernetes/files/COMPONENT/NAME`. They must not hold secrets.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) files: BTreeMap<String, String>,
}

/// Settings of the kubelet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct KubeletSettings {
    /// Extra flags by name, such as `v: 2`. A list is joined with commas.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) flags: FlagMap,
    /// Feature gates by name, each `true` or `false`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) feature_gates: BTreeMap<String, bool>,
    /// File contents by name, written to `/etc/kubernetes/files/kubelet/NAME`. They must not hold secrets.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) files: BTreeMap<String, String>,
    /// Fields of the `KubeletConfiguration`, merged into the generated ones. `null` removes a field.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) config: Map<String, Value>,
}

/// Settings of etcd.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EtcdSettings {
    /// Extra flags by name, such as `max-request-bytes: 2097152`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) flags: FlagMap,
}

/// The settings that all four Kubernetes components have.
#[derive(Clone, Copy)]
pub(crate) struct Extras<'a> {
    /// The component's field in `components`, which is also the name of its directory in [`FILES_DIR`].
    pub(crate) component: &'static str,
    pub(crate) flags: &'a FlagMap,
    pub(crate) feature_gates: &'a BTreeMap<String, bool>,
    pub(crate) files: &'a BTreeMap<String, String>,
}

impl Components {
    /// Whether nothing is customized.
    #[must_use]
    pub fn is_default(&self) -> bool {
        is_default(self)
    }

    /// Returns only the settings that a worker uses, so that changing the others does not replace workers.
    #[must_use]
    pub fn for_workers(&self) -> Self {
        Self { kubelet: self.kubelet.clone(), ..Self::default() }
    }

    pub(crate) fn api_server(&self) -> Extras<'_> {
        self.api_server.extras("api_server")
    }

    pub(crate) fn controller_manager(&self) -> Extras<'_> {
        self.controller_manager.extras("controller_manager")
    }

    pub(crate) fn scheduler(&self) -> Extras<'_> {
        self.scheduler.extras("scheduler")
    }

    pub(crate) fn kubelet(&self) -> Extras<'_> {
        let KubeletSettings { flags, feature_gates, files, .. } = &self.kubelet;
        Extras { component: "kubelet", flags, feature_gates, files }
    }

    /// Converts `e2d` and `etcd` to e2d's environment variables.
    pub fn e2d_environment(&self) -> BTreeMap<String, String> {
        let mut environment = BTreeMap::new();
        for (name, items) in flags::entries(&self.e2d) {
            let value = items.join(",");
            // YAML reads an unquoted `off` as false. None of the allowed settings is a boolean.
            let value = if value == "false" { "off".into() } else { value };
            environment.insert(format!("E2D_{}", name.to_ascii_uppercase().replace('-', "_")), value);
        }

        let etcd = flags::entries(&self.etcd.flags).filter(|(name, _)| *name != metrics::ETCD.flag);
        let etcd: Vec<String> = etcd.map(|(name, items)| format!("{name}={}", items.join(","))).collect();
        if !etcd.is_empty() {
            environment.insert("E2D_ETCD_ARG".into(), etcd.join(" "));
        }

        environment
    }

    /// Rereads the flags from the cluster's YAML node, because the parser turns a version such as `1.40` into 1.4.
    pub(super) fn keep_spelling(&mut self, cluster: &Node) -> Result<(), String> {
        let maps: [(&[&str], &mut FlagMap); 6] = [
            (&["api_server", "flags"], &mut self.api_server.flags),
            (&["controller_manager", "flags"], &mut self.controller_manager.flags),
            (&["scheduler", "flags"], &mut self.scheduler.flags),
            (&["kubelet", "flags"], &mut self.kubelet.flags),
            (&["etcd", "flags"], &mut self.etcd.flags),
            (&["e2d"], &mut self.e2d),
        ];
        for (path, flags) in maps {
            let node = ["components"].iter().chain(path).try_fold(cluster, |node, field| node.get(field));
            if let Some(Value::Object(spelled)) = node.map(Node::to_settings).transpose()? {
                *flags = spelled;
            }
        }
        Ok(())
    }
}

impl ComponentSettings {
    fn extras(&self, component: &'static str) -> Extras<'_> {
        Extras { component, flags: &self.flags, feature_gates: &self.feature_gates, files: &self.files }
    }
}

impl Extras<'_> {
    /// Lists the `files` that configure admission plugins, as pairs of plugin and file name.
    pub(crate) fn admission_files(&self) -> impl Iterator<Item = (&str, &str)> {
        self.files
            .keys()
            .filter_map(|name| Some((name.strip_prefix("admission-")?.strip_suffix(".yaml")?, name.as_str())))
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Returns the service account issuer that is derived from the API endpoint. Its port is always 443, as in the Pulumi
/// module, because a change would invalidate existing tokens.
pub(crate) fn built_in_issuer(endpoint: &str) -> String {
    format!("https://{endpoint}:443")
}

/// Validates `components`, `oidc_providers`, `audit_rules` and the Pod Security fields. Each message names its field.
pub(super) fn problems(cluster: &Cluster) -> Vec<String> {
    [
        check::problems(&cluster.components),
        oidc::problems(cluster),
        audit::problems(&cluster.audit_rules),
        pod_security::problems(cluster),
    ]
    .concat()
}

/// Finds settings that are accepted, but weaken the cluster's security or will not work as intended.
pub(super) fn warnings(cluster: &Cluster) -> Vec<String> {
    [
        pod_security::warnings(cluster),
        oidc::warnings(cluster),
        audit::warnings(&cluster.audit_rules),
        check::warnings(&cluster.components),
        cluster.components.kubelet.warnings(),
    ]
    .concat()
}
