//! Waits until the add-ons have live Pods, after etcd has started from a backup.
//!
//! The restored statuses describe machines that may no longer exist. A Pod therefore counts only if its kubelet has
//! renewed its Lease during the wait.

use crate::code::Code;
use crate::deploy::deployed::Admin;
use crate::support::kube_client;
use crate::support::progress::Progress;
use addons::ADDON_LABEL;
use anyhow::{Result, anyhow};
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment};
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_secs(3);
/// How long to wait for one more Pod. It covers an image pull, or the replacement of a terminated Node's Pods.
const STALL_TIMEOUT: Duration = Duration::from_mins(3);

/// The resource version of each kubelet's Lease, by Node name.
type Leases = BTreeMap<String, Option<String>>;

#[derive(Default)]
struct Observed {
    workloads: Vec<Value>,
    pods: Vec<Value>,
    leases: Leases,
}

#[derive(Default)]
struct Readiness {
    live_pods: u64,
    /// Each workload that is not ready, with the reason.
    pending: Vec<String>,
}

/// Waits for every add-on's Deployments and `DaemonSets`. Returns a warning about those that stay unready.
pub async fn wait(admin: &Admin, timeout: Duration) -> Option<String> {
    let mut progress = Progress::start();
    let mut first_leases = None;
    let mut most_pods = 0;
    let mut advanced_at = Duration::ZERO;
    loop {
        let Readiness { live_pods, pending } = match Box::pin(observe(admin)).await {
            Ok(observed) => readiness(&observed, first_leases.get_or_insert_with(|| observed.leases.clone())),
            Err(error) => Readiness { live_pods: 0, pending: vec![format!("cannot read their state: {error:#}")] },
        };
        if pending.is_empty() {
            return None;
        }

        let elapsed = progress.elapsed();
        if live_pods > most_pods {
            most_pods = live_pods;
            advanced_at = elapsed;
        }

        let has_stalled = elapsed >= advanced_at + STALL_TIMEOUT;
        if has_stalled || elapsed >= timeout {
            let seconds = elapsed.as_secs();
            let pending = pending.join("; ");
            return Some(format!(
                "warning: {}: add-ons are not ready after {seconds}s: {pending}. Next: control-plane addons status",
                Code::AddonsStarting
            ));
        }

        progress.report_each(Code::AddonsStarting, "waiting for the add-ons", &pending);
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn observe(admin: &Admin) -> Result<Observed> {
    list(admin.client().await?).await.map_err(|error| anyhow!(kube_client::describe(&error)))
}

async fn list(client: Client) -> kube::Result<Observed> {
    let all = ListParams::default();
    let managed = ListParams::default().labels(ADDON_LABEL);
    let mut observed = Observed::default();

    let leases = Api::<Lease>::namespaced(client.clone(), "kube-node-lease").list(&all).await?;
    observed.leases = leases.iter().map(|lease| (lease.name_any(), lease.resource_version())).collect();

    let deployments = Api::<Deployment>::all(client.clone()).list(&managed).await?;
    let daemon_sets = Api::<DaemonSet>::all(client.clone()).list(&managed).await?;
    observed.workloads.extend(deployments.iter().map(|one| json!(one)));
    observed.workloads.extend(daemon_sets.iter().map(|one| json!(one)));

    let namespaces: BTreeSet<&str> = observed.workloads.iter().map(|one| text(&one["metadata"]["namespace"])).collect();
    for namespace in namespaces {
        let pods = Api::<Pod>::namespaced(client.clone(), namespace).list(&all).await?;
        observed.pods.extend(pods.iter().map(|one| json!(one)));
    }
    Ok(observed)
}

fn readiness(observed: &Observed, first_leases: &Leases) -> Readiness {
    let has_live_kubelet = |pod: &Value| {
        let node = text(&pod["spec"]["nodeName"]);
        observed.leases.get(node).is_some_and(|lease| first_leases.get(node) != Some(lease))
    };
    let live_pods: Vec<&Value> = observed.pods.iter().filter(|pod| is_ready(pod) && has_live_kubelet(pod)).collect();

    let mut readiness = Readiness::default();
    for workload in &observed.workloads {
        let live = live_pods.iter().filter(|pod| selects(workload, pod)).count() as u64;
        readiness.live_pods += live;

        let name = text(&workload["metadata"]["name"]);
        let desired = desired_pods(workload);
        if live < desired {
            readiness.pending.push(format!("{name}: {live}/{desired} Pods ready"));
        } else if let Some(reason) = addons::waiting_for(workload) {
            readiness.pending.push(format!("{name}: {reason}"));
        }
    }
    readiness
}

fn desired_pods(workload: &Value) -> u64 {
    let count = match text(&workload["kind"]) {
        "DaemonSet" => &workload["status"]["desiredNumberScheduled"],
        _ => &workload["spec"]["replicas"],
    };
    count.as_u64().unwrap_or(1)
}

fn is_ready(pod: &Value) -> bool {
    let is_terminating = pod["metadata"]["deletionTimestamp"].is_string();
    let mut conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
    !is_terminating && conditions.any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
}

fn selects(workload: &Value, pod: &Value) -> bool {
    let is_same_namespace = workload["metadata"]["namespace"] == pod["metadata"]["namespace"];
    let mut labels = workload["spec"]["selector"]["matchLabels"].as_object().into_iter().flatten();
    is_same_namespace && labels.all(|(key, value)| pod["metadata"]["labels"][key] == *value)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(app: &str, node: &str) -> Value {
        json!({
            "metadata": {"labels": {"app": app}},
            "spec": {"nodeName": node},
            "status": {"conditions": [{"type": "Ready", "status": "True"}]},
        })
    }

    fn leases(versions: &[(&str, &str)]) -> Leases {
        versions.iter().map(|&(node, version)| (node.into(), Some(version.into()))).collect()
    }

    /// Judges a Deployment whose status says that its only Pod is available.
    fn pending(pod: Value) -> Vec<String> {
        let deployment = json!({
            "kind": "Deployment",
            "metadata": {"name": "coredns", "generation": 1},
            "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "dns"}}},
            "status": {"observedGeneration": 1, "replicas": 1, "updatedReplicas": 1, "availableReplicas": 1},
        });
        let first = leases(&[("terminated", "1"), ("deleted", "2"), ("running", "3")]);
        let now = leases(&[("terminated", "1"), ("running", "4"), ("new", "5")]);
        readiness(&Observed { workloads: vec![deployment], pods: vec![pod], leases: now }, &first).pending
    }

    #[test]
    fn a_ready_pod_counts_only_if_its_kubelet_renews_its_lease() {
        for node in ["running", "new"] {
            assert_eq!(pending(pod("dns", node)), [""; 0], "{node}");
        }
        for node in ["terminated", "deleted"] {
            assert_eq!(pending(pod("dns", node)), ["coredns: 0/1 Pods ready"], "{node}");
        }
    }

    #[test]
    fn unready_terminating_and_foreign_pods_do_not_count() {
        let mut unready = pod("dns", "running");
        unready["status"]["conditions"][0]["status"] = "False".into();
        let mut terminating = pod("dns", "running");
        terminating["metadata"]["deletionTimestamp"] = "2026-01-02T03:04:05Z".into();

        for pod in [unready, terminating, pod("other", "running")] {
            assert_eq!(pending(pod).len(), 1);
        }
    }
}
