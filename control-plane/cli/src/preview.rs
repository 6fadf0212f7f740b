//! `control-plane plan`, and its `--offline` preview of a new cluster.

use super::addons::failure::failure as addon_failure;
use super::template::failure;
use super::up::PlanArgs;
use clap::Args;
use control_plane_runtime::cluster::{Cluster, ClusterFile, NodeGroup};
use control_plane_runtime::deploy::cloudformation::Layer;
use control_plane_runtime::deploy::releases;
use control_plane_stack::{Config, Error, Template, cluster_template_with};
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::output::{self, Format, Table};
use serde_json::{Map, json};
use std::collections::{BTreeMap, BTreeSet};

/// Arguments of `plan`.
#[derive(Debug, Args)]
pub struct PreviewArgs {
    #[command(flatten)]
    plan: PlanArgs,
    /// Show what a first `up` would create, without contacting AWS
    #[arg(long, conflicts_with = "output")]
    offline: bool,
    #[arg(output_flag())]
    output: Format,
}

impl PreviewArgs {
    /// Runs `control-plane plan`. With `--offline`, calls no AWS API: renders the stacks and add-ons from the cluster
    /// file alone, and prints a summary and the number of resources of each type.
    pub(super) fn run(self) -> Result<(), Failure> {
        if !self.offline {
            return self.plan.run(self.output);
        }

        let (file, cluster) = self.plan.target.read()?;
        let (config, templates) = render_stacks(&file, &cluster).map_err(failure)?;
        let addons = render_addons(&file, &cluster).map_err(addon_failure)?;
        let Config { names, controller_count, instance_type, root_volume_gib, kubernetes_version, .. } = &config;

        let mut resources = Table::new(&["STACK", "RESOURCE TYPE", "COUNT"]);
        for (stack, template) in &templates {
            for (kind, count) in count_resources(template) {
                resources.row([stack.clone(), kind, count.to_string()]);
            }
        }

        let mut installed: BTreeSet<String> = addons.objects.into_iter().map(|object| object.addon).collect();
        installed.extend(addons.charts.iter().map(|chart| format!("{} (Helm chart)", chart.name)));
        let mut summary = Table::new(&["Cluster:", &format!("{} in {}", names.cluster, names.region)]);
        for (label, value) in [
            ("Endpoint:", format!("https://{}:{}", config.endpoint, config.api_port)),
            ("Controllers:", format!("{controller_count} x {instance_type} with {root_volume_gib} GiB")),
            ("Workers:", describe_workers(&cluster)),
            ("Kubernetes:", kubernetes_version.clone()),
            ("Add-ons:", installed.into_iter().collect::<Vec<_>>().join(", ")),
        ] {
            summary.row([label.into(), value]);
        }
        if let Some(replica) = &cluster.backup_replica {
            summary.row(["Replica:".into(), replica.region.clone()]);
        }

        output::print(&format!("{}\n{}", summary.wrapped(), resources.text()))?;
        output::note(
            "nothing was looked up in AWS; this assumes private subnets outside the default VPC, and no hosted zone unless the file names one. \
             For details, run `control-plane template --placeholders` and `control-plane addons render --placeholders`",
        );
        Ok(())
    }
}

fn describe_workers(cluster: &Cluster) -> String {
    let describe = |group: &NodeGroup| {
        format!("{} ({} to {} x {})", group.name, group.min_size, group.max_size, group.instance_types.join(" or "))
    };
    let groups: Vec<String> = cluster.node_groups.iter().map(describe).collect();
    if groups.is_empty() { "none".into() } else { groups.join(", ") }
}

/// Renders a cluster's templates with placeholder IDs, each with the name of its stack.
pub(super) fn render_stacks(file: &ClusterFile, cluster: &Cluster) -> Result<(Config, Vec<(String, Template)>), Error> {
    let (mut config, features) = file.placeholder_stack(cluster)?;
    releases::add_placeholders(&mut config);
    let facts = file.placeholder_stack_facts(&config);
    facts.check(&config)?;
    let account = &facts.account_id;
    let mut templates = vec![
        (Layer::Backups, file.backups_template(&config, account)),
        (Layer::Key, cluster.key_template(&config, account)),
    ];
    templates
        .extend(cluster.workload_identity.then(|| (Layer::Issuer, cluster.issuer_template(&config.names, account))));
    templates.push((Layer::Controllers, cluster_template_with(&config, &facts, &features)?));

    let mut stacks: Vec<_> =
        templates.into_iter().map(|(layer, template)| (layer.stack(&config.names), template)).collect();
    if let Some(names) = &features.replica {
        let replica = Config { names: names.clone(), ..config.clone() };
        stacks.push((names.backups_stack(), file.backups_template(&replica, account)));
        stacks.push((names.key_stack(), cluster.key_template(&replica, account)));
    }
    Ok((config, stacks))
}

/// Renders the add-ons, with placeholder IDs if the file names an AWS environment.
pub(super) fn render_addons(file: &ClusterFile, cluster: &Cluster) -> Result<addons::Rendered, addons::Error> {
    let facts = file.names(cluster).map(|names| file.placeholder_addon_facts(cluster, &names, None));
    let mut spec = file.addon_spec(cluster, facts.unwrap_or_default());
    // These are named after the real zones.
    spec.input.settings.patches.retain(|patch| !patch.object.starts_with("ENIConfig "));
    spec.check_credentials()?;
    spec.render()
}

fn count_resources(template: &Template) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for resource in json!(template)["Resources"].as_object().into_iter().flat_map(Map::values) {
        *counts.entry(resource["Type"].as_str().unwrap_or_default().to_owned()).or_default() += 1;
    }
    counts
}
