//! `control-plane config`: read-only commands for the cluster file.

use crate::cluster::{self, ClusterFile, FileError};
use crate::code::Code;
use camino::{Utf8Path, Utf8PathBuf};
use clap::{Args, Subcommand};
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
    #[command(after_help = "Example:\n  control-plane config check clusters.yaml")]
    Check(FileArgs),
    /// Print a cluster file with all defaults filled in
    #[command(after_help = "Also converts a stack file of the Pulumi module to a cluster file.\n\n\
        Example:\n  control-plane config show Pulumi.k8s-controllers.yaml > clusters.yaml")]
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
    #[arg(value_name = "FILE", default_value = "clusters.yaml")]
    pub file: Utf8PathBuf,
}

impl ConfigArgs {
    pub(super) fn carry_out(self) -> Result<(), Failure> {
        match self.verb {
            ConfigVerb::Check(args) => {
                let file = args.read()?;
                let names: Vec<String> = file.clusters.iter().filter_map(|cluster| file.name(cluster)).collect();
                output::print(&format!("{}: valid\n", names.join(", ")))
            }
            ConfigVerb::Show(args) => {
                let text = serde_saphyr::to_string(&args.read()?).map_err(Failure::failed)?;
                output::print(&text)
            }
            ConfigVerb::Reference => output::print(&cluster::page()),
            ConfigVerb::Schema => output::print(&output::json(&schemars::schema_for!(ClusterFile))?),
        }
    }
}

impl FileArgs {
    fn read(&self) -> Result<ClusterFile, Failure> {
        read_cluster_file(&self.file)
    }
}

/// Reads a cluster file and prints its warnings. They never stop a command, because a deployed stack may have the value.
pub(super) fn read_cluster_file(path: &Utf8Path) -> Result<ClusterFile, Failure> {
    let (file, warnings) = cluster::read_with_warnings(path).map_err(refused)?;
    warn(path, &warnings);
    Ok(file)
}

pub(super) fn warn(path: &Utf8Path, warnings: &[String]) {
    for warning in warnings {
        output::note(&format!("warning: {}: {path}: {warning}", Code::SuspiciousValue));
    }
}

/// Exits with 78, because a retry cannot fix the cluster file.
pub(super) fn refused(error: FileError) -> Failure {
    Failure::with_hint(Exit::BadConfiguration, error, "`control-plane config schema` describes every field")
        .reason(Code::InvalidClusterFile)
}
