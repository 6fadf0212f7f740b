//! `control-plane config`: read-only commands for the cluster file.

use super::cluster_file::{cluster_file_failure, read_cluster_file, warn};
use super::preview;
use crate::cluster::{self, Cluster, ClusterFile};
use crate::code::Code;
use camino::{Utf8Path, Utf8PathBuf};
use clap::{Args, Subcommand};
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
            names.push(name);
        }
        warn(path, &warnings);

        let count = match warnings.len() {
            0 => return output::print(&format!("{}: valid\n", names.join(", "))),
            1 => "1 warning".into(),
            count => format!("{count} warnings"),
        };
        if self.strict {
            let error = Code::SuspiciousValue.error(format!("{path} has {count}"));
            return Err(super::failed(error.hint("fix the values listed above").exit(Exit::BadConfiguration).into()));
        }
        output::print(&format!("{}: valid, with {count}\n", names.join(", ")))
    }
}

/// Renders the stacks and the add-ons, each only if the file has the fields that they need.
fn deployment_problems(file: &ClusterFile, cluster: &Cluster) -> impl Iterator<Item = String> {
    let is_on_aws = cluster.addons.aws && file.names(cluster).is_ok() && file.public_base_domain.is_some();
    let has_api_host = cluster.addons.api_host.is_some() || file.endpoint(cluster).is_some();
    let stacks = is_on_aws.then(|| preview::render_stacks(file, cluster).err()).flatten();
    let has_addons = is_on_aws || (!cluster.addons.aws && has_api_host);
    let addons = has_addons.then(|| preview::render_addons(file, cluster).err()).flatten();
    let stacks = stacks.map(|error| format!("`up` would fail: {error}"));
    stacks.into_iter().chain(addons.map(|error| format!("the add-ons would fail: {error}")))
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
