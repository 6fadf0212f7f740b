//! The command line: one module per command, with its arguments, help and output.
//!
//! [`execute`] runs a command line; new commands and flags go in `root`. Only data goes to stdout; logs, progress,
//! errors and hints go to stderr. Colour never carries meaning, and `NO_COLOR` is honoured.

mod agent;
mod cluster_request;
mod code;
mod compat;
mod completions;
mod defrag;
mod doctor;
mod env;
mod generate;
mod habits;
mod hold;
mod installed;
mod keys;
pub mod logging;
mod member_names;
mod members;
mod pause;
mod pki;
mod plan;
mod progress;
mod recover;
mod report;
mod resize;
mod restore;
mod resume;
mod root;
mod rpc;
mod run;
mod site;
mod snapshot;
mod status;
mod step_down;
mod take_over;
mod time;
mod ui;
mod upgrade;
mod version;
mod why;

pub use cluster_request::WaitArgs;
pub use completions::CompletionsArgs;
pub use defrag::DefragArgs;
pub use doctor::DoctorArgs;
pub use env::EnvArgs;
pub use generate::GenerateArgs;
pub use hold::{HoldArgs, ReleaseArgs};
#[doc(hidden)]
pub use installed::adopt_installed_service;
pub use keys::KeysArgs;
pub use members::{MembersArgs, MembersVerb};
pub use pause::PauseArgs;
pub use pki::{
    GencertsArgs, InitArgs, InspectArgs, IssueArgs, IssuerArgs, KeyType, PkiArgs, PkiVerb, RenewArgs, RotateArgs,
    SecretsArgs, VerifyArgs,
};
pub use plan::PlanArgs;
pub use recover::RecoverArgs;
pub use report::ReportArgs;
pub use resize::{DrainArgs, ResizeArgs};
pub use restore::{RestoreArgs, RestoreTarget};
pub use resume::ResumeArgs;
pub use run::RunArgs;
pub use site::SiteArgs;
pub use snapshot::{CopyArgs, SaveFile, SnapshotArgs, SnapshotRef, SnapshotVerb, StoreArgs};
pub use status::StatusArgs;
pub use step_down::StepDownArgs;
pub use take_over::TakeOverArgs;
pub use ui::UiArgs;
pub use upgrade::UpgradeArgs;
pub use version::VersionArgs;
pub use why::WhyArgs;

pub use e2d_terminal::{exit, output};

use clap::{Parser, Subcommand};
use e2d_runtime::config::keys::VERBOSE;
use e2d_runtime::config::{DraftConfig, RawConfig, Warning};
use e2d_terminal::conventions::{Flags as _, Layout as _};
use e2d_terminal::habits::explain;
use exit::Failure;
use root::Root;
use std::ffi::OsString;
use std::sync::Once;

/// The sections of `--help`.
const GROUPS: &[(&str, &[&str])] = &[
    ("Daemons", &["run", "agent"]),
    ("Inspect", &["status", "members", "plan", "why", "doctor", "ui", "report"]),
    ("Back up and restore", &["snapshot", "keys", "restore", "recover"]),
    ("Change members", &["resize", "drain", "step-down", "take-over"]),
    ("Maintain", &["upgrade", "defrag", "hold", "release", "pause", "resume"]),
    ("Set up", &["pki", "env", "generate", "completions", "version"]),
];

/// Supervise etcd: discover peers, bootstrap the cluster, replace failed members, back up and restore
#[derive(Debug, Parser)]
#[command(name = "e2d", version = e2d_terminal::version::text(), propagate_version = false, max_term_width = 100)]
#[command(grouped(GROUPS))]
pub struct Cli {
    #[arg(verbose_flag(), help = VERBOSE.decl.help)]
    pub verbose: bool,
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
}

