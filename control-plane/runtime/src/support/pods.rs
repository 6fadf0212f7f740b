//! Removes the Pods of a Node whose kubelet is gone for good.

use super::kube_client;
use futures_util::future::join_all;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, DeleteParams, ListParams, Preconditions};
use kube::{Client, ResourceExt as _, Result};

const CONCURRENT_DELETIONS: usize = 16;

/// Force-deletes the Pods of a deleted Node, as Kubernetes' garbage collector would about a minute later.
pub(crate) async fn delete_orphans(client: &Client, node: &str) -> Result<()> {
    let pods = on_node(client, node).await?;
    force_delete(client, &pods).await
}

pub(crate) async fn on_node(client: &Client, node: &str) -> Result<Vec<Pod>> {
    let params = ListParams::default().fields(&format!("spec.nodeName={node}"));
    kube_client::list_paged(&Api::<Pod>::all(client.clone()), params, Some).await
}

/// Deletes Pods without waiting for their kubelet. Tries all of them, and returns the first error.
pub(crate) async fn force_delete(client: &Client, pods: &[Pod]) -> Result<()> {
    let mut results = Vec::new();
    for batch in pods.chunks(CONCURRENT_DELETIONS) {
        let deletions: Vec<_> = batch.iter().map(|pod| force_delete_one(client, pod)).collect();
        results.extend(join_all(deletions).await);
    }
    results.into_iter().collect()
}

async fn force_delete_one(client: &Client, pod: &Pod) -> Result<()> {
    let api = Api::<Pod>::namespaced(client.clone(), &pod.namespace().unwrap_or_default());

    // A StatefulSet may have recreated the Pod elsewhere under the same name.
    let preconditions = Preconditions { uid: pod.uid(), resource_version: None };
    let params = DeleteParams::default().grace_period(0).preconditions(preconditions);

    match api.delete(&pod.name_any(), &params).await {
        Err(error) if kube_client::is_stale(&error) => Ok(()),
        response => response.map(drop),
    }
}

/// The kind of the object that manages a Pod, such as `ReplicaSet`.
pub(crate) fn owner_kind(pod: &Pod) -> Option<&str> {
    let owner = pod.owner_references().iter().find(|owner| owner.controller == Some(true))?;
    Some(&owner.kind)
}

pub(crate) fn phase(pod: &Pod) -> &str {
    pod.status.as_ref().and_then(|status| status.phase.as_deref()).unwrap_or_default()
}
