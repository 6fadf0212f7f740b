//! Reads from a cluster's template what can be reached from where. Pure.
//!
//! Traffic between the cluster's own security groups is left out. Routes and network ACLs are not considered.

use super::diff::template::{Rule, Template, items, logical_id, text};
use e2d_terminal::output::Table;
use ipnet::IpNet;
use serde::Serialize;
use std::net::IpAddr;

const E2D_ADMIN_PORT: i64 = 7981;
const SSH_PORT: i64 = 22;
const NODE_PORTS: (i64, i64) = (30000, 32767);
const ALL_PORTS: (i64, i64) = (0, 65535);
/// A network with a shorter prefix is too large to be one organization's.
const MIN_RESTRICTED_PREFIX: u8 = 8;

/// Something that accepts connections. This is part of the JSON form of `plan`.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(super) struct Exposure {
    name: &'static str,
    ports: String,
    /// CIDRs, prefix lists, and security groups of other stacks whose own rules apply.
    sources: Vec<String>,
    internet: Internet,
}

/// Who on the internet can connect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
enum Internet {
    /// There is no public address, or only private networks are admitted.
    Closed,
    /// There is a public address, and some public networks are or may be admitted.
    Restricted,
    Open,
}

/// Network interfaces that share their security groups.
struct Interfaces<'a> {
    rules: &'a [Rule],
    /// References to the stack's own groups, and IDs of others.
    groups: Vec<String>,
    has_public_address: bool,
}

/// Lists the cluster's endpoints for `plan`, each with the sources that its security groups admit and whether the
/// internet can reach it. The service account issuer has its own stack, so `has_issuer` says whether there is one.
pub(super) fn list(template: &Template, has_issuer: bool) -> Vec<Exposure> {
    let rules = template.rules();
    let interfaces = |groups: &serde_json::Value, has_public_address| Interfaces {
        rules: &rules,
        groups: items(groups).iter().map(text).collect(),
        has_public_address,
    };
    let mut list = Vec::new();

    // Only controllers have ENIs in the template, and all have the same security groups.
    if let Some(interface) = template.of_kind("AWS::EC2::NetworkInterface").next() {
        let has_elastic_ip = template.of_kind("AWS::EC2::EIPAssociation").next().is_some();
        let controllers = interfaces(&interface.properties()["GroupSet"], has_elastic_ip);
        let api_port = template.output("ApiPort").and_then(|port| port.parse().ok());
        list.extend(api_port.map(|port| controllers.port("Kubernetes API", port)));
        list.push(controllers.port("e2d admin API", E2D_ADMIN_PORT));
        list.push(controllers.port("SSH to controllers", SSH_PORT));
    }

    for balancer in template.of_kind("AWS::ElasticLoadBalancingV2::LoadBalancer") {
        let is_public = balancer.properties()["Scheme"] != "internal";
        let nodes = interfaces(&balancer.properties()["SecurityGroups"], is_public);
        let listeners = template.of_kind("AWS::ElasticLoadBalancingV2::Listener");
        for listener in listeners.filter(|one| logical_id(&text(&one.properties()["LoadBalancerArn"])) == balancer.id) {
            let name = match listener.properties()["Protocol"].as_str() {
                Some("TCP") => "API load balancer",
                Some("HTTPS") => "Load balancer (HTTPS)",
                _ => "Load balancer (HTTP)",
            };
            list.extend(listener.properties()["Port"].as_i64().map(|port| nodes.port(name, port)));
        }
    }

    // All node groups have the same subnets and security groups. Controllers use an existing interface instead.
    let mut specifications = (template.of_kind("AWS::EC2::LaunchTemplate"))
        .map(|resource| &resource.properties()["LaunchTemplateData"]["NetworkInterfaces"][0]);
    if let Some(interface) = specifications.find(|interface| interface["Groups"].is_array()) {
        let workers = interfaces(&interface["Groups"], interface["AssociatePublicIpAddress"] == true);
        list.push(workers.port("SSH to workers", SSH_PORT));
        list.push(workers.range("Node ports", format!("{}-{}", NODE_PORTS.0, NODE_PORTS.1), NODE_PORTS));
    }

    // Pods have no public addresses.
    let pods = interfaces(&"${PodSecurityGroup}".into(), false);
    list.push(pods.range("Pods", "all".into(), ALL_PORTS));

    if has_issuer {
        list.push(Exposure {
            name: "Token issuer's public keys",
            ports: "443".into(),
            sources: vec!["0.0.0.0/0".into()],
            internet: Internet::Open,
        });
    }
    list
}

pub(super) fn table(list: &[Exposure]) -> String {
    let mut table = Table::new(&["REACHABLE", "PORTS", "INTERNET", "FROM"]);
    for Exposure { name, ports, sources, internet } in list {
        let internet = match internet {
            Internet::Closed => "no",
            Internet::Restricted => "listed networks only",
            Internet::Open => "OPEN TO THE INTERNET",
        };
        let sources = if sources.is_empty() { "only the cluster itself".into() } else { sources.join(", ") };
        table.row([(*name).into(), ports.clone(), internet.into(), sources]);
    }
    table.text()
}

