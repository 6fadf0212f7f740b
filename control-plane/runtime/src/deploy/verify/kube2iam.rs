//! Checks that kube2iam answers a Pod's metadata requests, enforces the namespace's roles, and reaches STS.
//!
//! No role trusts a temporary namespace, so the Pods name roles that do not exist, and no credentials are issued. A
//! refusal by STS still shows that kube2iam could sign the request with the instance's role.

use super::api::text;
use super::failure;
use super::responses::Response;
use super::runs::NAMESPACES;
use super::sandbox::Sandbox;
use crate::deploy::doctor::Skipped;
use anyhow::{Result, ensure};
use serde_json::{Value, json};

const DAEMON_SET: &str = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube2iam";
const PODS: &str = "/api/v1/namespaces/kube-system/pods?labelSelector=k8s-app=kube2iam";
const TOKEN_URL: &str = "http://169.254.169.254/latest/api/token";
const ROLES_URL: &str = "http://169.254.169.254/latest/meta-data/iam/security-credentials/";
const HINT: &str = "run `kubectl logs -n kube-system -l k8s-app=kube2iam --prefix`";

pub(super) async fn check(sandbox: &Sandbox<'_>) -> Result<()> {
    ensure!(!sandbox.kube.get(DAEMON_SET).await?.is_null(), Skipped("the `kube2iam` add-on is not installed"));

    // With web identity, it does not run on controllers.
    let daemons = sandbox.kube.list(PODS).await?;
    let has_daemon = |node: &String| daemons.iter().any(|pod| text(&pod["spec"]["nodeName"]) == node);
    let node = sandbox.nodes()?.iter().position(has_daemon);
    let node = node.ok_or(Skipped("kube2iam runs on none of the chosen Nodes; pass a worker to --node"))?;

    let [allowed, forbidden] = ["allowed", "forbidden"].map(|name| format!("{}-{name}", sandbox.namespace));
    let annotations = json!({"iam.amazonaws.com/allowed-roles": json!([allowed]).to_string()});
    let namespace = format!("{NAMESPACES}/{}", sandbox.namespace);
    sandbox.kube.patch(&namespace, &json!({"metadata": {"annotations": annotations}})).await?;

    let credentials_url = format!("{ROLES_URL}{allowed}");
    let call = ["report", "imds-token", TOKEN_URL, "get", ROLES_URL, "get", &credentials_url];
    let probe = with_role(sandbox.probe("kube2iam-allowed", node, &call)?, &allowed);
    sandbox.judge_responses(&probe, HINT, |responses| judge_allowed(responses, &allowed)).await?;

    let probe = with_role(sandbox.probe("kube2iam-forbidden", node, &["report", "get", ROLES_URL])?, &forbidden);
    sandbox.judge_responses(&probe, HINT, judge_forbidden).await
}

fn with_role(mut pod: Value, role: &str) -> Value {
    pod["metadata"]["annotations"] = json!({"iam.amazonaws.com/role": role});
    pod
}

fn judge_allowed([token, roles, credentials]: &[Response; 3], role: &str) -> Result<()> {
    if token.status != 200 {
        return Err(failure(format!("a Pod's request for an IMDSv2 token got HTTP status {}", token.status), HINT));
    }
    if *roles != Response::new(200, role) {
        return Err(failure(format!("a Pod with role {role} asked for its role, and got {roles}"), HINT));
    }

    // Only a response with credentials is a secret, and it has status 200.
    if credentials.status == 200 {
        return Err(failure(format!("a Pod got credentials for role {role}, which should not exist"), HINT));
    }
    if !credentials.has(500, "AccessDenied") {
        let hint = format!("check that the Node reaches STS, and {HINT}");
        return Err(failure(format!("kube2iam got no answer from STS: {credentials}"), &hint));
    }
    Ok(())
}

fn judge_forbidden([roles]: &[Response; 1]) -> Result<()> {
    if roles.has(404, "not valid for namespace") {
        return Ok(());
    }
    let message = format!("kube2iam did not refuse a role that the Pod's namespace does not allow: {roles}");
    Err(failure(message, "check that the DaemonSet kube2iam has `--namespace-restrictions=true`"))
}

#[cfg(test)]
mod tests {
    use super::super::tests::assert_verdict;
    use super::*;

    #[test]
    fn a_pod_must_get_a_token_its_own_role_and_an_answer_of_sts() {
        let denied = (500, "operation error STS: AssumeRole, api error AccessDenied: User is not authorized");
        for (token, roles, credentials, expected) in [
            (200, (200, "own"), denied, None),
            (403, (200, "own"), denied, Some("IMDSv2 token got HTTP status 403")),
            (200, (200, "worker"), denied, Some("\"worker\"")),
            (200, (401, ""), denied, Some("HTTP status 401")),
            (200, (200, "own"), (500, "no EC2 IMDS role found"), Some("no EC2 IMDS role found")),
            (200, (200, "own"), (200, "SecretAccessKey"), Some("should not exist")),
        ] {
            let responses = [(token, ""), roles, credentials].map(|(status, body)| Response::new(status, body));
            assert_verdict(judge_allowed(&responses, "own"), expected);
        }
    }

    #[test]
    fn only_a_refusal_for_the_namespace_counts() {
        for (status, body, expected) in [
            (404, "role requested a not valid for namespace of pod at 10.0.0.1 with namespace b", None),
            (404, "pod with specificed IP not found", Some("IP not found")),
            (200, "forbidden", Some("HTTP status 200")),
        ] {
            assert_verdict(judge_forbidden(&[Response::new(status, body)]), expected);
        }
    }
}
