//! `control-plane history` and `browse`.

use super::source::{SourceArgs, SourceCommand};
use super::{print, usage};
use anyhow::Result;
use camino::Utf8PathBuf;
use clap::Args;
use control_plane_runtime::deploy::backups::Selector;
use control_plane_runtime::deploy::history::browse::Browser;
use control_plane_runtime::deploy::history::source::Source;
use control_plane_runtime::error::Reported;
use control_plane_undo::changes::{self, Change, Query};
use control_plane_undo::summary;
use control_plane_undo::undo::PointArguments;
use control_plane_undo::{Backups, Filter, Keyring, Point};
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::output::{self, Format};
use e2d_terminal::time;
use serde_json::json;
use std::rc::Rc;
use tokio::signal::unix::{SignalKind, signal};

/// Arguments of `history`.
#[derive(Debug, Args)]
#[command(
    after_help = "Reads only the backups, so it also works on a paused cluster. Events and Leases are shown only \
    if you name their kind.\n\nExamples:\n  control-plane history --summary\n  \
    control-plane history --deleted --since 1h\n  control-plane history deployment/web -n shop --diff"
)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct HistoryArgs {
    /// Show only this kind, or this object
    #[arg(value_name = "KIND[/NAME]")]
    object: Option<String>,
    /// Name of the object, if the first argument is only its kind
    name: Option<String>,
    /// Show only this namespace [default: all]
    #[arg(long, short)]
    namespace: Option<String>,
    /// Show only deletions
    #[arg(long)]
    deleted: bool,
    /// Group what people did in the last hour into bursts, and print the command that undoes each
    #[arg(long)]
    summary: bool,
    /// Show the changed fields and their field manager, and leave out status updates
    #[arg(long, conflicts_with_all = ["deleted", "summary"])]
    diff: bool,
    /// Show the values of Secrets in the diff, in base64
    #[arg(long, requires = "diff")]
    show_secrets: bool,
    #[arg(skip)]
    filter: Filter,
    /// Show the changes after this time, such as 1h or 2026-11-22T03:00:00Z [default: as far back as the backups have no gap]
    #[arg(long, value_name = "TIME", value_parser = time::checked, allow_hyphen_values = true)]
    since: Option<String>,
    /// Show the changes after this etcd revision
    #[arg(long, value_name = "NUMBER", conflicts_with = "since", value_parser = clap::value_parser!(i64).range(1..))]
    revision: Option<i64>,
    #[arg(output_flag())]
    output: Format,
    #[command(flatten)]
    source: SourceArgs,
}

impl HistoryArgs {
    pub(super) fn execute(mut self) -> Result<(), Failure> {
        let words: Vec<String> = self.object.iter().chain(&self.name).cloned().collect();
        self.filter = Filter::parse(&words, self.namespace.clone()).map_err(usage)?;
        self.run()
    }

    fn since(&self) -> Option<Point> {
        self.since.clone().map(Point::Time).or(self.revision.map(Point::Revision))
    }

    async fn print_summary(&self, source: &impl Source, backups: &Backups, keyring: &Keyring) -> Result<()> {
        let commands = &self.source.commands();
        let query =
            summary::Query { filter: &self.filter, since: self.since(), only_deletions: self.deleted, commands };
        let items = Box::pin(summary::read(backups, keyring, &query)).await?;
        if items.is_empty() && source.is_standalone() {
            backups.check_prefix().await?;
        }

        if self.output == Format::Json {
            return print(&output::json(&items).map_err(Reported)?);
        }
        if items.is_empty() {
            output::note("found no burst of changes in the searched backups");
        }
        print(&summary::describe(&items))
    }

