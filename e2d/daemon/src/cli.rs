//! The command line: what each verb takes, how its output and its errors look, and its exit code.
//!
//! [`parse`] turns arguments into a [`Command`]; who carries it out is not decided here. Standard
//! output is data and nothing else; logs, errors and hints go to standard error. Colour never carries
//! meaning, and `NO_COLOR` is honoured. Verbs that a later version brings do not exist yet.

mod ask;
mod client;
mod disk;
mod doctor;
mod down;
mod ending;
mod env;
mod generate;
mod inform;
pub mod logging;
mod order;
mod pki;
mod restore;
mod run;
mod snapshot;
mod watch;

pub use client::{
    DefragArgs, EnvArgs, HoldArgs, MembersArgs, MembersVerb, PlanArgs, ReleaseArgs, SiteArgs, StatusArgs, StepDownArgs,
    WhyArgs,
};
pub use doctor::DoctorArgs;
pub use ending::{PauseArgs, RecoverArgs, ResumeArgs, Watching};
pub use generate::GenerateArgs;
pub use inform::{CompletionsArgs, VersionArgs};
pub use pki::{
    GencertsArgs, InitArgs, InspectArgs, IssueArgs, IssuerArgs, KeyType, PkiArgs, PkiVerb, RenewArgs, RotateArgs,
    SecretsArgs, VerifyArgs,
};
pub use restore::{RestoreArgs, RestoreTarget};
pub use run::RunArgs;
pub use snapshot::{ArchiveRef, SnapshotArgs, SnapshotVerb, StoreArgs};

pub use e2d_terminal::{exit, output};

use crate::config::{Refused, keys};
use clap::{Parser, Subcommand};
use exit::{Complaint, Exit, Failure};
use std::ffi::OsString;

/// Keeps etcd alive without people: runs it, finds peers, forms clusters, replaces dead members, backs
/// up and restores.
#[derive(Debug, Parser)]
#[command(name = "e2d", version, propagate_version = false, max_term_width = 100)]
pub struct Cli {
    #[expect(missing_docs, reason = "its help is in the table of keys")]
    #[arg(short = keys::VERBOSE.decl.short, long = keys::VERBOSE.decl.name, global = true, help = keys::VERBOSE.decl.help)]
    pub verbose: bool,
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

/// What to do.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run the daemon: etcd, its membership and its backups
    Run(RunArgs),
    /// Show this node and its cluster, what is planned, and why
    Status(StatusArgs),
    /// Check discovery, IAM permissions, the backup store, keys, peer ports and disk latency
    #[command(after_help = doctor::HELP, mut_args(run::hide_in_help))]
    Doctor(DoctorArgs),
    /// List or remove members of the cluster
    Members(MembersArgs),
    /// Show what e2d would do now, without doing it
    Plan(PlanArgs),
    /// Show what was done or refused, when, and on which evidence
    Why(WhyArgs),
    /// Stop all automatic acts of the whole cluster for a while
    Hold(HoldArgs),
    /// Let automatic acts go on
    Release(ReleaseArgs),
    /// Print the variables with which etcdctl reaches this cluster
    Env(EnvArgs),
    /// Take, list, show, verify and export backups
    Snapshot(SnapshotArgs),
    /// Restore a backup
    Restore(RestoreArgs),
    /// Stop the whole cluster, with everything kept in one archive
    Pause(PauseArgs),
    /// Let a paused cluster go on
    Resume(ResumeArgs),
    /// Go on from the newest that is left, when a majority is lost for good
    Recover(RecoverArgs),
    /// Hand leadership of etcd over to another member
    StepDown(StepDownArgs),
    /// Make etcd's databases as small as what is in use of them
    Defrag(DefragArgs),
    /// Make and inspect certificates
    Pki(PkiArgs),
    /// Print a completion script for a shell
    #[command(visible_alias = "completion")]
    Completions(CompletionsArgs),
    /// Print the version
    Version(VersionArgs),
    /// Generate an IAM policy, a configuration file, reference pages or man pages
    #[command(after_help = "Example:\n  e2d generate iam-policy --config /etc/e2d/e2d.toml")]
    Generate(GenerateArgs),
}

/// Understands the program's arguments, the first of which is its name. `--help` and `--version` are
/// failures too, with exit code 0 and their text for standard output.
pub fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Cli, Failure> {
    Cli::try_parse_from(arguments).map_err(Failure::Usage)
}

/// Everything that is wrong with a configuration. It may pass if all of that may.
impl From<Refused> for Failure {
    fn from(refused: Refused) -> Self {
        let exit = if refused.may_pass() { Exit::TryAgain } else { Exit::BadConfiguration };
        let complaints = refused.problems.into_iter().map(|problem| {
            let hint = Some(problem.hint());
            Complaint { error: Box::new(problem), hint }
        });
        Self::Other { exit, complaints: complaints.collect() }
    }
}

#[cfg(test)]
mod tests;
