//! The security groups of controllers, workers, Pods, advertisers and the load balancer. Outbound traffic is
//! unrestricted.

use super::builder::Builder;
use super::service_balancers;
use crate::error::at_most;
use crate::ports::{Ports, RESERVED_TCP, RESERVED_UDP, unreserved};
use crate::template::{Resource, tag_list};
use crate::{Error, LoadBalancer};
use ipnet::IpNet;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Default VPC quotas.
const MAX_RULES: usize = 60;
const MAX_GROUPS_PER_INTERFACE: usize = 5;

const SSH: Traffic = Traffic::tcp(22);
/// Requires a client certificate of the etcd CA. `roll`, `pause` and `status` connect to it.
const E2D_ADMIN: Traffic = Traffic::tcp(7981);
/// DNS (7983), and the pool's gossip of the DNS server (7985) and an advertiser (7986). One range saves rules; 7984 is
/// bound only on loopback.
const DNS_AND_POOL: [Traffic; 2] = [Traffic::Tcp(7983..=7986), Traffic::Udp(7983..=7986)];
const ADVERTISER: [Traffic; 2] = [Traffic::tcp(7986), Traffic::Udp(7986..=7986)];
const KUBELET: Traffic = Traffic::tcp(10250);
/// Traefik's HTTP, HTTPS and health check ports.
const INGRESS: [Traffic; 3] = [Traffic::tcp(8080), Traffic::tcp(8443), Traffic::tcp(9000)];
const NODE_PORTS: [Traffic; 2] = [Traffic::Tcp(30000..=32767), Traffic::Udp(30000..=32767)];

pub(super) struct Security {
    /// The groups of each controller's ENI.
    pub(super) groups: Vec<Value>,
    /// The rule that lets controllers reach each other.
    pub(super) peer_rule: Resource,
    pub(super) workers: Resource,
    pub(super) worker_peer_rule: Resource,
}

enum Traffic {
    All,
    Tcp(Ports),
    Udp(Ports),
}

impl Traffic {
    const fn tcp(port: u16) -> Self {
        Self::Tcp(port..=port)
    }
}