    /// Prints each change as it is found, so the first one also prints the table's heading or opens the JSON array.
    async fn print_changes(&self, source: &impl Source, backups: &Backups, keyring: &Keyring) -> Result<()> {
        let mut is_empty = true;
        let mut status_updates = 0;
        let mut print_change = |change: Change| {
            if self.output == Format::Table && change.is_bookkeeping() {
                status_updates += 1;
                return Ok(());
            }

            let is_first = std::mem::replace(&mut is_empty, false);
            if self.output == Format::Json {
                return print(&format!("{}\n{}", if is_first { "[" } else { "," }, json!(change)));
            }

            let heading = if is_first { "TIME                     REVISION  EVENT     OBJECT\n" } else { "" };
            print(&format!("{heading}{}", change.describe()))
        };

        let query = Query {
            filter: self.filter.clone(),
            since: self.since(),
            only_deletions: self.deleted,
            with_diff: self.diff,
            shows_secrets: self.show_secrets,
        };
        changes::read(backups, keyring, &query, &mut print_change).await?;
        if is_empty && status_updates == 0 && source.is_standalone() {
            backups.check_prefix().await?;
        }

        if self.output == Format::Json {
            return print(if is_empty { "[]\n" } else { "\n]\n" });
        }
        if status_updates > 0 {
            output::note(&format!(
                "left out the writes that changed only a status or other bookkeeping ({status_updates})"
            ));
        } else if is_empty {
            output::note("no object in the searched backups matches");
        }
        Ok(())
    }
}

impl SourceCommand for HistoryArgs {
    const NAME: &str = "history";

    fn source(&self) -> &SourceArgs {
        &self.source
    }

    async fn run_on(&self, source: &impl Source) -> Result<()> {
        let backups = Backups::new(Rc::new(source.e2d()?), source.etcd_prefix()).in_epoch(self.source.commands().epoch);
        let keyring = match source.keyring().await {
            Ok(keyring) => keyring,
            Err(error) if self.summary || self.diff => return Err(error),
            Err(error) => {
                output::note(&format!("the start of an encrypted object's deletion is shown as a change: {error}"));
                Keyring::default()
            }
        };

        if self.summary {
            self.print_summary(source, &backups, &keyring).await?;
        } else {
            self.print_changes(source, &backups, &keyring).await?;
        }
        Box::pin(backups.report_age()).await;
        Ok(())
    }
}

/// Arguments of `browse`.
#[derive(Debug, Args)]
#[command(after_help = "Starts a private etcd and kube-apiserver on this machine, and prints the path of a read-only \
    kubeconfig. Without --at or --revision, it serves the latest backup. Ctrl-C stops the servers and deletes their \
    data.\n\nExample:\n  control-plane browse --at '10m ago'")]
pub struct BrowseArgs {
    #[command(flatten)]
    point: PointArguments,
    /// Directory to search for etcd and kube-apiserver before PATH; repeatable
    #[arg(long, value_name = "DIR")]
    bin_dir: Vec<Utf8PathBuf>,
    #[command(flatten)]
    source: SourceArgs,
}

impl SourceCommand for BrowseArgs {
    const NAME: &str = "browse";

    fn source(&self) -> &SourceArgs {
        &self.source
    }

    async fn run_on(&self, source: &impl Source) -> Result<()> {
        let mut interrupt = signal(SignalKind::interrupt())?;
        let mut terminate = signal(SignalKind::terminate())?;
        let mut hangup = signal(SignalKind::hangup())?;

        let serve = async {
            let point = match self.point.point() {
                Some(Point::Revision(revision)) => Selector::Revision(revision),
                Some(Point::Time(time)) => Selector::At(time),
                None => Selector::At("now".into()),
            };
            let mut browser = Browser::start(source, &point, &self.bin_dir).await?;
            let revision = browser.revision;
            let kubeconfig = browser.kubeconfig();
            print(&format!(
                "Serving revision {revision} read-only (Ctrl-C to stop). In another shell, run:\n  export KUBECONFIG='{kubeconfig}'\n"
            ))?;
            browser.serve().await
        };

        tokio::select! {
            result = Box::pin(serve) => result,
            _ = interrupt.recv() => Ok(()),
            _ = terminate.recv() => Ok(()),
            _ = hangup.recv() => Ok(()),
        }
    }
}
