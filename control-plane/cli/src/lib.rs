//! The `control-plane` command line. Data goes to standard output; progress and errors go to standard error.
//!
//! This crate is internal: any release may change its items. The package `control-plane` has the released API.

mod addons;
mod admin_ca;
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
mod rotate;
mod secret_store;
mod secrets;
mod site;
mod source;
mod status;
mod target;
mod template;
mod token;
mod trial;
mod undo;
mod up;
mod verify;
mod watchdog;

// The released `Verb` holds these types, so their public fields and methods are released too.
pub use self::addons::AddonsArgs;
pub use advertise::AdvertiseArgs;
pub use backups::{RestoreArgs, SnapshotArgs};
pub use boot::BootArgs;
pub use config::ConfigArgs;
pub use dns::DnsArgs;
pub use doctor::DoctorArgs;
pub use down::DownArgs;
pub use generate::Generate;
pub use history::{BrowseArgs, HistoryArgs};
pub use host_dns::HostDnsArgs;
pub use init::InitArgs;
pub use installer::InstallerArgs;
pub use instance::RouteFailoverArgs;
pub use join::JoinArgs;
pub use kubeconfig::KubeconfigArgs;
pub use local::LocalArgs;
pub use maintenance::{PauseArgs, ResumeArgs, RollArgs};
pub use node_controller::NodeControllerArgs;
pub use outputs::OutputsArgs;
pub use preview::PreviewArgs;
pub use secrets::SecretsArgs;
pub use status::StatusArgs;
pub use template::TemplateArgs;
pub use token::TokenCommand;
pub use undo::UndoArgs;
pub use up::UpArgs;
pub use watchdog::Watchdog;