/// The command to run.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run the daemon that manages etcd, its membership and its backups
    Run(RunArgs),
    /// Show the health of this node, its cluster and its backups
    Status(StatusArgs),
    /// Check discovery, IAM permissions, the backup store, keys, peer ports and disk latency
    #[command(after_help = doctor::HELP, mut_args(run::hide_in_help))]
    Doctor(DoctorArgs),
    /// List or remove etcd members
    Members(MembersArgs),
    /// Show the daemon's next actions and what it is waiting for
    Plan(PlanArgs),
    /// Show all nodes' past actions and refusals, with their reasons
    Why(WhyArgs),
    /// Serve a read-only status page on loopback
    Ui(UiArgs),
    /// Write the status page to an HTML file for an incident record
    Report(ReportArgs),
    /// Suspend automatic actions cluster-wide for a limited time
    Hold(HoldArgs),
    /// End a hold and re-enable automatic actions
    Release(ReleaseArgs),
    /// Print environment variables that point etcdctl at this cluster
    Env(EnvArgs),
    /// Save, list, verify, export and manage snapshots
    Snapshot(SnapshotArgs),
    /// Restore a snapshot, revision or point in time to a directory or the cluster
    Restore(RestoreArgs),
    /// Show past keys and their changes, and restore keys into the running cluster
    Keys(KeysArgs),
    /// Stop the cluster gracefully and save a final snapshot
    Pause(PauseArgs),
    /// Resume a paused cluster
    Resume(ResumeArgs),
    /// Recover from permanent quorum loss using the latest surviving data
    Recover(RecoverArgs),
    /// Change the number of voting members to 1, 3 or 5
    Resize(ResizeArgs),
    /// Remove a healthy member gracefully, and keep its node from rejoining
    Drain(DrainArgs),
    /// Transfer etcd leadership to another member
    StepDown(StepDownArgs),
    /// Transfer etcd leadership to this member
    TakeOver(TakeOverArgs),
    /// Defragment etcd members, one at a time
    Defrag(DefragArgs),
    /// Upgrade or downgrade etcd, one member at a time
    Upgrade(UpgradeArgs),
    /// Create a CA, and issue, renew and inspect certificates
    Pki(PkiArgs),
    /// Print a shell completion script
    #[command(visible_alias = "completion")]
    Completions(CompletionsArgs),
    /// Print the version and commit
    Version(VersionArgs),
    /// Generate an IAM policy, a configuration file, reference pages or man pages
    #[command(after_help = "Example:\n  e2d generate iam-policy --config /etc/e2d/e2d.toml")]
    Generate(GenerateArgs),
}

/// Parses the arguments, starting with the binary's name, and runs the command. `--help` and `--version` return a
/// `Failure` with exit code 0 and their text for stdout.
pub fn execute(arguments: impl IntoIterator<Item = OsString>) -> Result<(), Failure> {
    let arguments: Vec<OsString> = arguments.into_iter().collect();
    match Root::parse(arguments.clone()) {
        Ok(root) => root.execute(),
        Err(error) => Err(Failure::Usage(explain(error, Root::command(), &arguments, habits::HABITS))),
    }
}

/// Parses the arguments as [`execute`] does, but rejects the commands and flags that [`Cli`] cannot represent.
pub fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Cli, Failure> {
    Cli::try_parse_from(arguments).map_err(Failure::Usage)
}

/// Logs the warnings of a valid configuration. Call it after [`logging::start`].
pub fn log_warnings(draft: &DraftConfig) {
    log_each(draft.warnings());
}

fn log_each(warnings: &[Warning]) {
    let reason = e2d_runtime::status::code::Code::ConfigWarning;
    for warning in warnings {
        tracing::warn!(what = warning.message, hint = warning.hint, %reason, "configuration warning");
    }
}

/// Prints a client command's configuration warnings, once even if it reads the configuration several times.
fn print_warnings(given: &RawConfig) {
    static PRINTED: Once = Once::new();
    PRINTED.call_once(|| {
        for Warning { message, hint } in given.suspicious_values() {
            output::note(&format!("warning: {}: {message}; {hint}", e2d_runtime::status::code::Code::ConfigWarning));
        }
    });
}

#[cfg(test)]
mod tests;
