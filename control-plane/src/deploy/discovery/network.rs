//! Finds the VPC and the shared resources in it.

use super::subnets::{Layout, Placement, not_found};
use crate::deploy::deployed::Target;
use anyhow::Result;
use control_plane_aws::Vpc;
use control_plane_stack::Outputs;
use ipnet::IpNet;

/// The network that a cluster is deployed into.
pub(crate) struct Network {
    pub(crate) vpc_id: String,
    pub(crate) vpc_cidrs: Vec<IpNet>,
    pub(crate) placement: Placement,
    pub(crate) default_security_groups: Vec<String>,
    pub(crate) prefix_lists: Vec<String>,
    pub(crate) prefix_list_cidrs: Vec<IpNet>,
}

impl Network {
    pub(crate) async fn find(target: &Target, current: Option<&Outputs>) -> Result<Self> {
        let Target { aws, file, names, .. } = target;
        let vpc = find_vpc(target, current).await?;
        let (in_vpc, service) = (("vpc-id", vpc.id.as_str()), format!("tag:{}", names.tag("service")));
        let (subnets, tables) = (aws.subnets(&[in_vpc]).await?, aws.subnet_routing(&vpc.id).await?);
        let in_use = current.into_iter().flat_map(|outputs| &outputs.controllers).map(|one| one.subnet_id.clone());
        let layout = Layout { vpc: &vpc.id, names, subnets, tables, in_use: in_use.collect() };
        let placement = layout.assign(&file.subnet_ids, &file.pod_subnet_ids)?;
        let mut default_security_groups = aws.security_group_ids(&[in_vpc, (&service, "DefaultSecurityGroup")]).await?;
        default_security_groups.sort();
        let prefix_lists = find_prefix_lists(target).await?;
        let mut entries = Vec::new();
        for list in &prefix_lists {
            entries.extend(aws.prefix_list_entries(list).await?);
        }
        let (vpc_cidrs, prefix_list_cidrs) = (parse_cidrs(&vpc.cidrs)?, parse_cidrs(&entries)?);
        Ok(Self { vpc_id: vpc.id, vpc_cidrs, placement, default_security_groups, prefix_lists, prefix_list_cidrs })
    }
}

async fn find_vpc(target: &Target, current: Option<&Outputs>) -> Result<Vpc> {
    let Target { aws, file, names, account, .. } = target;
    let location = format!("in account {account}, {}", names.region);
    let id = match (&file.vpc_id, file.subnet_ids.first()) {
        (Some(id), _) => Some(id.clone()),
        (None, Some(id)) => {
            let subnet = aws.subnets(&[("subnet-id", id)]).await?.pop();
            Some(subnet.ok_or_else(|| not_found(format!("subnet {id} does not exist {location}")))?.vpc_id)
        }
        (None, None) => current.map(|outputs| outputs.vpc_id.clone()),
    };
    let [service, environment] = ["service", "sysenv"].map(|name| format!("tag:{}", names.tag(name)));
    let filters = match &id {
        Some(id) => vec![("vpc-id", id.as_str())],
        None => vec![(service.as_str(), "VPC"), (environment.as_str(), names.environment.as_str())],
    };
    let [vpc] = <[Vpc; 1]>::try_from(aws.vpcs(&filters).await?).map_err(|found| {
        let filters: Vec<String> = filters.iter().map(|(name, value)| format!("{name}={value}")).collect();
        not_found(format!("expected one VPC with {} {location}; found {}", filters.join(" and "), found.len()))
    })?;
    Ok(vpc)
}

async fn find_prefix_lists(Target { aws, names, .. }: &Target) -> Result<Vec<String>> {
    let mut lists = aws.prefix_lists().await?;
    lists.retain(|_, tags| {
        let tag = |name| tags.get(&names.tag(name)).map_or("", String::as_str);
        tag("sysenv") == names.environment
            && tag("role") == "Supernet"
            && matches!(tag("service"), "DefaultPrefixList" | "PeeredPrefixList")
    });
    Ok(lists.into_keys().collect())
}

fn parse_cidrs(texts: &[String]) -> Result<Vec<IpNet>> {
    let mut cidrs = texts.iter().map(|text| text.parse()).collect::<Result<Vec<IpNet>, _>>()?;
    cidrs.sort();
    cidrs.dedup();
    Ok(cidrs)
}
