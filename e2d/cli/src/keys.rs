//! `e2d keys`: shows past keys and their changes from the backup store, and restores keys into the running cluster.

mod binary;
mod diff;
mod live;
mod log;
mod output;
mod read;
mod restore;
mod select;
mod usage;

use super::exit::Failure;
use super::output::{Format, note};
use super::rpc;
use super::snapshot::{AsOfFlag, Catalog, EpochFlag, StoreArgs, name_epoch, scratch_dir};
use clap::{Args, Subcommand};
use e2d_history::History;
use e2d_runtime::config::SiteConfig;
use e2d_runtime::store::scope::{Scope, Wanted};
use e2d_terminal::conventions::Flags as _;

const HELP: &str = "\
TIME is a timestamp such as 2026-11-22T03:00:00Z, a relative time such as 10m or '10m ago' or, with --revision, an etcd \
revision. All commands but `restore` read only the backup store, so they work without a cluster and bypass etcd \
authentication.";

/// Arguments of `e2d keys`.
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub struct KeysArgs {
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    epoch: EpochFlag,
    #[command(flatten)]
    as_of: AsOfFlag,
    /// Read \xNN in KEY or PREFIX as one byte, as these commands print it
    #[arg(long, global = true)]
    escaped: bool,
    #[arg(output_flag(), global = true)]
    output: Format,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List the keys at a point in time
    List(read::ListArgs),
    /// Print a key's value at a point in time
    Get(read::GetArgs),
    /// Show each put and delete, with its time and revision
    Log(log::LogArgs),
    /// Show the keys that were added, changed and deleted between two points in time
    Diff(diff::DiffArgs),
    /// Show the size, key count and write rate by prefix
    Usage(usage::UsageArgs),
    /// Print the revision at a point in time
    #[command(after_help = "Example:\n  e2d keys revision --at '10m ago'")]
    Revision(select::At),
    /// Write past keys back into the running cluster
    Restore(restore::RestoreArgs),
}

impl KeysArgs {
    /// Runs the command. Its temporary files have no names, so it needs no cleanup when it is interrupted.
    pub fn execute(&self) -> Result<(), Failure> {
        rpc::block_on(Box::pin(async {
            let site = self.as_of.apply(self.store.site().await?);
            let (history, scope) = &mut open(&site, self.epoch, self.command.wanted()).await?;

            let outcome = match &self.command {
                Command::List(args) => args.run(self, history).await,
                Command::Get(args) => args.run(self, history).await,
                Command::Log(args) => args.run(self, history).await,
                Command::Diff(args) => Box::pin(args.run(self, &site, history)).await,
                Command::Usage(args) => args.run(self, history).await,
                Command::Revision(at) => read::print_revision(at, self.output, history).await,
                Command::Restore(args) => Box::pin(args.run(self, &site, history)).await,
            };
            outcome.map_err(|failure| name_epoch(failure, scope.as_ref()))
        }))
    }
}

impl Command {
    /// Returns the command's main point in time.
    fn wanted(&self) -> Wanted {
        match self {
            Self::List(read::ListArgs { at, .. }) | Self::Get(read::GetArgs { at, .. }) | Self::Revision(at) => {
                at.wanted()
            }
            Self::Log(args) => args.revision.wanted(args.since),
            Self::Diff(args) => args.revision.wanted(args.from),
            Self::Restore(args) => args.revision.wanted(args.at),
            Self::Usage(_) => Wanted::Latest,
        }
    }
}

async fn open(site: &SiteConfig, epoch: EpochFlag, wanted: Wanted) -> Result<(History, Option<Scope>), Failure> {
    let mut catalog = Box::pin(Catalog::open_without_deltas(site)).await?;
    catalog.narrow(epoch, wanted).await?;

    let scratch = std::env::var("TMPDIR").ok().filter(|path| !path.is_empty() && site.scratch_dir.is_none());
    let scratch = scratch.map_or_else(|| scratch_dir(site), Into::into);
    let mut history = History::new(
        (catalog.store.clone(), catalog.keys.clone()),
        &catalog.contents,
        catalog.lineage()?,
        &site.keep,
        scratch,
    )
    .map_err(|error| catalog.explain(error.into()))?;
    history.has_ended = catalog.scope.as_ref().is_some_and(|scope| scope.has_ended);

    if let Some(newest) = catalog.contents.unreadable.last() {
        let advice = if catalog.keys.encrypts() {
            ""
        } else {
            "; if they are encrypted, pass their key, as with --snapshot-key-file"
        };
        note(&format!(
            "ignoring unreadable snapshots ({}): {}{advice}",
            catalog.contents.unreadable.len(),
            newest.reason
        ));
    }
    Ok((history, catalog.scope))
}

/// Returns what to append to the note that nothing matches `key`.
fn glob_advice(key: &std::ffi::OsStr) -> &'static str {
    if key.as_encoded_bytes().contains(&b'*') { "; `*` is not a wildcard, so pass only the text before it" } else { "" }
}
