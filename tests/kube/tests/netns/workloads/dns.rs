//! Node, service and host DNS through the real `coredns`, kube-proxy and systemd-resolved.

use super::cluster::{Cluster, JOIN, TIMEOUT};
use anyhow::{Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_kube::Machine;
use serde_json::{Value, json};
use std::process::Command;

/// The default TCP check passes while the worker serves port 5432.
const ADVERTISE: &str = "chmod 600 /etc/control-plane/pool.key
    chown control-plane-advertise /etc/control-plane/pool.key
    echo '{seeds: [10.77.0.1], key_file: /etc/control-plane/pool.key, services: [{name: db, port: 5432}]}' \
        > /etc/control-plane/advertise.yaml
    systemd-run --unit db busybox httpd -f -p 5432 -h /srv
    systemctl start control-plane-advertise";

/// Runs after the restore, so the Node watch must have recovered from it.
pub(super) fn check(cluster: &Cluster) -> Result<()> {
    let key = cluster.controller.shell("cat /etc/kubernetes/services/gossip.key", &[])?;
    cluster.worker.write("/etc/control-plane/pool.key", &key)?;
    cluster.worker.shell(ADVERTISE, &[])?;
    records_resolve(cluster)?;
    large_answers_fall_back_to_tcp(cluster)?;
    a_namespace_named_service_keeps_its_names(cluster)?;
    hosts_resolve_cluster_names(&cluster.controller)?;
    hosts_resolve_cluster_names(&cluster.worker)?;
    join_warns_when_lookups_bypass_the_relay(&cluster.worker)?;
    cluster.worker.shell("systemctl stop db", &[])?;
    dig(cluster, "db.service.real.thunder", &["NOERROR", "ANSWER: 0,"])?;
    cluster.worker.shell("systemctl stop control-plane-advertise", &[]).map(drop)
}

fn records_resolve(cluster: &Cluster) -> Result<()> {
    for (query, expected) in [
        ("n1.node.real.thunder", "30 IN A 10.77.0.1"),
        ("W1.Node.cluster.local", "30 IN A 10.77.0.2"),
        ("-x 10.77.0.2", "PTR w1.node.real.thunder."),
        ("-x 10.96.0.1", "PTR kubernetes.default.svc.real.thunder."),
        ("absent.node.real.thunder", "NXDOMAIN"),
        ("ns.dns.real.thunder", "IN A 10.96.0.10"),
        ("db.service.real.thunder", "1 IN A 10.77.0.2"),
        ("db.service.real.thunder SRV", "5432 10-77-0-2.db.service.real.thunder."),
        ("10-77-0-2.db.service.real.thunder", "IN A 10.77.0.2"),
        ("absent.service.real.thunder", "NXDOMAIN"),
    ] {
        dig(cluster, query, &[expected])?;
    }
    dig(cluster, "w1.node.real.thunder AAAA", &["NOERROR", "ANSWER: 0,", "IN SOA"])
}

/// The Node has no OS label, so no add-on is scheduled on it.
fn large_answers_fall_back_to_tcp(cluster: &Cluster) -> Result<()> {
    let addresses: Value =
        (1..=100).map(|host| json!({"type": "InternalIP", "address": format!("192.0.2.{host}")})).collect();
    let node =
        json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "large"}, "status": {"addresses": addresses}});
    cluster.apply(&node.to_string())?;
    dig(cluster, "large.node.real.thunder", &["Truncated, retrying in TCP mode", "ANSWER: 100,"])?;
    expect("all addresses", &["100"], || cluster.worker.shell("getent hosts large.node.real.thunder | wc -l", &[]))?;
    cluster.kubectl("delete node large")?;
    dig(cluster, "large.node.real.thunder", &["NXDOMAIN"])
}

fn a_namespace_named_service_keeps_its_names(cluster: &Cluster) -> Result<()> {
    cluster.kubectl("create namespace service")?;
    cluster.kubectl("--namespace service create service clusterip db --tcp 80 --clusterip 10.96.0.77")?;
    let search = cluster.kubectl("--namespace backend exec client -- /bin/busybox grep ^search /etc/resolv.conf")?;
    ensure!(search.contains(" svc.cluster.local cluster.local"), "{search}");
    dig(cluster, "db.service.svc.cluster.local", &["IN A 10.96.0.77"])?;
    dig(cluster, "db.service.cluster.local", &["IN A 10.77.0.2"])
}

/// Stopping the unit removes the link and its settings, as a reboot does.
fn hosts_resolve_cluster_names(machine: &Machine) -> Result<()> {
    for action in [
        "systemctl is-enabled kube-host-dns",
        "systemctl restart systemd-resolved",
        "ln -sf ../run/systemd/resolve/resolv.conf /etc/resolv.conf; systemctl restart kube-host-dns",
    ] {
        machine.shell(action, &[])?;
        for (name, address) in [
            ("kubernetes.default.svc.real.thunder", "10.96.0.1 "),
            ("kubernetes.default.svc.cluster.local", "10.96.0.1 "),
            ("n1.node.real.thunder", "10.77.0.1 "),
            ("db.service.real.thunder", "10.77.0.2 "),
        ] {
            expect(&format!("{name} after {action}"), &[address], || machine.run("getent", &["hosts", name]))?;
        }
        // The machine has no upstream resolver, so only a leak to cluster DNS could resolve this name.
        ensure!(machine.run("getent", &["ahostsv4", "web.upstream.test"]).is_err(), "other names reach cluster DNS");
        let upstreams = machine.shell("cat /run/systemd/resolve/resolv.conf", &[])?;
        ensure!(!upstreams.contains("\nnameserver"), "CoreDNS would forward to itself: {upstreams}");
    }
    Ok(())
}

fn join_warns_when_lookups_bypass_the_relay(worker: &Machine) -> Result<()> {
    for (action, should_warn) in [("resolvectl revert kube-dns0", true), ("systemctl restart kube-host-dns", false)] {
        let output = worker.shell(&format!("{action}; {JOIN} 2>&1"), &[])?;
        ensure!(output.contains("HostDnsNotConfigured") == should_warn, "after `{action}`: {output}");
    }
    Ok(())
}

/// Queries the DNS Service from the worker's network namespace.
fn dig(cluster: &Cluster, query: &str, expected: &[&str]) -> Result<()> {
    let namespace = format!("--net={}", cluster.worker.file("/proc/1/ns/net"));
    expect(query, expected, || {
        let output =
            Command::new("nsenter").args([&namespace, "dig", "-r", "@10.96.0.10"]).args(query.split(' ')).output()?;
        Ok(String::from_utf8([output.stdout, output.stderr].concat())?)
    })
}

fn expect(what: &str, expected: &[&str], command: impl Fn() -> Result<String>) -> Result<()> {
    wait_for(TIMEOUT, what, || {
        let output = command()?.split_whitespace().collect::<Vec<_>>().join(" ");
        ensure!(expected.iter().all(|part| output.contains(part)), "no {expected:?} in: {output}");
        Ok(())
    })
}
