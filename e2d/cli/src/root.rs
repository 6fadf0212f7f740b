//! The whole command line: the released [`Cli`], and what has been added to it.
//!
//! Callers can match [`Command`] and most argument types exhaustively, so those types cannot grow. A new command, or a
//! new flag of such a type, is attached in [`Root::command`], read in [`Root::parse`] and passed on in
//! [`Root::execute`]. An argument type with a private field can take new flags itself.

use super::exit::Failure;
use super::member_names::MemberNames;
use super::pki::kube_secrets::{self, KubeSecretsArgs};
use super::snapshot::{DeleteEpoch, EpochFlag, ExportFlags};
use super::why::WhyDetail;
use super::{Cli, Command, GROUPS, RunArgs, agent, log_each, log_warnings, logging};
use clap::{ArgMatches, Args, CommandFactory as _, FromArgMatches};
use e2d_runtime::config;
use e2d_terminal::conventions::Layout as _;
use std::ffi::OsString;

const SNAPSHOT_EXPORT: &[&str] = &["snapshot", "export"];
const SNAPSHOT_PRUNE: &[&str] = &["snapshot", "prune"];
const RESTORE: &[&str] = &["restore"];
const WHY: &[&str] = &["why"];
const PKI: &str = "pki";

#[derive(Debug)]
pub(super) enum Root {
    Agent(RunArgs),
    KubeSecrets(KubeSecretsArgs),
    Released(Box<Extended>),
}

/// A released command, and the flags that were added to it.
#[derive(Debug)]
pub(super) struct Extended {
    released: Cli,
    export: ExportFlags,
    export_epoch: EpochFlag,
    restore_epoch: EpochFlag,
    delete_epoch: DeleteEpoch,
    why: WhyDetail,
    members: MemberNames,
}

impl Root {
    /// Returns the definition behind parsing, help, completions, man pages and the reference.
    pub(super) fn command() -> clap::Command {
        let command = Cli::command().subcommand(agent::command()).grouped(GROUPS);
        let command = command.mut_subcommands(|child| {
            if child.get_name() == PKI { child.subcommand(kube_secrets::command()) } else { child }
        });
        let command = attach::<ExportFlags>(command, SNAPSHOT_EXPORT);
        let command = attach::<EpochFlag>(command, SNAPSHOT_EXPORT);
        let command = attach::<EpochFlag>(command, RESTORE);
        let command = attach::<DeleteEpoch>(command, SNAPSHOT_PRUNE);
        let command = attach::<WhyDetail>(command, WHY);
        MemberNames::accept(command)
    }

    pub(super) fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Self, clap::Error> {
        let matches = Self::command().try_get_matches_from(arguments)?;
        if let Some(matches) = matches.subcommand_matches(agent::NAME) {
            return Ok(Self::Agent(agent::flags(matches)));
        }
        if let Some(matches) =
            matches.subcommand_matches(PKI).and_then(|pki| pki.subcommand_matches(kube_secrets::NAME))
        {
            return KubeSecretsArgs::from_arg_matches(matches).map(Self::KubeSecrets);
        }

        Ok(Self::Released(Box::new(Extended {
            released: Cli::from_arg_matches(&matches)?,
            export: read(&matches, SNAPSHOT_EXPORT)?,
            export_epoch: read(&matches, SNAPSHOT_EXPORT)?,
            restore_epoch: read(&matches, RESTORE)?,
            delete_epoch: read(&matches, SNAPSHOT_PRUNE)?,
            why: read(&matches, WHY)?,
            members: MemberNames::read(&matches),
        })))
    }

    pub(super) fn execute(self) -> Result<(), Failure> {
        match self {
            Self::Agent(args) => agent::execute(&args),
            Self::KubeSecrets(args) => args.execute(),
            Self::Released(command) => command.execute(),
        }
    }
}

impl Extended {
    /// Resolves member names in the arguments to IDs, and runs the subcommand.
    fn execute(mut self) -> Result<(), Failure> {
        self.members.resolve(&mut self.released.command)?;

        match self.released.command {
            Command::Run(args) => run_daemon(&args, self.released.verbose),
            Command::Status(args) => args.execute(),
            Command::Doctor(args) => args.execute(),
            Command::Members(args) => args.execute(),
            Command::Plan(args) => args.execute(),
            Command::Why(args) => args.execute_with(&self.why, self.members.name()),
            Command::Ui(args) => args.execute(),
            Command::Report(args) => args.execute(),
            Command::Hold(args) => args.execute(),
            Command::Release(args) => args.execute(),
            Command::Resize(args) => args.execute(),
            Command::Drain(args) => args.execute(),
            Command::StepDown(args) => args.execute(),
            Command::TakeOver(args) => args.execute(),
            Command::Upgrade(args) => args.execute(),
            Command::Defrag(args) => args.execute(),
            Command::Env(args) => args.execute(),
            Command::Snapshot(args) => args.execute_with(&self.export, self.export_epoch, self.delete_epoch),
            Command::Restore(args) => args.execute_with(self.restore_epoch),
            Command::Keys(args) => args.execute(),
            Command::Pause(args) => args.execute(),
            Command::Resume(args) => args.execute(),
            Command::Recover(args) => args.execute(),
            Command::Version(args) => args.execute(),
            Command::Completions(args) => args.execute(),
            Command::Generate(args) => args.execute(),
            Command::Pki(args) => args.execute(),
        }
    }
}

/// Adds the arguments of `A` to the subcommand at `path`. A doc comment on `A` would replace that command's description.
fn attach<A: Args>(command: clap::Command, path: &[&str]) -> clap::Command {
    let [name, rest @ ..] = path else { return A::augment_args(command) };

    // `mut_subcommand` would move the command to the end of the reference.
    command.mut_subcommands(|child| if child.get_name() == *name { attach::<A>(child, rest) } else { child })
}

/// Reads the arguments that were attached at `path`. Returns their default if another command was given.
fn read<A: FromArgMatches + Default>(matches: &ArgMatches, path: &[&str]) -> Result<A, clap::Error> {
    match path.iter().try_fold(matches, |parent, name| parent.subcommand_matches(name)) {
        Some(matches) => A::from_arg_matches(matches),
        None => Ok(A::default()),
    }
}

fn run_daemon(args: &RunArgs, verbose: bool) -> Result<(), Failure> {
    let given = args.raw_config(verbose, std::env::vars_os());
    let given = given.read_file().map_err(config::InvalidConfigError::from)?;
    let draft = config::parse(&given)?;
    let unused = given.check_unused(config::keys::agent::own(), "e2d agent")?;

    logging::start(draft.log());
    log_warnings(&draft);
    log_each(&unused);

    e2d_runtime::supervisor::supervise(draft.with_host(config::default_route_address)?)
}