impl Interfaces<'_> {
    fn port(&self, name: &'static str, port: i64) -> Exposure {
        self.range(name, port.to_string(), (port, port))
    }

    /// Collects the sources of all rules that admit a port from `first` to `last`. A single port is TCP.
    fn range(&self, name: &'static str, ports: String, (first, last): (i64, i64)) -> Exposure {
        let admits = |rule: &&Rule| {
            self.groups.iter().any(|group| logical_id(group) == rule.group)
                && (rule.protocol != "udp" || first != last)
                && rule.ports.is_none_or(|(from, to)| from <= last && first <= to)
        };
        let sources: Vec<&String> = self.rules.iter().filter(admits).map(|rule| &rule.source).collect();
        let cidrs = IpNet::aggregate(&sources.iter().filter_map(|source| source.parse().ok()).collect());
        // The template does not show which addresses a prefix list or an external security group admits.
        let mut others: Vec<String> = sources.into_iter().filter(|source| source.starts_with("pl-")).cloned().collect();
        others.dedup();
        others.extend(
            self.groups.iter().filter(|group| group.starts_with("sg-")).map(|id| format!("the sources of {id}")),
        );
        let internet = cidrs.iter().map(reach).chain(others.iter().map(|_| Internet::Restricted)).max();
        let internet = internet.filter(|_| self.has_public_address).unwrap_or(Internet::Closed);
        Exposure { name, ports, sources: cidrs.iter().map(IpNet::to_string).chain(others).collect(), internet }
    }
}

fn reach(cidr: &IpNet) -> Internet {
    // 100.64.0.0/10 is the shared address space, a common secondary CIDR of a VPC.
    let is_private = |address| match address {
        IpAddr::V4(address) => address.is_private() || matches!(address.octets(), [100, 64..=127, ..]),
        IpAddr::V6(address) => address.is_unique_local(),
    };
    if cidr.prefix_len() < MIN_RESTRICTED_PREFIX {
        Internet::Open
    } else if is_private(cidr.network()) && is_private(cidr.broadcast()) {
        Internet::Closed
    } else {
        Internet::Restricted
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::deploy::up::diff::tests::Fixture;
    use serde_json::json;

    /// Returns the rows, with single spaces between the cells.
    fn rows(fixture: &Fixture, has_issuer: bool) -> Vec<String> {
        let table = table(&list(&fixture.render().0, has_issuer));
        table.lines().skip(1).map(|row| row.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
    }

    fn public(fields: &serde_json::Value) -> Fixture {
        let mut fixture = Fixture::with_workers().with(fields);
        for subnet in &mut fixture.facts.subnets {
            subnet.public = true;
        }
        fixture
    }

    #[test]
    fn a_cluster_in_public_subnets_admits_only_the_allowed_range() {
        let fixture = public(&json!({"api_access_cidrs": ["198.51.100.7/32"], "load_balancer": {}}));
        let expected = [
            "Kubernetes API 443 listed networks only 10.0.0.0/16, 198.51.100.7/32",
            "e2d admin API 7981 listed networks only 10.0.0.0/16, 198.51.100.7/32",
            "SSH to controllers 22 no only the cluster itself",
            "Load balancer (HTTP) 80 listed networks only 10.0.0.0/16, 198.51.100.7/32",
            "SSH to workers 22 no only the cluster itself",
            "Node ports 30000-32767 no 10.0.0.0/16",
            "Pods all no 10.0.0.0/16",
            "Token issuer's public keys 443 OPEN TO THE INTERNET 0.0.0.0/0",
        ];
        assert_eq!(rows(&fixture, true), expected);
    }

    #[test]
    fn each_load_balancer_is_listed_with_its_own_sources() {
        let site = json!({"access_cidrs": ["0.0.0.0/0"]});
        let fields = json!({"api_access_cidrs": ["198.51.100.7/32"], "api_load_balancer": {}, "load_balancer": site});

        let mut rows = rows(&public(&fields), false);
        rows.retain(|row| row.contains("balancer"));

        let api = "API load balancer 443 listed networks only 198.51.100.7/32";
        assert_eq!(rows, [api, "Load balancer (HTTP) 80 OPEN TO THE INTERNET 0.0.0.0/0"]);
    }

    #[test]
    fn only_a_public_address_is_open_to_the_internet() {
        let open = |fixture: &Fixture| -> Vec<&str> {
            let list = list(&fixture.render().0, false).into_iter();
            list.filter(|one| one.internet == Internet::Open).map(|one| one.name).collect()
        };
        let fields = |scheme: &str| json!({"api_access_cidrs": ["0.0.0.0/0"], "ssh_access_cidrs": ["0.0.0.0/1"], "load_balancer": {"scheme": scheme}});
        let machines = ["Kubernetes API", "e2d admin API", "SSH to controllers", "SSH to workers"];
        assert_eq!(open(&public(&fields("internal"))), machines);
        assert!(open(&public(&fields("internet-facing"))).contains(&"Load balancer (HTTP)"));
        assert_eq!(open(&Fixture::with_workers().with(&fields("internal"))), [""; 0]);
    }

    #[test]
    fn prefix_lists_and_foreign_security_groups_are_named() {
        let mut fixture = public(&json!({}));
        fixture.facts.prefix_lists = vec!["pl-1".into()];
        fixture.facts.default_security_groups = vec!["sg-1".into()];
        assert_eq!(
            rows(&fixture, false)[0],
            "Kubernetes API 443 listed networks only 10.0.0.0/16, pl-1, the sources of sg-1"
        );
    }
}
