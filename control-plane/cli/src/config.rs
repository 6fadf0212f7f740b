//! `control-plane config`: read-only commands for the cluster file.

use super::cluster_file::{cluster_file_failure, read_cluster_file, warn};
use super::{e2d_settings, preview};
use camino::{Utf8Path, Utf8PathBuf};
use clap::{Args, Subcommand};
use control_plane_runtime::cluster::{self, Cluster, ClusterFile};
use control_plane_runtime::code::Code;
use control_plane_runtime::error::Coded;
use control_plane_runtime::node::controller::check::api_port_problem;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::output;

/// Arguments of `config`.
#[derive(Debug, Args)]
pub struct ConfigArgs {
    #[command(subcommand)]
    pub verb: ConfigVerb,
}

/// Subcommands of `config`.
#[derive(Debug, Subcommand)]
pub enum ConfigVerb {
    /// Validate a cluster file and list its problems
    #[command(
        after_help = "Also warns about values that are probably mistakes, and about those that `up` or `addons` \
        would refuse.\n\nExample:\n  control-plane config check --file clusters.yaml --strict"
    )]
    Check(CheckArgs),
    /// Print a cluster file with all defaults filled in
    #[command(after_help = "Also converts a stack file of the Pulumi module to a cluster file.\n\n\
        Example:\n  control-plane config show --file Pulumi.k8s-controllers.yaml > clusters.yaml")]
    Show(FileArgs),
    /// Print the cluster file reference as Markdown
    #[command(hide = true)]
    Reference,
    /// Print the cluster file's JSON Schema, for editor completion
    #[command(after_help = "Example:\n  control-plane config schema > clusters.schema.json")]
    Schema,
}

/// The cluster file argument.
#[derive(Debug, Args)]
pub struct FileArgs {
    /// Path to the cluster file
    #[arg(file_flag(), default_value = "clusters.yaml")]
    pub file: Utf8PathBuf,
    /// The released spelling of `--file`.
    #[arg(value_name = "FILE", hide = true, conflicts_with = "file")]
    positional: Option<Utf8PathBuf>,
}

/// Arguments of `config check`.
#[derive(Debug, Args)]
pub struct CheckArgs {
    #[command(flatten)]
    input: FileArgs,
    /// Exit with 78 if there are warnings
    #[arg(long)]
    strict: bool,
}

impl CheckArgs {
    fn run(&self) -> Result<(), Failure> {
        let path = self.input.path();
        let (file, mut warnings) = cluster::read_with_warnings(path).map_err(cluster_file_failure)?;

        let mut names = Vec::new();
        for cluster in &file.clusters {
            let name = file.name(cluster).unwrap_or_default();
            warnings.extend(deployment_problems(&file, cluster).map(|problem| format!("{name}: {problem}")));

            // The default volume is too small, so a strict check that passed in an earlier release must not fail.
            if let Some(problem) = cluster.small_volume().filter(|_| has_stack(&file, cluster)) {
                output::note(&format!("warning: {}: {path}: {name}: {problem}", Code::VolumeTooSmall));
            }
            names.push(name);
        }
        warn(path, &warnings);

        let count = match warnings.len() {
            0 => return output::print(&format!("{}: valid\n", names.join(", "))),
            1 => "1 warning".into(),
            count => format!("{count} warnings"),
        };
        if self.strict {
            let error = Coded::new(Code::SuspiciousValue, format!("{path} has {count}"));
            return Err(super::failed(error.hint("fix the values listed above").exit(Exit::BadConfiguration).into()));
        }
        output::print(&format!("{}: valid, with {count}\n", names.join(", ")))
    }
}

fn is_on_aws(file: &ClusterFile, cluster: &Cluster) -> bool {
    cluster.addons.aws && file.names(cluster).is_ok() && file.public_base_domain.is_some()
}

fn has_stack(file: &ClusterFile, cluster: &Cluster) -> bool {
    is_on_aws(file, cluster) || has_stack_fields(file, cluster)
}

/// Finds what `up`, `boot` or `addons` would refuse. A file for your own machines need not have what AWS requires.
fn deployment_problems(file: &ClusterFile, cluster: &Cluster) -> impl Iterator<Item = String> {
    let mut problems = e2d_settings::problems(cluster);

    if has_stack(file, cluster) {
        let error = preview::render_stacks(file, cluster).err();
        problems.extend(error.map(|error| format!("`up` would fail: {error}")));
    } else {
        problems.extend(api_port_problem(cluster).map(|problem| format!("`boot` would fail: {problem}")));
        if file.public_base_domain.is_some() && file.endpoint(cluster).is_none() {
            problems.push("`public_base_domain` gives the API no name without `sysenv`; set it".into());
        }
    }

    let has_api_host = cluster.addons.api_host.is_some() || file.endpoint(cluster).is_some();
    let has_addons = is_on_aws(file, cluster) || (!cluster.addons.aws && has_api_host);
    if has_addons {
        let error = preview::render_addons(file, cluster).err();
        problems.extend(error.map(|error| format!("the add-ons would fail: {error}")));
    }

    problems.into_iter()
}

/// Whether the file asks for something that only `up` provides.
fn has_stack_fields(file: &ClusterFile, cluster: &Cluster) -> bool {
    let names_network = file.vpc_id.is_some() || !file.subnet_ids.is_empty() || !cluster.api_access_cidrs.is_empty();
    let has_load_balancer = cluster.load_balancer.is_some() || cluster.api_load_balancer.is_some();
    names_network || has_load_balancer || !cluster.node_groups.is_empty() || cluster.backup_replica.is_some()
}

impl ConfigArgs {
    pub(super) fn execute(self) -> Result<(), Failure> {
        match self.verb {
            ConfigVerb::Check(args) => args.run(),
            ConfigVerb::Show(args) => {
                let text = serde_saphyr::to_string(&read_cluster_file(args.path())?).map_err(Failure::failed)?;
                output::print(&text)
            }
            ConfigVerb::Reference => output::print(&cluster::page()),
            ConfigVerb::Schema => output::print(&output::json(&schemars::schema_for!(ClusterFile))?),
        }
    }
}

impl FileArgs {
    fn path(&self) -> &Utf8Path {
        self.positional.as_deref().unwrap_or(&self.file)
    }
}
