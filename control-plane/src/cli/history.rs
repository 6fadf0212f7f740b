//! `control-plane history`, `browse` and `undo`.

use super::site::{SiteArgs, SiteCommand};
use super::{print, usage};
use crate::deploy::backups::{Selector, Site};
use crate::deploy::history::browse::Browser;
use crate::deploy::history::undo::{Commands, Request, Undo, Verdict};
use crate::deploy::history::{self, Change, Name, Pattern};
use crate::error::Reported;
use anyhow::Result;
use camino::Utf8PathBuf;
use clap::Args;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::output::{self, Format, Table};
use serde_json::json;
use tokio::signal::unix::{SignalKind, signal};

/// These change every few seconds, so `history` shows them only if they are named.
const NOISY_RESOURCES: [&str; 2] = ["events", "leases"];

const EXPECTED_OBJECT: &str = "expected one object as KIND/NAME or KIND NAME, such as namespace/shop";

#[derive(Debug, Args)]
#[group(id = "point", multiple = false)]
struct PointArgs {
    /// Point in time, such as '10m ago' or 2026-11-22T03:00:00Z (RFC 3339)
    #[arg(long, value_name = "TIME")]
    at: Option<String>,
    /// etcd revision; the state includes the change that `history` shows with this number
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(i64).range(1..))]
    revision: Option<i64>,
}

impl PointArgs {
    fn selector(&self) -> Option<Selector> {
        self.at.clone().map(Selector::At).or(self.revision.map(Selector::Revision))
    }
}

/// Arguments of `history`.
#[derive(Debug, Args)]
#[command(
    after_help = "Reads only the backups, so it also works on a paused cluster. Events and Leases are shown only \
    if you name their kind.\n\nExamples:\n  control-plane history --deleted --since 1h\n  \
    control-plane history deployment/web -n shop"
)]
pub struct HistoryArgs {
    /// Show only this kind, or this object
    #[arg(value_name = "KIND[/NAME]")]
    object: Option<Pattern>,
    /// Name of the object, if the first argument is only its kind
    name: Option<String>,
    /// Show only this namespace [default: all]
    #[arg(long, short)]
    namespace: Option<String>,
    /// Show only deletions
    #[arg(long)]
    deleted: bool,
    /// Show the changes after this time, such as 1h or 2026-11-22T03:00:00Z [default: as far back as the backups have no gap]
    #[arg(long, value_name = "TIME")]
    since: Option<String>,
    /// Show the changes after this etcd revision
    #[arg(long, value_name = "NUMBER", conflicts_with = "since", value_parser = clap::value_parser!(i64).range(1..))]
    revision: Option<i64>,
    #[arg(output_flag())]
    output: Format,
    #[command(flatten)]
    site: SiteArgs,
}

impl HistoryArgs {
    pub(super) fn execute(mut self) -> Result<(), Failure> {
        if let Some(object) = &mut self.object {
            set_name(object, self.name.take())?;
        }
        self.run()
    }

    fn selects(&self, name: &Name) -> bool {
        let namespace = if name.resource == "namespaces" { Some(&name.name) } else { name.namespace.as_ref() };
        let is_in_scope = self.namespace.is_none() || self.namespace.as_ref() == namespace;
        match &self.object {
            Some(pattern) => pattern.matches(name) && (is_in_scope || namespace.is_none()),
            None => is_in_scope && !NOISY_RESOURCES.contains(&name.resource.as_str()),
        }
    }
}

impl SiteCommand for HistoryArgs {
    const NAME: &str = "history";

    fn site(&self) -> &SiteArgs {
        &self.site
    }

