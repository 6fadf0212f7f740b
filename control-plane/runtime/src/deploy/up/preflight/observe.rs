//! Reads the account for the checks. The number of requests does not grow with the number of node groups.

use super::world::{AccountPlan, Fleet, KeyPair, Usage, World};
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::discovery::{self, Current, Network};
use anyhow::{Context as _, Result};
use control_plane_aws::{Aws, Group, Quota};
use control_plane_stack::{Config, Facts, Features, NodeGroup, Subnet, controller_subnets, worker_subnets};
use futures_util::future::join_all;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Bounds the lookups of quotas and their use, which are slow in a large account and fail during a zone outage.
const QUOTA_TIMEOUT: Duration = Duration::from_secs(15);

/// Gathers the input of the preflight checks: the machines that `up` would add, and the account's instance types, free
/// addresses, DNS records and quotas. `deployed` is `None` for a new cluster.
///
/// A failed lookup of a quota, the plan or the key pair is recorded in the result. Any other failure is an error.
pub(super) async fn observe(
    target: &Target,
    config: &Config,
    facts: &Facts,
    features: &Features,
    deployed: Option<&Deployed>,
) -> Result<World> {
    let aws = &target.aws;
    let type_names = discovery::instance_types(&target.cluster);
    let lookups = async {
        let vpc = &facts.vpc_id;
        anyhow::Ok(tokio::try_join!(
            aws.instance_types(&type_names),
            aws.offerings(&type_names),
            aws.free_addresses(vpc),
            aws.dns_servers(vpc)
        )?)
    };
    let ((types, offerings, free_addresses, dns_servers), network, (current, groups)) = tokio::try_join!(
        Box::pin(lookups),
        Box::pin(Network::find(target, deployed.map(|deployed| &deployed.outputs))),
        Box::pin(deployment(deployed)),
    )?;

    let subnets_of_workers = worker_subnets(config, facts)?;
    let fleet_of = |group: &NodeGroup| {
        let outputs = deployed.and_then(|deployed| deployed.features.node_groups.get(&group.name));
        let existing = groups.iter().find(|existing| outputs.is_some_and(|outputs| outputs.group == existing.name));
        anyhow::Ok(worker_fleet(
            group,
            &group.subnets(&target.names, &subnets_of_workers)?,
            existing,
            features.is_paused,
        ))
    };

    let placement = &network.placement;
    let pod_subnet = |zone: &String| Some((zone.clone(), placement.pod_subnet(zone)?.clone()));
    let is_new_to_load_balancer =
        |id: &String| features.load_balancer.iter().all(|one| !current.has_load_balancer_in(id, one.scheme));

    let mut world = World {
        region: target.names.region.clone(),
        controllers: controller_fleet(config, controller_subnets(config, facts)?, deployed.is_none()),
        node_groups: features.node_groups.iter().map(fleet_of).collect::<Result<_>>()?,
        types,
        offerings,
        pod_subnets: placement.pod_subnets.keys().filter_map(pod_subnet).collect(),
        new_load_balancer_subnets: features
            .load_balancer_subnets
            .iter()
            .map(|one| one.id.clone())
            .filter(is_new_to_load_balancer)
            .collect(),
        adds_api_load_balancer: features.api_load_balancer.is_some()
            && deployed.is_none_or(|deployed| deployed.features.api_load_balancer.is_none()),
        foreign_records: Box::pin(foreign_records(aws, features, &current)).await?,
        current,
        free_addresses,
        has_private_zone: facts.hosted_zone_id.is_none(),
        dns_servers,
        vpc_cidrs: facts.vpc_cidrs.clone(),
        api_access_cidrs: config.api_access_cidrs.clone(),
        has_peers: !config.peered_cidrs.is_empty() || !facts.prefix_lists.is_empty(),
        usage: BTreeMap::new(),
        account_plan: AccountPlan::Unrestricted,
        key_pair: None,
    };

    if let Some(name) = config.key_pair.clone() {
        let existing = bounded(async { Ok(aws.key_pair_names().await?) }).await;
        world.key_pair = Some(KeyPair { name, existing });
    }

    if world.has_new_type() && target.names.partition() == "aws" {
        world.account_plan = bounded(account_plan(aws)).await.unwrap_or_else(AccountPlan::Unknown);
    }

    // Only a new controller type or a node group can increase the cluster's use of a quota.
    if world.has_new_controller_type() || !world.node_groups.is_empty() {
        world.usage = Box::pin(usage(target, &world, &groups)).await;
    }
    Ok(world)
}

async fn account_plan(aws: &Aws) -> Result<AccountPlan> {
    if !Box::pin(aws.is_on_free_plan()).await? {
        return Ok(AccountPlan::Unrestricted);
    }
    Ok(AccountPlan::Free(Box::pin(aws.free_tier_instance_types()).await?))
}

