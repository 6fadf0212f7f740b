//! Publishes a cluster's public outputs in Parameter Store, for tools that deploy workers.

use crate::deploy::deployed::Target;
use anyhow::Result;
use control_plane_stack::Outputs;

/// Outlives the stack, because it tells the next `up` which version wrote the backups.
const VERSION: &str = "kubernetes_version";

fn path(target: &Target) -> String {
    format!("{}/outputs", target.names.secrets_path())
}

/// Returns the names and values of the parameters that are missing or out of date.
pub(crate) async fn unpublished(target: &Target, outputs: &Outputs) -> Result<Vec<(String, String)>> {
    let published = target.aws.parameters(&path(target)).await?;
    let values = [
        ("endpoint", &outputs.endpoint),
        ("service_cidr", &outputs.service_cidr),
        ("coredns_clusterip", &outputs.coredns_clusterip),
        ("cluster_domain", &outputs.cluster_domain),
        ("bootstrap_role_arn", &outputs.bootstrap_role_arn),
        (VERSION, &outputs.kubernetes_version),
    ];
    let desired = values.map(|(name, value)| (format!("{}/{name}", path(target)), value.clone()));
    Ok(desired.into_iter().filter(|(name, value)| published.get(name) != Some(value)).collect())
}

/// Returns the names of the parameters that are deleted with the stack.
pub(crate) async fn disposable(target: &Target) -> Result<Vec<String>> {
    Ok(target.aws.parameters(&path(target)).await?.into_keys().filter(|name| !name.ends_with(VERSION)).collect())
}

/// Returns the Kubernetes version that was last deployed.
pub(crate) async fn last_version(target: &Target) -> Result<Option<String>> {
    Ok(target.aws.parameter(&format!("{}/{VERSION}", path(target))).await?)
}
