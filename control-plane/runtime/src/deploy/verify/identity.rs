//! Checks that a Pod gets a web identity token, and that STS accepts the cluster's tokens.
//!
//! No role trusts a temporary namespace, so the second part uses the add-ons' service accounts and roles.

use super::api::text;
use super::failure;
use super::sandbox::Sandbox;
use crate::deploy::deployed::Deployed;
use crate::deploy::doctor::Skipped;
use anyhow::{Result, ensure};
use control_plane_aws::ErrorKind;
use control_plane_stack::IssuerPhase;
use serde_json::json;

const NAME: &str = "identity";
/// The add-ons that have a role, with their service accounts in `kube-system`.
const ADDONS: [(&str, &str); 3] = [
    ("cluster-autoscaler", "cluster-autoscaler"),
    ("ebs-csi", "ebs-csi-controller"),
    ("node-termination-handler", "aws-node-termination-handler"),
];
/// The shortest lifetime that Kubernetes allows.
const TOKEN_SECONDS: u32 = 600;

pub(super) async fn check(sandbox: &Sandbox<'_>) -> Result<()> {
    let Deployed { target, outputs, features, .. } = sandbox.deployed;
    ensure!(target.cluster.workload_identity, Skipped("`workload_identity` is off"));
    let is_active = features.issuer_phase == Some(IssuerPhase::Active);
    ensure!(is_active, Skipped("`workload_identity` is not active yet; `control-plane up` prints the next step"));

    let mut has_asked_sts = false;
    for (addon, account) in ADDONS {
        let path = format!("/api/v1/namespaces/kube-system/serviceaccounts/{account}");
        let is_installed = !sandbox.kube.get(&path).await?.is_null();
        if is_installed && let Some(role) = outputs.addon_role_arns.get(addon) {
            exchange_token(sandbox, &path, role).await?;
            has_asked_sts = true;
        }
    }

    check_injection(sandbox).await?;
    ensure!(has_asked_sts, Skipped("a Pod got its token, but no installed add-on has a role to try at STS"));
    Ok(())
}

async fn exchange_token(sandbox: &Sandbox<'_>, account_path: &str, role: &str) -> Result<()> {
    let Deployed { target, features, .. } = sandbox.deployed;
    let request = json!({
        "apiVersion": "authentication.k8s.io/v1",
        "kind": "TokenRequest",
        "spec": {"audiences": ["sts.amazonaws.com"], "expirationSeconds": TOKEN_SECONDS},
    });
    let response = sandbox.kube.create(&format!("{account_path}/token"), &request).await?;

    let exchange = target.aws.check_web_identity(role, sandbox.namespace, text(&response["status"]["token"]));
    let Err(error) = Box::pin(exchange).await else { return Ok(()) };
    if error.is_transient() {
        return Err(error.into());
    }

    let hint = if error.kind == ErrorKind::Denied {
        let name = role.rsplit('/').next().unwrap_or(role);
        format!("check the role's trust policy: `aws iam get-role --role-name {name}`")
    } else {
        let issuer = features.issuer_url.as_deref().unwrap_or_default();
        format!("check that {issuer}/.well-known/openid-configuration is public; `control-plane up` publishes the keys")
    };
    Err(failure(format!("STS refused a token for role {role}: {}: {}", error.code, error.message), &hint))
}

async fn check_injection(sandbox: &Sandbox<'_>) -> Result<()> {
    // The webhook does not look the role up, so it need not exist.
    let role = format!("arn:aws:iam::{}:role/{}", sandbox.deployed.target.account, sandbox.namespace);
    let account = json!({"metadata": {"name": NAME, "annotations": {"eks.amazonaws.com/role-arn": role}}});
    sandbox.kube.create(&sandbox.core("serviceaccounts"), &account).await?;

    let mut probe = sandbox.probe(NAME, 0, &["identity", &role])?;
    probe["spec"]["serviceAccountName"] = NAME.into();
    sandbox.run(&probe, "check `pod-identity-webhook` with `control-plane addons status`").await
}
