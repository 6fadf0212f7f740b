//! Checks of a running cluster's network paths and add-ons.

use super::check::{Skipped, require};
use crate::code::Code;
use crate::deploy::deployed::Deployed;
use crate::deploy::discovery::Network;
use crate::deploy::maintenance::World;
use crate::support::concurrent;
use addons::ADDON_LABEL;
use anyhow::{Context as _, Result, ensure};
use control_plane_stack::Outputs;
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment};
use kube::Client;
use kube::api::{Api, ListParams};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::net::IpAddr;

pub(super) async fn dns(outputs: &Outputs) -> Result<()> {
    let resolved = tokio::net::lookup_host((outputs.endpoint.as_str(), outputs.api_port)).await;
    let found: BTreeSet<IpAddr> = resolved.into_iter().flatten().map(|socket| socket.ip()).collect();
    ensure!(
        !(found.is_empty() && outputs.owns_hosted_zone),
        Skipped("the private hosted zone does not resolve from here")
    );
    let expected: BTreeSet<IpAddr> = outputs.controllers.iter().map(|controller| controller.address).collect();
    let hint = format!("check the records and delegation of hosted zone {}", outputs.hosted_zone_id);
    require(found == expected, format!("{} resolves to {found:?}; expected {expected:?}", outputs.endpoint), &hint)
}

pub(super) async fn routes(Deployed { target, outputs, .. }: &Deployed, world: &World) -> Result<()> {
    ensure!(target.cluster.enable_clusterip_routes, Skipped("`enable_clusterip_routes` is off"));
    for interface in world.controllers.iter().map(|controller| &controller.interface) {
        let hint = "turn it off with `aws ec2 modify-network-interface-attribute --no-source-dest-check`";
        require(!interface.source_dest_check, format!("{} has the source/destination check on", interface.id), hint)?;
    }
    let tables: Vec<String> =
        Network::find(target, Some(outputs)).await?.placement.route_tables.into_values().flatten().collect();
    for (table, route) in target.aws.routes_to(&outputs.service_cidr, &tables).await? {
        let interface = route.filter(|route| !route.is_blackhole).and_then(|route| route.interface);
        require(
            world.controllers.iter().any(|one| one.is_serving() && interface.as_ref() == Some(&one.interface.id)),
            format!("{table} does not route {} to a healthy controller", outputs.service_cidr),
            "see `journalctl -u kube-route-failover` on a controller; for a new table, run `control-plane up` and `roll`",
        )?;
    }
    Ok(())
}

/// Checks the path of `kubectl logs`: security groups, kubelet serving certificates and authorization.
pub(super) async fn kubelets(client: &Client, world: &World) -> Result<()> {
    ensure!(world.nodes().any(|node| node.is_ready), Skipped("no Node is Ready"));

    let ready = world.nodes().filter(|node| node.is_ready);
    concurrent::try_all(ready.map(|node| probe_kubelet(client, &node.name))).await.map(drop)
}

async fn probe_kubelet(client: &Client, node: &str) -> Result<String> {
    let request = http::Request::get(format!("/api/v1/nodes/{node}/proxy/healthz")).body(Vec::new())?;
    client.request_text(request).await.with_context(|| {
        Code::ClusterCheckFailed
            .error(format!("the API server cannot reach the kubelet of Node {node}"))
            .hint("check `kubectl get csr`, and that the Node's security group allows TCP 10250 from the controllers")
    })
}

pub(super) async fn addons(client: &Client) -> Result<()> {
    let managed = ListParams::default().labels(ADDON_LABEL);
    let deployments = Api::<Deployment>::all(client.clone()).list(&managed).await?.into_iter();
    let daemon_sets = Api::<DaemonSet>::all(client.clone()).list(&managed).await?.into_iter();
    let workloads: Vec<Value> = deployments.map(|one| json!(one)).chain(daemon_sets.map(|one| json!(one))).collect();
    ensure!(!workloads.is_empty(), Skipped("no add-on workloads are installed"));
    let failing = not_ready(&workloads);
    let hint = "run `control-plane addons status`";
    require(failing.is_empty(), format!("add-ons that are not ready: {}", failing.join(", ")), hint)
}

fn not_ready(workloads: &[Value]) -> Vec<&str> {
    let waiting = workloads.iter().filter(|workload| addons::waiting_for(workload).is_some());
    waiting.filter_map(|workload| workload["metadata"]["name"].as_str()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_workload_without_a_status_is_not_ready() {
        let deployment = |name: &str, status: Value| {
            // Items of a list have no `kind`.
            let item = json!({"metadata": {"name": name, "generation": 1}, "status": status});
            json!(serde_json::from_value::<Deployment>(item).unwrap())
        };
        let ready = json!({"observedGeneration": 1, "replicas": 1, "updatedReplicas": 1, "availableReplicas": 1});
        assert_eq!(not_ready(&[deployment("new", json!({})), deployment("ready", ready)]), ["new"]);
    }
}
