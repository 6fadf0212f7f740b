//! Removes the Node of a terminated instance, so that its Pods and volumes move at once.
//!
//! Kubernetes waits six minutes for a kubelet to unmount a volume, unless the Node has the out-of-service taint. It
//! reads the taint from the Node on every attempt to detach, so the Node must outlive its attachments.

use super::node::Node;
use crate::code::Code;
use crate::support::{kube_client, pods};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{self, Pod, Taint};
use k8s_openapi::api::storage::v1::VolumeAttachment;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::api::{DeleteParams, ListParams, Patch, PatchParams, Preconditions};
use kube::{Api, Client, Result};
use serde_json::json;

const LOG_TARGET: &str = "control_plane::daemons::node_controller::removal";

const OUT_OF_SERVICE: &str = "node.kubernetes.io/out-of-service";
/// After this long, Kubernetes forces the detach even without the taint.
const DETACH_TIMEOUT: SignedDuration = SignedDuration::from_mins(6);

#[derive(Debug, PartialEq)]
enum Step {
    /// Replace the Node's taints with these.
    Taint(Vec<Taint>),
    AwaitDetach,
    Delete,
}

/// Takes the next step for each Node, which comes with the proof that its instance is terminated. The next sweep
/// retries a failure.
pub(super) async fn advance(client: &Client, terminated: &[(&Node, String)]) {
    if terminated.is_empty() {
        return;
    }

    let attached = nodes_with_attachments(client).await;
    for (node, evidence) in terminated {
        // If the attachments are unknown, the Node may have one.
        let has_attachment = attached.as_ref().is_none_or(|names| names.contains(&node.name));
        let step = plan(node, has_attachment, Timestamp::now());

        if let Err(error) = Box::pin(apply(client, node, step, evidence)).await
            && !kube_client::is_stale(&error)
        {
            let error = kube_client::describe(&error);
            tracing::warn!(
                target: LOG_TARGET,
                reason = %Code::ApiRequestFailed,
                %error,
                "cannot remove Node {} or its Pods",
                node.name
            );
        }
    }
}

/// A volume leaves the Node's status when its detach starts, but has a `VolumeAttachment` until that succeeds.
async fn nodes_with_attachments(client: &Client) -> Option<Vec<String>> {
    let node_name = |attachment: VolumeAttachment| Some(attachment.spec.node_name);
    kube_client::list_paged(&Api::all(client.clone()), ListParams::default(), node_name).await.ok()
}

fn plan(node: &Node, has_attachment: bool, now: Timestamp) -> Step {
    if !node.has_volumes && !has_attachment {
        return Step::Delete;
    }

    // The taint holds the start of the wait, so that the limit survives a change of leader.
    let existing = node.taints.iter().find(|taint| taint.key == OUT_OF_SERVICE);
    if let Some(Time(since)) = existing.and_then(|taint| taint.time_added.as_ref()) {
        let has_timed_out = now.duration_since(*since) >= DETACH_TIMEOUT;
        return if has_timed_out { Step::Delete } else { Step::AwaitDetach };
    }

    let mut taints = node.taints.clone();
    taints.retain(|taint| taint.key != OUT_OF_SERVICE);
    taints.push(Taint {
        key: OUT_OF_SERVICE.into(),
        value: Some("nodeshutdown".into()),
        effect: "NoExecute".into(),
        time_added: Some(Time(now)),
    });
    Step::Taint(taints)
}

/// Writes to the Node fail if it has changed since it was listed.
async fn apply(client: &Client, node: &Node, step: Step, evidence: &str) -> Result<()> {
    match step {
        Step::Taint(taints) => match set_taints(client, node, &taints).await {
            Ok(()) => {
                tracing::info!(target: LOG_TARGET, evidence, "marked Node {} as out of service", node.name);
                delete_pods(client, node).await
            }
            // A restored etcd can hold the RBAC of a release that only deleted Nodes.
            Err(kube::Error::Api(status)) if status.code == 403 && !node.is_ready => {
                tracing::warn!(
                    target: LOG_TARGET,
                    reason = %Code::ApiRequestFailed,
                    error = %status.message,
                    "cannot taint Node {}, so its volumes detach only after 6 minutes",
                    node.name
                );
                delete_node(client, node, evidence).await
            }
            Err(error) => Err(error),
        },
        Step::AwaitDetach => delete_pods(client, node).await,
        Step::Delete => delete_node(client, node, evidence).await,
    }
}

async fn set_taints(client: &Client, node: &Node, taints: &[Taint]) -> Result<()> {
    let patch = json!({"metadata": {"resourceVersion": node.resource_version}, "spec": {"taints": taints}});
    Api::<v1::Node>::all(client.clone()).patch(&node.name, &PatchParams::default(), &Patch::Merge(patch)).await?;
    Ok(())
}

/// The taint alone would take up to 20 seconds, and leave the Pods that tolerate it.
async fn delete_pods(client: &Client, node: &Node) -> Result<()> {
    // A DaemonSet that tolerates the taint replaces its Pod for as long as the Node exists.
    let is_replacement = |pod: &Pod| pods::owner_kind(pod) == Some("DaemonSet") && pods::phase(pod) == "Pending";

    let mut stranded = pods::on_node(client, &node.name).await?;
    stranded.retain(|pod| !is_replacement(pod));
    pods::force_delete(client, &stranded).await
}

async fn delete_node(client: &Client, node: &Node, evidence: &str) -> Result<()> {
    let preconditions = Preconditions { uid: node.uid.clone(), resource_version: node.resource_version.clone() };
    let params = DeleteParams::default().preconditions(preconditions);
    Api::<v1::Node>::all(client.clone()).delete(&node.name, &params).await?;
    tracing::info!(target: LOG_TARGET, evidence, "deleted Node {}", node.name);

    pods::delete_orphans(client, &node.name).await
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Timestamp = Timestamp::UNIX_EPOCH;

    fn tainted(node: Node) -> Node {
        let Step::Taint(taints) = plan(&node, true, START) else { panic!("{node:?} is not tainted") };
        Node { taints, ..node }
    }

    #[test]
    fn a_node_without_volumes_is_deleted_at_once() {
        assert_eq!(plan(&Node::default(), false, START), Step::Delete);
    }

    #[test]
    fn a_tainted_node_stays_until_its_volumes_detach_or_the_time_is_up() {
        for (has_volumes, has_attachment, seconds, expected) in [
            (true, false, 5, Step::AwaitDetach),
            (false, true, 5, Step::AwaitDetach),
            (false, false, 5, Step::Delete),
            (true, true, 359, Step::AwaitDetach),
            (true, true, 360, Step::Delete),
        ] {
            let node = tainted(Node { has_volumes, ..Node::default() });
            let step = plan(&node, has_attachment, START + SignedDuration::from_secs(seconds));

            assert_eq!(step, expected, "{has_volumes} {has_attachment} {seconds}");
        }
    }

    #[test]
    fn other_taints_stay_and_an_operators_taint_gets_a_time() {
        let taint = |key: &str| Taint { key: key.into(), ..Taint::default() };
        let node = tainted(Node { taints: vec![taint(OUT_OF_SERVICE), taint("gpu")], ..Node::default() });

        let found: Vec<_> = node.taints.iter().map(|taint| (taint.key.as_str(), taint.time_added.is_some())).collect();
        assert_eq!(found, [("gpu", false), (OUT_OF_SERVICE, true)]);
    }
}
