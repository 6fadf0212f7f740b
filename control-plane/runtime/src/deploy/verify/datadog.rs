//! Checks that Datadog's cluster agent serves, and that a Pod reaches the agent on its own Node.
//!
//! It sends nothing to Datadog, so it cannot tell whether the keys are valid.

use super::api::{items, one_line, text};
use super::failure;
use super::responses::Response;
use super::sandbox::Sandbox;
use crate::deploy::doctor::Skipped;
use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use serde_json::Value;

const DEPLOYMENT: &str = "/apis/apps/v1/namespaces/kube-system/deployments/datadog-cluster-agent";
const SECRET: &str = "/api/v1/namespaces/kube-system/secrets/datadog";
const API_SERVICE: &str = "/apis/apiregistration.k8s.io/v1/apiservices/v1beta1.external.metrics.k8s.io";
const SECRET_KEYS: [&str; 3] = ["api-key", "app-key", "token"];
const TRACE_PORT: u16 = 8126;
const CLUSTER_AGENT_HINT: &str = "run `kubectl logs -n kube-system deployment/datadog-cluster-agent`";

/// The cluster agent's objects. A missing one is `null`.
struct ClusterAgent {
    deployment: Value,
    secret: Value,
    api_service: Value,
}

pub(super) async fn check(sandbox: &Sandbox<'_>) -> Result<()> {
    ensure!(!sandbox.kube.get(DEPLOYMENT).await?.is_null(), Skipped("the `datadog` add-on is not installed"));

    while let Err(obstacle) = judge_cluster_agent(&observe_cluster_agent(sandbox).await?) {
        sandbox.wait(obstacle).await?;
    }
    try_join_all((0..sandbox.nodes()?.len()).map(|node| check_host_agent(sandbox, node))).await.map(drop)
}

async fn observe_cluster_agent(sandbox: &Sandbox<'_>) -> Result<ClusterAgent> {
    Ok(ClusterAgent {
        deployment: sandbox.kube.get(DEPLOYMENT).await?,
        secret: sandbox.kube.get(SECRET).await?,
        api_service: sandbox.kube.get(API_SERVICE).await?,
    })
}

fn judge_cluster_agent(ClusterAgent { deployment, secret, api_service }: &ClusterAgent) -> Result<()> {
    if let Some(key) = SECRET_KEYS.into_iter().find(|key| text(&secret["data"][key]).is_empty()) {
        let hint = "run `journalctl --unit configure-datadog` on a controller";
        return Err(failure(format!("Secret kube-system/datadog has no {key}"), hint));
    }
    if deployment["status"]["readyReplicas"].as_u64().unwrap_or_default() == 0 {
        return Err(failure("the cluster agent is not ready", CLUSTER_AGENT_HINT));
    }

    let available = items(&api_service["status"]["conditions"]).iter().find(|one| one["type"] == "Available");
    if available.is_none_or(|condition| condition["status"] != "True") {
        let cause = available.map_or("its APIService has no status", |condition| text(&condition["message"]));
        let message = format!("the cluster agent does not serve external metrics: {}", one_line(cause));
        return Err(failure(message, CLUSTER_AGENT_HINT));
    }
    Ok(())
}

async fn check_host_agent(sandbox: &Sandbox<'_>, index: usize) -> Result<()> {
    let name = &sandbox.nodes()?[index];
    let node = sandbox.kube.get(&format!("/api/v1/nodes/{name}")).await?;
    let internal = items(&node["status"]["addresses"]).iter().find(|address| address["type"] == "InternalIP");
    let internal = internal.ok_or_else(|| failure(format!("Node {name} has no address"), "run `kubectl get nodes`"))?;

    let url = format!("http://{}:{TRACE_PORT}/info", text(&internal["address"]));
    let probe = sandbox.probe(&format!("datadog-{index}"), index, &["report", "get", &url])?;
    sandbox.judge_responses(&probe, &host_hint(name), |responses| judge_host_agent(responses, name)).await
}

/// The trace agent starts only with an API key. Its `/info` begins with its version and its endpoints.
fn judge_host_agent([info]: &[Response; 1], node: &str) -> Result<()> {
    if info.has(200, "\"version\"") && info.has(200, "\"endpoints\"") {
        return Ok(());
    }
    Err(failure(format!("port {TRACE_PORT} of {node} is not the Datadog agent: {info}"), &host_hint(node)))
}

fn host_hint(node: &str) -> String {
    format!("run `journalctl --unit configure-datadog` and `datadog-agent status` on {node}")
}

#[cfg(test)]
mod tests {
    use super::super::tests::assert_verdict;
    use super::*;
    use serde_json::json;

    #[test]
    fn the_cluster_agent_needs_its_keys_a_ready_pod_and_an_available_api() {
        type Fault = fn(&mut ClusterAgent);
        let cases: [(Fault, Option<&str>); 6] = [
            (|_| (), None),
            (|agent| agent.secret = Value::Null, Some("has no api-key")),
            (|agent| agent.secret["data"]["app-key"] = "".into(), Some("has no app-key")),
            (|agent| agent.deployment["status"] = json!({}), Some("not ready")),
            (|agent| agent.api_service = Value::Null, Some("has no status")),
            (|agent| agent.api_service["status"]["conditions"][0]["status"] = "False".into(), Some("the cause")),
        ];

        for (fault, expected) in cases {
            let available = json!({"type": "Available", "status": "True", "message": "the cause"});
            let mut agent = ClusterAgent {
                deployment: json!({"status": {"readyReplicas": 1}}),
                secret: json!({"data": {"api-key": "YQ==", "app-key": "YQ==", "token": "YQ=="}}),
                api_service: json!({"status": {"conditions": [available]}}),
            };
            fault(&mut agent);

            assert_verdict(judge_cluster_agent(&agent), expected);
        }
    }

    #[test]
    fn only_the_trace_agents_own_answer_counts() {
        for (status, body, expected) in [
            (200, r#"{ "version": "7.81.1", "git_commit": "abc", "endpoints": [ "/v0.3/traces","#, None),
            (200, r#"{"version": "1"}"#, Some("port 8126 of w1")),
            (404, "404 page not found", Some("HTTP status 404")),
        ] {
            assert_verdict(judge_host_agent(&[Response::new(status, body)], "w1"), expected);
        }
    }
}
