//! Chooses the Nodes that run the checks' Pods.

use super::api::{is_ready, items, name_of, text};
use super::failure;
use crate::node::boot::plan::CONTROLLER_LABEL;
use anyhow::Result;
use serde_json::Value;
use std::collections::BTreeSet;

/// Returns the requested Nodes, or else an untainted worker of each zone.
///
/// Traffic between Nodes needs two. If there are fewer, it adds other workers, and then controllers.
pub(super) fn choose(nodes: &[Value], requested: &[String]) -> Result<Vec<String>> {
    if !requested.is_empty() {
        return validate(nodes, requested);
    }

    let mut candidates: Vec<&Value> = nodes.iter().filter(|node| accepts_pods(node)).collect();
    candidates.sort_by_key(|node| (is_controller(node), has_taint(node, "NoSchedule")));

    let mut zones = BTreeSet::new();
    let (mut chosen, spare): (Vec<&Value>, Vec<&Value>) = candidates.into_iter().partition(|node| {
        let is_reserved = is_controller(node) || has_taint(node, "NoSchedule");
        let zone = text(&node["metadata"]["labels"]["topology.kubernetes.io/zone"]);
        !is_reserved && zones.insert(zone.to_owned())
    });

    let missing = 2_usize.saturating_sub(chosen.len());
    chosen.extend(spare.into_iter().take(missing));
    Ok(chosen.into_iter().map(|node| name_of(node).to_owned()).collect())
}

fn validate(nodes: &[Value], requested: &[String]) -> Result<Vec<String>> {
    let mut chosen = Vec::new();
    for name in requested {
        if !nodes.iter().any(|node| name_of(node) == name && is_ready(node)) {
            return Err(failure(format!("--node {name:?} is not a Ready Node"), "run `kubectl get nodes`"));
        }
        if !chosen.contains(name) {
            chosen.push(name.clone());
        }
    }
    Ok(chosen)
}

fn accepts_pods(node: &Value) -> bool {
    let is_cordoned = node["spec"]["unschedulable"] == true;
    is_ready(node) && !is_cordoned && !has_taint(node, "NoExecute")
}

fn is_controller(node: &Value) -> bool {
    node["metadata"]["labels"][CONTROLLER_LABEL].is_string()
}

fn has_taint(node: &Value, effect: &str) -> bool {
    items(&node["spec"]["taints"]).iter().any(|taint| taint["effect"] == effect)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// The first letter of the name is the zone.
    fn node(name: &str) -> Value {
        json!({
            "metadata": {"name": name, "labels": {"topology.kubernetes.io/zone": name[..1]}},
            "status": {"conditions": [{"type": "Ready", "status": "True"}]},
        })
    }

    #[test]
    fn one_usable_worker_of_each_zone_is_chosen() {
        let mut nodes = ["a1", "a2", "b1", "b2", "c1", "c2", "d1"].map(node);
        nodes[2]["spec"] = json!({"unschedulable": true});
        nodes[4]["spec"] = json!({"taints": [{"effect": "NoSchedule"}]});
        nodes[6]["status"] = json!({});
        assert_eq!(choose(&nodes, &[]).unwrap(), ["a1", "b2", "c2"]);
    }

    #[test]
    fn a_controller_is_used_only_without_a_second_worker() {
        let mut nodes = ["controller", "a1", "a2"].map(node);
        nodes[0]["metadata"]["labels"][CONTROLLER_LABEL] = json!("");
        assert_eq!(choose(&nodes, &[]).unwrap(), ["a1", "a2"]);
        assert_eq!(choose(&nodes[..2], &[]).unwrap(), ["a1", "controller"]);
    }

    #[test]
    fn requested_nodes_must_exist_and_count_once() {
        let nodes = ["a1", "b1"].map(node);
        assert_eq!(choose(&nodes, &["b1".into(), "b1".into()]).unwrap(), ["b1"]);
        assert!(choose(&nodes, &["c1".into()]).is_err());
    }
}
