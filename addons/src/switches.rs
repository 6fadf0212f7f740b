//! Refuses to switch an add-on on or off until the operator has taken the step that must come first.

use crate::error::Result;
use crate::{Api, Code, Error, Id, Object};
use serde_json::Value;
use std::collections::BTreeMap;

const ENFORCER: &str = "kube-network-policies";

/// An enforcer that has crashed, or is version 0.8, leaves its nftables rules behind. They then drop the packets that it
/// would have judged.
pub(crate) async fn check_enforcer_removal(api: &Api, desired: &[Object], members: &[Object]) -> Result<()> {
    let is_enforcer = |object: &Object| object.addon == ENFORCER && object.id.kind == "DaemonSet";
    let is_removed = members.iter().any(is_enforcer) && !desired.iter().any(is_enforcer);
    if !is_removed {
        return Ok(());
    }

    let policies = api.list_metadata("networking.k8s.io/v1", "NetworkPolicy", "").await?;
    let Some(policy) = policies.first() else { return Ok(()) };

    Err(Error::invalid(format!(
        "removing {ENFORCER} could cut off the Pods that {} selects; to keep it, set `network_policy: true` and run \
         `control-plane up`; to remove it, first delete what `kubectl get networkpolicies -A` lists, and run `kubectl \
         -n kube-system rollout restart ds/{ENFORCER} && kubectl -n kube-system rollout status ds/{ENFORCER}`",
        Id::of(policy)
    )))
}

/// The add-on `kube-dns` changes the selector of the DNS Deployment, which is immutable.
pub(crate) fn check_dns_selector(desired: &[Object], live: &BTreeMap<Id, Value>) -> Result<()> {
    let is_dns = |object: &&Object| object.id.kind == "Deployment" && object.id.name == "coredns";
    let Some(deployment) = desired.iter().find(is_dns) else { return Ok(()) };
    let Some(current) = live.get(&deployment.id).and_then(selected_app) else { return Ok(()) };

    let is_ours = matches!(current, "coredns" | "kube-dns");
    if !is_ours || selected_app(&deployment.body) == Some(current) {
        return Ok(());
    }

    let message = format!(
        "its selector is immutable; to keep it, set `addons.enabled.kube-dns: {}`; to switch, which briefly interrupts \
         DNS, run `kubectl -n kube-system delete deployment coredns --cascade=orphan && control-plane up && kubectl \
         -n kube-system delete replicaset --selector k8s-app={current}`",
        current == "kube-dns"
    );
    Err(Error::new(Code::AddonObjectRejected, message).at(&deployment.addon, &deployment.id))
}

fn selected_app(deployment: &Value) -> Option<&str> {
    deployment["spec"]["selector"]["matchLabels"]["k8s-app"].as_str()
}
