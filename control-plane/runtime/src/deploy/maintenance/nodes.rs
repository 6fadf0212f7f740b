//! Lists, cordons, taints and deletes Nodes.

use super::world;
use crate::code::Code;
use crate::node::boot::plan::CONTROLLER_LABEL;
use crate::node::controller::kubelet::SECRETS_LABEL;
use crate::support::pods;
use crate::support::progress::Progress;
use k8s_openapi::api::core::v1::{Node, Taint};
use kube::api::{Api, DeleteParams, ListParams, Patch, PatchParams};
use kube::{Client, ResourceExt as _, Result};
use serde_json::json;
use std::time::Duration;

/// Marks a cordon by `roll` or `pause`, so that `resume` leaves an operator's cordon in place.
const DRAINED: &str = "control-plane.e2d/drained";
const OUTDATED_TAINT: &str = "control-plane.e2d/outdated";
/// Takes a Node out of the load balancers of Services, whatever its value. The value tells ours from an operator's.
const EXCLUSION_LABEL: &str = "node.kubernetes.io/exclude-from-external-load-balancers";
const EXCLUDED_BY_ROLL: &str = "control-plane-roll";
const DETACH_TIMEOUT: Duration = Duration::from_mins(2);
const POLL_INTERVAL: Duration = Duration::from_secs(2);

pub(super) async fn list(client: &Client) -> Result<Vec<world::Node>> {
    Ok(Api::all(client.clone()).list(&ListParams::default()).await?.into_iter().map(summarize).collect())
}

fn summarize(node: Node) -> world::Node {
    let name = node.name_any();
    let (is_controller, is_marked) =
        (node.labels().contains_key(CONTROLLER_LABEL), node.annotations().contains_key(DRAINED));
    let is_excluded = is_excluded(&node);
    let has_exclusion_label = node.labels().contains_key(EXCLUSION_LABEL);
    let created_at = node.creation_timestamp().map(|time| time.0);
    let secrets_digest = node.labels().get(SECRETS_LABEL).cloned();
    let (spec, status) = (node.spec.unwrap_or_default(), node.status.unwrap_or_default());
    let provider = spec.provider_id.as_deref().and_then(|id| id.strip_prefix("aws://"));
    world::Node {
        name,
        instance: provider.and_then(|path| path.rsplit('/').next()).map(str::to_owned),
        zone: provider.and_then(|path| path.rsplit('/').nth(1)).map(str::to_owned),
        addresses: status.addresses.iter().flatten().filter_map(|one| one.address.parse().ok()).collect(),
        version: status.node_info.map_or_default(|info| info.kubelet_version),
        is_ready: status.conditions.iter().flatten().any(|one| one.type_ == "Ready" && one.status == "True"),
        is_controller,
        has_volumes: status.volumes_attached.is_some_and(|volumes| !volumes.is_empty()),
        is_cordoned: spec.unschedulable == Some(true),
        is_drained: is_marked && spec.unschedulable == Some(true),
        is_tainted: spec.taints.iter().flatten().any(|taint| taint.key == OUTDATED_TAINT),
        is_excluded,
        has_exclusion_label,
        created_at,
        secrets_digest,
    }
}

fn is_excluded(node: &Node) -> bool {
    node.labels().get(EXCLUSION_LABEL).is_some_and(|value| value == EXCLUDED_BY_ROLL)
}

/// Takes a Node out of the load balancers of Services, or puts it back if `roll` took it out.
pub(super) async fn set_exclusion(client: &Client, name: &str, excluded: bool) -> Result<()> {
    let api = Api::<Node>::all(client.clone());
    let Some(node) = api.get_opt(name).await? else { return Ok(()) };
    if is_excluded(&node) == excluded {
        return Ok(());
    }

    let patch = json!({"metadata": {"labels": {EXCLUSION_LABEL: excluded.then_some(EXCLUDED_BY_ROLL)}}});
    api.patch(name, &PatchParams::default(), &Patch::Merge(patch)).await.map(drop)
}

/// Cordons or uncordons a Node, unless it is already in that state or gone.
pub(super) async fn set_cordon(client: &Client, name: &str, cordoned: bool) -> Result<()> {
    let api = Api::<Node>::all(client.clone());
    let Some(node) = api.get_opt(name).await? else { return Ok(()) };
    if node.spec.and_then(|spec| spec.unschedulable).unwrap_or_default() == cordoned {
        return Ok(());
    }
    let patch = json!({"metadata": {"annotations": {DRAINED: cordoned.then_some("true")}}, "spec": {"unschedulable": cordoned}});
    api.patch(name, &PatchParams::default(), &Patch::Merge(patch)).await.map(drop)
}

/// Makes the scheduler prefer other Nodes. Unlike a cordon, this takes no capacity away.
pub(super) async fn taint_outdated(client: &Client, name: &str) -> Result<()> {
    let api = Api::<Node>::all(client.clone());
    let Some(node) = api.get_opt(name).await? else { return Ok(()) };

    let mut taints = node.spec.and_then(|spec| spec.taints).unwrap_or_default();
    taints.retain(|taint| taint.key != OUTDATED_TAINT);
    taints.push(Taint { key: OUTDATED_TAINT.into(), effect: "PreferNoSchedule".into(), ..Taint::default() });

    // The patch replaces all taints, so it must fail if another has been added meanwhile.
    let patch = json!({"metadata": {"resourceVersion": node.metadata.resource_version}, "spec": {"taints": taints}});
    api.patch(name, &PatchParams::default(), &Patch::Merge(patch)).await.map(drop)
}

/// Deletes Nodes and their Pods.
///
/// Deleting a Node with mounted volumes would delay their detach by six minutes. Such a Node is first left to the node
/// controller, which frees them once EC2 reports the instance as terminated.
pub(super) async fn delete(client: &Client, names: &[String], timeout: Duration) -> Result<()> {
    let api = Api::<Node>::all(client.clone());
    let mut remaining = names.to_vec();
    let mut progress = Progress::start();

    loop {
        let may_wait = progress.elapsed() < timeout.min(DETACH_TIMEOUT);
        for name in std::mem::take(&mut remaining) {
            let is_mounted = api.get_opt(&name).await?.as_ref().is_some_and(has_mounted_volumes);
            if is_mounted && may_wait {
                remaining.push(name);
            } else {
                delete_with_pods(client, &name).await?;
            }
        }
        if remaining.is_empty() {
            return Ok(());
        }

        progress.report_each(Code::DrainPending, "waiting for volumes to detach from Nodes", &remaining);
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn has_mounted_volumes(node: &Node) -> bool {
    let in_use = node.status.as_ref().and_then(|status| status.volumes_in_use.as_ref());
    in_use.is_some_and(|volumes| !volumes.is_empty())
}

async fn delete_with_pods(client: &Client, name: &str) -> Result<()> {
    match Api::<Node>::all(client.clone()).delete(name, &DeleteParams::default()).await.map(drop) {
        Ok(()) => pods::delete_orphans(client, name).await,
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
        Err(error) => Err(error),
    }
}
