//! The cluster stack: everything that `control-plane down` deletes.

pub(crate) mod addon_roles;
mod api_load_balancer;
mod builder;
mod controllers;
mod dns;
mod first_boot;
pub(crate) mod instance_roles;
mod interfaces;
pub(crate) mod launch_template;
mod load_balancer;
mod login_roles;
pub(crate) mod node_groups;
mod oidc_provider;
mod platform;
mod security_groups;
pub(crate) mod service_balancers;
mod termination;

use crate::{Config, Error, Facts, Features, Template, controller_subnets, worker_subnets};
use builder::Builder;

/// Validates the inputs and renders a cluster stack without [`Features`].
pub fn cluster_template(config: &Config, facts: &Facts) -> Result<Template, Error> {
    cluster_template_with(config, facts, &Features::default())
}

/// Validates the inputs and renders the cluster stack.
pub fn cluster_template_with(config: &Config, facts: &Facts, features: &Features) -> Result<Template, Error> {
    config.check()?;
    features.check(config)?;
    facts.check(config)?;
    let subnets = controller_subnets(config, facts)?;
    let mut stack = Builder::new(config, facts, features);

    let termination_queue = termination::add(&mut stack);
    login_roles::add_admin(&mut stack)?;
    let bootstrap_role = login_roles::add_bootstrap(&mut stack)?;
    let worker_profile = instance_roles::add_worker(&mut stack, &bootstrap_role)?;
    instance_roles::add_advertiser(&mut stack)?;
    let (controller_role, controller_profile) = instance_roles::add_controller(&mut stack, &subnets)?;
    let provider = oidc_provider::add(&mut stack);
    addon_roles::add(&mut stack, &termination_queue, &controller_role, provider.as_ref())?;

    let security = security_groups::add(&mut stack)?;
    // Each controller has an ENI that outlives its instances, so its address is fixed.
    let interfaces: Vec<_> =
        subnets.iter().map(|subnet| interfaces::add(&mut stack, subnet, &security.groups)).collect();
    let load_balancer_name = api_load_balancer::add(&mut stack, &interfaces)?;
    let user_data = first_boot::controller(&mut stack, &interfaces, load_balancer_name.as_ref())?;

    // While the stack is deleted, draining workers need the API and each other.
    // The node groups depend on these resources, so CloudFormation deletes the node groups first.
    let mut dependencies = vec![security.worker_peer_rule];
    for interface in &interfaces {
        let launch_template = controllers::add_launch_template(&mut stack, interface, &controller_profile, &user_data);
        dependencies.push(controllers::add_group(&mut stack, interface, &launch_template, &security.peer_rule));
    }
    dns::add(&mut stack, &interfaces);

    let subnets = worker_subnets(config, facts)?;
    let workers = node_groups::Shared {
        target_group: load_balancer::add(&mut stack, &subnets)?,
        profile: worker_profile,
        security_group: security.workers,
        bootstrap_role,
        dependencies,
        subnets,
    };
    features.node_groups.iter().try_for_each(|group| node_groups::add(&mut stack, group, &workers))?;

    for (key, value) in [
        ("Name", &config.names.cluster),
        ("Endpoint", &config.endpoint),
        ("ApiPort", &config.api_port.to_string()),
        ("ServiceCidr", &config.service_cidr.to_string()),
        ("CorednsClusterip", &config.dns_address.to_string()),
        ("ClusterDomain", &config.cluster_domain),
        ("KubernetesVersion", &config.kubernetes_version),
        ("BackupUrl", &config.names.backup_url(&facts.account_id)),
        ("VpcId", &facts.vpc_id),
        ("ImageId", &facts.image.id),
    ] {
        stack.template.output(key, value);
    }
    Ok(stack.template.with_tags(&features.tags))
}