    /// Prints the changes to Kubernetes objects that the backups record and the arguments select.
    ///
    /// Each change is printed as it is found, so the first one also prints the table's heading or opens the JSON array.
    async fn run_on(&self, site: &impl Site) -> Result<()> {
        let mut is_empty = true;
        let print_change = |change: Change| {
            // A change without an object name is a restore of the whole cluster, which no name filters out.
            if change.name.as_ref().is_some_and(|name| !self.selects(name)) {
                return Ok(());
            }

            let is_first = std::mem::replace(&mut is_empty, false);
            if self.output == Format::Json {
                return print(&format!("{}\n{}", if is_first { "[" } else { "," }, json!(change)));
            }

            let Change { time, revision, event, name, restored_revision } = change;
            let object = match name {
                Some(name) => name.to_string(),
                None => format!(
                    "(the cluster started from the backup of revision {})",
                    restored_revision.unwrap_or_default()
                ),
            };
            let heading = if is_first { "TIME                     REVISION  EVENT     OBJECT\n" } else { "" };
            print(&format!("{heading}{time:.0}  {revision:11}  {event:8}  {object}\n"))
        };

        let since = self.since.clone().map(Selector::At).or(self.revision.map(Selector::Revision));
        history::changes(&site.e2d()?, since, self.deleted, print_change).await?;

        if self.output == Format::Json {
            return print(if is_empty { "[]\n" } else { "\n]\n" });
        }
        if is_empty {
            output::note("no object in the searched backups matches");
        }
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
    point: PointArgs,
    /// Directory to search for etcd and kube-apiserver before PATH; repeatable
    #[arg(long, value_name = "DIR")]
    bin_dir: Vec<Utf8PathBuf>,
    #[command(flatten)]
    site: SiteArgs,
}

impl SiteCommand for BrowseArgs {
    const NAME: &str = "browse";

    fn site(&self) -> &SiteArgs {
        &self.site
    }

