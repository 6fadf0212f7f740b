//! The `control-plane` command line. Data goes to standard output; progress and errors go to standard error.
//!
//! [`Cli`] and [`Verb`] are closed, so they lack the commands that were added later. [`command`] and [`execute`]
//! have them all.

pub use control_plane_cli::{command, execute};

use clap::{Arg, Parser, Subcommand};
use control_plane_cli as internal;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::output::Format;
use e2d_terminal::version;
use std::ffi::OsString;

/// Set up and run a Kubernetes control plane on e2d.
#[derive(Debug, Parser)]
#[command(name = "control-plane", version = version::text(), propagate_version = false, max_term_width = 100)]
#[command(arg = Arg::new("verbose").verbose_flag().help(internal::VERBOSE_HELP))]
pub struct Cli {
    /// The command to run.
    #[command(subcommand)]
    pub verb: Verb,
}

/// The top-level commands.
#[derive(Debug, Subcommand)]
pub enum Verb {
    /// Write a starter cluster file for AWS
    Init(internal::InitArgs),
    /// Print a cluster's CloudFormation template without contacting AWS
    Template(internal::TemplateArgs),
    /// Show what `up` would change in AWS
    Plan(internal::PreviewArgs),
    /// Create or update a cluster on AWS, install its add-ons and write its kubeconfigs
    Up(internal::UpArgs),
    /// Print a deployed cluster's endpoint, roles and resource IDs
    Outputs(internal::OutputsArgs),
    /// Delete a cluster on AWS, keeping its backups
    Down(internal::DownArgs),
    /// Show the health of a cluster on AWS
    Status(internal::StatusArgs),
    /// Check a cluster's AWS resources, backups, DNS, routes and add-ons
    Doctor(internal::DoctorArgs),
    /// Replace outdated controllers and then workers
    Roll(internal::RollArgs),
    /// Save a final snapshot and scale controllers and workers to zero
    Pause(internal::PauseArgs),
    /// Start a paused cluster and restore the sizes of its node groups
    Resume(internal::ResumeArgs),
    /// Save an etcd snapshot, or list the snapshots
    Snapshot(internal::SnapshotArgs),
    /// Restore a cluster to an earlier time
    Restore(internal::RestoreArgs),
    /// Show when Kubernetes objects were created, changed and deleted
    History(internal::HistoryArgs),
    /// Serve a past state of the cluster to kubectl, read-only
    Browse(internal::BrowseArgs),
    /// Undo deletions and edits of objects, while the cluster runs
    Undo(internal::UndoArgs),
    /// Validate, print or convert a cluster file
    Config(internal::ConfigArgs),
    /// Generate or copy a cluster's CAs and shared keys
    Secrets(internal::SecretsArgs),
    /// Write a kubeconfig with an admin certificate or AWS IAM authentication
    Kubeconfig(internal::KubeconfigArgs),
    /// Write an install script that prepares a machine image or a worker
    Installer(internal::InstallerArgs),
    /// Configure this machine as a control plane node and start its components
    Boot(internal::BootArgs),
    /// Configure this machine as a worker and join it to a cluster
    Join(internal::JoinArgs),
    /// Create bootstrap tokens for joining workers
    #[command(subcommand)]
    Token(internal::TokenCommand),
    /// Approve kubelet CSRs and delete the Nodes of terminated instances
    NodeController(internal::NodeControllerArgs),
    /// Serve DNS records for Nodes and advertised services
    Dns(internal::DnsArgs),
    /// Install and manage cluster add-ons such as DNS, the CNI and ingress
    Addons(internal::AddonsArgs),
    /// Publish this machine's healthy services in the cluster's DNS
    Advertise(internal::AdvertiseArgs),
    /// Run a development control plane on this machine
    Local(internal::LocalArgs),
    /// Restart components after etcd outages and restores; run by systemd
    #[command(subcommand, hide = true)]
    Watchdog(internal::Watchdog),
    /// Keep the VPC routes of the Service CIDR on healthy controllers; run by systemd
    #[command(hide = true)]
    RouteFailover(internal::RouteFailoverArgs),
    /// Stop the API server before etcd when the instance is terminated; run by systemd
    #[command(hide = true)]
    DrainOnTermination,
    /// Update the Datadog agent's configuration and credentials; run by systemd
    #[command(hide = true)]
    Datadog,
    /// Relay this host's queries for cluster domains to cluster DNS; run by systemd
    #[command(hide = true)]
    HostDns(internal::HostDnsArgs),
    /// Print a shell completion script
    #[command(after_help = "Example:\n  control-plane completions bash > /etc/bash_completion.d/control-plane")]
    Completions {
        /// Shell to complete for
        shell: clap_complete::Shell,
    },
    /// Print the version and commit
    #[command(after_help = "Example:\n  control-plane version --output json")]
    Version {
        #[arg(output_flag())]
        output: Format,
    },
    /// Generate man pages and reference documentation
    #[command(subcommand, hide = true)]
    Generate(internal::Generate),
}

