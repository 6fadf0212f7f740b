//! The values behind manifest placeholders.
//!
//! They are computed on demand, so a missing or invalid value fails only the object that uses it.

mod api;
mod aws;
mod controller_dns;
mod dns;
mod iam;
mod ingress;
mod versions;

use crate::certificate::Certificate;
use crate::error::Result;
use crate::object::is_system_namespace;
use crate::text::{base64, checksum, join};
use crate::{Addon, Features, Input, Secret, syntax, template};
use serde_json::{Value, json};
use std::collections::BTreeSet;

pub(crate) struct Values<'a> {
    pub(crate) input: &'a Input,
    pub(crate) features: &'a Features,
    pub(crate) addons: &'a [Addon],
    /// The serving certificate of the add-on that is being rendered.
    pub(crate) certificate: Option<&'a Certificate>,
}

impl Values<'_> {
    /// Returns the value of a placeholder in an add-on's manifest, such as `cluster` or `dns.address`.
    ///
    /// Fails if `name` is unknown, or if the input that it needs is missing or invalid. Values are computed on demand,
    /// so only the placeholders in use are validated.
    pub(crate) fn get(&self, name: &str) -> Result<Value> {
        let input = self.input;
        let settings = &input.settings;
        let features = self.features;

        Ok(match name.split_once('.').unwrap_or((name, "")) {
            ("cluster", "") => syntax::label("name", &input.cluster)?.into(),
            ("tag_namespace", "") => syntax::domain("tag_namespace", &input.tag_namespace)?.into(),
            ("tag_prefix", "") => aws::tag_prefix(input)?.into(),
            ("namespaces", "") => self.namespaces(),
            ("secrets", "") => input.secrets.iter().map(secret).collect::<Result<_>>()?,
            ("enabled", addon) => self.is_enabled(addon).into(),
            ("disabled", addon) => (!self.is_enabled(addon)).into(),
            ("image", key) => {
                let image = self.addons.iter().find_map(|addon| addon.images.get(key));
                let image = image.ok_or_else(|| template::unknown_placeholder_error(name))?;
                template::interpolate(image, &|name| self.get(name))?
            }
            ("facts", key) => aws::fact(input, key)?,
            // The value of kube2iam's Pod annotation. Web identity needs none.
            ("pod_role", addon) if self.is_enabled("kube2iam") && !features.web_identity => {
                iam::pod_role(input, addon)?.into()
            }
            ("pod_role", _) => Value::Null,
            ("role_arn", addon) => iam::pod_role(input, addon)?.into(),
            ("web_identity", "") => features.web_identity.into(),
            ("web_identity", "file") => iam::token_file().into(),
            ("web_identity", "mount") => iam::token_mount(),
            ("web_identity", "volume") => iam::token_volume(),
            ("affinity", "workers") => worker_affinity(),
            ("api", "host") => api::host(input)?.into(),
            ("api", "host_aliases") => api::host_aliases(input)?,
            ("api", "port") => input.api_port.to_string().into(),
            ("autoscaler", "tags") => aws::agent_tags(input)?.into(),
            ("autoscaler", "version") => versions::autoscaler(input)?.into(),
            ("aws", "partition") => aws::partition(input)?.into(),
            ("aws", "region") => aws::region(input)?.into(),
            ("balancers", "tags") => aws::tag_pairs(input, features, "load-balancer")?.into(),
            ("balancers", key) => aws::load_balancer_fact(features, key)?.into(),
            ("cni", "external_snat") => (!features.public_pod_subnets).to_string().into(),
            ("cni", "registry") => aws::cni_registry(input)?.into(),
            ("cni", "tags") => aws::eni_tags(input, features)?.into(),
            ("cni", "zones") => aws::zones(input)?,
            ("cross_cluster", "namespaces") => self.workload_namespaces(),
            ("cross_cluster", "role") => json!(settings.cross_cluster_role),
            ("datadog", "site") => syntax::domain("addons.datadog_site", &settings.datadog_site)?.into(),
            ("dns", "address") => dns::address(input)?.into(),
            ("dns", "controller_reverse") => controller_dns::reverse(input)?.into(),
            ("dns", "controller_zones") => controller_dns::zones(input)?.into(),
            ("dns", "label") => if self.is_enabled("kube-dns") { "kube-dns" } else { "coredns" }.into(),
            ("dns", "peers") => dns::peers(input)?.into(),
            ("dns", "upstreams") => dns::upstreams(input)?.into(),
            ("dns", "zones") => dns::zones(input)?.into(),
            ("ebs", "is_default_class") => (!self.is_enabled("ebs-retain")).to_string().into(),
            ("ebs", "snapshots") => settings.ebs_snapshots.into(),
            ("ebs", "tags") => aws::tag_pairs(input, features, "volume")?.into(),
            ("iam", "bindings") => iam::bindings(input),
            ("iam", "map_roles") => iam::map_roles(input)?.into(),
            ("iam", "system_roles") => {
                iam::system_roles(input, |addon| !features.web_identity && self.is_enabled(addon)).into()
            }
            ("ingress", "all_namespaces") => features.ingress_namespaces.is_empty().into(),
            ("ingress", "hostname") => ingress::hostname(features)?.into(),
            ("ingress", "metrics_address") => format!(":{}", ingress::metrics_port(features)?).into(),
            ("ingress", "metrics_port") => ingress::metrics_port(features)?.into(),
            ("ingress", "namespace_list") => join(&ingress::namespaces(features)?, ",").into(),
            ("ingress", "namespaces") => json!(ingress::namespaces(features)?),
            ("ingress", "ping_namespace") => ingress::PING_NAMESPACE.into(),
            ("ingress", "trusted_cidrs") => join(&input.facts.trusted_cidrs, ",").into(),
            ("kubernetes", "version") => versions::kubernetes(input)?.into(),
            ("security", "restricted") => json!({
                "allowPrivilegeEscalation": false,
                "readOnlyRootFilesystem": true,
                "capabilities": {"drop": ["ALL"]},
                "seccompProfile": {"type": "RuntimeDefault"},
            }),
            ("termination", "checksum") => self.webhook().as_ref().map(checksum).into(),
            ("termination", "webhook") => self.webhook().into(),
            ("tls", "certificate") => self.certificate.map(|pair| base64(&pair.pem)).into(),
            ("tls", "key") => self.certificate.map(|pair| base64(&pair.key_pem)).into(),
            ("tls", "missing") => self.certificate.is_none().then_some(true).into(),
            _ => return Err(template::unknown_placeholder_error(name)),
        })
    }

    pub(crate) fn is_enabled(&self, name: &str) -> bool {
        self.addons.iter().any(|addon| addon.name == name && addon.enabled)
    }

    fn namespaces(&self) -> Value {
        let roles = &self.input.settings.pod_iam_roles;
        let names: BTreeSet<&String> = self.input.namespaces.iter().chain(roles.keys()).collect();
        let item = |name: &String| {
            let allowed = roles.get(name).map(|roles| json!(roles).to_string());
            json!({"name": name, "annotations": allowed.map(|list| json!({"iam.amazonaws.com/allowed-roles": list}))})
        };
        // The kube2iam add-on annotates kube-system.
        names.into_iter().filter(|name| *name != "kube-system").map(item).collect()
    }

    fn workload_namespaces(&self) -> Value {
        let names =
            self.input.namespaces.iter().filter(|name| self.is_enabled("namespaces") && !is_system_namespace(name));
        json!(names.collect::<BTreeSet<_>>())
    }

    fn webhook(&self) -> Option<Value> {
        let url = self.input.termination_webhook_url.as_ref().filter(|url| !url.is_empty())?;
        let mut data = json!({"WEBHOOK_URL": base64(url)});
        if let Some(template) = &self.input.termination_webhook_template {
            data["WEBHOOK_TEMPLATE"] = base64(template).into();
        }
        Some(data)
    }
}

/// For a workload that tolerates every taint, but must not run on controllers.
fn worker_affinity() -> Value {
    let labels = ["node-role.kubernetes.io/control-plane", crate::EARLY_CONTROLLER_LABEL];
    let is_worker = labels.map(|key| json!({"key": key, "operator": "DoesNotExist"}));
    let selector = json!({"nodeSelectorTerms": [{"matchExpressions": is_worker}]});
    json!({"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": selector}})
}

fn secret(secret: &Secret) -> Result<Value> {
    let Secret { name, namespace, data, labels, annotations } = secret;
    for key in data.keys() {
        let is_valid = !key.is_empty() && key.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c));
        syntax::require(is_valid, &format!("{namespace}/{name}"), key, "a valid key (letters, digits, -, . and _)")?;
    }
    let data: Value = data.iter().map(|(key, value)| (key, base64(value))).collect();
    let [data, labels, annotations] =
        [data, json!(labels), json!(annotations)].map(|map| Some(map).filter(template::is_set));
    Ok(json!({"name": name, "namespace": namespace, "data": data, "labels": labels, "annotations": annotations}))
}
