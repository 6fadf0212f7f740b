//! Drains Nodes like `kubectl drain --ignore-daemonsets --delete-emptydir-data --force`.

use super::nodes;
use super::step::{Removal, first_and_count, summarize};
use crate::code::Code;
use crate::support::concurrent;
use crate::support::progress::Progress;
use anyhow::Result;
use e2d_terminal::output;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, DeleteParams, ListParams, Preconditions};
use kube::{Client, ResourceExt as _};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How long deleted Pods may take to stop. A finalizer can keep one forever.
const DELETE_TIMEOUT: Duration = Duration::from_mins(5);

/// A Pod that has not left its Node yet.
#[derive(Clone)]
struct RemainingPod {
    name: String,
    /// Why the API server refused to remove it. Without a refusal, it is terminating.
    refusal: Option<String>,
}

/// Cordons the Nodes, then evicts or deletes their Pods and waits until they are gone. Static, finished and `DaemonSet`
/// Pods are ignored.
///
/// If Pods remain, `Removal::Evict` fails after `timeout`. `Removal::Delete` instead succeeds with a note, after at
/// most [`DELETE_TIMEOUT`]. The Nodes stay cordoned either way. With several Nodes, each evicted Pod restarts the
/// timeout.
pub(super) async fn drain(client: &Client, nodes: &[String], removal: Removal, timeout: Duration) -> Result<()> {
    concurrent::try_all(nodes.iter().map(|node| nodes::set_cordon(client, node, true))).await?;

    let mut pods = list(client, nodes).await?;
    // Wait only for these: a Pod that tolerates the cordon can be recreated on the same Node forever.
    let initial_uids: BTreeSet<_> = pods.iter().map(Pod::uid).collect();

    let mut progress = Progress::start();
    let mut has_advanced = false;
    while !pods.is_empty() {
        // Ask again in every round, because a disruption budget may have refused the last eviction.
        let removals = by_owner(&pods).map(|replicas| remove_in_turn(client, replicas, removal));
        let remaining = describe(concurrent::try_all(removals).await?.concat());

        let message = format!("waiting for Pod {}", summarize(&remaining));
        let may_leave_pods = removal == Removal::Delete && progress.elapsed() >= timeout.min(DELETE_TIMEOUT);
        if may_leave_pods {
            output::note(&format!("{}: continuing without {message}", Code::DrainPending));
            break;
        }
        if progress.elapsed() >= timeout {
            let error =
                Code::DrainPending.error(format!("timed out {message}; Node {} stays cordoned", summarize(nodes)));
            let hint =
                "check `kubectl get pdb -A` and run `control-plane roll` again, if necessary with --disable-eviction";
            return Err(error.hint(hint).into());
        }

        // A log needs no line while Pods keep leaving.
        let line = format!("waiting for Pod {}", first_and_count(&remaining));
        if has_advanced {
            progress.show(&line, &[]);
        } else {
            progress.report(Code::DrainPending, &line);
        }

        tokio::time::sleep(POLL_INTERVAL).await;
        pods = list(client, nodes).await?;
        pods.retain(|pod| initial_uids.contains(&pod.uid()));

        // A disruption budget can make the Pods of many Nodes leave one at a time.
        has_advanced = pods.len() < remaining.len();
        if has_advanced && removal == Removal::Evict && nodes.len() > 1 {
            progress = Progress::start();
        }
    }

    Ok(())
}

async fn list(client: &Client, nodes: &[String]) -> Result<Vec<Pod>> {
    let by_node = concurrent::try_all(nodes.iter().map(|node| running_on(client, node))).await?;
    Ok(by_node.into_iter().flatten().filter(is_movable).collect())
}

async fn running_on(client: &Client, node: &str) -> Result<Vec<Pod>> {
    let running = format!("spec.nodeName={node},status.phase!=Succeeded,status.phase!=Failed");
    Ok(Api::all(client.clone()).list(&ListParams::default().fields(&running)).await?.items)
}

fn is_movable(pod: &Pod) -> bool {
    !pod.annotations().contains_key("kubernetes.io/config.mirror")
        && !pod.owner_references().iter().any(|owner| owner.kind == "DaemonSet" && owner.controller == Some(true))
}

/// Groups the Pods that are likely to share a disruption budget. Concurrent evictions conflict over its status, and
/// the API server then delays each by half a second.
fn by_owner(pods: &[Pod]) -> impl Iterator<Item = Vec<&Pod>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for pod in pods {
        let owner = pod.owner_references().first().map(|owner| &owner.name);
        groups.entry((pod.namespace(), owner)).or_default().push(pod);
    }
    groups.into_values()
}

/// Lists the refused Pods first, because a message names only a few, and those may need the operator.
fn describe(mut pods: Vec<RemainingPod>) -> Vec<String> {
    pods.sort_by_key(|pod| pod.refusal.is_none());
    pods.iter().map(|pod| format!("{} ({})", pod.name, pod.refusal.as_deref().unwrap_or("terminating"))).collect()
}

async fn remove_in_turn(client: &Client, pods: Vec<&Pod>, removal: Removal) -> Result<Vec<RemainingPod>> {
    let mut remaining = Vec::new();
    for pod in pods {
        let name = format!("{}/{}", pod.namespace().unwrap_or_default(), pod.name_any());
        let refusal = remove(client, pod, removal).await?;
        remaining.push(RemainingPod { name, refusal });
    }
    Ok(remaining)
}

/// Requests the removal of a Pod, and returns the API server's reason if it refuses.
async fn remove(client: &Client, pod: &Pod, removal: Removal) -> Result<Option<String>> {
    let api = Api::<Pod>::namespaced(client.clone(), &pod.namespace().unwrap_or_default());
    let name = pod.name_any();
    // A StatefulSet may have recreated the Pod elsewhere under the same name.
    let options = DeleteParams::default().preconditions(Preconditions { uid: pod.uid(), resource_version: None });
    let response = match removal {
        _ if pod.metadata.deletion_timestamp.is_some() => Ok(()),
        Removal::Delete => api.delete(&name, &options).await.map(drop),
        Removal::Evict => {
            let eviction = json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}, "deleteOptions": options});
            let request = http::Request::post(format!("{}/{name}/eviction", api.resource_url()));
            let request = request.header("content-type", "application/json").body(eviction.to_string().into_bytes())?;
            client.request_text(request).await.map(drop)
        }
    };
    match response {
        Ok(()) => Ok(None),
        Err(kube::Error::Api(status)) => Ok(Some(status.message)),
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(namespace: &str, owner: &str, name: &str) -> Pod {
        let owner = json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": owner, "uid": owner});
        let metadata = json!({"namespace": namespace, "name": name, "ownerReferences": [owner]});
        serde_json::from_value(json!({"metadata": metadata})).unwrap()
    }

    #[test]
    fn a_terminating_pod_does_not_hide_one_that_a_budget_holds() {
        let terminating = RemainingPod { name: "a/web".into(), refusal: None };
        let held = RemainingPod { name: "b/db".into(), refusal: Some("disruption budget".into()) };

        assert_eq!(describe(vec![terminating, held]), ["b/db (disruption budget)", "a/web (terminating)"]);
    }

    #[test]
    fn only_the_replicas_of_one_owner_wait_for_each_other() {
        let pods = [pod("a", "web", "1"), pod("a", "db", "2"), pod("b", "web", "3"), pod("a", "web", "4")];

        let groups: Vec<String> = by_owner(&pods).map(|group| group.into_iter().map(Pod::name_any).collect()).collect();

        assert_eq!(groups, ["2", "14", "3"]);
    }
}
