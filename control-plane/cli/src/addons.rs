//! `control-plane addons`: the arguments of its subcommands.

mod apply;
mod facts;
pub(super) mod failure;
mod local;
mod print;
mod run;
mod tally;

pub(crate) use apply::install;

use super::target::timeout;
use camino::Utf8PathBuf;
use clap::{Args, Subcommand};
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::output::Format;
use std::time::Duration;

/// Arguments of `addons`.
#[derive(Debug, Args)]
pub struct AddonsArgs {
    #[command(subcommand)]
    command: Command,
    /// Path to the cluster file [default: clusters.yaml, or without one the cluster of `control-plane local up`]
    #[arg(file_flag(), global = true, help_heading = "Cluster")]
    file: Option<Utf8PathBuf>,
    /// Cluster name; required if the file has several
    #[arg(long, global = true, value_name = "NAME", help_heading = "Cluster")]
    cluster: Option<String>,
    /// JSON file with the AWS account, subnets and role ARNs [default: read from the deployed stack, except by render]
    #[arg(long, global = true, value_name = "FILE", help_heading = "Cluster")]
    facts: Option<Utf8PathBuf>,
    /// Path to the kubeconfig [default: $KUBECONFIG, then ~/.kube/config]
    #[arg(long, global = true, value_name = "FILE", help_heading = "Cluster")]
    kubeconfig: Option<Utf8PathBuf>,
    /// Kubeconfig context [default: the current context]
    #[arg(long, global = true, value_name = "NAME", help_heading = "Cluster")]
    context: Option<String>,
    #[arg(verbose_flag(), help = super::VERBOSE_HELP)]
    verbose: bool,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List the add-ons, whether each is enabled, and their images
    #[command(after_help = "Example:\n  control-plane addons list")]
    List(Output),
    /// Print the manifests as YAML without contacting the cluster
    #[command(after_help = "Examples:\n  control-plane addons render --placeholders > addons.yaml\n  \
        control-plane addons render --facts facts.json > addons.yaml")]
    Render {
        /// Kubernetes version, which selects the kube-proxy and autoscaler images [default: the cluster file's]
        #[arg(long, value_name = "VERSION")]
        kubernetes_version: Option<String>,
        /// Include Secrets that have data
        #[arg(long)]
        show_secrets: bool,
        /// Use placeholder IDs instead of a facts file; the result is for review, not for kubectl apply
        #[arg(long, conflicts_with = "facts")]
        placeholders: bool,
    },
    /// Show what apply would change, using a server-side dry run
    #[command(after_help = "Example:\n  control-plane addons plan --kubeconfig admin.yaml")]
    Plan {
        #[command(flatten)]
        changes: Changes,
        #[command(flatten)]
        output: Output,
    },
    /// Install or update enabled add-ons, prune disabled ones, and wait for readiness
    #[command(after_help = "Never prunes namespaces, CRDs or volumes. Safe to interrupt and run again.\n\n\
        Example:\n  control-plane addons apply --kubeconfig admin.yaml")]
    Apply {
        #[command(flatten)]
        changes: Changes,
        /// Do not wait for add-ons to become ready; helm still waits for charts
        #[arg(long)]
        no_wait: bool,
        /// Print the changes without applying them, like `addons plan`
        #[arg(dry_run_flag())]
        dry_run: bool,
        /// Time to wait for the add-ons, and for each chart
        #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = timeout)]
        timeout: Duration,
    },
    /// Delete objects and Helm releases that are no longer configured
    #[command(after_help = "Example:\n  control-plane addons prune --yes")]
    Prune {
        /// Also delete namespaces, CRDs and stateful releases, with everything in them
        #[arg(long)]
        delete_data: bool,
        /// Confirm the deletions; without this, only list them
        #[arg(yes_flag())]
        yes: bool,
        /// List the deletions without changing anything
        #[arg(dry_run_flag())]
        dry_run: bool,
        /// Path to helm 3.13+ or 4; needed only for extra charts
        #[arg(long, value_name = "PATH", default_value = "helm")]
        helm: Utf8PathBuf,
    },
    /// Show the readiness of each add-on; exit with 75 unless all are ready
    #[command(after_help = "Example:\n  control-plane addons status --output json")]
    Status(Output),
}

#[derive(Debug, Args)]
struct Output {
    #[arg(output_flag())]
    format: Format,
}

#[derive(Debug, Args)]
struct Changes {
    /// Take over fields and Helm releases that another tool owns
    #[arg(long)]
    force_conflicts: bool,
    /// Keep objects and releases that are no longer configured
    #[arg(long)]
    no_prune: bool,
    /// Path to helm 3.13+ or 4; needed only for extra charts
    #[arg(long, value_name = "PATH", default_value = "helm")]
    helm: Utf8PathBuf,
}
