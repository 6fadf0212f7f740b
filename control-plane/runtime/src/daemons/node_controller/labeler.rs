//! Restores the role labels of this controller's Node, which a kubelet may not set when it registers.
//!
//! Each replica labels only the Node that `boot` named on its command line, so it needs no Lease.

use crate::cluster::machine::is_controller_name;
use crate::code::Code;
use crate::node::boot::plan::{BOOTED_FILE, ROLE_LABELS};
use crate::support::kube_client;
use crate::support::progress::Progress;
use camino::Utf8Path;
use k8s_openapi::api::core::v1::Node;
use kube::api::{Patch, PatchParams};
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

const LOG_TARGET: &str = "control_plane::daemons::node_controller::labeler";

const POLL_INTERVAL: Duration = Duration::from_secs(3);

/// Runs until cancelled.
pub(super) async fn run(client: &Client, name: &str, kubeconfig: &Utf8Path) {
    let api = Api::<Node>::all(client.clone());
    let machine_id = std::fs::read_to_string("/etc/machine-id").unwrap_or_default();
    let mut progress = Progress::start();

    loop {
        tokio::time::sleep(POLL_INTERVAL).await;

        // `roll` takes the labels as proof that all components have started, so `boot` must be the first to set them.
        let booted_node = std::fs::read_to_string(kubeconfig.with_file_name(BOOTED_FILE)).unwrap_or_default();
        if booted_node.trim() != name {
            continue;
        }

        // The Node may not exist yet, and the election already reports an API server that fails.
        let Some(patch) = api.get(name).await.ok().and_then(|node| plan(&node, machine_id.trim())) else { continue };

        match api.patch(name, &PatchParams::default(), &Patch::Merge(patch)).await {
            Ok(_) => tracing::info!(target: LOG_TARGET, "set the role labels of Node {name}"),
            Err(error) if kube_client::is_stale(&error) => {}
            Err(error) => {
                let message = format!("cannot label Node {name}: {}", kube_client::describe(&error));
                progress.warn(Code::ApiRequestFailed, &message);
            }
        }
    }
}

/// Returns the patch for the Node that has this controller's name, if it needs one.
fn plan(node: &Node, machine_id: &str) -> Option<Value> {
    let has_label = |label: &str| node.labels().contains_key(label);
    let is_newly_registered = has_label(addons::EARLY_CONTROLLER_LABEL) && !ROLE_LABELS.into_iter().any(has_label);
    if !is_newly_registered {
        return None;
    }

    // Unless the name is a reserved one, a worker can take it while the controller has no Node.
    let info = node.status.as_ref().and_then(|status| status.node_info.as_ref());
    let is_this_machine = !machine_id.is_empty() && info.is_some_and(|info| info.machine_id == machine_id);
    if !is_controller_name(&node.name_any()) && !is_this_machine {
        return None;
    }

    let labels = BTreeMap::from(ROLE_LABELS.map(|label| (label, "")));
    Some(json!({"metadata": {"resourceVersion": node.resource_version(), "labels": labels}}))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(name: &str, machine_id: &str) -> Node {
        let metadata = json!({"name": name, "labels": {(addons::EARLY_CONTROLLER_LABEL): ""}});
        serde_json::from_value(json!({"metadata": metadata, "status": {"nodeInfo": {"machineID": machine_id}}}))
            .unwrap()
    }

    #[test]
    fn a_name_that_is_not_reserved_needs_this_machines_id() {
        assert!(plan(&node("k8s-controllers-i-0000000a", ""), "").is_some());
        assert!(plan(&node("c1", "ours"), "ours").is_some());
        assert!(plan(&node("c1", "theirs"), "ours").is_none());
        assert!(plan(&node("c1", ""), "").is_none());
    }

    #[test]
    fn a_node_with_a_role_label_is_left_alone() {
        let mut node = node("c1", "ours");
        node.labels_mut().insert(ROLE_LABELS[0].into(), String::new());

        assert!(plan(&node, "ours").is_none());
    }
}
