//! `control-plane snapshot` and `restore`, and their counterparts in `control-plane local`.

use super::local::default_directory;
use super::target::{Confirm, TargetArgs, timeout};
use crate::deploy::backups::{self, AwsSite, LocalSite, Restore, Selector, Site, Snapshot, short_id};
use crate::error::Reported;
use crate::local::state_dir::StateDir;
use anyhow::Result;
use camino::Utf8Path;
use clap::{Args, ValueEnum};
use e2d_terminal::exit::Failure;
use e2d_terminal::output::{self, Format, Table};
use indicatif::BinaryBytes;
use std::time::Duration;

/// Arguments of `snapshot`.
#[derive(Debug, Args)]
#[command(after_help = "e2d backs up continuously; a snapshot gives the current state an ID that you can restore. \
    For a control plane on this machine, use `control-plane local snapshot`.\n\n\
    Examples:\n  control-plane snapshot\n  control-plane snapshot list --output json")]
pub struct SnapshotArgs {
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    options: SnapshotOptions,
}

/// Arguments of `restore`.
#[derive(Debug, Args)]
#[command(after_help = "Rolls back every Kubernetes object, and prints a command that undoes the restore. The API is \
    unavailable meanwhile. Rerun the command to finish an interrupted restore. For a control plane on this machine, \
    use `control-plane local restore`.\n\n\
    Examples:\n  control-plane restore --at '10 minutes ago' --dry-run\n  \
    control-plane restore --at 2026-11-22T03:00:00Z\n  control-plane restore 4f2a91 --yes")]
pub struct RestoreArgs {
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    options: RestoreOptions,
}

/// Arguments that `snapshot` and `local snapshot` share.
#[derive(Debug, Args)]
pub struct SnapshotOptions {
    /// Save a snapshot and wait until it is verified, or list the snapshots
    #[arg(value_enum, default_value_t)]
    action: SnapshotAction,
    /// Output format
    #[arg(long, short, value_name = "FORMAT", value_enum, default_value_t)]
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
    /// Restore this snapshot, given by its ID or the first digits of it
    #[arg(value_name = "SNAPSHOT", group = "point", value_parser = snapshot_id)]
    snapshot: Option<String>,
    /// Restore to this point in time, such as '5 minutes ago' or 2026-11-22T03:00:00Z (RFC 3339)
    #[arg(long, value_name = "TIME", group = "point")]
    at: Option<String>,
    /// Restore to this etcd revision
    #[arg(long, value_name = "NUMBER", group = "point", value_parser = clap::value_parser!(i64).range(1..))]
    revision: Option<i64>,
    /// Print what would be restored and lost without changing anything
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    confirm: Confirm,
    /// Stop waiting after this long, with exit code 75; the restore continues
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = timeout)]
    timeout: Duration,
}

fn snapshot_id(text: &str) -> Result<String, &'static str> {
    let is_valid = (6..=64).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    is_valid.then(|| text.into()).ok_or("expected 6 to 64 hexadecimal digits of a snapshot ID; for a time, use --at")
}

impl SnapshotArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        on_aws(&self.target, "snapshot", async |site| self.options.run(site).await)
    }
}

impl RestoreArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        on_aws(&self.target, "restore", async |site| self.options.run(site).await)
    }
}

impl SnapshotOptions {
    pub(super) fn run_local(&self, dir: &StateDir) -> Result<()> {
        crate::support::runtime::new()?.block_on(self.run(&LocalSite(dir)))
    }

    async fn run<S: Site>(&self, site: &S) -> Result<()> {
        let (json, snapshots, next) = match self.action {
            SnapshotAction::Save => {
                let saved = backups::save(site).await?;
                let next = format!("to return to this state, run `{} restore {}`", S::COMMAND, short_id(saved.id));
                (output::json(&saved), vec![saved], next)
            }
            SnapshotAction::List => {
                let all = backups::list(site).await?;
                let next = format!("`{} restore --at TIME` also restores recent times between snapshots", S::COMMAND);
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
        crate::support::runtime::new()?.block_on(self.run(&LocalSite(dir)))
    }

    async fn run(&self, site: &impl Site) -> Result<()> {
        let selector = (self.at.clone().map(Selector::At))
            .or(self.revision.map(Selector::Revision))
            .or_else(|| self.snapshot.clone().map(Selector::Snapshot));
        let restore = Box::pin(Restore::prepare(site, selector)).await?;
        print(restore.description())?;
        if self.dry_run {
            return print(&format!("dry run: nothing was changed\nNext: {}\n", restore.command()));
        }
        if let Some(question) = restore.question() {
            self.confirm.ask(&question)?;
        }
        restore.run(self.timeout, print).await
    }
}

/// Runs a command on the selected cluster. If that is not found, points to a local control plane, if there is one.
fn on_aws(target: &TargetArgs, verb: &str, command: impl AsyncFnOnce(&AwsSite) -> Result<()>) -> Result<(), Failure> {
    let mut is_found = false;
    let mut outcome = target.run(async |target| {
        let site = Box::pin(AwsSite::load(&target)).await?;
        is_found = true;
        Box::pin(command(&site)).await
    });
    if !is_found
        && let Err(Failure::Other { complaints, .. }) = &mut outcome
        && let Some(report) = complaints.last_mut()
        && let Some(flag) = local_state_dir_flag()
    {
        let local = format!("for your local control plane, run `control-plane local {verb}{flag}`");
        report.hint = Some(report.hint.iter().fold(local, |local, hint| format!("{local}; for AWS: {hint}")));
    }
    outcome
}

/// Finds a local control plane by `KUBECONFIG` or in the default directory, and returns the flag that selects it.
fn local_state_dir_flag() -> Option<String> {
    let kubeconfig = std::env::var("KUBECONFIG").ok().and_then(|path| camino::absolute_utf8(path).ok());
    let default = default_directory();
    let found = kubeconfig.as_deref().and_then(Utf8Path::parent).into_iter().chain([default.as_path()]);
    let found = found.map(|path| StateDir(path.into())).find(|dir| dir.options().is_ok())?;
    Some(if found.0 == default { String::new() } else { format!(" --state-dir {}", found.0) })
}

fn table(snapshots: &[Snapshot]) -> String {
    let mut table = Table::new(&["ID", "REVISION", "TAKEN", "SIZE", "STORED", "STATE"]);
    for snapshot in snapshots {
        let problem = snapshot.problem.as_ref().map(|problem| format!(": {problem}")).unwrap_or_default();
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

pub(super) fn print(text: &str) -> Result<()> {
    Ok(output::print(text).map_err(Reported)?)
}
