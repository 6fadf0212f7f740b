//! The checks of the Pod network: traffic between Nodes, DNS, egress and `NetworkPolicy`.

use super::failure;
use super::pods::{NAME_LABEL, shared_server};
use super::sandbox::Sandbox;
use crate::deploy::doctor::Skipped;
use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use serde_json::{Value, json};

/// The final dot keeps the resolver from trying the search domains.
const EXTERNAL_NAME: &str = "sts.amazonaws.com.";
const ENFORCER: &str = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-network-policies";

/// A Pod on each Node requests the servers on all the others.
pub(super) async fn pod_traffic(sandbox: &Sandbox<'_>) -> Result<()> {
    let nodes = sandbox.nodes()?;
    ensure!(nodes.len() > 1, Skipped("it needs two Nodes"));

    let names: Vec<String> = (0..nodes.len()).map(shared_server).collect();
    let urls = try_join_all(names.iter().enumerate().map(|(node, name)| sandbox.serve(name, node))).await?;
    let descriptions: Vec<String> = nodes.iter().map(|node| format!("a Pod on {node}")).collect();

    let mut probes = Vec::new();
    for client in 0..nodes.len() {
        let mut call = vec!["fetch"];
        for server in (0..nodes.len()).filter(|&server| server != client) {
            call.extend([descriptions[server].as_str(), &urls[server], &names[server]]);
        }
        probes.push(sandbox.probe(&format!("traffic-{client}"), client, &call)?);
    }

    let group = &sandbox.deployed.outputs.pod_security_group;
    let region = &sandbox.deployed.target.names.region;
    let hint = format!(
        "the Pods' security group and the subnets' network ACLs must allow all traffic from the VPC; run `aws ec2 \
         describe-security-groups --region {region} --group-ids {group}`"
    );
    run_all(sandbox, &probes, &hint).await
}

pub(super) async fn dns(sandbox: &Sandbox<'_>) -> Result<()> {
    let cluster = &sandbox.deployed.target.cluster;
    let is_enabled = cluster.addons.enabled.get("coredns").copied().unwrap_or(cluster.enable_coredns);
    ensure!(is_enabled, Skipped("the `coredns` add-on is off"));

    let address = sandbox.expose("lookup").await?;
    let name = format!("lookup.{}.svc", sandbox.namespace);
    let hint = "check CoreDNS and kube-proxy with `control-plane addons status`, and `addons.dns_upstreams`; DNS also \
                needs Pod traffic between Nodes";
    run_on_each_node(sandbox, "dns", &["resolve", &name, &address, EXTERNAL_NAME], hint).await
}

pub(super) async fn egress(sandbox: &Sandbox<'_>) -> Result<()> {
    let hint = "check the default route and the network ACL of the Node's and the Pod's subnet; if a firewall allows \
                only some sites, pass --egress-url";
    run_on_each_node(sandbox, "egress", &["connect", &sandbox.options.egress_url], hint).await
}

/// A policy admits one of two clients to a server.
pub(super) async fn policy(sandbox: &Sandbox<'_>) -> Result<()> {
    if sandbox.kube.get(ENFORCER).await?.is_null() {
        ensure!(sandbox.deployed.target.cluster.network_policy, Skipped("`network_policy` is off"));
        return Err(failure("`network_policy` is on, but its enforcer is not installed", "run `control-plane up`"));
    }

    let shared = shared_server(0);
    let (open, guarded) = tokio::try_join!(sandbox.serve(&shared, 0), sandbox.serve("guarded", 0))?;
    let select = |name: &str| json!({"matchLabels": {NAME_LABEL: name}});
    let policy = json!({
        "metadata": {"name": "guarded"},
        "spec": {"podSelector": select("guarded"), "ingress": [{"from": [{"podSelector": select("allowed")}]}]},
    });
    sandbox.kube.create(&sandbox.networking("networkpolicies"), &policy).await?;

    // In this order, the second probe shows that the server works while the policy is in force.
    let denied = sandbox.probe("denied", 0, &["blocked", &open, &guarded])?;
    let allowed =
        sandbox.probe("allowed", 0, &["fetch", "a Pod whose NetworkPolicy admits it", &guarded, "guarded"])?;
    let hint = "run `kubectl logs -n kube-system daemonset/kube-network-policies --all-pods`";
    sandbox.run(&denied, hint).await?;
    sandbox.run(&allowed, hint).await
}

async fn run_on_each_node(sandbox: &Sandbox<'_>, name: &str, call: &[&str], hint: &str) -> Result<()> {
    let mut probes = Vec::new();
    for node in 0..sandbox.nodes()?.len() {
        probes.push(sandbox.probe(&format!("{name}-{node}"), node, call)?);
    }
    run_all(sandbox, &probes, hint).await
}

async fn run_all(sandbox: &Sandbox<'_>, probes: &[Value], hint: &str) -> Result<()> {
    try_join_all(probes.iter().map(|probe| sandbox.run(probe, hint))).await.map(drop)
}
