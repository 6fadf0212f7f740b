//! The whole command line: the released [`Cli`], and the commands that its exhaustive `Verb` cannot take.

use super::disks::DisksCommand;
use super::etcd_metrics::EtcdMetricsArgs;
use super::habits::HABITS;
use super::verify::VerifyArgs;
use super::{Cli, GROUPS, logging};
use clap::{CommandFactory as _, FromArgMatches as _, Subcommand};
use control_plane_runtime::code::Code;
use e2d_terminal::conventions::Layout as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::habits::explain;
use std::ffi::OsString;

// A doc comment here would replace the binary's description.
#[derive(Debug, Subcommand)]
enum Added {
    /// List or delete the EBS volumes of deleted claims
    #[command(subcommand)]
    Disks(DisksCommand),
    /// Relay the metrics of etcd and e2d to the network; run by systemd
    #[command(hide = true)]
    EtcdMetrics(EtcdMetricsArgs),
    /// Try networking, storage, IAM roles and undo with temporary workloads
    Verify(Box<VerifyArgs>),
}

/// Returns the definition behind parsing, help, completions, man pages and the reference.
#[must_use]
pub fn command() -> clap::Command {
    Added::augment_subcommands(Cli::command()).grouped(GROUPS)
}

/// Parses and runs any command line, including the binary's name.
pub fn execute(arguments: impl IntoIterator<Item = OsString>) -> Result<(), Failure> {
    let arguments: Vec<OsString> = arguments.into_iter().collect();
    let parsed = command().try_get_matches_from(&arguments);
    let matches = parsed.map_err(|error| Failure::Usage(explain(error, command(), &arguments, HABITS)))?;

    let is_added = matches.subcommand_name().is_some_and(Added::has_subcommand);
    if !is_added {
        return Cli::from_arg_matches(&matches).map_err(Failure::Usage)?.execute();
    }

    let added = Added::from_arg_matches(&matches).map_err(Failure::Usage)?;
    if matches!(added, Added::EtcdMetrics(_)) {
        logging::start_for_daemon();
    } else {
        logging::start_for_command();
    }

    let outcome = match added {
        Added::Disks(disks) => disks.run(),
        Added::EtcdMetrics(args) => args.run(),
        Added::Verify(verify) => verify.run(),
    };
    outcome.map_err(|failure| failure.reason(Code::SystemError))
}
