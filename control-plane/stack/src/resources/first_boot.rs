//! Connects the stack's resources to the user data of controllers and workers.

use super::builder::Builder;
use super::interfaces::Interface;
use crate::components::{Architecture, Download, Role, check_override_urls, resolve};
use crate::template::Resource;
use crate::user_data::{Boot, Host, Peer, Resources};
use crate::{Error, NodeGroup};
use serde_json::Value;
use std::collections::BTreeMap;

/// `api_san` is an additional name for the API server's certificate.
pub(super) fn controller(
    stack: &mut Builder<'_>,
    interfaces: &[Interface<'_>],
    api_san: Option<&Value>,
) -> Result<Value, Error> {
    let (names, facts) = (stack.names, stack.facts);
    let owners = route_table_owners(stack, interfaces);
    let peer = |(index, interface): (usize, &Interface<'_>)| Peer {
        address: interface.address(),
        interface: interface.id(),
        group: names.group(&interface.subnet.zone),
        route_tables: owners.iter().filter(|(_, owner)| **owner == index).map(|(table, _)| table.clone()).collect(),
    };
    let resources = Resources {
        region: names.region.clone(),
        package: facts.package.clone(),
        secrets_path: names.secrets_path(),
        backups_url: names.backup_url(&facts.account_id),
        kms_key_arn: names.key_alias_arn(&facts.account_id).into(),
        controllers: interfaces.iter().enumerate().map(peer).collect(),
    };
    let cluster_file = &stack.config.cluster_file;
    let architecture = stack.controller_architecture();
    render(stack, Role::Controller, architecture, &facts.package, cluster_file, &Boot::controller(&resources, api_san))
}

pub(super) fn worker(
    stack: &mut Builder<'_>,
    group: &NodeGroup,
    package: &Download,
    bootstrap_role: &Resource,
) -> Result<Value, Error> {
    let (names, cluster_file) = (stack.names, &stack.features.worker_cluster_file);
    let boot = Boot::worker(&names.region, &names.secrets_path(), &bootstrap_role.arn(), group);
    let architecture = stack.features.architectures.of_group(group);
    render(stack, Role::Worker, architecture, package, cluster_file, &boot)
}

fn render(
    stack: &mut Builder<'_>,
    role: Role,
    architecture: Architecture,
    package: &Download,
    cluster_file: &str,
    boot: &Boot,
) -> Result<Value, Error> {
    let (config, names, facts) = (stack.config, stack.names, stack.facts);
    check_override_urls(&config.downloads, architecture, role)?;

    let components = resolve(&config.kubernetes_version, architecture, role, &config.downloads);
    let host = Host {
        cluster_file: cluster_file.into(),
        components: components.map_err(|error| Error::Invalid(error.to_string()))?,
        ssh_users: config.ssh_users.clone(),
        prompt_color: config.prompt_color.clone(),
    };

    let store = format!("s3://{}/{}", names.bucket(&facts.account_id), names.artifact_prefix());
    let store = stack.features.uploads_settings.then_some(store.as_str());
    let user_data = boot.render(&host, package, store).map_err(|error| Error::Invalid(error.to_string()))?;
    stack.template.settings.extend(user_data.settings);
    Ok(user_data.property)
}

/// Assigns each route table to the first controller in a zone that uses it, or else to the first controller.
fn route_table_owners(stack: &Builder<'_>, interfaces: &[Interface<'_>]) -> BTreeMap<String, usize> {
    let owner = |table: &String| {
        let zones = stack.facts.route_tables.iter().filter(|(_, tables)| tables.contains(table));
        let zones: Vec<String> = zones.map(|(zone, _)| stack.names.zone(zone)).collect();
        interfaces.iter().position(|interface| zones.contains(&interface.subnet.zone)).unwrap_or(0)
    };
    stack.route_tables().into_iter().map(|table| (table.clone(), owner(table))).collect()
}
