//! Finds the VPC and the shared resources in it.

use super::current::Current;
use super::default_vpc;
use super::subnets::{Layout, Placement, not_found};
use crate::code::Code;
use crate::deploy::deployed::Target;
use anyhow::Result;
use control_plane_aws::Vpc;
use control_plane_stack::Outputs;
use e2d_terminal::exit::Exit;
use ipnet::IpNet;

/// The value of `vpc_id` that selects the region's default VPC.
const DEFAULT_VPC: &str = "default";

/// The network that a cluster is deployed into.
pub(crate) struct Network {
    pub(crate) vpc_id: String,
    pub(crate) vpc_cidrs: Vec<IpNet>,
    pub(crate) placement: Placement,
    pub(crate) default_security_groups: Vec<String>,
    pub(crate) prefix_lists: Vec<String>,
    pub(crate) prefix_list_cidrs: Vec<IpNet>,
    /// Read only for a cluster with node groups.
    pub(crate) current: Current,
}

impl Network {
    /// Finds the network. `outputs` are those of the existing stack.
    pub(crate) async fn find(target: &Target, outputs: Option<&Outputs>) -> Result<Self> {
        let current = async {
            let may_have_workers = outputs.is_some() && !target.cluster.node_groups.is_empty();
            if may_have_workers { Box::pin(Current::read(target)).await } else { Ok(Current::default()) }
        };
        let (vpc, (prefix_lists, entries), current) =
            tokio::try_join!(Box::pin(find_vpc(target, outputs)), Box::pin(find_prefix_lists(target)), current)?;
        let (placement, default_security_groups) = tokio::try_join!(
            Box::pin(find_placement(target, &vpc.id, outputs, &current)),
            Box::pin(find_security_groups(target, &vpc.id)),
        )?;
        Ok(Self {
            vpc_cidrs: parse_cidrs(&vpc.cidrs)?,
            vpc_id: vpc.id,
            placement,
            default_security_groups,
            prefix_lists,
            prefix_list_cidrs: parse_cidrs(&entries)?,
            current,
        })
    }
}

async fn find_placement(target: &Target, vpc: &str, outputs: Option<&Outputs>, current: &Current) -> Result<Placement> {
    let Target { aws, file, names, .. } = target;
    let controllers = outputs.into_iter().flat_map(|outputs| &outputs.controllers);
    let in_use: Vec<String> = controllers.map(|one| one.subnet_id.clone()).collect();
    let in_vpc = [("vpc-id", vpc)];
    let (subnets, tables) = tokio::try_join!(aws.subnets(&in_vpc), aws.subnet_routing(vpc))?;
    let subnet_ids = if file.vpc_id.as_deref() == Some(DEFAULT_VPC) && file.subnet_ids.is_empty() {
        Box::pin(default_vpc::subnets(target, vpc, &in_use, current)).await?
    } else {
        file.subnet_ids.clone()
    };
    Ok(Layout { vpc, names, subnets, tables, in_use }.assign(&subnet_ids, &file.pod_subnet_ids)?)
}

async fn find_security_groups(Target { aws, names, .. }: &Target, vpc: &str) -> Result<Vec<String>> {
    let service = format!("tag:{}", names.tag("service"));
    let mut ids = aws.security_group_ids(&[("vpc-id", vpc), (&service, "DefaultSecurityGroup")]).await?;
    ids.sort();
    Ok(ids)
}

/// Finds the cluster's VPC by the first of these that is available: `vpc_id`, the first of `subnet_ids`, the deployed
/// stack's outputs, or the environment's tags. Fails unless exactly one VPC matches.
async fn find_vpc(target: &Target, deployed: Option<&Outputs>) -> Result<Vpc> {
    let Target { aws, file, names, account, .. } = target;
    let location = format!("in account {account}, {}", names.region);

    let id = match (&file.vpc_id, file.subnet_ids.first()) {
        (Some(id), _) if id == DEFAULT_VPC => {
            return aws.vpcs(&[("is-default", "true")]).await?.pop().ok_or_else(|| {
                let error = Code::NetworkNotFound.error(format!("vpc_id: there is no default VPC {location}"));
                let create = format!("aws ec2 create-default-vpc --region {}", names.region);
                let hint = format!("create one with `{create}`, or replace `vpc_id` with `subnet_ids`");
                error.hint(hint).exit(Exit::BadConfiguration).into()
            });
        }
        (Some(id), _) => Some(id.clone()),
        (None, Some(id)) => {
            let subnet = aws.subnets(&[("subnet-id", id)]).await?.pop();
            Some(subnet.ok_or_else(|| not_found(format!("subnet {id} does not exist {location}")))?.vpc_id)
        }
        (None, None) => deployed.map(|outputs| outputs.vpc_id.clone()),
    };

    let [service, environment] = ["service", "sysenv"].map(|name| format!("tag:{}", names.tag(name)));
    let filters = match &id {
        Some(id) => vec![("vpc-id", id.as_str())],
        None => vec![(service.as_str(), "VPC"), (environment.as_str(), names.environment.as_str())],
    };

    let vpcs = aws.vpcs(&filters).await?;
    let [vpc] = <[Vpc; 1]>::try_from(vpcs).map_err(|vpcs| {
        let filters: Vec<String> = filters.iter().map(|(name, value)| format!("{name}={value}")).collect();
        not_found(format!("expected one VPC with {} {location}; found {}", filters.join(" and "), vpcs.len()))
    })?;
    Ok(vpc)
}

/// Returns the IDs of the trusted prefix lists, and their entries.
async fn find_prefix_lists(Target { aws, names, .. }: &Target) -> Result<(Vec<String>, Vec<String>)> {
    let mut lists = aws.prefix_lists().await?;
    lists.retain(|_, tags| {
        let tag = |name| tags.get(&names.tag(name)).map_or("", String::as_str);
        tag("sysenv") == names.environment
            && tag("role") == "Supernet"
            && matches!(tag("service"), "DefaultPrefixList" | "PeeredPrefixList")
    });
    let mut entries = Vec::new();
    for list in lists.keys() {
        entries.extend(aws.prefix_list_entries(list).await?);
    }
    Ok((lists.into_keys().collect(), entries))
}

fn parse_cidrs(texts: &[String]) -> Result<Vec<IpNet>> {
    let mut cidrs = texts.iter().map(|text| text.parse()).collect::<Result<Vec<IpNet>, _>>()?;
    cidrs.sort();
    cidrs.dedup();
    Ok(cidrs)
}
