//! The TCP listeners and health checks of Network Load Balancers. They have one listener each, always balance across
//! zones, and never show the client's address to a target. Where AWS would, a target cannot connect to itself.

use super::{POLL_INTERVAL, connect, number};
use crate::api::Api;
use crate::resource::{LISTENER, Resource};
use crate::state::State;
use crate::{elb, lock};
use anyhow::Result;
use e2d_testkit::Namespace;
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{copy, copy_bidirectional, sink};
use tokio::net::TcpListener;
use tokio::process::Command;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, sleep_until};

/// A listener, with the addresses of its load balancer and its target group.
struct Route {
    nodes: Vec<Ipv4Addr>,
    listener: Resource,
    group: Resource,
}

fn routes(api: &Api) -> Vec<Route> {
    let state = lock(&api.state);
    let listeners = state.resources.iter().filter(|one| one.kind == LISTENER && one.text("Protocol") == "TCP");
    let routes = listeners.filter_map(|listener| {
        let balancer = state.resource(listener.text("LoadBalancerArn"))?;
        let group = state.resource(listener.properties["DefaultActions"][0]["TargetGroupArn"].as_str()?)?;
        let nodes = balancer.interfaces.iter().map(|node| node.address).collect();
        Some(Route { nodes, listener: listener.clone(), group: group.clone() })
    });
    routes.collect()
}

/// Gives the hub the address of each node, and listens there.
pub(super) async fn serve(api: &Arc<Api>, hub: &Namespace) -> Result<()> {
    let mut servers = BTreeMap::<Ipv4Addr, JoinHandle<()>>::new();
    loop {
        let routes = routes(api);
        for (node, server) in servers.extract_if(.., |node, _| routes.iter().all(|one| !one.nodes.contains(node))) {
            server.abort();
            hub.ip(&["address", "delete", &format!("{node}/32"), "dev", "wire"])?;
        }

        for Route { mut nodes, listener, group } in routes {
            nodes.retain(|node| !servers.contains_key(node));
            for node in nodes {
                hub.ip(&["address", "add", &format!("{node}/32"), "dev", "wire"])?;
                let socket = TcpListener::bind((node, number(&listener, "Port")?)).await?;

                let api = api.clone();
                let group = group.clone();
                servers.insert(node, tokio::spawn(async move { api.report(forward(&api, socket, &group).await) }));
            }
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Connects each client to the next target. If that fails, so does the client's connection.
async fn forward(api: &Api, socket: TcpListener, group: &Resource) -> Result<()> {
    let node = socket.local_addr()?.ip();
    let port = number(group, "Port")?;

    let mut turn = 0;
    loop {
        let (mut client, source) = socket.accept().await?;
        let targets = lock(&api.state).ip_targets[&group.id].in_service();
        if targets.is_empty() {
            continue;
        }

        turn += 1;
        let target = targets[turn % targets.len()];
        if is_hairpin(&lock(&api.state), &group.id, source.ip(), target) {
            // The client gets no response, and gives up by its own timeout.
            tokio::spawn(async move { copy(&mut client, &mut sink()).await });
            continue;
        }

        tokio::spawn(async move {
            let mut server = connect(node, target, port).await?;
            client.set_nodelay(true)?;
            server.set_nodelay(true)?;
            anyhow::Ok(copy_bidirectional(&mut client, &mut server).await?)
        });
    }
}

/// Returns whether the target would get a packet from one of its own addresses, and so never answer the load balancer.
/// An internet-facing load balancer sees the client's public address instead.
fn is_hairpin(state: &State, group: &str, source: IpAddr, target: Ipv4Addr) -> bool {
    let is_internal = |arn: &&str| state.resource(arn).is_some_and(|balancer| balancer.text("Scheme") == "internal");
    let has_internal_balancer = elb::resources::balancers_of(state, group).iter().any(is_internal);
    let preserves_source = state.resource(group).is_some_and(elb::preserves_client_addresses);

    let instances = state.instances.iter().filter(|instance| instance.address == target);
    let mut interfaces = instances.flat_map(|instance| state.enis_of(instance));
    let is_own_address = interfaces.any(|interface| interface.addresses().any(|address| address == source));

    has_internal_balancer && preserves_source && is_own_address
}

/// Checks all target groups together, at the longest of their intervals.
pub(super) async fn check_health(api: &Api, hub: &Namespace) -> Result<()> {
    loop {
        let mut next_round = Instant::now() + POLL_INTERVAL;
        let mut probes = Vec::new();
        for route in routes(api) {
            next_round = next_round.max(Instant::now() + seconds(&route.group, "HealthCheckIntervalSeconds")?);

            let targets = lock(&api.state).ip_targets[&route.group.id].propagated();
            for target in targets {
                probes.push((route.group.clone(), target, probe(hub, &route, target)?));
            }
        }

        for (group, target, probe) in probes {
            let passed = probe.await?;
            let threshold = number(&group, if passed { "HealthyThresholdCount" } else { "UnhealthyThresholdCount" })?;
            if let Some(targets) = lock(&api.state).ip_targets.get_mut(&group.id) {
                targets.record_check(target, passed, threshold);
            }
        }
        sleep_until(next_round).await;
    }
}

fn seconds(group: &Resource, property: &str) -> Result<Duration> {
    Ok(Duration::from_secs(number(group, property)?.into()))
}

/// Starts a health check. As on AWS, it does not verify the certificate, and cannot use TLS 1.3.
fn probe(hub: &Namespace, Route { nodes, group, .. }: &Route, target: Ipv4Addr) -> Result<JoinHandle<bool>> {
    let protocol = group.text("HealthCheckProtocol");
    let port = number(group, "HealthCheckPort").or_else(|_| number(group, "Port"))?;
    let node = nodes[0];
    if protocol == "TCP" {
        return Ok(tokio::spawn(async move { connect(node.into(), target, port).await.is_ok() }));
    }

    let url = format!("{protocol}://{target}:{port}{}", group.text("HealthCheckPath"));
    let timeout = number(group, "HealthCheckTimeoutSeconds")?.to_string();
    let mut curl = Command::from(hub.command("curl"));
    curl.args(["--silent", "--fail", "--insecure", "--tls-max", "1.2", "--noproxy", "*", "--output", "/dev/null"]);
    curl.args(["--interface", &node.to_string(), "--max-time", &timeout, &url]).kill_on_drop(true);

    let mut child = curl.spawn()?;
    Ok(tokio::spawn(async move { child.wait().await.is_ok_and(|status| status.success()) }))
}
