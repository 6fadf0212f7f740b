//! Generates about a day of the routine writes of a cluster with 20 Nodes, as transactions for `etcdctl txn`.

use crate::objects;
use serde_json::{Value, json};

/// etcd allows this many operations in a transaction.
pub(crate) const BATCH: usize = 128;
/// 256,000 renewals: every 10 seconds by each kubelet, and every 2 seconds by two leaders.
const ROUNDS: usize = 2_000;
/// 5,120 Pods, each with four status updates and four Events.
const ROUNDS_PER_POD_BATCH: usize = 50;
/// 21,376 status updates by an operator.
const ROUNDS_PER_STATUS_BATCH: usize = 12;
const UPDATES_PER_POD: usize = 4;
const NAMESPACE: &str = "churn";

/// Returns the operations. Each [`BATCH`] of them has distinct keys.
pub(crate) fn operations() -> impl Iterator<Item = String> {
    (0..ROUNDS).flat_map(|round| {
        let mut lines = batch(|index| put("leases", &lease(index, round)));

        if round.is_multiple_of(ROUNDS_PER_POD_BATCH) {
            lines.extend(pod_lifecycles(round * BATCH));
        }
        if round.is_multiple_of(ROUNDS_PER_STATUS_BATCH) {
            lines.extend(batch(|index| objects::put_widget_with_status(index * 100, round)));
        }
        lines
    })
}

fn batch(operation: impl Fn(usize) -> String) -> Vec<String> {
    (0..BATCH).map(operation).collect()
}

fn pod_lifecycles(first: usize) -> Vec<String> {
    let mut lines = batch(|index| put("pods", &pod(first + index, 0)));

    for update in 1..=UPDATES_PER_POD {
        let first_event = first + update * BATCH;
        lines.extend(batch(|index| put("pods", &pod(first + index, update))));
        lines.extend(batch(|index| put("events", &event(first_event + index))));
        lines.extend(batch(|index| delete("events", first_event + index)));
    }

    lines.extend(batch(|index| delete("pods", first + index)));
    lines
}

fn put(resource: &str, object: &Value) -> String {
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    format!("put /registry/{resource}/{NAMESPACE}/{name} '{object}'")
}

fn delete(resource: &str, number: usize) -> String {
    format!("del /registry/{resource}/{NAMESPACE}/{}", objects::name(number))
}

/// `kind` keeps the UIDs of different kinds apart.
fn metadata(kind: u8, number: usize) -> Value {
    let uid = format!("{kind:08}-0000-4000-8000-{number:012}");
    json!({"name": objects::name(number), "namespace": NAMESPACE, "uid": uid, "creationTimestamp": "2026-01-01T00:00:00Z"})
}

fn lease(number: usize, round: usize) -> Value {
    let spec =
        json!({"holderIdentity": objects::name(number), "renewTime": format!("2026-01-01T00:00:00.{round:06}Z")});
    json!({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata(1, number), "spec": spec})
}

/// No scheduler has this Pod's scheduler name, so nothing else writes to it.
fn pod(number: usize, update: usize) -> Value {
    let container = json!({"name": "job", "image": "job", "args": [objects::settings(number)]});
    let spec = json!({"schedulerName": "none", "containers": [container]});
    let status = json!({"phase": "Pending", "message": objects::settings(number + update)});
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata(2, number), "spec": spec, "status": status})
}

fn event(number: usize) -> Value {
    json!({"apiVersion": "v1", "kind": "Event", "metadata": metadata(3, number), "reason": "Started"})
}
