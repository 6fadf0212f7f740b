//! The `control-plane` command line. Data goes to standard output; progress and errors go to standard error.
//!
//! This crate is internal: any release may change its items. The package `control-plane` has the released API.

mod addons;
mod advertise;
mod backups;
mod boot;
mod cluster_file;
mod config;
mod datadog;
mod disks;
mod dns;
mod doctor;
mod down;
mod e2d_settings;
mod etcd_metrics;
mod facts;
mod generate;
mod habits;
mod history;
mod host_dns;
mod init;
mod installer;
mod instance;
mod join;
mod kubeconfig;
mod local;
mod logging;
mod maintenance;
mod node_controller;
mod outputs;
mod pool;
mod preview;
mod root;
mod secret_store;
mod secrets;
mod site;
mod source;
mod status;
mod target;
mod template;
mod token;
mod undo;
mod up;
mod verify;
mod watchdog;

pub use root::{command, execute};

use clap::{Arg, Parser, Subcommand};
use control_plane_runtime::code::Code;
use control_plane_runtime::error::Reported;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::output::Format;
use e2d_terminal::version;
use site::SiteCommand as _;
use source::SourceCommand as _;
use std::ffi::OsString;

/// The sections of `--help`.
const GROUPS: &[(&str, &[&str])] = &[
    ("Create and delete", &["init", "plan", "up", "addons", "down", "local"]),
    ("Inspect and connect", &["status", "doctor", "verify", "outputs", "kubeconfig"]),
    ("Back up and restore", &["snapshot", "history", "browse", "undo", "restore"]),
    ("Maintain", &["roll", "pause", "resume", "disks"]),
    ("Set up your own machines", &["secrets", "installer", "boot", "token", "join"]),
    ("Tools", &["config", "template", "completions", "version"]),
    ("Daemons", &["advertise", "dns", "node-controller"]),
];

const VERBOSE_HELP: &str = "Print every event, object and wait on its own line";

/// Set up and run a Kubernetes control plane on e2d.
#[derive(Debug, Parser)]
#[command(name = "control-plane", version = version::text(), propagate_version = false, max_term_width = 100)]
// This type cannot gain a field, so the commands that condense their progress read the flag themselves.
#[command(arg = Arg::new("verbose").verbose_flag().help(VERBOSE_HELP))]
pub struct Cli {
    /// The command to run.
    #[command(subcommand)]
    pub verb: Verb,
}

/// The top-level commands.
#[derive(Debug, Subcommand)]
pub enum Verb {
    /// Write a starter cluster file for AWS
    Init(init::InitArgs),
    /// Print a cluster's CloudFormation template without contacting AWS
    Template(template::TemplateArgs),
    /// Show what `up` would change in AWS
    Plan(preview::PreviewArgs),
    /// Create or update a cluster on AWS, install its add-ons and write its kubeconfigs
    Up(up::UpArgs),
    /// Print a deployed cluster's endpoint, roles and resource IDs
    Outputs(outputs::OutputsArgs),
    /// Delete a cluster on AWS, keeping its backups
    Down(down::DownArgs),
    /// Show the health of a cluster on AWS
    Status(status::StatusArgs),
    /// Check a cluster's AWS resources, backups, DNS, routes and add-ons
    Doctor(doctor::DoctorArgs),
    /// Replace outdated controllers and then workers
    Roll(maintenance::RollArgs),
    /// Save a final snapshot and scale controllers and workers to zero
    Pause(maintenance::PauseArgs),
    /// Start a paused cluster and restore the sizes of its node groups
    Resume(maintenance::ResumeArgs),
    /// Save an etcd snapshot, or list the snapshots
    Snapshot(backups::SnapshotArgs),
    /// Restore a cluster to an earlier time
    Restore(backups::RestoreArgs),
    /// Show when Kubernetes objects were created, changed and deleted
    History(history::HistoryArgs),
    /// Serve a past state of the cluster to kubectl, read-only
    Browse(history::BrowseArgs),
    /// Undo deletions and edits of objects, while the cluster runs
    Undo(undo::UndoArgs),
    /// Validate, print or convert a cluster file
    Config(config::ConfigArgs),
    /// Generate or copy a cluster's CAs and shared keys
    Secrets(secrets::SecretsArgs),
    /// Write a kubeconfig with an admin certificate or AWS IAM authentication
    Kubeconfig(kubeconfig::KubeconfigArgs),
    /// Write an install script that prepares a machine image or a worker
    Installer(installer::InstallerArgs),
    /// Configure this machine as a control plane node and start its components
    Boot(boot::BootArgs),
    /// Configure this machine as a worker and join it to a cluster
    Join(join::JoinArgs),
    /// Create bootstrap tokens for joining workers
    #[command(subcommand)]
    Token(token::TokenCommand),
    /// Approve kubelet CSRs and delete the Nodes of terminated instances
    NodeController(node_controller::NodeControllerArgs),
    /// Serve DNS records for Nodes and advertised services
    Dns(dns::DnsArgs),
    /// Install and manage cluster add-ons such as DNS, the CNI and ingress
    Addons(addons::AddonsArgs),
    /// Publish this machine's healthy services in the cluster's DNS
    Advertise(advertise::AdvertiseArgs),
    /// Run a development control plane on this machine
    Local(local::LocalArgs),
    /// Restart components after etcd outages and restores; run by systemd
    #[command(subcommand, hide = true)]
    Watchdog(watchdog::Watchdog),
    /// Keep the VPC routes of the Service CIDR on healthy controllers; run by systemd
    #[command(hide = true)]
    RouteFailover(instance::RouteFailoverArgs),
    /// Stop the API server before etcd when the instance is terminated; run by systemd
    #[command(hide = true)]
    DrainOnTermination,
    /// Update the Datadog agent's configuration and credentials; run by systemd
    #[command(hide = true)]
    Datadog,
    /// Relay this host's queries for cluster domains to cluster DNS; run by systemd
    #[command(hide = true)]
    HostDns(host_dns::HostDnsArgs),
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
    Generate(generate::Generate),
}

