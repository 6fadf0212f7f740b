//! Translates security groups, public addresses and egress routes into nftables rules, and keeps them current.
//!
//! Only ingress rules with a CIDR or a security group as their source are supported. As with the VPC CNI, Pods are in
//! the stack's `PodSecurityGroup`, and reach the internet only if their machine does.

use super::links::table_of;
use super::{Fabric, POLL_INTERVAL};
use crate::eni::Eni;
use crate::host::{AWS_ADDRESS, MIRROR_ADDRESS};
use crate::network::Interface;
use crate::query::Query;
use crate::resource::{LOAD_BALANCER, Resource, items, scalar};
use crate::state::State;
use crate::{Cloud, Element, Instance, InstanceState, lock};
use anyhow::{Result, ensure};
use e2d_testkit::{Namespace, Network};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::os::unix::process::ExitStatusExt as _;
use std::process::Output;

const SIGKILL: i32 = 9;
const ESTABLISHED: &str = "ct state established,related accept";

/// Addresses, as nftables writes them, and the JSON array of their security groups.
type Member = (String, Value);

pub(super) fn run(Fabric { gateway, network, directory }: &Fabric) -> Result<()> {
    let (api, hub) = (&gateway.api, network.node(Network::HUB));
    let mut applied = BTreeMap::new();
    let mut apply = |owner: &str, namespace: &Namespace, chains: String| -> Result<()> {
        if applied.get(owner) != Some(&chains) {
            let path = directory.join(format!("{owner}.nft"));
            fs_err::write(&path, format!("table ip vpc\ndelete table ip vpc\ntable ip vpc {{\n{chains}}}\n"))?;
            let Output { status, stderr, .. } = namespace.command("nft").arg("--file").arg(&path).output()?;
            // Terminating an instance kills every process in its namespace. If it still exists, the next poll retries.
            if status.signal() != Some(SIGKILL) {
                ensure!(status.success(), "nft rejects {path}: {status}: {}", String::from_utf8_lossy(&stderr));
                applied.insert(owner.to_owned(), chains);
            }
        }
        Ok(())
    };
    while !lock(&api.state).closed {
        let tables = api.send(&Query::new("ec2:DescribeRouteTables", &[]))?;
        let groups = api.send(&Query::new("ec2:DescribeSecurityGroups", &[]))?;
        let mut state = lock(&api.state);
        state.added_rules = groups.list("securityGroupInfo").iter().flat_map(added_rules).collect();
        let members = members(&state);
        let rules = |one: &Instance| Some((one.host.upgrade()?, machine_chains(&state, &members, one)));
        let machines: Vec<_> = live(&state).filter_map(|(instance, _)| rules(instance)).collect();
        let router = hub_chains(&state, &members, tables.list("routeTableSet"));
        drop(state);
        apply("hub", hub, router)?;
        machines.into_iter().try_for_each(|(host, chains)| apply(&host.id, &host.namespace, chains))?;
        std::thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

/// Converts a group's rules in moto, which does not have those of the stacks. Only rules with a CIDR are supported.
fn added_rules(group: &Element) -> Vec<Resource> {
    let mut rules = Vec::new();
    for permission in group.list("ipPermissions") {
        for range in permission.list("ipRanges") {
            let properties = json!({
                "GroupId": group.text("groupId"),
                "IpProtocol": permission.text("ipProtocol"),
                "FromPort": permission.text("fromPort"),
                "ToPort": permission.text("toPort"),
                "CidrIp": range.text("cidrIp"),
            });
            rules.push(Resource { kind: "AWS::EC2::SecurityGroupIngress".into(), properties, ..Resource::default() });
        }
    }
    rules
}

/// The stacks' instances that are not terminated, with their primary interfaces.
fn live(state: &State) -> impl Iterator<Item = (&Instance, &Interface)> {
    let instances = state.instances.iter().filter(|instance| instance.state != InstanceState::Terminated);
    instances.filter_map(|instance| Some((instance, instance.primary.as_ref()?)))
}

/// The load balancers' interfaces, with their security groups.
fn balancer_nodes(state: &State) -> impl Iterator<Item = (&Interface, &Value)> {
    let balancers = state.resources.iter().filter(|resource| resource.kind == LOAD_BALANCER);
    balancers.flat_map(|one| one.interfaces.iter().map(|node| (node, &one.properties["SecurityGroups"])))
}

fn pod_groups(state: &State) -> Value {
    let groups = state.resources.iter().filter(|resource| resource.logical_id == "PodSecurityGroup");
    groups.map(|group| json!(group.id)).collect()
}

fn members(state: &State) -> Vec<Member> {
    let addresses = |eni: &Eni| eni.addresses().map(|address| address.to_string()).collect::<Vec<_>>().join(", ");
    let enis = live(state).flat_map(|(instance, _)| state.enis_of(instance));
    let instances = enis.map(|eni| (format!("{{ {} }}", addresses(&eni)), eni.groups));
    let nodes = balancer_nodes(state).map(|(node, groups)| (node.address.to_string(), groups.clone()));
    instances.chain(nodes).chain([(Cloud::POD_CIDR.into(), pod_groups(state))]).collect()
}

/// Returns the rules that accept what `groups` admit to `destination`, and drop the rest.
fn admit(state: &State, members: &[Member], destination: &str, groups: &Value) -> Vec<String> {
    let mut rules = Vec::new();
    for resource in state.resources.iter().chain(&state.added_rules) {
        let is_in = |id: &str| items(groups).iter().any(|group| group == id);
        let ingress = match resource.kind.as_str() {
            "AWS::EC2::SecurityGroup" if is_in(&resource.id) => items(&resource.properties["SecurityGroupIngress"]),
            "AWS::EC2::SecurityGroupIngress" if is_in(resource.text("GroupId")) => {
                std::slice::from_ref(&resource.properties)
            }
            _ => &[],
        };
        for rule in ingress {
            let traffic = match scalar(&rule["IpProtocol"]).as_str() {
                "-1" => String::new(),
                protocol => format!("{protocol} dport {}-{} ", scalar(&rule["FromPort"]), scalar(&rule["ToPort"])),
            };
            let peers = members.iter().filter(|(_, groups)| items(groups).contains(&rule["SourceSecurityGroupId"]));
            let sources = peers.map(|(address, _)| address.as_str()).chain(rule["CidrIp"].as_str());
            rules.extend(sources.map(|source| format!("ip daddr {destination} ip saddr {source} {traffic}accept")));
        }
    }
    rules.push(format!("ip daddr {destination} drop"));
    rules
}

fn chain(name: &str, hook: &str, rules: &[String]) -> String {
    format!("chain {name} {{\ntype {hook};\n{}\n}}\n", rules.join("\n"))
}

/// Filters after connection tracking, and before kube-proxy translates addresses.
fn machine_chains(state: &State, members: &[Member], instance: &Instance) -> String {
    let mut rules = vec![ESTABLISHED.into(), "udp sport 67 udp dport 68 accept".into()];
    rules.extend(
        admit(state, members, &Cloud::pod_cidr(instance.address), &pod_groups(state))
            .iter()
            .map(|rule| format!("iifname eth0 {rule}")),
    );
    for eni in state.enis_of(instance) {
        let on_link = |rule| format!("iifname eth{} {rule}", eni.device_index);
        rules.extend(admit(state, members, "0.0.0.0/0", &eni.groups).into_iter().map(on_link));
    }
    chain("security_groups", "filter hook prerouting priority -150", &rules)
}

fn hub_chains(state: &State, members: &[Member], tables: &[Element]) -> String {
    let interfaces = live(state).map(|(_, primary)| primary).chain(balancer_nodes(state).map(|(node, _)| node));
    let public = interfaces.filter(|one| default_route(tables, one).is_some_and(is_internet_gateway));
    let translations =
        public.filter_map(|one| Some(format!("ip daddr {} dnat to {}", one.public_address?, one.address)));
    let outside = format!("ip saddr {{ {}, {} }}", Cloud::OPERATOR, Cloud::STRANGER);

    let mut input = vec!["iifname lo accept".into(), ESTABLISHED.into()];
    for (node, groups) in balancer_nodes(state) {
        input.push(format!("{outside} ip daddr {} ct status & dnat == 0 drop", node.address));
        input.extend(admit(state, members, &node.address.to_string(), groups));
    }
    for (instance, _) in live(state).filter(|(_, primary)| !has_egress(tables, primary)) {
        let sources = format!("{}, {}", instance.address, Cloud::pod_cidr(instance.address));
        let ports = format!("443, {}, {}", AWS_ADDRESS.port(), MIRROR_ADDRESS.port());
        input.push(format!("ip saddr {{ {sources} }} tcp dport {{ {ports} }} drop"));
    }
    [
        chain("public_addresses", "nat hook prerouting priority -100", &translations.collect::<Vec<_>>()),
        chain("from_outside", "filter hook forward priority 0", &[format!("{outside} ct status & dnat == 0 drop")]),
        chain("services", "filter hook input priority 0", &input),
    ]
    .concat()
}

fn has_egress(tables: &[Element], interface: &Interface) -> bool {
    default_route(tables, interface)
        .is_some_and(|route| !is_internet_gateway(route) || interface.public_address.is_some())
}

fn is_internet_gateway(route: &Element) -> bool {
    route.text("gatewayId").starts_with("igw-")
}

fn default_route<'a>(tables: &'a [Element], interface: &Interface) -> Option<&'a Element> {
    let table = table_of(tables, &interface.vpc, &interface.subnet)?;
    table.list("routeSet").iter().find(|route| route.text("destinationCidrBlock") == "0.0.0.0/0")
}
