//! Checks the subnets, DNS, and that the API can be reached from outside the VPC. Pure.

use super::Finding;
use super::world::World;
use crate::code::Code;
use control_plane_stack::Subnet;
use ipnet::IpNet;
use std::collections::BTreeMap;
use std::net::IpAddr;

/// What Elastic Load Balancing requires in each subnet.
const LOAD_BALANCER_ADDRESSES: u32 = 8;
/// A node's first Pod ENI, and the two add-on Pods with an address that run on every node.
const MIN_POD_ADDRESSES: u32 = 3;

pub(super) fn check(world: &World) -> Vec<Finding> {
    let others = [mixed_pod_subnets(world), dns_servers(world), taken_domain(world), api_access(world)];
    others.into_iter().flatten().chain(free_addresses(world)).collect()
}

/// Pods in a public subnet reach the internet only through their node's address, which is a cluster-wide setting.
fn mixed_pod_subnets(world: &World) -> Option<Finding> {
    let in_use = || {
        let nodes = world.fleets().flat_map(|fleet| &fleet.subnets);
        nodes.filter_map(|subnet| world.pod_subnets.get(&subnet.zone))
    };
    let (public, private) = (in_use().find(|subnet| subnet.public)?, in_use().find(|subnet| !subnet.public)?);
    let message = format!(
        "pod_subnet_ids: Pods would use public subnet {} and private subnet {}, and have no egress from the public one",
        public.id, private.id
    );
    let hint = "list only private or only public subnets in `pod_subnet_ids`, one in each zone";
    Some(Finding::warning(Code::SubnetUnusable, message, hint).fatal_if(world.is_new()))
}

fn dns_servers(world: &World) -> Option<Finding> {
    // The VPC's resolver is also the third address of its range.
    let is_vpc_resolver = |server: &str| {
        let is_in = |cidr: &IpNet| cidr.hosts().nth(1).is_some_and(|address| server.parse() == Ok(address));
        matches!(server, "AmazonProvidedDNS" | "169.254.169.253" | "fd00:ec2::253") || world.vpc_cidrs.iter().any(is_in)
    };
    let others: Vec<&str> = world.dns_servers.iter().map(String::as_str).filter(|one| !is_vpc_resolver(one)).collect();
    (world.has_private_zone && !others.is_empty()).then(|| {
        let message = format!(
            "hosted_zone_id: workers find the API through a private zone, but the VPC's DHCP options name DNS server {}",
            others.join(", ")
        );
        let hint = "configure that server to forward queries for the API's name to the VPC resolver, or set \
                    `hosted_zone_id` to a public zone";
        Finding::warning(Code::HostedZoneUnusable, message, hint)
    })
}

/// CloudFormation does not take over an existing record.
fn taken_domain(world: &World) -> Option<Finding> {
    let mut records =
        world.foreign_records.iter().flat_map(|(domain, types)| types.iter().map(move |kind| (domain, kind)));
    let (domain, kind) = records.find(|(_, kind)| matches!(kind.as_str(), "A" | "CNAME"))?;
    let message = format!("load_balancer.domains: {domain} already has a record of type {kind} in Route 53");
    let hint = "delete the record; or remove the domain, set `load_balancer.certificate_arn`, and point the record at the \
                load balancer yourself";
    Some(Finding::warning(Code::HostedZoneUnusable, message, hint).fatal_if(true))
}

/// Warns about a new cluster whose file suggests an operator on the internet, who could not reach it.
fn api_access(world: &World) -> Option<Finding> {
    let is_internet =
        |cidr: &IpNet| matches!(cidr.addr(), IpAddr::V4(one) if !one.is_private() && cidr.prefix_len() > 0);
    let (cidrs, is_public) = (&world.api_access_cidrs, world.controllers.subnets.iter().any(|subnet| subnet.public));
    let (problem, hint) = if !world.is_new() || world.has_peers {
        return None;
    } else if is_public && cidrs.is_empty() {
        ("the list is empty, so `up` can finish only from inside the VPC", "add this machine's public address")
    } else if !is_public && !cidrs.is_empty() && cidrs.iter().all(is_internet) {
        (
            "the ranges are public, but controllers in private subnets cannot be reached from the internet",
            "run `up` inside the VPC or through a VPN, or list public subnets in `subnet_ids`",
        )
    } else {
        return None;
    };
    Some(Finding::warning(Code::ApiUnreachable, format!("api_access_cidrs: {problem}"), hint))
}

/// The addresses that this run of `up` takes from one subnet.
#[derive(Default)]
struct Demand {
    field: &'static str,
    min: u32,
    /// The typical demand, which includes the warm ENI that the VPC CNI keeps on each node.
    usual: u32,
}

/// Estimates how many IP addresses this run of `up` takes from each subnet, by subnet ID, for new machines, their Pods
/// and the load balancer. A fleet (the controllers, or one node group) is assumed to spread evenly over its subnets.
///
/// `min` is what they need to start. `usual` is at least that, and includes one full ENI of Pod addresses per machine.
/// `field` is the cluster file's field to name in a message.
fn demands(world: &World) -> BTreeMap<&str, Demand> {
    let mut demands = BTreeMap::<&str, Demand>::new();
    let mut add_demand = |id, field, min: u32, usual: u32| {
        let demand = demands.entry(id).or_insert(Demand { field, ..Demand::default() });
        demand.min += min;
        demand.usual += usual.max(min);
    };

    // Fleets with the same subnets are summed before rounding up, or each one-worker group would count in every zone.
    let mut totals: Vec<(&[Subnet], u32, u32)> = Vec::new();
    for fleet in world.fleets() {
        let pod_addresses = fleet.added * world.size(fleet).map_or(0, |size| size.addresses_per_interface);
        match totals.iter_mut().find(|(subnets, ..)| *subnets == fleet.subnets.as_slice()) {
            Some((_, total_nodes, total_addresses)) => {
                *total_nodes += fleet.added;
                *total_addresses += pod_addresses;
            }
            None => totals.push((fleet.subnets.as_slice(), fleet.added, pod_addresses)),
        }
    }

    for (subnets, nodes, pod_addresses) in totals {
        let per_zone = |total: u32| total.div_ceil(subnets.len() as u32);
        for subnet in subnets {
            add_demand(subnet.id.as_str(), "subnet_ids", per_zone(nodes), 0);
            if let Some(pod_subnet) = world.pod_subnets.get(&subnet.zone) {
                add_demand(
                    pod_subnet.id.as_str(),
                    "pod_subnet_ids",
                    per_zone(nodes) * MIN_POD_ADDRESSES,
                    per_zone(pod_addresses),
                );
            }
        }
    }

    for id in &world.new_load_balancer_subnets {
        add_demand(id.as_str(), "load_balancer.subnet_ids", LOAD_BALANCER_ADDRESSES, 0);
    }
    if world.adds_api_load_balancer {
        for subnet in &world.controllers.subnets {
            add_demand(subnet.id.as_str(), "api_load_balancer", LOAD_BALANCER_ADDRESSES, 0);
        }
    }
    demands
}

fn free_addresses(world: &World) -> impl Iterator<Item = Finding> {
    demands(world).into_iter().filter_map(|(id, Demand { field, min, usual })| {
        let free = world.free_addresses.get(id).copied().filter(|free| *free < usual)?;
        let need = if free < min { format!("needs at least {min}") } else { format!("would soon use {usual}") };
        let message = format!("{field}: {id} has {free} free addresses, and the cluster {need}");
        let hint = "free some addresses, or use a larger subnet";
        Some(Finding::warning(Code::SubnetUnusable, message, hint).fatal_if(free < min))
    })
}
