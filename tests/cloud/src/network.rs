//! Network interfaces and public addresses, and the default VPC.
//!
//! Public addresses come from the ranges that RFC 5737 reserves for documentation.

use crate::moto::Moto;
use crate::query::Query;
use crate::{Cloud, Element};
use anyhow::{Context as _, Result};
use serde_json::{Value, json};
use std::net::Ipv4Addr;

/// The names of the filters that select the default VPC or its subnets.
const DEFAULT_FILTERS: [&str; 4] = ["is-default", "isDefault", "default-for-az", "defaultForAz"];

/// A network interface in moto.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Interface {
    pub(crate) id: String,
    pub(crate) vpc: String,
    pub(crate) subnet: String,
    pub(crate) subnet_cidr: String,
    pub(crate) zone: String,
    pub(crate) address: Ipv4Addr,
    pub(crate) public_address: Option<Ipv4Addr>,
}

impl Interface {
    /// Creates an interface at the first unused of `offsets` into the subnet. moto would pick an address at random,
    /// including reserved and used ones.
    pub(crate) fn create(moto: &mut Moto, mut params: Value, offsets: impl Iterator<Item = u32>) -> Result<Self> {
        let subnet = subnets(moto, &json!([params["SubnetId"]]))?.pop().context("no such subnet")?;
        let network = first_address(subnet.text("cidrBlock"))?;
        let filter = json!({"Filters": [{"Name": "subnet-id", "Values": [subnet.text("subnetId")]}]});
        let used = moto.call(&Query::from_json("ec2:DescribeNetworkInterfaces", &filter))?;
        let used: Vec<_> = used.list("networkInterfaceSet").iter().map(|one| one.text("privateIpAddress")).collect();
        let mut addresses = offsets.map(|offset| Ipv4Addr::from(network + offset));
        let address = addresses.find(|one| !used.contains(&one.to_string().as_str())).context("the subnet is full")?;
        params["PrivateIpAddress"] = address.to_string().into();
        let created = moto.call(&Query::from_json("ec2:CreateNetworkInterface", &params))?;
        Ok(Self {
            id: created.text("networkInterface/networkInterfaceId").into(),
            vpc: subnet.text("vpcId").into(),
            subnet: subnet.text("subnetId").into(),
            subnet_cidr: subnet.text("cidrBlock").into(),
            zone: subnet.text("availabilityZone").into(),
            address,
            public_address: None,
        })
    }

    /// Returns the address at `offset` into the interface's subnet.
    pub(crate) fn subnet_address(&self, offset: u32) -> Result<Ipv4Addr> {
        Ok(Ipv4Addr::from(first_address(&self.subnet_cidr)? + offset))
    }

    /// Adds a public address that is not an Elastic IP, if `is_public`.
    pub(crate) fn with_public_address(self, is_public: bool) -> Self {
        Self { public_address: is_public.then(|| Ipv4Addr::new(203, 0, 113, self.address.octets()[3])), ..self }
    }
}

fn first_address(cidr: &str) -> Result<u32> {
    let (network, _) = cidr.split_once('/').context("the subnet has no CIDR")?;
    Ok(network.parse::<Ipv4Addr>()?.to_bits())
}

/// Returns the MAC address of the interface with this primary address.
pub(crate) fn mac(address: Ipv4Addr) -> String {
    let [_, _, subnet, host] = address.octets();
    format!("02:00:00:00:{:02x}:{host:02x}", subnet + 1)
}

pub(crate) fn delete_interface(moto: &mut Moto, id: &str) -> Result<()> {
    moto.call(&Query::new("ec2:DeleteNetworkInterface", &[("NetworkInterfaceId", id)])).map(drop)
}

/// Describes the subnets in a JSON array of IDs.
pub(crate) fn subnets(moto: &mut Moto, ids: &Value) -> Result<Vec<Element>> {
    let response = moto.call(&Query::from_json("ec2:DescribeSubnets", &json!({"SubnetIds": ids})))?;
    Ok(response.list("subnetSet").to_vec())
}

/// Returns an address for a new Elastic IP.
pub(crate) fn free_elastic_address(moto: &mut Moto) -> Result<String> {
    let used = moto.call(&Query::new("ec2:DescribeAddresses", &[]))?;
    let is_free = |address: &String| used.list("addressesSet").iter().all(|one| one.text("publicIp") != address);
    (1..255).map(|number| format!("198.51.100.{number}")).find(is_free).context("no Elastic IP is left")
}

/// Handles `DescribeVpcs` and `DescribeSubnets` as if `vpc` were the default VPC. moto's own has addresses outside the
/// emulated network, and cannot be changed. Subnets in [`Cloud::POD_CIDR`] are not default subnets.
pub(crate) fn describe_with_default(moto: &mut Moto, vpc: &str, query: &Query) -> Result<Element> {
    let mut rewritten = query.clone();
    let filters = query.params.iter().filter(|(_, value)| DEFAULT_FILTERS.contains(&value.as_str()));
    for prefix in filters.filter_map(|(name, _)| name.strip_suffix(".Name")) {
        rewritten.params.insert(format!("{prefix}.Name"), "vpc-id".into());
        rewritten.params.insert(format!("{prefix}.Value.1"), vpc.into());
    }
    let mut response = moto.call(&rewritten)?;
    let (list, flag) =
        if query.get("Action") == "DescribeVpcs" { ("vpcSet", "isDefault") } else { ("subnetSet", "defaultForAz") };
    let items = &mut response.entry(list).children;
    let is_for_pods = |item: &Element| item.text("cidrBlock").starts_with(Cloud::POD_CIDR.trim_end_matches("0.0/16"));
    items.retain(|item| item.text(flag) != "true" && (rewritten == *query || !is_for_pods(item)));
    for item in items.iter_mut().filter(|item| item.text("vpcId") == vpc && !is_for_pods(item)) {
        item.set(flag, "true");
    }
    Ok(response)
}
