//! Finds the Pods that the Pod identity webhook should have given a token, but did not.

use super::{kube_client, pods};
use k8s_openapi::api::core::v1::{Pod, PodSpec, ServiceAccount};
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _, Result};
use std::collections::BTreeSet;

/// The name of the webhook's add-on, Deployment and configuration.
pub(crate) const WEBHOOK: &str = "pod-identity-webhook";
const ROLE_ANNOTATION: &str = "eks.amazonaws.com/role-arn";
const SKIP_LABEL: &str = "eks.amazonaws.com/skip-pod-identity-webhook";
const TOKEN_VOLUME: &str = "aws-iam-token";
const TOKEN_VARIABLE: &str = "AWS_WEB_IDENTITY_TOKEN_FILE";

/// The namespace and name of each service account that has an IAM role.
pub(crate) struct RoleAccounts(BTreeSet<(String, String)>);

impl RoleAccounts {
    pub(crate) async fn list(client: &Client) -> Result<Self> {
        let with_role = |account: ServiceAccount| {
            let has_role = account.annotations().get(ROLE_ANNOTATION).is_some_and(|arn| !arn.is_empty());
            has_role.then(|| (account.namespace().unwrap_or_default(), account.name_any()))
        };

        let accounts = kube_client::list_paged(&Api::all(client.clone()), ListParams::default(), with_role).await?;
        Ok(Self(accounts.into_iter().collect()))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether a Pod runs as one of these accounts.
    fn covers(&self, namespace: &str, spec: &PodSpec) -> bool {
        let name = spec.service_account_name.as_deref().unwrap_or("default");
        self.0.contains(&(namespace.to_owned(), name.to_owned()))
    }

    pub(crate) async fn pods_without_token(&self, client: &Client) -> Result<Vec<Pod>> {
        let select = |pod: Pod| self.lacks_token(&pod).then_some(pod);
        kube_client::list_paged(&Api::all(client.clone()), ListParams::default(), select).await
    }

    fn lacks_token(&self, pod: &Pod) -> bool {
        let Some(spec) = &pod.spec else { return false };

        let has_role = self.covers(&pod.namespace().unwrap_or_default(), spec);
        let has_opted_out = pod.labels().contains_key(SKIP_LABEL);
        let is_ending = pod.metadata.deletion_timestamp.is_some() || matches!(pods::phase(pod), "Succeeded" | "Failed");
        if !has_role || has_opted_out || is_ending {
            return false;
        }

        let mut variables = spec.containers.iter().flat_map(|container| container.env.iter().flatten());
        let has_own_token = variables.any(|variable| variable.name == TOKEN_VARIABLE);
        let was_injected = spec.volumes.iter().flatten().any(|volume| volume.name == TOKEN_VOLUME);
        !has_own_token && !was_injected
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_a_live_pod_with_a_role_and_no_token_lacks_one() {
        let accounts = RoleAccounts([("shop".into(), "db".into())].into());

        for (section, field, value, expected) in [
            ("status", "phase", json!("Running"), true),
            ("status", "phase", json!("Pending"), true),
            ("status", "phase", json!("Succeeded"), false),
            ("metadata", "namespace", json!("other"), false),
            ("metadata", "labels", json!({SKIP_LABEL: ""}), false),
            ("metadata", "deletionTimestamp", json!("2026-01-01T00:00:00Z"), false),
            ("spec", "serviceAccountName", json!("web"), false),
            ("spec", "volumes", json!([{"name": "data"}]), true),
            ("spec", "volumes", json!([{"name": TOKEN_VOLUME}]), false),
            ("spec", "containers", json!([{"name": "db", "env": [{"name": TOKEN_VARIABLE}]}]), false),
        ] {
            let mut pod = json!({"metadata": {"namespace": "shop"}, "spec": {"serviceAccountName": "db"}});
            pod[section][field] = value;

            assert_eq!(accounts.lacks_token(&serde_json::from_value(pod.clone()).unwrap()), expected, "{pod}");
        }
    }
}