    async fn run_on(&self, site: &impl Site) -> Result<()> {
        let mut interrupt = signal(SignalKind::interrupt())?;
        let mut terminate = signal(SignalKind::terminate())?;
        let mut hangup = signal(SignalKind::hangup())?;

        let serve = async {
            let point = self.point.selector().unwrap_or(Selector::At("now".into()));
            let mut browser = Browser::start(site, &point, &self.bin_dir).await?;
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

/// Arguments of `undo`.
#[derive(Debug, Args)]
#[command(
    after_help = "Restores a deleted object and everything that was deleted with it, with the same UIDs, by default \
    from just before the deletion began. It writes to etcd directly, which bypasses admission. Without --yes, it only \
    previews. To finish an interrupted undo, run it again.\n\n\
    It changes no object that exists, with one exception: if an unfinished deletion would destroy a disk, --yes first \
    sets the volume's reclaim policy to Retain.\n\n\
    Examples:\n  control-plane undo namespace shop --dry-run\n  control-plane undo deployment/web -n shop --yes"
)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct UndoArgs {
    /// Deleted object, such as namespace/shop or crd/widgets.example.com
    #[arg(value_name = "KIND[/NAME]")]
    object: Pattern,
    /// Name of the object, if the first argument is only its kind
    name: Option<String>,
    /// Namespace of the object
    #[arg(long, short, default_value = "default")]
    namespace: String,
    #[command(flatten)]
    point: PointArgs,
    /// Restore the other objects even if some are refused
    #[arg(long)]
    skip_refused: bool,
    /// Give a claim whose disk is gone or unconfirmed a new, empty volume, and keep a newer claim of the same name
    #[arg(long)]
    empty_volumes: bool,
    /// Confirm that the disk of this deleted volume exists, if it is not on EBS; repeatable
    #[arg(long, value_name = "VOLUME")]
    disk_exists: Vec<String>,
    /// Preview without changing anything (the default)
    #[arg(dry_run_flag())]
    dry_run: bool,
    /// Write the objects
    #[arg(yes_flag())]
    yes: bool,
    #[arg(output_flag())]
    output: Format,
    #[command(flatten)]
    site: SiteArgs,
}

impl UndoArgs {
    pub(super) fn execute(mut self) -> Result<(), Failure> {
        set_name(&mut self.object, self.name.take())?;
        if self.object.name.is_none() {
            return Err(usage(EXPECTED_OBJECT));
        }

        if self.dry_run {
            self.yes = false;
        }
        self.run()
    }
}

/// Reads `KIND NAME` as `KIND/NAME`, like kubectl.
fn set_name(object: &mut Pattern, name: Option<String>) -> Result<(), Failure> {
    let Some(name) = name else { return Ok(()) };
    if object.name.is_some() || name.is_empty() || name.contains('/') {
        return Err(usage(EXPECTED_OBJECT));
    }

    object.name = Some(name);
    Ok(())
}

impl SiteCommand for UndoArgs {
    const NAME: &str = "undo";

    fn site(&self) -> &SiteArgs {
        &self.site
    }

    /// Runs `control-plane undo`: plans the restore of an object from the backups, and applies it only with `--yes`.
    ///
    /// Prints the action for each affected object even if the restore is refused or fails, and then returns that error.
    async fn run_on(&self, site: &impl Site) -> Result<()> {
        let request = Request {
            target: self.object.clone(),
            namespace: self.namespace.clone(),
            point: self.point.selector(),
            skip_refused: self.skip_refused,
            empty_volumes: self.empty_volumes,
            existing_disks: self.disk_exists.clone(),
            is_confirmed: self.yes,
            commands: Commands { site_flags: self.site.flags() },
        };
        let mut undo = Box::pin(Undo::prepare(site, request)).await?;
        if self.point.at.is_some() {
            output::note(&format!(
                "to select the same point in the next run, replace --at with --revision {}",
                undo.revision
            ));
        }

        // `check` writes nothing: it fails if the restore would be refused.
        let outcome = if self.yes { undo.run(site).await } else { undo.check() };
        if self.output == Format::Json {
            let objects = undo.verdicts().iter().map(|(Name { resource, namespace, name }, verdict)| {
                let (action, reason) = describe(verdict);
                json!({"resource": resource, "namespace": namespace, "name": name, "action": action, "reason": reason})
            });
            let report = json!({
                "revision": undo.revision,
                "uid": undo.lifetime.uid,
                "created": undo.lifetime.created,
                "deleted": undo.lifetime.deleted,
                "applied": self.yes && outcome.is_ok(),
                "objects": objects.collect::<Vec<_>>(),
            });
            return print(&output::json(&report).map_err(Reported)?).and(outcome);
        }

        let mut table = Table::new(&["ACTION", "OBJECT", "REASON"]);
        let mut rows: Vec<_> = undo.verdicts().iter().collect();
        // Objects to write come first, and refused ones last.
        rows.sort_by_key(|(_, verdict)| (matches!(verdict, Verdict::Refuse(_)), !verdict.is_write()));
        for (name, verdict) in rows {
            let (action, reason) = describe(verdict);
            table.row([action.into(), name.to_string(), reason.unwrap_or_default().into()]);
        }
        print(&format!("{}{}: {}\n", table.text(), undo.target(), undo.lifetime)).and(outcome)?;

        let count = undo.verdicts().values().filter(|verdict| verdict.is_write()).count();
        let revision = undo.revision;
        let confirmation = if self.dry_run { "--yes instead of --dry-run" } else { "--yes" };
        let objects = format!("{count} {} from revision {revision}", if count == 1 { "object" } else { "objects" });
        print(&match (count, self.yes) {
            (0, _) => format!("There is nothing to restore from revision {revision}.\n"),
            (_, true) => format!("Restored {objects}, bypassing admission.\n"),
            (_, false) => format!(
                "This would restore {objects}. It bypasses admission: webhooks, policies and quotas do not apply.\n\
                 Nothing was changed. To restore, run the command again with {confirmation}.\n"
            ),
        })
    }
}

fn describe(verdict: &Verdict) -> (&'static str, Option<&str>) {
    match verdict {
        Verdict::Restore => ("restore", None),
        Verdict::RestoreUnbound => ("restore", Some("it gets a new, empty volume")),
        Verdict::Exists => ("exists", None),
        Verdict::Skip(reason) => ("skip", Some(reason)),
        Verdict::Refuse(reason) => ("refuse", Some(reason)),
    }
}
