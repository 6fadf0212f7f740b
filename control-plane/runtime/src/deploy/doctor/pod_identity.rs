//! Checks that the Pods whose service account has an IAM role also have a web identity token.

use super::check::{Skipped, require};
use crate::support::web_identity::{RoleAccounts, WEBHOOK};
use anyhow::{Result, ensure};
use k8s_openapi::api::admissionregistration::v1::MutatingWebhookConfiguration;
use k8s_openapi::api::core::v1::Pod;
use kube::{Api, Client, ResourceExt as _};

pub(super) async fn check(client: &Client) -> Result<()> {
    let webhook = Api::<MutatingWebhookConfiguration>::all(client.clone()).get_opt(WEBHOOK).await?;
    ensure!(webhook.is_some(), Skipped("the Pod identity webhook is not installed"));

    let accounts = RoleAccounts::list(client).await?;
    report(&accounts.pods_without_token(client).await?)
}

fn report(without_token: &[Pod]) -> Result<()> {
    let Some(first) = without_token.first() else { return Ok(()) };
    let namespace = |pod: &Pod| pod.namespace().unwrap_or_default();

    let names: Vec<String> = without_token.iter().map(|pod| format!("{}/{}", namespace(pod), pod.name_any())).collect();
    let message = format!("Pods without credentials for their service account's IAM role: {}", names.join(", "));
    let hint = format!(
        "once `control-plane addons status` shows {WEBHOOK} as ready, recreate each: `kubectl delete pod -n {} {}`",
        namespace(first),
        first.name_any()
    );
    require(names.is_empty(), message, &hint)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::deploy::doctor::Check;
    use serde_json::json;

    #[test]
    fn every_pod_without_a_token_is_listed() {
        let pod =
            |name: &str| serde_json::from_value(json!({"metadata": {"namespace": "shop", "name": name}})).unwrap();
        let check = json!(Check::new("pod-identity", report(&[pod("db-0"), pod("db-1")])));

        assert_eq!(check["outcome"], "fail");
        assert!(check["message"].as_str().unwrap().contains("shop/db-0, shop/db-1"), "{check}");
        assert!(check["hint"].as_str().unwrap().contains("kubectl delete pod -n shop db-0"), "{check}");
        assert!(report(&[]).is_ok());
    }
}
