//! Keeps the hub's links and routes current: a veth pair for each secondary ENI, and the routes whose target is an ENI.

use super::{Fabric, SLOW_POLL_INTERVAL};
use crate::eni::Eni;
use crate::host::MTU;
use crate::network::mac;
use crate::query::Query;
use crate::state::State;
use crate::{Element, Host, InstanceState, lock};
use anyhow::Result;
use e2d_testkit::Network;
use std::sync::Arc;

/// The `ip` commands that add something to the hub, and the one that removes it.
#[derive(PartialEq)]
struct Item {
    add: String,
    remove: String,
}

pub(super) fn run(Fabric { gateway, network, directory }: &Fabric) -> Result<()> {
    let (api, hub, batch) = (&gateway.api, network.node(Network::HUB), directory.join("links"));
    let mut applied: Vec<Item> = Vec::new();
    while !lock(&api.state).closed {
        let tables = api.send(&Query::new("ec2:DescribeRouteTables", &[]))?;
        let subnets = api.send(&Query::new("ec2:DescribeSubnets", &[]))?;
        let state = lock(&api.state);
        let mut desired = routes(&state, tables.list("routeTableSet"), subnets.list("subnetSet"));
        // Holding the machines keeps their namespaces from being deleted meanwhile.
        let mut hosts: Vec<Arc<Host>> = Vec::new();
        for instance in state.instances.iter().filter(|instance| instance.state != InstanceState::Terminated) {
            let Some(host) = instance.host.upgrade() else { continue };
            for eni in state.enis_of(instance).iter().filter(|eni| eni.device_index > 0) {
                desired.extend(link(&host, eni)?);
            }
            hosts.push(host);
        }
        drop(state);

        for item in applied.iter().filter(|item| !desired.contains(item)) {
            // A link and its routes are already gone if their machine's namespace is.
            let _ = hub.ip(&item.remove.split(' ').collect::<Vec<_>>());
        }
        let new: Vec<_> = desired.iter().filter(|item| !applied.contains(item)).map(|item| item.add.as_str()).collect();
        if !new.is_empty() {
            fs_err::write(&batch, new.join("\n") + "\n")?;
            hub.ip(&["-batch", batch.as_str()])?;
        }
        applied = desired;
        drop(hosts);
        std::thread::sleep(SLOW_POLL_INTERVAL);
    }
    Ok(())
}

/// As on EC2, the instance never has to answer ARP for a secondary address.
fn link(host: &Host, eni: &Eni) -> Result<Vec<Item>> {
    let (mac, router) = (mac(eni.interface.address), eni.interface.subnet_address(1)?);
    let name = format!("{:.15}", eni.interface.id);
    let peer = format!("eth{} address {mac} mtu {MTU} netns {}", eni.device_index, host.namespace.name());
    let pair = Item {
        add: format!("link add name {name} mtu {MTU} up type veth peer name {peer}\naddress add {router} dev {name}"),
        remove: format!("link delete {name}"),
    };
    let address = |address| Item {
        add: format!("route replace {address} dev {name}\nneighbor replace {address} lladdr {mac} dev {name}"),
        remove: format!("route delete {address} dev {name}"),
    };
    Ok(std::iter::once(pair).chain(eni.addresses().map(address)).collect())
}

/// Returns a policy rule for each subnet and each of its routes to an ENI. Every target has its own routing table.
fn routes(state: &State, tables: &[Element], subnets: &[Element]) -> Vec<Item> {
    let mut items = Vec::new();
    for subnet in subnets {
        let table = table_of(tables, subnet.text("vpcId"), subnet.text("subnetId"));
        for route in table.into_iter().flat_map(|table| table.list("routeSet")) {
            let id = route.text("networkInterfaceId");
            let forwards = state.resource(id).is_some_and(|eni| eni.properties["SourceDestCheck"] == false);
            let Some(target) = state.holder(id).filter(|_| forwards).map(|instance| instance.address) else { continue };
            let (source, destination) = (subnet.text("cidrBlock"), route.text("destinationCidrBlock"));
            let number = target.octets()[3];
            let rule = format!("from {source} to {destination} table {number}");
            items.push(Item {
                add: format!("route replace default via {target} table {number}\nrule add priority 100 {rule}"),
                remove: format!("rule delete {rule}"),
            });
        }
    }
    items
}

/// Returns a subnet's own route table, or else its VPC's main one.
pub(super) fn table_of<'a>(tables: &'a [Element], vpc: &str, subnet: &str) -> Option<&'a Element> {
    let find = |field: &str, value: &str| {
        let mut tables = tables.iter().filter(|table| table.text("vpcId") == vpc);
        tables.find(|table| table.list("associationSet").iter().any(|association| association.text(field) == value))
    };
    find("subnetId", subnet).or_else(|| find("main", "true"))
}
