//! Repairs workloads after an outage of the Pod identity webhook.
//!
//! During the outage, the API server refuses most Pods that have their own service account. Their controllers then back
//! off for up to 1,000 seconds, so this module makes them retry. It also evicts the Pods that have a role and were
//! admitted without a token, such as those in `kube-system`.

use crate::code::Code;
use crate::support::progress::Progress;
use crate::support::web_identity::{RoleAccounts, WEBHOOK};
use crate::support::{kube_client, pods};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::apps::v1::{DaemonSet, ReplicaSet, StatefulSet};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{ApiResource, DeleteParams, DynamicObject, EvictParams, ListParams, Patch, PatchParams, Preconditions};
use kube::{Api, Client, ResourceExt as _, Result};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const LOG_TARGET: &str = "control_plane::daemons::node_controller::pod_identity";

const POLL_INTERVAL: Duration = Duration::from_secs(3);
/// When to repair, in seconds after the webhook's replicas or the leader changed. The later passes are for a disruption
/// budget that delays an eviction, and for a webhook that has yet to load a restored certificate.
const PASS_SECONDS: [u64; 9] = [0, 6, 12, 24, 45, 75, 120, 180, 300];
/// How long the API servers may take to reach a replica that has become ready.
const ENDPOINT_DELAY: SignedDuration = SignedDuration::from_secs(3);
/// A Pod that has run this long without a token is left to the operator.
const MAX_EVICTION_AGE: SignedDuration = SignedDuration::from_hours(1);
const RETRY_ANNOTATION: &str = "control-plane.e2d/retried-at";

/// The repairs since the webhook last changed. Each lists all Pods, so they do not run continuously.
struct Repairs {
    /// When each ready replica became ready.
    ready_since: Vec<Timestamp>,
    started: Instant,
    passes: usize,
}

