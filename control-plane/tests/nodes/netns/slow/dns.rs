//! The Node watch, and failover between two controllers with the rendered Corefile in a real `coredns`.

use super::super::cluster::{CONTROL_PLANE, Cluster, TIMEOUT};
use super::wait_for_log;
use anyhow::{Context, Result, ensure};
use e2d_testkit::{LogGate, Network, Parts, Process, Scratch, wait_for};
use serde_json::{Value, json};

const CLUSTER_FILE: &str = "clusters: [{name: a, service_cidr: 10.96.0.0/16, addons: {aws: false, api_host: 10.0.0.1, dns_upstreams: [10.0.0.9]}}]";
/// Like the VPC resolver, it also has a name for the address of a Node.
const UPSTREAM: &str = "\n.:53 {\n hosts {\n 10.1.0.1 one.vpc\n 10.2.0.1 other.vpc\n 10.2.0.2 last.vpc\n }\n}\n";
/// More than one page. `ip-99` sorts last.
const NODES: u8 = 120;

#[test]
fn node_records_survive_outages() -> Result<()> {
    let (scratch, network) = (Scratch::new("node-dns")?, Network::new(1)?);
    network.node(1).ip(&["address", "add", "10.0.0.1/24", "dev", "lo"])?;
    network.node(1).inside(|| check(&scratch))??;
    scratch.passed(&LogGate::new())
}

fn check(scratch: &Scratch) -> Result<()> {
    let cluster = Cluster::start(scratch, "http://127.0.0.1:1")?;
    cluster
        .create("", &json!({"apiVersion": "v1", "kind": "List", "items": (1..=NODES).map(node).collect::<Value>()}))?;
    let start = |number: u8, token: &str| {
        cluster.write_kubeconfig(token, token)?;
        let arguments = format!("dns --listen 10.0.0.{number}:7983 --domain a.thunder --kubeconfig {token}");
        scratch.spawn(token, &mut cluster.command(CONTROL_PLANE.as_str(), &arguments))
    };
    let (mut first, mut second) = (start(1, "expired")?, start(2, "dns")?);
    let _coredns = start_coredns(&cluster, scratch)?;
    wait_for_log(&first, "answering with SERVFAIL")?;
    wait_for_log(&second, &format!("synced Nodes: {NODES}"))?;
    wait_for(TIMEOUT, "CoreDNS", || dig("kubernetes.default.svc.a.thunder", "10.96.0.1"))?;
    dig("ip-99.ec2.internal.node.a.thunder", "10.1.0.99")?;

    // The first controller gets valid credentials without a restart.
    cluster.write_kubeconfig("expired", "dns")?;
    wait_for_log(&first, "synced Nodes")?;
    dig("-x 10.1.0.1", "ip-1.ec2.internal.node.a.thunder.")?;
    dig("-x 10.2.0.1", "other.vpc.")?;

    first.kill()?;
    let patch = json!([{"op": "replace", "path": "/status/addresses/0/address", "value": "fd00::2"}]);
    cluster.kubectl("delete node ip-3.ec2.internal")?;
    cluster.kubectl(&format!("patch node ip-2.ec2.internal --subresource status --type json --patch {patch}"))?;
    wait_for(TIMEOUT, "the new address", || dig("ip-2.ec2.internal.node.a.thunder AAAA", "fd00::2"))?;
    dig("-x fd00::2", "ip-2.ec2.internal.node.a.thunder.")?;
    dig("ip-3.ec2.internal.node.a.thunder", "")?;

    drop(cluster);
    wait_for_log(&second, "answering with the last known records")?;
    dig("ip-4.ec2.internal.node.a.thunder", "10.1.0.4")?;
    second.kill()?;
    dig("-x 10.2.0.2", "last.vpc.")
}

fn node(number: u8) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Node", "metadata": {"name": format!("ip-{number}.ec2.internal")},
        "status": {"addresses": [
            {"type": "InternalIP", "address": format!("10.1.0.{number}")},
            {"type": "ExternalIP", "address": "192.0.2.1"},
        ]},
    })
}

/// Serves the add-on's Corefile on port 1053, and its upstream on port 53.
fn start_coredns(cluster: &Cluster<'_>, scratch: &Scratch) -> Result<Process> {
    let write = |name: &str, text: &str| fs_err::write(scratch.path().join(name), text);
    write("clusters.yaml", CLUSTER_FILE)?;
    write("facts.json", r#"{"controller_addresses": ["10.0.0.1", "10.0.0.2"]}"#)?;
    let objects: Vec<Value> =
        serde_saphyr::from_multiple(&cluster.run(CONTROL_PLANE.as_str(), "addons render --facts facts.json")?)?;
    let corefile = objects.iter().find_map(|object| object["data"]["Corefile"].as_str()).context("no Corefile")?;
    write("Corefile", &(corefile.replace(":53 ", ":1053 ").replace("pods insecure", "kubeconfig admin") + UPSTREAM))?;
    scratch.spawn("coredns", &mut cluster.command(Parts::locate()?.binary("coredns")?, ""))
}

fn dig(query: &str, expected: &str) -> Result<()> {
    let arguments = format!("-r @127.0.0.1 -p 1053 +short {query}");
    let output = std::process::Command::new("dig").args(arguments.split(' ')).output()?;
    ensure!(output.status.success() && output.stdout.trim_ascii() == expected.as_bytes(), "dig {query}: {output:?}");
    Ok(())
}
