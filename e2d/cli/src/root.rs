//! The command tree, behind parsing, help, completions, man pages and the reference.

use crate::agent::AgentArgs;
use crate::exit::Failure;
use crate::habits::HABITS;
use crate::help::GROUPS;
use crate::{
    CompletionsArgs, DefragArgs, DoctorArgs, DrainArgs, EnvArgs, GenerateArgs, HoldArgs, KeysArgs, MembersArgs,
    PauseArgs, PkiArgs, PlanArgs, RecoverArgs, ReleaseArgs, ReportArgs, ResizeArgs, RestoreArgs, ResumeArgs, RunArgs,
    SnapshotArgs, StatusArgs, StepDownArgs, TakeOverArgs, UiArgs, UpgradeArgs, VersionArgs, WhyArgs, doctor, log_each,
    log_warnings, logging, run,
};
use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use e2d_runtime::config;
use e2d_runtime::config::keys::VERBOSE;
use e2d_terminal::conventions::{Flags as _, Layout as _};
use e2d_terminal::habits::explain;
use e2d_terminal::paths;
use std::ffi::OsString;

/// The arguments for which `-` is standard input or output.
const STREAMS: &[&str] = &["report FILE", "snapshot export --to", "snapshot import SOURCE", "snapshot save FILE"];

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
    /// Continuously back up an etcd that e2d does not run
    Agent(AgentArgs),
}

/// Parses the arguments, starting with the binary's name, and runs the command. `--help` and `--version` return a
/// `Failure` with exit code 0 and their text for stdout.
pub fn execute(arguments: impl IntoIterator<Item = OsString>) -> Result<(), Failure> {
    let arguments: Vec<OsString> = arguments.into_iter().collect();
    let cli = parse(&arguments).map_err(Failure::Usage)?;

    match cli.command {
        Command::Run(args) => run_daemon(&args, cli.verbose).map_err(e2d_runtime::status::pod::explain),
        Command::Agent(args) => args.execute(cli.verbose),
        Command::Status(args) => args.execute(),
        Command::Doctor(args) => args.execute(),
        Command::Members(args) => args.execute(),
        Command::Plan(args) => args.execute(),
        Command::Why(args) => args.execute(),
        Command::Ui(args) => args.execute(),
        Command::Report(args) => args.execute(),
        Command::Hold(args) => args.execute(),
        Command::Release(args) => args.execute(),
        Command::Env(args) => args.execute(),
        Command::Snapshot(args) => args.execute(),
        Command::Restore(args) => args.execute(),
        Command::Keys(args) => args.execute(),
        Command::Pause(args) => args.execute(),
        Command::Resume(args) => args.execute(),
        Command::Recover(args) => args.execute(),
        Command::Resize(args) => args.execute(),
        Command::Drain(args) => args.execute(),
        Command::StepDown(args) => args.execute(),
        Command::TakeOver(args) => args.execute(),
        Command::Defrag(args) => args.execute(),
        Command::Upgrade(args) => args.execute(),
        Command::Pki(args) => args.execute(),
        Command::Completions(args) => args.execute(),
        Command::Version(args) => args.execute(),
        Command::Generate(args) => args.execute(),
    }
}

fn parse(arguments: &[OsString]) -> Result<Cli, clap::Error> {
    let mut root = Cli::command();
    let parsed = root.try_get_matches_from_mut(arguments);
    let matches = parsed.map_err(|error| explain(error, Cli::command(), arguments, HABITS))?;

    paths::check(&root, &matches, STREAMS)?;
    Cli::from_arg_matches(&matches).map_err(|error| error.format(&mut root))
}

fn run_daemon(args: &RunArgs, verbose: bool) -> Result<(), Failure> {
    let given = args.raw_config(verbose, std::env::vars_os());
    let given = given.read_file().map_err(config::InvalidConfigError::from)?;
    let draft = config::parse(&given)?;
    let unused = config::check_unused(&given, config::keys::agent::own(), "e2d agent")?;

    logging::start(draft.log());
    log_warnings(&draft);
    log_each(&unused);

    e2d_runtime::supervisor::supervise(config::RunConfig::for_this_host(draft)?)
}
