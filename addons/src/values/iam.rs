//! IAM role mappings: who may authenticate to the cluster, and which roles Pods may assume.

use super::aws::missing_fact_error;
use crate::error::Result;
use crate::{Error, Input, syntax};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The name and mount path that the Pod identity webhook uses, so that it never adds a second token.
const TOKEN_VOLUME: &str = "aws-iam-token";
const TOKEN_DIRECTORY: &str = "/var/run/secrets/eks.amazonaws.com/serviceaccount";

/// Renders the `mapRoles` YAML of the `aws-auth` `ConfigMap`, which maps IAM roles to Kubernetes users and groups.
///
/// Fails if the workers' bootstrap role is missing, or if a role's ARN or name is malformed or repeated.
pub(super) fn map_roles(input: &Input) -> Result<String> {
    let facts = &input.facts;
    let mut mappings = Vec::new();
    let mut mapped_arns = BTreeSet::new();
    let mut add_mapping = |field: &str, arn: &str, prefix: &str, groups: &[&str]| {
        let arn = without_path(syntax::role_arn(field, arn)?);
        if !mapped_arns.insert(arn.to_lowercase()) {
            return Err(Error::invalid(format!("{field}: role {arn} is mapped twice")));
        }
        mappings.push(json!({"rolearn": arn, "username": format!("{prefix}{{{{SessionName}}}}"), "groups": groups}));
        Ok(())
    };

    let bootstrap = facts.bootstrap_role_arn.as_ref().ok_or_else(|| missing_fact_error("bootstrap_role_arn"))?;
    add_mapping("bootstrap_role_arn", bootstrap, "system:node:", &["system:bootstrappers", "system:nodes"])?;
    if let Some(arn) = &facts.sso_admin_role_arn {
        add_mapping("sso_admin_role_arn", arn, "sso-admin-", &["system:masters"])?;
    }
    if let Some(arn) = &facts.admin_role_arn {
        add_mapping("admin_role_arn", arn, "iam-admin-", &["system:masters"])?;
    }

    let field = "addons.iam_roles";
    let mut names = BTreeSet::new();
    for role in &input.settings.iam_roles {
        let name = syntax::label(field, &role.name)?;
        // Two roles with one name would share a group, and so each other's permissions.
        syntax::require(names.insert(name), field, name, "unique")?;
        add_mapping(field, &role.arn, &format!("iam-{name}-"), &[&format!("iam:{name}")])?;
    }

    serde_saphyr::to_string(&mappings).map_err(Error::invalid)
}

/// STS reports an assumed role without its path, so a mapping with a path would never match.
fn without_path(arn: &str) -> String {
    match (arn.split_once('/'), arn.rsplit_once('/')) {
        (Some((prefix, _)), Some((_, name))) => format!("{prefix}/{name}"),
        _ => arn.into(),
    }
}

pub(super) fn bindings(input: &Input) -> Value {
    let bindings = input.settings.iam_roles.iter().flat_map(|role| {
        let binding = |kind: &str, namespace: Option<&String>| {
            json!({"kind": kind, "namespace": namespace, "group": format!("iam:{}", role.name), "role": role.cluster_role})
        };
        match &role.namespaces {
            None => vec![binding("ClusterRoleBinding", None)],
            Some(names) => names.iter().map(|name| binding("RoleBinding", Some(name))).collect(),
        }
    });
    bindings.collect()
}

pub(super) fn pod_role<'a>(input: &'a Input, addon: &str) -> Result<&'a str> {
    let field = format!("addon_role_arns.{addon}");
    syntax::role_arn(&field, input.facts.addon_role_arns.get(addon).ok_or_else(|| missing_fact_error(&field))?)
}

pub(super) fn token_file() -> String {
    format!("{TOKEN_DIRECTORY}/token")
}

pub(super) fn token_mount() -> Value {
    json!({"name": TOKEN_VOLUME, "mountPath": TOKEN_DIRECTORY, "readOnly": true})
}

/// The kubelet renews the token after 80% of its lifetime, so it outlasts an API outage of almost five hours.
pub(super) fn token_volume() -> Value {
    let token = json!({"audience": "sts.amazonaws.com", "expirationSeconds": 24 * 3600, "path": "token"});
    json!({"name": TOKEN_VOLUME, "projected": {"sources": [{"serviceAccountToken": token}]}})
}

/// The roles that Pods in `kube-system` may assume through kube2iam, as a JSON list.
pub(super) fn system_roles(input: &Input, uses_kube2iam: impl Fn(&str) -> bool) -> String {
    let addons = input.facts.addon_role_arns.iter().filter(|(addon, _)| uses_kube2iam(addon));
    let extra = input.settings.pod_iam_roles.get("kube-system").into_iter().flatten();
    json!(addons.map(|(_, arn)| arn).chain(extra).collect::<BTreeSet<_>>()).to_string()
}