/// Parses the command line, including the binary's name. Unlike [`execute`], it rejects commands that [`Verb`] lacks.
pub fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Cli, Failure> {
    Cli::try_parse_from(arguments).map_err(Failure::Usage)
}

impl Cli {
    #[doc(hidden)]
    pub fn carry_out(self) -> Result<(), Failure> {
        self.execute()
    }

    /// Runs the command.
    pub fn execute(self) -> Result<(), Failure> {
        match self.verb {
            Verb::NodeController(_)
            | Verb::Dns(_)
            | Verb::HostDns(_)
            | Verb::Advertise(_)
            | Verb::Watchdog(_)
            | Verb::RouteFailover(_)
            | Verb::DrainOnTermination => logging::start_for_daemon(),
            _ => logging::start_for_command(),
        }

        let outcome = match self.verb {
            Verb::Init(args) => args.run(),
            Verb::Template(args) => args.run(),
            Verb::Status(args) => args.run(),
            Verb::Doctor(args) => args.run(),
            Verb::Roll(args) => args.run(),
            Verb::Pause(args) => args.run(),
            Verb::Resume(args) => args.run(),
            Verb::Snapshot(args) => args.run(),
            Verb::Restore(args) => args.run(),
            Verb::History(args) => args.execute(),
            Verb::Browse(args) => args.run(),
            Verb::Undo(args) => args.execute(),
            Verb::Plan(args) => args.run(),
            Verb::Up(args) => args.run(),
            Verb::Outputs(args) => args.run(),
            Verb::Down(args) => args.run(),
            Verb::Config(args) => args.execute(),
            Verb::Secrets(args) => args.execute(),
            Verb::Kubeconfig(args) => args.execute(),
            Verb::Boot(args) => args.execute(),
            Verb::Join(args) => args.run(),
            Verb::Token(command) => command.run(),
            Verb::NodeController(args) => args.run(),
            Verb::Dns(args) => args.run(),
            Verb::HostDns(args) => args.run(),
            Verb::Addons(args) => args.execute(),
            Verb::Advertise(args) => args.run(),
            Verb::Local(args) => args.execute(),
            Verb::Watchdog(command) => command.run(),
            Verb::Installer(args) => args.run(),
            Verb::RouteFailover(args) => args.run(),
            Verb::DrainOnTermination => instance::drain_on_termination(),
            Verb::Datadog => datadog::run(),
            Verb::Completions { shell } => generate::completions(shell),
            Verb::Version { output } => version::print("control-plane", output),
            Verb::Generate(what) => what.execute(),
        };
        // Only a fallback: a failure that already has a reason code keeps it.
        outcome.map_err(|failure| failure.reason(Code::SystemError))
    }
}

fn runtime() -> Result<tokio::runtime::Runtime, Failure> {
    control_plane_runtime::support::runtime::new().map_err(Failure::failed)
}

/// Converts an `anyhow` error to a failure with its reason code.
fn failed(error: anyhow::Error) -> Failure {
    control_plane_runtime::error::report(error)
}

/// Returns a usage error, for a combination of arguments that clap cannot check.
fn usage(message: &str) -> Failure {
    Failure::Usage(clap::Error::raw(clap::error::ErrorKind::ArgumentConflict, format!("{message}\n")))
}

/// Writes to standard output, in a function that returns an `anyhow` error.
fn print(text: &str) -> anyhow::Result<()> {
    Ok(e2d_terminal::output::print(text).map_err(Reported)?)
}