/// Runs until cancelled.
pub(super) async fn run(client: &Client) {
    let mut repairs = Repairs::new(Vec::new());
    let mut progress = Progress::start();

    loop {
        if let Err(error) = Box::pin(repairs.reconcile(client)).await {
            let message = format!("cannot check for Pods without IAM credentials: {}", kube_client::describe(&error));
            progress.warn(Code::ApiRequestFailed, &message);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

impl Repairs {
    fn new(ready_since: Vec<Timestamp>) -> Self {
        Self { ready_since, started: Instant::now(), passes: 0 }
    }

    async fn reconcile(&mut self, client: &Client) -> Result<()> {
        let ready_since = ready_replicas(client).await?;
        if ready_since != self.ready_since {
            *self = Self::new(ready_since);
        }
        let Some(recovered_at) = self.ready_since.iter().max().copied() else { return Ok(()) };

        let elapsed = self.started.elapsed().as_secs();
        let is_due = PASS_SECONDS.get(self.passes).is_some_and(|seconds| elapsed >= *seconds);
        if !is_due {
            return Ok(());
        }
        self.passes += 1;

        for kind in workload_kinds() {
            retry_workloads(client, &kind).await?;
        }

        let accounts = RoleAccounts::list(client).await?;
        if accounts.is_empty() {
            return Ok(());
        }

        for pod in accounts.pods_without_token(client).await? {
            if should_evict(&pod, recovered_at, Timestamp::now()) {
                evict(client, &pod).await;
            }
        }
        Ok(())
    }
}

/// Jobs are left out: they retry within a minute, and count an eviction as a failure.
fn workload_kinds() -> [ApiResource; 3] {
    [
        ApiResource::erase::<StatefulSet>(&()),
        ApiResource::erase::<DaemonSet>(&()),
        ApiResource::erase::<ReplicaSet>(&()),
    ]
}

async fn ready_replicas(client: &Client) -> Result<Vec<Timestamp>> {
    let ready_since = |pod: Pod| {
        let conditions = pod.status?.conditions?;
        let ready = conditions.into_iter().find(|one| one.type_ == "Ready" && one.status == "True")?;
        Some(ready.last_transition_time?.0)
    };

    let params = ListParams::default().labels(&format!("k8s-app={WEBHOOK}"));
    kube_client::list_paged(&Api::namespaced(client.clone(), "kube-system"), params, ready_since).await
}

/// Touches the workloads that have too few Pods. A controller syncs a changed object at once.
async fn retry_workloads(client: &Client, kind: &ApiResource) -> Result<()> {
    let select = |workload: DynamicObject| {
        let namespace = workload.namespace()?;
        is_missing_pods(&workload.data).then(|| (namespace, workload.name_any()))
    };
    let affected = kube_client::list_paged(&Api::all_with(client.clone(), kind), ListParams::default(), select).await?;

    // The status subresource accepts annotations, and permission to patch it cannot change what a workload runs.
    let patch = Patch::Merge(json!({"metadata": {"annotations": {RETRY_ANNOTATION: Timestamp::now().to_string()}}}));
    for (namespace, name) in affected {
        let api = Api::<DynamicObject>::namespaced_with(client.clone(), &namespace, kind);
        let response = api.patch_status(&name, &PatchParams::default(), &patch).await;
        log("retry", &format!("{} {namespace}/{name}", kind.kind), response.map(drop));
    }
    Ok(())
}

fn is_missing_pods(workload: &Value) -> bool {
    let count = |section: &str, field: &str| workload[section][field].as_u64().unwrap_or_default();

    let lacks_replicas = count("status", "replicas") < count("spec", "replicas");
    let lacks_daemons = count("status", "currentNumberScheduled") < count("status", "desiredNumberScheduled");
    lacks_replicas || lacks_daemons
}

/// Decides about a Pod without a token. Its replacement is created after the outage, so it is not evicted in turn.
fn should_evict(pod: &Pod, recovered_at: Timestamp, now: Timestamp) -> bool {
    let Some(created) = pod.creation_timestamp().map(|time| time.0) else { return false };
    let is_after_outage = |time: Timestamp| time.duration_since(recovered_at) >= ENDPOINT_DELAY;

    let is_replaceable = workload_kinds().iter().any(|kind| pods::owner_kind(pod) == Some(kind.kind.as_str()));
    let is_recent = now.duration_since(created) < MAX_EVICTION_AGE;
    is_replaceable && is_recent && !is_after_outage(created) && is_after_outage(now)
}

async fn evict(client: &Client, pod: &Pod) {
    let namespace = pod.namespace().unwrap_or_default();
    let name = pod.name_any();

    let options = DeleteParams::default().preconditions(Preconditions { uid: pod.uid(), resource_version: None });
    let params = EvictParams { delete_options: Some(options), ..EvictParams::default() };
    let response = Api::<Pod>::namespaced(client.clone(), &namespace).evict(&name, &params).await;
    log("evict", &format!("Pod {namespace}/{name}"), response.map(drop));
}

/// One object's failure must not keep the others from being repaired.
fn log(action: &str, object: &str, response: Result<()>) {
    match response {
        Ok(()) => {
            tracing::info!(
                target: LOG_TARGET,
                action,
                object,
                "repairing a workload that needs the Pod identity webhook"
            );
        }
        Err(error) if kube_client::is_stale(&error) => {}
        Err(error) => {
            let error = kube_client::describe(&error);
            tracing::warn!(
                target: LOG_TARGET,
                reason = %Code::ApiRequestFailed,
                action,
                object,
                %error,
                "cannot repair a workload"
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_recent_replaceable_pods_from_the_outage_are_evicted() {
        let at = |seconds: i64| Timestamp::from_second(1_000_000 + seconds).unwrap();

        // Times are in seconds after the webhook became ready.
        for (owner, created, now, expected) in [
            ("ReplicaSet", -60, 3, true),
            ("StatefulSet", -60, 3, true),
            ("DaemonSet", 2, 3, true),
            ("DaemonSet", 3, 60, false),
            ("DaemonSet", -60, 2, false),
            ("DaemonSet", -3600, 3, false),
            ("Job", -60, 3, false),
        ] {
            let owners = json!([{"kind": owner, "controller": true}]);
            let metadata = json!({"creationTimestamp": at(created).to_string(), "ownerReferences": owners});
            let pod = serde_json::from_value(json!({"metadata": metadata})).unwrap();

            assert_eq!(should_evict(&pod, at(0), at(now)), expected, "{owner} {created} {now}");
        }
    }

    #[test]
    fn only_workloads_with_too_few_pods_are_retried() {
        for (workload, expected) in [
            (json!({"spec": {"replicas": 1}}), true),
            (json!({"spec": {"replicas": 0}}), false),
            (json!({"spec": {"replicas": 2}, "status": {"replicas": 2}}), false),
            (json!({"status": {"desiredNumberScheduled": 2, "currentNumberScheduled": 1}}), true),
            (json!({"status": {"desiredNumberScheduled": 2, "currentNumberScheduled": 2}}), false),
        ] {
            assert_eq!(is_missing_pods(&workload), expected, "{workload}");
        }
    }
}