/// Parses the command line, including the binary's name. Unlike [`execute`], it rejects commands that [`Verb`] lacks.
pub fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Cli, Failure> {
    Cli::try_parse_from(arguments).map_err(Failure::Usage)
}

impl Cli {
    /// Runs the command.
    pub fn execute(self) -> Result<(), Failure> {
        self.verb.into_internal().execute()
    }
}

impl Verb {
    fn into_internal(self) -> internal::Verb {
        match self {
            Self::Init(args) => internal::Verb::Init(args),
            Self::Template(args) => internal::Verb::Template(args),
            Self::Plan(args) => internal::Verb::Plan(args),
            Self::Up(args) => internal::Verb::Up(args),
            Self::Outputs(args) => internal::Verb::Outputs(args),
            Self::Down(args) => internal::Verb::Down(args),
            Self::Status(args) => internal::Verb::Status(args),
            Self::Doctor(args) => internal::Verb::Doctor(args),
            Self::Roll(args) => internal::Verb::Roll(args),
            Self::Pause(args) => internal::Verb::Pause(args),
            Self::Resume(args) => internal::Verb::Resume(args),
            Self::Snapshot(args) => internal::Verb::Snapshot(args),
            Self::Restore(args) => internal::Verb::Restore(args),
            Self::History(args) => internal::Verb::History(args),
            Self::Browse(args) => internal::Verb::Browse(args),
            Self::Undo(args) => internal::Verb::Undo(args),
            Self::Config(args) => internal::Verb::Config(args),
            Self::Secrets(args) => internal::Verb::Secrets(args),
            Self::Kubeconfig(args) => internal::Verb::Kubeconfig(args),
            Self::Installer(args) => internal::Verb::Installer(args),
            Self::Boot(args) => internal::Verb::Boot(args),
            Self::Join(args) => internal::Verb::Join(args),
            Self::Token(args) => internal::Verb::Token(args),
            Self::NodeController(args) => internal::Verb::NodeController(args),
            Self::Dns(args) => internal::Verb::Dns(args),
            Self::Addons(args) => internal::Verb::Addons(args),
            Self::Advertise(args) => internal::Verb::Advertise(args),
            Self::Local(args) => internal::Verb::Local(args),
            Self::Watchdog(args) => internal::Verb::Watchdog(args),
            Self::RouteFailover(args) => internal::Verb::RouteFailover(args),
            Self::DrainOnTermination => internal::Verb::DrainOnTermination,
            Self::Datadog => internal::Verb::Datadog,
            Self::HostDns(args) => internal::Verb::HostDns(args),
            Self::Completions { shell } => internal::Verb::Completions { shell },
            Self::Version { output } => internal::Verb::Version { output },
            Self::Generate(args) => internal::Verb::Generate(args),
        }
    }
}
