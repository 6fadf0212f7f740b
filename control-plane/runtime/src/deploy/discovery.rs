//! Looks up what a cluster needs from its AWS account.
//!
//! An ID in the cluster file takes precedence over the Pulumi module's tags. Results are sorted and an existing cluster
//! keeps its choices, so that repeated runs render the same template.

mod architectures;
mod current;
mod default_vpc;
mod image;
mod load_balancer;
mod network;
mod subnets;

pub(crate) use architectures::{find as architectures, supported_architecture};
pub(crate) use current::Current;
pub(crate) use image::{Choice, find as image, node_group_images};
pub(crate) use network::Network;

use crate::cluster::{AddonFacts, Cluster};
use crate::code::Code;
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::service_balancers;
use addons::LoadBalancerFacts;
use anyhow::Result;
use control_plane_stack::{Facts, Features, IssuerPhase, Outputs, Scheme, Subnet, worker_subnets};
use e2d_terminal::exit::Exit;
use std::collections::BTreeSet;

/// Lists the instance types of the controllers and of all node groups.
pub(crate) fn instance_types(cluster: &Cluster) -> Vec<String> {
    let workers = cluster.node_groups.iter().flat_map(|group| &group.instance_types);
    workers.chain([&cluster.instance_type]).collect::<BTreeSet<_>>().into_iter().cloned().collect()
}

/// Finds the subnets and hosted zones for the load balancer in `features`, if there is one.
pub(crate) async fn features(
    target: &Target,
    network: &Network,
    workers: &[Subnet],
    features: &mut Features,
) -> Result<()> {
    let Some(settings) = &features.load_balancer else { return Ok(()) };
    features.load_balancer_subnets = load_balancer::subnets(settings, &network.placement, workers, &network.current)?;
    if !settings.domains.is_empty() {
        let zones = target.aws.all_public_zones().await?;
        features.domain_zones = load_balancer::domain_zones(&settings.domains, &zones, &network.current)?;

        // A new hosted zone replaces the certificate anyway.
        let keeps_zones = features.domain_zones.values().all(|zone| network.current.hosted_zones.contains(zone));
        if keeps_zones {
            features.certificate_domains.clone_from(&network.current.certificate_domains);
        }
    }
    Ok(())
}

/// Returns the hosted zone for the API records, or `None` if the stack needs its own private zone.
pub(crate) async fn hosted_zone(target: &Target, vpc: &str, current: Option<&Outputs>) -> Result<Option<String>> {
    let Target { aws, file, names, .. } = target;
    if let Some(current) = current
        && file.hosted_zone_id.as_ref().is_none_or(|id| *id == current.hosted_zone_id)
    {
        return Ok((!current.owns_hosted_zone).then(|| current.hosted_zone_id.clone()));
    }
    if file.hosted_zone_id.is_some() {
        return Ok(file.hosted_zone_id.clone());
    }
    let name = format!("{}.{}", names.environment, file.public_base_domain.as_deref().unwrap_or_default());
    let (message, hint) = match &aws.public_zones(&name).await?[..] {
        [zone] => return Ok(Some(zone.clone())),
        [] if aws.resolves_private_zones(vpc).await? => return Ok(None),
        [] => (
            format!("there is no public hosted zone {name}, and VPC {vpc} cannot resolve a private one"),
            "turn on enableDnsSupport and enableDnsHostnames with `aws ec2 modify-vpc-attribute`, or set `hosted_zone_id`",
        ),
        zones => (format!("several hosted zones are named {name}: {}", zones.join(", ")), "set `hosted_zone_id`"),
    };
    Err(Code::HostedZoneUnusable.error(message).hint(hint).exit(Exit::BadConfiguration).into())
}

/// Returns the cloud facts that the add-ons of a deployed cluster need.
pub async fn addon_facts(Deployed { target, outputs, features, .. }: &Deployed) -> Result<AddonFacts> {
    let network = Network::find(target, Some(outputs)).await?;
    let is_public = |zone: &str| network.placement.pod_subnet(zone).is_some_and(|subnet| subnet.public);
    let public_pod_subnets = outputs.controllers.iter().all(|controller| is_public(&controller.zone));
    let load_balancer_services =
        if service_balancers::is_deployed(outputs) { Some(load_balancer_facts(target, &network)?) } else { None };

    let resources = addons::Facts {
        cluster: Some(target.name.clone()),
        account_id: Some(target.account.clone()),
        controller_addresses: outputs.controllers.iter().map(|controller| controller.address).collect(),
        pod_subnets: network.placement.pod_subnets,
        pod_security_groups: [vec![outputs.pod_security_group.clone()], network.default_security_groups].concat(),
        trusted_cidrs: [network.vpc_cidrs, network.prefix_list_cidrs].concat(),
        bootstrap_role_arn: Some(outputs.bootstrap_role_arn.clone()),
        admin_role_arn: Some(outputs.admin_role_arn.clone()),
        sso_admin_role_arn: target.file.sso_admin_role_arn.clone(),
        addon_role_arns: outputs.addon_role_arns.clone(),
        termination_queue_url: Some(outputs.termination_queue_url.clone()),
        cni_registry: target.file.cni_registry.clone(),
        ..addons::Facts::default()
    };
    Ok(AddonFacts {
        resources,
        public_pod_subnets,
        web_identity: features.issuer_phase == Some(IssuerPhase::Active),
        load_balancer_hostname: features.load_balancer.as_ref().map(|balancer| balancer.dns_name.clone()),
        load_balancer_services,
    })
}

fn load_balancer_facts(target: &Target, Network { vpc_id, placement, .. }: &Network) -> Result<LoadBalancerFacts> {
    let subnets =
        Facts { subnets: placement.candidates.clone(), current_subnets: placement.in_use.clone(), ..Facts::default() };
    let workers = worker_subnets(&target.file.stack(&target.cluster)?, &subnets)?;

    let mut facts = LoadBalancerFacts::default();
    facts.stack_name = target.names.stack();
    facts.vpc_id.clone_from(vpc_id);
    facts.internal_subnets = load_balancer::service_subnets(Scheme::Internal, placement, &workers);
    facts.public_subnets = load_balancer::service_subnets(Scheme::InternetFacing, placement, &workers);
    Ok(facts)
}
