//! The VPC's resolver. It serves the stacks' A records, load balancers and distributions, STS, the image registries
//! and the instances' private names. It answers NXDOMAIN for every other name.

use crate::api::Api;
use crate::resource::{DISTRIBUTION, LOAD_BALANCER, RECORD, Resource, items};
use crate::vpc::{STS_HOSTS, registry};
use crate::{Cloud, lock};
use anyhow::Result;
use std::net::Ipv4Addr;

const HEADER_BYTES: usize = 12;
const TYPE_A: [u8; 2] = [0, 1];
const NXDOMAIN: u8 = 3;
/// A pointer to the question's name, type A, class IN, a TTL of 1 s, and the length of an address (RFC 1035, 4.1.3).
const ANSWER_PREFIX: [u8; 12] = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 1, 0, 4];

pub(crate) async fn serve(api: &Api, socket: std::net::UdpSocket) -> Result<()> {
    socket.set_nonblocking(true)?;
    let socket = tokio::net::UdpSocket::from_std(socket)?;
    let mut query = [0; 512];
    loop {
        let (length, peer) = socket.recv_from(&mut query).await?;
        let response = answer(&query[..length], &lock(&api.state).resources);
        if let Some(response) = response {
            socket.send_to(&response, peer).await?;
        }
    }
}

/// Returns the addresses of a name, or `None` if it does not exist.
pub(crate) fn resolve(resources: &[Resource], name: &str) -> Option<Vec<Ipv4Addr>> {
    let name = name.trim_end_matches('.');
    let is_distribution = |one: &Resource| one.kind == DISTRIBUTION && one.attribute("DomainName") == name;
    if let Some(address) = name.strip_prefix("ip-").and_then(|name| name.strip_suffix(".ec2.internal")) {
        return Some(vec![address.replace('-', ".").parse().ok()?]);
    }
    if STS_HOSTS.contains(&name) || registry::HOSTS.contains(&name) || resources.iter().any(is_distribution) {
        return Some(vec![Cloud::RESOLVER]);
    }
    let is_balancer =
        |one: &&Resource| one.kind == LOAD_BALANCER && one.attribute("DNSName").eq_ignore_ascii_case(name);
    if let Some(balancer) = resources.iter().find(is_balancer) {
        return Some(balancer.interfaces.iter().map(|one| one.public_address.unwrap_or(one.address)).collect());
    }
    let find = |name: &str| {
        let mut records = resources.iter().filter(|one| one.kind == RECORD && one.text("Type") == "A");
        records.find(|record| record.id.trim_end_matches('.').eq_ignore_ascii_case(name))
    };
    let record = find(name).or_else(|| find(&format!("*.{}", name.split_once('.')?.1)))?;
    match record.properties["AliasTarget"]["DNSName"].as_str() {
        Some(target) => resolve(resources, target.trim_start_matches("dualstack.")),
        None => items(&record.properties["ResourceRecords"]).iter().map(|one| one.as_str()?.parse().ok()).collect(),
    }
}

fn answer(query: &[u8], resources: &[Resource]) -> Option<Vec<u8>> {
    let (mut labels, mut end) = (Vec::new(), HEADER_BYTES);
    while let length @ 1.. = usize::from(*query.get(end)?) {
        labels.push(String::from_utf8_lossy(query.get(end + 1..=end + length)?));
        end += length + 1;
    }
    let (name, question) = (labels.join("."), query.get(HEADER_BYTES..end + 5)?);
    let found = resolve(resources, &name);
    let code = if found.is_some() { 0 } else { NXDOMAIN };
    let addresses = found.filter(|_| query[end + 1..end + 3] == TYPE_A).unwrap_or_default();
    let mut response = vec![query[0], query[1], 0x81, 0x80 | code, 0, 1, 0, addresses.len() as u8, 0, 0, 0, 0];
    response.extend(question);
    for address in addresses {
        response.extend(ANSWER_PREFIX.into_iter().chain(address.octets()));
    }
    Some(response)
}
