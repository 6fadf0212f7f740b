//! The command line: [`execute`] runs any command, and [`Cli`] represents those that the Rust API has released.
//!
//! Callers can match [`Command`] and most argument types exhaustively, so these are frozen copies. Each converts itself
//! to the type of the same name in `e2d-cli`, which is the one that gets new flags. Types that can grow are re-exported.

#![allow(clippy::needless_update, reason = "a conversion keeps compiling when its target gains a flag")]

mod backups;
mod inspect;
mod operate;
mod pki;
#[cfg(test)]
mod tests;

pub use backups::{RestoreArgs, RestoreTarget, SaveFile, SnapshotArgs, SnapshotVerb};
pub use e2d_cli::{
    CopyArgs, DrainArgs, KeyType, KeysArgs, ReportArgs, ResizeArgs, RunArgs, SiteArgs, SnapshotRef, StoreArgs, UiArgs,
    UpgradeArgs, execute, log_warnings,
};
pub use e2d_terminal::{exit, output};
pub use inspect::{CompletionsArgs, DoctorArgs, EnvArgs, GenerateArgs, PlanArgs, StatusArgs, VersionArgs, WhyArgs};
pub use operate::{
    DefragArgs, HoldArgs, MembersArgs, MembersVerb, PauseArgs, RecoverArgs, ReleaseArgs, ResumeArgs, StepDownArgs,
    TakeOverArgs, WaitArgs,
};
pub use pki::{
    GencertsArgs, InitArgs, InspectArgs, IssueArgs, IssuerArgs, PkiArgs, PkiVerb, RenewArgs, RotateArgs, SecretsArgs,
    VerifyArgs,
};

#[doc(hidden)]
pub use e2d_cli::{SnapshotRef as ArchiveRef, adopt_installed_service};
#[doc(hidden)]
pub use operate::WaitArgs as Watching;

use clap::{Args, Parser, Subcommand};
use e2d_cli::help::{self, GROUPS};
use e2d_runtime::config::keys::VERBOSE;
use e2d_terminal::conventions::{Flags as _, Layout as _};
use exit::Failure;
use std::ffi::OsString;

/// Starts logging with e2d's settings.
pub mod logging {
    pub use e2d_cli::logging::{start, start_for_client};
}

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
    #[command(after_help = help::DOCTOR, mut_args(help::hide_run_flags))]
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

/// Parses the arguments as [`execute`] does, but rejects the commands and flags that [`Cli`] cannot represent.
pub fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Cli, Failure> {
    Cli::try_parse_from(arguments).map_err(Failure::Usage)
}

/// Returns `T` with the default of each flag. `required` has samples of its required arguments, which the caller
/// replaces.
fn defaults<T: Args>(required: &[&str]) -> Result<T, Failure> {
    let command = T::augment_args(clap::Command::new("e2d").no_binary_name(true));
    let matches = command.try_get_matches_from(required).map_err(Failure::Usage)?;
    T::from_arg_matches(&matches).map_err(Failure::Usage)
}

/// Gives argument types their released methods.
macro_rules! executable {
    ($($args:ty),+) => {$(
        impl $args {
            /// Runs the command and prints its result.
            pub fn execute(&self) -> Result<(), Failure> {
                self.to_current()?.execute()
            }

            #[doc(hidden)]
            pub fn carry_out(&self) -> Result<(), Failure> {
                self.execute()
            }
        }
    )+};
}
use executable;