use admin_ca::FollowAdminCaArgs;
use clap::{Arg, CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use control_plane_runtime::code::Code;
use control_plane_runtime::error::Reported;
use disks::DisksCommand;
use e2d_terminal::conventions::{Flags as _, Layout as _};
use e2d_terminal::exit::Failure;
use e2d_terminal::habits::explain;
use e2d_terminal::output::Format;
use e2d_terminal::version;
use etcd_metrics::EtcdMetricsArgs;
use habits::HABITS;
use rotate::{RevokeAdminsArgs, RotateCommand};
use site::SiteCommand as _;
use source::SourceCommand as _;
use std::ffi::OsString;
use trial::TrialArgs;
use verify::VerifyArgs;

/// The sections of `--help`.
const GROUPS: &[(&str, &[&str])] = &[
    ("Create and delete", &["init", "plan", "up", "addons", "down", "trial", "local"]),
    ("Inspect and connect", &["status", "doctor", "verify", "outputs", "kubeconfig"]),
    ("Back up and restore", &["snapshot", "history", "browse", "undo", "restore"]),
    ("Maintain", &["roll", "pause", "resume", "rotate", "revoke-admins", "disks"]),
    ("Set up your own machines", &["secrets", "installer", "boot", "token", "join"]),
    ("Tools", &["config", "template", "completions", "version"]),
    ("Daemons", &["advertise", "dns", "node-controller"]),
];

pub const VERBOSE_HELP: &str = "Print every event, object and wait on its own line";

/// Set up and run a Kubernetes control plane on e2d.
#[derive(Debug, Parser)]
#[command(name = "control-plane", version = version::text(), propagate_version = false, max_term_width = 100)]
// The commands that condense their progress read the flag themselves, so that it also works through the released `Cli`.
#[command(arg = Arg::new("verbose").verbose_flag().help(VERBOSE_HELP))]
struct Cli {
    #[command(subcommand)]
    verb: Verb,
}

/// The top-level commands.
#[derive(Debug, Subcommand)]
pub enum Verb {
    /// Write a starter cluster file for AWS
    Init(InitArgs),
    /// Print a cluster's CloudFormation template without contacting AWS
    Template(TemplateArgs),
    /// Show what `up` would change in AWS
    Plan(PreviewArgs),
    /// Create or update a cluster on AWS, install its add-ons and write its kubeconfigs
    Up(UpArgs),
    /// Print a deployed cluster's endpoint, roles and resource IDs
    Outputs(OutputsArgs),
    /// Delete a cluster on AWS, keeping its backups
    Down(DownArgs),
    /// Show the health of a cluster on AWS
    Status(StatusArgs),
    /// Check a cluster's AWS resources, backups, DNS, routes and add-ons
    Doctor(DoctorArgs),
    /// Replace outdated controllers and then workers
    Roll(RollArgs),
    /// Save a final snapshot and scale controllers and workers to zero
    Pause(PauseArgs),
    /// Start a paused cluster and restore the sizes of its node groups
    Resume(ResumeArgs),
    /// Save an etcd snapshot, or list the snapshots
    Snapshot(SnapshotArgs),
    /// Restore a cluster to an earlier time
    Restore(RestoreArgs),
    /// Show when Kubernetes objects were created, changed and deleted
    History(HistoryArgs),
    /// Serve a past state of the cluster to kubectl, read-only
    Browse(BrowseArgs),
    /// Undo deletions and edits of objects, while the cluster runs
    Undo(UndoArgs),
    /// Validate, print or convert a cluster file
    Config(ConfigArgs),
    /// Generate or copy a cluster's CAs and shared keys
    Secrets(SecretsArgs),
    /// Write a kubeconfig with an admin certificate or AWS IAM authentication
    Kubeconfig(KubeconfigArgs),
    /// Write an install script that prepares a machine image or a worker
    Installer(InstallerArgs),
    /// Configure this machine as a control plane node and start its components
    Boot(BootArgs),
    /// Configure this machine as a worker and join it to a cluster
    Join(JoinArgs),
    /// Create bootstrap tokens for joining workers
    #[command(subcommand)]
    Token(TokenCommand),
    /// Approve kubelet CSRs and delete the Nodes of terminated instances
    NodeController(NodeControllerArgs),
    /// Serve DNS records for Nodes and advertised services
    Dns(DnsArgs),
    /// Install and manage cluster add-ons such as DNS, the CNI and ingress
    Addons(AddonsArgs),
    /// Publish this machine's healthy services in the cluster's DNS
    Advertise(AdvertiseArgs),
    /// Run a development control plane on this machine
    Local(LocalArgs),
    /// Restart components after etcd outages and restores; run by systemd
    #[command(subcommand, hide = true)]
    Watchdog(Watchdog),
    /// Keep the VPC routes of the Service CIDR on healthy controllers; run by systemd
    #[command(hide = true)]
    RouteFailover(RouteFailoverArgs),
    /// Stop the API server before etcd when the instance is terminated; run by systemd
    #[command(hide = true)]
    DrainOnTermination,
    /// Update the Datadog agent's configuration and credentials; run by systemd
    #[command(hide = true)]
    Datadog,
    /// Relay this host's queries for cluster domains to cluster DNS; run by systemd
    #[command(hide = true)]
    HostDns(HostDnsArgs),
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
    Generate(Generate),
    /// Try a sandbox account with a temporary cluster, and write a report
    Trial(Box<TrialArgs>),
    /// List or delete the EBS volumes of deleted claims
    #[command(subcommand)]
    Disks(DisksCommand),
    /// Replace a cluster's CAs and keys while it runs
    #[command(subcommand)]
    Rotate(Box<RotateCommand>),
    /// Revoke every admin certificate, and write a new admin kubeconfig
    RevokeAdmins(Box<RevokeAdminsArgs>),
    /// Copy the admin CA from Parameter Store to this controller; run by systemd
    #[command(hide = true)]
    FollowAdminCa(FollowAdminCaArgs),
    /// Relay the metrics of etcd and e2d to the network; run by systemd
    #[command(hide = true)]
    EtcdMetrics(EtcdMetricsArgs),
    /// Try networking, storage, IAM roles and undo with temporary workloads
    Verify(Box<VerifyArgs>),
}

/// Returns the definition behind parsing, help, completions, man pages and the reference.
#[must_use]
pub fn command() -> clap::Command {
    Cli::command().grouped(GROUPS)
}

/// Parses and runs any command line, including the binary's name.
pub fn execute(arguments: impl IntoIterator<Item = OsString>) -> Result<(), Failure> {
    let arguments: Vec<OsString> = arguments.into_iter().collect();
    let mut root = command();
    let parsed = root.try_get_matches_from_mut(&arguments);
    let matches = parsed.map_err(|error| Failure::Usage(explain(error, command(), &arguments, HABITS)))?;
    e2d_terminal::paths::check(&root, &matches, &[]).map_err(Failure::Usage)?;

    Cli::from_arg_matches(&matches).map_err(Failure::Usage)?.verb.execute()
}

impl Verb {
    /// Runs the command.
    pub fn execute(self) -> Result<(), Failure> {
        match self {
            Self::NodeController(_)
            | Self::Dns(_)
            | Self::HostDns(_)
            | Self::Advertise(_)
            | Self::Watchdog(_)
            | Self::RouteFailover(_)
            | Self::EtcdMetrics(_)
            | Self::FollowAdminCa(_)
            | Self::DrainOnTermination => logging::start_for_daemon(),
            _ => logging::start_for_command(),
        }

        let outcome = match self {
            Self::Init(args) => args.run(),
            Self::Template(args) => args.run(),
            Self::Status(args) => args.run(),
            Self::Doctor(args) => args.run(),
            Self::Roll(args) => args.run(),
            Self::Pause(args) => args.run(),
            Self::Resume(args) => args.run(),
            Self::Snapshot(args) => args.run(),
            Self::Restore(args) => args.run(),
            Self::History(args) => args.execute(),
            Self::Browse(args) => args.run(),
            Self::Undo(args) => args.execute(),
            Self::Plan(args) => args.run(),
            Self::Up(args) => args.run(),
            Self::Outputs(args) => args.run(),
            Self::Down(args) => args.run(),
            Self::Config(args) => args.execute(),
            Self::Secrets(args) => args.execute(),
            Self::Kubeconfig(args) => args.execute(),
            Self::Boot(args) => args.execute(),
            Self::Join(args) => args.run(),
            Self::Token(command) => command.run(),
            Self::NodeController(args) => args.run(),
            Self::Dns(args) => args.run(),
            Self::HostDns(args) => args.run(),
            Self::Addons(args) => args.execute(),
            Self::Advertise(args) => args.run(),
            Self::Local(args) => args.execute(),
            Self::Watchdog(command) => command.run(),
            Self::Installer(args) => args.run(),
            Self::RouteFailover(args) => args.run(),
            Self::DrainOnTermination => instance::drain_on_termination(),
            Self::Datadog => datadog::run(),
            Self::Completions { shell } => generate::completions(shell),
            Self::Version { output } => version::print("control-plane", output),
            Self::Generate(what) => what.execute(),
            Self::Trial(args) => args.run(),
            Self::Disks(command) => command.run(),
            Self::Rotate(command) => command.run(),
            Self::RevokeAdmins(args) => args.run(),
            Self::FollowAdminCa(args) => args.run(),
            Self::EtcdMetrics(args) => args.run(),
            Self::Verify(args) => args.run(),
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
