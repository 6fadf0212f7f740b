//! The list of add-ons, and which of them a cluster enables.
//!
//! To add one, create `manifests/NAME/` with `addon.yaml` and `manifest.yaml`, and add a line to `SOURCES`.

use crate::error::Result;
use crate::{Error, Settings, Spec, syntax};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The namespaces that Pod Security admission must exempt, because add-ons in them need the host's network or files.
pub const HOST_ACCESS_NAMESPACES: &[&str] = &["kube-system"];

macro_rules! addon {
    ($name:literal) => {
        (
            $name,
            include_str!(concat!("../manifests/", $name, "/addon.yaml")),
            include_str!(concat!("../manifests/", $name, "/manifest.yaml")),
        )
    };
}

const SOURCES: &[(&str, &str, &str)] = &[
    addon!("namespaces"),
    addon!("secrets"),
    addon!("kubelet-roles"),
    addon!("monitoring-roles"),
    addon!("cross-cluster-roles"),
    addon!("iam-authenticator"),
    addon!("kube-proxy"),
    addon!("aws-vpc-cni"),
    addon!("kube-network-policies"),
    addon!("coredns"),
    addon!("kube-dns"),
    addon!("kube2iam"),
    addon!("pod-identity-webhook"),
    addon!("ebs-csi"),
    addon!("ebs-retain"),
    addon!("traefik"),
    addon!("aws-load-balancer-controller"),
    addon!("metrics-server"),
    addon!("kube-state-metrics"),
    addon!("dashboard"),
    addon!("datadog"),
    addon!("node-termination-handler"),
    addon!("cluster-autoscaler"),
    addon!("node-feature-discovery"),
    addon!("sealed-secrets"),
    addon!("helm-charts"),
];

/// The contents of `addon.yaml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Metadata {
    description: String,
    default: Switch,
    /// An add-on that, when switched on, makes this one disabled by default.
    replaced_by: Option<String>,
    #[serde(default)]
    images: BTreeMap<String, String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Switch {
    Enabled,
    Disabled,
    Aws,
}

/// An add-on as configured for one cluster.
#[derive(Clone, Debug, Serialize)]
pub struct Addon {
    /// Name, as used in `addons.enabled`.
    pub name: &'static str,
    /// One-line summary.
    pub description: String,
    /// Whether the cluster enables it.
    pub enabled: bool,
    /// Image references by name. Parts that depend on the region or Kubernetes version are placeholders.
    pub images: BTreeMap<String, String>,
    #[serde(skip)]
    pub(crate) manifest: &'static str,
}

/// Returns all add-ons, with the switches and image overrides of `settings` validated and applied.
pub fn catalog(settings: &Settings) -> Result<Vec<Addon>> {
    let addons = SOURCES.iter().map(|&(name, metadata, manifest)| {
        load(name, metadata, manifest, settings).map_err(|error| error.context(format!("add-on {name}")))
    });
    let addons = addons.collect::<Result<Vec<_>>>()?;
    let names: Vec<&str> = addons.iter().map(|addon| addon.name).collect();
    let images: Vec<&str> = addons.iter().flat_map(|addon| addon.images.keys()).map(String::as_str).collect();
    check_keys("addons.enabled", &settings.enabled, &names)
        .map_err(|error| Error::invalid(format!("{error}; to install anything else, use `extra_helm_charts`")))?;
    check_keys("addons.images", &settings.images, &images)?;
    Ok(addons)
}

impl Spec {
    /// Checks that each add-on that calls AWS gets credentials by web identity or from kube2iam, or was enabled
    /// explicitly.
    ///
    /// Pods cannot fall back to the instance role: the IMDS hop limit is 1, and controllers can read the CA keys.
    pub fn check_credentials(&self) -> Result<()> {
        let addons = catalog(&self.input.settings)?;
        if self.features.web_identity { Ok(()) } else { check_credentials(&addons, &self.input.settings) }
    }
}

/// Like [`Spec::check_credentials`], for a cluster without web identity.
pub fn check_credentials(addons: &[Addon], settings: &Settings) -> Result<()> {
    let enabled = || addons.iter().filter(|addon| addon.enabled);
    let needs_role = enabled().filter(|addon| addon.manifest.contains("${pod_role.")).map(|addon| addon.name);
    let names: Vec<&str> = needs_role.filter(|name| !settings.enabled.contains_key(*name)).collect();
    if names.is_empty() || enabled().any(|addon| addon.name == "kube2iam") {
        return Ok(());
    }
    Err(Error::invalid(format!(
        "kube2iam is disabled and web identity is not active, so there are no AWS credentials for {}; in \
         `addons.enabled`, set `kube2iam: true`, or set each of these to `false`, or to `true` if you provide its \
         credentials",
        names.join(", ")
    )))
}

fn load(name: &'static str, metadata: &str, manifest: &'static str, settings: &Settings) -> Result<Addon> {
    let Metadata { description, default, replaced_by, mut images } =
        serde_saphyr::from_str(metadata).map_err(Error::invalid)?;
    let is_replaced = replaced_by.is_some_and(|other| settings.enabled.get(&other) == Some(&true));
    let default = match default {
        Switch::Enabled => true,
        Switch::Disabled => false,
        Switch::Aws => settings.aws,
    };
    for (key, image) in &mut images {
        if let Some(custom) = settings.images.get(key) {
            *image = syntax::image(&format!("addons.images.{key}"), custom)?.into();
        } else if let (Some(registry), Some((_, path))) = (&settings.image_registry, image.split_once('/')) {
            *image = format!("{}/{path}", syntax::registry("addons.image_registry", registry)?);
        }
    }
    let enabled = settings.enabled.get(name).copied().unwrap_or(default && !is_replaced);
    Ok(Addon { name, description, enabled, images, manifest })
}

fn check_keys<T>(field: &str, map: &BTreeMap<String, T>, known: &[&str]) -> Result<()> {
    match map.keys().find(|key| !known.contains(&key.as_str())) {
        Some(key) => {
            Err(Error::invalid(format!("{field}: unknown name {key:?}; expected one of {}", known.join(", "))))
        }
        None => Ok(()),
    }
}