#[derive(Clone)]
enum Source<'a> {
    Cidr(IpNet),
    PrefixList(&'a str),
    Group(&'a Resource),
}

/// Adds the security groups of Pods, controllers, workers and advertisers (other machines that announce services to the
/// cluster's DNS). Returns those that other resources refer to. A peer rule allows all traffic within one group.
///
/// Fails if a group has more rules, or a controller more groups, than the default VPC quotas allow.
pub(super) fn add(stack: &mut Builder<'_>) -> Result<Security, Error> {
    let config = stack.config;
    let facts = stack.facts;
    let prefix_lists: BTreeSet<&str> = facts.prefix_lists.iter().map(String::as_str).collect();
    let prefix_lists: Vec<_> = prefix_lists.into_iter().map(Source::PrefixList).collect();
    let vpc = cidrs(&[&facts.vpc_cidrs]);
    let vpc_and_peers = cidrs(&[&facts.vpc_cidrs, &config.peered_cidrs]);

    // By address, not by group: workers from other stacks and load balancers also connect to Pods.
    let pods =
        add_group(stack, "Pod", &rules("Pod network", &[Traffic::All], &[&vpc_and_peers[..], &prefix_lists].concat()))?;

    let metrics: Vec<_> = stack.features.metrics_ports.iter().copied().map(Traffic::tcp).collect();
    let api_clients = [&facts.vpc_cidrs[..], &config.peered_cidrs, &config.api_access_cidrs].concat();
    let ingress = [
        rules("Kubernetes API", &[Traffic::tcp(config.api_port)], &[cidrs(&[&api_clients]), prefix_lists].concat()),
        rules("e2d admin API", &[E2D_ADMIN], &cidrs(&[&api_clients, &facts.prefix_list_cidrs])),
        rules("Kubelet metrics", &[KUBELET], &[Source::Group(&pods)]),
        rules("Control plane metrics", &metrics, &[Source::Group(&pods)]),
        rules("DNS and service pool", &DNS_AND_POOL, &vpc),
        rules("SSH", &[SSH], &ssh_clients(stack)),
    ];
    let controllers = add_group(stack, "Controller", &ingress.concat())?;

    let ingress = [
        rules("Kubelet and host network Pods", &[Traffic::All], &[Source::Group(&controllers), Source::Group(&pods)]),
        rules("Ingress", &INGRESS, &vpc),
        rules("Service pool", &ADVERTISER, &vpc),
        rules("Node ports", &NODE_PORTS, &vpc_and_peers),
        rules("SSH", &[SSH], &if stack.features.node_groups.is_empty() { Vec::new() } else { ssh_clients(stack) }),
    ];
    let workers = add_group(stack, "Worker", &ingress.concat())?;
    let worker_peer_rule = add_peer_rule(stack, "Worker", &workers);
    add_group(stack, "Advertiser", &rules("Service pool", &ADVERTISER, &vpc))?;

    if stack.features.load_balancer_services {
        for (role, group) in [("pod", &pods), ("worker", &workers)] {
            let mut tags = stack.names.tags(role);
            tags.extend([service_balancers::target_tag(stack.names)]);
            stack.template.set_property(group, "Tags", tag_list(tags).into());
        }
    }

    // The groups to attach to each controller's ENI.
    let mut groups = vec![controllers.reference()];
    if config.clusterip_routes {
        groups.extend(add_clusterip_groups(stack)?);
    }
    groups.extend(facts.default_security_groups.iter().collect::<BTreeSet<_>>().into_iter().map(|id| json!(id)));
    at_most("the number of security groups on a controller", groups.len(), MAX_GROUPS_PER_INTERFACE)?;
    Ok(Security { groups, peer_rule: add_peer_rule(stack, "Controller", &controllers), workers, worker_peer_rule })
}

pub(super) fn add_load_balancer(
    stack: &mut Builder<'_>,
    settings: &LoadBalancer,
    has_https: bool,
) -> Result<Resource, Error> {
    let (config, facts) = (stack.config, stack.facts);
    let clients = if settings.access_cidrs.is_empty() {
        cidrs(&[&facts.vpc_cidrs, &facts.prefix_list_cidrs, &config.peered_cidrs, &config.api_access_cidrs])
    } else {
        cidrs(&[&settings.access_cidrs])
    };
    let traffic: Vec<_> = [80].into_iter().chain(has_https.then_some(443)).map(Traffic::tcp).collect();
    add_group(stack, "LoadBalancer", &rules("Load balancer", &traffic, &clients))
}

pub(super) fn add_api_load_balancer(stack: &mut Builder<'_>) -> Result<Resource, Error> {
    let config = stack.config;
    let clients = cidrs(&[&config.api_access_cidrs]);
    add_group(stack, "ApiLoadBalancer", &rules("Kubernetes API", &[Traffic::tcp(config.api_port)], &clients))
}

fn ssh_clients(Builder { config, facts, .. }: &Builder<'_>) -> Vec<Source<'static>> {
    let has_login = config.key_pair.is_some() || !config.ssh_users.is_empty();
    cidrs(&[if has_login && config.ssh_access_cidrs.is_empty() { &facts.vpc_cidrs } else { &config.ssh_access_cidrs }])
}

/// A rule cannot match the destination address, so routed traffic is allowed on all ports but the controller's own.
///
/// The rules name the prefix lists' entries, because each reference to a list counts as its maximum size.
fn add_clusterip_groups(stack: &mut Builder<'_>) -> Result<Vec<Value>, Error> {
    let tcp = unreserved(&RESERVED_TCP).map(Traffic::Tcp);
    let traffic: Vec<_> = tcp.chain(unreserved(&RESERVED_UDP).map(Traffic::Udp)).collect();
    let sources = cidrs(&[&stack.facts.vpc_cidrs, &stack.facts.prefix_list_cidrs, &stack.config.peered_cidrs]);
    let groups = sources.chunks(MAX_RULES / traffic.len()).zip(1..).map(|(sources, number)| {
        Ok(add_group(stack, &format!("ClusterIp{number}"), &rules("Routed cluster IPs", &traffic, sources))?
            .reference())
    });
    groups.collect()
}

fn add_group(stack: &mut Builder<'_>, name: &str, rules: &[Value]) -> Result<Resource, Error> {
    let id = format!("{name}SecurityGroup");
    at_most(&format!("the number of rules in {id}"), rules.len() + 1, MAX_RULES)?; // One may be the peer rule.
    let properties = json!({
        // Changing the description replaces the group.
        "GroupDescription": format!("{name} traffic of Kubernetes cluster {}", stack.names.cluster),
        "VpcId": stack.facts.vpc_id,
        "SecurityGroupIngress": rules,
        "Tags": stack.tags(&name.to_lowercase()),
    });
    let group = stack.template.add(&id, "AWS::EC2::SecurityGroup", properties);
    stack.template.output(&id, group.reference());
    Ok(group)
}

/// Allows all traffic within a group. The rule is a separate resource, because a group cannot refer to itself inline.
fn add_peer_rule(stack: &mut Builder<'_>, name: &str, group: &Resource) -> Resource {
    let mut properties = rule("Members of this group", &Traffic::All, &Source::Group(group));
    properties["GroupId"] = group.reference();
    stack.template.add(&format!("{name}PeerIngress"), "AWS::EC2::SecurityGroupIngress", properties)
}

/// Merges overlapping networks, because EC2 rejects duplicate rules. Controllers have no IPv6 addresses.
fn cidrs(lists: &[&[IpNet]]) -> Vec<Source<'static>> {
    IpNet::aggregate(&lists.concat()).into_iter().filter(|cidr| cidr.addr().is_ipv4()).map(Source::Cidr).collect()
}

fn rules(description: &str, traffic: &[Traffic], sources: &[Source<'_>]) -> Vec<Value> {
    sources.iter().flat_map(|source| traffic.iter().map(|traffic| rule(description, traffic, source))).collect()
}

fn rule(description: &str, traffic: &Traffic, source: &Source<'_>) -> Value {
    let mut rule = match traffic {
        Traffic::All => json!({"IpProtocol": "-1"}),
        Traffic::Tcp(ports) => json!({"IpProtocol": "tcp", "FromPort": ports.start(), "ToPort": ports.end()}),
        Traffic::Udp(ports) => json!({"IpProtocol": "udp", "FromPort": ports.start(), "ToPort": ports.end()}),
    };
    match source {
        Source::Cidr(cidr) => rule["CidrIp"] = json!(cidr),
        Source::PrefixList(id) => rule["SourcePrefixListId"] = json!(id),
        Source::Group(group) => rule["SourceSecurityGroupId"] = group.reference(),
    }
    rule["Description"] = description.into();
    rule
}
