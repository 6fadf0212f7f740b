//! `control-plane snapshot` and `restore`, and their released spellings in `control-plane local`.

use super::print;
use super::site::{SiteArgs, SiteCommand};
use super::target::{Confirm, timeout};
use anyhow::Result;
use clap::{Args, ValueEnum};
use control_plane_runtime::deploy::backups::{self, LocalSite, Restore, Selector, Site, Snapshot, Waits, short_id};
use control_plane_runtime::error::Reported;
use control_plane_runtime::local::state_dir::StateDir;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::output::{self, Format, Table};
use e2d_terminal::time;
use indicatif::BinaryBytes;
use std::time::Duration;

/// Arguments of `snapshot`.
#[derive(Debug, Args)]
#[command(after_help = "e2d backs up continuously; a snapshot gives the current state an ID that you can restore.\n\n\
    Examples:\n  control-plane snapshot\n  control-plane snapshot list --local --output json")]
pub struct SnapshotArgs {
    #[command(flatten)]
    options: SnapshotOptions,
    #[command(flatten)]
    site: SiteArgs,
}

/// Arguments of `restore`.
#[derive(Debug, Args)]
#[command(after_help = "Rolls back every Kubernetes object, and prints a command that undoes the restore. The API is \
    unavailable meanwhile. On AWS, then reboots the machines that have no Node, and reapplies the deployed add-ons. \
    Rerun the command to finish an interrupted restore.\n\n\
    Examples:\n  control-plane restore --at '10 minutes ago' --dry-run\n  \
    control-plane restore --at 2026-11-22T03:00:00Z\n  control-plane restore 4f2a91 --local --yes")]
pub struct RestoreArgs {
    #[command(flatten)]
    options: RestoreOptions,
    #[command(flatten)]
    site: SiteArgs,
}

/// Arguments that `snapshot` and `local snapshot` share.
#[derive(Debug, Args)]
pub struct SnapshotOptions {
    /// Save a snapshot and wait until it is verified, or list the snapshots
    #[arg(value_enum, default_value_t)]
    action: SnapshotAction,
    #[arg(output_flag())]
    output: Format,
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum SnapshotAction {
    #[default]
    Save,
    List,
}

/// Arguments that `restore` and `local restore` share.
#[derive(Debug, Args)]
pub struct RestoreOptions {
    /// Snapshot ID or ID prefix, or `latest` for the latest snapshot and all its deltas
    #[arg(value_name = "SNAPSHOT", group = "point", value_parser = snapshot)]
    snapshot: Option<Selector>,
    /// Restore to this point in time, such as '5 minutes ago' or 2026-11-22T03:00:00Z (RFC 3339)
    #[arg(long, value_name = "TIME", value_parser = time::checked, allow_hyphen_values = true, group = "point")]
    at: Option<String>,
    /// Restore to this etcd revision
    #[arg(long, value_name = "NUMBER", group = "point", value_parser = clap::value_parser!(i64).range(1..))]
    revision: Option<i64>,
    /// Print what would be restored and lost without changing anything
    #[arg(dry_run_flag())]
    dry_run: bool,
    #[command(flatten)]
    confirm: Confirm,
    /// Do not wait for the add-ons to become ready
    #[arg(long)]
    no_wait_addons: bool,
    /// Stop waiting after this long, with exit code 75; the restore continues
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = timeout)]
    timeout: Duration,
}

fn snapshot(text: &str) -> Result<Selector, &'static str> {
    if text == "latest" {
        return Ok(Selector::At("now".into()));
    }

    let is_valid = (6..=64).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    if !is_valid {
        return Err("expected `latest`, or 6 to 64 hexadecimal digits of a snapshot ID; for a time, use --at");
    }
    Ok(Selector::Snapshot(text.into()))
}

impl SiteCommand for SnapshotArgs {
    const NAME: &str = "snapshot";

    fn site(&self) -> &SiteArgs {
        &self.site
    }

    async fn run_on(&self, site: &impl Site) -> Result<()> {
        self.options.run(site).await
    }
}

impl SiteCommand for RestoreArgs {
    const NAME: &str = "restore";

    fn site(&self) -> &SiteArgs {
        &self.site
    }

    async fn run_on(&self, site: &impl Site) -> Result<()> {
        self.options.run(site).await
    }
}

impl SnapshotOptions {
    pub(super) fn run_local(&self, dir: &StateDir) -> Result<()> {
        control_plane_runtime::support::runtime::new()?.block_on(self.run(&LocalSite(dir)))
    }

    async fn run<S: Site>(&self, site: &S) -> Result<()> {
        let (json, snapshots, next) = match self.action {
            SnapshotAction::Save => {
                let saved = backups::save(site).await?;
                let next = format!("to return to this state, run `{} {}`", S::command("restore"), short_id(saved.id));
                (output::json(&saved), vec![saved], next)
            }
            SnapshotAction::List => {
                let all = backups::list(site).await?;
                let next =
                    format!("`{} --at TIME` also restores recent times between snapshots", S::command("restore"));
                (output::json(&all), all, next)
            }
        };

        if self.output == Format::Json {
            return print(&json.map_err(Reported)?);
        }
        print(&table(&snapshots))?;
        output::note(&next);
        Ok(())
    }
}

impl RestoreOptions {
    pub(super) fn run_local(&self, dir: &StateDir) -> Result<()> {
        control_plane_runtime::support::runtime::new()?.block_on(self.run(&LocalSite(dir)))
    }

    async fn run(&self, site: &impl Site) -> Result<()> {
        let selector = (self.at.clone().map(Selector::At))
            .or(self.revision.map(Selector::Revision))
            .or_else(|| self.snapshot.clone());
        let restore = Box::pin(Restore::prepare(site, selector)).await?;
        print(restore.description())?;

        if self.dry_run {
            return print(&format!("dry run: nothing was changed\nNext: {}\n", restore.command()));
        }
        if let Some(question) = restore.question() {
            self.confirm.ask(&question)?;
        }
        restore.run(Waits { timeout: self.timeout, for_addons: !self.no_wait_addons }, print).await
    }
}

fn table(snapshots: &[Snapshot]) -> String {
    let mut table = Table::new(&["ID", "REVISION", "TAKEN", "SIZE", "STORED", "STATE"]);
    for snapshot in snapshots {
        let problem = snapshot.problem.as_ref().map_or_default(|problem| format!(": {problem}"));
        table.row([
            short_id(snapshot.id),
            snapshot.revision.to_string(),
            format!("{:.0}", snapshot.time),
            BinaryBytes(snapshot.size_bytes).to_string(),
            BinaryBytes(snapshot.stored_bytes).to_string(),
            format!("{}{problem}", snapshot.state),
        ]);
    }
    table.wrapped()
}