/// Returns the deployed choices, and the Auto Scaling groups of controllers and workers.
async fn deployment(deployed: Option<&Deployed>) -> Result<(Current, Vec<Group>)> {
    let Some(deployed) = deployed else { return Ok(Default::default()) };
    let (current, controllers, workers) =
        tokio::try_join!(Current::read(&deployed.target), deployed.groups(), deployed.node_groups())?;
    Ok((current, [controllers, workers].concat()))
}

/// Returns the record types that exist for each domain that the stack has no record for yet.
async fn foreign_records(aws: &Aws, features: &Features, current: &Current) -> Result<BTreeMap<String, Vec<String>>> {
    let mut records = BTreeMap::new();
    // One at a time, because Route 53 allows five requests a second.
    for (domain, zone) in &features.domain_zones {
        if !current.aliases.contains(&format!("{domain}.")) {
            records.insert(domain.clone(), aws.record_types(zone, domain).await?);
        }
    }
    Ok(records)
}

fn controller_fleet(config: &Config, subnets: Vec<Subnet>, is_new: bool) -> Fleet {
    let count = config.controller_count as u32;
    Fleet {
        type_field: "instance_type".into(),
        size_field: "controller_count".into(),
        types: vec![config.instance_type.clone()],
        subnets,
        is_spot: false,
        added: if is_new { count } else { 0 },
        max: count,
    }
}

pub(super) fn worker_fleet(group: &NodeGroup, subnets: &[Subnet], existing: Option<&Group>, is_paused: bool) -> Fleet {
    let present = existing.map_or(0, |existing| existing.size.desired.unsigned_abs());
    Fleet {
        type_field: format!("node_groups[{}].instance_types", group.name),
        size_field: format!("node_groups[{}].min_size", group.name),
        types: group.instance_types.clone(),
        subnets: subnets.to_vec(),
        is_spot: group.spot,
        added: if is_paused { 0 } else { u32::from(group.min_size).saturating_sub(present) },
        max: group.max_size.into(),
    }
}

/// Looks up the quotas that the cluster counts against.
async fn usage(target: &Target, world: &World, groups: &[Group]) -> BTreeMap<Quota, Result<Usage, String>> {
    let mut quotas: BTreeSet<Quota> = world.fleets().filter_map(Fleet::quota).collect();
    quotas.extend((world.added_elastic_ips() > 0).then_some(Quota::ELASTIC_IPS));
    let limits = join_all(quotas.iter().map(|&quota| bounded(async move { Ok(target.aws.quota(quota).await?) })));
    let used = bounded(async {
        let mut used = used_vcpus(&target.aws, groups).await?;
        if quotas.contains(&Quota::ELASTIC_IPS) {
            used.insert(Quota::ELASTIC_IPS, used_elastic_ips(target).await?);
        }
        Ok(used)
    });
    let (limits, used) = tokio::join!(limits, used);
    let combine = |quota: Quota, limit: Result<u32, String>| {
        let used = used.as_ref().map_err(String::clone)?.get(&quota).copied().unwrap_or_default();
        Ok(Usage { limit: limit?, ..used })
    };
    quotas.iter().zip(limits).map(|(&quota, limit)| (quota, combine(quota, limit))).collect()
}

async fn bounded<T>(lookup: impl Future<Output = Result<T>>) -> Result<T, String> {
    let result = tokio::time::timeout(QUOTA_TIMEOUT, Box::pin(lookup)).await.context("the lookup timed out");
    result.and_then(|result| result).map_err(|error| error.to_string())
}

async fn used_vcpus(aws: &Aws, groups: &[Group]) -> Result<BTreeMap<Quota, Usage>> {
    let instances = aws.running_instances().await?;
    let names: BTreeSet<String> = instances.iter().map(|instance| instance.instance_type.clone()).collect();
    let types = aws.instance_types(&Vec::from_iter(names)).await?;
    let own: BTreeSet<&String> =
        groups.iter().flat_map(|group| &group.instances).map(|instance| &instance.id).collect();
    let mut used = BTreeMap::<Quota, Usage>::new();
    for instance in &instances {
        let Some(quota) = Quota::for_instance(&instance.instance_type, instance.is_spot) else { continue };
        let usage = used.entry(quota).or_default();
        let share = if own.contains(&instance.id) { &mut usage.own } else { &mut usage.others };
        *share += types.get(&instance.instance_type).map_or(0, |size| size.vcpus);
    }
    Ok(used)
}

/// Leaves out the addresses of this cluster's failed stack, which `up` deletes first.
async fn used_elastic_ips(Target { aws, names, .. }: &Target) -> Result<Usage> {
    let (addresses, own) = (aws.elastic_ips().await?, names.tags("eip"));
    let others = addresses.iter().filter(|tags| own.iter().any(|(key, value)| tags.get(key) != Some(value)));
    Ok(Usage { others: others.count() as u32, ..Usage::default() })
}
